//! Checks whether a *clip* is what its author states. A clip is an animated image that a member made from another one (its source)
//! by a recipe of filters. The author states the hashes of its pixels and of its file; all frames are made again, and
//! compared. Whatever may be due to a difference between the two programs gives [`CheckResult::Unknown`], not a verdict.

use codec::CodecError;
use crdt::fact::Version;
use crdt::id::BlobHash;
use decoder::DecodeError;
use filters::FilterError;
use messages::Difference;
use versions::VersionError;
use versions::clip::{OpenedClip, is_clip_engine, make};

use crate::verify::verify_version::{
    CheckResult, Decode, ReadFile, ReportProgress, check_version, explain_undecodable_source,
    recipe_with_background,
};

/// Gives `None` for a file that is not animated.
pub type OpenClip<'a> = dyn Fn(&[u8]) -> Result<Option<OpenedClip>, VersionError> + 'a;

/// As [`check_version`], but the version may also be a clip.
pub fn check_picture_or_clip(
    (version, hash): (&Version, &BlobHash),
    source: &[u8],
    read_file: &ReadFile<'_>,
    decode: &Decode<'_>,
    open_clip: &OpenClip<'_>,
    report_progress: &mut ReportProgress<'_>,
) -> Result<CheckResult, VersionError> {
    // Tells whether this machine computes the same pixels as all others.
    let self_test = codec::selftest::here();
    if !is_clip_engine(&version.pixel_engine) {
        return check_version(self_test, (version, hash), source, read_file, decode, report_progress);
    }

    let recipe = match recipe_with_background(version, read_file, decode)? {
        Ok(recipe) => recipe,
        Err(why) => return Ok(CheckResult::Unknown(why)),
    };
    if version.encoder != codec::clip::ENCODER_CLIP {
        return Ok(CheckResult::Unknown(format!(
            "its file was written by {}, which is not here",
            version.encoder
        )));
    }
    let mismatch = |differs, why: &str| Ok(CheckResult::mismatch(differs, why));
    let as_author_read_it = |clip| deflicker::clip_for_engine(clip, &version.pixel_engine);
    let source = match open_clip(source).map(|clip| clip.map(as_author_read_it)) {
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
        VersionError::Filter(error @ FilterError::CropOutside { .. }) => {
            Ok(CheckResult::mismatch(Difference::Recipe, error))
        }
        // The author's program may have had higher limits with the same pixel engine.
        VersionError::Filter(error @ FilterError::TooLarge { .. }) => {
            Ok(CheckResult::Unknown(error.to_string()))
        }
        VersionError::Inexact(error) => Ok(CheckResult::Unknown(error.to_string())),
        error => explain_undecodable_source(error),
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
