//! Reads the original files of an album's images. The node verifies each range before it is read here, and fetches what is
//! missing from other members.

use std::fs::File;
use std::ops::Range;

use crate::responses::{Answer, failure_response};
use axum::body::Bytes;
use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use cli::api::Command as _;
use cli::api::SentFilm;
use crdt::id::BlobHash;
use metadata::NameMask;
use node::ids::Hex;
use std::sync::Arc;

use super::node_connection::NodeConnection;
use cli::api::{CheckedRange, Code, Failure, FindFiles, ReadRange, Result, StoredFile, StoredFiles};
use cli::host::run_blocking;

/// How often a range is asked for. A download's file is renamed when it is complete, perhaps just before it is read.
const READ_TRIES: usize = 3;

/// The hash with which a request's address ends. Any other text there names an image that the album does not have.
pub(crate) struct PathHash(pub Hex<BlobHash>);

impl<S: Send + Sync> FromRequestParts<S> for PathHash {
    type Rejection = Answer;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> std::result::Result<Self, Answer> {
        let path = axum::extract::Path::from_request_parts(parts, state).await;
        path.map(|hash| PathHash(hash.0)).map_err(|_| failure_response(not_in_album()))
    }
}

/// What the album says of an image's file. The image may be in the trash.
pub(crate) async fn find(node: &NodeConnection, album: &str, hash: Hex<BlobHash>) -> Result<StoredFile> {
    find_one(node, album, hash, false).await
}

/// As [`find`], for a picture that nobody has asked for by its file. If the photo has a box, so has the answer.
pub(crate) async fn find_with_boxes(
    node: &NodeConnection,
    album: &str,
    hash: Hex<BlobHash>,
) -> Result<StoredFile> {
    find_one(node, album, hash, true).await
}

async fn find_one(
    node: &NodeConnection,
    album: &str,
    hash: Hex<BlobHash>,
    keeps_boxes: bool,
) -> Result<StoredFile> {
    let hashes = vec![hash];
    let request = FindFiles { hashes, like: Vec::new(), keeps_boxes }.in_album(Some(album.into()));
    let StoredFiles { mut files } = node.ask(request).await?;
    files.pop().ok_or_else(not_in_album)
}

/// As [`find`], but not in the trash.
pub(crate) async fn find_in_album(
    node: &NodeConnection,
    album: &str,
    hash: Hex<BlobHash>,
) -> Result<StoredFile> {
    Some(find(node, album, hash).await?).filter(|file| !file.is_removed).ok_or_else(not_in_album)
}

pub(crate) fn not_in_album() -> Failure {
    Failure::new(Code::NotFound, "the album does not have this image any more", "somebody has removed it")
}

/// The type of film that the album states for a file; `None` for anything else.
pub(crate) fn film_kind(file: &StoredFile) -> Option<codec::UndecodedMedia> {
    codec::UndecodedMedia::from_mime(file.media.as_deref()?).filter(|kind| kind.is_film())
}

/// The same for AVIF and JPEG XL, the still pictures that only ffmpeg decodes.
pub(crate) fn still_kind(file: &StoredFile) -> Option<codec::UndecodedMedia> {
    codec::UndecodedMedia::from_mime(file.media.as_deref()?).filter(|kind| !kind.is_film())
}

/// Reads a range of a file, piece by piece.
pub(crate) struct RangeReader<'a> {
    node: &'a NodeConnection,
    album: &'a str,
    hash: Hex<BlobHash>,
    /// What is left to read.
    range: Range<u64>,
    mask: Option<&'a NameMask>,
    film: Option<&'a Arc<SentFilm>>,
}

impl<'a> RangeReader<'a> {
    pub(crate) fn new(
        node: &'a NodeConnection,
        album: &'a str,
        hash: Hex<BlobHash>,
        range: Range<u64>,
    ) -> Self {
        RangeReader { node, album, hash, range, mask: None, film: None }
    }

    pub(crate) fn through(self, mask: &'a NameMask) -> Self {
        RangeReader { mask: Some(mask), ..self }
    }

    pub(crate) fn changed_to(self, film: Option<&'a Arc<SentFilm>>) -> Self {
        RangeReader { film, ..self }
    }

    pub(crate) async fn into_bytes(mut self) -> Result<Vec<u8>> {
        let mut all = Vec::new();
        while let Some(bytes) = self.next().await? {
            all.extend_from_slice(&bytes);
        }
        Ok(all)
    }

    /// The next verified bytes, or `None` at the end of the range. Fails with `not_found` if nobody who has them is online.
    pub(crate) async fn next(&mut self) -> Result<Option<Bytes>> {
        if self.range.is_empty() {
            return Ok(None);
        }
        let stored_end = self.film.map_or(self.range.end, |film| film.kept_len().min(self.range.end));
        if let Some(film) = self.film.filter(|_| self.range.start >= stored_end).cloned() {
            let range = self.range.clone();
            let bytes = run_blocking(move || film.read_end(range)).await?.map_err(|_| damaged_failure())?;
            self.range.start += bytes.len() as u64;
            return Ok(Some(bytes.into()));
        }

        let (offset, len) = (self.range.start, stored_end - self.range.start);
        for _ in 0..READ_TRIES {
            let request = ReadRange { hash: self.hash, offset, len }.in_album(Some(self.album.into()));
            let checked: CheckedRange = self.node.ask(request).await?;
            let read = move || {
                let mut bytes = vec![0; checked.len as usize];
                platform::disk::read_exact_at(&File::open(checked.path).ok()?, &mut bytes, offset).ok()?;
                (blake3::hash(&bytes).to_hex().as_str() == checked.checksum).then_some(bytes)
            };
            if let Some(mut bytes) = run_blocking(read).await? {
                if let Some(mask) = self.mask {
                    mask.apply(offset, &mut bytes);
                }
                if let Some(film) = self.film {
                    film.changes().apply_to(offset, &mut bytes);
                }
                self.range.start += bytes.len() as u64;
                return Ok(Some(bytes.into()));
            }
        }
        Err(damaged_failure())
    }
}

pub(crate) fn damaged_failure() -> Failure {
    Failure::new(Code::Damaged, "the stored file cannot be read rightly", "run calotype fsck")
}
