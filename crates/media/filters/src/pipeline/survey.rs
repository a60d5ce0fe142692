//! Surveys: what a step must know of the whole picture before it makes its first row, such as a histogram. It is
//! collected in a first pass over all rows.
//!
//! The surveys of single bands add up to that of the whole picture, in any order and for any cut. So threads or machines
//! can each survey bands of their own. The step's tables are then made from the sum.

use std::ops::Range;

use painting::Sketch;

use crate::clahe_tiles::Tiles;
use crate::filter::Picture;
use crate::filter::hide::Patches;
use crate::histogram::Histogram;
use crate::palette::Moments;
use crate::sample::Depth;
use crate::style::colors_on_white;
use crate::thumbnail::Thumbnail;
use crate::view::View;

/// What was collected so far.
pub(crate) enum Survey {
    /// A histogram of the whole picture: for `autolevels` and `equalize`.
    Histogram(Histogram),
    /// A histogram for each tile: for `clahe`.
    Tiles(Tiles),
    /// Sums over the colours: for `transfer`.
    Moments(Moments),
    /// A small copy of the picture: for `style` and `background`.
    Sketch(Sketch),
    /// A small copy that minds alpha, and the picture's largest sample: for `enhance`, `balance` and `unfade`.
    Thumbnail(Thumbnail, u32),
    /// Sums over boxes: for `hide`.
    Patches(Patches, Picture),
    /// For `backdrop`: the survey of its inner filter, if that needs one, and a small copy to find a person in.
    Backdrop(Box<Option<Survey>>, Sketch),
}

impl Survey {
    /// Adds the source rows `rows`, which the view must hold. Each row must be added exactly once.
    #[inline(always)]
    pub(crate) fn add<T: Depth>(&mut self, source: &View<T>, rows: Range<u32>) {
        match self {
            Survey::Histogram(histogram) => histogram.add(source.shape.channels, source.rows(rows)),
            Survey::Tiles(tiles) => tiles.add(source, rows),
            Survey::Moments(moments) => moments.add(source.shape.channels, source.rows(rows)),
            Survey::Thumbnail(thumbnail, _) => thumbnail.add(source, rows),
            Survey::Patches(patches, _) => patches.add(source, rows),
            Survey::Sketch(sketch) => add_rows(sketch, source, rows),
            Survey::Backdrop(inner_survey, sketch) => {
                add_rows(sketch, source, rows.clone());
                if let Some(inner_survey) = &mut **inner_survey {
                    add_fast(inner_survey, source, rows);
                }
            }
        }
    }

    /// Adds a survey of other rows, made for the same step and picture.
    pub(crate) fn merge(&mut self, other: &Survey) {
        match (self, other) {
            (Survey::Histogram(sum), Survey::Histogram(more)) => sum.merge(more),
            (Survey::Tiles(sum), Survey::Tiles(more)) => sum.merge(more),
            (Survey::Moments(sum), Survey::Moments(more)) => sum.merge(more),
            (Survey::Thumbnail(sum, _), Survey::Thumbnail(more, _)) => sum.merge(more),
            (Survey::Patches(sum, _), Survey::Patches(more, _)) => sum.merge(more),
            (Survey::Sketch(sum), Survey::Sketch(more)) => sum.merge(more),
            (Survey::Backdrop(inner_sum, sum), Survey::Backdrop(inner_more, more)) => {
                sum.merge(more);
                if let (Some(inner_sum), Some(inner_more)) = (&mut **inner_sum, &**inner_more) {
                    inner_sum.merge(inner_more);
                }
            }
            _ => unreachable!("one step makes one kind of survey"),
        }
    }
}

fn add_rows<T: Depth>(sketch: &mut Sketch, source: &View<T>, rows: Range<u32>) {
    rows.for_each(|y| sketch.add_row(y, colors_on_white(source.shape.channels, source.row(y))));
}

for_several_instruction_sets! {
    /// [`Survey::add`], compiled for the processor it runs on.
    pub(crate) fn add_fast<T: Depth>(survey: &mut Survey, source: &View<T>, rows: Range<u32>) {
        survey.add(source, rows);
    }
}
