//! Finds out which images of this machine the linked members of an album have, for commands that wait until they do.
//!
//! That a file was sent says little: it may lie in a buffer, or find a full disk. So a task for each member's device asks it
//! by `have` requests, until it has all or the [`Delivery`] is dropped. It leaves out what the
//! device has told by itself.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use crdt::ImageView;
use crdt::id::{AlbumId, BlobHash, Digest, PublicKey};
use engine::limits::HAVE_MAX;
use engine::wire::{Answer, Call, decode_answer, decode_declined, encode_call};
use messages::Failure;
use net::Net;
use tokio::sync::watch;
use tokio_util::task::AbortOnDropHandle;

use crate::run::{Handle, Node, Snapshot, started_ms};

/// Shortest pause between two rounds of questions to a device.
const PAUSE_MIN: Duration = Duration::from_millis(50);
/// Longest pause, for each blob that the device lacks. A question has 67 bytes a blob, so this allows 1.3 kB/s.
const PAUSE_PER_BLOB: Duration = Duration::from_millis(50);
/// Below that limit, a pause is this many times as long as the round before it.
const PAUSE_PER_ROUND: u32 = 10;

/// Chooses the images to ask about.
pub type ImageFilter = fn(&Snapshot, &ImageView) -> bool;

/// Whether this home's user has added the image since the node started.
pub fn is_new(node: &Snapshot, view: &ImageView) -> bool {
    view.image.at >= started_ms(node.now()) && Some(view.user) == node.user()
}

/// An image whose original is here.
#[derive(PartialEq)]
struct Image {
    /// The original, and the preview if it is here, with their sizes.
    blobs: Vec<(BlobHash, u64)>,
    is_new: bool,
}

/// What a device lacked in its last answers.
struct Answers {
    asked_about: Arc<[Image]>,
    /// Positions in `asked_about`, in order.
    lacking: Vec<usize>,
    /// How many of these the device means to fetch, and their bytes. It may keep only previews.
    awaited_count: u64,
    lacking_bytes: u64,
}

/// A linked device of a member.
struct Device {
    user: String,
    answers: watch::Receiver<Option<Answers>>,
    _task: AbortOnDropHandle<()>,
}

/// How far a member's device is.
pub struct Arrived {
    /// The member's name.
    pub user: String,
    /// Number of images that it has.
    pub images: u64,
    /// Number of images that it was asked about.
    pub of: u64,
    /// Bytes of the files that it lacks.
    pub missing_bytes: u64,
}

/// Follows the images of one album on their way to its members.
pub struct Delivery {
    node: Handle,
    album: AlbumId,
    filter: ImageFilter,
    images: watch::Sender<Arc<[Image]>>,
    /// The album's digest and the engine's missing blobs when `images` was read. While they stay, so does the list.
    read_at: Option<(Digest, (u64, u64))>,
    devices: BTreeMap<PublicKey, Device>,
    /// Positions in `images` of those whose chunks are all at linked devices, by what these have told.
    spread: BTreeSet<usize>,
}

impl Delivery {
    /// Nobody is asked before the first [`Delivery::update`].
    pub fn new(node: &Handle, album: AlbumId, filter: ImageFilter) -> Self {
        let images = watch::Sender::new(Arc::from([]));
        Self {
            node: node.clone(),
            album,
            filter,
            images,
            read_at: None,
            devices: BTreeMap::new(),
            spread: BTreeSet::new(),
        }
    }

