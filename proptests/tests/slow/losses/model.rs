//! The plain model: which photos were added to which album, and of which a person was told. It is held against the disks.

use std::collections::{BTreeMap, BTreeSet};

use crdt::Album;
use crdt::id::{AlbumId, BlobHash, HeaderHash, UserId};
use engine::{Engine, quit_lines};
use proptests::world::{PeerIndex, people};

use super::shell::Quit;
use super::{Family, MACHINES};

type Photo = (AlbumId, BlobHash);

#[derive(Default)]
pub(crate) struct Model {
    /// Each with its name, and the op that added it.
    owed: BTreeMap<Photo, (String, HeaderHash)>,
    purged: BTreeSet<Photo>,
    /// Who brought each file into the family, and by which album, unless they have removed or purged it since.
    pub claims: BTreeMap<BlobHash, (UserId, AlbumId)>,
    /// A quit has said that nobody proved them.
    pub named: BTreeSet<Photo>,
    /// A released program loses photos when it quits, which no other machine can prevent.
    pub excuses_released_quits: bool,
    /// Machines whose disks were replaced by a backup.
    restored: BTreeSet<PeerIndex>,
    fault: Option<String>,
    pub freed_count: usize,
    pub set_aside_count: usize,
    pub counts_checked: usize,
}

impl Model {
    pub(crate) fn add(&mut self, album: AlbumId, name: &str, op: HeaderHash) {
        self.owed.insert((album, people::blob(name)), (name.to_owned(), op));
    }

    pub(crate) fn give_up(&mut self, user: UserId, is_meant: impl Fn(&BlobHash) -> bool) {
        self.claims.retain(|file, (adder, _)| *adder != user || !is_meant(file));
    }

    /// A purge deletes no file on a machine of the user who has a claim to it, unless that machine has set it aside.
    pub(crate) fn check_purged(&mut self, engine: &Engine, user: UserId, file: BlobHash, is_set_aside: bool) {
        let Some((_, album)) = self.claims.get(&file).filter(|(adder, _)| *adder == user) else { return };
        let is_purged_there =
            engine.album(album).is_some_and(|album| album.purges().iter().any(|purge| purge.file == file));

        self.set_aside_count += usize::from(is_set_aside);
        if is_purged_there && !is_set_aside {
            self.fault = Some(format!("somebody else's purge has deleted {file:?} at its first adder"));
        }
    }
}

/// Of the album and its trash.
fn files_of(album: &Album) -> BTreeMap<BlobHash, String> {
    let images = album.images().map(|view| view.image).chain(album.gone().into_iter().map(|view| view.image));
    images.map(|image| (image.hash, image.name)).collect()
}

impl Family {
    /// Each photo is on a machine that has its album, or was purged, or was named. If that machine is no member's any more, the
    /// command that did so has named the photo ([`Family::note_cut_off`]), or it is counted as lost ([`Family::check_counts`]).
    pub(crate) fn check_photos(&mut self) -> Result<(), String> {
        let model = &mut self.model;
        for album in self.world.peers.iter().flat_map(|peer| &peer.engine).flat_map(|engine| engine.albums())
        {
            model.purged.extend(album.purges().iter().map(|purge| (album.id(), purge.file)));
            // What a member adds after their removal never was in the album.
            model.owed.retain(|_, (_, op)| album.is_valid(op) != Some(false));
        }
        for (photo @ (album, file), (name, _)) in &self.model.owed {
            let is_kept = (0..MACHINES).any(|at| self.has_album(at, album) && self.holds(at, file));
            if !is_kept && !self.model.purged.contains(photo) && !self.model.named.contains(photo) {
                return Err(format!("{name} is on no machine"));
            }
        }
        self.model.fault.take().map_or(Ok(()), Err)
    }

    fn has_album(&self, at: PeerIndex, album: &AlbumId) -> bool {
        self.world.peers[at].disk.entered.contains(album)
            && matches!(self.shells[at].stored.quits.get(album), None | Some(Quit::Begun))
    }

    /// The other machines whose copies may count for the one `at`.
    fn others(&self, at: PeerIndex, album: &Album) -> Vec<PeerIndex> {
        let has_quit = |other: PeerIndex| {
            let user = self.world.peers[other].user();
            quit_lines(album).any(|line| line.user == user)
        };
        let counts =
            |it: &PeerIndex| self.has_album(*it, &album.id()) && self.is_member(*it, album) && !has_quit(*it);
        (0..MACHINES).filter(|other| *other != at).filter(counts).collect()
    }

