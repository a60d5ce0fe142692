//! The folder of `export --shown`, which a later export of the same album brings up to date.
//!
//! The home's database notes each file that such an export is about to write, with the hash of its bytes. Only a file that still has these
//! bytes is ever replaced or deleted, and only while the photo that it was made of is kept somewhere, or was purged. The notes are not in
//! the folder, which is handed to other people. So a folder that was moved counts as somebody else's.
//!
//! An export takes the place only of files of its own [`Kind`]. But a file of any kind goes once it shows what is hidden or purged.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use decoder::explain::ExplainedError as _;
use node::custody::Custody;
use node::space::{IfUnreadable, Space};
use parking_lot::Mutex;
use platform::deleting::{Permit, Reason as DeletingReason};
use store::{Blobs, Db, Write};

use super::shown::FinishedWriter;
use super::{FolderWriter, ImageToWrite, ImageWriter, WriteOutcome};
use crate::images::file_stamp::hash_of;
use crate::images::finished::{FileWishes, JpegWish};
use crate::images::purpose::ExportPurpose;
use commands_core::outsiders::cuts::Edits;
use commands_core::outsiders::hidden_parts::HiddenParts;
use commands_core::prelude::*;

/// The database's space. A key is the hash of the album and the folder, and then the hash of the file's name.
pub(crate) const DELIVERED: Space<Vec<u8>, Delivered> = Space::json("delivered", IfUnreadable::Absent);

/// The note about a file that an export has written.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Delivered {
    /// Its path in the folder.
    name: String,
    bytes_hash: BlobHash,
    /// That of the file which it replaces. That one is still there if the export was killed in between.
    earlier_hash: Option<BlobHash>,
    /// The original of its photo.
    photo: BlobHash,
    /// The text of `--as`.
    pattern: Option<String>,
    /// Version 0.2.0 has noted neither this nor the picture.
    kind: Option<Kind>,
    /// The stored file that it was made of.
    picture: Option<BlobHash>,
}

/// What makes the files of two exports unfit to stand in for each other, as a print and a picture for a message are.
#[derive(Clone, Copy, PartialEq, Serialize, Deserialize)]
struct Kind {
    is_jpeg: bool,
    long_side: Option<u32>,
    quality: Option<u8>,
    keeps_place: bool,
}

impl Kind {
    fn of(wishes: FileWishes) -> Kind {
        let JpegWish { long_side, quality } = wishes.jpeg.unwrap_or_default();
        Kind { is_jpeg: wishes.jpeg.is_some(), long_side, quality, keeps_place: wishes.purpose.keeps_place() }
    }

    fn purpose(self) -> ExportPurpose {
        ExportPurpose::of_shown(self.long_side.is_some(), Some(self.keeps_place))
    }
}

/// What one export is to bring into a folder.
pub(crate) struct Order {
    pub dir: PathBuf,
    pub wishes: FileWishes,
    pub pattern: Option<String>,
    /// Whether the files that it would take the place of may be of another kind.
    pub force: bool,
    /// Its names, each with its photo. Those that cannot be written now are among them.
    pub wanted: BTreeMap<String, BlobHash>,
}

/// What is known of one folder, during one export.
pub(crate) struct Delivery {
    order: Order,
    db: Arc<Db>,
    key_start: [u8; 32],
    /// The files of earlier exports whose photos are still kept, by their names.
    earlier: BTreeMap<String, Delivered>,
    /// The names of those whose place this export may take.
    replaceable: BTreeSet<String>,
    /// What has become of those that show what is hidden or purged.
    withdrawn: Deletion,
    /// The names that are up to date.
    done: Mutex<BTreeSet<String>>,
    /// Whether the home's disk had no room for a note.
    lacks_notes: AtomicBool,
}

#[derive(Default)]
struct Deletion {
    deleted: BTreeSet<String>,
    stayed: BTreeSet<String>,
}

/// The files of earlier exports that are not part of this one.
pub(crate) struct Leftovers {
    pub deleted: Vec<String>,
    pub not_updated: Vec<String>,
    pub not_deleted: Vec<String>,
    pub is_unnoted: bool,
}