    /// Takes in which images are here and which members are linked now.
    pub async fn update(&mut self) -> Result<(), Failure> {
        let (album, filter, read_at) = (self.album, self.filter, self.read_at);
        let read = move |node: &Snapshot| {
            let now_at = node.engine.album(&album).map(|album| (album.heads_root(), node.engine.pending()));
            let images = (now_at != read_at).then(|| images_here(node, album, filter));
            (now_at, images, linked_members(node, album))
        };
        let (read_at, images, linked) = self.node.read_snapshot(read).await?;
        let net = self.node.with(|node| node.net.clone()).await?;
        self.read_at = read_at;
        if let Some(images) = images.filter(|images| *images != *self.images.borrow()) {
            self.images.send_replace(images);
        }
        let images = self.images.borrow().clone();
        let find_spread = move |node: &Snapshot| {
            let is_spread = |(blob, size): &(BlobHash, u64)| {
                !node.engine.held_elsewhere(blob) && node.engine.bytes_only_here(&album, blob, *size) == 0
            };
            (0..images.len()).filter(|position| is_spread(&images[*position].blobs[0])).collect()
        };
        self.spread = self.node.read_snapshot(find_spread).await?;
        self.devices.retain(|peer, _| linked.contains_key(peer));
        let Some(net) = net else { return Ok(()) };
        for (peer, user) in linked {
            self.devices.entry(peer).or_insert_with(|| {
                let (sender, answers) = watch::channel(None);
                let asker = Asker { node: self.node.clone(), net: net.clone(), peer, album };
                let task = platform::tasks::spawn(asker.follow(self.images.subscribe(), sender));
                Device { user, answers, _task: AbortOnDropHandle::new(task) }
            });
        }
        Ok(())
    }

    /// Whether any member's device is linked.
    pub fn is_anybody_linked(&self) -> bool {
        !self.devices.is_empty()
    }

    /// The members with a linked device that has not confirmed all images.
    pub fn awaited(&self) -> BTreeSet<String> {
        let images = self.images.borrow();
        let has_all =
            |answers: &Answers| Arc::ptr_eq(&answers.asked_about, &images) && answers.awaited_count == 0;
        let is_awaited =
            |device: &&Device| !images.is_empty() && !device.answers.borrow().as_ref().is_some_and(has_all);
        self.devices.values().filter(is_awaited).map(|device| device.user.clone()).collect()
    }

    /// The linked devices that have said that they lack images.
    pub fn behind(&self) -> Vec<Arrived> {
        let arrived = |device: &Device| {
            let answers = device.answers.borrow();
            let answers = answers.as_ref().filter(|answers| answers.awaited_count > 0)?;
            let of = answers.asked_about.len() as u64;
            let images = of - answers.awaited_count;
            Some(Arrived { user: device.user.clone(), images, of, missing_bytes: answers.lacking_bytes })
        };
        let mut behind: Vec<_> = self.devices.values().filter_map(arrived).collect();
        behind.sort_by(|a, b| a.user.cmp(&b.user));
        behind
    }

    /// Number of images that the linked devices have not confirmed, whole or in parts. Those that are not new count only once all have answered, as they
    /// have usually reached somebody long ago.
    pub fn unconfirmed(&self) -> u64 {
        let images = self.images.borrow();
        let answers: Vec<_> = self.devices.values().map(|device| device.answers.borrow()).collect();
        let answers = answers.iter().filter_map(|answers| answers.as_ref());
        let answers: Vec<_> = answers.filter(|answers| Arc::ptr_eq(&answers.asked_about, &images)).collect();
        let have_all_answered = !answers.is_empty() && answers.len() == self.devices.len();
        let is_unconfirmed = |(position, image): &(usize, &Image)| {
            (image.is_new || have_all_answered)
                && !self.spread.contains(position)
                && answers.iter().all(|answers| answers.lacking.binary_search(position).is_ok())
        };
        images.iter().enumerate().filter(is_unconfirmed).count() as u64
    }
}

fn images_here(node: &Snapshot, album: AlbumId, filter: ImageFilter) -> Arc<[Image]> {
    let Some(album) = node.engine.album(&album) else { return Arc::from([]) };
    let names = crdt::ShownNames::of(album);
    let views = album
        .entry_refs()
        .filter(|entry| node.engine.is_here(&entry.file()))
        .filter_map(|entry| names.view(entry));
    let image = |view: ImageView| {
        let preview = view.image.preview.filter(|preview| node.engine.is_here(&preview.hash));
        let blobs =
            [(view.image.hash, view.image.size)].into_iter().chain(preview.map(|it| (it.hash, it.size)));
        Image { blobs: blobs.collect(), is_new: is_new(node, &view) }
    };
    views.filter(|view| filter(node, view)).map(image).collect()
}

/// The linked devices of an album's members, with their users' names.
fn linked_members(node: &Snapshot, album: AlbumId) -> BTreeMap<PublicKey, String> {
    let members: BTreeMap<_, _> = node.engine.standing(&album).into_iter().collect();
    let linked = node.engine.linked().filter(|(peer, _)| members.contains_key(peer));
    linked.map(|(peer, user)| (peer, node.name_of(&user))).collect()
}

