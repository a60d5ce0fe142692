//! Reads all that a restore would take from a backup, and writes nothing. `vaults::rehearsal` does the same for a vault.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::path::Path;

use crdt::Album;
use messages::{Code, Failure};
use store::Hash;
use store::backup::{Backup, DATABASE, FileState, OnProgress, folder_of_person};
use terminal::human;

use crate::{ACCOUNT, HISTORY, SETTINGS, explain, history, other_files, people};
use node::run::clock_ms;
use vault_sync::Rehearsal;

/// Most photos that a fault names.
const LOST_NAMED: usize = 5;

/// What a rehearsal has found in a backup, with the parts of its household.
#[derive(Debug, Default)]
pub struct RehearsedBackup {
    /// When the backup was made, in ms since 1970.
    pub made: u64,
    /// With their names.
    pub albums: Vec<(String, Rehearsal)>,
    /// The names of the damaged or missing files that are no originals of photos.
    pub damaged: Vec<String>,
    pub bytes_read: u64,
}

/// Blocks. `progress` is told how many files of a home are read.
pub fn rehearse(dir: &Path, progress: OnProgress<'_>) -> Result<RehearsedBackup, Failure> {
    let backup = Backup::open(dir).map_err(explain)?;
    let mut reading = Reading::default();
    reading.found.made = backup.seconds().saturating_mul(1000);
    reading.read_home(&backup, "", progress)?;

    // A damaged list is among the files that `read_home` has named.
    for name in people::listed_names(&backup, &mut Vec::new()) {
        match Backup::open(&folder_of_person(dir, &name)) {
            Ok(part) => reading.read_home(&part, &format!("{name}: "), progress)?,
            Err(_) => reading.found.damaged.push(format!("the home of {name}")),
        }
    }

    // If the disk was pulled out, its files only seem damaged.
    if !backup.state_folder().is_dir() {
        let message = format!("{} has gone away while it was read", dir.display());
        return Err(Failure::new(Code::Unreachable, message, "connect its disk, and type \0/rehearse again"));
    }
    Ok(reading.found)
}

#[derive(Default)]
struct Reading {
    found: RehearsedBackup,
    /// Whether each blob that was read is whole. The homes of a household share their blobs.
    is_whole: BTreeMap<Hash, bool>,
}

impl Reading {
    /// `prefix` goes before the names of the home's albums and files.
    fn read_home(&mut self, backup: &Backup, prefix: &str, progress: OnProgress<'_>) -> Result<(), Failure> {
        let (albums, history_state) = history::read_albums(backup);
        let mut damaged: BTreeSet<String> =
            history_state.damaged.iter().map(|name| name.to_string()).collect();
        damaged.extend(backup.damaged_checksums().map(str::to_owned));
        damaged.extend(damaged_state_files(backup));

        let stored: BTreeSet<Hash> = backup.blobs().map_err(explain)?.into_iter().collect();
        for (done, hash) in (0..).zip(&stored) {
            if !progress(done, stored.len() as u64) {
                return Err(Rehearsal::stopped());
            }
            self.read_blob(backup, hash);
        }
        damaged.extend(other_files::damaged_in(backup, &mut |hash| self.read_blob(backup, hash)));

        let mut other_blobs = stored.clone();
        for album in albums.iter().filter(|album| !album.is_deleted()) {
            let name = if album.has_genesis() {
                album.name().to_owned()
            } else {
                human::short_id(&album.id().hex())
            };
            let result = self.judge(album, &stored, &mut other_blobs);
            self.found.albums.push((format!("{prefix}{name}"), result));
        }

        let bad_count =
            other_blobs.iter().filter(|hash| self.is_whole.get(*hash) == Some(&false)).count() as u64;
        if bad_count > 0 {
            damaged.insert(format!("{} of the previews or the trash", human::files(bad_count)));
        }
        self.found.damaged.extend(damaged.into_iter().map(|name| format!("{prefix}{name}")));
        Ok(())
    }

    /// Returns whether the blob is whole.
    fn read_blob(&mut self, backup: &Backup, hash: &Hash) -> bool {
        *self.is_whole.entry(*hash).or_insert_with(|| {
            let mut hasher = blake3::Hasher::new();
            let file = File::open(backup.path_of_blob(hash));
            let is_read = file.is_ok_and(|file| hasher.update_reader(file).is_ok());

            self.found.bytes_read += hasher.count();
            is_read && hasher.finalize() == *hash
        })
    }

    /// Takes the album's originals out of `other_blobs`.
    fn judge(&self, album: &Album, stored: &BTreeSet<Hash>, other_blobs: &mut BTreeSet<Hash>) -> Rehearsal {
        // An entry without a shape was added without a file.
        let photos = album.images().filter(|view| view.image.shape.is_some());
        let names: BTreeMap<Hash, String> = photos.map(|view| (view.image.hash.0, view.name)).collect();

        let mut result = Rehearsal { at: clock_ms(), photos: names.len() as u64, ..Rehearsal::default() };
        let mut lost_names = Vec::new();
        for (hash, name) in names {
            other_blobs.remove(&hash);
            if !stored.contains(&hash) {
                result.photos_not_stored += 1;
            } else if self.is_whole.get(&hash) == Some(&true) {
                result.photos_read += 1;
            } else {
                lost_names.push(name);
            }
        }

        let has_lost_history = !album.has_genesis() || album.waiting_count() > 0;
        lost_names.sort();
        if has_lost_history {
            result.fault = Some("a part of the album's history".to_owned());
        } else if !lost_names.is_empty() {
            let count = human::files(lost_names.len() as u64);
            result.fault = Some(format!("{count}: {}", human::list_names(&lost_names, LOST_NAMED)));
        }
        result
    }
}

/// The files of the state that do not have their checksums. The well-known ones are asked for even if they have vanished.
fn damaged_state_files(backup: &Backup) -> Vec<String> {
    let entries = fs::read_dir(backup.state_folder()).into_iter().flatten().flatten();
    let files = entries.filter(|entry| entry.path().is_file());

    let mut names: BTreeSet<String> =
        files.filter_map(|entry| entry.file_name().into_string().ok()).collect();
    names.extend([DATABASE, ACCOUNT, HISTORY, SETTINGS, people::LIST].map(str::to_owned));

    let is_damaged = |name: &String| match backup.check_file(name) {
        FileState::Good => false,
        FileState::Absent => name == ACCOUNT,
        FileState::Damaged => true,
    };
    names.into_iter().filter(is_damaged).collect()
}