impl Delivery {
    /// Reads the notes about a folder, which must exist. The files that show what is hidden or purged go now, however the export
    /// ends. Errors: `exists`, before any file is touched, if the export would take the place of one of another kind.
    pub(crate) async fn begin(node: &Handle, album: AlbumId, order: Order) -> Result<Arc<Self>> {
        let read = move |node: &Snapshot| {
            let true_dir = order.dir.canonicalize().map_err(|error| super::io_failure(&order.dir, error))?;
            let key_of = |id: AlbumId| {
                *blake3::hash(&[&id.0[..], true_dir.as_os_str().as_encoded_bytes()].concat()).as_bytes()
            };
            let mut delivery = Delivery {
                order,
                db: node.db().clone(),
                key_start: key_of(album),
                earlier: BTreeMap::new(),
                replaceable: BTreeSet::new(),
                withdrawn: Deletion::default(),
                done: Mutex::default(),
                lacks_notes: AtomicBool::default(),
            };
            delivery.read_notes(node.predecessors_of(album).into_iter().map(key_of))?;

            // The file of a photo that is lost may be the last of it.
            let album = album_here(node, album)?;
            let custody = Custody::of(node, album);
            let purged = delivery.purged_names(node, album);
            delivery
                .earlier
                .retain(|name, note| purged.contains(name) || custody.verdict(&note.photo).exists());

            delivery.replaceable = delivery.find_replaceable()?;
            delivery.withdrawn = delivery.delete(&purged | &delivery.uncovered_names(node, album))?;
            delivery.earlier.retain(|name, _| !delivery.withdrawn.deleted.contains(name));
            Ok(Arc::new(delivery))
        };
        node.read_snapshot(read).await?
    }

    /// An album gets a new id with a new owner, so this also moves over the notes under the keys of its former ids. Blocks.
    fn read_notes(&mut self, former_key_starts: impl Iterator<Item = [u8; 32]>) -> Result<()> {
        let mut moves = Vec::new();
        for key_start in std::iter::once(self.key_start).chain(former_key_starts) {
            let rows = DELIVERED.try_scan(&self.db, &key_start).map_err(node::explain_read_error)?;
            for (key, note) in rows {
                let is_former = key_start != self.key_start;
                if is_former {
                    moves.push(DELIVERED.delete(&key));
                }

                // The later album's note comes first, and counts.
                if !self.earlier.contains_key(&note.name) {
                    moves.extend(is_former.then(|| DELIVERED.put(&self.key(&note.name), &note)));
                    self.earlier.insert(note.name.clone(), note);
                }
            }
        }
        self.store(moves)
    }

    /// Adds the files of other kinds whose place this export would take to those of its own kind. That needs `--force`. Blocks.
    fn find_replaceable(&self) -> Result<BTreeSet<String>> {
        let Order { dir, pattern, force, wanted, .. } = &self.order;
        let (own_kind, other_kinds): (Vec<_>, Vec<_>) =
            self.earlier.values().partition(|note| self.is_of_own_kind(note));

        let photos: BTreeSet<&BlobHash> = wanted.values().collect();
        let is_in_the_way = |note: &&Delivered| {
            let is_same_series =
                note.pattern == *pattern && (pattern.is_some() || photos.contains(&note.photo));
            is_same_series || wanted.contains_key(&note.name)
        };
        let in_the_way: Vec<&Delivered> = other_kinds.into_iter().filter(is_in_the_way).collect();

        if !force && let Some(note) = in_the_way.iter().find(|note| self.own_hash(&note.name).is_some()) {
            let path = dir.join(&note.name);
            let message =
                format!("{} is of an export with another format, size, quality or location", path.display());
            let hint = "export into another folder; --force replaces the files of that export";
            return Err(Failure::new(Code::Exists, message, hint));
        }
        Ok(own_kind.into_iter().chain(in_the_way).map(|note| note.name.clone()).collect())
    }

    /// Where no kind was noted, the file itself tells what matters most: whether it is larger than this export's pictures. Blocks.
    fn is_of_own_kind(&self, note: &Delivered) -> bool {
        let own_kind = Kind::of(self.order.wishes);
        let fits_size = |long_side: u32| {
            // A video keeps its size, and may be too long to be read here.
            let limits = codec::Limits::default();
            let bytes = decoder::explain::read_file(&self.order.dir.join(&note.name), limits.file_bytes_max);
            let picture = bytes.ok().and_then(|bytes| codec::probe(&bytes, &limits).ok());
            picture.is_none_or(|picture| picture.width.max(picture.height) <= long_side)
        };
        note.kind.map_or_else(|| own_kind.long_side.is_none_or(fits_size), |kind| kind == own_kind)
    }

