//! Reads and decodes the file of a picture that is to be drawn in a terminal. The node has said where the file is
//! ([`PictureFile`]): it is the picture itself, or its small preview. The [`Decoder`] does the decoding in another process.

use std::fmt::Display;
use std::path::PathBuf;

use decoder::explain::{self, ExplainedError as _};
use decoder::{DecodeError, Decoder};

use super::pixels::{Pixels, to_pixels};
use crate::api::{Code, Failure, PictureFile, Result};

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
    let hint = "/open NAME hands it to the system's viewer";
    Failure::new(code, format!("{} cannot be drawn: {why}", terminal::clean(&picture.name)), hint)
}

async fn read_file(picture: &PictureFile, decoder: &Decoder) -> Result<Vec<u8>> {
    let (path, bytes_max) = (PathBuf::from(&picture.path), decoder.limits().codec.file_bytes_max);
    let bytes = tokio::task::spawn_blocking(move || explain::read_picture_file(&path, bytes_max)).await;
    let bytes = bytes.map_err(|_| drawing_failure(picture, Code::Internal, &"reading it failed"))?;
    bytes.map_err(|error| drawing_failure(picture, error.code, &error))
}

/// Reads the pixels of a picture's preview. If the file is the picture itself, a preview is made first.
pub(super) async fn read_pixels(picture: &PictureFile, decoder: &Decoder) -> Result<Pixels> {
    let decode_failure = |error: DecodeError| drawing_failure(picture, error.code(), &error);
    let mut bytes = read_file(picture, decoder).await?;
    // A preview has 8 bits and no transparency already.
    if !picture.preview {
        bytes = decoder.preview(&bytes).await.map_err(decode_failure)?;
    }
    let preview = decoder.decode(&bytes).await.map_err(decode_failure)?;
    to_pixels(crate::turned(&preview.decoded.raster, picture.turn)?.as_ref())
        .ok_or_else(|| drawing_failure(picture, Code::Internal, &"its preview has an unknown form"))
}
