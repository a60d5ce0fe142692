//! Joins the node's loop to the network layer (`net`), from a login ([`Node::connect_bus`]) to the logout
//! ([`Node::disconnect_bus`]).
//!
//! `net` keeps a *link*, an authenticated connection, with each peer. It reports new and ended links, requests, and *live
//! messages* (gossip), which bring a change to all members of an album at once. [`Node::on_net`] passes each event to the part of
//! the node that it concerns. Live messages of this node leave through [`Node::publish`].
//!
//! A link that cannot carry a burst of 1 MiB/s is closed once 8 MiB wait for it, and is dialled again. A transfer needs about 5
//! kbit/s, since only a whole TLS record of 16 KiB counts as progress.

use std::collections::BTreeSet;

use crdt::id::{AlbumId, PublicKey};
use engine::{CallId, Event};
use net::Net;
use net::Policy as _;
use tokio::sync::mpsc;

use super::{Awaited, Node};
use crate::access::shut_out::exchange;
use crate::albums::telling;
use crate::feature::{NodeEvent, PeerRequest};
use crate::news::copied_home::LinkEnd;
use crate::stage::Stages;
use crate::{account::devices, account::returning, health::computers, news, purge, verify::version_audit};

/// How many live messages may wait to be sent. Further ones are dropped; comparing albums (anti-entropy) brings what
/// they said.
const UNSENT_MESSAGES_MAX: usize = 4096;

impl Node {
    /// Called at a login, when `net` listens: from now on the node uses it, and sends the engine's live messages.
    pub(crate) fn connect_bus(&mut self, net: Net) {
        let (publisher, mut unsent_messages) = mpsc::channel::<(AlbumId, Vec<u8>)>(UNSENT_MESSAGES_MAX);
        let bus = net.clone();
        let mut awaited = self.holding_back.subscribe();
        platform::tasks::spawn(async move {
            while let Some((album, payload)) = unsent_messages.recv().await {
                // This fails only when the node ends.
                let _ = awaited.wait_for(|awaited| *awaited == Awaited::Nothing).await;

                if let Err(error) = bus.publish(album, payload).await {
                    tracing::debug!("publish: {error}");
                }
            }
        });
        self.publisher = Some(publisher);
        self.net = Some(net);
        self.subscribed_albums.clear();
        self.access_changed();
    }

    /// Handles one event of `net`. What concerns albums goes on to the engine.
    pub(super) fn on_net(&mut self, event: net::Event) {
        if let net::Event::Request { peer, body, .. } = &event
            && !exchange::is_request(body)
        {
            if self.holding_back.awaited() != Awaited::Nothing {
                return self.holding_back.put_off(event);
            }
            exchange::on_request(self, *peer, body);
        }

        match event {
            net::Event::LinkUp { peer, certificate, address, dialled, hello } => {
                if let Err(failure) = self.read_all_receipts() {
                    return self.end_with(failure);
                }

                self.refusals.reset_faults(peer);
                let hello = devices::Hello::decode(&hello);
                self.learn_device(peer, certificate.clone(), None, Vec::new());
                self.learn_hello(peer, &hello);
                self.housemates.on_link_up(self, &peer);
                let is_direct = self.is_direct(&peer, address);
                if let Some(known) = self.known_devices.get_mut(&peer) {
                    let own_address = is_direct.then_some(address.ip());
                    known.computer = computers::tag_of_peer(hello.computer, own_address);
                }
                let is_found_there = dialled && is_direct;
                self.note_link(peer, is_found_there.then_some(address));
                let is_news = self.swarm.on_link_up(peer);
                if self.copied_homes.is_link_news(&peer) && is_news {
                    news::report_link_up(self, peer, &certificate);
                }
                crate::keep::housemates::look_up(self);
                exchange::on_link_up(self, peer, certificate.user());
                self.feed(Event::LinkUp { peer, certificate, is_dialled: dialled });
                self.access_changes.notify_one();
                telling::on_link_up(self, peer);
                returning::on_link_up(self, peer);
                self.purging.on_link_up(peer);
                self.tell_features(NodeEvent::LinkUp(peer));
            }
            net::Event::LinkDown { peer, reason } => {
                let end = self.copied_homes.note_link_end(peer, &reason, self.now());
                if self.swarm.on_link_down(&peer) || !matches!(end, LinkEnd::PeerLeft) {
                    news::report_link_end(self, peer, end, reason);
                }
                // If the device had dialled this node, nobody here is dialling it yet.
                self.dial_known_devices();
                self.forget_link(peer);
                version_audit::retry_waiting_versions(self);
            }
            net::Event::Refused { kind, peer, detail } if net::REFUSED_KINDS.contains(&kind) => {
                self.note_refusal(kind, peer, 1, &detail);
            }
            // The other side refused, or two connections were opened at once. The log of `net` has the details.
            net::Event::Refused { .. } => {}
            net::Event::Gossip { topic, from, payload } if ::stage::is_stage(&payload) => {
                // The message belongs to a stage, a live vote on a filter.
                self.take_stage_message(topic, from, payload);
            }
            net::Event::Gossip { topic, from, payload } => {
                self.handle.blob_traffic.feed.note_new_writers(&payload);
                self.take_gossip(topic, from, payload);
            }
            net::Event::Request { peer, body, reply } if exchange::is_request(&body) => {
                exchange::answer(self, peer, &body, reply);
            }
            net::Event::Request { peer, body, reply } if telling::is_request(&body) => {
                telling::answer(self, peer, &body, reply);
            }
            net::Event::Request { body, .. } if !self.can_answer(&body) => {}
            net::Event::Request { peer, body, reply } if shared_work::is_rows_request(&body) => {
                // A member asks this machine to compute a part of a picture.
                self.serve_rows(peer, &body, reply);
            }
            net::Event::Request { peer, body, reply } if purge::is_request(&body) => {
                let may_read = |album: &_| self.gate.may_read(&peer, album);
                self.purging.answer(&self.engine, may_read, &body, reply);
            }
            net::Event::Request { peer, body, reply } if body == returning::album_list::REQUEST => {
                returning::album_list::answer(self, peer, reply);
            }
            net::Event::Request { peer, body, reply } if crate::keep::proofs::is_request(&body) => {
                self.readable
                    .keep
                    .answer(&mut self.readable.engine, &self.readable.handle, peer, &body, reply);
            }
            net::Event::Request { peer, body, reply } => {
                let unanswered = self.offer_to_features(PeerRequest { peer, body, reply });
                let Some(PeerRequest { peer, body, reply }) = unanswered else { return };

                self.last_call += 1;
                let call = CallId(self.last_call);
                self.pending_calls.insert(call, reply.patient());
                self.feed(Event::Called { call, peer, body });
            }
        }
    }

