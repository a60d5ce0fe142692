//! Gives the result of `equalize` the format that the name of its file asks for. An ending that names no format, as in `result.tmp`,
//! takes the result as the service has made it.

use std::path::Path;

use messages::Code;
use versions::finishing::{LastTouches, SourceFacts, media_for};

use crate::error::{self, Error, Result, explained};

/// The endings that a result has, or can be converted to.
const WRITTEN_ENDINGS: [&str; 6] = ["jpg", "jpeg", "png", "webp", "gif", "mp4"];
/// The endings of other formats for pictures and films.
const UNWRITTEN_ENDINGS: [&str; 15] = [
    "tif", "tiff", "bmp", "heic", "heif", "avif", "jxl", "dng", "psd", "pdf", "mov", "mkv", "webm", "avi",
    "mpg",
];

fn ending_of(file: &Path) -> String {
    file.extension().unwrap_or_default().to_string_lossy().to_ascii_lowercase()
}

/// Refuses a name that cannot fit the result of `source`, before any work is done.
pub(crate) fn check_name(out: &Path, source: &[u8]) -> Result<()> {
    let ending = ending_of(out);
    let is_film = video::video_format(source).is_some();

    let is_wrong_kind = WRITTEN_ENDINGS.contains(&ending.as_str()) && is_film != (ending == "mp4");
    if is_wrong_kind || UNWRITTEN_ENDINGS.contains(&ending.as_str()) {
        return Err(refusal(out, if is_film { ".mp4" } else { ".png, .jpg or .webp" }));
    }
    Ok(())
}

/// Converts a still picture if the name asks for another format. A clip cannot be converted.
pub(crate) async fn convert_for(out: &Path, result: Vec<u8>) -> Result<Vec<u8>> {
    let ending = ending_of(out);
    let Some(own_endings) = codec::file_name_endings(&result) else { return Ok(result) };
    if own_endings.contains(&ending.as_str()) || !WRITTEN_ENDINGS.contains(&ending.as_str()) {
        return Ok(result);
    }

    // The service answers a still picture with a JPEG or a PNG.
    let own_ending = own_endings.first().copied().unwrap_or_default();
    if !["jpg", "png"].contains(&own_ending) {
        return Err(refusal(out, &format!(".{own_ending}")));
    }

    let media = media_for(out).map_err(|_| refusal(out, ".png, .jpg or .webp"))?;
    let picture = decoder::Decoder::own().decode(&result).await.map_err(|error| explained(&error))?;
    let decoded = &picture.decoded;
    let encoded =
        codec::encode_file(media, &decoded.raster, &decoded.metadata).map_err(|error| explained(&error))?;

    let touches = LastTouches::like_source(SourceFacts::of_bytes(&result), &decoded.probe);
    Ok(touches.give_to(encoded.bytes))
}

fn refusal(out: &Path, possible_endings: &str) -> Error {
    let message =
        format!("cannot write {}: the result cannot be saved as .{}", out.display(), ending_of(out));
    error::new(Code::Usage, message, format!("use a name that ends in {possible_endings}"))
}
