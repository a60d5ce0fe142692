//! Sets aside the photos that this user first added and somebody else has purged, each with a sidecar. That happens as soon as the
//! purge is seen: the user can use them during the delay, and a vault still has those that were freed here. The photos that
//! `for_adders` names go the same way.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::time::{Duration, Instant};

use crate::space::Marks;
use crate::space::{IfUnreadable, Space};
use crdt::Album;
use crdt::fact::Image;
use crdt::id::{AlbumId, BlobHash, HeaderHash};
use crdt::purge::PurgedUnasked;
use decoder::explain::ExplainedError as _;
use engine::purge::Purger;
use messages::{Code, Failure};
use store::Db;
use terminal::human;

use crate::common::blocking;
use crate::keep::aside;
use crate::run::{Handle, Node, Snapshot};
use crate::storage::blobs::discard_if_damaged;

/// The database's space with a key for each file and purge for which a copy was set aside. So one that the user has deleted there
/// does not come back. The value is the name of its folder, or empty.
pub(crate) const SET_ASIDE: Space<(BlobHash, HeaderHash), String> =
    Space::plain("purged-set-aside", IfUnreadable::Absent);
/// The space with the purges of which the user was told that this computer lacks their photos.
pub(crate) const TOLD_OF_ABSENT: Marks<HeaderHash> =
    Space::marks("purged-absent", IfUnreadable::Means(|| ()));
/// A node that runs for so many milliseconds has had the time to deliver a notice.
const LASTING_RUN_MS: u64 = 10 * 60 * 1000;
/// After this time a round begins no further file, since the start of the node waits for one.
pub(super) const ROUND_MAX: Duration = Duration::from_secs(2);

/// A photo that has yet to be set aside.
#[derive(Clone, PartialEq)]
pub struct KeptPhoto {
    album: AlbumId,
    purged: PurgedUnasked,
    /// Whether its adder seems to have it, and only has not confirmed that yet. That is worth no notice.
    pub(super) is_precaution: bool,
}

pub(super) fn load(db: &Db, purger: &mut Purger) {
    for ((file, purge), _) in SET_ASIDE.scan(db, &()) {
        purger.note_set_aside(file, purge);
    }
}

/// Forgets durably that a file was set aside, so that the next purge does that again.
pub(crate) async fn forget(handle: &Handle, file: BlobHash) -> Result<(), Failure> {
    let forget_in_memory =
        move |node: &mut Node| (node.purging.purger.forget_set_aside(&file), node.db().clone());
    let (purges, db) = handle.with(forget_in_memory).await?;

    let writes = purges.into_iter().map(move |purge| SET_ASIDE.delete(&(file, purge)));

    blocking(move || db.commit_wait(writes.collect())).await.map_err(|error| error.failure())
}

impl KeptPhoto {
    pub(super) fn new(album: AlbumId, purged: &PurgedUnasked) -> Self {
        KeptPhoto { album, purged: purged.clone(), is_precaution: false }
    }

    /// All of the user's own, whether their files are here or not.
    pub fn own(node: &Snapshot) -> Vec<KeptPhoto> {
        let photos = node.purging.purger.to_set_aside(&node.engine);
        photos.map(|(album, purged)| KeptPhoto::new(album, purged)).collect()
    }

    pub fn file(&self) -> BlobHash {
        self.purged.image.hash
    }

    /// Sets it aside from the store, or from a temporary file that has its bytes.
    pub async fn set_aside(&self, handle: &Handle, source: Option<PathBuf>) -> Result<(), Failure> {
        let Some(folder) = copy_aside(handle, self.album, self.purged.image.clone(), source).await? else {
            return Ok(());
        };

        let (file, purge) = (self.file(), self.purged.purge);
        let adder = self.purged.adder;
        let note = move |node: &mut Node| {
            aside::note_adder(node, file, adder);
            node.purging.purger.note_set_aside(file, purge);
            node.purging.confirmations.are_applied = false;
            node.queue(SET_ASIDE.put(&(file, purge), &folder));
        };
        handle.with(note).await
    }
}

/// The name of the folder in which an album's purged photos are set aside.
pub(super) fn folder_of(album: &Album) -> String {
    format!("{}-purged", album.name())
}

/// The folder into which a photo was put. Its album may have got another name since. Blocks.
pub(super) fn noted_folder(node: &Snapshot, photo: &PurgedUnasked) -> Option<String> {
    SET_ASIDE.get(node.db(), &(photo.image.hash, photo.purge)).filter(|name| !name.is_empty())
}

/// Puts a photo and its sidecar into the album's folder of purged photos. Returns the folder, or `None` if the album is not here.
async fn copy_aside(
    handle: &Handle,
    album: AlbumId,
    image: Image,
    source: Option<PathBuf>,
) -> Result<Option<String>, Failure> {
    let (file, name) = (image.hash, image.name.clone());
    let describe = move |node: &Snapshot| {
        let album = node.engine.album(&album)?;
        let mut words = crate::images::album_words::album_words(node, album, &image);

        // The boxes are those of the upright picture, and a sidecar would need those of the stored one.
        words.people.iter_mut().for_each(|person| person.area = None);
        Some((folder_of(album), metadata::write_xmp(&words)))
    };
    let Some((folder, sidecar)) = handle.read_snapshot(describe).await? else { return Ok(None) };

    let blobs = handle.blobs.clone();
    let keep = move || {
        blobs.aside().keep(&file.0, source.as_deref(), &folder, &name, Some(&sidecar)).map(|()| folder)
    };
    blocking(keep).await.map(Some).map_err(aside::failure)
}

