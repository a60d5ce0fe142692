//! Tells from two entries that they have the same picture, although the metadata of their files differ.

use crdt::fact::Image;
use crdt::id::BlobHash;
use serde::{Deserialize, Serialize};

use super::StackFile;
use crate::run::Snapshot;
use crate::space::{IfUnreadable, Space};

/// The marker after which a JPEG has coded pixels. They never contain these two bytes.
const START_OF_SCAN: [u8; 2] = [0xff, 0xda];

/// The hash of the last scan of each small JPEG that a box covers.
pub(crate) const SCANS: Space<BlobHash, [u8; 32]> = Space::plain("covered-scans", IfUnreadable::Absent);

/// What the entries of one picture have in common. It is the same on every computer.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) enum Likeness {
    File(BlobHash),
    /// A preview is made of the pixels alone.
    Preview {
        hash: BlobHash,
        size: (u32, u32),
    },
    /// A small JPEG has no preview, so [`Likeness::is_chance`] has to compare the files.
    SmallJpeg {
        size: (u32, u32),
    },
}

impl Likeness {
    /// `None` if only its file tells the picture.
    pub(crate) fn of(entry: &Image) -> Option<Self> {
        let shape = entry.shape.as_ref()?;
        let size = (shape.width, shape.height);
        let is_small_jpeg = shape.media == "image/jpeg" && size.0.max(size.1) <= codec::PREVIEW_SIDE_MAX;

        match entry.preview {
            Some(preview) => Some(Likeness::Preview { hash: preview.hash, size }),
            None => is_small_jpeg.then_some(Likeness::SmallJpeg { size }),
        }
    }

    /// Whether a file has this likeness by chance, and another picture than the known one.
    pub(super) fn is_chance(self, node: &Snapshot, known: &StackFile, entry: &Image) -> bool {
        if !matches!(self, Likeness::SmallJpeg { .. }) {
            return false;
        }
        let known_scan = SCANS.get(node.db(), &known.hash).or_else(|| hash_of_last_scan(node, known.hash));

        // What cannot be compared counts as the same picture.
        known_scan.zip(hash_of_last_scan(node, entry.hash)).is_some_and(|(one, other)| one != other)
    }

    /// Remembers what tells a covered file from others, since a purge or a quit may delete the file while its box lasts.
    pub(super) fn remember(self, node: &Snapshot, file: BlobHash) {
        if matches!(self, Likeness::SmallJpeg { .. })
            && !SCANS.has(node.db(), &file)
            && let Some(scan) = hash_of_last_scan(node, file)
        {
            node.db().commit(vec![SCANS.put(&file, &scan)], Box::new(drop));
        }
    }
}

fn hash_of_last_scan(node: &Snapshot, file: BlobHash) -> Option<[u8; 32]> {
    let bytes = node.handle.blobs.read(&file.0).ok()?;
    let start = bytes.windows(2).rposition(|pair| pair == START_OF_SCAN)?;
    Some(blake3::hash(&bytes[start..]).into())
}