    /// The files whose photo or edit was purged, here or before the album got a new owner.
    fn purged_names(&self, node: &Snapshot, album: &Album) -> BTreeSet<String> {
        let former = node.predecessors_of(album.id()).into_iter().filter_map(|id| node.engine.album(&id));
        let albums: Vec<&Album> = std::iter::once(album).chain(former).collect();
        let is_purged = |file: &BlobHash| {
            albums.iter().any(|it| it.is_file_purged(file)) && album.images_of_blob(file).is_empty()
        };

        let notes = self.earlier.values();
        let purged =
            notes.filter(|note| is_purged(&note.photo) || note.picture.as_ref().is_some_and(is_purged));
        purged.map(|note| note.name.clone()).collect()
    }

    /// The files that show a part which this album hides by now. Crops and the boxes of other albums count as their purpose says.
    fn uncovered_names(&self, node: &Snapshot, album: &Album) -> BTreeSet<String> {
        let stacks = node::stacks::current(node, album);
        let edits = Edits::of(album);
        let hidden = HiddenParts::in_other_albums(node, album);
        let photos: BTreeSet<&BlobHash> = self.order.wanted.values().collect();

        let is_uncovered = |note: &&Delivered| {
            let purpose = match note.kind {
                // Its picture is not known, and may have all boxes. So it goes only where this export has its photo.
                None if !photos.contains(&note.photo) => return false,
                _ if self.replaceable.contains(&note.name) => self.order.wishes.purpose,
                Some(kind) => kind.purpose(),
                None => return false,
            };
            let picture = note.picture.unwrap_or(note.photo);
            let uncovered = edits.uncovered_by(&stacks, note.photo, edits.lineage(picture).as_ref());

            uncovered.is_some_and(|it| it.hides || purpose.is_for_others())
                || (purpose.withholds_hidden() && hidden.withheld_by(picture, note.photo).is_some())
        };
        self.earlier.values().filter(is_uncovered).map(|note| note.name.clone()).collect()
    }

    /// Deletes those of these files that nobody has changed, and forgets them. Blocks.
    fn delete(&self, names: impl IntoIterator<Item = String>) -> Result<Deletion> {
        // The file was made of a photo that is kept, or whose purge somebody has confirmed. It has just been read to see that
        // nobody has put any work into it.
        let permit = Permit::because(DeletingReason::NoOriginal);

        let mut deletion = Deletion::default();
        for name in names {
            let path = self.order.dir.join(&name);
            if self.own_hash(&name).is_some() && permit.remove_file(&path).is_ok() {
                deletion.deleted.insert(name);
            } else if path.exists() {
                deletion.stayed.insert(name);
            }
        }

        let forget = |name: &String| DELIVERED.delete(&self.key(name));
        self.store(deletion.deleted.iter().map(forget).collect())?;
        Ok(deletion)
    }

    /// The hash of this file, if an earlier export has written it and nobody has changed it since. Blocks.
    fn own_hash(&self, name: &str) -> Option<BlobHash> {
        let note = self.earlier.get(name)?;
        hash_of_file(&self.order.dir.join(name))
            .filter(|hash| *hash == note.bytes_hash || Some(*hash) == note.earlier_hash)
    }

    fn key(&self, name: &str) -> Vec<u8> {
        [self.key_start, *blake3::hash(name.as_bytes()).as_bytes()].concat()
    }

