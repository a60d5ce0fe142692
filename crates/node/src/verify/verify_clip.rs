//! Checks whether a *clip* is what its author states. A clip is an animated image that a member made from another one (its source)
//! by a recipe of filters. The author states the hashes of its pixels and of its file; [`check_clip`] makes all frames again, and
//! compares. Whatever may be due to a difference between the two programs gives [`CheckResult::Unknown`], not a verdict.

use std::ops::ControlFlow;

use codec::{CodecError, SelfTest};
use crdt::fact::Version;
use crdt::id::BlobHash;
use decoder::DecodeError;
use filters::{FilterError, Recipe};
use messages::Difference;
use versions::VersionError;
use versions::clip::{OpenedClip, make};

use crate::verify::verify_version::{CheckResult, Mismatch, explain_undecodable_source};

/// Makes a clip again and compares it, as [`check_version`](crate::verify::verify_version::check_version) does with a picture. `recipe` is
/// what [`recipe_with_background`](crate::verify::verify_version::recipe_with_background) gave. `source` is `None` if it is not animated.
/// Fails if the decoder cannot work or `report_progress` stops the check. Then nothing is known about the version.
pub fn check_clip(
    self_test: &SelfTest,
    (version, hash): (&Version, &BlobHash),
    recipe: Result<Recipe, String>,
    source: Result<Option<OpenedClip>, VersionError>,
    report_progress: &mut dyn FnMut(u64, u64) -> ControlFlow<()>,
) -> Result<CheckResult, VersionError> {
    let recipe = match recipe {
        Ok(recipe) => recipe,
        Err(why) => return Ok(CheckResult::Unknown(why)),
    };
    if version.encoder != codec::clip::ENCODER_CLIP {
        return Ok(CheckResult::Unknown(format!(
            "its file was written by {}, which is not here",
            version.encoder
        )));
    }
    let mismatch = |differs, why: &str| {
        Ok(CheckResult::NotAsStated(Mismatch { differs, step: None, why: Some(why.to_owned()) }))
    };
    let as_author_read_it = |clip| steadying::clip_for_engine(clip, &version.pixel_engine);
    let source = match source.map(|clip| clip.map(as_author_read_it)) {
        Ok(Some(source)) if source.pixel_engine == version.pixel_engine => source,
        Ok(_) => return mismatch(Difference::Recipe, "its source is no such clip"),
        Err(error) => return explain_clip_error(error),
    };
    let made = match make(self_test, source, &recipe, report_progress) {
        Ok(made) => made,
        Err(error) => return explain_clip_error(error),
    };
    if made.pixels != version.pixels.0 {
        return mismatch(Difference::Pixels, "it shows other frames");
    }
    if *blake3::hash(&made.bytes).as_bytes() != hash.0 {
        return mismatch(Difference::File, "its frames are right, but it was saved in another way");
    }
    Ok(CheckResult::AsStated)
}

/// What it means that the clip could not be made again. Fails if that says nothing about the version.
fn explain_clip_error(error: VersionError) -> Result<CheckResult, VersionError> {
    match error {
        VersionError::Decode(DecodeError::File(error)) => Ok(explain_undecodable_source(&error)),
        VersionError::Decode(error @ (DecodeError::Memory | DecodeError::Time)) => {
            Ok(CheckResult::Unknown(format!("its source: {error}")))
        }
        VersionError::Filter(error @ FilterError::CropOutside { .. }) => {
            Ok(CheckResult::NotAsStated(Mismatch {
                differs: Difference::Recipe,
                step: None,
                why: Some(error.to_string()),
            }))
        }
        // The author's program may have had higher limits with the same pixel engine.
        VersionError::Filter(error @ FilterError::TooLarge { .. }) => {
            Ok(CheckResult::Unknown(error.to_string()))
        }
        VersionError::Inexact(error) => Ok(CheckResult::Unknown(error.to_string())),
        error => Err(error),
    }
}

/// Refuses a clip with more than `pixels_max` pixels: checking it would take too long for work that nobody asked for.
pub(crate) fn limit_clip(
    clip: Option<OpenedClip>,
    pixels_max: u64,
) -> Result<Option<OpenedClip>, VersionError> {
    let pixels = clip.as_ref().map_or(0, |clip| clip.pixels);
    if pixels <= pixels_max {
        return Ok(clip);
    }
    let (found, limit) = (format!("{pixels} pixels"), format!("{pixels_max} pixels unasked"));
    Err(DecodeError::from(CodecError::ClipTooLong { found, limit }).into())
}
