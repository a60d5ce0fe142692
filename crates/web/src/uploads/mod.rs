//! Receives files from the browser. The page sends them in pieces, so that an upload can go on where it broke off: see
//! `in_pieces.rs`. This file has `POST api/upload`, which takes a whole file in one request.
//!
//! Adding such files to the album takes two steps. First the sender uploads each file and gets a number for it; the file is written to a
//! temporary folder while it arrives, and is never held in memory. Then it asks to add these numbers (`command.rs`), which
//! takes the files out with [`Uploads::take`]. The number and the size of the waiting files are limited, and old ones are deleted.

mod fingerprint;
mod in_pieces;
mod inbox;

use std::collections::BTreeMap;
use std::future::poll_fn;
use std::path::{Path, PathBuf};
use std::pin::Pin;
use std::sync::Arc;
use std::time::{Duration, Instant};

use axum::body::{Body, Bytes, HttpBody as _};
use axum::extract::rejection::QueryRejection;
use axum::extract::{Query, State};
use parking_lot::Mutex;
use platform::names::Style;
use serde::{Deserialize, Serialize};
use tempfile::TempDir;
use tokio::io::AsyncWriteExt as _;
use tokio::sync::Semaphore;
use tokio::time::timeout;

use super::Gallery;
use super::limits::{
    UPLOAD_KEEP_TIME, UPLOAD_PAUSE_MAX, UPLOADS_AT_ONCE_MAX, UPLOADS_BYTES_MAX, UPLOADS_MAX,
};
use super::responses::{Answer, QUERY_HINT, failure_response, object_response};
use commands::api::{Code, Failure, Result};
use inbox::Inbox;

pub(crate) use in_pieces::routes;

pub(crate) struct Uploads {
    /// The files that come in pieces.
    inbox: Inbox,
    /// The folder `tmp` beside the user's albums. It is on the same disk as the images, and the peer empties it when it starts.
    folder: PathBuf,
    /// Size of the largest file that can be added, in bytes.
    pub file_bytes_max: u64,
    /// How long the browser may pause while it sends a file.
    pause_max: Duration,
    /// How long a received file is kept if it is not added.
    keep_time: Duration,
    /// One permit for each file that may arrive at the same time.
    arrival_permits: Semaphore,
    received: Mutex<ReceivedFiles>,
}

/// Files that were received and are not in the album yet.
#[derive(Default)]
struct ReceivedFiles {
    /// The last number that a file got.
    last_number: u64,
    /// Size of these files together, with the received part of those that still arrive.
    bytes: u64,
    /// By their numbers.
    files: BTreeMap<u64, ReceivedFile>,
}

/// A received file. When this is dropped, the file and its folder are deleted.
pub(crate) struct ReceivedFile {
    pub path: PathBuf,
    size: u64,
    received_at: Instant,
    _folder: TempDir,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct UploadQuery {
    name: String,
}

/// The answer to an upload.
#[derive(Serialize)]
struct UploadAnswer {
    /// The file's number. With it the page asks to add the file.
    upload: u64,
}

pub(crate) async fn upload(
    State(gallery): State<Arc<Gallery>>,
    query: Result<Query<UploadQuery>, QueryRejection>,
    body: Body,
) -> Answer {
    let result = match query {
        Ok(Query(UploadQuery { name })) => gallery.uploads.receive(&name, body).await,
        Err(rejection) => Err(Failure::new(Code::Usage, rejection.body_text(), QUERY_HINT)),
    };
    match result {
        Ok(upload) => object_response(&UploadAnswer { upload }),
        Err(failure) => failure_response(failure),
    }
}

impl Uploads {
    pub(crate) fn new(home: &Path, file_bytes_max: u64) -> Self {
        Uploads {
            inbox: Inbox::open(home),
            folder: home.join("tmp"),
            file_bytes_max,
            pause_max: UPLOAD_PAUSE_MAX,
            keep_time: UPLOAD_KEEP_TIME,
            arrival_permits: Semaphore::new(UPLOADS_AT_ONCE_MAX),
            received: Mutex::default(),
        }
    }

