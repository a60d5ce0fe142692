//! Reads and decodes the file of a picture that is to be drawn in a terminal. The node has said where the file is
//! ([`PictureFile`]): it is the picture itself, or its small preview. The [`Decoder`] does the decoding in another process.

use std::fmt::Display;
use std::path::PathBuf;

use codec::Decoded;
use decoder::explain::{self, ExplainedError as _};
use decoder::{DecodeError, Decoder, Series};
use filters::Raster;
use terminal_images::Pixels;

use crate::api::{Code, Failure, PictureFile, Result};
use crate::host::run_blocking;

/// Has another process decode a picture's file. `kept` is a decoded picture that stays in memory meanwhile: unless the
/// decoder knows of it, it could wait for ever for that memory.
/// Errors: `not_found`, `damaged`, `not_an_image` or `too_large`.
pub async fn decode_file(
    picture: &PictureFile,
    decoder: &Decoder,
    kept: Option<&decoder::Picture>,
) -> Result<decoder::Picture> {
    let bytes = read_file(picture, decoder).await?;
    let decoded = match kept {
        Some(kept) => decoder.decode_second(kept, &bytes).await,
        None => decoder.decode(&bytes).await,
    };
    decoded.map_err(|error| drawing_failure(picture, error.code(), &error))
}

fn drawing_failure(picture: &PictureFile, code: Code, why: &dyn Display) -> Failure {
    let hint = "\0/open NAME hands it to the system's viewer";
    Failure::new(code, format!("{} cannot be drawn: {why}", terminal::clean(&picture.name)), hint)
}

async fn read_file(picture: &PictureFile, decoder: &Decoder) -> Result<Vec<u8>> {
    let (path, bytes_max) = (PathBuf::from(&picture.path), decoder.limits().codec.file_bytes_max);
    let bytes = tokio::task::spawn_blocking(move || explain::read_picture_file(&path, bytes_max)).await;
    let bytes = bytes.map_err(|_| drawing_failure(picture, Code::Internal, &"reading it failed"))?;
    bytes.map_err(|error| drawing_failure(picture, error.code, &error))
}

/// Decodes the file of a picture as it is, without turning it, with the colour profile and the other metadata. `series` has
/// decoders that stay for many small files. Errors: as [`decode_file`].
pub async fn decode_with_metadata(
    picture: &PictureFile,
    decoder: &Decoder,
    series: &Series,
) -> Result<Decoded> {
    let bytes = read_file(picture, decoder).await?;
    let decoded =
        series.decode(&bytes).await.map_err(|error| drawing_failure(picture, error.code(), &error))?;
    Ok(decoded.decoded)
}

/// Reads the pixels of a picture. Unless all its detail is wanted, a file that is the picture itself is made a preview first.
pub(super) async fn read_pixels(
    picture: &PictureFile,
    wants_detail: bool,
    decoder: &Decoder,
) -> Result<Pixels> {
    let decode_failure = |error: DecodeError| drawing_failure(picture, error.code(), &error);
    let mut bytes = read_file(picture, decoder).await?;

    let mut decoded = None;
    if wants_detail || picture.preview {
        // A picture that is too large to be decoded whole may still give a preview.
        match decoder.decode(&bytes).await {
            Err(error) if error.code() == Code::TooLarge && !picture.preview => {}
            result => decoded = Some(result.map_err(decode_failure)?),
        }
    }
    let Decoded { raster, metadata, .. } = match decoded {
        Some(decoded) => decoded.decoded,
        None => {
            // Unlike that of `Decoder::preview`, this preview has the picture's colour profile.
            let checked = decoder.check_with_preview(&bytes).await.map_err(decode_failure)?;
            bytes = checked.preview.unwrap_or(bytes);
            decoder.decode(&bytes).await.map_err(decode_failure)?.decoded
        }
    };

    let turn = picture.turn;
    let prepare = move || -> Result<Option<Pixels>> {
        let pixels = turned_pixels(raster, turn)?;
        Ok(pixels.map(|pixels| pixels.into_srgb(metadata.icc.as_deref())))
    };
    let pixels = run_blocking(prepare).await??;
    pixels.ok_or_else(|| drawing_failure(picture, Code::Internal, &"its pixels have an unknown form"))
}

/// A decoded picture as it is shown. `None` if it has no pixels.
pub fn turned_pixels(raster: Raster, degrees: u16) -> Result<Option<Pixels>> {
    let raster = if degrees == 0 {
        raster
    } else {
        albums_commands::images::turning::turned(&raster, degrees)?.into_owned()
    };
    Ok(Pixels::from_raster(raster))
}
