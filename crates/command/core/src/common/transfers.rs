//! What is left to download and to send, in images and bytes, for `status` and `sync`; and the wait for one image that somebody
//! has opened.

use std::collections::VecDeque;

use messages::Progress;
use node::custody::Custody;
use node::keep;
use tokio::time::{Instant, sleep};

use crate::common::holders::{holders_hint, was_never_brought};
use crate::prelude::*;

pub const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// How long a command waits for an image of which nothing arrives. A chunk takes 7 s at 300 kbit/s.
pub const STALL_WAIT: Duration = Duration::from_secs(60);
/// How long it waits in a large album for a member who has the image to be found.
const SEARCH_WAIT: Duration = Duration::from_secs(10);
/// How long members have to say that they do not want a file.
const DECLINED_WAIT: Duration = Duration::from_millis(300);

/// Some images, and the bytes of them and their previews that have yet to travel.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
pub struct Amount {
    pub images: u64,
    pub bytes: u64,
}

impl Amount {
    fn add(&mut self, is_image: bool, bytes: u64) {
        self.images += u64::from(is_image);
        self.bytes = self.bytes.saturating_add(bytes);
    }

    /// `3 images, 8.1 MB`
    pub fn text(&self) -> String {
        format!("{}, {}", human::files(self.images), human::bytes(self.bytes))
    }
}

#[derive(Default)]
pub struct Transfers {
    /// What is not here.
    pub missing: Amount,
    /// As much of that as can come now.
    pub coming: Amount,
    /// Of this user's images in shared albums: what the members who are online lack for a whole copy.
    pub unsent: Amount,
    /// Whether the user has added images to a shared album since the node started.
    pub has_new_images: bool,
    /// Of each album, the newest of the files that are counted in `unsent`.
    pub unsent_files: BTreeMap<AlbumId, VecDeque<BlobHash>>,
}

impl Transfers {
    /// A file that several images have counts once.
    pub fn of<'a>(node: &Snapshot, albums: impl Iterator<Item = &'a Album>) -> Self {
        let (engine, me) = (&node.engine, node.user());
        let (mut transfers, mut counted) = (Self::default(), BTreeSet::new());
        let (albums, started_ms): (Vec<&Album>, _) = (albums.collect(), node::run::started_ms(node.now()));
        for blob in engine.missing(&albums) {
            transfers.missing.add(blob.is_original, blob.bytes);
            if blob.may_come {
                transfers.coming.add(blob.is_original, blob.bytes);
            }
        }
        let lacks_room = engine.lacks_room_for_any();
        for album in albums {
            let is_anybody_linked = !engine.standing(&album.id()).is_empty();
            let is_shared = is_anybody_linked || has_other_members(node, album);
            let has_new_images = is_shared
                && album.entry_refs().rev().any(|it| Some(it.user()) == me && it.outline().at >= started_ms);
            transfers.has_new_images |= has_new_images;
            let is_members = |device| {
                let user = node.known_devices.get(&device).map(|known| known.certificate.user());
                user.is_some_and(|user| album.lists(&user))
            };
            let custody = Custody::of(node, album);
            // A copy at a member who has gone is enough only as long as nobody else waits for it.
            let unsent_bytes = |blob, size| {
                if !is_anybody_linked && engine.copies(&blob).any(is_members) {
                    return 0;
                }

                let bytes = engine.bytes_only_here(&album.id(), &blob, size);
                if bytes > 0 && custody.is_sent_by_vault(&blob) { 0 } else { bytes }
            };
            // Members who have gone on fetch nothing that their album has purged. That matters only for an original.
            let awaits_previews = crate::common::holders::gone_on_from(node, album).is_none();
            let is_sending = is_anybody_linked || has_new_images;
            for entry in album.entry_refs().take_while(|_| is_sending || lacks_room) {
                let (image, is_sent_now) = (entry.outline(), is_sending && Some(entry.user()) == me);
                let preview = image.preview.map(|preview| (preview.hash, preview.size, false));
                for (blob, size, is_image) in [(image.file, image.size, true)].into_iter().chain(preview) {
                    if !engine.is_here(&blob) {
                        if keep::waits_for_disk(node, &blob) && counted.insert(blob) {
                            transfers.missing.add(is_image, size);
                        }
                    // An older program is not asked which previews it had before this node started.
                    } else if is_sent_now && (is_image || (awaits_previews && image.at >= started_ms)) {
                        let bytes = unsent_bytes(blob, size);
                        if bytes > 0 && counted.insert(blob) {
                            transfers.unsent.add(is_image, bytes);
                            transfers.note_unsent(album.id(), blob);
                        }
                    }
                }
            }
        }
        transfers
    }

    fn note_unsent(&mut self, album: AlbumId, file: BlobHash) {
        let files = self.unsent_files.entry(album).or_default();
        if files.len() == node::storage::declined::FILES_MAX {
            files.pop_front();
        }
        files.push_back(file);
    }
}

