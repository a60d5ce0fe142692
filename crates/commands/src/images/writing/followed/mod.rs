//! The folder of `export --follow`. It is written like any other, which overwrites nothing. Beyond that it loses the files that the
//! album no longer has under their names, if the export wrote them and they still have the same bytes.

mod ledger;

use std::path::Path;

use platform::deleting::{Permit, Reason};
use store::Blobs;

pub use self::ledger::LEDGER_NAME;
use self::ledger::{Entry, Ledger, Origin, Stamp};
use super::folder::{io_failure, read_sidecar};
use super::sidecars::is_of_earlier_export;
use super::{FolderWriter, ImageToWrite, ImageWriter, WriteOutcome};
use crate::prelude::*;

/// For files that the export has written, and that nobody has changed.
const ONLY_A_COPY: Permit = Permit::because(Reason::NoOriginal);

pub struct FollowedFolder {
    dir: PathBuf,
    album: AlbumId,
    writer: FolderWriter,
    ledger: Ledger,
    stored: Option<Ledger>,
}

/// A file that the ledger has under a name that is not wanted for it any more.
pub struct Leftover {
    name: String,
    pub hash: BlobHash,
}

/// What became of the leftovers.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Cleared {
    pub deleted: u64,
    /// Those that somebody has changed or put there. They are that person's from now on.
    pub kept: Vec<String>,
    /// Those that may be the last copies, or could not be deleted. They are looked at again.
    pub waiting: Vec<String>,
}

impl FollowedFolder {
    /// The first round of a run takes the folder over. A later one must find it as its own, so that it neither fills the place of
    /// a disk that was taken out, nor works against a run with other flags.
    pub fn open(dir: PathBuf, album: AlbumId, run: u32, is_first_round: bool) -> Result<Self> {
        let stored = Ledger::read(&dir)?;
        let refuse =
            |code, why: &str, hint| Err(Failure::new(code, format!("{} {why}", dir.display()), hint));
        match &stored {
            Some(ledger) if ledger.album != album.hex() => {
                return refuse(Code::Exists, "follows another album", "give each album a folder of its own");
            }
            _ if is_first_round => {}
            None => {
                return refuse(
                    Code::NotFound,
                    "is gone, or was emptied",
                    "connect its disk, and start the export again",
                );
            }
            Some(ledger) if ledger.run != run => {
                return refuse(Code::Busy, "is kept current by a newer export now", "one is enough");
            }
            Some(_) => {}
        }
        Self::with_ledger(dir, album, run, stored)
    }

    /// For an album's folder in the tree of all albums, which has a lock and knows whose each folder is. After an album was
    /// continued, the ledger and the seals of the sidecars keep the id of the first one.
    pub fn open_in_tree(dir: PathBuf, album: AlbumId) -> Result<Self> {
        let stored = Ledger::read(&dir)?;
        let first_album = stored.as_ref().and_then(|ledger| AlbumId::from_hex(&ledger.album));
        Self::with_ledger(dir, first_album.unwrap_or(album), 0, stored)
    }

    fn with_ledger(dir: PathBuf, album: AlbumId, run: u32, stored: Option<Ledger>) -> Result<Self> {
        let files = stored.as_ref().map(|ledger| ledger.files.clone()).unwrap_or_default();
        let (writer, ledger) =
            (FolderWriter::open(dir.clone(), false)?, Ledger { album: album.hex(), run, files });
        Ok(Self { dir, album, writer, ledger, stored })
    }

    /// Prepares an image for this folder, whose ledger knows a file by one name, and whose sidecars are sealed for one album.
    pub fn adopt(&self, image: &mut ImageToWrite) {
        image.file.former_name.clone_from(&image.file.name);
        image.album = self.album;
    }

    pub fn leftovers(&self, wanted: &[ImageToWrite]) -> Vec<Leftover> {
        let wanted: BTreeSet<_> = wanted.iter().map(|image| (&image.file.name, image.hash)).collect();
        let all = self
            .ledger
            .files
            .iter()
            .filter_map(|(name, entry)| Some((name, BlobHash::from_hex(&entry.hash)?)));
        all.filter(|file| !wanted.contains(file))
            .map(|(name, hash)| Leftover { name: name.clone(), hash })
            .collect()
    }

    /// Deletes leftovers. `spare` has the images of which no copy is needed here.
    pub fn clear(&mut self, blobs: &Blobs, leftovers: Vec<Leftover>, spare: &BTreeSet<BlobHash>) -> Cleared {
        let mut cleared = Cleared::default();
        for Leftover { name, hash } in leftovers {
            let (path, is_written) =
                (self.dir.join(&name), self.ledger.files[&name].origin == Origin::Written);
            let stamp = Stamp::of(&path);
            // Somebody may save the file while it is read.
            let is_unchanged = || {
                self.is_plain_file(&path)
                    && blobs.read_copy_in_pieces(&path, &hash.0, &mut |_| Ok(())).is_ok()
                    && Stamp::of(&path) == stamp
            };
            if stamp.is_none() {
                self.clear_around(&path, &hash);
            } else if !is_written || spare.contains(&hash) && !is_unchanged() {
                cleared.kept.push(name.clone());
            } else if spare.contains(&hash) && ONLY_A_COPY.remove_file(&path).is_ok() {
                cleared.deleted += 1;
                self.clear_around(&path, &hash);
            } else {
                cleared.waiting.push(name);
                continue;
            }
            self.ledger.files.remove(&name);
        }
        cleared
    }

