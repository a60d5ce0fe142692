//! Vaults as a further source of ops and blobs. The shell reads them, and tells the engine what they have.

use std::collections::{BTreeMap, BTreeSet};

use crdt::id::{AlbumId, BlobHash, VaultId};
use crdt::shared::Shared;

use super::named::Class;
use crate::{Action, Engine, Event};

/// What a vault has, by its log.
#[derive(Debug, Default)]
pub struct VaultStock {
    /// `None` until the shell knows.
    pub held: Option<BTreeSet<BlobHash>>,
    /// The blobs that are worth asking for now.
    pub offered: BTreeSet<BlobHash>,
    /// Whether a copy that is read back from it counts for freeing.
    pub is_trusted: bool,
}

#[derive(Default, Clone)]
pub(crate) struct Stocks(BTreeMap<(AlbumId, VaultId), Shared<VaultStock>>);

impl Stocks {
    pub(super) fn offers(&self, blob: &BlobHash) -> bool {
        self.0.values().any(|stock| stock.offered.contains(blob))
    }

    pub(crate) fn count_trusted(&self, album: AlbumId, blob: &BlobHash) -> usize {
        self.0
            .iter()
            .filter(|((id, _), it)| *id == album && it.is_trusted && it.offered.contains(blob))
            .count()
    }
}

impl Engine {
    /// Whether all ops of an album are on the disk, so that they may leave this device.
    pub fn is_durable(&self, album: AlbumId) -> bool {
        !self.outbox.is_writing(album)
    }

    /// Says what a vault has. `None` forgets it.
    pub fn set_vault(&mut self, album: AlbumId, vault: VaultId, stock: Option<VaultStock>) {
        let stocks = &mut self.transfer.vaults.0;
        stocks.remove(&(album, vault));
        stocks.extend(stock.map(|stock| ((album, vault), stock.into())));
    }

    /// Whether the shell uses a vault, and so says what it has.
    pub fn knows_vault(&self, album: AlbumId, vault: VaultId) -> bool {
        self.transfer.vaults.0.contains_key(&(album, vault))
    }

    /// Whether a vault has a blob, within reach or not, or has not been looked at yet.
    pub fn may_be_in_vault(&self, blob: &BlobHash) -> bool {
        self.transfer.vaults.0.values().any(|it| it.held.as_ref().is_none_or(|held| held.contains(blob)))
    }

    /// As [`Engine::may_be_in_vault`], for the vaults within reach.
    pub fn is_vault_near(&self, blob: &BlobHash) -> bool {
        self.transfer.vaults.0.values().any(|it| it.held.is_none() || it.offered.contains(blob))
    }

    /// The blobs of an album that are to come here.
    pub fn wanted_blobs(&self, album: AlbumId) -> Vec<BlobHash> {
        self.transfer.wanted_blobs_of(album)
    }

    /// The wanted blobs that a vault offers and no linked peer does, the most urgent first. While somebody waits for some, only
    /// those.
    pub fn wanted_from_vault(&self, album: AlbumId, vault: VaultId) -> Vec<BlobHash> {
        let transfer = &self.transfer;
        let Some(stock) = transfer.vaults.0.get(&(album, vault)) else { return Vec::new() };
        let wants = transfer
            .wants
            .iter()
            .filter(|(blob, _)| stock.offered.contains(blob) && !transfer.may_come_by_link(blob));
        let mut wants: Vec<_> = wants.map(|(blob, want)| (want.rank, *blob)).collect();
        wants.sort_unstable();
        if wants.first().is_some_and(|(rank, _)| rank.class == Class::Opened) {
            wants.retain(|(rank, _)| rank.class == Class::Opened);
        }
        wants.into_iter().map(|(_, blob)| blob).collect()
    }

    /// Sets room aside for a blob that is about to be fetched from a vault. False if it does not fit, or is not wanted any more.
    pub fn book(&mut self, blob: BlobHash) -> bool {
        self.transfer.wants.contains_key(&blob) && self.transfer.book(blob)
    }

    /// Notes blobs that came from a vault, and are durable.
    pub fn note_fetched(&mut self, now: u64, album: AlbumId, blobs: Vec<BlobHash>) {
        for blob in blobs.iter().filter(|blob| !self.transfer.is_here(blob)) {
            self.outbox.push_fenced(Action::Arrived { album, blob: *blob });
        }
        self.handle(now, Event::BlobsHere { blobs });
    }
}
