//! Makes *versions*: filtered pictures as albums keep them beside their originals. [`make`] does it for a still picture, and
//! [`clip`] for an animation.
//!
//! 1. The *recipe*, a list of filters, is applied to the decoded original.
//! 2. The result is encoded as a file, and gets a preview.
//! 3. The [`Version`] records what other peers need to make it again and compare: the hash of its pixels, and the ids of the
//!    code that made it.
//!
//! Those peers must get the same result. So no version is made with a filter, decoder or encoder that failed the *self-test*,
//! which compares this machine's results with known ones.

#![allow(missing_docs, reason = "only our programs use it; a clear name needs no comment")]

pub mod boxes;
pub mod clip;
pub mod finishing;
pub mod person_search;

use std::borrow::Cow;
use std::ops::ControlFlow;

use codec::{CodecError, Media};
use decoder::DecodeError;
use decoder::explain::ExplainedError;
use messages::Code;

/// Filters a decoded original into a version. `encoder` names the encoder that must write the file; `None` takes the newest one.
/// `progress` gets the progress (done, total) and may cancel the work.
/// Fails also if the self-test found that this machine's filters or encoder give other results than they should.
pub fn make(
    self_test: &codec::SelfTest,
    original: &codec::Decoded,
    recipe: &filters::Recipe,
    encoder: Option<&str>,
    progress: &mut dyn FnMut(u64, u64) -> ControlFlow<()>,
) -> Result<Version, VersionError> {
    self_test.check_recipe(&original.probe.pixel_engine(), recipe)?;
    // Each step of the recipe counts as 100.
    let total = recipe.steps().len() as u64 * 100;
    let mut report =
        |filtered: filters::Progress| progress(filtered.done * total / filtered.total.max(1), total);
    let raster = recipe.apply(&original.raster, &mut report)?;
    let version = encode(self_test, &original.probe, &original.metadata, &raster, recipe, encoder)?;
    Ok(Version { damaged: original.damaged.is_some(), ..version })
}

/// Makes the same version as [`make`] from pixels that are filtered already, perhaps by other peers. Only decoding finds
/// damage in an original, so the version does not say `damaged`; the original's entry in the album does.
/// Fails also if the self-test found that this machine's encoder gives other results than it should.
pub fn from_pixels_of_recipe(
    self_test: &codec::SelfTest,
    original: &codec::Description,
    recipe: &filters::Recipe,
    filtered: &filters::Raster,
) -> Result<Version, VersionError> {
    let newest_encoder = None;
    encode(self_test, &original.probe, &original.metadata, filtered, recipe, newest_encoder)
}

/// Encodes the filtered pixels of an original that has this header and this metadata, and makes their preview.
fn encode(
    self_test: &codec::SelfTest,
    probe: &codec::Probe,
    metadata: &codec::Metadata,
    filtered: &filters::Raster,
    recipe: &filters::Recipe,
    encoder: Option<&str>,
) -> Result<Version, VersionError> {
    let encoded = match encoder {
        Some(id) => codec::encode_version_by(id, filtered, probe.media, metadata)?,
        None => codec::encode_filtered(filtered, recipe, probe, metadata)?,
    };
    self_test.check(encoded.encoder)?;
    Ok(Version {
        pixels: filtered.pixel_hash(),
        media: encoded.media,
        width: filtered.width,
        height: filtered.height,
        preview: codec::preview_with_profile(filtered, codec::PREVIEW_SIDE_MAX, metadata.icc.as_deref())?,
        pixel_engine: probe.pixel_engine(),
        encoder: encoded.encoder.into(),
        bytes: encoded.bytes,
        taken: probe.taken.clone(),
        damaged: false,
    })
}

/// A filtered version, ready to be stored.
#[derive(Clone)]
pub struct Version {
    /// The file.
    pub bytes: Vec<u8>,
    /// A small JPEG of it.
    pub preview: Vec<u8>,
    /// Hash of the pixels; for a clip, of all frames and their times.
    pub pixels: [u8; 32],
    pub media: Media,
    pub width: u32,
    pub height: u32,
    /// The ids of the decoder and of the filters, as in `zune-jpeg-0.5.15/calotype-2`. Other peers need the same to get the same
    /// pixels.
    pub pixel_engine: String,
    /// What wrote the file. The same encoder gives the same bytes.
    pub encoder: String,
    /// When the photo was taken, as its original says.
    pub taken: Option<String>,
    /// Whether a part of its original is missing or wrong.
    pub damaged: bool,
}

#[derive(Debug, thiserror::Error)]
pub enum VersionError {
    #[error(transparent)]
    Decode(#[from] DecodeError),
    #[error(transparent)]
    Filter(#[from] filters::FilterError),
    #[error(transparent)]
    Encode(#[from] codec::EncodeError),
    /// A clip cannot be written; `Encode` is the same for a still picture.
    #[error(transparent)]
    WriteClip(#[from] codec::ClipError),
    #[error(transparent)]
    Inexact(#[from] codec::Inexact),
}

impl ExplainedError for VersionError {
    fn failure_cause(&self) -> Option<messages::Cause> {
        let VersionError::Decode(error) = self else { return None };
        error.failure_cause()
    }

    fn explain(&self) -> (Code, Cow<'static, str>) {
        match self {
            VersionError::Decode(error) => match error.explain() {
                // The album lists this file as a picture, so it was one and must be damaged. But albums also list files
                // that calotype only stores (`OnlyKept`), such as MP4 videos; these are no pictures indeed.
                (Code::NotAnImage, hint)
                    if !matches!(error, DecodeError::File(CodecError::OnlyKept { .. })) =>
                {
                    (Code::Damaged, hint)
                }
                explained => explained,
            },
            VersionError::Filter(error) => error.explain(),
            VersionError::Encode(error) => error.explain(),
            VersionError::WriteClip(error) => error.explain(),
            VersionError::Inexact(error) => error.explain(),
        }
    }
}
