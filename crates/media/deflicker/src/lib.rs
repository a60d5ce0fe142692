//! Keeps a camera's noise from making a painted film flicker.
//!
//! The filter `style` turns faint noise into brush strokes, so a still scene gets other strokes in each frame. [`SteadyFrames`]
//! therefore carries the last frame over wherever the next one differs from it only by noise. It does so *before* the recipe is
//! applied, which has three advantages:
//!
//! - Each result is the painting of one whole picture, so there are no seams between old and new strokes.
//! - It does not matter whether the recipe moves pixels or changes their number.
//! - The job service steadies a film while it cuts it into pieces, so the workers that paint need nothing from each other.
//!
//! | file | what it does |
//! |---|---|
//! | `cells.rs` | compares two frames in small squares, the *cells* |
//! | `noise.rs` | estimates how much of the difference is noise |
//! | `verdict.rs` | decides for each cell whether it is kept or renewed |
//! | `settling.rs` | renews a cell when a slow change has ended |
//! | `steadier.rs` | makes the steady frame |
//! | `in_albums.rs` | records in a version that it was steadied |
//!
//! All use integers alone, so every machine gets the same pixels. These must never change, because other peers verify the clips
//! that a stage has kept. A version in an album is steadied only by [`steady_clip`], which tells them.

#![cfg_attr(test, allow(clippy::unwrap_used))]

mod cells;
mod in_albums;
mod noise;
mod settling;
mod steadier;
#[cfg(test)]
mod tests;
mod verdict;

use std::ops::{ControlFlow, DerefMut};

use codec::ClipWriter;
use filters::{ClipFilter, Progress, Raster, Recipe, Step};
use versions::VersionError;
use versions::clip::{FilteredClip, Frames, filter_clip};

use steadier::Steadier;

pub use in_albums::{clip_for_engine, steady_clip, with_steady_engines};

/// The frames of a film or a clip, as a recipe should get them: steadied if the recipe paints, and otherwise unchanged.
pub struct SteadyFrames<S> {
    /// A reference or a box.
    source: S,
    /// `None` if the recipe does not paint.
    steadier: Option<Steadier>,
}

impl<'a> SteadyFrames<&'a mut dyn Frames> {
    /// Reads the frames of `source` for `recipe`.
    pub fn new(source: &'a mut dyn Frames, recipe: &Recipe) -> Self {
        SteadyFrames { source, steadier: is_painting(recipe).then(Steadier::default) }
    }
}

impl<S: DerefMut<Target: Frames>> Frames for SteadyFrames<S> {
    fn next(&mut self) -> Result<Option<(&Raster, u32)>, VersionError> {
        let Some((frame, frame_ms)) = self.source.next()? else { return Ok(None) };

        match &mut self.steadier {
            Some(steadier) => Ok(Some((steadier.steady(frame), frame_ms))),
            None => Ok(Some((frame, frame_ms))),
        }
    }

    fn damaged(&self) -> Option<String> {
        self.source.damaged()
    }
}

/// Filters all frames into `writer`, steadily if the recipe paints, and finishes the file. `clip_filter` has the same recipe, and
/// `progress` is that of [`filter_clip`].
pub fn write_filtered(
    frames: &mut dyn Frames,
    recipe: &Recipe,
    clip_filter: &mut ClipFilter,
    writer: &mut dyn ClipWriter,
    progress: &mut dyn FnMut(u64, Option<Progress>) -> ControlFlow<()>,
) -> Result<FilteredClip, VersionError> {
    let mut steady_frames = SteadyFrames::new(frames, recipe);
    let clip = filter_clip(&mut steady_frames, clip_filter, writer, progress)?;

    writer.finish()?;
    Ok(clip)
}

/// Whether a recipe paints, so that a film needs steadying for it.
pub fn is_painting(recipe: &Recipe) -> bool {
    recipe.steps().iter().any(paints)
}

fn paints(step: &Step) -> bool {
    match step {
        Step::Style(_) => true,
        // Only its text tells which filter a backdrop holds.
        Step::Backdrop(_) => step.to_string().starts_with("backdrop:style:"),
        _ => false,
    }
}
