//! Copies for playing, of films that a browser cannot play as they are. One is made at a time, for as long as a page keeps
//! asking for it. They lie in a folder of the home from which a purge deletes them; beyond [`PLAYING_COPIES_BYTES_MAX`] the copy
//! that was not played for the longest time goes.

use std::collections::HashMap;
use std::fs::{self, File};
use std::ops::ControlFlow;
use std::path::Path;
use std::sync::Arc;
use std::time::{Instant, SystemTime};

use axum::http::StatusCode;
use axum::http::request::Parts;
use codec::UndecodedMedia;
use crdt::id::BlobHash;
use node::ids::AlbumLabel;
use node::ids::Hex;
use parking_lot::Mutex;
use tokio_util::sync::CancellationToken;

use crate::Gallery;
use crate::limits::{PLAYING_COPIES_BYTES_MAX, PLAYING_COPIES_WAITING_MAX, PLAYING_COPY_WAIT};
use crate::ranges::{self, Content};
use crate::responses::{Answer, object_response};
use crate::stored_files::{damaged_failure, find, find_in_album};
use cli::api::{Borrow, Code, Failure, Progress, Result, StoredFile};
use cli::host::run_blocking;

/// Bytes of a copy that are read at a time.
const PIECE_BYTES: u64 = 512 << 10;

#[derive(Default)]
pub(crate) struct Copies {
    /// By the hash of the film.
    jobs: Mutex<HashMap<Hex<BlobHash>, Job>>,
    /// Held while ffmpeg works.
    turn: tokio::sync::Mutex<()>,
}

/// A copy that is being made, or has failed a short while ago.
struct Job {
    state: Result<Progress>,
    asked_at: Instant,
}

/// The copy if it is there. Otherwise its making begins or goes on, and the answer tells how far that is.
pub(super) async fn answer(
    gallery: &Arc<Gallery>,
    album: &str,
    film: StoredFile,
    kind: UndecodedMedia,
    request: &Parts,
) -> Result<Answer> {
    if let Ok(copy) = File::open(&film.copy_path) {
        let _ = platform::disk::set_modified(Path::new(&film.copy_path), SystemTime::now());
        return send(copy, film.hash, request).await;
    }
    let mut jobs = gallery.film_copies.jobs.lock();
    if jobs.len() >= PLAYING_COPIES_WAITING_MAX && !jobs.contains_key(&film.hash) {
        return Err(Failure::new(Code::Busy, "too many videos are being prepared", "try again in a minute"));
    }
    let job = jobs.entry(film.hash).or_insert_with(|| {
        platform::tasks::spawn(run_job(gallery.clone(), album.into(), film, kind));
        Job { state: Ok(Progress::new("waiting".to_owned(), 0, 0, "nothing")), asked_at: Instant::now() }
    });
    job.asked_at = Instant::now();
    let mut answer = object_response(&job.state.clone()?);
    *answer.status_mut() = StatusCode::ACCEPTED;
    Ok(answer)
}

async fn send(copy: File, hash: Hex<BlobHash>, request: &Parts) -> Result<Answer> {
    let (len, copy) = (copy.metadata().map_err(disk_failure)?.len(), Arc::new(copy));
    let content = Content { content_type: "video/mp4", len, tag: &format!("{hash}-{len}") };
    ranges::answer(request, content, |range, output| async move {
        for offset in range.clone().step_by(PIECE_BYTES as usize) {
            let (copy, mut bytes) = (copy.clone(), vec![0; PIECE_BYTES.min(range.end - offset) as usize]);
            let read = move || platform::disk::read_exact_at(&copy, &mut bytes, offset).map(|()| bytes);
            output.send(run_blocking(read).await?.map_err(disk_failure)?).await;
        }
        Ok(())
    })
    .await
}

async fn run_job(gallery: Arc<Gallery>, album: AlbumLabel, film: StoredFile, kind: UndecodedMedia) {
    // The page learns of a failure when it asks next. Later it may try anew.
    if let Err(failure) = make_copy(&gallery, &album, &film, kind).await
        && gallery.film_copies.report(film.hash, Err(failure)).is_continue()
    {
        tokio::time::sleep(PLAYING_COPY_WAIT / 4).await;
    }
    gallery.film_copies.jobs.lock().remove(&film.hash);
}

