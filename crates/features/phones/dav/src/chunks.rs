//! Large files come in chunks: the client makes a folder (a *transfer*), puts numbered chunks into it, and has them joined. After a
//! cut it lists the folder, and sends what is missing. All methods block.

use std::fs::{self, File};
use std::io::Read as _;
use std::path::{Path, PathBuf};

use axum::http::StatusCode;
use platform::deleting::{Permit, Reason};
use platform::{disk, private};

use crate::incoming::{BUFFER_BYTES, Incoming, Received, require_size};
use crate::limits::{CHUNKS_MAX, TRANSFER_LIFE, TRANSFERS_MAX};
use crate::request::Claims;
use crate::{Refusal, Resource, Result, Source, clock_seconds, hash_text};

/// Nobody was told that an unfinished upload is stored, so its sender still has the file.
const UNFINISHED: Permit = Permit::because(Reason::NoOriginal);

pub(crate) struct Transfer(PathBuf);

#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Chunk {
    number: u64,
    name: String,
    size: u64,
}

/// The apps count their chunks (`1`, `000001`); others name each by its offset, or by a range (`000-499`).
fn number_of(name: &str) -> Option<u64> {
    let is_plain = name.bytes().all(|byte| byte.is_ascii_digit() || byte == b'-');
    name.split('-').next()?.parse().ok().filter(|_| is_plain)
}

impl Transfer {
    pub(crate) fn make(all: &Path, id: &str) -> Result<()> {
        if Transfer::find(all, id).is_ok() {
            return Err(Refusal::not_allowed("this folder exists"));
        }
        delete_old(all, TRANSFERS_MAX - 1);
        private::folder().create(all.join(hash_text(id)))?;
        Ok(disk::sync_folder(all)?)
    }

    pub(crate) fn find(all: &Path, id: &str) -> Result<Self> {
        Some(all.join(hash_text(id)))
            .filter(|path| path.is_dir())
            .map(Transfer)
            .ok_or_else(Refusal::not_found)
    }

    pub(crate) fn put(&self, name: &str, chunk: Received) -> Result<()> {
        number_of(name).ok_or_else(|| Refusal::bad("a chunk is named by a number"))?;
        if fs::read_dir(&self.0)?.count() >= CHUNKS_MAX && !self.0.join(name).exists() {
            let why = format!("a file has at most {CHUNKS_MAX} chunks");
            return Err(Refusal::new(StatusCode::PAYLOAD_TOO_LARGE, why));
        }
        disk::persist(chunk.file, &self.0.join(name))?;
        Ok(disk::sync_folder(&self.0)?)
    }

    fn chunks(&self) -> Result<Vec<Chunk>> {
        let mut chunks = Vec::new();
        for entry in fs::read_dir(&self.0)? {
            let entry = entry?;
            let (name, size) = (entry.file_name().to_string_lossy().into_owned(), entry.metadata()?.len());
            chunks.extend(number_of(&name).map(|number| Chunk { number, name, size }));
        }
        chunks.sort();
        Ok(chunks)
    }

    pub(crate) fn list(&self) -> Result<Vec<Resource>> {
        let resource = |Chunk { number, name, size }| Resource {
            number,
            size,
            modified: clock_seconds(),
            tag: format!("{number}-{size}"),
            name,
            source: Some(Source::Gone),
            ..Resource::default()
        };
        Ok(self.chunks()?.into_iter().map(resource).collect())
    }

    /// Joins the chunks into a file in `folder`. They stay, so that a failure does not cost the upload.
    pub(crate) fn join(&self, folder: &Path, claims: &Claims) -> Result<Received> {
        let chunks = self.chunks()?;
        let (mut size, mut are_offsets) = (0, true);
        for chunk in &chunks {
            are_offsets &= chunk.number == size;
            size += chunk.size;
        }
        let counts_from = |first| chunks.iter().zip(first..).all(|(chunk, number)| chunk.number == number);
        if chunks.is_empty() || !(are_offsets || counts_from(0) || counts_from(1)) {
            return Err(Refusal::bad("some of its chunks are missing"));
        }
        require_size(size, claims.size)?;
        let mut joined = Incoming::begin(folder, &Claims { size: Some(size), ..claims.clone() })?;
        let mut buffer = vec![0; BUFFER_BYTES];
        for chunk in chunks {
            let mut file = File::open(self.0.join(chunk.name))?;
            while let len @ 1.. = file.read(&mut buffer)? {
                joined.write(&buffer[..len])?;
            }
        }
        joined.finish()
    }

    pub(crate) fn delete_chunk(&self, name: &str) -> Result<()> {
        number_of(name)
            .and_then(|_| UNFINISHED.remove_file(self.0.join(name)).ok())
            .ok_or_else(Refusal::not_found)
    }

    pub(crate) fn delete(self) {
        delete_folder(&self.0);
    }
}

/// It is renamed first: the chunks that are left at some moment could pass for a whole file.
fn delete_folder(folder: &Path) {
    let doomed = folder.with_extension(rand::random::<u32>().to_string());
    let _ = disk::rename(folder, &doomed).and_then(|()| UNFINISHED.remove_folder(&doomed));
}

/// Deletes the transfers to which nothing has come for too long, and the oldest beyond `count_max`.
pub(crate) fn delete_old(all: &Path, count_max: usize) {
    let entries = fs::read_dir(all).into_iter().flatten().flatten();
    let mut folders: Vec<_> =
        entries.filter_map(|it| Some((it.metadata().ok()?.modified().ok()?, it.path()))).collect();
    folders.sort_unstable();
    for (index, (time, folder)) in folders.into_iter().rev().enumerate() {
        if index >= count_max || time.elapsed().is_ok_and(|age| age > TRANSFER_LIFE) {
            delete_folder(&folder);
        }
    }
}
