//! Compares two frames cell by cell. A *cell* is a square of 8 by 8 pixels; those at the right and the lower edge may be smaller.
//!
//! One pixel cannot tell noise from change, but the 64 pixels of a cell can.

use filters::Shape;

/// The width and the height of a cell, in pixels.
pub(crate) const CELL_SIDE: usize = 8;
/// Differences are counted in such fractions, because a mean of many pixels is more precise than one level.
pub(crate) const UNIT: u32 = 64;

/// How much a cell differs between two frames. Both numbers are squares of levels, times [`UNIT`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Difference {
    /// The mean of the squared differences of the samples. It shows edges and small things that move.
    pub(crate) detail: u32,
    /// The squared difference of the cell's mean colour. Most noise cancels out in it, so it shows faint shadows and fades.
    pub(crate) tone: u32,
}

/// By how much the mean of each channel has risen in a cell, in levels times [`UNIT`].
pub(crate) type Shift = [i32; 4];

/// How many cells lie side by side in a frame.
pub(crate) fn cells_across(shape: Shape) -> usize {
    (shape.width as usize).div_ceil(CELL_SIDE)
}

/// Cuts the samples of a frame into *bands*. A band is one row of cells.
pub(crate) fn bands(shape: Shape, samples: &[u8]) -> std::slice::Chunks<'_, u8> {
    samples.chunks(shape.row_len() * CELL_SIDE)
}

/// The difference and the shift of each cell in a band, from left to right.
pub(crate) fn compare_band(shape: Shape, old_band: &[u8], new_band: &[u8]) -> Vec<(Difference, Shift)> {
    let row_len = shape.row_len();
    let channels = shape.channels.count();

    // Add up each column first, because the compiler can vectorise a loop over whole rows.
    let mut sums = vec![0_i16; row_len];
    let mut squares = vec![0_u32; row_len];
    for (old_row, new_row) in old_band.chunks_exact(row_len).zip(new_band.chunks_exact(row_len)) {
        let columns = sums.iter_mut().zip(&mut squares);
        for ((sum, square), (old, new)) in columns.zip(old_row.iter().zip(new_row)) {
            let distance = u16::from(old.abs_diff(*new));
            *sum += i16::from(*new) - i16::from(*old);
            *square += u32::from(distance * distance);
        }
    }

    let rows = new_band.len() / row_len;
    let cell_len = CELL_SIDE * channels;
    let cells = sums.chunks(cell_len).zip(squares.chunks(cell_len));
    cells.map(|(sums, squares)| compare_cell(shape, rows, sums, squares)).collect()
}

/// Combines the sums of the columns of one cell, which has this many rows.
fn compare_cell(shape: Shape, rows: usize, sums: &[i16], squares: &[u32]) -> (Difference, Shift) {
    let channels = shape.channels.count();
    let colours = shape.channels.colors() as u32;
    let pixels = (rows * sums.len() / channels) as u32;

    let mut shift = Shift::default();
    for (channel, mean) in shift[..channels].iter_mut().enumerate() {
        let sum: i32 = sums[channel..].iter().step_by(channels).map(|sum| i32::from(*sum)).sum();
        *mean = sum * UNIT as i32 / pixels as i32;
    }

    let detail = squares.iter().sum::<u32>() * UNIT / (pixels * colours);
    let tone = shift.iter().map(|mean| mean.unsigned_abs().pow(2)).sum::<u32>() / UNIT / colours;
    (Difference { detail, tone }, shift)
}

/// Replaces the value of each cell by what `combine` makes of it and its eight neighbours. `combine` gets three values in a line,
/// first side by side and then one above the other. At an edge, a cell stands in for its missing neighbour.
pub(crate) fn combine_neighbours<T: Copy>(
    shape: Shape,
    values: &[T],
    combine: impl Fn([T; 3]) -> T,
) -> Vec<T> {
    let across = cells_across(shape);

    let mut sideways = Vec::with_capacity(values.len());
    for row in values.chunks_exact(across) {
        for (x, value) in row.iter().enumerate() {
            let left = row[x.saturating_sub(1)];
            let right = *row.get(x + 1).unwrap_or(value);
            sideways.push(combine([left, *value, right]));
        }
    }

    let mut combined = Vec::with_capacity(values.len());
    for (at, value) in sideways.iter().enumerate() {
        let above = sideways[at.checked_sub(across).unwrap_or(at)];
        let below = *sideways.get(at + across).unwrap_or(value);
        combined.push(combine([above, *value, below]));
    }
    combined
}

/// Whether all pixels of a cell are equal. Such a cell has no noise: it is a black bar, a burnt-out sky or part of a drawing.
pub(crate) fn is_flat(shape: Shape, band: &[u8], cell: usize) -> bool {
    let channels = shape.channels.count();
    let start = cell * CELL_SIDE * channels;
    let end = shape.row_len().min(start + CELL_SIDE * channels);

    // A row has one colour if it equals itself, shifted by one pixel.
    let first_row = &band[start..end];
    let has_one_colour = first_row[channels..] == first_row[..first_row.len() - channels];

    has_one_colour && band.chunks_exact(shape.row_len()).all(|row| &row[start..end] == first_row)
}
