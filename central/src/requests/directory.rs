//! Answers the requests by which users and their devices find each other through the central server: names, addresses, and the
//! lists of albums' members. `requests.rs` calls one `on_…` method for each. All need a *session*, a device that is logged in
//! on the connection.
//!
//! The rules are in the registry, the central's knowledge in memory. A request that only reads locks it for a moment. A durable
//! change goes through `make_change`, which runs a `plan_…` method of the registry on the thread that writes the database. A
//! request with a long answer, or one that causes many *pushes* (messages to other clients), sets `extra_cost`, which slows its
//! connection down.

use crdt::id::{AlbumId, PublicKey, Signature};
use crdt::keys::{Certificate, Revocation};
use tokio::sync::oneshot;

use super::{AnswerResult, RequestHandler, ok};
use crate::limits::{COST_DIVISOR, PRESENCE_MS};
use crate::proto::{AlbumPutOk, AnnounceOk, Code, Failure, Genesis, NO_HINT, Push, RelayOk};
use crate::registry::{Delivery, ListPlan, Registry, VerifiedList, check_addresses};

impl RequestHandler {
    pub(super) fn on_lookup(&self, name: &str) -> AnswerResult {
        ok(&self.hub.core.lock().registry.lookup_for(self.id, name)?)
    }

    /// Notes where the device can be reached, and tells the members of its user's albums. `label` is the device's name.
    pub(super) async fn on_announce(
        &mut self,
        addresses: Vec<String>,
        label: Option<String>,
    ) -> AnswerResult {
        check_addresses(&addresses)?;
        if let Some(label) = label {
            let is_new_label = self.hub.core.lock().registry.plan_label(self.id, &label)?.is_some();
            // Planned here only to spare most announcements the wait for the writer thread, which plans again.
            if is_new_label {
                let id = self.id;
                self.make_change(move |registry| registry.plan_label(id, &label)).await?;
            }
        }
        let now = self.hub.core.now_ms();
        let mut state = self.hub.core.lock();
        let deliveries = state.registry.announce(self.id, addresses, now)?;
        self.extra_cost = state.deliver_pushes(&deliveries) as u64 / COST_DIVISOR;
        ok(&AnnounceOk { expires_ms: PRESENCE_MS })
    }

    pub(super) fn on_devices(&self) -> AnswerResult {
        let now = self.hub.core.now_ms();
        ok(&self.hub.core.lock().registry.devices(self.id, now)?)
    }

    pub(super) async fn on_device_revoke(&mut self, revocation: Revocation) -> AnswerResult {
        let (id, planned_revocation) = (self.id, revocation.clone());
        let answer = self.make_change(move |registry| registry.plan_revoke(id, &planned_revocation)).await?;

        let mut state = self.hub.core.lock();
        state.end_device(&revocation);
        let deliveries = state.registry.pushes_about_revocation(id);
        self.extra_cost = state.deliver_pushes(&deliveries) as u64 / COST_DIVISOR;
        Ok(answer)
    }

    /// Stores the signed list of an album's members, unless a newer one is stored. `genesis` proves who owns a new album.
    pub(super) async fn on_album_put(
        &mut self,
        list: String,
        sig: Signature,
        cert: Certificate,
        genesis: Option<Genesis>,
    ) -> AnswerResult {
        let id = self.id;
        // Without a session, this fails before the costly check of the signatures.
        self.hub.core.lock().registry.session_user(id)?;
        let verified_list = VerifiedList::check(list, sig, cert, genesis.as_ref())?;
        // The plan runs on the writer thread, and reports by this channel how the list compared with the stored one.
        let (is_newest_sender, is_newest_receiver) = oneshot::channel();
        let plan = move |registry: &Registry| {
            let list_plan = registry.plan_list(id, verified_list)?;
            let _ = is_newest_sender.send(list_plan != ListPlan::Stale);
            match list_plan {
                ListPlan::Store(change) => Ok(Some(change)),
                ListPlan::Held | ListPlan::Stale => Ok(None),
            }
        };
        let pushes = self.hub.make_change(id, plan).await?;
        self.extra_cost = pushes as u64 / COST_DIVISOR;
        let is_newest = is_newest_receiver
            .await
            .map_err(|_| Failure::new(Code::Internal, "the list was not compared", NO_HINT))?;
        ok(&AlbumPutOk { stored: is_newest })
    }

    pub(super) fn on_albums(&mut self, after: Option<AlbumId>) -> AnswerResult {
        let page = self.hub.core.lock().registry.albums_page(self.id, after)?;
        self.extra_cost = (page.lists.albums.len() + page.revocations.len()) as u64 / COST_DIVISOR;
        ok(&page)
    }

    pub(super) fn on_album_peers(&mut self, album: &AlbumId, after: Option<PublicKey>) -> AnswerResult {
        let now = self.hub.core.now_ms();
        let (page, devices) = self.hub.core.lock().registry.album_peers(self.id, album, after, now)?;
        self.extra_cost = devices as u64 / COST_DIVISOR;
        ok(&page)
    }

    /// Offers two devices that cannot reach each other a connection through this central. Both get the same ticket for it: this
    /// one in the answer, the other one in a push.
    pub(super) fn on_relay(&self, device: &PublicKey) -> AnswerResult {
        let state = self.hub.core.lock();
        let cert = state.registry.certificate(self.id)?.clone();
        let relay = self.hub.relay.as_ref().ok_or_else(|| {
            Failure::new(
                Code::Denied,
                "this central relays nothing",
                "it would with `calotype-central --relay`",
            )
        })?;
        let asked_session = state
            .registry
            .newest_session(device)
            .ok_or_else(|| Failure::new(Code::NotFound, "this device is not at this central now", NO_HINT))?;
        let ticket = relay.open(cert.device, *device)?;
        state.deliver_pushes(&[Delivery { to: vec![asked_session], push: Push::Relay { cert, ticket } }]);
        ok(&RelayOk { ticket })
    }
}
