//! Decides when an original may be deleted here, so that its last copy never goes (docs/internals/protocol.md §21).
//!
//! 1. The device marks the file as *being freed*. From now until it is deleted or kept, it neither vouches for it nor sends it.
//! 2. It asks other devices to prove that they have the file. The shell asks, and checks the proofs.
//! 3. With enough proofs in each album that names the file, the shell deletes it. [`ProofRule`] says what is enough.
//!
//! Of all devices that have deleted a file, take the one that marked it last. Those who gave it their proofs had the file after that
//! mark, and had none of their own. To delete it they would have to mark it later, so they still have it. This needs no clock, and
//! nothing on the disk: a crash ends the mark and its proofs together.

use std::collections::{BTreeMap, BTreeSet};
use std::marker::PhantomData;

use crdt::Album;
use crdt::fact::Image;
use crdt::id::{AlbumId, BlobHash, PublicKey, UserId, VaultId};

use super::{Permit, trash_files};
use crate::Engine;

/// Which proofs are enough to free a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ProofRule {
    /// How many devices and trusted vaults must prove it in each album. Less than one counts as one.
    pub copies: usize,
    /// Whether the user's own originals may be left to one other person, who could remove the user or delete them. If not, they
    /// need a proof from the user's own device or trusted vault, or from two people.
    pub trusts_one_person: bool,
}

/// Who decides about a copy.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Keeper {
    User,
    Other(UserId),
}

/// Whether no single other person can take all of these copies from the user.
fn is_beyond_one_person(keepers: impl Iterator<Item = Keeper>) -> bool {
    let keepers: BTreeSet<Keeper> = keepers.collect();
    keepers.contains(&Keeper::User) || keepers.len() >= 2
}

/// Files that are being freed. It must be handed to [`Engine::end_freeing`].
#[must_use]
pub struct Freeing {
    copies: usize,
    /// The files that must not be left to one other person.
    guarded: BTreeSet<BlobHash>,
    /// For each file and each album that names it: who has proved it.
    proofs: BTreeMap<BlobHash, BTreeMap<AlbumId, BTreeSet<Prover>>>,
    asked: BTreeSet<(PublicKey, AlbumId)>,
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Prover {
    Device(PublicKey, Keeper),
    Vault(VaultId),
}

impl Prover {
    fn keeper(&self) -> Keeper {
        match self {
            Prover::Device(_, keeper) => *keeper,
            Prover::Vault(_) => Keeper::User,
        }
    }
}

/// Asks a device for proofs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Question {
    /// The device.
    pub peer: PublicKey,
    /// The album of the files.
    pub album: AlbumId,
    /// The files.
    pub blobs: Vec<BlobHash>,
    keeper: Keeper,
}

impl Freeing {
    /// Only the album that is quit needs proofs: a file that another one names is not deleted.
    pub(super) fn for_quit(album: AlbumId, marked: Vec<BlobHash>, copies: usize) -> Self {
        let proofs = marked.into_iter().map(|blob| (blob, [(album, BTreeSet::new())].into())).collect();
        Freeing { copies: copies.max(1), guarded: BTreeSet::new(), proofs, asked: BTreeSet::new() }
    }

    /// Whether a file that must not be left to one other person would be. The proofs of all its albums count together.
    fn rests_on_one_person(&self, blob: &BlobHash) -> bool {
        let provers = self.proofs.get(blob).into_iter().flat_map(BTreeMap::values).flatten();
        self.guarded.contains(blob) && !is_beyond_one_person(provers.map(Prover::keeper))
    }

    pub(super) fn has_proofs(&self, album: &AlbumId, blob: &BlobHash) -> bool {
        let provers = self.proofs.get(blob).and_then(|albums| albums.get(album));
        provers.is_some_and(|provers| provers.len() >= self.copies) && !self.rests_on_one_person(blob)
    }

    /// Notes a right proof in the answer to a question of this freeing.
    pub fn note_proof(&mut self, question: &Question, blob: &BlobHash) {
        if let Some(provers) = self.proofs.get_mut(blob).and_then(|albums| albums.get_mut(&question.album)) {
            provers.insert(Prover::Device(question.peer, question.keeper));
        }
    }

    /// The files that still lack proofs in an album.
    pub fn unproven(&self, album: &AlbumId) -> Vec<BlobHash> {
        let named = self.proofs.iter().filter(|(_, albums)| albums.contains_key(album));
        named.map(|(blob, _)| *blob).filter(|blob| !self.has_proofs(album, blob)).collect()
    }

    /// Notes that a file was read back in full from a trusted vault of an album, after it was marked.
    pub fn note_read_back(&mut self, album: &AlbumId, vault: VaultId, blob: &BlobHash) {
        if let Some(provers) = self.proofs.get_mut(blob).and_then(|albums| albums.get_mut(album)) {
            provers.insert(Prover::Vault(vault));
        }
    }
}

