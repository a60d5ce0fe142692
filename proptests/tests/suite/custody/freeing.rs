//! The node's part in freeing originals. Anything may happen between two steps of it.

use std::collections::BTreeSet;

use crdt::id::{BlobHash, PublicKey};
use engine::limits::BORROWED_MS;
use engine::{Engine, Freeing, Question};
use proptests::world::{PeerIndex, people};

use super::{ADDER, CHEAT, History, NAMES, Place, computer_of, housemate_of};

/// Files that are being freed.
pub(crate) struct Work {
    freeing: Freeing,
    files: Vec<BlobHash>,
    began_at: usize,
    /// The homes of one computer have one file between them, so the node takes only the first of their proofs.
    proved_on: BTreeSet<(Place, BlobHash)>,
    /// The files for which the devices' proofs were too few. `None` until the vaults have been read.
    left_to_vaults: Option<Vec<BlobHash>>,
}

impl History {
    /// The other devices whose copy of a file a peer counts.
    fn counted(&self, at: PeerIndex, file: &BlobHash) -> Vec<PeerIndex> {
        let copies = self.world().engine(at).copies_in(self.world().album(at, self.album));
        copies.elsewhere(file).map(|holder| self.peer_of(holder.device)).collect()
    }

    fn peer_of(&self, device: PublicKey) -> PeerIndex {
        self.world().peers.iter().position(|peer| peer.key() == device).unwrap()
    }

    pub(crate) fn use_file(&mut self, at: PeerIndex, file: BlobHash) {
        self.nodes[at].uses.insert(file, self.purging.world.now);
        self.purging.world.with_engine(at, |engine, now| engine.use_blob(now, file));
    }

    pub(crate) fn end_uses(&mut self, at: PeerIndex) {
        for file in std::mem::take(&mut self.nodes[at].uses).keys() {
            self.purging.world.with_engine(at, |engine, _| engine.end_use(file));
        }
    }

    /// Takes the next step of freeing: marks files, asks one device, reads the vaults, or deletes.
    pub(crate) fn free(&mut self, at: PeerIndex) {
        let Some(mut work) = self.nodes[at].work.take() else { return self.mark(at) };
        if work.left_to_vaults.is_some() {
            return self.delete(at, work);
        }

        if let Some(question) = self.world().engine(at).next_question(&mut work.freeing) {
            self.ask(at, &question, &mut work);
        } else {
            work.left_to_vaults = Some(work.freeing.unproven(&self.album));
            self.read_back(&mut work.freeing);
        }
        self.nodes[at].work = Some(work);
    }

    /// A user frees any original. The node alone frees only those that are not in use and seem to have enough provers.
    fn mark(&mut self, at: PeerIndex) {
        let is_automatic = self.draw(2) == 0;
        let now = self.world().now;

        let mut files = Vec::new();
        for spare in self.world().engine(at).spare_originals(now) {
            let used_at = self.nodes[at].uses.get(&spare.blob).filter(|since| now < **since + BORROWED_MS);
            assert_eq!(spare.used_at, used_at.copied(), "{self}: peer {at} is wrong about a file's use");

            let has_provers = self.check_provers(at, &spare.blob);
            self.note_if(is_automatic && has_provers && spare.used_at.is_some(), "kept because it is in use");
            if !is_automatic || (has_provers && spare.used_at.is_none()) {
                files.push(spare.blob);
            }
        }

        let freeing = self.purging.world.with_engine(at, |engine, _| engine.begin_freeing(&files, self.rule));
        let work =
            Work { freeing, files, began_at: self.step, proved_on: BTreeSet::new(), left_to_vaults: None };
        self.nodes[at].work = Some(work);
    }

    /// Returns whether the engine expects enough proofs of a file, and checks that it has reason to.
    fn check_provers(&mut self, at: PeerIndex, file: &BlobHash) -> bool {
        let mut devices = self.counted(at, file);
        devices
            .retain(|other| self.world().net.link(at, *other).is_some() && housemate_of(at) != Some(*other));

        let offering = (0..2).filter(|vault| self.nodes[at].offers[*vault].contains(file));
        let (trusted, untrusted): (Vec<_>, Vec<_>) =
            offering.partition(|vault| self.vaults[*vault].is_trusted);
        let are_enough = devices.len() + trusted.len() >= self.rule.copies;
        self.note_if(!are_enough && !untrusted.is_empty(), "offered by an untrusted vault");

        let has_provers = self.world().engine(at).has_provers(file, self.rule);
        assert!(are_enough || !has_provers, "{self}: peer {at} expects proofs that nobody can give");
        has_provers
    }

    fn ask(&mut self, at: PeerIndex, question: &Question, work: &mut Work) {
        let prover = self.peer_of(question.peer);
        if prover == CHEAT {
            for file in &question.blobs {
                self.purging.world.with_engine(at, |engine, _| engine.note_wrong_proof(&question.peer, file));
                assert!(!self.counted(at, file).contains(&CHEAT), "{self}: a wrong proof counts as a copy");
                self.events.push("wrong proof");
            }
            return;
        }

        let asker = self.world().peers[at].key();
        let vouch =
            |engine: &mut Engine, _| engine.on_asked_to_prove(asker, &question.album, &question.blobs);
        for file in self.purging.world.with_engine(prover, vouch) {
            if self.holds(prover, &file) && work.proved_on.insert((computer_of(prover), file)) {
                work.freeing.note_proof(question, &file);
            }
        }
    }

    fn delete(&mut self, at: PeerIndex, work: Work) {
        let gone = self.world().engine(at).permit_freeing(&work.freeing).blobs().to_vec();

        for file in &gone {
            self.purging.world.peers[at].disk.free(file);

            let this_freeing = (work.began_at, computer_of(at));
            let last_freeing = self.last_freeings.entry(*file).or_insert(this_freeing);
            *last_freeing = this_freeing.max(*last_freeing);

            self.events.push("freed");
            self.note_if(at == ADDER && !self.rule.trusts_one_person, "freed by its adder");
            self.note_if(
                work.left_to_vaults.iter().flatten().any(|it| it == file),
                "freed thanks to a vault",
            );
        }

        for file in work.files.iter().filter(|file| !gone.contains(file)) {
            let has_one_proof = work.proved_on.iter().filter(|(_, proved)| proved == file).count() == 1;
            self.note_if(
                at == ADDER && has_one_proof && self.rule.copies == 1,
                "kept by its adder although one other person has it",
            );

            let is_next_door = housemate_of(at).is_some_and(|other| self.holds(other, file));
            self.note_if(is_next_door, "kept although a housemate has it");
            self.note_if(self.vaults[0].lists_falsely(file), "kept although a vault lists it");
        }

        self.purging.world.with_engine(at, |engine, now| engine.end_freeing(now, work.freeing, &gone));
    }

    /// Deletes one of the two homes with its files. It comes back from a backup that has only the album.
    pub(crate) fn delete_home(&mut self, at: PeerIndex) {
        let Some(housemate) = housemate_of(at) else { return };
        let device = self.world().peers[at].key();
        self.crash(at);
        self.start_if_off(housemate);
        self.purging.world.with_engine(housemate, |engine, _| engine.drop_receipts_of(&device));

        for file in NAMES.map(people::blob) {
            if self.holds(at, &file) {
                self.purging.world.peers[at].disk.free(&file);
                self.accidents.push((self.step, computer_of(at), file));
            }
            assert!(!self.counted(housemate, &file).contains(&at), "{self}: a deleted home counts");
        }
        self.events.push("home deleted");
    }
}
