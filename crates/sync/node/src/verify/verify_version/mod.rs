//! Checks whether a *version* is what its author states. A version is an image made from another image (its source) by a
//! recipe of filters. Its author states the source, the recipe, which code computed it, and the hashes of its pixels and its file.
//!
//! [`check_version`] makes the version again and compares the hashes. It calls a version false only if that is proved: whatever
//! may be due to a difference between the two programs gives [`CheckResult::Unknown`]. For a false version, `investigation`
//! finds out what is wrong. `findings` remembers the results.
//!
//! The work takes as long as the filters do, so callers run it on the blocking pool or on the thread of `version_audit`.

pub(crate) mod findings;
mod investigation;

use std::ops::ControlFlow;
use std::sync::LazyLock;

use codec::SelfTest;
use crdt::fact::Version;
use crdt::id::BlobHash;
use decoder::{DecodeError, Picture};
use filters::{FilterError, Recipe};
use messages::{Difference, Step};
use versions::VersionError;

use investigation::Investigation;

pub use findings::{Claim, Findings};

/// Progress is reported in this many parts for each step of a recipe.
const PROGRESS_PER_STEP: u64 = 100;
/// The pixel engines of this program. Each names the code that decodes and filters a picture, as in `png-0.18.1/calotype-2`.
static ENGINES: LazyLock<Vec<String>> =
    LazyLock::new(|| deflicker::with_steady_engines(codec::pixel_engines()));

/// The result of making a version again.
#[derive(Debug, PartialEq, Eq)]
pub enum CheckResult {
    /// Its pixels and its file are what the author states.
    AsStated,
    NotAsStated(Mismatch),
    /// It cannot be checked here, for this reason.
    Unknown(String),
}

impl CheckResult {
    /// Not as stated, with no step that can be blamed.
    pub(crate) fn mismatch(differs: Difference, why: impl ToString) -> Self {
        CheckResult::NotAsStated(Mismatch { differs, step: None, why: Some(why.to_string()) })
    }
}

/// What is not as the author of a version states.
#[derive(Debug, PartialEq, Eq)]
pub struct Mismatch {
    pub differs: Difference,
    /// The first step of the recipe that was not done, if that can be told.
    pub step: Option<Step>,
    pub why: Option<String>,
}

/// The recipe of a version, if this program can check it at all; else the reason.
pub fn checkable_recipe(version: &Version) -> Result<Recipe, String> {
    let recipe = version.recipe.parse();
    let recipe = recipe.map_err(|_| format!("the recipe {} is not known here", version.recipe))?;
    if ENGINES.contains(&version.pixel_engine) {
        Ok(recipe)
    } else {
        Err(format!("it was made by {}, which is not here", version.pixel_engine))
    }
}

/// [`checkable_recipe`], with the picture that it names as its background. Fails if the decoder cannot work or is stopped.
///
/// A version does not state which decoder read its background. So if that cannot be read here, or gives other pixels, nothing is
/// proved.
pub fn recipe_with_background(
    version: &Version,
    read_file: &ReadFile<'_>,
    decode: &Decode<'_>,
) -> Result<Result<Recipe, String>, VersionError> {
    let recipe = checkable_recipe(version);
    let Some(hash) = recipe.as_ref().ok().and_then(Recipe::background_file) else { return Ok(recipe) };
    let Some(file) = read_file(&BlobHash(hash)) else {
        return Ok(Err("the image that is its background is not downloaded".to_owned()));
    };
    let with_background_from = |file: &[u8]| match decode(file) {
        Ok(picture) => {
            let add = |recipe: Recipe| {
                recipe.with_background(picture.decoded.raster).map_err(|error| error.to_string())
            };
            Ok(recipe.clone().and_then(add))
        }
        Err(VersionError::Decode(
            error @ (DecodeError::File(_) | DecodeError::Memory | DecodeError::Time),
        )) => Ok(Err(format!("its background: {error}"))),
        Err(error) => Err(error),
    };

    let completed = with_background_from(&file)?;
    // The author may have had an earlier release, which gets other pixels of HDR, of CMYK and of some RAWs.
    if completed.is_err()
        && let Some(marked) = codec::for_earlier_releases(&file)
    {
        return with_background_from(&marked);
    }
    Ok(completed)
}

/// Reads the stored file with this hash; `None` if it is not here.
pub type ReadFile<'a> = dyn Fn(&BlobHash) -> Option<Vec<u8>> + 'a;
/// Decodes a file into a picture.
pub type Decode<'a> = dyn Fn(&[u8]) -> Result<Picture, VersionError> + 'a;
/// Called with the part of the work that is done, and the whole. It can stop the work. If a version is not as stated,
/// the work to find out why counts from 0 again.
pub type ReportProgress<'a> = dyn FnMut(u64, u64) -> ControlFlow<()> + 'a;

