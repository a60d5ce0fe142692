//! The folder of `export --shown`, which a later export of the same album brings up to date.
//!
//! The home's database notes each file that such an export is about to write, with the hash of its bytes. Only a file that still has these
//! bytes is ever replaced or deleted, and only while the photo that it was made of is kept somewhere. The notes are not in the folder,
//! which is handed to other people. So a folder that was moved counts as somebody else's.

use std::path::Path;
use std::sync::Arc;

use decoder::explain::ExplainedError as _;
use node::custody::Custody;
use parking_lot::Mutex;
use platform::deleting::{Permit, Reason as DeletingReason};
use store::{Blobs, Db, Write};

use super::shown::FinishedWriter;
use super::{FolderWriter, ImageToWrite, ImageWriter, WriteOutcome};
use crate::images::file_stamp::hash_of;
use commands_core::prelude::*;

/// The database's space. A key is the hash of the album and the folder, and then the hash of the file's name.
const SPACE: &str = "delivered";

/// The note about a file that an export has written.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
struct Delivered {
    /// Its path in the folder.
    name: String,
    bytes_hash: BlobHash,
    /// That of the file which it replaces. That one is still there if the export was killed in between.
    earlier_hash: Option<BlobHash>,
    /// The original of its photo.
    photo: BlobHash,
    /// The text of `--as`.
    pattern: Option<String>,
}

/// What is known of one folder, during one export.
pub(crate) struct Delivery {
    dir: PathBuf,
    db: Arc<Db>,
    key_start: [u8; 32],
    pattern: Option<String>,
    /// The files of earlier exports whose photos are still kept, by their names.
    earlier: BTreeMap<String, Delivered>,
    /// The names of this export, each with its photo. Those that cannot be written now are among them.
    wanted: BTreeMap<String, BlobHash>,
    /// The names that are up to date.
    done: Mutex<BTreeSet<String>>,
}

/// The files of earlier exports that are not part of this one.
#[derive(Default)]
pub(crate) struct Leftovers {
    pub deleted: Vec<String>,
    pub not_updated: Vec<String>,
}

impl Delivery {
    /// Reads the notes about a folder, which must exist.
    pub(crate) async fn read(
        node: &Handle,
        album: AlbumId,
        dir: PathBuf,
        pattern: Option<String>,
        wanted: BTreeMap<String, BlobHash>,
    ) -> Result<Arc<Self>> {
        let read = move |node: &Snapshot| {
            let true_dir = dir.canonicalize().map_err(|error| super::io_failure(&dir, error))?;
            let key_start =
                *blake3::hash(&[&album.0[..], true_dir.as_os_str().as_encoded_bytes()].concat()).as_bytes();
            let rows = node
                .db()
                .scan(SPACE, &key_start)
                .map_err(|error| Failure::new(Code::Damaged, error.to_string(), "run `calotype fsck`"))?;

            let custody = Custody::of(node, album_here(node, album)?);
            let notes = rows.iter().filter_map(|(_, value)| serde_json::from_slice::<Delivered>(value).ok());
            let notes = notes.filter(|note| custody.verdict(&note.photo).exists());
            let earlier = notes.map(|note| (note.name.clone(), note)).collect();
            Ok(Arc::new(Delivery {
                dir,
                db: node.db().clone(),
                key_start,
                pattern,
                earlier,
                wanted,
                done: Mutex::default(),
            }))
        };
        node.read_snapshot(read).await?
    }

    /// The hash of this file, if an earlier export has written it and nobody has changed it since. Blocks.
    fn own_hash(&self, name: &str) -> Option<BlobHash> {
        let note = self.earlier.get(name)?;
        hash_of_file(&self.dir.join(name))
            .filter(|hash| *hash == note.bytes_hash || Some(*hash) == note.earlier_hash)
    }

    fn key(&self, name: &str) -> Vec<u8> {
        [self.key_start, *blake3::hash(name.as_bytes()).as_bytes()].concat()
    }

