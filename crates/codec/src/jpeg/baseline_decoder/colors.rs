//! The last step of our JPEG decoder: turns one row of samples into red, green and blue. The samples are brightness (*luma*) and
//! two differences of colour (*chroma*), one for blue and one for red.
//!
//! In most files two neighbouring pixels share a chroma sample (`SHARED`). Then each pixel gets three parts of that sample and
//! one part of the next sample on its side:
//!
//! ```text
//! chroma samples        a          b          c
//! pixels             .     .   3b+a  3b+c  .     .      (divided by 4)
//! ```
//!
//! So pixels are computed in pairs, [`PAIRS`] of them at once, which lets the compiler use vector instructions.

/// Pairs of pixels that are computed at once.
pub(super) const PAIRS: usize = 16;

/// Writes a row of `width` pixels to the beginning of `out`. What is behind it may be overwritten.
///
/// The rows of chroma have one extra sample at each end. All three rows are padded, so that the last group of pairs is complete.
#[inline(always)]
pub(super) fn write_colors<const SHARED: bool>(
    luma: &[u8],
    [blue, red]: [&[u8]; 2],
    out: &mut [u8],
    width: usize,
) {
    /// Room for a group. A pair has 6 bytes, but it is quicker to write 8; the next pair overwrites the last two.
    const BYTES: usize = 6 * PAIRS + 2;
    for (group, luma) in
        luma.as_chunks::<{ 2 * PAIRS }>().0.iter().enumerate().take(width.div_ceil(2 * PAIRS))
    {
        let first_pair = group * PAIRS;
        let blue = chroma_of_pairs::<SHARED>(blue, first_pair);
        let red = chroma_of_pairs::<SHARED>(red, first_pair);
        let mut pixels = [[0; PAIRS]; 2];
        for i in 0..PAIRS {
            for side in 0..2 {
                pixels[side][i] = to_rgb(luma[2 * i + side], blue[side][i], red[side][i]);
            }
        }
        let write = |bytes: &mut [u8; BYTES]| {
            for i in 0..PAIRS {
                let pair = u64::from(pixels[0][i]) | u64::from(pixels[1][i]) << 24;
                bytes[6 * i..6 * i + 8].copy_from_slice(&pair.to_le_bytes());
            }
        };
        let out = &mut out[6 * first_pair..];
        let bytes_left = 3 * (width - 2 * first_pair);
        match out.first_chunk_mut::<BYTES>() {
            Some(bytes) if bytes_left >= 6 * PAIRS => write(bytes),
            // At the end of the row or of `out`, only a part of the group fits.
            _ => {
                let mut bytes = [0; BYTES];
                write(&mut bytes);
                let len = bytes_left.min(6 * PAIRS);
                out[..len].copy_from_slice(&bytes[..len]);
            }
        }
    }
}

/// Chroma for the pairs of pixels from `first_pair`: that of all left pixels, then that of all right ones. `SHARED` tells whether
/// a pair has one sample, or each pixel. `row[0]` is the extra sample before the row.
#[inline(always)]
fn chroma_of_pairs<const SHARED: bool>(row: &[u8], first_pair: usize) -> [[u8; PAIRS]; 2] {
    const ROOM: &str = "the row has room for all pairs";
    let mut chroma = [[0; PAIRS]; 2];
    if SHARED {
        let samples: &[u8; PAIRS + 2] = row[first_pair..].first_chunk().expect(ROOM);
        for i in 0..PAIRS {
            chroma[0][i] = interpolate(samples[i + 1], samples[i]);
            chroma[1][i] = interpolate(samples[i + 1], samples[i + 2]);
        }
    } else {
        let samples: &[u8; 2 * PAIRS] = row[1 + 2 * first_pair..].first_chunk().expect(ROOM);
        for i in 0..PAIRS {
            chroma[0][i] = samples[2 * i];
            chroma[1][i] = samples[2 * i + 1];
        }
    }
    chroma
}

/// Three parts of one sample and one part of the other.
#[inline(always)]
pub(super) fn interpolate(nearest: u8, next: u8) -> u8 {
    ((3 * u16::from(nearest) + u16::from(next) + 2) >> 2) as u8
}

/// Red, green and blue in the lowest three bytes, by the formula of JFIF 1.02 with 14 bits after the point. The constants are
/// those of zune-jpeg (`color_convert/scalar.rs`).
#[inline(always)]
pub(super) fn to_rgb(luma: u8, blue: u8, red: u8) -> u32 {
    const ROUNDING: i32 = (1 << 13) - 1;
    let (blue, red) = (i32::from(blue) - 128, i32::from(red) - 128);
    let color = |chroma: i32| (i32::from(luma) + ((chroma + ROUNDING) >> 14)).clamp(0, 255) as u32;
    color(red * 22_970) | color(-red * 11_700 - blue * 5_638) << 8 | color(blue * 29_032) << 16
}
