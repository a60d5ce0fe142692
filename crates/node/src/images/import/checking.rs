//! The third step of an import: decodes one file that `reading` has read. That shows whether it is a picture at all, and gives its
//! size in pixels, the time when it was taken, and a preview. The result is the entry that the album will get, with the bytes that
//! `store_files` stores next.

use std::path::{Path, PathBuf};

use codec::{CodecError, Moment, Probe, UndecodedFile, UndecodedMedia};
use crdt::fact::{Image, Preview, Shape};
use decoder::DecodeError;
use decoder::explain::ExplainedError as _;

use super::file_state::still_copied;
use super::reading::UncheckedFile;
use super::{FailedFile, Import, ImportedFile, file_failure, hash_of};
use crate::{poster, sidecar_files};

impl Import {
    /// Decodes a file, to check it and to make its preview.
    pub async fn check_file(&self, file: UncheckedFile) -> Result<ImportedFile, FailedFile> {
        let UncheckedFile { path, name, hash, bytes, state_before, stripped, unread } = file;
        let decoder = &self.handle.decoder;
        let decoded = self.decode(&bytes, &path).await;
        // An empty or damaged file may be one that another program is still copying here.
        let is_whole = match &decoded {
            Ok(decoded) => !decoded.damaged,
            Err(error) => {
                !bytes.is_empty() && !matches!(error, DecodeError::File(CodecError::Damaged { .. }))
            }
        };
        let is_still_copied = match is_whole {
            true => state_before.has_changed(&path),
            false => state_before.is_incomplete_copy(&path).await,
        };
        if is_still_copied {
            return Err(still_copied(&path));
        }
        let decoded = decoded.map_err(|error| file_failure(&path, error.failure()))?;
        let taken = match decoded.taken {
            Some(taken) => Some(taken),
            None => sidecar_files::find_time_taken(decoder, &path).await,
        };
        let preview = |bytes: &Vec<u8>| Preview { hash: hash_of(bytes), size: bytes.len() as u64 };
        let image = Image {
            name,
            hash,
            size: bytes.len() as u64,
            at: self.added_ms,
            shape: Some(decoded.shape),
            taken: taken.as_ref().map(|taken| taken.second.clone()),
            damaged: decoded.damaged,
            preview: decoded.preview.as_ref().map(preview),
            version: None,
        };
        let micros = taken.map_or(0, |taken| taken.micros);
        let bytes = std::iter::once(bytes).chain(decoded.preview).collect();
        Ok(ImportedFile::New(Box::new(CheckedFile { path, image, bytes, micros, stripped, unread })))
    }

    async fn decode(&self, bytes: &[u8], path: &Path) -> Result<DecodedFile, DecodeError> {
        let decoder = &self.handle.decoder;
        // calotype does not decode films, AVIF and JPEG XL. It reads their headers, and leaves the preview to ffmpeg.
        if let Some(media) = UndecodedMedia::sniff(bytes) {
            let UndecodedFile { kind, width, height, taken, damaged } =
                decoder.probe_undecoded(bytes).await?;
            let shape = Shape { media: kind.mime().into(), width, height };
            let preview = poster::make_preview(decoder, path, media).await;
            return Ok(DecodedFile { shape, taken, damaged: damaged.is_some(), preview });
        }
        let checked = self.decoders.check(bytes).await?;
        let Probe { media, width, height, taken, taken_micros, .. } = checked.probe;
        Ok(DecodedFile {
            shape: Shape { media: media.mime().into(), width, height },
            taken: taken.map(|second| Moment { second, micros: taken_micros }),
            damaged: checked.damaged.is_some(),
            preview: checked.preview,
        })
    }
}

/// What the decoder found out about a file.
struct DecodedFile {
    shape: Shape,
    taken: Option<Moment>,
    damaged: bool,
    /// `None` for a small picture, which needs no preview, and for a video of which no picture could be made.
    preview: Option<Vec<u8>>,
}

/// A file that was checked, with the entry that it will become.
pub struct CheckedFile {
    pub path: PathBuf,
    pub image: Image,
    /// The file and its preview, until they are stored.
    pub(super) bytes: Vec<Vec<u8>>,
    /// When it was taken, in microseconds after the second that `image` states. The photos of a burst are ordered by it.
    pub micros: u32,
    /// Whether the location where it was taken was removed, so that the stored bytes differ from the file.
    pub stripped: bool,
    /// If the location was to be removed: the parts that were left in the file and may still tell it.
    pub unread: Vec<String>,
}

impl CheckedFile {
    /// The size of the file and its preview, until they are stored.
    pub fn unstored_bytes(&self) -> usize {
        self.bytes.iter().map(Vec::len).sum()
    }
}
