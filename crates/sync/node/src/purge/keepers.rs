//! Says who keeps a purged photo for whom: to its first adder who lacks it, and to the member whose computer has set it aside.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::time::{Duration, Instant};

use crate::space::{IfUnreadable, Space};
use crdt::id::{AlbumId, BlobHash, HeaderHash, UserId};
use crdt::purge::PurgedUnasked;
use engine::purge::Progress;
use messages::Failure;
use serde::{Deserialize, Serialize};

use super::{ask_members, report_of};
use crate::common::blocking;
use crate::health::jobs::DAY_MS;
use crate::keep::aside;
use crate::run::{Handle, Node, Snapshot, clock_ms};

/// The database's space that says for a purge since when this computer knows that it lacks photos of it, in milliseconds since 1970.
pub(crate) const ABSENT_SINCE: Space<HeaderHash, u64> =
    Space::json("purged-absent-since", IfUnreadable::Absent);
/// For how long such photos are named. The user may not want them back.
const NAMED_MS: u64 = 90 * DAY_MS;
/// Longest time that [`catch_up_with_purges`] waits.
const CATCH_UP_WAIT: Duration = Duration::from_secs(1);
/// How often it looks whether the purger has read the new purges.
const READING_POLL: Duration = Duration::from_millis(20);

/// Photos of one album that this user first added, that others have purged, and that this computer lacks.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct PurgedByOthers {
    pub album: String,
    pub images: Vec<String>,
    pub purged_by: Vec<String>,
    /// The users whose computers have said last that they still have files of these purges.
    pub kept_by: Vec<String>,
}

/// The files of one folder that are set aside for the member who first added them.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct KeptFor {
    pub folder: String,
    pub user: String,
    pub files: Vec<String>,
}

/// Begins the time for which the absent photos of a purge are named, unless it runs already.
pub(super) fn note_absence(node: &Node, purge: HeaderHash) {
    if matches!(ABSENT_SINCE.try_get(node.db(), &purge), Ok(None)) {
        node.queue(ABSENT_SINCE.put(&purge, &clock_ms()));
    }
}

fn is_recent(node: &Snapshot, purge: HeaderHash) -> bool {
    let since = ABSENT_SINCE.get(node.db(), &purge);

    since.is_none_or(|since| clock_ms().saturating_sub(since) < NAMED_MS)
}

fn sorted_names(node: &Snapshot, users: BTreeSet<UserId>) -> Vec<String> {
    let mut names: Vec<String> = users.iter().map(|user| node.name_of(user)).collect();
    names.sort();
    names
}

fn keepers_of(node: &Snapshot, photos: &[&PurgedUnasked]) -> BTreeSet<UserId> {
    let purges: BTreeSet<HeaderHash> = photos.iter().map(|photo| photo.purge).collect();

    let mut users = BTreeSet::new();
    for (device, known) in &node.known_devices {
        let mut states = purges.iter().filter_map(|purge| report_of(node, *purge, *device)?.progress);
        if states.any(|state| matches!(state, Progress::Hidden | Progress::Kept)) {
            users.insert(known.certificate.user());
        }
    }
    users
}

/// Waits briefly for what [`purged_by_others`] needs after a purge has just arrived: the purger has to read it, and the linked
/// members have to say whether they keep its files.
pub async fn catch_up_with_purges(handle: &Handle) -> Result<(), Failure> {
    // The purger gets no turns while a part of the home is left out.
    let is_about_to_read = |node: &mut Node| {
        let is_behind = node.engine.all_albums().any(|album| node.purging.purger.is_behind(album));
        is_behind && node.whole_home().is_some()
    };

    let began = Instant::now();
    while began.elapsed() < CATCH_UP_WAIT && handle.with(is_about_to_read).await? {
        tokio::time::sleep(READING_POLL).await;
    }

    for album in handle.read_snapshot(albums_without_keepers).await? {
        ask_members(handle, album, CATCH_UP_WAIT.saturating_sub(began.elapsed())).await;
    }
    Ok(())
}

/// The albums with absent photos of which no computer has said that it keeps them. Blocks.
fn albums_without_keepers(node: &Snapshot) -> Vec<AlbumId> {
    let mut by_album = absent_photos(node);
    by_album.retain(|_, photos| keepers_of(node, photos).is_empty());
    by_album.into_keys().collect()
}

/// The user's photos that others have purged lately, and that this computer lacks. Blocks.
fn absent_photos(node: &Snapshot) -> BTreeMap<AlbumId, Vec<&PurgedUnasked>> {
    let engine = &node.engine;
    let mut by_album: BTreeMap<AlbumId, Vec<&PurgedUnasked>> = BTreeMap::new();

    for (album, photo) in node.purging.purger.own_photos_without_copy() {
        let file = &photo.image.hash;
        let is_freed_in_other_album = engine.is_left_out(file) && engine.album_showing(file).is_some();

        if !engine.is_here(file) && !is_freed_in_other_album && is_recent(node, photo.purge) {
            by_album.entry(album).or_default().push(photo);
        }
    }
    by_album
}

/// What the user has to ask others for, by album. Blocks.
pub fn purged_by_others(node: &Snapshot) -> Vec<PurgedByOthers> {
    let mut list = Vec::new();
    for (id, photos) in absent_photos(node) {
        let Some(album) = node.engine.album(&id) else { continue };

        let mut images: Vec<String> = photos.iter().map(|photo| photo.image.name.clone()).collect();
        images.sort();

        // The plain name of an archive means its successor.
        let is_archive = node.followed(id) != id;
        list.push(PurgedByOthers {
            album: if is_archive { node.name_with_owner(album) } else { album.name().to_owned() },
            images,
            purged_by: sorted_names(node, photos.iter().map(|photo| photo.purged_by).collect()),
            kept_by: sorted_names(node, keepers_of(node, &photos)),
        });
    }
    list
}

fn last_name_in(path: &Path) -> String {
    path.file_name().unwrap_or_default().to_string_lossy().into_owned()
}

/// The names of the members for whom a file is set aside. Blocks.
fn adders_without_copy(node: &Snapshot, file: BlobHash) -> Vec<String> {
    let photos: Vec<&PurgedUnasked> =
        node.purging.purger.others_photos_with(file).map(|(_, photo)| photo).collect();
    if photos.is_empty() {
        return Vec::from_iter(aside::noted_adder(node, file));
    }

    let unconfirmed = photos.into_iter().filter(|photo| !node.purging.confirmations.has(photo));
    unconfirmed.map(|photo| node.name_of(&photo.adder)).collect()
}

/// What is set aside here for first adders who have not confirmed a copy of their own.
pub async fn kept_for_others(handle: &Handle) -> Result<Vec<KeptFor>, Failure> {
    let home = handle.with(|node| node.home.path().to_owned()).await?;
    let files = blocking(move || aside::files_of(&home)).await;

    let describe = move |node: &Snapshot| {
        let mut groups: BTreeMap<(String, String), BTreeSet<String>> = BTreeMap::new();
        for file in &files {
            let folder = file.path.parent().map(last_name_in).unwrap_or_default();

            for user in adders_without_copy(node, BlobHash(file.hash)) {
                groups.entry((folder.clone(), user)).or_default().insert(last_name_in(&file.path));
            }
        }

        let mut list = Vec::new();
        for ((folder, user), names) in groups {
            list.push(KeptFor { folder, user, files: Vec::from_iter(names) });
        }
        list
    };
    handle.read_snapshot(describe).await
}
