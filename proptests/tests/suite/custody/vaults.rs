//! Vaults as plain sets, and the node's part in visiting them. The crate `vault` tests their logs, packs and ciphers.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crdt::fact::Fact;
use crdt::id::{BlobHash, HeaderHash, Incarnation, VaultId};
use crdt::op::Op;
use crdt::{Author, Draft};
use engine::{Freeing, VaultStock};
use proptests::world::purging::DELAY_MS;
use proptests::world::{PeerIndex, people};

use super::{History, NAMES, Place};

#[derive(Default)]
pub(crate) struct Vault {
    pub is_trusted: bool,
    pub is_away: bool,
    /// The files that can really be read from it.
    pub intact: BTreeSet<BlobHash>,
    /// The files that its log lists.
    listed: BTreeSet<BlobHash>,
    ops: BTreeMap<HeaderHash, Arc<Op>>,
    forged_ops: BTreeSet<HeaderHash>,
}

impl Vault {
    pub(crate) fn new(is_trusted: bool) -> Vault {
        Vault { is_trusted, ..Vault::default() }
    }

    pub(crate) fn lists_falsely(&self, file: &BlobHash) -> bool {
        self.listed.contains(file) && !self.intact.contains(file)
    }

    fn gives(&self, file: &BlobHash) -> bool {
        !self.is_away && self.intact.contains(file)
    }
}

/// A file that the engine has asked for from a vault.
pub(crate) struct Download {
    pub file: BlobHash,
    vault: usize,
    is_booked: bool,
}

fn id_of(vault: usize) -> VaultId {
    VaultId([vault as u8; 16])
}

impl History {
    /// Afterwards the log lists a file that the vault cannot give, whether it ever had the file or not.
    pub(crate) fn damage(&mut self, vault: usize, file: BlobHash) {
        self.vaults[vault].listed.insert(file);
        if self.vaults[vault].intact.remove(&file) {
            self.accidents.push((self.step, Place::Vault(vault), file));
        }
    }

    /// Puts a purge into a vault's log that names the owner as its author, but that a stranger has signed.
    pub(crate) fn forge_purge(&mut self, at: PeerIndex, vault: usize, file: BlobHash) {
        let incarnation = Incarnation([0; 16]);
        let owner = people::device(self.world().peers[0].person, incarnation);
        let forger = Author { device: people::device(b'z', incarnation).device, ..owner };
        let purge = Fact::Purge { image: file, at: people::AT, expired: false };
        let draft = Draft { facts: vec![purge], removes: Vec::new() };

        let Vault { ops, forged_ops, .. } = &mut self.vaults[vault];
        let mut keep = |op: Arc<Op>| {
            forged_ops.insert(op.hash);
            ops.insert(op.hash, op);
        };
        self.purging.world.album(at, self.album).sign(&forger, draft, &mut keep).unwrap();
    }

    pub(crate) fn visit(&mut self, at: PeerIndex, vault: usize) {
        let mut offered = BTreeSet::new();
        if !self.vaults[vault].is_away {
            self.read_log(at, vault);
            self.write(at, vault);
            offered.clone_from(&self.vaults[vault].listed);
        }
        self.nodes[at].offers[vault].clone_from(&offered);

        let Vault { listed, is_trusted, .. } = &self.vaults[vault];
        let stock = VaultStock { held: Some(listed.clone()), offered, is_trusted: *is_trusted };
        self.purging
            .world
            .with_engine(at, |engine, _| engine.set_vault(self.album, id_of(vault), Some(stock)));
    }

    fn read_log(&mut self, at: PeerIndex, vault: usize) {
        let album = self.world().album(at, self.album);
        let purges_before = album.purges().len();
        let mut ops: Vec<_> = self.vaults[vault].ops.values().filter(|op| !album.knows(&op.hash)).collect();
        ops.sort_by_key(|op| op.order());

        let texts = ops.iter().map(|op| op.bytes().to_owned()).collect();
        self.purging.world.with_engine(at, |engine, now| engine.receive_without_peer(now, self.album, texts));

        let album = self.world().album(at, self.album);
        let is_fooled = album.purges().iter().any(|it| self.vaults[vault].forged_ops.contains(&it.id.header));
        assert!(!is_fooled, "{self}: peer {at} has taken a forged purge from a vault");
        self.note_if(album.purges().len() > purges_before, "purge learned from a vault");
    }

    /// Sends the ops and the files that the vault lacks, and deletes the files that the engine gives up.
    fn write(&mut self, at: PeerIndex, vault: usize) {
        let engine = self.purging.world.engine(at);
        let album = self.purging.world.album(at, self.album);
        if !engine.is_durable(self.album) {
            return;
        }
        self.vaults[vault].ops.extend(album.ops_after(0).map(|op| (op.hash, op)));

        for file in NAMES.map(people::blob) {
            if engine.is_here(&file) && album.names_blob(&file) && self.vaults[vault].listed.insert(file) {
                self.vaults[vault].intact.insert(file);
            }
        }

        for file in album.blobs_purged_by(&self.purging.purger(at).past_delay(album)) {
            if self.vaults[vault].listed.remove(&file) {
                let (_, purged_at) = self.purges[&file];
                assert!(self.world().now >= purged_at + DELAY_MS, "{self}: a file leaves a vault too early");

                self.vaults[vault].intact.remove(&file);
                self.events.push("purged from a vault");
            }
        }
    }

    /// Reads the files that still lack proofs back from the trusted vaults.
    pub(crate) fn read_back(&self, freeing: &mut Freeing) {
        for (index, vault) in self.vaults.iter().enumerate().filter(|(_, vault)| vault.is_trusted) {
            for file in freeing.unproven(&self.album).iter().filter(|file| vault.gives(file)) {
                freeing.note_read_back(&self.album, id_of(index), file);
            }
        }
    }

    /// Takes the next step of a download: asks what the engine wants, books the file, or stores it.
    pub(crate) fn download(&mut self, at: PeerIndex, vault: usize) {
        let Some(Download { file, vault, is_booked }) = self.nodes[at].download.take() else {
            let wanted = self.world().engine(at).wanted_from_vault(self.album, id_of(vault));
            self.nodes[at].download =
                wanted.first().map(|file| Download { file: *file, vault, is_booked: false });
            return;
        };

        if !is_booked {
            let is_purged = !self.world().album(at, self.album).names_blob(&file);
            self.note_if(is_purged, "purged before its download began");

            if self.purging.world.with_engine(at, |engine, _| engine.book(file)) {
                assert!(!is_purged, "{self}: peer {at} downloads a purged file");
                self.nodes[at].download = Some(Download { file, vault, is_booked: true });
            }
        } else if self.vaults[vault].gives(&file) {
            self.store_download(at, file);
        }
    }

    fn store_download(&mut self, at: PeerIndex, file: BlobHash) {
        self.purging.world.peers[at].disk.blobs.insert(file);
        self.purging.world.with_engine(at, |engine, now| engine.note_fetched(now, self.album, vec![file]));
        self.events.push("downloaded from a vault");

        if self.purging.deleted.contains(&(at, file)) {
            self.purging.run(2_000);
            assert!(!self.holds(at, &file), "{self}: a purged file has returned to peer {at}");
            self.events.push("purged during its download");
        }
    }
}
