//! Deals with *leftovers*: files that the album no longer has under their names.
//!
//! Each goes into the folder `removed/` first. From there it comes back if the album wants its bytes under another name or date, at
//! once or on any later day. So files can swap their names, and a crash between two steps loses nothing. A photo is deleted only after
//! another copy of it has been read.

use std::io;
use std::path::Path;

use album_import::REMOVED_FOLDER;
use platform::deleting::{Permit, Reason};
use platform::disk::move_without_replacing;
use store::{BlobError, Blobs};

use super::FollowedFolder;
use crate::images::writing::ImageToWrite;
use crate::images::writing::folder::read_sidecar;
use crate::images::writing::sidecars::is_of_earlier_export;
use commands_core::common::export_ledger::{Entry, Origin, Stamp};
use commands_core::prelude::*;

/// Leaves room for digits and an ending within the 255 bytes of a name.
const STEM_BYTES_MAX: usize = 200;

/// A file that the ledger has under a name that is not wanted for it any more.
pub(crate) struct Leftover {
    name: String,
    pub hash: BlobHash,
}

/// What the album knows of a leftover's bytes.
#[derive(Clone, Copy, PartialEq)]
pub enum Standing {
    /// It still has them, under another name or outside the selection.
    InAlbum,
    /// Somebody has removed or purged them.
    Left,
    /// It has never heard of them, as after an old backup was restored. The folder may have the last copy.
    Unknown,
}

/// What became of the leftovers.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Cleared {
    /// Those that the album still has, and of which another copy was read.
    pub deleted: u64,
    /// Those that somebody has changed or put there. They are that person's from now on.
    pub kept: Vec<String>,
    /// Those that the album does not know, or that could not be moved. They are looked at again.
    pub waiting: Vec<String>,
    /// The new paths of the files that have got another name or date, or have come back from `removed/`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub moved: Vec<String>,
    /// The new paths of the files that have gone into `removed/`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub removed: Vec<String>,
    /// The files from which this computer has got a lost or damaged original back.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub recovered: Vec<String>,
}

impl Cleared {
    /// How many files it has done something with.
    pub fn changes(&self) -> u64 {
        self.deleted + (self.moved.len() + self.removed.len() + self.recovered.len()) as u64
    }
}

impl FollowedFolder {
    pub(crate) fn leftovers(&self, wanted: &[ImageToWrite]) -> Vec<Leftover> {
        let wanted: BTreeSet<_> = wanted.iter().map(|image| (&image.file.name, image.hash)).collect();
        let all = self.ledger.files.iter().map(|(name, entry)| (name, entry.hash.0));
        all.filter(|file| !wanted.contains(file))
            .map(|(name, hash)| Leftover { name: name.clone(), hash })
            .collect()
    }

    /// Gives each leftover its new place, and announces the files that are still to be written. `coming` has the originals that
    /// will be fetched for that.
    pub(crate) fn rearrange(
        &mut self,
        blobs: &Blobs,
        leftovers: Vec<(Leftover, Standing)>,
        wanted: &[ImageToWrite],
        mut coming: BTreeSet<BlobHash>,
    ) -> Result<Cleared> {
        let in_album = leftovers.iter().filter(|(_, standing)| *standing == Standing::InAlbum);
        let in_album: BTreeSet<BlobHash> = in_album.map(|(leftover, _)| leftover.hash).collect();
        let mut cleared = Cleared::default();

        // People may empty `removed/` at any time.
        self.ledger.removed.retain(|name, _| self.dir.join(name).is_file());
        let mut moved_out = self.move_out(blobs, leftovers, &mut cleared)?;

        coming.extend(self.ledger.removed.values().map(|hash| hash.0));
        self.announce(blobs, wanted, &coming)?;
        self.take_back(blobs, wanted, &mut cleared);

        moved_out.retain(|file| self.ledger.removed.contains_key(&file.name));
        let wanted_hashes: BTreeSet<BlobHash> = wanted.iter().map(|image| image.hash).collect();
        for Leftover { name, hash } in moved_out {
            let path = self.dir.join(&name);
            let permit = if wanted_hashes.contains(&hash) {
                self.permit_by_other_file(blobs, &hash)
            } else if in_album.contains(&hash) {
                blobs.path(&hash.0).and_then(|original| permit_by_reading(blobs, &original, &hash))
            } else {
                None
            };

            if permit.is_some_and(|permit| permit.remove_file(&path).is_ok()) {
                cleared.deleted += 1;
                self.ledger.removed.remove(&name);
                self.clear_around(&path, &hash);
            } else {
                cleared.removed.push(name);
            }
        }

        self.sync_folders_of(cleared.moved.iter().chain(&cleared.removed));
        Ok(cleared)
    }