    /// Forgets what holds only as long as a device is linked.
    fn forget_link(&mut self, peer: PublicKey) {
        if let Some((_, user)) = self.engine.linked().find(|(device, _)| *device == peer) {
            self.remember_what_user_has(&user);
        }
        self.note_ended_link(peer);
        self.note_what_links_show();
        exchange::on_link_down(self, &peer);
        self.response_times.remove(&peer);
        self.faulty_network.on_link_down(&peer);
        self.known_helpers.remove_linked(&peer);
        self.remove_from_stages(peer);
        telling::on_link_down(self, &peer);
        returning::on_link_down(self, &peer);
        self.tell_features(NodeEvent::LinkDown(peer));
        self.feed(Event::LinkDown { peer });
    }

    /// Sends a live message to the members of an album.
    pub(crate) fn publish(&self, album: AlbumId, payload: Vec<u8>) {
        if self.publisher.as_ref().is_some_and(|publisher| publisher.try_send((album, payload)).is_err()) {
            tracing::warn!("gossip queue full; anti-entropy will mend it");
        }
    }

    /// Called when members may have changed: renews the rules on who may connect (the gate), subscribes to the live messages of
    /// the albums that are here, and dials known devices.
    pub fn access_changed(&mut self) {
        self.gate_changed();
        self.access_changes.notify_one();
        telling::tell_changes(self);
        self.update_names();
        self.handle.successions.wake();
        self.update_stage_members();

        let mut albums_here: BTreeSet<AlbumId> = self.engine.all_albums().map(crdt::Album::id).collect();
        albums_here.retain(|album| !self.engine.is_excluded_from(*album));
        if let Some(net) = &self.net {
            for album in albums_here.difference(&self.subscribed_albums) {
                net.subscribe(*album);
            }
            for album in self.subscribed_albums.difference(&albums_here) {
                net.unsubscribe(*album);
            }
            net.recheck();
        }
        self.subscribed_albums = if self.net.is_some() { albums_here } else { BTreeSet::new() };
        self.central.request_update();
        self.dial_known_devices();
    }

    /// The first step of [`Node::access_changed`]: renews the rules of the gate and the exclusions of the engine.
    pub(crate) fn gate_changed(&mut self) {
        let access = self.renew_exclusions(self.access_of_home());
        self.gate.set_access(access);
        self.gate.set_carriers(self.engine.carriers().map(|(_, user)| user).collect());
        self.gate.set_own_user(self.user());
    }

    /// Called at a logout: stops sending live messages, forgets all links, and returns `net` for the caller to shut down. If `net`
    /// has just reported the end of a link, this node hears of that once more.
    pub(crate) fn disconnect_bus(&mut self) -> Option<Net> {
        self.publisher = None;
        self.stages = Stages::default();
        self.swarm = Default::default();
        self.subscribed_albums.clear();
        for (peer, _) in self.engine.linked().collect::<Vec<_>>() {
            self.forget_link(peer);
        }
        if let Some(net) = &self.net {
            self.refusals.add_ended_guard(&net.counters());
            self.counter_baseline.add_ended_guard(net.carried());
        }
        self.net.take()
    }
}
