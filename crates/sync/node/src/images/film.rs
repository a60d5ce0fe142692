//! Imports a video without having it in memory. `reading` takes only its *outline* ([`FilmOutline`]), which `checking` shows to the
//! decoder. Then the film is copied into the home in pieces, and hashed on the way.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::Read;
use std::path::Path;
use std::sync::{Arc, OnceLock};

use codec::{FilmChanges, FilmNotes, FilmOutline, UndecodedMedia};
use crdt::id::BlobHash;
use decoder::explain::{ExplainedError as _, read_failure};
use messages::{Code, Failure};
use store::{BlobError, Blobs, FILM_BYTES_MAX, StagedBlob};
use tokio::sync::{Mutex, MutexGuard};

use crate::ProgressSender;
use crate::common::blocking;
use crate::storage::blobs::reporting_bytes;

/// A shorter video is read whole, as a photo is, so that many are stored with few syncs. In bytes.
const STREAMED_BYTES_MIN: u64 = 8 << 20;

/// A film of which the outline was read.
pub struct Film {
    pub size: u64,
    /// What removes its location, if it has one that is to go.
    pub changes: Option<FilmChanges>,
}

impl Film {
    /// Finds what removes the location of an MP4 or MOV. Returns the parts that stay although they may tell it.
    pub(super) fn strip(&mut self, path: &Path) -> Result<Vec<String>, Failure> {
        let changes = File::open(path).and_then(|file| FilmChanges::find(file, FilmNotes::Own));
        let changes = changes.map_err(|error| read_failure(&error))?;

        let unread = changes.unread.map(str::to_owned).into_iter().collect();
        self.changes = (!changes.is_empty()).then_some(changes);
        Ok(unread)
    }
}

/// Reads the outline of a file. `None` if it is no video, or a short one that stays as it is, or cannot be opened.
pub fn read_outline(path: &Path, strips_place: bool) -> Result<Option<(Film, FilmOutline)>, Failure> {
    // Some cameras state the date only in a part that is stripped. The outline still has it.
    let size_min = if strips_place { 0 } else { STREAMED_BYTES_MIN };
    let about = path.metadata().ok().filter(|about| about.is_file() && about.len() >= size_min);
    let Some(size) = about.map(|about| about.len()) else { return Ok(None) };
    let head = decoder::explain::read_head(path).unwrap_or_default();
    if !UndecodedMedia::sniff(&head).is_some_and(UndecodedMedia::is_film) {
        return Ok(None);
    }
    if size > FILM_BYTES_MAX {
        let message =
            format!("{size} bytes are more than the limit of {} GiB for a video", FILM_BYTES_MAX >> 30);
        return Err(Failure::new(Code::TooLarge, message, "cut it into shorter videos"));
    }
    let outline =
        File::open(path).and_then(|file| FilmOutline::read(file, size)).map_err(|error| {
            match error.kind() {
                std::io::ErrorKind::InvalidData | std::io::ErrorKind::UnexpectedEof => Failure::new(
                    Code::Damaged,
                    format!("the video is damaged: {error}"),
                    "see whether it plays",
                ),
                _ => read_failure(&error),
            }
        })?;
    Ok(Some((Film { size, changes: None }, outline)))
}

/// Copies the films of one import.
#[derive(Default)]
pub struct FilmCopier {
    pub progress_sender: Option<ProgressSender>,
    turn: Mutex<()>,
    /// The sizes of the blobs that were stored when the first film came.
    stored_sizes: Arc<OnceLock<BTreeSet<u64>>>,
}

impl FilmCopier {
    /// One film is worked on at a time: a disk reads it quicker so, and ffmpeg takes its memory once.
    pub async fn wait_for_turn(&self) -> MutexGuard<'_, ()> {
        self.turn.lock().await
    }

    /// Returns the film's hash, and its copy unless the home has these bytes undamaged or this is a dry run.
    pub async fn copy(
        &self,
        blobs: &Blobs,
        film: Film,
        path: &Path,
        name: &str,
        is_dry_run: bool,
    ) -> Result<(BlobHash, Option<StagedBlob>), Failure> {
        let [checking, copying] = ["checking", "importing"].map(|doing| match self.progress_sender.clone() {
            Some(sender) => reporting_bytes(blobs, sender, format!("{doing} {name}")),
            None => blobs.clone(),
        });
        let (path, stored_sizes) = (path.to_owned(), Arc::clone(&self.stored_sizes));
        blocking(move || {
            let open = || -> Result<Box<dyn Read + '_>, Failure> {
                let file = File::open(&path).map_err(|error| read_failure(&error))?;
                match &film.changes {
                    Some(changes) => Ok(Box::new(changes.apply(file))),
                    None => Ok(Box::new(file)),
                }
            };
            let failure = |error: BlobError| error.failure();
            let sizes = || checking.list().unwrap_or_default().into_iter().map(|(_, size)| size).collect();
            // A film that is added again needs no room for a second copy.
            if is_dry_run || stored_sizes.get_or_init(sizes).contains(&film.size) {
                let hash = checking.hash_source(&mut open()?, &path, film.size).map_err(failure)?;
                if is_dry_run || checking.read_in_pieces(&hash, &mut |_| Ok(())).is_ok() {
                    return Ok((BlobHash(hash), None));
                }
            }

            if film.changes.is_none()
                && let Some(clone) = copying.stage_clone(&path, film.size).map_err(failure)?
            {
                return Ok((BlobHash(clone.blob().hash), Some(clone)));
            }
            let staged = copying.stage(&mut open()?, &path, film.size).map_err(failure)?;
            Ok((BlobHash(staged.blob().hash), Some(staged)))
        })
        .await
    }
}