/// Asks one device.
struct Asker {
    node: Handle,
    net: Net,
    peer: PublicKey,
    album: AlbumId,
}

impl Asker {
    /// Asks about the blobs that the device has not confirmed, again and again, and reports after each round.
    async fn follow(self, mut images: watch::Receiver<Arc<[Image]>>, report: watch::Sender<Option<Answers>>) {
        let mut confirmed = BTreeSet::new();
        loop {
            let (asked_about, start) = (images.borrow_and_update().clone(), Instant::now());
            let blobs = asked_about.iter().flat_map(|image| &image.blobs).map(|(blob, _)| *blob);
            let open: Vec<_> = blobs.filter(|blob| !confirmed.contains(blob)).collect();
            let (peer, album) = (self.peer, self.album);
            let sort = move |node: &Snapshot| {
                let is_told = |blob: &BlobHash| node.engine.has_confirmed(&peer, &album, blob);
                let is_answered = !node.engine.awaits_stock(&peer, &album);
                is_answered.then(|| open.into_iter().partition::<Vec<_>, _>(is_told))
            };
            let Ok(sorted) = self.node.read_snapshot(sort).await else { return };
            let Some((told, open)) = sorted else {
                tokio::time::sleep(PAUSE_MIN).await;
                continue;
            };
            confirmed.extend(told);
            let mut declined = BTreeSet::new();
            let mut held = Vec::new();
            for blobs in open.chunks(HAVE_MAX) {
                // A device that refuses has confirmed nothing.
                let Some((are_held, are_declined)) = self.ask(blobs).await else { break };
                let those = |flags: Vec<bool>| blobs.iter().zip(flags).filter(|it| it.1).map(|it| *it.0);
                held.extend(those(are_held));
                declined.extend(those(are_declined));
            }
            confirmed.extend(&held);
            if self.count_as_copies(held).await.is_err() {
                return;
            }
            let (mut lacking, mut awaited_count, mut lacking_bytes, mut lacking_blobs) =
                (Vec::new(), 0, 0u64, 0);
            for (position, image) in asked_about.iter().enumerate() {
                let blobs_before = lacking_blobs;
                for (blob, size) in image.blobs.iter().filter(|(blob, _)| !confirmed.contains(blob)) {
                    lacking.push(position);
                    if !declined.contains(blob) {
                        lacking_bytes = lacking_bytes.saturating_add(*size);
                        lacking_blobs += 1;
                    }
                }
                awaited_count += u64::from(lacking_blobs > blobs_before);
            }
            lacking.dedup();
            report.send_replace(Some(Answers { asked_about, lacking, awaited_count, lacking_bytes }));
            if lacking_blobs > 0 {
                let pause = (start.elapsed() * PAUSE_PER_ROUND).min(PAUSE_PER_BLOB * lacking_blobs);
                tokio::time::sleep(pause.max(PAUSE_MIN)).await;
            } else if images.changed().await.is_err() {
                return;
            }
        }
    }

    /// Gives the engine the device's receipts. The device would tell them by itself, but up to [`engine::limits::TELL_MS`] later, and
    /// a command that follows the waiting one would then count too few copies.
    async fn count_as_copies(&self, blobs: Vec<BlobHash>) -> Result<(), Failure> {
        if blobs.is_empty() {
            return Ok(());
        }

        let peer = self.peer;
        let album = self.album;
        let note = move |node: &mut Node| {
            let now = node.now();
            node.engine.note_confirmed(now, peer, album, &blobs);
            node.carry_out();
        };
        self.node.with(note).await
    }

    /// For each blob, whether the device holds it, and whether it does not mean to fetch it.
    async fn ask(&self, blobs: &[BlobHash]) -> Option<(Vec<bool>, Vec<bool>)> {
        let question = encode_call(&Call::Have { album: self.album, blobs: blobs.to_vec() });
        let question_bytes = question.len();
        let frame = super::ask_for_frame(&self.net, self.peer, question).await?;
        self.node.blob_traffic.asked(self.peer, self.album, question_bytes, frame.len());
        let Ok(Answer::Have(answers)) = decode_answer(&frame) else { return None };
        Some((answers, decode_declined(&frame)))
    }
}
