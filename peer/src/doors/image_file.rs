//! Image files that the user names on the command line, for `apply`, `preview` and `compare`: reads them, and tells the format of
//! a new one from its name.

use std::path::Path;

use super::run_blocking;
use cli::api::{ExportPurpose, Failure, Result};
use decoder::explain::{self, ExplainedError as _};
use decoder::{Decoder, Picture};
pub(crate) use versions::finishing::media_for;

/// Reads a file and decodes it. `decoder` does that in a child process.
pub(crate) async fn decode_file(decoder: &Decoder, from: &Path) -> Result<Picture> {
    let bytes = read_file(decoder, from, ExportPurpose::OWN_PICTURE).await?;
    decoder.decode(&bytes).await.map_err(|error| error.failure_of(from.display()))
}

/// Reads a file, within the size limit of `decoder`, and makes it fit for the purpose of the file that is made of it.
pub(crate) async fn read_file(decoder: &Decoder, from: &Path, purpose: ExportPurpose) -> Result<Vec<u8>> {
    let (path, bytes_max) = (from.to_path_buf(), decoder.limits().codec.file_bytes_max);
    let read = run_blocking(move || purpose.fit(explain::read_file(&path, bytes_max)?)).await?;
    read.map_err(|failure| Failure { message: format!("{}: {failure}", from.display()), ..failure })
}
