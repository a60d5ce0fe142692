//! The folder of `export --shown`, which a later export of the same album brings up to date.
//!
//! The home's database notes each file that such an export has written, with the hash of its bytes. Only a file that still has these
//! bytes is ever replaced or deleted, and only while the photo that it was made of is kept somewhere. The notes are not in the folder,
//! which is handed to other people. So a folder that was moved counts as somebody else's.

use std::fs::File;
use std::path::Path;
use std::sync::Arc;

use decoder::explain::ExplainedError as _;
use node::custody::Custody;
use parking_lot::Mutex;
use platform::deleting::{Permit, Reason as DeletingReason};
use store::{Blobs, Write};

use super::shown::FinishedWriter;
use super::{FolderWriter, ImageToWrite, ImageWriter, WriteOutcome};
use commands_core::prelude::*;

/// The database's space. A key is the hash of the album and the folder, and then the hash of the file's name.
const SPACE: &str = "delivered";
/// Notes that are stored in one transaction. Edits wait for it.
const NOTES_AT_ONCE: usize = 4096;

/// The note about a file that an export has written.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
struct Delivered {
    /// Its path in the folder.
    name: String,
    bytes_hash: BlobHash,
    /// The original of its photo.
    photo: BlobHash,
    /// The text of `--as`.
    pattern: Option<String>,
}

/// What is known of one folder, during one export.
pub(crate) struct Delivery {
    dir: PathBuf,
    key_start: [u8; 32],
    pattern: Option<String>,
    /// The files of earlier exports whose photos are still kept, by their names.
    earlier: BTreeMap<String, Delivered>,
    /// The names of this export, each with its photo. Those that cannot be written now are among them.
    wanted: BTreeMap<String, BlobHash>,
    /// The names that are up to date, each with a note if this export has written the file.
    done: Mutex<BTreeMap<String, Option<Delivered>>>,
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
            Ok(Arc::new(Delivery { dir, key_start, pattern, earlier, wanted, done: Mutex::default() }))
        };
        node.read_snapshot(read).await?
    }

    /// Whether an earlier export has written this file, and nobody has changed it since. Blocks.
    fn is_own(&self, name: &str) -> bool {
        self.earlier.get(name).is_some_and(|note| hash_of_file(&self.dir.join(name)) == Some(note.bytes_hash))
    }

    fn note(&self, name: &str, outcome: &WriteOutcome, bytes_hash: BlobHash) {
        let Some(photo) = self.wanted.get(name).copied() else { return };
        let note = match outcome {
            WriteOutcome::Written => {
                Some(Delivered { name: name.to_owned(), bytes_hash, photo, pattern: self.pattern.clone() })
            }
            WriteOutcome::AlreadyThere => None,
            _ => return,
        };
        self.done.lock().insert(name.to_owned(), note);
    }

    /// The files of earlier exports that this one has taken the place of: those of the same pattern beyond its last number, and those
    /// of a photo that has another name now. Files of other photos, patterns and formats are other deliveries, and stay.
    fn outdated_names(&self) -> Vec<String> {
        let ending = |name: &str| Path::new(name).extension().map(std::ffi::OsStr::to_ascii_lowercase);
        let done = self.done.lock();
        let written: BTreeSet<_> = done.keys().map(|name| (self.wanted.get(name), ending(name))).collect();

        // An export that has written nothing, as after a mistyped tag, takes the place of nothing.
        let is_outdated = |note: &&Delivered| match &self.pattern {
            _ if note.pattern != self.pattern || self.wanted.contains_key(&note.name) => false,
            Some(_) => !done.is_empty(),
            None => written.contains(&(Some(&note.photo), ending(&note.name))),
        };
        self.earlier.values().filter(is_outdated).map(|note| note.name.clone()).collect()
    }

    /// Deletes the outdated files unless the export was stopped, and stores the notes. Returns the names of the deleted files.
    pub(crate) async fn finish(self: Arc<Self>, node: &Handle, was_stopped: bool) -> Result<Vec<String>> {
        let db = node.with(|node| node.db().clone()).await?;
        blocking(move || {
            let mut deleted = if was_stopped { Vec::new() } else { self.outdated_names() };
            // The file was made of a photo that is kept, and has just been read to see that nobody has put any work into it.
            let permit = Permit::because(DeletingReason::NoOriginal);
            deleted.retain(|name| self.is_own(name) && permit.remove_file(self.dir.join(name)).is_ok());

            let key = |name: &str| [self.key_start, *blake3::hash(name.as_bytes()).as_bytes()].concat();
            let mut writes: Vec<Write> =
                deleted.iter().map(|name| Write::Delete { space: SPACE, key: key(name) }).collect();
            for note in self.done.lock().values().flatten() {
                let value = serde_json::to_vec(note).expect("plain data has a JSON text");
                writes.push(Write::Put { space: SPACE, key: key(&note.name), value });
            }
            for batch in writes.chunks(NOTES_AT_ONCE) {
                db.commit_wait(batch.to_vec()).map_err(|error| error.failure())?;
            }
            Ok(deleted)
        })
        .await
    }
}

/// `None` for a link, and for whatever else is no readable file.
fn hash_of_file(path: &Path) -> Option<BlobHash> {
    path.symlink_metadata().ok().filter(std::fs::Metadata::is_file)?;
    let mut hasher = blake3::Hasher::new();
    hasher.update_reader(File::open(path).ok()?).ok()?;
    Some(BlobHash(*hasher.finalize().as_bytes()))
}

/// Writes as a [`FolderWriter`] does, and tries again by force where the name is taken by calotype's own file.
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

    fn has_to_replace(&self, image: &ImageToWrite, outcome: &WriteOutcome) -> bool {
        matches!(outcome, WriteOutcome::NameTaken) && self.delivery.is_own(&image.file.name)
    }
}

impl FinishedWriter for DeliveryWriter {
    fn write_finished(&mut self, image: &ImageToWrite, bytes: &[u8]) -> Result<WriteOutcome> {
        let mut outcome = self.careful.write_finished(image, bytes)?;
        if self.has_to_replace(image, &outcome) {
            outcome = self.forcing.write_finished(image, bytes)?;
        }
        self.delivery.note(&image.file.name, &outcome, BlobHash(*blake3::hash(bytes).as_bytes()));
        Ok(outcome)
    }
}

impl ImageWriter for DeliveryWriter {
    fn write_group(&mut self, blobs: &Blobs, images: &[ImageToWrite]) -> Result<Vec<WriteOutcome>> {
        let mut outcomes = self.careful.write_group(blobs, images)?;
        for (image, outcome) in images.iter().zip(&mut outcomes) {
            if self.has_to_replace(image, outcome) {
                *outcome = self.forcing.write_group(blobs, std::slice::from_ref(image))?.remove(0);
            }
            self.delivery.note(&image.file.name, outcome, image.hash);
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