/// Reads a stored file, and gives it up if it is damaged or has vanished. Fails if the disk does not let it be read.
pub(super) async fn is_sound(handle: &Handle, file: BlobHash) -> Result<bool, Failure> {
    let blobs = handle.blobs.clone();
    let was_damaged = blocking(move || blobs.set_aside(&file.0)).await;
    if matches!(was_damaged, Ok(false)) {
        return Ok(true);
    }

    if discard_if_damaged(handle, file).await {
        return Ok(false);
    }
    Err(Failure::new(Code::Damaged, "it cannot be read, so no copy can be kept", "check the disk"))
}

/// Works for one round on the user's photos that are in the store, and on those `owed` to others. Returns whether it has set any aside.
pub(super) async fn set_aside_stored(handle: &Handle, owed: Vec<KeptPhoto>) -> Result<bool, Failure> {
    let is_any_owed = !owed.is_empty();
    let look = move |node: &mut Node| {
        let has_work = is_any_owed || node.purging.purger.to_set_aside(&node.engine).next().is_some();
        has_work.then(|| node.purging.setting_aside.clone())
    };
    let Some(turn) = handle.with(look).await? else { return Ok(false) };
    let _turn = turn.lock().await;

    let list = move |node: &Snapshot| {
        let (mut stored, absent): (Vec<_>, Vec<_>) =
            KeptPhoto::own(node).into_iter().partition(|photo| node.engine.is_here(&photo.file()));

        // Another round may have dealt with them while this one waited.
        let files: Vec<BlobHash> = owed.iter().map(KeptPhoto::file).collect();
        stored.extend(super::for_adders::owed_among(node, &files));
        (stored, absent)
    };
    let (stored, absent) = handle.read_snapshot(list).await?;
    handle.with(move |node| tell_of_absent(node, absent)).await?;

    let began = Instant::now();
    let mut done = Vec::new();
    let mut failure = None;
    for photo in stored {
        // Others delete their copies once this one is called kept. A bad one is among the absent in the next round.
        match is_sound(handle, photo.file()).await {
            Ok(true) => match photo.set_aside(handle, None).await {
                Ok(()) => done.push(photo),
                Err(error) => failure = Some(error),
            },
            Ok(false) => {
                handle.enqueue(|node| node.purging.wake.notify_one());
            }
            Err(error) => failure = Some(error),
        }
        if began.elapsed() >= ROUND_MAX {
            break;
        }
    }

    if done.is_empty() {
        return failure.map_or(Ok(false), Err);
    }

    done.retain(|photo| !photo.is_precaution);
    handle.with(move |node| tell_of(node, &done)).await?;
    Ok(true)
}

/// Tells the user that these photos have been set aside.
pub fn tell_of(node: &Node, photos: &[KeptPhoto]) {
    let me = node.user();
    let (own, others): (Vec<_>, Vec<_>) =
        photos.iter().cloned().partition(|photo| Some(photo.purged.adder) == me);

    for what in who_purged(node, &own) {
        aside::tell(node, format!("{what}; this computer has set them aside"));
    }

    let adders: BTreeSet<_> = others.iter().map(|photo| (photo.album, photo.purged.adder)).collect();
    for (id, adder) in adders {
        let album = node.engine.album(&id).map_or("an album", Album::name);
        let adder = node.name_of(&adder);
        let text = format!(
            "{adder} may have no copy of photos that they added to {album} and that were purged; this computer has set them aside, so that you can pass them on"
        );
        aside::tell(node, text);
    }
}

/// Tells of each purge once in a run, until somebody has watched or the run has lasted. Nobody hears the node of a single command.
fn tell_of_absent(node: &mut Node, mut photos: Vec<KeptPhoto>) {
    let (now, is_watched) = (node.now(), node.handle.has_watchers());
    let mut untold: BTreeSet<HeaderHash> = photos.iter().map(|photo| photo.purged.purge).collect();
    for purge in &untold {
        super::keepers::note_absence(node, *purge);
    }
    untold.retain(|purge| !TOLD_OF_ABSENT.has(node.db(), purge));

    let mut purges = BTreeSet::new();
    for purge in untold {
        if is_watched || !node.purging.absence_told_at.contains_key(&purge) {
            purges.insert(purge);
        }

        let told_at = *node.purging.absence_told_at.entry(purge).or_insert(now);
        if is_watched || now.saturating_sub(told_at) >= LASTING_RUN_MS {
            node.queue(TOLD_OF_ABSENT.mark(&purge));
            node.purging.absence_told_at.remove(&purge);
        }
    }
    photos.retain(|photo| purges.contains(&photo.purged.purge));

    for what in who_purged(node, &photos) {
        let text = format!(
            "{what}, and this computer lacks their originals; unless a vault has them, ask the member whose computer keeps them (\0/status), or have the purge cancelled while there is time (\0/purges)"
        );
        aside::tell(node, text);
    }
}

/// The beginning of a sentence for each album.
fn who_purged(node: &Node, photos: &[KeptPhoto]) -> Vec<String> {
    let mut users_by_album: BTreeMap<&str, BTreeSet<String>> = BTreeMap::new();
    for photo in photos {
        if let Some(album) = node.engine.album(&photo.album) {
            users_by_album.entry(album.name()).or_default().insert(node.name_of(&photo.purged.purged_by));
        }
    }

    let sentence = |(album, users): (&str, BTreeSet<String>)| {
        format!("{} purged photos that you added to {album}", human::list_names(&Vec::from_iter(users), 3))
    };
    users_by_album.into_iter().map(sentence).collect()
}
