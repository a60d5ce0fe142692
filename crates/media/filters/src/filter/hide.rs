//! `hide:X,Y,W,H`: covers a face or a number plate with a plain patch.
//!
//! Only the mean colour of the box is kept, with 4 bits for each channel. So there is nothing to sharpen again, and no strength
//! that could be set too low. Even in a blend of 2 × 2 means, a detector still finds some faces.
//!
//! A box that reaches over the edge ends there. One that misses the picture is an error, since it would hide nothing.
//!
//! Consecutive steps run as one ([`Patches`]), so 40 faces take one pass over the picture. The pixels are the same as if the steps
//! had run one after the other.

use crate::crop::Crop;
use crate::filter::*;
use crate::thumbnail::PixelSum;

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
        &[("hide:3,2,50,70", [0x5d2c_d9bf_08e9_1ce2, 0xb1d4_701d_2534_82b0, 0x873c_be5c_dc87_3e90])];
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
            sum: PixelSum::default(),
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
                    patch.paint(source.shape.channels, columns, row);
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
    pub(crate) fn append(&mut self, next: &Patches) {
        self.0.extend_from_slice(&next.0);
    }

    /// The same boxes with nothing measured yet.
    pub(crate) fn emptied(&self) -> Patches {
        Patches(self.0.iter().map(|patch| Patch { sum: PixelSum::default(), ..patch.clone() }).collect())
    }

    /// Surveys the source rows `rows`: each box sums up its pixels, except those that an earlier one covers.
    pub(crate) fn add<T: Sample>(&mut self, source: &View<T>, rows: Range<u32>) {
        for index in 0..self.0.len() {
            let (earlier, rest) = self.0.split_at_mut(index);
            let patch = &mut rest[0];

            for y in overlap(&rows, &patch.rows) {
                for (columns, top_patch) in spans(earlier, y, patch.columns.clone()) {
                    if top_patch.is_none() {
                        patch.measure(source.shape.channels, columns, source.row(y));
                    }
                }
            }
        }
    }

    /// Adds a survey of other rows.
    pub(crate) fn merge(&mut self, other: &Patches) {
        for (patch, other) in self.0.iter_mut().zip(&other.0) {
            patch.sum.merge(&other.sum);
        }
    }

    /// After the survey: adds to each box what earlier ones paint into it, and then decides its own colour.
    fn find_levels<T: Sample>(&mut self, shape: Shape) {
        let mut row = vec![T::default(); shape.row_len()];

        for index in 0..self.0.len() {
            let (earlier, rest) = self.0.split_at_mut(index);
            let patch = &mut rest[0];

            for y in patch.rows.clone() {
                for (columns, top_patch) in spans(earlier, y, patch.columns.clone()) {
                    if let Some(top_patch) = top_patch {
                        top_patch.paint(shape.channels, columns.clone(), &mut row);
                        patch.measure(shape.channels, columns, &row);
                    }
                }
            }
            patch.levels = patch.mean_levels(shape.channels, T::MAX);
        }
    }
}

/// One box, within the picture.
#[derive(Clone)]
struct Patch {
    columns: Range<u32>,
    rows: Range<u32>,
    sum: PixelSum,
    /// The channels of its mean pixel, from 0 to 15.
    levels: [u32; 4],
}

impl Patch {
    /// Adds these columns of a row to the sum.
    fn measure<T: Sample>(&mut self, channels: Channels, columns: Range<u32>, row: &[T]) {
        let count = channels.count();
        self.sum.add(count, &row[columns.start as usize * count..columns.end as usize * count]);
    }

    fn mean_levels(&self, channels: Channels, sample_max: u32) -> [u32; 4] {
        let level = |value: u64, max: u64| ((value * 15 + max / 2) / max) as u32;

        let [r, g, b] = self.sum.mean().unwrap_or_default().map(|sample| level(u64::from(sample), 65_535));
        let mut levels = [r, g, b, 0];
        if channels.has_alpha() {
            let opaque = (self.columns.len() * self.rows.len()) as u64 * u64::from(sample_max);
            levels[channels.colors()] = level(self.sum.weight, opaque);
        }
        levels
    }

    /// Paints these columns of a row.
    fn paint<T: Sample>(&self, channels: Channels, columns: Range<u32>, row: &mut [T]) {
        let count = channels.count();
        let color = self.levels.map(|level| T::clamp((level * T::MAX / 15) as i32));
        for pixel in row.chunks_exact_mut(count).skip(columns.start as usize).take(columns.len()) {
            pixel.copy_from_slice(&color[..count]);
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

fn overlap(a: &Range<u32>, b: &Range<u32>) -> Range<u32> {
    a.start.max(b.start)..a.end.min(b.end)
}
