//! Loses gossip on purpose, so that a demo can show how anti-entropy finds what was missed. Requests and their answers are never
//! lost: like a connection, they either arrive or fail.

use std::collections::BTreeMap;

use crdt::id::{AlbumId, Digest, PublicKey};
use rand::Rng as _;

use crate::Engine;

/// Nothing is lost by default.
#[derive(Default)]
pub(crate) struct Loss {
    percent: u8,
    /// For each album and peer whose last message was lost: the hash of the heads that it told.
    lost_heads: BTreeMap<(AlbumId, PublicKey), Digest>,
}

impl Engine {
    /// From now on this share of the gossip that arrives is dropped.
    pub fn lose_gossip(&mut self, percent: u8) {
        self.loss.percent = percent.min(100);
    }

    /// The [`crdt::Album::heads_root`] of each peer whose last message about an album was lost. This device cannot know that it lacks
    /// their ops until the next message or round.
    pub fn lost_heads(&self, album: AlbumId) -> impl Iterator<Item = Digest> + '_ {
        self.loss.lost_heads.iter().filter(move |((id, _), _)| *id == album).map(|(_, heads)| *heads)
    }

    /// Forgets what was lost, and compares all albums with their linked members.
    pub fn repair_losses(&mut self, now: u64) {
        self.loss.lost_heads.clear();
        for album in self.albums.keys().copied().collect::<Vec<_>>() {
            self.compare(now, album);
        }
    }

    /// Decides whether a message that has arrived is lost.
    pub(crate) fn loses(&mut self, album: AlbumId, from: PublicKey, heads: Digest) -> bool {
        // Without loss no random number is drawn, so a simulation's seed keeps its meaning.
        let is_lost = self.loss.percent > 0 && self.rng.gen_ratio(self.loss.percent.into(), 100);
        if is_lost {
            self.loss.lost_heads.insert((album, from), heads);
        } else {
            self.loss.lost_heads.remove(&(album, from));
        }
        is_lost
    }
}