    /// Lists the files that are about to be written, so that they are known as the export's after a crash too.
    /// `coming` has the originals that will be fetched for it.
    pub fn announce(
        &mut self,
        blobs: &Blobs,
        wanted: &[ImageToWrite],
        coming: &BTreeSet<BlobHash>,
    ) -> Result<()> {
        let mut announced = self.ledger.clone();
        for image in wanted.iter().filter(|image| Stamp::of(&self.dir.join(&image.file.name)).is_none()) {
            self.ledger.files.remove(&image.file.name);
            if blobs.size(&image.hash.0).is_some() || coming.contains(&image.hash) {
                let entry = Entry { hash: image.hash.hex(), origin: Origin::Written, stamp: None };
                announced.files.insert(image.file.name.clone(), entry);
            }
        }
        self.store(announced)
    }

    fn store(&mut self, ledger: Ledger) -> Result<()> {
        if self.stored.as_ref() != Some(&ledger) {
            ledger.write(&self.dir).map_err(|error| io_failure(&self.dir.join(LEDGER_NAME), error))?;
            self.stored = Some(ledger);
        }
        Ok(())
    }

    /// What is behind a link was put there by somebody.
    fn is_plain_file(&self, path: &Path) -> bool {
        path.is_file() && !path.ancestors().take_while(|it| *it != self.dir).any(Path::is_symlink)
    }

    /// Deletes the unchanged sidecar of a file that is gone, and its folders if they are empty now. If that fails, no harm is done.
    fn clear_around(&self, path: &Path, hash: &BlobHash) {
        for sidecar in [path.with_added_extension("xmp"), path.with_extension("xmp")] {
            if self.is_plain_file(&sidecar)
                && read_sidecar(&sidecar).is_some_and(|bytes| is_of_earlier_export(&self.album, hash, &bytes))
            {
                let _ = ONLY_A_COPY.remove_file(sidecar);
            }
        }
        let mut folders = path.ancestors().skip(1).take_while(|it| *it != self.dir && !it.is_symlink());
        let _ = folders.try_for_each(std::fs::remove_dir);
    }

    fn entry_of(&self, image: &ImageToWrite) -> Option<&Entry> {
        self.ledger.files.get(&image.file.name).filter(|entry| entry.hash == image.hash.hex())
    }

    /// What an earlier round found, if the file has not changed since.
    fn known_outcome(&self, image: &ImageToWrite) -> Option<WriteOutcome> {
        let entry = self.ledger.files.get(&image.file.name)?;
        if entry.hash != image.hash.hex() {
            // A leftover waits there.
            return Some(WriteOutcome::NameTaken);
        }
        let outcome = if entry.origin == Origin::Foreign {
            WriteOutcome::NameTaken
        } else {
            WriteOutcome::AlreadyThere
        };
        (entry.stamp? == Stamp::of(&self.dir.join(&image.file.name))?).then_some(outcome)
    }

    fn note(&mut self, image: &ImageToWrite, outcome: &WriteOutcome) {
        let origin = match (outcome, self.entry_of(image).map(|entry| entry.origin)) {
            (WriteOutcome::Written, _) | (WriteOutcome::AlreadyThere, Some(Origin::Written)) => {
                Origin::Written
            }
            (WriteOutcome::AlreadyThere, _) => Origin::Found,
            (WriteOutcome::NameTaken, _) => Origin::Foreign,
            _ => return,
        };
        let entry =
            Entry { hash: image.hash.hex(), origin, stamp: Stamp::of(&self.dir.join(&image.file.name)) };
        self.ledger.files.insert(image.file.name.clone(), entry);
    }
}

impl ImageWriter for FollowedFolder {
    fn write_group(&mut self, blobs: &Blobs, images: &[ImageToWrite]) -> Result<Vec<WriteOutcome>> {
        // If the disk was pulled out, the rest must not be written to where it was mounted.
        let ledger = self.dir.join(LEDGER_NAME);
        ledger.metadata().map_err(|error| io_failure(&ledger, error))?;

        let mut outcomes = Vec::with_capacity(images.len());
        while let rest @ [first, others @ ..] = &images[outcomes.len()..] {
            if let Some(outcome) = self.known_outcome(first) {
                outcomes.push(outcome);
                continue;
            }
            let unknown =
                &rest[..=others.iter().take_while(|image| self.known_outcome(image).is_none()).count()];
            for (image, outcome) in unknown.iter().zip(self.writer.write_group(blobs, unknown)?) {
                self.note(image, &outcome);
                outcomes.push(outcome);
            }
        }
        Ok(outcomes)
    }

    fn write_sidecars(
        &mut self,
        blobs: &Blobs,
        images: &[&ImageToWrite],
    ) -> Result<Vec<(String, WriteOutcome)>> {
        self.writer.write_sidecars(blobs, images)
    }

    fn finish(mut self, was_stopped: bool) -> Result<()> {
        self.store(self.ledger.clone())?;
        self.writer.finish(was_stopped)
    }
}