    /// Writes a file to disk while it arrives, and returns its number.
    ///
    /// Fails with `usage` if no image can have this name, `too_large` for a file over the limit, `busy` if too many files wait,
    /// and `unreachable` if the file does not arrive completely.
    async fn receive(&self, name: &str, mut body: Body) -> Result<u64> {
        let name = check_name(name)?;
        let _permit =
            self.arrival_permits.try_acquire().map_err(|_| busy_failure("too many files come at once"))?;
        self.delete_old();
        if self.received().files.len() >= UPLOADS_MAX {
            return Err(busy_failure("too many files wait for being added"));
        }
        let stated_size = body.size_hint().lower();
        if stated_size > self.file_bytes_max {
            return Err(self.too_large_failure());
        }
        let folder = tempfile::tempdir_in(&self.folder).map_err(|error| write_failure(&error))?;
        let path = folder.path().join(&name);
        let mut file = tokio::fs::File::create_new(&path).await.map_err(|error| write_failure(&error))?;
        let mut reservation = Reservation { uploads: self, bytes: 0 };
        while let Some(data) = self.next_data(&mut body).await? {
            reservation.reserve(data.len() as u64)?;
            file.write_all(&data).await.map_err(|error| write_failure(&error))?;
        }
        file.flush().await.map_err(|error| write_failure(&error))?;
        // The file is complete: its bytes stay counted until it is taken or deleted.
        let size = std::mem::take(&mut reservation.bytes);
        let received_file = ReceivedFile { path, size, received_at: Instant::now(), _folder: folder };
        let mut received = self.received();
        received.last_number += 1;
        let number = received.last_number;
        received.files.insert(number, received_file);
        Ok(number)
    }

    /// The next bytes of a file, or `None` after its end.
    async fn next_data(&self, body: &mut Body) -> Result<Option<Bytes>> {
        let incomplete = || Failure::new(Code::Unreachable, "it did not come to its end", "send it again");
        loop {
            let next_frame = poll_fn(|context| Pin::new(&mut *body).poll_frame(context));
            let frame = timeout(self.pause_max, next_frame).await.map_err(|_| incomplete())?;
            let Some(frame) = frame else { return Ok(None) };
            // A frame may also have trailers, which nobody needs here.
            if let Ok(data) = frame.map_err(|_| incomplete())?.into_data() {
                return Ok(Some(data));
            }
        }
    }

    /// Takes received files out. Fails with `not_found` if one of them is not here any more; then all others stay.
    pub(crate) fn take(&self, numbers: &[u64]) -> Result<Vec<ReceivedFile>> {
        let mut received = self.received();
        if numbers.is_empty() || !numbers.iter().all(|number| received.files.contains_key(number)) {
            let why = "what was sent is not here any more";
            return Err(Failure::new(Code::NotFound, why, "send the files again"));
        }
        let files: Vec<ReceivedFile> =
            numbers.iter().filter_map(|number| received.files.remove(number)).collect();
        received.bytes -= files.iter().map(|file| file.size).sum::<u64>();
        Ok(files)
    }

    /// Deletes received files that nobody added in time.
    fn delete_old(&self) {
        let mut received = self.received();
        let old_files = received.files.extract_if(.., |_, file| file.received_at.elapsed() > self.keep_time);
        let old_bytes: u64 = old_files.map(|(_, file)| file.size).sum();
        received.bytes -= old_bytes;
    }

    fn too_large_failure(&self) -> Failure {
        let why = format!("it has more than {}", terminal::human::bytes(self.file_bytes_max));
        Failure::new(
            Code::TooLarge,
            why,
            "add it with calotype add-image, which takes videos of up to 64 GiB",
        )
    }

    fn received(&self) -> parking_lot::MutexGuard<'_, ReceivedFiles> {
        self.received.lock()
    }
}

/// Counts the bytes of an arriving file in [`ReceivedFiles::bytes`]. If the file does not arrive completely, they are subtracted
/// again.
struct Reservation<'a> {
    uploads: &'a Uploads,
    bytes: u64,
}

