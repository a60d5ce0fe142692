//! Prepares the rows of a PNG for compression. Each byte is replaced by its difference from a prediction, which is made from the
//! same byte of neighbouring pixels. The PNG specification calls that *filtering* (section 9.2), and each row may use another
//! filter:
//!
//! | number | the prediction is |
//! |---|---|
//! | 0 | 0 |
//! | 1 | the byte on the left |
//! | 2 | the byte above |
//! | 3 | the average of these two |
//! | 4 | left, above or above left, whichever [`closest`] chooses |

/// The number of filters.
const FILTERS: u8 = 5;

/// Filters each row in the way that leaves the smallest numbers, which is what compresses best as a rule (PNG specification, section
/// 12.7). In the result each row begins with the number of its filter. `above` is the row above the first.
pub(super) fn filter_rows(rows: &[u8], above: &[u8], pixel_bytes: usize) -> Vec<u8> {
    let row_bytes = above.len();
    let mut out = Vec::with_capacity(rows.len() + rows.len() / row_bytes);
    let (mut above, mut candidate, mut best) = (above, vec![0; row_bytes], vec![0; row_bytes]);
    for row in rows.chunks_exact(row_bytes) {
        let (mut best_filter, mut best_sum) = (0, u64::MAX);
        for filter in 0..FILTERS {
            apply_filter(filter, row, above, pixel_bytes, &mut candidate);
            let sum = sum_of_distances(&candidate);
            if sum < best_sum {
                (best_filter, best_sum) = (filter, sum);
                std::mem::swap(&mut candidate, &mut best);
            }
        }
        out.push(best_filter);
        out.extend_from_slice(&best);
        above = row;
    }
    out
}

/// The sum of how far the bytes are from 0, where 255 is as far as 1.
fn sum_of_distances(bytes: &[u8]) -> u64 {
    // The sum of a piece fits 16 bits, so that the compiler adds many bytes at once.
    let sum_piece =
        |piece: &[u8]| piece.iter().map(|byte| u16::from(byte.cast_signed().unsigned_abs())).sum::<u16>();
    bytes.chunks(256).map(|piece| u64::from(sum_piece(piece))).sum()
}

fn apply_filter(filter: u8, row: &[u8], above: &[u8], pixel_bytes: usize, out: &mut [u8]) {
    // The first pixel has nothing on its left, which counts as zeros.
    let pixel_bytes = pixel_bytes.min(row.len());
    let zeros = [0; 8];
    let (first, rest) = out.split_at_mut(pixel_bytes);
    let zeros = &zeros[..pixel_bytes];
    filter_bytes(filter, row, zeros, above, zeros, first);
    // For all others, the left neighbours are the same rows, one pixel behind.
    filter_bytes(filter, &row[pixel_bytes..], row, &above[pixel_bytes..], above, rest);
}

/// Filters as many bytes of `row` as `out` takes. The byte `row[i]` has the neighbours `left[i]`, `above[i]` and
/// `above_left[i]`.
fn filter_bytes(filter: u8, row: &[u8], left: &[u8], above: &[u8], above_left: &[u8], out: &mut [u8]) {
    let len = out.len();
    let neighbours = row[..len].iter().zip(&left[..len]).zip(above[..len].iter().zip(&above_left[..len]));
    let bytes = out.iter_mut().zip(neighbours);
    match filter {
        0 => bytes.for_each(|(out, ((byte, _), _))| *out = *byte),
        1 => bytes.for_each(|(out, ((byte, left), _))| *out = byte.wrapping_sub(*left)),
        2 => bytes.for_each(|(out, ((byte, _), (above, _)))| *out = byte.wrapping_sub(*above)),
        3 => bytes
            .for_each(|(out, ((byte, left), (above, _)))| *out = byte.wrapping_sub(left.midpoint(*above))),
        _ => bytes.for_each(|(out, ((byte, left), (above, above_left)))| {
            *out = byte.wrapping_sub(closest(*left, *above, *above_left));
        }),
    }
}

/// The one of three neighbours that is closest to left + above - above left (the "Paeth" filter). Of equals, the first one counts.
fn closest(left: u8, above: u8, above_left: u8) -> u8 {
    let [a, b, c] = [left, above, above_left].map(i16::from);
    let (to_left, to_above, to_above_left) = ((b - c).abs(), (a - c).abs(), (a + b - 2 * c).abs());
    let of_others = if to_above <= to_above_left { above } else { above_left };
    if to_left <= to_above && to_left <= to_above_left { left } else { of_others }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The values are worked out by hand from section 9.2 of the specification.
    #[test]
    fn each_filter_gives_what_the_specification_says() {
        let (above, row) = ([10, 200, 190, 7], [12, 20, 15, 9]);
        let expected =
            [[12, 20, 15, 9], [12, 8, 251, 250], [2, 76, 81, 2], [7, 170, 166, 254], [2, 76, 251, 2]];
        for (filter, expected) in (0..FILTERS).zip(expected) {
            let mut filtered = [0; 4];
            apply_filter(filter, &row, &above, 1, &mut filtered);
            assert_eq!(filtered, expected, "filter {filter}");
        }
    }

    #[test]
    fn a_row_gets_the_filter_that_suits_it() {
        let above = [10, 200, 90, 7];
        let chosen = |row: [u8; 4]| filter_rows(&row, &above, 1)[0];
        assert_eq!([[0, 1, 0, 1], [50, 51, 52, 53], above, [5, 102, 96, 51]].map(chosen), [0, 1, 2, 3]);
    }
}
