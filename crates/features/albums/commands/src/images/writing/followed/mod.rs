//! The folder of `export --follow`. It is written like any other, which overwrites nothing. Beyond that, the files that the export
//! wrote follow their images to other names or into `removed/` (`leftovers.rs`), and give lost originals back (`recovery.rs`).

mod leftovers;
mod recovery;

use store::Blobs;

pub(crate) use self::leftovers::Leftover;
pub use self::leftovers::{Cleared, Standing};
pub(crate) use self::recovery::{lost_originals, recover_originals};
use super::folder::io_failure;
use super::{FolderWriter, ImageToWrite, ImageWriter, WriteOutcome};
use commands_core::common::export_ledger::{Entry, LEDGER_NAME, Ledger, Origin, Stamp};
use commands_core::prelude::*;

pub(crate) struct FollowedFolder {
    dir: PathBuf,
    album: AlbumId,
    writer: FolderWriter,
    ledger: Ledger,
    stored: Option<Ledger>,
}

impl FollowedFolder {
    /// The first round of a run takes the folder over. A later one must find it as its own, so that it neither fills the place of
    /// a disk that was taken out, nor works against a run with other flags. `former` has the albums whose place this one has taken.
    pub(crate) fn open(
        dir: PathBuf,
        album: AlbumId,
        former: &[AlbumId],
        run: u32,
        is_first_round: bool,
    ) -> Result<Self> {
        let stored = Ledger::read(&dir)?;
        let first_album = stored.as_ref().map(|ledger| ledger.album.0);
        let album = first_album.filter(|first| former.contains(first)).unwrap_or(album);

        let refuse =
            |code, why: &str, hint| Err(Failure::new(code, format!("{} {why}", dir.display()), hint));
        match &stored {
            Some(ledger) if ledger.album.0 != album => {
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
    pub(crate) fn open_in_tree(dir: PathBuf, album: AlbumId) -> Result<Self> {
        let stored = Ledger::read(&dir)?;
        let first_album = stored.as_ref().map(|ledger| ledger.album.0);
        Self::with_ledger(dir, first_album.unwrap_or(album), 0, stored)
    }

    fn with_ledger(dir: PathBuf, album: AlbumId, run: u32, stored: Option<Ledger>) -> Result<Self> {
        let files = stored.as_ref().map(|ledger| ledger.files.clone()).unwrap_or_default();
        let removed = stored.as_ref().map(|ledger| ledger.removed.clone()).unwrap_or_default();
        let ledger = Ledger { album: album.into(), run, files, removed };

        let writer = FolderWriter::open(dir.clone(), false)?;
        Ok(Self { dir, album, writer, ledger, stored })
    }

    /// Prepares an image for this folder, whose ledger knows a file by one name, and whose sidecars are sealed for one album.
    pub(crate) fn adopt(&self, image: &mut ImageToWrite) {
        image.file.former_name.clone_from(&image.file.name);
        image.album = self.album;
    }

    /// Lists the files that are about to be written, so that they are known as the export's after a crash too.
    /// `coming` has the originals that will be fetched for it.
    fn announce(
        &mut self,
        blobs: &Blobs,
        wanted: &[ImageToWrite],
        coming: &BTreeSet<BlobHash>,
    ) -> Result<()> {
        let mut announced = self.ledger.clone();
        for image in wanted.iter().filter(|image| Stamp::of(&self.dir.join(&image.file.name)).is_none()) {
            self.ledger.files.remove(&image.file.name);
            if blobs.size(&image.hash.0).is_some() || coming.contains(&image.hash) {
                let entry = Entry { hash: image.hash.into(), origin: Origin::Written, stamp: None };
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

    fn entry_of(&self, image: &ImageToWrite) -> Option<&Entry> {
        self.ledger.files.get(&image.file.name).filter(|entry| entry.hash.0 == image.hash)
    }

    /// What an earlier round found, if the file has not changed since.
    fn known_outcome(&self, image: &ImageToWrite) -> Option<WriteOutcome> {
        let entry = self.ledger.files.get(&image.file.name)?;
        if entry.hash.0 != image.hash {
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
            Entry { hash: image.hash.into(), origin, stamp: Stamp::of(&self.dir.join(&image.file.name)) };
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
