//! `hide:X,Y,W,H`: covers a face or a number plate with a smooth patch of its rough colours.
//!
//! The box is cut into 3 × 3 cells. Only their means are kept, with 4 bits for each channel, and blended bilinearly. So there is
//! nothing to sharpen again, and no strength that could be set too low. A box that reaches over the edge ends there. One that
//! misses the picture is an error, since it would hide nothing.
//!
//! Consecutive steps run as one ([`Patches`]), so 40 faces take one pass over the picture. The pixels are the same as if the steps
//! had run one after the other.

use crate::crop::Crop;
use crate::filter::*;
use crate::thumbnail::PixelSum;

/// The number 1 in the weights of the blend.
const ONE: u64 = 1 << 12;

/// The box to cover.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Hide(pub Crop);

impl Filter for Hide {
    const INFO: FilterInfo = FilterInfo {
        name: "hide",
        parameters: "X,Y,W,H (pixels from the upper left; up to 64 boxes)",
        example: "hide:40,20,80,100",
        description: "covers a face or a number plate",
    };
    const GOLDEN: &'static [Golden] =
        &[("hide:3,2,50,70", [0xf705_bed7_05e6_9a4b, 0xd487_e17f_9891_85e1, 0xf483_c056_9ac6_9d8e])];
    type Tables = Patches;

    fn from_parameters(parameters: &Parameters<'_>) -> Result<Self, RecipeError> {
        Crop::from_parameters(parameters).map(Self)
    }

    fn parameters_text(&self) -> String {
        self.0.parameters_text()
    }

    fn shape(&self, source: Shape) -> Result<Shape, FilterError> {
        let Crop { x, y, width: crop_width, height: crop_height } = self.0;
        let Shape { width, height, .. } = source;
        if x >= width || y >= height {
            return Err(FilterError::CropOutside { x, y, crop_width, crop_height, width, height });
        }
        Ok(source)
    }

    fn make_tables(&self, picture: &Picture) -> Patches {
        let Crop { x, y, width, height } = self.0;
        Patches(vec![Patch {
            columns: x..(x + width).min(picture.source.width),
            rows: y..(y + height).min(picture.source.height),
            sums: Default::default(),
            levels: Default::default(),
        }])
    }

    // The survey depends on the boxes of all joined steps, so `Plan::new_survey` makes it.
    fn complete_tables(&self, survey: &Survey, patches: &mut Patches) {
        if let Survey::Patches(surveyed, picture) = survey {
            patches.clone_from(surveyed);
            match picture.bits {
                8 => patches.find_levels::<u8>(picture.source),
                _ => patches.find_levels::<u16>(picture.source),
            }
        }
    }

    fn make_band<T: Depth>(&self, patches: &Patches, source: &View<T>, rows: Range<u32>, out: &mut [T]) {
        out.copy_from_slice(source.rows(rows.clone()));

        for (y, row) in rows.zip(out.chunks_exact_mut(source.shape.row_len())) {
            for (columns, top_patch) in spans(&patches.0, y, 0..source.shape.width) {
                if let Some(patch) = top_patch {
                    patch.paint(source.shape.channels, y, columns, row);
                }
            }
        }
    }
}

/// The boxes of consecutive steps. Where they overlap, a later one measures and covers the patch of an earlier one.
#[derive(Clone, Default)]
pub(crate) struct Patches(Vec<Patch>);

impl Patches {
    /// Takes over the boxes of the next step.
    pub fn append(&mut self, next: &Patches) {
        self.0.extend_from_slice(&next.0);
    }

    /// The same boxes with nothing measured yet.
    pub fn emptied(&self) -> Patches {
        Patches(self.0.iter().map(|patch| Patch { sums: Default::default(), ..patch.clone() }).collect())
    }

    /// Surveys the source rows `rows`: each box sums up its pixels, except those that an earlier one covers.
    pub fn add<T: Sample>(&mut self, source: &View<T>, rows: Range<u32>) {
        for index in 0..self.0.len() {
            let (earlier, rest) = self.0.split_at_mut(index);
            let patch = &mut rest[0];

            for y in overlap(&rows, &patch.rows) {
                for (columns, top_patch) in spans(earlier, y, patch.columns.clone()) {
                    if top_patch.is_none() {
                        patch.measure(source.shape.channels, y, columns, source.row(y));
                    }
                }
            }
        }
    }

    /// Adds a survey of other rows.
    pub fn merge(&mut self, other: &Patches) {
        for (patch, other) in self.0.iter_mut().zip(&other.0) {
            for (sum, more) in patch.sums.iter_mut().zip(&other.sums) {
                sum.merge(more);
            }
        }
    }

    /// After the survey: adds to each box what earlier ones paint into it, and then decides its own colours.
    fn find_levels<T: Sample>(&mut self, shape: Shape) {
        let mut row = vec![T::default(); shape.row_len()];

        for index in 0..self.0.len() {
            let (earlier, rest) = self.0.split_at_mut(index);
            let patch = &mut rest[0];

            for y in patch.rows.clone() {
                for (columns, top_patch) in spans(earlier, y, patch.columns.clone()) {
                    if let Some(top_patch) = top_patch {
                        top_patch.paint(shape.channels, y, columns.clone(), &mut row);
                        patch.measure(shape.channels, y, columns, &row);
                    }
                }
            }
            patch.levels = std::array::from_fn(|cell| patch.mean_levels(cell, shape.channels, T::MAX));
        }
    }
}