    /// Notes files before they are written, so that they are known after a crash too. Returns the names of the own files that they
    /// replace. A name that somebody else's file has gets no note, even if that has the same bytes. Blocks.
    fn announce<'a>(
        &self,
        files: impl Iterator<Item = (&'a ImageToWrite, BlobHash)>,
    ) -> Result<BTreeSet<&'a String>> {
        let (mut writes, mut replaced) = (Vec::new(), BTreeSet::new());
        for (image, bytes_hash) in files {
            let name = &image.file.name;
            let earlier_hash = self.own_hash(name);
            let is_free = self.order.dir.join(name).symlink_metadata().is_err();
            let Some(photo) =
                self.order.wanted.get(name).copied().filter(|_| is_free || earlier_hash.is_some())
            else {
                continue;
            };

            let note = Delivered {
                name: name.clone(),
                bytes_hash,
                earlier_hash,
                photo,
                pattern: self.order.pattern.clone(),
                kind: Some(Kind::of(self.order.wishes)),
                picture: Some(image.hash),
            };
            let is_noted = |earlier: &Delivered| Delivered { earlier_hash, ..earlier.clone() } == note;
            if earlier_hash == Some(bytes_hash) && self.earlier.get(name).is_some_and(is_noted) {
                continue;
            }

            writes.push(DELIVERED.put(&self.key(name), &note));
            replaced.extend(earlier_hash.map(|_| name));
        }
        self.store(writes)?;
        Ok(replaced)
    }

    /// Photos must come off a full disk too. A file without a note counts as somebody else's, so it is never replaced or deleted.
    fn store(&self, writes: Vec<Write>) -> Result<()> {
        if writes.is_empty() {
            return Ok(());
        }
        match self.db.commit_wait(writes).map_err(|error| error.failure()) {
            Err(failure) if failure.code == Code::DiskFull => {
                self.lacks_notes.store(true, Ordering::Relaxed);
                Ok(())
            }
            stored => stored,
        }
    }

    fn note_outcome(&self, name: &str, outcome: &WriteOutcome) {
        if matches!(outcome, WriteOutcome::Written | WriteOutcome::AlreadyThere) {
            self.done.lock().insert(name.to_owned());
        }
    }

    /// The files of earlier exports that this one has taken the place of: those of the same pattern beyond its last number, those of a
    /// photo that has another name now, and all of a pattern that had just the same photos. The others are other deliveries, and stay.
    fn outdated_names(&self) -> Vec<String> {
        let Order { pattern, wanted, .. } = &self.order;
        let done = self.done.lock();
        let written: BTreeSet<&BlobHash> = done.iter().filter_map(|name| wanted.get(name)).collect();
        let notes = self.earlier.values().filter(|note| self.replaceable.contains(&note.name));

        let mut by_pattern: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
        for note in notes.clone() {
            by_pattern.entry(&note.pattern).or_default().insert(&note.photo);
        }
        by_pattern.retain(|_, photos| *photos == written);

        // An export that has written nothing, as after a mistyped tag, takes the place of nothing.
        let is_outdated = |note: &&Delivered| match pattern {
            _ if wanted.contains_key(&note.name) => false,
            _ if note.pattern != *pattern => by_pattern.contains_key(&note.pattern),
            Some(_) => !done.is_empty(),
            None => written.contains(&note.photo),
        };
        notes.filter(is_outdated).map(|note| note.name.clone()).collect()
    }

    /// Deletes the outdated files, unless the export was stopped.
    pub(crate) async fn finish(self: Arc<Self>, was_stopped: bool) -> Result<Leftovers> {
        blocking(move || {
            let outdated = if was_stopped { Vec::new() } else { self.outdated_names() };
            let mut deleted = self.delete(outdated)?.deleted;

            // A file that has been written anew under its name is not missed.
            deleted.extend(self.withdrawn.deleted.difference(&self.done.lock()).cloned());

            let not_deleted = &self.withdrawn.stayed;
            let is_left = |name: &&String| {
                let is_named_already = self.order.wanted.contains_key(*name) || not_deleted.contains(*name);
                !is_named_already && self.order.dir.join(name).exists()
            };
            Ok(Leftovers {
                deleted: deleted.into_iter().collect(),
                not_updated: self.earlier.keys().filter(is_left).cloned().collect(),
                not_deleted: not_deleted.iter().cloned().collect(),
                is_unnoted: self.lacks_notes.load(Ordering::Relaxed),
            })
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
        let forcing = FolderWriter::open(delivery.order.dir.clone(), force)?;
        Ok(DeliveryWriter { delivery, careful, forcing })
    }
}

impl FinishedWriter for DeliveryWriter {
    fn write_finished(&mut self, image: &ImageToWrite, bytes: &[u8]) -> Result<WriteOutcome> {
        let name = &image.file.name;
        let replaced =
            self.delivery.announce([(image, BlobHash(*blake3::hash(bytes).as_bytes()))].into_iter())?;

        let writer = if replaced.is_empty() { &mut self.careful } else { &mut self.forcing };
        let outcome = writer.write_finished(image, bytes)?;
        self.delivery.note_outcome(name, &outcome);
        Ok(outcome)
    }
}

impl ImageWriter for DeliveryWriter {
    fn write_group(&mut self, blobs: &Blobs, images: &[ImageToWrite]) -> Result<Vec<WriteOutcome>> {
        let replaced = self.delivery.announce(images.iter().map(|image| (image, image.written_hash)))?;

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