    /// Notes files before they are written, so that they are known after a crash too. Returns the names of the own files that they
    /// replace. A name that somebody else's file has gets no note, even if that has the same bytes. Blocks.
    fn announce<'a>(
        &self,
        files: impl Iterator<Item = (&'a String, BlobHash)>,
    ) -> Result<BTreeSet<&'a String>> {
        let (mut writes, mut replaced) = (Vec::new(), BTreeSet::new());
        for (name, bytes_hash) in files {
            let earlier_hash = self.own_hash(name);
            let is_free = self.dir.join(name).symlink_metadata().is_err();
            let Some(photo) = self.wanted.get(name).copied().filter(|_| is_free || earlier_hash.is_some())
            else {
                continue;
            };
            if earlier_hash == Some(bytes_hash) && self.earlier[name].photo == photo {
                continue;
            }

            let note = Delivered {
                name: name.clone(),
                bytes_hash,
                earlier_hash,
                photo,
                pattern: self.pattern.clone(),
            };
            let value = serde_json::to_vec(&note).expect("plain data has a JSON text");
            writes.push(Write::Put { space: SPACE, key: self.key(name), value });
            replaced.extend(earlier_hash.map(|_| name));
        }
        self.store(writes)?;
        Ok(replaced)
    }

    fn store(&self, writes: Vec<Write>) -> Result<()> {
        if !writes.is_empty() {
            self.db.commit_wait(writes).map_err(|error| error.failure())?;
        }
        Ok(())
    }

    fn note_outcome(&self, name: &str, outcome: &WriteOutcome) {
        if matches!(outcome, WriteOutcome::Written | WriteOutcome::AlreadyThere) {
            self.done.lock().insert(name.to_owned());
        }
    }

    /// The files of earlier exports that this one has taken the place of: those of the same pattern beyond its last number, those of a
    /// photo that has another name now, and all of a pattern that had just the same photos. The others are other deliveries, and stay.
    fn outdated_names(&self) -> BTreeSet<&String> {
        let ending = |name: &str| Path::new(name).extension().map(std::ffi::OsStr::to_ascii_lowercase);
        let done = self.done.lock();
        let written: BTreeSet<_> = done.iter().map(|name| (self.wanted.get(name), ending(name))).collect();

        let mut by_pattern: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
        for note in self.earlier.values() {
            by_pattern.entry(&note.pattern).or_default().insert((Some(&note.photo), ending(&note.name)));
        }
        by_pattern.retain(|_, photos| *photos == written);

        // An export that has written nothing, as after a mistyped tag, takes the place of nothing.
        let is_outdated = |note: &&Delivered| match &self.pattern {
            _ if self.wanted.contains_key(&note.name) => false,
            _ if note.pattern != self.pattern => by_pattern.contains_key(&note.pattern),
            Some(_) => !done.is_empty(),
            None => written.contains(&(Some(&note.photo), ending(&note.name))),
        };
        self.earlier.values().filter(is_outdated).map(|note| &note.name).collect()
    }

    /// Deletes the outdated files, unless the export was stopped.
    pub(crate) async fn finish(self: Arc<Self>, was_stopped: bool) -> Result<Leftovers> {
        blocking(move || {
            let outdated = if was_stopped { BTreeSet::new() } else { self.outdated_names() };
            // The file was made of a photo that is kept, and has just been read to see that nobody has put any work into it.
            let permit = Permit::because(DeletingReason::NoOriginal);
            let delete =
                |name: &str| self.own_hash(name).is_some() && permit.remove_file(self.dir.join(name)).is_ok();

            let mut leftovers = Leftovers::default();
            for name in self.earlier.keys().filter(|name| !self.wanted.contains_key(*name)) {
                if outdated.contains(name) && delete(name) {
                    leftovers.deleted.push(name.clone());
                } else if self.dir.join(name).exists() {
                    leftovers.not_updated.push(name.clone());
                }
            }

            let forget = |name: &String| Write::Delete { space: SPACE, key: self.key(name) };
            self.store(leftovers.deleted.iter().map(forget).collect())?;
            Ok(leftovers)
        })
        .await
    }
}

/// `None` for a link, and for whatever else is no readable file.
fn hash_of_file(path: &Path) -> Option<BlobHash> {
    path.symlink_metadata().ok().filter(std::fs::Metadata::is_file)?;
    hash_of(path).map(|hash| BlobHash(hash.into()))
}

/// Writes as a [`FolderWriter`] does, but by force where the name is taken by calotype's own file.
pub(crate) struct DeliveryWriter {
    delivery: Arc<Delivery>,
    careful: FolderWriter,
    forcing: FolderWriter,
}

impl DeliveryWriter {
    pub(crate) fn new(delivery: Arc<Delivery>, careful: FolderWriter) -> Result<Self> {
        let force = true;
        let forcing = FolderWriter::open(delivery.dir.clone(), force)?;
        Ok(DeliveryWriter { delivery, careful, forcing })
    }
}

impl FinishedWriter for DeliveryWriter {
    fn write_finished(&mut self, image: &ImageToWrite, bytes: &[u8]) -> Result<WriteOutcome> {
        let name = &image.file.name;
        let replaced =
            self.delivery.announce([(name, BlobHash(*blake3::hash(bytes).as_bytes()))].into_iter())?;

        let writer = if replaced.is_empty() { &mut self.careful } else { &mut self.forcing };
        let outcome = writer.write_finished(image, bytes)?;
        self.delivery.note_outcome(name, &outcome);
        Ok(outcome)
    }
}

impl ImageWriter for DeliveryWriter {
    fn write_group(&mut self, blobs: &Blobs, images: &[ImageToWrite]) -> Result<Vec<WriteOutcome>> {
        let replaced =
            self.delivery.announce(images.iter().map(|image| (&image.file.name, image.written_hash)))?;

        let mut outcomes = self.careful.write_group(blobs, images)?;
        for (image, outcome) in images.iter().zip(&mut outcomes) {
            if matches!(outcome, WriteOutcome::NameTaken) && replaced.contains(&image.file.name) {
                *outcome = self.forcing.write_group(blobs, std::slice::from_ref(image))?.remove(0);
            }
            self.delivery.note_outcome(&image.file.name, outcome);
        }
        Ok(outcomes)
    }

    fn write_sidecars(
        &mut self,
        blobs: &Blobs,
        images: &[&ImageToWrite],
    ) -> Result<Vec<(String, WriteOutcome)>> {
        self.careful.write_sidecars(blobs, images)
    }

    fn finish(self, was_stopped: bool) -> Result<()> {
        self.careful.finish(was_stopped)?;
        self.forcing.finish(was_stopped)
    }
}