/// Makes a version again and compares it with what its author states. `hash` is that of the version's file. `read_file`
/// is asked for that file only if it can tell more, and for the background if there is one. The result is [`CheckResult::Unknown`] if
/// `self_test` has found that this process computes otherwise than others.
/// Fails if the encoder fails, the decoder cannot work, or `report_progress` stops the work: then nothing is known.
pub fn check_version(
    self_test: &SelfTest,
    (version, hash): (&Version, &BlobHash),
    source: &[u8],
    read_file: &ReadFile<'_>,
    decode: &Decode<'_>,
    report_progress: &mut ReportProgress<'_>,
) -> Result<CheckResult, VersionError> {
    // 1. Make sure that this program computes as the author's did, and decode the source.
    let recipe = match recipe_with_background(version, read_file, decode)? {
        Ok(recipe) => recipe,
        Err(why) => return Ok(CheckResult::Unknown(why)),
    };
    if let Err(inexact) = self_test.check_recipe(&version.pixel_engine, &recipe) {
        return Ok(CheckResult::Unknown(inexact.to_string()));
    }
    let picture = match decode_as_author(version, source, decode) {
        Ok(picture) => picture,
        Err(error) => return explain_undecodable_source(error),
    };
    let decoded = &picture.decoded;
    let own_engine = decoded.probe.pixel_engine();
    if version.pixel_engine != own_engine {
        let why = format!("it was made by {}, here is {own_engine}", version.pixel_engine);
        return Ok(CheckResult::Unknown(why));
    }
    // 2. Apply the recipe, and compare the pixels.
    let total = recipe.steps().len() as u64 * PROGRESS_PER_STEP;
    let mut report_filters =
        |progress: filters::Progress| report_progress(progress.done * total / progress.total.max(1), total);
    let applied = recipe.apply(&decoded.raster, &mut report_filters);
    let investigation = Investigation { version, hash, read_file, recipe: &recipe, decode };
    let raster = match applied {
        Ok(raster) => raster,
        Err(FilterError::CropOutside { .. }) => {
            return investigation.explain_failed_step(picture, report_progress);
        }
        // Another program with the same engine may have other limits, so this proves nothing.
        Err(error @ FilterError::TooLarge { .. }) => return Ok(CheckResult::Unknown(error.to_string())),
        Err(error) => return Err(error.into()),
    };
    if version.pixels.0 != raster.pixel_hash() {
        return investigation.explain_other_pixels(picture, report_progress);
    }
    // 3. Encode the pixels, and compare the file.
    let encoded = investigation.encode(&picture, &raster)?;
    if version.encoder != encoded.encoder {
        let (theirs, ours) = (&version.encoder, encoded.encoder);
        let why = format!("its pixels are right, but its file was written by {theirs}, here is {ours}");
        return Ok(CheckResult::Unknown(why));
    }
    if blake3::hash(&encoded.bytes) == hash.0 {
        return Ok(CheckResult::AsStated);
    }
    if let Err(inexact) = self_test.check(encoded.encoder) {
        return Ok(CheckResult::Unknown(format!("its pixels are right, but {inexact}")));
    }
    investigation.explain_other_file(picture, report_progress)
}

/// Decodes a source in the way that the version's pixel engine names. Earlier releases knew no colour space but that of an embedded
/// profile, and their versions contain no other.
pub(crate) fn decode_as_author(
    version: &Version,
    source: &[u8],
    decode: &Decode<'_>,
) -> Result<Picture, VersionError> {
    let mut picture = decode_pixels_as_author(version, source, decode)?;
    let probe = &picture.decoded.probe;
    if !probe.has_found_colour_space() || probe.pixel_engine() == version.pixel_engine {
        return Ok(picture);
    }

    // The codes in a PNG may have taken the place of an embedded profile.
    if probe.media == codec::Media::Png
        && let Some(without_codes) = codec::png_without_colour_codes(source)
    {
        drop(picture);
        picture = decode(&without_codes)?;
    }
    codec::forget_found_colour_space(&mut picture.decoded);
    Ok(picture)
}

/// The earliest releases took the samples of an HDR picture as they are, and name the plain decoder for that. So do the
/// releases that ignored the profile of a CMYK picture.
fn decode_pixels_as_author(
    version: &Version,
    source: &[u8],
    decode: &Decode<'_>,
) -> Result<Picture, VersionError> {
    if let Some(marked) = codec::for_earlier_decoder(source, &version.pixel_engine) {
        return decode(&marked);
    }

    let picture = decode(source)?;
    let probe = &picture.decoded.probe;
    let marked = match probe {
        _ if probe.pixel_engine() == version.pixel_engine => None,
        _ if probe.is_hdr() => Some(codec::without_hdr_mark(source)),
        _ if probe.has_ink_profile() => codec::for_earlier_releases(source),
        _ => None,
    };
    let Some(marked) = marked else { return Ok(picture) };
    // Its memory is needed for the next one.
    drop(picture);
    decode(&marked)
}

/// If the source cannot be decoded, no version was made from it, so the statement is false. A source that is too large
/// proves nothing: another program with the same engine may have other limits. Any other error is passed on.
pub(crate) fn explain_undecodable_source(error: VersionError) -> Result<CheckResult, VersionError> {
    match error {
        VersionError::Decode(DecodeError::File(error)) if error.code() == "too_large" => {
            Ok(CheckResult::Unknown(format!("its source is too large here: {error}")))
        }
        VersionError::Decode(DecodeError::File(error)) => {
            Ok(CheckResult::mismatch(Difference::Recipe, format!("its source: {error}")))
        }
        VersionError::Decode(error @ (DecodeError::Memory | DecodeError::Time)) => {
            Ok(CheckResult::Unknown(format!("its source: {error}")))
        }
        error => Err(error),
    }
}

#[cfg(test)]
mod tests;
