//! The files that stay outside the album: hidden and temporary ones, other files, and pictures that the album has refused.
//!
//! Some are copies of photos. Android deletes a photo by renaming it to `.trashed-…`, and apps upload that. Such a copy must not
//! outlast a purge, so it gives up its bytes as soon as the album is known to have them, or to have had them.

use std::collections::BTreeMap;
use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use super::state::Change;
use super::{Fate, Tree};
use crate::Result;

/// A file that stays outside the album.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct KeptFile {
    number: u64,
    /// Where it can be read.
    pub path: PathBuf,
    /// The hashes under which an album may know it: its own, and what the album has made of the same bytes.
    pub hashes: Vec<String>,
}

impl Tree {
    /// A number that rises with each change.
    pub fn serial(&self) -> u64 {
        self.stored.lock().state.serial
    }

    /// All files that stay outside the album.
    pub fn kept_files(&self) -> Vec<KeptFile> {
        let state = &self.stored.lock().state;
        let kept: Vec<_> = state.on_disk().filter(|(_, upload)| upload.fate.is_some()).collect();
        if kept.is_empty() {
            return Vec::new();
        }

        let mut changed_hashes = BTreeMap::new();
        for upload in state.uploads.values() {
            if let Some(Fate::Added(hash)) = &upload.fate
                && *hash != upload.hash
            {
                changed_hashes.insert(&upload.hash, hash);
            }
        }

        let mut files = Vec::new();
        for (number, upload) in kept {
            let mut hashes = vec![upload.hash.clone()];
            hashes.extend(changed_hashes.get(&upload.hash).map(|hash| (*hash).clone()));
            files.push(KeptFile { number, path: self.folder.files().join(&upload.file_name), hashes });
        }
        files
    }

    /// Gives kept files the fates that the album has found for them. One that has none stays as it is.
    pub fn settle_kept(&self, files: &[KeptFile], fates: Vec<Option<Fate>>) -> Result<()> {
        let mut stored = self.stored.lock();
        let mut settled = Vec::new();
        for (file, fate) in files.iter().zip(fates) {
            // One that was renamed meanwhile waits for the album, which judges it by itself.
            let is_kept = stored.state.uploads.get(&file.number).is_some_and(|upload| upload.fate.is_some());
            if let Some(fate) = fate.filter(|_| is_kept) {
                settled.push((file.number, fate));
            }
        }
        if settled.is_empty() { Ok(()) } else { self.commit(&mut stored, Change::Settle(settled)) }
    }

    /// Notes which files a purge or a person has deleted from the folder while the tree was open.
    pub fn settle_deleted(&self) -> Result<()> {
        let mut stored = self.stored.lock();
        let mut settled = Vec::new();
        for (number, upload) in stored.state.on_disk() {
            if matches!(self.folder.files().join(&upload.file_name).try_exists(), Ok(false)) {
                settled.push((number, Fate::Removed));
            }
        }
        if settled.is_empty() { Ok(()) } else { self.commit(&mut stored, Change::Settle(settled)) }
    }
}