impl Engine {
    /// Marks those of the files that are here and not being freed already.
    pub fn begin_freeing(&mut self, blobs: &[BlobHash], rule: ProofRule) -> Freeing {
        let mut proofs = BTreeMap::new();
        // An album that is being read again may name them too.
        for blob in blobs.iter().filter(|_| self.failed_albums.is_empty()) {
            let albums = self.albums().filter(|album| album.names_blob(blob));
            let albums: BTreeMap<_, _> = albums.map(|album| (album.id(), BTreeSet::new())).collect();
            let is_spare = self.is_here(blob) && !self.policy().pinned.contains(blob);
            if is_spare && !albums.is_empty() && self.being_freed.insert(*blob) {
                proofs.insert(*blob, albums);
            }
        }
        let guarded = proofs.keys().copied().filter(|blob| self.is_guarded(blob, rule)).collect();
        Freeing { copies: rule.copies.max(1), guarded, proofs, asked: BTreeSet::new() }
    }

    /// Whether a file must not be left to one other person.
    fn is_guarded(&self, blob: &BlobHash, rule: ProofRule) -> bool {
        !rule.trusts_one_person && self.albums().any(|album| self.is_own_original(album, blob))
    }

    /// Whether the user has added a file to an album, and it cannot be made again.
    pub fn is_own_original(&self, album: &Album, blob: &BlobHash) -> bool {
        // The pixel engine of a recipe is `DECODER/FILTERS`. A version from another program names no such pair.
        let has_recipe =
            |image: &Image| image.version.as_ref().is_some_and(|it| it.pixel_engine.contains('/'));

        let me = self.me().map(|me| me.author.user());
        album.images_of_blob(blob).iter().any(|view| Some(view.added_by) == me && !has_recipe(&view.image))
    }

    /// `None` if the device is not linked.
    fn keeper_of(&self, peer: &PublicKey) -> Option<Keeper> {
        let user = self.links.user(peer)?;
        let is_me = self.me().is_some_and(|me| me.author.user() == user);
        Some(if is_me { Keeper::User } else { Keeper::Other(user) })
    }

    /// Says which devices are other homes of this household. They have the very same file on the same disk, so they prove nothing.
    pub fn set_housemates(&mut self, devices: BTreeSet<PublicKey>) {
        self.housemates = devices;
    }

    /// Whether a file is marked. It is not sent then, or a cheat could fetch it to make its proof.
    pub fn is_being_freed(&self, blob: &BlobHash) -> bool {
        self.being_freed.contains(blob)
    }

    /// Whether enough devices that could prove a file are linked, by their receipts. Trusted vaults count too.
    pub fn has_provers(&self, blob: &BlobHash, rule: ProofRule) -> bool {
        let mut keepers = Vec::new();
        for album in self.albums().filter(|album| album.names_blob(blob)) {
            let devices = self.provers(album.id(), *blob);
            let vault_count = self.transfer.vaults.count_trusted(album.id(), blob);
            if devices.len() + vault_count < rule.copies {
                return false;
            }
            keepers.extend(devices.iter().filter_map(|peer| self.keeper_of(peer)));
            keepers.extend((vault_count > 0).then_some(Keeper::User));
        }
        is_beyond_one_person(keepers.into_iter()) || !self.is_guarded(blob, rule)
    }

    /// The linked devices that would be asked for proofs if the user quit an album.
    pub fn provers_for_quit(&self, album: AlbumId) -> impl Iterator<Item = PublicKey> {
        // A quit ends the membership of the user's other machines too, unless the user is the owner.
        let owner = self.album(&album).and_then(Album::owner);
        let leaving = self.me().map(|me| me.author.user()).filter(|me| Some(*me) != owner);
        self.able_to_prove(album).filter(move |peer| self.links.user(peer) != leaving)
    }

    fn able_to_prove(&self, id: AlbumId) -> impl Iterator<Item = PublicKey> {
        let able = self.links.devices().filter(move |(peer, user)| {
            !self.housemates.contains(peer)
                && self.transfer.shares(peer, &id)
                && self.album(&id).is_some_and(|album| self.stays_in(album, user, peer))
        });
        able.map(|(peer, _)| peer)
    }

    fn provers(&self, album: AlbumId, blob: BlobHash) -> Vec<PublicKey> {
        match self.is_quitting(&album) {
            // It is the last chance to ask, and there may be no receipts for the trash.
            true => self.provers_for_quit(album).collect(),
            false => {
                self.able_to_prove(album).filter(|peer| self.transfer.receipts.has(peer, &blob)).collect()
            }
        }
    }

    /// Whom to ask next. The user's own devices come first. `None` when nobody is left who could help.
    pub fn next_question(&self, freeing: &mut Freeing) -> Option<Question> {
        let me = self.me().map(|me| me.author.user());
        let mut questions: BTreeMap<(bool, PublicKey, AlbumId), Vec<BlobHash>> = BTreeMap::new();
        for (blob, albums) in &freeing.proofs {
            for (album, _) in albums.iter().filter(|(album, _)| !freeing.has_proofs(album, blob)) {
                for peer in self
                    .provers(*album, *blob)
                    .into_iter()
                    .filter(|it| !freeing.asked.contains(&(*it, *album)))
                {
                    questions.entry((self.links.user(&peer) != me, peer, *album)).or_default().push(*blob);
                }
            }
        }
        let ((_, peer, album), blobs) = questions.pop_first()?;
        freeing.asked.insert((peer, album));
        Some(Question { peer, album, blobs, keeper: self.keeper_of(&peer)? })
    }