async fn make_copy(
    gallery: &Arc<Gallery>,
    album: &str,
    film: &StoredFile,
    kind: UndecodedMedia,
) -> Result<()> {
    let (copies, stop) = (&gallery.film_copies, CancellationToken::new());
    let report_download = |progress: &Progress| {
        if copies.report(film.hash, Ok(progress.clone())).is_break() {
            stop.cancel();
        }
    };
    let borrow = Borrow { hash: film.hash, name: film.name.clone(), done: None };
    gallery.node.ask_with_progress(borrow, &stop, report_download).await?;
    let _turns = (copies.turn.lock().await, album_import::poster::Turn::wait().await);
    let (here, reporter) = (find_in_album(&gallery.node, album, film.hash).await?, gallery.clone());
    run_blocking(move || convert(&reporter.film_copies, &here, kind)).await??;
    // A purge in the meantime has found no copy to delete.
    find(&gallery.node, album, film.hash)
        .await
        .map(drop)
        .inspect_err(|_| _ = platform::scratch::remove_file(&film.copy_path))
}

fn convert(copies: &Copies, film: &StoredFile, kind: UndecodedMedia) -> Result<()> {
    let path = Path::new(film.path.as_deref().ok_or_else(damaged_failure)?);
    let hash = File::open(path).and_then(|file| Ok(blake3::Hasher::new().update_reader(file)?.finalize()));
    if !hash.is_ok_and(|hash| hash == *film.hash.as_bytes()) {
        return Err(damaged_failure());
    }
    let copy_path = Path::new(&film.copy_path);
    let folder = copy_path.parent().unwrap_or(copy_path);
    platform::private::folder().recursive(true).create(folder).map_err(disk_failure)?;
    // A copy never fills the disk.
    let free_bytes = platform::disk::space(folder).map_or(u64::MAX, |space| space.free_bytes);
    let bytes_max = PLAYING_COPIES_BYTES_MAX.min(free_bytes / 2).max(1);
    let copy = platform::disk::temp_file(folder).map_err(disk_failure)?;
    let report = &mut |done_ms: u64, total_ms| {
        let progress = Progress::new("converting".to_owned(), done_ms.min(total_ms), total_ms, "share");
        copies.report(film.hash, Ok(progress))
    };
    video::make_playing_copy(path, video::format_name(kind), copy.path(), bytes_max, report).map_err(
        |failure| match failure.code {
            // ffmpeg or a part of it is missing. To a page, `not_found` would mean that the film has not arrived yet.
            Code::NotFound => Failure { code: Code::NotAnImage, ..failure },
            _ => failure,
        },
    )?;
    platform::disk::persist(copy, copy_path).map_err(disk_failure)?;
    trim(folder, PLAYING_COPIES_BYTES_MAX);
    Ok(())
}

/// Keeps the copies that were played last, as far as they fit into `bytes_max`.
fn trim(folder: &Path, bytes_max: u64) {
    let describe = |entry: fs::DirEntry| {
        let about = entry.metadata().ok()?;
        Some((about.modified().ok()?, about.len(), entry.path()))
    };
    let mut copies: Vec<_> =
        fs::read_dir(folder).into_iter().flatten().flatten().filter_map(describe).collect();
    copies.sort_unstable();
    let mut bytes = 0;
    for (_, len, path) in copies.into_iter().rev() {
        bytes += len;
        if bytes > bytes_max {
            let _ = platform::scratch::remove_file(path);
        }
    }
}

fn disk_failure(error: std::io::Error) -> Failure {
    let why = format!("the copy for playing cannot be kept: {error}");
    Failure::new(Code::Internal, why, "download the video, and open it in a player")
}

impl Copies {
    /// Notes how far a job is. Breaks if no page asks for it any more.
    fn report(&self, hash: Hex<BlobHash>, state: Result<Progress>) -> ControlFlow<()> {
        match self.jobs.lock().get_mut(&hash).filter(|job| job.asked_at.elapsed() < PLAYING_COPY_WAIT) {
            Some(job) => job.state = state,
            None => return ControlFlow::Break(()),
        }
        ControlFlow::Continue(())
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn the_copy_that_was_played_longest_ago_goes_first() {
        let folder = tempfile::tempdir().unwrap();
        for (name, seconds) in [("a", 3), ("b", 1), ("c", 2)] {
            let file = File::create(folder.path().join(name)).unwrap();
            file.set_len(10).unwrap();
            file.set_modified(SystemTime::UNIX_EPOCH + Duration::from_secs(seconds)).unwrap();
        }
        for (bytes_max, kept) in [(30, [true, true, true]), (29, [true, false, true])] {
            trim(folder.path(), bytes_max);
            assert_eq!(["a", "b", "c"].map(|name| folder.path().join(name).exists()), kept);
        }
    }
}
