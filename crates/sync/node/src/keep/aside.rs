//! Looks after the files that are set aside (`store::Aside`): tells the user of new ones, and takes those back into the store that
//! an album shows.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};

use crate::space::{IfUnreadable, Space};
use crdt::id::{BlobHash, UserId};
use messages::{Code, Failure};
use platform::deleting::{Permit, Reason};
use store::AsideFile;

use crate::common::blocking;
use crate::health::jobs::Channel;
use crate::household::Household;
use crate::news;
use crate::run::{Handle, Node, Snapshot};

/// The notices that are still to be sent by this channel, each under its hash.
pub(crate) const UNTOLD_BY_DESKTOP: Space<[u8; 32], String> =
    Space::plain("aside-untold-desktop", IfUnreadable::Absent);

/// The notices that are still to be sent by this channel, each under its hash.
pub(crate) const UNTOLD_BY_NTFY: Space<[u8; 32], String> =
    Space::plain("aside-untold-ntfy", IfUnreadable::Absent);

/// The folder of a home that has them.
pub const FOLDER: &str = "set-aside";
/// The names of its folders with purged photos, and with the trash of an album that was quit, end so.
pub const ENDINGS_OF_REMOVED: [&str; 2] = ["-purged", "-trash"];
/// A folder in it has a file of this name if it comes from the home of a person who has left the household.
pub const MARK_OF_PERSON: &str = ".person";

/// The database's space with the name of the first adder of each file that was set aside. It outlasts the album.
pub(crate) const ADDERS: Space<BlobHash, String> = Space::plain("aside-adders", IfUnreadable::Absent);

/// Remembers who first added a file that is being set aside, unless that is this user.
pub(crate) fn note_adder(node: &Node, file: BlobHash, adder: UserId) {
    if node.user() != Some(adder) {
        node.queue(ADDERS.put(&file, &node.name_of(&adder)));
    }
}

/// The name of that member. Blocks.
pub(crate) fn noted_adder(node: &Snapshot, file: BlobHash) -> Option<String> {
    ADDERS.get(node.db(), &file)
}

/// For an error of the disk.
pub fn failure(error: io::Error) -> Failure {
    let is_full = matches!(error.kind(), io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded);
    let code = if is_full { Code::DiskFull } else { Code::Denied };
    Failure::new(
        code,
        format!("a file cannot be moved to or from {FOLDER}: {error}"),
        "it is kept; check the disk and its free space",
    )
}

/// The database's space with the notices that a channel has yet to deliver, by the hashes of their texts.
fn space_of(channel: Channel) -> Space<[u8; 32], String> {
    match channel {
        Channel::Desktop => UNTOLD_BY_DESKTOP,
        Channel::Ntfy => UNTOLD_BY_NTFY,
    }
}

/// Tells of files that were set aside while no command waited: as news now, and by one notice.
pub fn tell(node: &Node, text: String) {
    for channel in [Channel::Desktop, Channel::Ntfy] {
        node.queue(space_of(channel).put(blake3::hash(text.as_bytes()).as_bytes(), &text));
    }
    news::warn(node, format!("{text}; see \0/storage"));
}

/// The texts that a channel has yet to deliver.
pub fn untold(node: &Snapshot, channel: Channel) -> Vec<String> {
    space_of(channel).scan(node.db(), &()).into_iter().map(|(_, text)| text).collect()
}

/// Notes that a channel has delivered one of them.
pub fn note_told(node: &Node, channel: Channel, text: &str) {
    node.queue(space_of(channel).delete(blake3::hash(text.as_bytes()).as_bytes()));
}

fn folders_of(home: &Path) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(home.join(FOLDER)).into_iter().flatten().flatten();
    entries
        .filter(|entry| entry.file_type().is_ok_and(|kind| kind.is_dir()))
        .map(|entry| entry.path())
        .collect()
}

/// All files that are set aside in a home. Blocks.
pub(crate) fn files_of(home: &Path) -> Vec<AsideFile> {
    folders_of(home).iter().flat_map(|folder| AsideFile::all_in(folder)).collect()
}

