//! An album's own order (`crdt::order`), kept with its timeline. A file that lies beneath a photo stands where that does.

use std::collections::HashMap;
use std::sync::{Arc, OnceLock};

use crdt::Album;
use crdt::id::BlobHash;
use crdt::order::{ByDate, Order, Pen, Section};
use parking_lot::Mutex;

use crate::run::{Snapshot, clock_ms};
use crate::stacks::Stacks;

pub struct AlbumOrder {
    order: Order,
    stacks: Arc<Stacks>,
    /// A move needs none of these, so they are found when a list first asks.
    places: OnceLock<HashMap<BlobHash, u32>>,
}

impl std::ops::Deref for AlbumOrder {
    type Target = Order;

    fn deref(&self) -> &Order {
        &self.order
    }
}

/// What a timeline keeps of the order.
#[derive(Default)]
pub(super) struct KeptOrder {
    by_date: OnceLock<ByDate>,
    last: Mutex<Option<Arc<AlbumOrder>>>,
}

impl AlbumOrder {
    /// In an album that nobody has arranged, the oldest photo comes first.
    pub fn of(node: &Snapshot, album: &Album) -> Arc<Self> {
        let timeline = super::current(node, album);
        let kept = &timeline.order;
        let last = kept.last.lock().clone();
        if let Some(last) = last.as_ref().filter(|last| last.is_current(album)) {
            return last.clone();
        }

        let followed = last.and_then(|last| {
            let mut order = last.order.clone();
            order.follow_moves(album).then_some(order)
        });
        let order = followed.unwrap_or_else(|| {
            Order::of(album, kept.by_date.get_or_init(|| ByDate::of(album, timeline.tops())))
        });

        let order = Arc::new(AlbumOrder { order, stacks: timeline.stacks.clone(), places: OnceLock::new() });
        *kept.last.lock() = Some(order.clone());
        order
    }

    /// `None` unless the album has a chapter or a moved photo. For most albums this costs nothing.
    pub fn if_arranged(node: &Snapshot, album: &Album) -> Option<Arc<Self>> {
        album.may_be_arranged().then(|| Self::of(node, album)).filter(|order| order.is_arranged())
    }

    /// The file that stands for this one in the order.
    pub fn top_of(&self, file: BlobHash) -> BlobHash {
        self.stacks.top_above(&file).unwrap_or(file)
    }

    /// The place of a file's photo. A file that is not in the album comes after all.
    pub fn place_of(&self, file: BlobHash) -> usize {
        let places =
            self.places.get_or_init(|| self.photos().iter().map(|photo| photo.file).zip(0..).collect());
        places.get(&self.top_of(file)).map_or(self.photos().len(), |place| *place as usize)
    }

    /// The headings of a list of these files.
    pub fn sections(&self, files: impl IntoIterator<Item = BlobHash>) -> Vec<Section> {
        self.sections_of(files.into_iter().map(|file| self.place_of(file)))
    }
}

/// What one command of this device moves photos and chapters with.
pub fn new_pen(node: &Snapshot) -> Pen {
    let device = node.device().unwrap_or(crdt::id::PublicKey([0; 32]));
    Pen { device, random: crate::random_bytes(), at: clock_ms() }
}
