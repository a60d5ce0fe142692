//! Plays a history on real engines, and records each edit with what its author had seen.
//!
//! The engines run in [`World`], which simulates the clock, the network and the disks. Its random faults stay switched off.

use std::collections::BTreeSet;

use crdt::fact::{Fact, Role};
use crdt::id::{AlbumId, HeaderHash};
use crdt::note::{Field, Note};
use crdt::{Album, Draft, FactId};
use engine::{Config, Strategy as Replication};
use proptests::world::{PeerIndex, World, people};

use crate::history::{Action, Step};

/// How long peers may take to become equal, in simulated milliseconds. It allows three rounds of anti-entropy.
const HEAL_WITHIN_MS: u64 = 120_000;

/// A mistake that a test makes on purpose, to see that the properties find it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Bug {
    /// Peers rely on gossip alone, and never compare their albums.
    NoAntiEntropy,
    /// Of a photo that was added twice, a removal takes only the first entry.
    RemovesOneEntry,
    /// A typed caption is written as an import writes it, so that it loses without a word.
    CaptionCountsAsImported,
}

/// An edit that a peer has made.
pub(crate) struct Edit {
    pub author: PeerIndex,
    pub photo: String,
    pub kind: EditKind,
    /// The op (the signed record) that carries the edit.
    pub op: HeaderHash,
    /// The ops that the author had at that moment.
    pub seen: BTreeSet<HeaderHash>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum EditKind {
    /// Of an original, or of a filter's result.
    Add,
    Remove,
    Rate(u8),
    Caption(Option<&'static str>),
}

/// Peers that share one album, in which all of them may add and remove.
pub(crate) struct Group {
    pub world: World,
    pub album_id: AlbumId,
    /// All edits in the order in which they were made, also those that a crash has lost.
    pub edits: Vec<Edit>,
    bug: Option<Bug>,
}

impl Group {
    pub(crate) fn new(peers: &[Replication], bug: Option<Bug>) -> Group {
        let mut world = World::new(0);
        world.net.latency_ms = 10..=10;
        world.net.sync_ms = 5..=5;
        world.net.told_ms = 5..=5;

        for &strategy in peers {
            world.add_peer(Config { strategy, anti_entropy: true });
        }
        let album_id = world.shared_album(Role::Curator);
        let mut group = Group { world, album_id, edits: Vec::new(), bug };

        // Joining an album needs anti-entropy, so it is switched off only now.
        if bug == Some(Bug::NoAntiEntropy) {
            for peer in group.peers() {
                group.world.peers[peer].config.anti_entropy = false;
                group.act(peer, Action::Restart);
            }
            group.world.run(1_000);
        }
        group
    }

    pub(crate) fn peers(&self) -> std::ops::Range<PeerIndex> {
        0..self.world.peers.len()
    }

    /// A peer's copy of the album.
    pub(crate) fn album(&self, peer: PeerIndex) -> &Album {
        self.world.album(peer, self.album_id)
    }

    /// The ops that a peer has now.
    pub(crate) fn ops(&self, peer: PeerIndex) -> BTreeSet<HeaderHash> {
        self.album(peer).ops().map(|op| op.hash).collect()
    }

    /// The edits that a peer has now, in the order in which they were made.
    pub(crate) fn edits_at(&self, peer: PeerIndex) -> Vec<&Edit> {
        let ops = self.ops(peer);
        self.edits.iter().filter(|edit| ops.contains(&edit.op)).collect()
    }

    /// Whether the author was told that the edit is on its disk. Only then does the program reply to its user.
    pub(crate) fn is_acknowledged(&self, edit: &Edit) -> bool {
        self.world.peers[edit.author].acknowledged.contains(&(self.album_id, edit.op))
    }

    pub(crate) fn play(&mut self, step: &Step) {
        match step {
            Step::Peer(peer, action) => self.act(*peer, *action),
            Step::Wait(milliseconds) => self.world.run(*milliseconds),
            Step::Partition(peers) => self.world.partition(peers),
            Step::Heal => self.world.heal(),
        }
    }

    /// Ends all partitions, and gives the peers time to become equal.
    pub(crate) fn heal(&mut self) {
        self.world.heal();
        self.world.run_until(HEAL_WITHIN_MS, |world| world.is_settled(self.album_id));

        // Late messages are still on their way, and must not change anything.
        self.world.run(1_000);
    }

    fn act(&mut self, peer: PeerIndex, action: Action) {
        match action {
            Action::Add(photo) => self.add(peer, photo, people::image(photo)),
            Action::Remove(photo)
            | Action::Rate(photo, _)
            | Action::Filter(photo)
            | Action::Caption(photo, _)
                if self.entries(peer, photo).is_empty() => {}
            Action::Remove(photo) => {
                let mut removes = self.entries(peer, photo);
                if self.bug == Some(Bug::RemovesOneEntry) {
                    removes.truncate(1);
                }
                self.write(peer, photo, EditKind::Remove, Draft { facts: Vec::new(), removes });
            }
            Action::Rate(photo, stars) => {
                let file = people::blob(photo);
                let facts = vec![people::rating(file, stars)];
                let removes = self.album(peer).rating_ids(&self.world.peers[peer].user(), &file);
                self.write(peer, photo, EditKind::Rate(stars), Draft { facts, removes });
            }
            Action::Caption(photo, text) => {
                let note = Note::of_file(people::blob(photo), Field::Caption, text.map(str::to_owned), 0);
                let mut facts = vec![note.into()];
                if self.bug == Some(Bug::CaptionCountsAsImported) {
                    crdt::overruled::mark_as_imported(&mut facts, 0);
                }
                self.write(peer, photo, EditKind::Caption(text), Draft { facts, removes: Vec::new() });
            }
            Action::Filter(photo) => {
                let version = format!("{photo}-sepia");
                self.add(peer, &version, people::version(&version, people::blob(photo)));
            }
            Action::NextMessage(fault) => self.world.net.plan_fault(peer, fault),
            Action::Restart => {
                self.world.crash_after(peer, 0);
                self.world.start(peer);
            }
        }
    }

    /// The entries of a photo that a peer shows. Each add makes an entry of its own.
    fn entries(&self, peer: PeerIndex, photo: &str) -> Vec<FactId> {
        let entries = self.album(peer).images().filter(|entry| entry.image.name == photo);
        entries.map(|entry| entry.id).collect()
    }

    fn add(&mut self, peer: PeerIndex, photo: &str, fact: Fact) {
        self.world.add_bytes(peer, &fact);
        self.write(peer, photo, EditKind::Add, Draft { facts: vec![fact], removes: Vec::new() });
    }

    fn write(&mut self, author: PeerIndex, photo: &str, kind: EditKind, draft: Draft) {
        let seen = self.ops(author);
        self.world.edit(author, self.album_id, draft.facts, draft.removes).expect("every peer may edit");

        // After many concurrent edits the engine first writes empty ops that join them. The last op carries the edit.
        let op = self.album(author).ops().last().expect("an op was written").hash;
        self.edits.push(Edit { author, photo: photo.to_owned(), kind, op, seen });
    }
}