impl Reservation<'_> {
    fn reserve(&mut self, bytes: u64) -> Result<()> {
        if self.bytes + bytes > self.uploads.file_bytes_max {
            return Err(self.uploads.too_large_failure());
        }
        let mut received = self.uploads.received();
        if received.bytes + bytes > UPLOADS_BYTES_MAX {
            return Err(busy_failure("too many bytes wait for being added"));
        }
        received.bytes += bytes;
        self.bytes += bytes;
        Ok(())
    }
}

impl Drop for Reservation<'_> {
    fn drop(&mut self) {
        self.uploads.received().bytes -= self.bytes;
    }
}

/// The name under which a file is received.
fn check_name(name: &str) -> Result<String> {
    crdt::name::image_name(name).map(|name| Style::HERE.file_name(&name)).map_err(|error| {
        let why = format!("this cannot be an image's name: {error}");
        Failure::new(Code::Usage, why, "give the file another name")
    })
}

fn busy_failure(why: &str) -> Failure {
    Failure::new(Code::Busy, why, "try again when some are added")
}

fn write_failure(error: &std::io::Error) -> Failure {
    match error.kind() {
        std::io::ErrorKind::StorageFull | std::io::ErrorKind::QuotaExceeded => {
            Failure::new(Code::DiskFull, "disk full: it is not written", "free some space and try again")
        }
        _ => Failure::new(Code::Internal, format!("it cannot be written: {error}"), "send it again"),
    }
}

#[cfg(test)]
mod tests {
    use std::task::{Context, Poll};

    use super::*;

    /// What a body does after its last byte.
    #[derive(PartialEq)]
    enum BodyEnd {
        Ends,
        NeverEnds,
    }

    /// A body of this many bytes. It does not state its length.
    fn body(bytes: usize, end: BodyEnd) -> Body {
        struct BodyStream {
            bytes: Option<Vec<u8>>,
            end: BodyEnd,
        }
        impl futures_util::Stream for BodyStream {
            type Item = std::io::Result<Vec<u8>>;

            fn poll_next(mut self: Pin<&mut Self>, _context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
                match self.bytes.take() {
                    Some(bytes) => Poll::Ready(Some(Ok(bytes))),
                    None if self.end == BodyEnd::Ends => Poll::Ready(None),
                    None => Poll::Pending,
                }
            }
        }
        Body::from_stream(BodyStream { bytes: Some(vec![7; bytes]), end })
    }

    /// A file that stops arriving, is too large, or is not added in time leaves no file and takes no space.
    #[tokio::test]
    async fn what_does_not_arrive_leaves_nothing() {
        let home = tempfile::tempdir().unwrap();
        std::fs::create_dir(home.path().join("tmp")).unwrap();
        let mut uploads = Uploads::new(home.path(), 100);
        let files_and_bytes = |uploads: &Uploads| {
            (std::fs::read_dir(&uploads.folder).unwrap().count(), uploads.received().bytes)
        };
        let too_large = uploads.receive("a.jpg", body(101, BodyEnd::Ends)).await.unwrap_err();
        assert_eq!((too_large.code, files_and_bytes(&uploads)), (Code::TooLarge, (0, 0)));
        let first = uploads.receive("a.jpg", body(100, BodyEnd::Ends)).await.unwrap();
        assert_eq!(files_and_bytes(&uploads), (1, 100));
        uploads.pause_max = Duration::from_millis(1);
        let incomplete = uploads.receive("b.jpg", body(10, BodyEnd::NeverEnds)).await.unwrap_err();
        assert_eq!((incomplete.code, files_and_bytes(&uploads)), (Code::Unreachable, (1, 100)));
        // From now on each file is deleted when the next one arrives.
        uploads.keep_time = Duration::ZERO;
        let second = uploads.receive("c.jpg", body(10, BodyEnd::Ends)).await.unwrap();
        assert_eq!(files_and_bytes(&uploads), (1, 10));
        assert!(uploads.take(&[first]).is_err());
        drop(uploads.take(&[second]).unwrap());
        assert_eq!(files_and_bytes(&uploads), (0, 0));
    }
}
