//! Reads the bodies of requests. A file goes to the disk as it comes, and gets a name only when it is whole, checked and synced.

use std::io::{self, ErrorKind, Write as _};
use std::path::Path;
use std::time::Duration;

use axum::body::{BodyDataStream, Bytes};
use axum::http::StatusCode;
use futures_util::StreamExt as _;
use platform::disk;
use tempfile::NamedTempFile;
use tokio::time::timeout;

use crate::checksum::Checksum;
use crate::limits::{BODY_BYTES_MAX, FILE_BYTES_MAX, PAUSE_MAX, SPARE_BYTES};
use crate::request::Claims;
use crate::{Refusal, Result, blocking};

/// How much is gathered for one write.
pub(crate) const BUFFER_BYTES: usize = 512 << 10;
/// How long the rest of a refused body is read.
const DISCARD_TIME: Duration = Duration::from_secs(2);

/// A file that is being written. Dropping it deletes it.
pub(crate) struct Incoming {
    file: NamedTempFile,
    hasher: blake3::Hasher,
    checksum: Option<Checksum>,
    stated_size: Option<u64>,
}

/// A whole file on the disk, still without its name.
pub(crate) struct Received {
    pub file: NamedTempFile,
    pub size: u64,
    pub hash: String,
    pub checksum: Option<String>,
}

impl Incoming {
    pub(crate) fn begin(folder: &Path, claims: &Claims) -> Result<Box<Self>> {
        require_room(folder, claims.size.unwrap_or(0), 0)?;
        Ok(Box::new(Incoming {
            file: disk::temp_file(folder)?,
            hasher: blake3::Hasher::new(),
            checksum: claims.checksum.as_deref().and_then(Checksum::expecting),
            stated_size: claims.size,
        }))
    }

    pub(crate) fn write(&mut self, bytes: &[u8]) -> Result<()> {
        let (written, folder) = (self.hasher.count(), self.file.path().parent().unwrap_or(Path::new(".")));
        require_room(folder, written + bytes.len() as u64, written)?;
        self.hasher.update(bytes);
        if let Some(checksum) = &mut self.checksum {
            checksum.update(bytes);
        }
        Ok(self.file.write_all(bytes)?)
    }

    pub(crate) fn finish(self) -> Result<Received> {
        let size = self.hasher.count();
        require_size(size, self.stated_size)?;
        let checksum = self.checksum.map(Checksum::verify).transpose()?;
        disk::sync(self.file.as_file())?;
        Ok(Received { file: self.file, size, hash: self.hasher.finalize().to_string(), checksum })
    }

    pub(crate) async fn receive(mut self: Box<Self>, body: &mut BodyDataStream) -> Result<Received> {
        let mut buffer = Vec::new();
        while let Some(bytes) = next_bytes(body).await? {
            buffer.extend_from_slice(&bytes);
            if buffer.len() >= BUFFER_BYTES {
                (self, buffer) = blocking(move || self.write(&buffer).map(|()| (self, buffer))).await?;
                buffer.clear();
            }
        }
        blocking(move || self.write(&buffer).and_then(|()| self.finish())).await
    }
}

pub(crate) fn require_size(size: u64, stated: Option<u64>) -> Result<()> {
    match stated {
        Some(stated) if stated != size => {
            Err(Refusal::bad(format!("{size} bytes came, but {stated} were stated")))
        }
        _ => Ok(()),
    }
}

/// A file needs its size twice, since the album makes its own copy.
pub(crate) fn require_room(folder: &Path, size: u64, written: u64) -> Result<()> {
    if size > FILE_BYTES_MAX {
        let why = format!("a file has at most {} GiB", FILE_BYTES_MAX >> 30);
        return Err(Refusal::new(StatusCode::PAYLOAD_TOO_LARGE, why));
    }
    match disk::space(folder).is_none_or(|space| space.free_bytes >= 2 * size - written + SPARE_BYTES) {
        true => Ok(()),
        false => Err(io::Error::from(ErrorKind::StorageFull).into()),
    }
}

fn too_slow() -> Refusal {
    Refusal::new(StatusCode::REQUEST_TIMEOUT, "the rest of it did not come")
}

async fn next_bytes(body: &mut BodyDataStream) -> Result<Option<Bytes>> {
    let next = timeout(PAUSE_MAX, body.next()).await.map_err(|_| too_slow())?;
    next.transpose().map_err(|_| Refusal::bad("it broke off before its end"))
}

/// Reads a body that is not a file.
pub async fn read_small(body: &mut BodyDataStream) -> Result<Vec<u8>> {
    let read = async {
        let mut all = Vec::new();
        while let Some(bytes) = next_bytes(body).await? {
            if all.len() + bytes.len() > BODY_BYTES_MAX {
                let why = format!("such a request has at most {BODY_BYTES_MAX} bytes");
                return Err(Refusal::new(StatusCode::PAYLOAD_TOO_LARGE, why));
            }
            all.extend_from_slice(&bytes);
        }
        Ok(all)
    };
    timeout(PAUSE_MAX, read).await.map_err(|_| too_slow())?
}

/// A client that is still sending when the connection closes reports that, and not the answer.
pub(crate) async fn discard(body: &mut BodyDataStream) {
    let _ = timeout(DISCARD_TIME, async { while let Some(Ok(_)) = body.next().await {} }).await;
}