/// One box, within the picture. Its cells are counted row by row.
#[derive(Clone)]
struct Patch {
    columns: Range<u32>,
    rows: Range<u32>,
    sums: [PixelSum; 9],
    /// For each cell the channels of its mean pixel, from 0 to 15.
    levels: [[u64; 4]; 9],
}

impl Patch {
    /// The columns and the rows of a cell.
    fn cell(&self, cell: usize) -> (Range<u32>, Range<u32>) {
        (third(&self.columns, cell as u32 % 3), third(&self.rows, cell as u32 / 3))
    }

    /// Adds these columns of the picture's row `y` to the sums of their cells.
    fn measure<T: Sample>(&mut self, channels: Channels, y: u32, columns: Range<u32>, row: &[T]) {
        let count = channels.count();
        for cell in 0..9 {
            let (cell_columns, cell_rows) = self.cell(cell);
            let shared = overlap(&columns, &cell_columns);
            if cell_rows.contains(&y) && !shared.is_empty() {
                self.sums[cell].add(count, &row[shared.start as usize * count..shared.end as usize * count]);
            }
        }
    }

    fn mean_levels(&self, cell: usize, channels: Channels, sample_max: u32) -> [u64; 4] {
        let level = |value: u64, max: u64| (value * 15 + max / 2) / max;

        // An invisible cell takes the colour of the whole box, so that it gives its neighbours no dark fringe.
        let mut whole = PixelSum::default();
        self.sums.iter().for_each(|sum| whole.merge(sum));
        let color = self.sums[cell].mean().or(whole.mean()).unwrap_or_default();

        let [r, g, b] = color.map(|sample| level(u64::from(sample), 65_535));
        let mut levels = [r, g, b, 0];
        if channels.has_alpha() {
            let (columns, rows) = self.cell(cell);
            let opaque = (columns.len() * rows.len()) as u64 * u64::from(sample_max);
            levels[channels.colors()] = level(self.sums[cell].weight, opaque);
        }
        levels
    }

    /// Paints these columns of the picture's row `y`.
    fn paint<T: Sample>(&self, channels: Channels, y: u32, columns: Range<u32>, row: &mut [T]) {
        let mix = |first: [u64; 4], second: [u64; 4], share: u64| -> [u64; 4] {
            std::array::from_fn(|i| first[i] * (ONE - share) + second[i] * share)
        };
        let (upper, share) = between_cells(&self.rows, y);
        let in_this_row =
            [0, 1, 2].map(|i| mix(self.levels[3 * upper + i], self.levels[3 * upper + 3 + i], share));

        let pixels = row.chunks_exact_mut(channels.count()).skip(columns.start as usize);
        for (x, pixel) in columns.zip(pixels) {
            let (left, share) = between_cells(&self.columns, x);
            for (sample, level) in pixel.iter_mut().zip(mix(in_this_row[left], in_this_row[left + 1], share))
            {
                *sample = T::clamp(((level * u64::from(T::MAX / 15) + ONE * ONE / 2) / (ONE * ONE)) as i32);
            }
        }
    }
}

/// Cuts these columns of row `y` at the edges of the patches. Each piece comes with the last patch that covers it.
fn spans(patches: &[Patch], y: u32, columns: Range<u32>) -> Vec<(Range<u32>, Option<&Patch>)> {
    let in_row: Vec<&Patch> = patches.iter().filter(|patch| patch.rows.contains(&y)).collect();

    let mut edges: Vec<u32> =
        in_row.iter().flat_map(|patch| [patch.columns.start, patch.columns.end]).collect();
    edges.retain(|edge| columns.contains(edge));
    edges.extend([columns.start, columns.end]);
    edges.sort_unstable();
    edges.dedup();

    let top_patch = |x: u32| in_row.iter().copied().rfind(|patch| patch.columns.contains(&x));
    edges.windows(2).map(|ends| (ends[0]..ends[1], top_patch(ends[0]))).collect()
}

/// The first, second or last third of a side. It has at least one pixel, so those of a tiny box overlap.
fn third(side: &Range<u32>, index: u32) -> Range<u32> {
    let border = |index: u32| side.start + (side.end - side.start) * index / 3;
    border(index)..border(index + 1).max(border(index) + 1)
}

/// Between the centres of which two cells of a side a pixel lies: the first of them, and the weight of the second.
fn between_cells(side: &Range<u32>, position: u32) -> (usize, u64) {
    let in_cells = (2 * u64::from(position - side.start) + 1) * 3 * ONE / (2 * side.len() as u64);
    let from_first_centre = in_cells.saturating_sub(ONE / 2).min(2 * ONE);
    if from_first_centre < ONE { (0, from_first_centre) } else { (1, from_first_centre - ONE) }
}

fn overlap(a: &Range<u32>, b: &Range<u32>) -> Range<u32> {
    a.start.max(b.start)..a.end.min(b.end)
}
