//! Hands the received files to the album, and notes what became of them. The queue is part of the ledger, so it outlasts a crash.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use platform::private;
use serde::{Deserialize, Serialize};
use tempfile::TempDir;

use super::state::{Change, State, Upload};
use super::{Overwritten, Tree, disk_name};
use crate::Result;

/// Most files in a batch.
const BATCH_FILES_MAX: usize = 500;
/// Bytes after which a batch takes no further file. They are on the disk twice until it is settled.
const BATCH_BYTES: u64 = 2 << 30;
/// How many of the newest files may still lack a file that belongs to them. Clients send several at once, not quite in order.
const NEWEST_FILES: usize = 16;
/// How far apart the sender's times of a Live Photo's two files may be, in seconds.
const APART_SECONDS_MAX: u64 = 5;

/// What became of a received file.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum Fate {
    /// The album has it durably, under this hash. That differs from the sender's if its place was removed.
    Added(String),
    /// Somebody has removed it here, and it stays out.
    Removed,
    /// It is no photo or film. It is kept while it is listed.
    Other,
    /// The album does not take it, for this reason. It is kept until a person deletes it.
    Refused(String),
}

/// A file that waits for the album.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct StagedFile {
    /// Where it can be read, under the name that its client has given it.
    pub path: PathBuf,
    /// When it was made according to the client, in seconds since 1970.
    pub made: Option<u64>,
    /// Hashes of added files with the same folder, stem and time: the other half of a Live Photo.
    pub partners: Vec<String>,
    /// Of its bytes. It is empty for a file that was found after a crash.
    #[serde(default)]
    pub hash: String,
    /// The client's folders that it is in, from the top down.
    #[serde(default)]
    pub folders: Vec<String>,
    /// The files whose path it has taken.
    #[serde(default)]
    pub overwritten: Overwritten,
}

/// Files that go to the album together. Those of one folder of the client are in one folder here.
pub struct Batch {
    /// In the order in which they came.
    pub files: Vec<StagedFile>,
    /// For each, the number of its upload and the client's path.
    origins: Vec<(u64, String)>,
    folder: TempDir,
}

impl Batch {
    /// The folder that has all of them beneath it, until this is dropped.
    pub fn folder(&self) -> &Path {
        self.folder.path()
    }
}

fn partners(state: &State, upload: &Upload) -> Option<Vec<String>> {
    let mut path: Vec<String> = upload.path.split('/').map(str::to_owned).collect();
    let (stem, made) = (format!("{}.", path.pop()?.rsplit_once('.')?.0), upload.made?);
    let namesakes =
        state.get(&path)?.children.range(stem.clone()..).take_while(|(name, _)| name.starts_with(&stem));
    let hashes = namesakes.take(8).filter_map(|(_, entry)| match state.uploads.get(&entry.upload?)? {
        Upload { fate: Some(Fate::Added(hash)), made: Some(other), .. } => {
            (made.abs_diff(*other) <= APART_SECONDS_MAX).then(|| hash.clone())
        }
        _ => None,
    });
    Some(hashes.collect())
}

/// A path up to the first dot of its name. A photo has that in common with its RAW, its film and its sidecar.
fn without_endings(path: &str) -> &str {
    let name_start = path.rfind('/').map_or(0, |slash| slash + 1);
    path[name_start..].find('.').map_or(path, |dot| &path[..name_start + dot])
}

impl Tree {
    /// The oldest files that wait. They go on waiting until they are settled.
    pub fn next_batch(&self) -> Result<Batch> {
        self.batch_without_newest(0)
    }

    /// The same while the client is still sending. The newest files and their namesakes are left for the next batch, so that a photo
    /// and its sidecar get into the same one.
    pub fn next_early_batch(&self) -> Result<Batch> {
        self.batch_without_newest(NEWEST_FILES)
    }

    fn batch_without_newest(&self, count: usize) -> Result<Batch> {
        let (mut waiting, mut bytes) = (Vec::new(), 0);
        let stored = self.stored.lock();
        let unsettled: Vec<_> = stored.state.on_disk().filter(|(_, upload)| upload.fate.is_none()).collect();
        let newest = unsettled.iter().rev().take(count);
        let left_out: BTreeSet<&str> = newest.map(|(_, upload)| without_endings(&upload.path)).collect();

        for &(number, upload) in &unsettled {
            if left_out.contains(without_endings(&upload.path)) {
                continue;
            }
            waiting.push((number, upload.clone(), partners(&stored.state, upload).unwrap_or_default()));
            bytes += upload.size;
            if waiting.len() == BATCH_FILES_MAX || bytes > BATCH_BYTES {
                break;
            }
        }
        drop(stored);
        let mut batch = Batch {
            files: Vec::new(),
            origins: Vec::new(),
            folder: private::temp_folder(&self.temporary())?,
        };
        let mut folders = BTreeMap::new();
        for (number, upload, partners) in waiting {
            let (parent, name) = upload.path.rsplit_once('/').unwrap_or(("", &upload.path));
            let (name, own_folder) = (disk_name(name), batch.folder().join(format!("{number:010}")));
            let folder = &*folders.entry(parent.to_owned()).or_insert_with(|| own_folder.clone());
            let folder = if folder.join(&name).exists() { &own_folder } else { folder };
            private::folder().recursive(true).create(folder)?;
            let (source, path) = (self.folder.files().join(&upload.file_name), folder.join(name));
            // A file that cannot be staged is missing from the folder, and must not hold up the others.
            if fs::hard_link(&source, &path).is_err() && fs::copy(&source, &path).is_err() && path.exists() {
                platform::scratch::remove_file(&path)?;
            }
            batch.files.push(StagedFile {
                overwritten: Overwritten::find(&upload, &path),
                path,
                made: upload.made,
                partners,
                hash: upload.hash.clone(),
                folders: parent.split_terminator('/').map(str::to_owned).collect(),
            });
            batch.origins.push((number, upload.path));
        }
        Ok(batch)
    }

    /// Notes the fate of each file of a batch. One that has none goes on waiting.
    pub fn settle(&self, batch: Batch, fates: Vec<Option<Fate>>) -> Result<()> {
        let mut stored = self.stored.lock();
        let mut settled: Vec<(u64, Fate)> = Vec::new();
        for (((number, path), file), fate) in batch.origins.into_iter().zip(&batch.files).zip(fates) {
            // One that was renamed meanwhile is judged again.
            let is_same = stored.state.uploads.get(&number).is_some_and(|upload| upload.path == path);
            let Some(fate) = fate.filter(|_| is_same) else { continue };
            if let Fate::Refused(why) = &fate {
                self.note(|summary| summary.note_try(path, Some(why.clone())));
            } else if !file.overwritten.beginnings.is_empty() {
                self.note(|summary| summary.note_try(path, None));
            }

            // This file has all the bytes of a beginning that was refused, whether in this batch or before.
            for beginning in file.overwritten.beginnings.iter().filter(|_| fate != Fate::Other) {
                let is_refused = |fate: &Fate| matches!(fate, Fate::Refused(_));
                let in_batch =
                    settled.iter().any(|(other, fate)| *other == beginning.number && is_refused(fate));
                if in_batch || beginning.fate.as_ref().is_some_and(is_refused) {
                    settled.push((beginning.number, Fate::Removed));
                }
            }
            settled.push((number, fate));
        }
        if settled.is_empty() { Ok(()) } else { self.commit(&mut stored, Change::Settle(settled)) }
    }
}
