//! The part of `fsck` that deals with lost edits (*ops*): it names the photos that albums no longer list because of them, and sets
//! the files aside that no album lists. A file that is set aside returns by itself when an album lists it again.

use std::collections::{BTreeMap, BTreeSet};

use crdt::Album;
use crdt::fact::Fact;
use crdt::id::{AlbumId, BlobHash};
use crdt::op::Op;
use decoder::explain::read_head;
use messages::Failure;
use serde::{Deserialize, Serialize};
use store::{Blobs, Db, Home};

use super::fsck::images_failure;
use crate::common::blocking;
use crate::keep::aside;
use crate::run::{Handle, Snapshot, StoredAlbum};
use crate::{explain_read_error, storage::unlisted};

/// The folder of set-aside files for those that look like previews, so that they are not added again with the originals.
const PREVIEWS_FOLDER: &str = "previews without a name";

/// What `fsck` has done about lost edits, and what it could not do.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Rescue {
    /// How many edits were put back from checkpoints.
    pub repaired_edits: u64,
    /// How many damaged edits no checkpoint has.
    pub lost_edits: u64,
    pub incomplete_albums: Vec<IncompleteAlbum>,
    /// The names of the originals that no album lists, and that were set aside.
    pub set_aside: Vec<String>,
    /// How many files that look like previews were set aside with them.
    pub previews_set_aside: u64,
    /// How many files no album lists, if they were left where they are because calotype is running.
    pub unlisted_files: u64,
    /// Whether lost edits may be the reason why no album lists originals. Otherwise an import was cut short.
    pub may_be_last_copies: bool,
    /// The places of the vaults whose settings were put back from their spare copy.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub recovered_vaults: Vec<String>,
}

/// An album with good edits that have no effect, because they build on lost ones.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct IncompleteAlbum {
    /// Its name, or its id if the name is lost too.
    pub album: String,
    pub edits: u64,
    /// The photos that those edits add, unless the album has them again.
    pub photos: Vec<String>,
}

impl Rescue {
    pub fn is_empty(&self) -> bool {
        *self == Rescue::default()
    }

    /// Whether something is known or feared to be missing from an album.
    pub fn has_losses(&self) -> bool {
        self.lost_edits > 0
            || self.may_be_last_copies
            || self.incomplete_albums.iter().any(|album| !album.photos.is_empty())
    }
}

/// Looks in a home in which no node runs, and whose database is sound by now. Blocks.
pub(super) fn in_resting_home(
    home: &Home,
    db: &Db,
    blobs: &Blobs,
    rescue: &mut Rescue,
) -> Result<(), Failure> {
    let stored = blobs.list().map_err(images_failure)?;
    let mut unlisted_files: BTreeSet<BlobHash> = stored.into_iter().map(|(hash, _)| BlobHash(hash)).collect();
    let mut names = BTreeMap::new();

    for id in db.albums().map_err(explain_read_error)?.into_iter().map(AlbumId) {
        let stored = StoredAlbum::read(home, db, id)?;
        stored.album().keep_named(&mut unlisted_files, &[]);
        rescue.incomplete_albums.extend(find_stranded_ops(db, stored.album(), &mut names)?);
    }

    let has_photos = set_aside(blobs, &unlisted_files, &names, rescue)?;
    rescue.may_be_last_copies = has_photos && unlisted::may_have_lost_edits(db);
    Ok(())
}

/// Looks in the home of a running node. It moves no file, since an import may be about to list it.
pub async fn in_running_home(handle: &Handle) -> Result<Rescue, Failure> {
    let unlisted_files = unlisted::count(handle).await?;
    let db = handle.with(|node| node.db().clone()).await?;
    let may_be_last_copies = unlisted_files > 0 && blocking(move || unlisted::may_have_lost_edits(&db)).await;

    let find_incomplete = |node: &Snapshot| {
        let mut incomplete = Vec::new();
        for album in node.engine.all_albums() {
            // Ops that were stored after the snapshot was taken would look stranded. The album takes these in itself.
            if album.waiting_count() > 0 {
                incomplete.extend(find_stranded_ops(node.db(), album, &mut BTreeMap::new())?);
            }
        }
        Ok::<_, Failure>(incomplete)
    };
    let incomplete_albums = handle.read_snapshot(find_incomplete).await??;

    Ok(Rescue { incomplete_albums, unlisted_files, may_be_last_copies, ..Rescue::default() })
}

