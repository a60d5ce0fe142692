//! Replaces the *half* of a watched file with the *whole*. If a copy into the folder pauses for long, the watcher adds the beginning of
//! the file. When the rest has come, the album would have the picture twice.
//!
//! The half goes to the trash only if that takes nothing away: the whole file has all its bytes, is in the album, and has all captions,
//! tags and ratings of the half. Nobody can write in another member's name, so these are not moved. If any differ, both files stay.

use std::fs::File;
use std::io::Read as _;
use std::path::Path;

use crdt::note::Field;
use crdt::{FactId, ImageView};

use commands_core::prelude::*;

/// What was added from a file.
#[derive(Serialize, Deserialize)]
pub(crate) struct AddedBytes {
    length: u64,
    hash: Hex<BlobHash>,
    /// The hash in the album, which is another one if the GPS location was removed.
    stored_hash: Hex<BlobHash>,
}

impl AddedBytes {
    /// For a file of this length that was stored as it is.
    pub(super) fn unchanged(length: u64, hash: Hex<BlobHash>) -> Self {
        AddedBytes { length, hash, stored_hash: hash }
    }

    /// For a file of this length that was stored without its location. It reads the file.
    pub(super) fn stripped(path: &Path, length: u64, stored_hash: Hex<BlobHash>) -> Option<Self> {
        Some(AddedBytes { length, hash: hash_of_start(path, length)?, stored_hash })
    }

    /// The half's hash in the album, if the file begins with these bytes and is longer now. It reads the file.
    pub(super) fn half_of(&self, path: &Path, length_now: u64) -> Option<BlobHash> {
        let has_grown = length_now > self.length && hash_of_start(path, self.length)? == self.hash;
        has_grown.then_some(self.stored_hash.0)
    }
}

fn hash_of_start(path: &Path, length: u64) -> Option<Hex<BlobHash>> {
    let mut hasher = blake3::Hasher::new();
    hasher.update_reader(File::open(path).ok()?.take(length)).ok()?;
    Some(Hex(BlobHash(hasher.finalize().into())))
}

/// The hashes that a grown file has in the album.
pub(super) struct GrownFile {
    pub half: BlobHash,
    pub whole: BlobHash,
}

/// Moves those halves to the trash that may go.
pub(super) async fn remove_halves(node: &Handle, album: AlbumId, files: Vec<GrownFile>) -> Result<()> {
    let plan = move |node: &Snapshot| {
        let seen = album_here(node, album)?;
        let entries: BTreeSet<FactId> =
            files.iter().filter_map(|file| replaceable_entry(node, seen, file)).collect();
        Ok(((), album, Wish::draft(Vec::new(), entries.into_iter().collect())))
    };

    let ((), edit) = plan_edit(node, Origin::Background, plan).await?;
    edit.write(node).await?;
    Ok(())
}

fn replaceable_entry(node: &Snapshot, album: &Album, file: &GrownFile) -> Option<FactId> {
    // A second entry means that somebody has added the half on purpose.
    let [half]: [ImageView; 1] = album.images_of_blob(&file.half).try_into().ok()?;
    let whole = album.images_of_blob(&file.whole).pop()?;

    let is_own = Some(half.user) == node.user() && half.added_by == half.user;
    let is_better = whole.image.size > half.image.size && (half.image.damaged || !whole.image.damaged);
    (is_own && is_better && !has_work_of_its_own(album, file)).then_some(half.id)
}

/// Whether the album says anything about the half that it does not say about the whole. This looks at all facts.
fn has_work_of_its_own(album: &Album, file: &GrownFile) -> bool {
    let half_hex = file.half.hex();
    let mut notes_of_half = BTreeSet::new();
    let mut notes_of_whole = BTreeSet::new();

    for element in album.elements() {
        match element.fact {
            Fact::Image(image) if image.version.as_ref().is_some_and(|it| it.source == file.half) => {
                return true;
            }
            // The half is the album's cover.
            Fact::Note(note) if note.value.as_ref() == Some(&half_hex) => return true,
            // It says only where the import has found a date or a place.
            Fact::Note(note) if note.field == Field::Source => {}
            Fact::Note(note) if note.image == Some(file.half) => {
                notes_of_half.insert((note.field, note.key, note.value));
            }
            Fact::Note(note) if note.image == Some(file.whole) => {
                notes_of_whole.insert((note.field, note.key, note.value));
            }
            _ => {}
        }
    }

    let ratings_of = |hash: &BlobHash| album.ratings(hash).collect::<BTreeSet<_>>();
    !notes_of_half.is_subset(&notes_of_whole) || !ratings_of(&file.half).is_subset(&ratings_of(&file.whole))
}