    /// Moves the leftovers that are the export's own into `removed/`. Returns them with their new names.
    fn move_out(
        &mut self,
        blobs: &Blobs,
        leftovers: Vec<(Leftover, Standing)>,
        cleared: &mut Cleared,
    ) -> Result<Vec<Leftover>> {
        let mut moves = Vec::new();
        for (Leftover { name, hash }, standing) in leftovers {
            let path = self.dir.join(&name);
            if path.symlink_metadata().is_err_and(|error| is_absent(&error)) {
                self.clear_around(&path, &hash);
            } else if self.ledger.files[&name].origin != Origin::Written {
                cleared.kept.push(name.clone());
            } else if standing == Standing::Unknown {
                cleared.waiting.push(name);
                continue;
            } else {
                match self.is_unchanged(blobs, &path, &hash) {
                    Ok(false) => cleared.kept.push(name.clone()),
                    Ok(true) => {
                        let new_name = self.free_name_in_removed(&name, &hash);
                        self.ledger.removed.insert(new_name.clone(), hash.into());
                        moves.push((name, Leftover { name: new_name, hash }));
                        continue;
                    }
                    Err(_) => {
                        cleared.waiting.push(name);
                        continue;
                    }
                }
            }
            self.ledger.files.remove(&name);
        }

        // After a crash the ledger has to know each file under both of its names.
        if !moves.is_empty() {
            self.store(self.ledger.clone())?;
        }

        let mut moved_out = Vec::new();
        for (old_name, file) in moves {
            let (from, to) = (self.dir.join(&old_name), self.dir.join(&file.name));
            if self.move_with_sidecar(&from, &to, &file.hash).is_ok() {
                self.ledger.files.remove(&old_name);
                self.clear_around(&from, &file.hash);
                moved_out.push(file);
            } else {
                self.ledger.removed.remove(&file.name);
                cleared.waiting.push(old_name);
            }
        }
        Ok(moved_out)
    }

    /// Moves files out of `removed/` to where the album wants their bytes.
    fn take_back(&mut self, blobs: &Blobs, wanted: &[ImageToWrite], cleared: &mut Cleared) {
        let mut names_by_hash: BTreeMap<Hex<BlobHash>, String> =
            self.ledger.removed.iter().map(|(name, hash)| (*hash, name.clone())).collect();

        for image in wanted {
            let hash = Hex(image.hash);
            let Some(name) = names_by_hash.get(&hash).cloned() else { continue };
            let (from, to) = (self.dir.join(&name), self.dir.join(&image.file.name));
            if to.symlink_metadata().is_ok() {
                continue;
            }

            match self.is_unchanged(blobs, &from, &image.hash) {
                // Whoever has changed it owns it now.
                Ok(false) => {}
                Ok(true) if make_folder_of(&to).and_then(|()| move_without_replacing(&from, &to)).is_ok() => {
                    let entry = Entry { hash, origin: Origin::Written, stamp: Stamp::of(&to) };
                    self.ledger.files.insert(image.file.name.clone(), entry);
                    self.clear_around(&from, &image.hash);
                    cleared.moved.push(image.file.name.clone());
                }
                Ok(true) | Err(_) => continue,
            }
            self.ledger.removed.remove(&name);
            names_by_hash.remove(&hash);
        }
    }

    /// Whether a file still has the bytes that the export wrote. Fails if it cannot be read now.
    fn is_unchanged(&self, blobs: &Blobs, path: &Path, hash: &BlobHash) -> Result<bool, BlobError> {
        if !self.is_plain_file(path) {
            return Ok(false);
        }

        // Somebody may save the file while it is read.
        let stamp = Stamp::of(path);
        match blobs.read_copy_in_pieces(path, &hash.0, &mut |_| Ok(())) {
            Ok(()) => Ok(Stamp::of(path) == stamp),
            Err(BlobError::Corrupt { .. }) => Ok(false),
            Err(error) => Err(error),
        }
    }