/// Finds the stored ops that an album could not take in. Adds the names that they give to files to `names`.
fn find_stranded_ops(
    db: &Db,
    album: &Album,
    names: &mut BTreeMap<BlobHash, String>,
) -> Result<Option<IncompleteAlbum>, Failure> {
    let mut edits = 0;
    let mut photos = BTreeMap::new();

    let mut look_at = |_, hash, bytes: &[u8]| {
        if !album.knows(&crdt::id::HeaderHash(hash))
            && let Ok(Ok(op)) = std::str::from_utf8(bytes).map(Op::decode)
        {
            edits += 1;
            for text in &op.facts {
                if let Fact::Image(image) = &text.fact {
                    photos.insert(image.hash, image.name.clone());
                }
            }
        }
    };
    db.ops(&album.id().0, 0, &mut look_at).map_err(explain_read_error)?;
    if edits == 0 {
        return Ok(None);
    }

    let mut lacking: BTreeSet<BlobHash> = photos.keys().copied().collect();
    album.keep_named(&mut lacking, &[]);
    let mut lacking_names: Vec<String> =
        lacking.iter().filter_map(|file| photos.get(file).cloned()).collect();
    lacking_names.sort();
    names.append(&mut photos);

    let name = if album.has_genesis() { album.name().to_owned() } else { album.id().hex() };
    Ok(Some(IncompleteAlbum { album: name, edits, photos: lacking_names }))
}

/// Moves files out of the store, under their `names` as far as these are known. Returns whether a photo or film was among them.
fn set_aside(
    blobs: &Blobs,
    files: &BTreeSet<BlobHash>,
    names: &BTreeMap<BlobHash, String>,
    rescue: &mut Rescue,
) -> Result<bool, Failure> {
    if files.is_empty() {
        return Ok(false);
    }

    let folders = blobs.aside();
    let mut has_photos = false;
    for file in files {
        // `fsck` has reported a file that cannot be read.
        let Some(Ok(head)) = blobs.path(&file.0).map(|path| read_head(&path)) else { continue };
        let ending = codec::file_name_endings(&head).and_then(|endings| endings.first());
        has_photos |= ending.is_some();

        let name = match (names.get(file), ending) {
            (Some(name), _) => name.clone(),
            (None, Some(ending)) => format!("{}.{ending}", terminal::human::short_id(&file.hex())),
            (None, None) => file.hex(),
        };

        if !names.contains_key(file) && looks_like_preview(&head) {
            folders.move_in(&file.0, PREVIEWS_FOLDER, &name).map_err(aside::failure)?;
            rescue.previews_set_aside += 1;
        } else {
            folders.move_in(&file.0, unlisted::FOLDER, &name).map_err(aside::failure)?;
            rescue.set_aside.push(name);
        }
    }

    rescue.set_aside.sort();
    folders.sync().map_err(aside::failure)?;
    Ok(has_photos)
}

/// Whether the first bytes of a file are those of a JPEG that is as small as a preview, and has no Exif data.
fn looks_like_preview(head: &[u8]) -> bool {
    const BASELINE_FRAME: u8 = 0xc0;
    const EXIF: u8 = 0xe1;

    // Each segment has a marker of two bytes, and then its length, which counts its own two bytes.
    let mut rest = head.strip_prefix(&[0xff, 0xd8]).unwrap_or_default();
    loop {
        match *rest {
            [0xff, BASELINE_FRAME, _, _, _, height_high, height_low, width_high, width_low, ..] => {
                let height = u16::from_be_bytes([height_high, height_low]);
                let width = u16::from_be_bytes([width_high, width_low]);
                return u32::from(height.max(width)) <= codec::PREVIEW_SIDE_MAX;
            }
            [0xff, marker, high, low, ..] if marker != EXIF => {
                let length = usize::from(u16::from_be_bytes([high, low]));
                rest = rest.get(2 + length..).unwrap_or_default();
            }
            _ => return false,
        }
    }
}