    /// An album of a machine that no other takes for removed. One that was removed hears nothing any more.
    fn current_album(&self, at: PeerIndex, id: AlbumId) -> Option<&Album> {
        let engines = self.world.peers.iter().flat_map(|peer| &peer.engine);
        let peer = &self.world.peers[at];
        let is_accepted = engines.flat_map(|engine| engine.albums()).all(|album| match album.id() == id {
            true => !album.has_genesis() || self.is_member(at, album),
            false => !album.device_revoked(&peer.user(), &peer.key()),
        });
        self.open_album(at, id).filter(|_| is_accepted)
    }

    /// Once all have met, a machine counts no copy that is not there, and calls no photo lost that a linked member has.
    pub(crate) fn check_counts(&mut self) -> Result<(), String> {
        let mut checked = 0;
        for (at, which) in (0..MACHINES).flat_map(|at| [(at, 0), (at, 1)]) {
            let Some(album) = self.current_album(at, self.albums[which]) else { continue };
            let (copies, others) = (self.world.engine(at).copies_in(album), self.others(at, album));
            for (file, name) in files_of(album) {
                let holders: Vec<_> =
                    others.iter().copied().filter(|other| self.holds(*other, &file)).collect();
                let counted: Vec<_> =
                    copies.elsewhere(&file).map(|holder| self.machine(holder.device)).collect();
                let is_in_reach = |it: &PeerIndex| {
                    self.world.net.link(at, *it).is_some()
                        && self.world.album(*it, album.id()).names_blob(&file)
                };
                let is_live = album.names_blob(&file);
                let is_falsely_lost = is_live && copies.count(&file) == 0 && holders.iter().any(is_in_reach);
                // The lost disk may have been the only one that knew of a quit, and the quitter takes no link any more. Nor
                // does a machine whose backup is from before it had the album.
                let can_know = |it: &PeerIndex| {
                    let has_forgotten = self.model.restored.contains(it) && !self.has_album(*it, &album.id());
                    !(self.model.restored.contains(&at) || has_forgotten)
                        || self.world.net.link(at, *it).is_some()
                };
                if is_falsely_lost || counted.iter().any(|it| !holders.contains(it) && can_know(it)) {
                    let place = if is_live { "album" } else { "trash" };
                    return Err(format!(
                        "{name} in {place} {which} is on {holders:?}, but {at} counts {counted:?}"
                    ));
                }
                checked += 1;
            }
        }
        self.model.counts_checked += checked;
        Ok(())
    }

    /// The files of an album that are on a member's machine.
    pub(crate) fn reachable(&self, at: PeerIndex, id: AlbumId) -> BTreeMap<BlobHash, String> {
        let Some(album) = self.current_album(at, id) else { return BTreeMap::new() };
        let (mut files, others) = (files_of(album), self.others(at, album));
        files.retain(|file, _| self.holds(at, file) || others.iter().any(|other| self.holds(*other, file)));
        files
    }

    /// Removing machines names the photos of which no other copy counts. If all had just met, that is each that was reachable
    /// `before` and is not now.
    pub(crate) fn note_cut_off(
        &mut self,
        at: PeerIndex,
        id: AlbumId,
        machines: &[PeerIndex],
        before: Option<BTreeMap<BlobHash, String>>,
    ) {
        let (after, copies) =
            (self.reachable(at, id), self.world.engine(at).copies_in(self.world.album(at, id)));
        for (file, name) in before.into_iter().flatten() {
            if !after.contains_key(&file) && copies.count(&file) > 0 {
                self.model.fault = Some(format!("{name} has left with {machines:?}, and was not named"));
            }
        }
    }

    pub(crate) fn note_released_quit(&mut self, at: PeerIndex, id: AlbumId) {
        let (disk, is_excused) = (&self.world.peers[at].disk, self.model.excuses_released_quits);
        self.model.owed.retain(|(album, file), _| !(is_excused && *album == id && disk.blobs.contains(file)));
    }

    /// What a machine got after its backup has gone with its disk, and others may have relied on that.
    pub(crate) fn note_lost_disk(&mut self, at: PeerIndex, before: &BTreeSet<BlobHash>) {
        let mut owed = std::mem::take(&mut self.model.owed);
        owed.retain(|(album, file), (_, op)| {
            let is_back = self.has_album(at, album)
                && self.holds(at, file)
                && self.world.peers[at].disk.has(*album, op);
            is_back || !before.contains(file)
        });
        self.model.owed = owed;
        self.model.restored.insert(at);
    }
}