/// Those, and what people who have left the household have left behind in the first home.
fn files_for(home: &Path) -> Vec<AsideFile> {
    let mut files = files_of(home);

    let household = Household::of(home);
    if household.first_home() != home {
        let folders = folders_of(household.first_home());
        let left_behind = folders.iter().filter(|folder| folder.join(MARK_OF_PERSON).exists());
        files.extend(left_behind.flat_map(|folder| AsideFile::all_in(folder)));
    }
    files
}

/// Deletes the copies of purged photos in the given folders, because their first adders keep them. One that somebody has edited
/// stays. Returns the files of which no copy is left in any folder.
pub(crate) async fn delete_purged(
    handle: &Handle,
    folders_by_file: BTreeMap<BlobHash, Vec<String>>,
) -> Result<BTreeSet<BlobHash>, Failure> {
    let home = handle.with(|node| node.home.path().to_owned()).await?;

    let delete = move || -> io::Result<BTreeSet<BlobHash>> {
        let mut gone: BTreeSet<BlobHash> = folders_by_file.keys().copied().collect();
        for file in files_of(&home) {
            let Some(folders) = folders_by_file.get(&BlobHash(file.hash)) else { continue };

            if folders.iter().any(|folder| file.is_in(folder))
                && store::Aside::hash_of(&file.path)? == file.hash
            {
                file.delete(Permit::because(Reason::Chosen))?;
            } else {
                gone.remove(&BlobHash(file.hash));
            }
        }
        Ok(gone)
    };
    blocking(delete).await.map_err(failure)
}

fn belongs_in_store(node: &Snapshot, file: &AsideFile) -> bool {
    let blob = BlobHash(file.hash);
    let Some(album) = node.engine.album_showing(&blob) else { return false };

    // Adding a file to another album leaves it where it is, as with any folder.
    !node.engine.is_here(&blob) || file.is_in(album.name()) || node.purging.purger().is_called_back(&blob)
}

/// Moves the files that an album shows back into the store. If one fails, the others still go.
pub async fn take_back(handle: &Handle) -> Result<(), Failure> {
    let home = handle.with(|node| node.home.path().to_owned()).await?;
    let mut files = blocking(move || files_for(&home)).await;
    if files.is_empty() {
        return Ok(());
    }

    let choose = move |node: &Snapshot| {
        files.retain(|file| belongs_in_store(node, file));
        files
    };
    let mut result = Ok(());
    for file in handle.read_snapshot(choose).await? {
        let moved = move_to_store(handle, file).await;
        result = result.and(moved);
    }
    result
}

async fn move_to_store(handle: &Handle, file: AsideFile) -> Result<(), Failure> {
    let _pause = handle.with(|node| node.keep.pause()).await?.await;
    let _turn = handle.with(|node| node.purging.pause_setting_aside()).await?.await;
    if !copy_to_store(handle, file.clone()).await? {
        return Ok(());
    }

    let blob = BlobHash(file.hash);
    crate::purge::own_photos::forget(handle, blob).await?;

    // Looking and deleting are one turn of the node's loop, so that no purge comes in between.
    let delete = move |node: &mut Node| {
        let is_held = node.engine.album_showing(&blob).is_some() && node.handle.blobs.has(&blob.0);
        if is_held { file.delete(Permit::because(Reason::Proved)) } else { Ok(()) }
    };
    handle.with(delete).await?.map_err(failure)
}

/// Returns whether an album shows the file, and the store has a sound copy of it now.
pub(crate) async fn copy_to_store(handle: &Handle, file: AsideFile) -> Result<bool, Failure> {
    let blob = BlobHash(file.hash);
    let album = handle.with(move |node| node.engine.album_showing(&blob).map(crdt::Album::id)).await?;
    let Some(album) = album else { return Ok(false) };

    let aside = handle.blobs.aside();
    let is_stored = match blocking(move || aside.copy_to_store(&file)).await {
        // Another call has taken it back meanwhile.
        Err(error) if error.kind() == io::ErrorKind::NotFound => false,
        copied => copied.map_err(failure)?,
    };

    if is_stored {
        let note = move |node: &mut Node| {
            let now = node.now();
            node.engine.note_fetched(now, album, vec![blob]);
        };
        handle.with(note).await?;
    }
    Ok(is_stored)
}
