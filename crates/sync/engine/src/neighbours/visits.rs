//! Looks for files that no neighbour has. When a large album lacks blobs and none arrive, this device *visits* another one that is
//! online: it keeps a link for as long as that one has something to give. The image's author is tried first.
//!
//! One visit at a time, and ever more seldom, is enough: all members who lack the file look, and the first to find it passes it on.

use crdt::id::{AlbumId, BlobHash, PublicKey};
use rand::Rng as _;
use rand::seq::IteratorRandom as _;

use crate::Engine;
use crate::limits::{VISIT_CHECK_MS, VISIT_CHECK_MS_PER_DEVICE, VISIT_DIAL_MS, VISIT_SKIPS_MAX};
use crate::wire::{MarkKind, short};

#[derive(Default, Clone)]
pub(super) struct Visits {
    /// The device that is visited, and since when it is wanted.
    pub(super) current: Option<(PublicKey, u64)>,
    /// When to look next whether blobs have stopped arriving.
    check_at: u64,
    /// Number of fetches that had succeeded at the last look, and of the album's wanted blobs.
    seen: Option<(u64, usize)>,
    /// Visits since something arrived or was added.
    in_vain: u32,
    /// Looks to let pass before the next visit.
    skips_left: u32,
    /// A blob for which somebody waits.
    pub(super) opened: Option<BlobHash>,
}

impl Engine {
    /// Ends or begins a visit, if that is due.
    pub(super) fn plan_visit(&mut self, now: u64, id: AlbumId) {
        let Some(circle) = self.neighbours.circles.get_mut(&id) else { return };
        let (visits, presence, transfer) = (&mut circle.visits, &circle.presence, &self.transfer);
        let opened = visits.opened.take().filter(|blob| !transfer.is_here(blob) && !transfer.may_come(blob));
        if let Some((device, since)) = visits.current {
            let goes_on = match self.links.user(&device) {
                Some(_) => transfer.may_get_from(&device, &id) && transfer.paused_until <= now,
                None => now < since + VISIT_DIAL_MS && !self.neighbours.rests.is_resting(now, &device),
            };
            if goes_on && opened.is_none() {
                return;
            }
            visits.current = None;
        }
        let blob = match opened {
            Some(blob) => {
                visits.in_vain = 0;
                blob
            }
            None if now < visits.check_at => return,
            None => {
                // With this pause an author gets a visit every few seconds, however many wait for the same file.
                let spread = VISIT_CHECK_MS_PER_DEVICE * presence.of_kind(MarkKind::Online).count() as u64;
                visits.check_at = now + VISIT_CHECK_MS + self.rng.gen_range(0..=spread);
                let wanted = transfer.wanted_blobs_of(id);
                let seen = Some((transfer.successes, wanted.len()));
                if std::mem::replace(&mut visits.seen, seen) != seen {
                    (visits.in_vain, visits.skips_left) = (0, 0);
                    return;
                }
                if visits.skips_left > 0 || transfer.paused_until > now {
                    visits.skips_left = visits.skips_left.saturating_sub(1);
                    return;
                }
                let Some(blob) = wanted.into_iter().choose(&mut self.rng) else { return };
                blob
            }
        };
        let images = self.albums.get(&id).map(|replica| replica.album.images_of_blob(&blob));
        let author = images.unwrap_or_default().first().map(|view| short(&view.user.0));
        let unlinked = circle.devices.iter().filter(|device| self.links.user(device).is_none());
        let online =
            unlinked.filter_map(|device| Some((*device, presence.of_device(MarkKind::Online, device)?)));
        let (authors, others): (Vec<_>, Vec<_>) = online.partition(|(_, mark)| Some(mark.other) == author);
        let choice = if visits.in_vain.is_multiple_of(2) && !authors.is_empty() { authors } else { others };
        visits.current = choice.into_iter().choose(&mut self.rng).map(|(device, _)| (device, now));
        visits.skips_left = (1 << visits.in_vain.min(VISIT_SKIPS_MAX.ilog2())) - 1;
        visits.in_vain += 1;
    }
}
