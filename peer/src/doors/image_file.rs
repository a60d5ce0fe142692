//! Image files that the user names on the command line, for `apply`, `preview` and `compare`: reads them, and tells the format of
//! a new one from its name.

use std::path::Path;

use super::run_blocking;
use commands::api::{Failure, Result};
use decoder::explain::{self, ExplainedError as _};
use decoder::{Decoder, Picture};
pub(crate) use versions::finishing::media_for;

/// Reads a file and decodes it. `decoder` does that in a child process.
pub(crate) async fn decode_file(decoder: &Decoder, from: &Path) -> Result<Picture> {
    let strip_gps = false;
    let (bytes, _) = read_file(decoder, from, strip_gps).await?;
    decoder.decode(&bytes).await.map_err(|error| error.failure_of(from.display()))
}

/// Reads a file, within the size limit of `decoder`. With `strip_gps` it removes the location where the photo was taken.
///
/// Returns the bytes, and the names of those parts of the file that may still tell the location.
pub(crate) async fn read_file(
    decoder: &Decoder,
    from: &Path,
    strip_gps: bool,
) -> Result<(Vec<u8>, Vec<String>)> {
    let (path, bytes_max) = (from.to_path_buf(), decoder.limits().codec.file_bytes_max);
    let with_path =
        |failure: Failure| Failure { message: format!("{}: {failure}", from.display()), ..failure };
    let bytes = run_blocking(move || explain::read_file(&path, bytes_max)).await?.map_err(with_path)?;
    if strip_gps {
        let limits = decoder.limits().codec;
        let found =
            codec::strip_location(&bytes, &limits).map_err(|error| error.failure_of(from.display()))?;
        // `found.bytes` is `None` if there was nothing to remove.
        Ok((found.bytes.unwrap_or(bytes), found.unread))
    } else {
        Ok((bytes, Vec::new()))
    }
}
