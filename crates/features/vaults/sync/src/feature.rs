//! Plugs the vaults into the node. They are a place of copies, and a courier of changes.

use std::sync::Arc;
use std::time::Duration;

use crdt::Album;
use crdt::fact::Fact;
use crdt::id::{AlbumId, BlobHash, Incarnation, UserId};
use engine::Freeing;
use node::space::AnySpace;
use platform::tasks::boxed;
use store::{Db, Home};
use vault_format::Survey;

use crate::{Effort, Result, Vaults, household_keys, invitees, log, own_albums, spare_settings, told_vaults};
use node::albums::Gap;
use node::custody::VaultPlace;
use node::feature::{BoxFuture, Contents, CopyPlace, Courier, Feature, NodeEvent, PeerRequest, Task};
use node::invitations::links::InviteLink;
use node::run::{Handle, Node, Snapshot, clock_ms};

/// A short way from a node to its vaults.
pub trait HasVaults {
    fn vaults(&self) -> &Vaults;
}

impl HasVaults for Handle {
    fn vaults(&self) -> &Vaults {
        self.feature()
    }
}

impl Feature for Vaults {
    fn name(&self) -> &'static str {
        "vaults"
    }

    fn spaces(&self) -> &'static [&'static dyn AnySpace] {
        &[
            &crate::CHOICES,
            &crate::account_upkeep::LAST_TRIES,
            &crate::invitees::WAITING,
            &crate::library::LIBRARIES,
            &crate::log::FILES,
            &crate::own_albums::SEARCHES,
            &crate::unlogged::UNLOGGED,
        ]
    }

    fn tasks(&self) -> Vec<Task> {
        vec![
            Task::Service(|node| boxed(async move { Ok(boxed(crate::start(node).await?)) })),
            Task::Service(|node| boxed(async move { Ok(boxed(own_albums::keep_searching(node))) })),
            Task::Service(|node| boxed(async move { Ok(boxed(household_keys::keep_updating(node))) })),
        ]
    }

    fn on_event(&self, node: &mut Node, event: NodeEvent<'_>) {
        if let NodeEvent::LinkUp(peer) = event {
            told_vaults::on_link_up(node, peer);
        }
    }

    fn answer(&self, node: &mut Node, request: PeerRequest) -> Option<PeerRequest> {
        if !told_vaults::is_request(&request.body) {
            return Some(request);
        }
        told_vaults::answer(node, request.peer, &request.body, request.reply);
        None
    }

    fn as_copy_place(&self) -> Option<&dyn CopyPlace> {
        Some(self)
    }

    fn as_courier(&self) -> Option<&dyn Courier> {
        Some(self)
    }
}

/// What the log of a vault lists.
struct Listed(Arc<Survey>);

impl Listed {
    fn boxed(survey: Arc<Survey>) -> Box<dyn Contents> {
        Box::new(Listed(survey))
    }
}

impl Contents for Listed {
    fn holds(&self, file: &BlobHash) -> bool {
        self.0.holds(*file)
    }

    fn has_lost(&self, file: &BlobHash) -> bool {
        self.0.has_lost(*file)
    }
}

impl Vaults {
    /// The vaults of an album as places, each with what its log lists.
    pub(crate) fn surveys(
        &self,
        node: &Snapshot,
        album: &Album,
        is_removed: bool,
    ) -> Vec<(Arc<Survey>, VaultPlace)> {
        let vaults = self.of(album.id());
        let now = clock_ms();

        let mut places = Vec::new();
        for (position, vault) in vaults.iter().enumerate() {
            // A disk gets the position of its first vault as its number.
            let first_there = vaults[..position].iter().position(|other| other.shares_disk_with(vault));
            let disk = first_there.unwrap_or(position).min(u128::BITS as usize - 1) as u8;

            places.extend(vault.as_place(node, album, disk, is_removed, now));
        }
        places
    }
}

impl CopyPlace for Vaults {
    fn loaded(&self) -> BoxFuture<'_, Result<()>> {
        Box::pin(Vaults::loaded(self))
    }

    fn places(
        &self,
        node: &Snapshot,
        album: &Album,
        is_removed: bool,
    ) -> Vec<(Box<dyn Contents>, VaultPlace)> {
        let surveys = self.surveys(node, album, is_removed).into_iter();
        surveys.map(|(survey, place)| (Listed::boxed(survey), place)).collect()
    }

    fn may_give(&self, file: &BlobHash) -> bool {
        self.all().iter().any(|vault| vault.holds(file))
    }

    fn prove<'a>(&'a self, freeing: &'a mut Freeing) -> BoxFuture<'a, Vec<String>> {
        Box::pin(async move {
            let mut reasons = Vec::new();
            for vault in self.all() {
                reasons.extend(vault.prove(freeing).await);
            }
            reasons
        })
    }

    fn ask_own_computers<'a>(&'a self, node: &'a Handle) -> BoxFuture<'a, ()> {
        Box::pin(told_vaults::ask_all(node))
    }

    fn stored_contents(&self, db: &Db, album: &Album) -> Vec<Box<dyn Contents>> {
        log::stored_surveys(db, album).into_iter().map(Arc::new).map(Listed::boxed).collect()
    }

    fn recover_settings(&self, home: &Home, db: &Db) -> Result<Vec<String>> {
        spare_settings::put_back(home, db)
    }
}

impl Courier for Vaults {
    fn may_carry(&self, album: &Album) -> bool {
        self.may_take(album)
    }

    fn is_read_lately(&self, since_ms: u64) -> bool {
        self.are_read_lately(since_ms)
    }

    fn has_given_all_ops(&self, album: &Album) -> bool {
        self.of(album.id()).iter().any(|vault| vault.has_given_all_ops(album))
    }

    fn tells_of_removal(&self, album: AlbumId) -> bool {
        self.of(album).iter().any(|vault| vault.tells_of_removal())
    }

    fn gaps(&self, incarnation: Incarnation) -> Vec<Gap> {
        Vaults::gaps(self, incarnation)
    }

    fn search_for_albums<'a>(&'a self, node: &'a Handle, wait: Duration) -> BoxFuture<'a, ()> {
        Box::pin(own_albums::search_for_own_albums(node, Effort::IfDue, wait))
    }

    fn came_by_link(&self, album: AlbumId) -> bool {
        self.of(album).iter().any(|vault| vault.state().settings.link.is_some())
    }

    fn awaited_link(&self, album: &Album, user: &UserId) -> Option<InviteLink> {
        self.of(album.id()).iter().find_map(|vault| vault.state().awaited_link(album, user)?.ok())
    }

    fn keep_until_admitted<'a>(
        &'a self,
        node: &'a Handle,
        album: AlbumId,
        facts: Vec<Fact>,
    ) -> BoxFuture<'a, Result<()>> {
        Box::pin(invitees::keep_until_admitted(node, album, facts))
    }
}