/// Whether all members who are online say that they do not want these unsent files. One who is slow to answer may want them.
pub async fn is_declined(node: &Handle, unsent_files: BTreeMap<AlbumId, VecDeque<BlobHash>>) -> bool {
    let has_unsent = !unsent_files.is_empty();
    let ask_all = async {
        for (album, files) in unsent_files {
            if !node::storage::declined::is_declined_by_all(node, album, &Vec::from(files)).await {
                return false;
            }
        }
        true
    };
    has_unsent && tokio::time::timeout(DECLINED_WAIT, ask_all).await.unwrap_or(false)
}

/// Whether a file is not here and is to come by itself, now or when the disk has room.
pub fn is_pending(node: &Snapshot, blob: &BlobHash) -> bool {
    !node.engine.is_here(blob) && (!node.engine.is_left_out(blob) || keep::waits_for_disk(node, blob))
}

/// Whether a file is here, or it is worth waiting for it.
pub fn is_within_reach(node: &Snapshot, blob: &BlobHash) -> bool {
    node.engine.is_here(blob) || node.engine.may_come(blob) || keep::is_holder_near(node, blob)
}

/// The failure for an image that is not here. It says who has it.
pub fn not_here(node: &Snapshot, blob: &BlobHash, name: &str) -> Failure {
    let message = match node.engine.is_left_out(blob) {
        _ if was_never_brought(node, blob) => format!("{name} is only an entry: nobody has brought its file"),
        true => format!("the original of {name} is not on this computer"),
        false => format!("{name} is not downloaded yet"),
    };
    Failure::new(Code::NotFound, message, holders_hint(node, blob))
}

/// Has a file downloaded before all others, if it is not here.
pub fn hurry(node: &Handle, blob: BlobHash) {
    node.enqueue(move |node| {
        if !node.engine.is_here(&blob) {
            let now = node.now();
            node.engine.hurry(now, blob);
        }
    });
}

/// As [`download`], for one file. Errors: `not_found` if it does not come.
pub async fn require(
    node: &Handle,
    blob: BlobHash,
    name: &str,
    progress_sender: &ProgressSender,
) -> Result<()> {
    download(node, vec![blob], name, progress_sender).await?;
    let name = name.to_owned();
    node.with(move |node| if node.engine.is_here(&blob) { Ok(()) } else { Err(not_here(node, &blob, &name)) })
        .await?
}

/// As [`hurry`], and waits until the files are here or cannot come now. They then stay for a while, even if they are not kept.
/// Returns what [`keep::borrow`] does.
pub async fn download(
    node: &Handle,
    blobs: Vec<BlobHash>,
    name: &str,
    progress_sender: &ProgressSender,
) -> Result<bool> {
    node.features.copy_places_loaded().await?;
    let has_room = Box::pin(keep::borrow(node, blobs.clone())).await?;
    let (began, mut last_change) = (Instant::now(), None);
    // The missing bytes, if any of them may come.
    let read = move |node: &mut Node| {
        let now = node.now();
        blobs.iter().for_each(|blob| node.engine.use_blob(now, *blob));
        let engine = &node.engine;
        let expected =
            blobs.iter().filter(|blob| !engine.is_here(blob)).filter(|blob| is_expected(node, blob, began));
        expected.map(|blob| engine.missing_bytes(blob)).reduce(u64::saturating_add)
    };
    let mut total = 0;
    while let Some(missing) = node.with(read.clone()).await? {
        total = total.max(missing);
        last_change.take_if(|(bytes, _)| *bytes != missing);
        let (_, changed_at) = last_change.get_or_insert((missing, Instant::now()));
        if changed_at.elapsed() > STALL_WAIT || progress_sender.is_closed() {
            break;
        }
        let _ = progress_sender.try_send(Progress::new(
            format!("downloading {name}"),
            total - missing,
            total,
            "bytes",
        ));
        sleep(POLL_INTERVAL).await;
    }
    Ok(has_room)
}

/// Whether a file that was asked for at `began` may still come.
pub fn is_expected(node: &Node, blob: &BlobHash, began: Instant) -> bool {
    let engine = &node.engine;
    let names_it = |id: AlbumId| engine.album(&id).is_some_and(|album| album.names_blob(blob));
    let is_searched = engine.large_albums().any(names_it) && engine.linked().next().is_some();
    let is_dialled = keep::is_starting(node) && keep::is_holder_near(node, blob);
    engine.may_come(blob) || is_dialled || (is_searched && began.elapsed() < SEARCH_WAIT)
}

/// Lets files that were downloaded for one use be freed at once.
pub fn end_use(node: &Handle, blobs: Vec<BlobHash>) {
    node.enqueue(move |node| blobs.iter().for_each(|blob| node.engine.end_use(blob)));
}

pub fn has_other_members(node: &Snapshot, album: &Album) -> bool {
    album.members().any(|member| member.is_listed() && Some(member.user) != node.user())
}
