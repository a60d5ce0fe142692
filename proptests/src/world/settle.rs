//! Waits until a world is quiet, and checks that all who must have the same album then do.

use crdt::fact::Role;
use crdt::id::{AlbumId, BlobHash};

use super::{PeerIndex, World};

/// How long members may take to become equal, in milliseconds: three rounds of anti-entropy of the longest kind.
const SETTLE_WITHIN_MS: u64 = 120_000;

impl World {
    /// The peer that is asked who the members are. This is a device of the owner, if one runs. Otherwise it is the peer that most
    /// others take for a member. A peer that was removed or revoked may not know it yet, so its own opinion does not count.
    pub fn reference(&self, album: AlbumId) -> Option<PeerIndex> {
        let runs = |at: &PeerIndex| {
            let peer = &self.peers[*at];
            peer.is_honest() && peer.engine.as_ref().is_some_and(|engine| engine.album(&album).is_some())
        };
        let running: Vec<PeerIndex> = (0..self.peers.len()).filter(runs).collect();
        let is_revoked = |at: PeerIndex| {
            let device = (self.peers[at].user, self.peers[at].key());
            running.iter().any(|by| self.peers[*by].access.revoked.contains(&device))
        };
        let trust = |at: PeerIndex| {
            let user = self.peers[at].user;
            let reads = |by: &&PeerIndex| self.album(**by, album).role_of(&user) > Role::None;
            let owns = self.album(at, album).owner() == Some(user);
            (owns, running.iter().filter(reads).count())
        };
        let reads = |at: &PeerIndex| self.album(*at, album).role_of(&self.peers[*at].user) > Role::None;
        let known = running.iter().copied().filter(|at| reads(at) && !is_revoked(*at));
        known.max_by_key(|at| (trust(*at), std::cmp::Reverse(*at)))
    }

    /// The honest peers that run, have opened the album and may read it, as peer `of` sees it. A paused member gets nothing until the
    /// owner answers, which the simulation of members checks.
    pub fn readers(&self, of: PeerIndex, album: AlbumId) -> Vec<PeerIndex> {
        let here = self.album(of, album);
        // When a root key has revoked a device in one album, guards refuse that device for all albums.
        let revoked = &self.peers[of].access.revoked;
        let paused = &self.engine(of).exclusions().members;
        let reads = |at: &PeerIndex| {
            let peer = &self.peers[*at];
            peer.engine.is_some()
                && peer.is_honest()
                && peer.disk.entered.contains(&album)
                && here.role_of(&peer.user) > Role::None
                && !revoked.contains(&(peer.user, peer.key()))
                && !paused.contains(&(album, peer.user))
        };
        (0..self.peers.len()).filter(reads).collect()
    }

    fn members(&self, album: AlbumId) -> Vec<PeerIndex> {
        self.reference(album).map_or_else(Vec::new, |of| self.readers(of, album))
    }

    /// Whether all honest members that run have the same album, and each has all blobs that any of them has.
    pub fn is_settled(&self, album: AlbumId) -> bool {
        let Some(reference) = self.reference(album) else {
            return true;
        };
        let mine = self.digest(reference, album);
        let equal = |at: PeerIndex| {
            let other = self.engine(at).album(&album);
            other.is_some_and(|other| other.digest() == mine) && !self.peers[at].disk.writes(album)
        };
        self.readers(reference, album).into_iter().all(equal) && self.lacking(album).is_empty()
    }

    /// Blobs that one member has and another lacks, with the peer that lacks them.
    pub fn lacking(&self, album: AlbumId) -> Vec<(PeerIndex, BlobHash)> {
        let readers = self.members(album);
        let Some(first) = readers.first() else {
            return Vec::new();
        };
        let mut lacking = Vec::new();
        for (blob, _) in self.album(*first, album).blobs() {
            let here = |at: &PeerIndex| self.peers[*at].disk.blobs.contains(&blob);
            if readers.iter().any(here) {
                lacking.extend(readers.iter().filter(|at| !here(at)).map(|at| (*at, blob)));
            }
        }
        lacking
    }

    /// Runs until the album is settled. Panics if that takes too long.
    pub fn settle(&mut self, album: AlbumId) {
        self.run_until(SETTLE_WITHIN_MS, |world| world.is_settled(album));
        self.assert_settled(album);
    }

    /// Settles the album, and links each honest member with the next, so that no cheat can stand between them. Who the members
    /// are may change meanwhile, so the links are made again every five seconds.
    pub(crate) fn settle_whole(&mut self, album: AlbumId) {
        let until = self.now + SETTLE_WITHIN_MS;
        while !self.is_settled(album) && self.now < until {
            let members = self.members(album);
            self.bridge(&members);
            self.run_until(5_000, |world| world.is_settled(album));
            // Some members may still take others for removed ones and refuse them. Everybody accepts the owner, so link all with the owner.
            for (owner, member) in
                self.reference(album).into_iter().flat_map(|of| members.iter().map(move |at| (of, *at)))
            {
                self.bridge(&[owner, member]);
            }
        }
        self.assert_settled(album);
    }

    fn assert_settled(&mut self, album: AlbumId) {
        assert!(self.is_settled(album), "{}", self.describe(album));
        // The last ops may still be on their way to the disk.
        self.run(200);
    }

    /// Ends partitions, full disks and broken requests. Loss, duplicates and flipped bits stay.
    pub fn end_faults(&mut self) {
        self.heal();
        self.net.mute = false;
        (self.net.broken_requests, self.net.broken_fetches) = (0.0, 0.0);
        for peer in &mut self.peers {
            peer.crash_in = None;
            (peer.disk.is_full, peer.disk.room_for) = (false, None);
        }
    }

    /// Describes the members, for the message of a failure.
    fn describe(&self, album: AlbumId) -> String {
        let state = self.members(album).into_iter().map(|at| {
            let peer = &self.peers[at];
            let who = format!("  peer {at} ({})", super::people::name(peer.person));
            match self.engine(at).album(&album) {
                Some(album) => format!(
                    "{who}: {} ops, {} held, {} wait, digest {}\n",
                    album.op_count(),
                    album.held_count(),
                    album.waiting_count(),
                    &album.digest().hex()[..8]
                ),
                None => format!("{who}: no album\n"),
            }
        });
        format!(
            "seed {} did not settle at {} ms\n{}  lacking {:?}",
            self.seed,
            self.now,
            state.collect::<String>(),
            self.lacking(album)
        )
    }
}