    /// The files that may be deleted now. One may have been pinned, removed or added to another album since it was marked.
    pub fn proven(&self, freeing: &Freeing) -> Vec<BlobHash> {
        let is_proven = |(blob, albums): &(&BlobHash, &BTreeMap<AlbumId, BTreeSet<Prover>>)| {
            self.albums().filter(|album| album.names_blob(blob)).map(Album::id).eq(albums.keys().copied())
                && albums.values().all(|provers| provers.len() >= freeing.copies)
                && !freeing.rests_on_one_person(blob)
                && !self.policy().pinned.contains(blob)
                && self.failed_albums.is_empty()
        };
        freeing.proofs.iter().filter(is_proven).map(|(blob, _)| *blob).collect()
    }

    /// The permit for the proven files. One that lies in another album's trash by now stays: nobody has proved it there.
    pub fn permit_freeing(&self, freeing: &Freeing) -> Permit<'_> {
        let mut blobs = self.proven(freeing);
        for album in self.albums() {
            if !blobs.iter().all(|blob| album.names_blob(blob)) {
                let trash = trash_files(album, |file| freeing.proofs.contains_key(file));
                blobs.retain(|blob| !trash.contains(blob));
            }
        }
        Permit { blobs, is_chosen: false, takes_copies: false, engine: PhantomData }
    }

    /// The permit for those of these files that are nothing but replaced edits. They need no proof, since their recipes make them
    /// again. `in_trash` has the files with their album, whose trash is known to hold them as such.
    pub fn permit_replaced_edits(&self, in_trash: &BTreeSet<(AlbumId, BlobHash)>) -> Permit<'_> {
        let mut blobs: BTreeSet<BlobHash> = in_trash.iter().map(|(_, blob)| *blob).collect();
        blobs.retain(|blob| {
            self.failed_albums.is_empty() && self.is_here(blob) && !self.policy().pinned.contains(blob)
        });

        // Another album may have the same file as a photo, or in its trash for another reason.
        for album in self.albums() {
            let trash =
                trash_files(album, |file| blobs.contains(file) && !in_trash.contains(&(album.id(), *file)));
            blobs.retain(|blob| !album.names_blob(blob) && !trash.contains(blob));
        }
        Permit {
            blobs: blobs.into_iter().collect(),
            is_chosen: true,
            takes_copies: false,
            engine: PhantomData,
        }
    }

    /// Forgets the files that the shell has deleted by [`Engine::permit_replaced_edits`].
    pub fn end_replaced_edits(&mut self, deleted: &[BlobHash]) {
        for blob in deleted {
            self.on_blob_gone(*blob);
        }
    }

    /// Drops the receipt of a device whose proof was wrong.
    pub fn note_wrong_proof(&mut self, peer: &PublicKey, blob: &BlobHash) {
        self.transfer.receipts.note(peer, blob, false);
    }

    /// Takes the marks away, after the shell has deleted these of the proven files.
    pub fn end_freeing(&mut self, now: u64, freeing: Freeing, deleted: &[BlobHash]) {
        for blob in deleted {
            self.transfer.selection.borrowed.remove(blob);
            self.on_blob_gone(*blob);
            self.transfer.leave_out(*blob);
        }
        for blob in freeing.proofs.keys() {
            self.being_freed.remove(blob);
            // Those who were asked have stopped counting this copy.
            for (id, _) in self.albums.iter().filter(|(_, replica)| replica.album.names_blob(blob)) {
                self.transfer.tell_of(*id, *blob);
            }
        }
        self.fetch_due(now);
        self.tell_due(now);
    }

    /// Those of the files that this device may prove to a peer now. The peer is about to delete them, so its copies stop counting.
    pub fn on_asked_to_prove(
        &mut self,
        peer: PublicKey,
        album: &AlbumId,
        blobs: &[BlobHash],
    ) -> BTreeSet<BlobHash> {
        let vouched = self.vouched(peer, album, blobs);
        vouched.iter().for_each(|blob| self.transfer.forget_copy(&peer, blob));
        vouched
    }

    /// As [`Engine::on_asked_to_prove`], without any effect.
    pub fn vouched(&self, peer: PublicKey, id: &AlbumId, blobs: &[BlobHash]) -> BTreeSet<BlobHash> {
        let album = self.album(id).filter(|_| self.may_read(peer, id) && !self.is_quitting(id));
        let Some(album) = album.filter(|_| self.shelf(id).is_none()) else { return BTreeSet::new() };
        let held = blobs.iter().filter(|blob| self.is_here(blob) && !self.being_freed.contains(blob));
        let (mut vouched, others): (BTreeSet<BlobHash>, _) = held.partition(|blob| album.names_blob(blob));
        if !others.is_empty() {
            vouched.extend(trash_files(album, |file| others.contains(file)));
        }
        vouched
    }
}