    /// Allows deleting a file if the export has written the same bytes under another name, and they are still good there.
    fn permit_by_other_file(&self, blobs: &Blobs, hash: &BlobHash) -> Option<Permit> {
        let others = self
            .ledger
            .files
            .iter()
            .filter(|(_, entry)| entry.hash.0 == *hash && entry.origin == Origin::Written);
        let mut paths = others.map(|(name, _)| self.dir.join(name)).filter(|path| self.is_plain_file(path));
        paths.find_map(|path| permit_by_reading(blobs, &path, hash))
    }

    /// The first of `removed/2024/07/a.jpg`, `removed/2024/07/a~56ef31.jpg`, `removed/2024/07/a~56ef31-2.jpg` and so on that is free.
    fn free_name_in_removed(&self, name: &str, hash: &BlobHash) -> String {
        let (folder, file_name) = name.split_at(name.rfind('/').map_or(0, |slash| slash + 1));
        let (stem, ending) = file_name.split_at(file_name.rfind('.').unwrap_or(file_name.len()));
        let stem = &stem[..stem.floor_char_boundary(STEM_BYTES_MAX)];
        let with_digits = format!("{REMOVED_FOLDER}/{folder}{stem}~{}", &hash.hex()[..DIGITS_MIN]);

        let mut free_name = format!("{REMOVED_FOLDER}/{name}");
        let mut tries = 0;
        while self.ledger.removed.contains_key(&free_name)
            || self.dir.join(&free_name).symlink_metadata().is_ok()
        {
            tries += 1;
            let number = if tries > 1 { format!("-{tries}") } else { String::new() };
            free_name = format!("{with_digits}{number}{ending}");
        }
        free_name
    }

    /// The sidecar goes first, because one without its file would be deleted after a crash.
    fn move_with_sidecar(&self, from: &Path, to: &Path, hash: &BlobHash) -> io::Result<()> {
        make_folder_of(to)?;
        for (sidecar, new_path) in sidecar_paths(from).into_iter().zip(sidecar_paths(to)) {
            if self.is_own_sidecar(&sidecar, hash) {
                // The photo matters more than its words.
                let _ = move_without_replacing(&sidecar, &new_path);
            }
        }
        move_without_replacing(from, to)
    }

    /// Whether the export has written this sidecar, and nobody has changed it.
    fn is_own_sidecar(&self, path: &Path, hash: &BlobHash) -> bool {
        self.is_plain_file(path)
            && read_sidecar(path).is_some_and(|bytes| is_of_earlier_export(&self.album, hash, &bytes))
    }

    /// What is behind a link was put there by somebody.
    fn is_plain_file(&self, path: &Path) -> bool {
        path.is_file() && !path.ancestors().take_while(|it| *it != self.dir).any(Path::is_symlink)
    }

    /// Deletes the unchanged sidecar of a file that is gone, and its folders if they are empty now. If that fails, no harm is done.
    fn clear_around(&self, path: &Path, hash: &BlobHash) {
        for sidecar in sidecar_paths(path) {
            if self.is_own_sidecar(&sidecar, hash) {
                let _ = Permit::because(Reason::NoOriginal).remove_file(sidecar);
            }
        }
        let mut folders = path.ancestors().skip(1).take_while(|it| *it != self.dir && !it.is_symlink());
        let _ = folders.try_for_each(std::fs::remove_dir);
    }

    /// Makes the new names durable. If that fails, a crash leaves a file under its former name.
    fn sync_folders_of<'a>(&self, names: impl Iterator<Item = &'a String>) {
        let folders: BTreeSet<&Path> = names.flat_map(|name| Path::new(name).ancestors().skip(1)).collect();
        for folder in folders {
            let _ = store::sync_user_dir(&self.dir.join(folder));
        }
    }
}

/// Reads the copy that stays. Only if it is good may another copy be deleted.
fn permit_by_reading(blobs: &Blobs, staying: &Path, hash: &BlobHash) -> Option<Permit> {
    let is_good = blobs.read_copy_in_pieces(staying, &hash.0, &mut |_| Ok(())).is_ok();
    is_good.then(|| Permit::because(Reason::Proved))
}

/// The usual name of a file's sidecar, and that of `--lightroom`.
fn sidecar_paths(file: &Path) -> [PathBuf; 2] {
    [file.with_added_extension("xmp"), file.with_extension("xmp")]
}

fn make_folder_of(file: &Path) -> io::Result<()> {
    file.parent().map_or(Ok(()), std::fs::create_dir_all)
}

fn is_absent(error: &io::Error) -> bool {
    matches!(error.kind(), io::ErrorKind::NotFound | io::ErrorKind::NotADirectory)
}
