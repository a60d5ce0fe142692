//! The node's part in the news about members: it stores what the engine returns, and carries ops about members to linked peers and
//! through a central server. The engine decides which ops these are, and what follows from them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crdt::id::{AlbumId, Digest};
use crdt::member_ops::MemberOp;
use engine::{NewsRecord, NewsToStore};

use super::{Input, PeerIndex, World};

/// What a peer has on its disk.
pub type StoredNews = BTreeMap<(AlbumId, Digest), NewsRecord>;

/// The ops that a central server has, by their ids.
pub type Central = BTreeMap<Digest, Arc<MemberOp>>;

/// The log files of vaults. Each has its album, the peers for which it is encrypted, and all ops that its writer had.
pub type Vaults = Vec<(AlbumId, Vec<PeerIndex>, Vec<String>)>;

/// What the peers have told each other. A world without it carries no such news, like programs before 0.1.3.
#[derive(Default)]
pub struct Telling {
    /// By sender and link: the ops that were sent, and not turned down.
    told: BTreeMap<(PeerIndex, u64), BTreeSet<Digest>>,
    /// By sender and link: how many messages have no answer yet.
    unanswered: BTreeMap<(PeerIndex, u64), usize>,
}

impl World {
    /// A peer gives the central the ops about an album's members, and takes those that the central has.
    pub fn visit_central(&mut self, at: PeerIndex, album: AlbumId, central: &mut Central) {
        let stored: Vec<_> = central.values().cloned().collect();
        self.with_engine(at, |engine, now| engine.take_member_ops(now, &stored));

        let engine = self.engine(at);
        let own = engine.member_ops(&album, &engine.member_ops_for_central(&album));
        central.extend(own.into_iter().map(|op| (op.id, op)));
    }

    /// A peer reads the log files that it can decrypt. Unless it is shut out, it then writes one for those whom it lets read.
    pub fn visit_vault(&mut self, at: PeerIndex, album: AlbumId, vaults: &mut Vaults) {
        for (_, _, ops) in vaults.iter().filter(|(of, readers, _)| *of == album && readers.contains(&at)) {
            self.with_engine(at, |engine, now| engine.receive_without_peer(now, album, ops.clone()));
        }
        self.run(100);

        let (writer, engine) = (&self.peers[at], self.engine(at));
        if writer.lets_read(&album, writer) && !engine.is_excluded_from(album) {
            let readers = (0..self.peers.len()).filter(|it| writer.lets_read(&album, &self.peers[*it]));
            let ops = self.album(at, album).ops().map(|op| op.bytes().to_owned());
            vaults.push((album, readers.collect(), ops.collect()));
        }
    }

    pub(super) fn store_news(&mut self, at: PeerIndex, news: Vec<NewsToStore>) {
        let peer = &mut self.peers[at];
        for change in news {
            match change.record {
                Some(record) => peer.stored_news.insert((change.album, change.key), record),
                None => peer.stored_news.remove(&(change.album, change.key)),
            };
        }
    }

    /// Called when a peer's members may have changed.
    pub(super) fn follow_news(&mut self, at: PeerIndex) {
        if self.telling.is_none() {
            return;
        }

        let now = self.now + self.peers[at].base;
        let revoked = self.peers[at].access.revoked.clone();
        self.peers[at].engine.as_mut().expect("that peer runs").set_revoked_devices(now, revoked);

        for other in 0..self.peers.len() {
            self.tell_news(at, other);
        }
    }

    /// Sends a linked peer what it has not been told. The caller carries out the engine's actions.
    pub(super) fn tell_news(&mut self, from: PeerIndex, to: PeerIndex) {
        let (Some(link), Some(telling)) = (self.net.link(from, to), &mut self.telling) else { return };
        let (peer, user) = (self.peers[to].key(), self.peers[to].user());
        let now = self.now + self.peers[from].base;
        let Some(engine) = self.peers[from].engine.as_mut() else { return };

        let told = telling.told.entry((from, link)).or_default();
        let mut ops = Vec::new();
        for album in engine.all_albums().map(crdt::Album::id) {
            let mut ids = engine.member_ops_for_peer(&album, &peer, &user);
            ids.retain(|id, _| told.insert(*id));
            ops.extend(engine.member_ops(&album, &ids));
        }

        let unanswered = telling.unanswered.entry((from, link)).or_default();
        if !ops.is_empty() {
            *unanswered += 1;
            let time = self.now + self.net.latency(&mut self.rng);
            self.schedule(time, Input::News { to, from, link, ops });
        } else if *unanswered == 0 {
            engine.note_told_of_own_removals(now, peer);
        }
    }

    pub(super) fn on_news(&mut self, to: PeerIndex, from: PeerIndex, link: u64, ops: &[Arc<MemberOp>]) {
        let are_kept = self.with_engine(to, |engine, now| engine.take_member_ops(now, ops));
        let Some(telling) = &mut self.telling else { return };

        // What was turned down is told again when the peer next asks for something.
        let told = telling.told.entry((from, link)).or_default();
        for (op, _) in ops.iter().zip(are_kept).filter(|(_, is_kept)| !is_kept) {
            told.remove(&op.id);
        }

        let unanswered = telling.unanswered.entry((from, link)).or_default();
        *unanswered -= 1;
        if *unanswered == 0 {
            let peer = self.peers[to].key();
            self.with_engine(from, |engine, now| engine.note_told_of_own_removals(now, peer));
            self.feed(from, engine::Event::Tick);
        }
    }
}
