//! The node's only loop ([`Node::run`]). It alone owns the state of the node and the *engine*, which holds the albums and
//! decides what to store, send and fetch, but does no input or output itself.
//!
//! Each turn takes one input: a closure that a command sent through a [`Handle`], something from a peer, or a timer. Events go
//! to the engine ([`Node::feed`]), which answers with actions, and [`Node::carry_out`] starts these. Everything slow (disk,
//! network, pictures) happens in other tasks, which report back as inputs.
//!
//! The structs [`Node`] and [`Snapshot`] are in `state`. The actions are done in `storage` (the database), `links` (messages to all members) and
//! `peer_requests` (requests to and from one peer).
//!
//! Some turns grow with an album (docs/internals/performance.md, "A life's photos"): its first purge, a member
//! who leaves one of several shared albums, and a disk that fills up. Each new link passes over the trash.

pub mod activity;
mod beat;
pub(crate) mod change;
mod clock;
#[cfg(test)]
pub(crate) mod disk_failure_tests;
mod gossip_faults;
mod handle;
mod holding_back;
mod large_edit;
mod links;
pub(crate) mod order;
pub(crate) mod origin;
pub(crate) mod past;
mod peer_requests;
pub mod rest;
mod small_values;
mod snapshot;
mod spaces;
mod standstill;
mod state;
pub(crate) mod storage;
pub mod watchdog;

use std::time::{Duration, Instant};

use crate::feature::NodeEvent;
use engine::wire::{Call, decode_call};
use engine::{Action, Event, Outcome};
use messages::Failure;

use crate::news::BytesOrigin;
use crate::storage::blobs::{BlobPart, ChunkOrder};
use crate::storage::small_blobs::SmallBlob;
use crate::{albums, news, storage::blobs, storage::disk_room, swarm, verify::version_audit};

pub(crate) use beat::BEAT;
pub use beat::sleep_to_beat;
pub use change::ChangeId;
pub use clock::{clock_ms, rfc3339, started_ms};
pub use gossip_faults::GossipFaults;
pub use handle::{Handle, Input};
pub(crate) use holding_back::Awaited;
pub use large_edit::{EditTurn, EditTurns, FACTS_PER_TURN, LargeEdit, LastCheck, Wish};
pub use origin::Origin;
pub(crate) use snapshot::releasing_memory;
pub use state::{InputQueues, Node, NodeParts, Snapshot};
pub use storage::{ARRIVAL_TIMES, CLOCK_SLACK_MS, Durable};
pub(crate) use storage::{StoredAlbum, receive_stored_ops, write_of};

/// A turn that takes so long is logged. `scripts/scale/large_album.py` reads these lines.
const LONG_TURN: Duration = Duration::from_millis(5);

/// Whether background work may follow from an event, even if the engine does nothing about it.
fn ends_rest(event: &Event) -> bool {
    match event {
        Event::LinkUp { .. } | Event::LinkDown { .. } => true,
        // A peer tells which files it has. A busy node saves itself the decoding.
        Event::Called { body, .. } => {
            rest::is_resting() && matches!(decode_call(body), Ok(Call::Tell { .. }))
        }
        _ => false,
    }
}

impl Snapshot {
    /// The path of the home as people are told it.
    pub fn shown_home(&self) -> &std::path::Path {
        self.missing_home.as_deref().unwrap_or(self.home.path())
    }

    /// Milliseconds since this node started. The engine uses this as its time.
    pub fn now(&self) -> u64 {
        u64::try_from(self.started_at.elapsed().as_millis()).unwrap_or(u64::MAX)
    }
}

impl Node {
    /// Runs the loop until the node is told to end, or a disk error ends it; returns that error.
    pub async fn run(mut self, mut queues: InputQueues) -> Result<(), Failure> {
        /// How long to sleep if no timer is set. Any input ends the sleep.
        const LONGEST_SLEEP: Duration = Duration::from_secs(3600);
        let mut turn_began = Instant::now();
        let mut last_file_counts = (0, 0);
        rest::allow(self.config.periods.endless_rest_after);
        loop {
            swarm::plan_if_due(&mut self);
            self.carry_out();
            self.request_small_blobs();

            // Files come, go and become wanted also without an action of the engine.
            let file_counts = (self.engine.blob_count(), self.engine.pending().0);
            if std::mem::replace(&mut last_file_counts, file_counts) != file_counts {
                rest::wake();
            }

            if let Some(failure) = self.fatal_failure.take() {
                self.end().await;
                return Err(failure);
            }
            if turn_began.elapsed() >= LONG_TURN {
                tracing::debug!(ms = turn_began.elapsed().as_millis(), "a long turn");
                // The tasks that it has woken may wait for this very thread.
                tokio::task::yield_now().await;
            }
            // Besides the engine, the stages (live votes on a filter), the plans of links and a story's delays have timers.
            let timers = [
                self.engine.next_timer(),
                self.stages.next_timer(),
                self.swarm.next_timer(),
                self.faulty_network.next_timer(),
            ];
            let next_timer = timers.into_iter().flatten().min();
            let until_timer = next_timer.map(|at| Duration::from_millis(at.saturating_sub(self.now())));
            let input = tokio::select! {
                // In this order, commands and finished writes come before what peers send.
                biased;
                Some(input) = queues.inputs.recv() => input,
                Some(input) = queues.peer_inputs.recv() => input,
                Some(event) = queues.net_events.recv() => Input::Closure(Box::new(|node| node.on_net(event))),
                () = tokio::time::sleep(until_timer.unwrap_or(LONGEST_SLEEP)) => Input::Closure(Box::new(|node| {
                    node.feed(Event::Tick);
                    node.tick_stages();
                    node.deliver_due_gossip();
                })),
            };
            turn_began = Instant::now();
            self.standstill.note_turn(clock_ms());
            match input {
                Input::Event(event) => self.feed(event),
                Input::Closure(closure) => closure(&mut self),
                Input::Stop => break,
            }
        }
        self.end().await;
        self.write_checkpoints();
        self.write_stubs();
        // Dropping the database would wait too, but a background task may still hold it when the process exits.
        let _ = self.queued_writes().await;
        Ok(())
    }

    /// Has the loop end after this turn.
    pub(crate) fn end_with(&mut self, failure: Failure) {
        self.fatal_failure = Some(failure);
    }

    async fn end(&mut self) {
        crate::keep::store_receipts(self, true);
        self.note_what_links_show();
        self.engine.linked().for_each(|(_, user)| self.remember_what_user_has(&user));
        if let Some(net) = self.net.take() {
            net.shutdown().await;
        }
        // Whoever waits for a write hears that the node has ended.
        self.pending_writes.clear();
        self.sockets.remove();
    }

    /// Passes an event to the engine, and carries out what the engine wants then.
    pub fn feed(&mut self, event: Event) {
        if matches!(
            event,
            Event::Fetched { outcome: Outcome::NoRoom, .. }
                | Event::ChunksFetched { outcome: Outcome::NoRoom, .. }
        ) {
            disk_room::on_failed_download(self);
        }
        if ends_rest(&event) {
            rest::wake();
        }

        let now = self.now();
        self.engine.handle(now, event);
        self.note_engine_refusals();
        self.carry_out();
    }

    /// Carries out what the engine asks for, in its order, until nothing is left. An *op* is a signed change to an album, a
    /// *blob* the bytes of an image, and a *version* an image that was made from another one with filters.
    pub fn carry_out(&mut self) {
        let feed = &self.readable.handle.blob_traffic.feed;
        for message in self.readable.engine.take_messages(feed.is_watched()) {
            feed.send(message);
        }

        while let Some(action) = self.engine.poll() {
            // Idle peers also ask and answer, when they compare their albums.
            if !matches!(action, Action::Ask { .. } | Action::Answer { .. }) {
                rest::wake();
            }

            match action {
                Action::Persist { token, album, ops, news } => {
                    self.persist(token, album, &ops, &news);
                    self.learn_authors(album, &ops);
                    self.look_for_files_of(&ops);
                }
                Action::Remember { incarnation } => self.adopt_incarnation(incarnation),
                Action::Reload { album } => {
                    if let Err(failure) = self.load_album(album) {
                        self.fatal_failure = Some(failure);
                    }
                }
                Action::Publish { album, payload } => self.publish(album, payload),
                Action::Ask { ask, peer, body } => self.ask(ask, peer, body),
                Action::Answer { call, frames } => self.answer(call, frames),
                Action::ServeBlobs { call, peer, blobs } => self.serve_small_blobs(call, peer, blobs),
                Action::ServeList { call, peer, blob } => {
                    self.serve_blob(call, peer, blob, BlobPart::ChunkList)
                }
                Action::ServeChunks { call, peer, blob, chunks } => {
                    self.serve_blob(call, peer, blob, BlobPart::Chunks(chunks))
                }
                Action::Fetch { fetch, peer, album, blob, size } if size <= engine::limits::SMALL_BYTES => {
                    self.small_blobs.add(peer, SmallBlob { fetch, album, blob, size });
                }
                Action::Fetch { fetch, peer, album, blob, size } => {
                    self.fetch_blob(fetch, peer, album, blob, size)
                }
                Action::FetchChunks { fetch, peer, album, blob, size, chunks } => {
                    blobs::fetch_chunks(self, ChunkOrder { fetch, peer, album, blob, size, chunks })
                }
                // An album that was quit stays only to send its last ops.
                Action::Changed { album, .. } | Action::Arrived { album, .. }
                    if albums::has_quit(self, &album) => {}
                // What happens in a hidden album is no news.
                Action::Changed { album, .. } if self.engine.shelf(&album).is_some() => {
                    crate::succession::on_changes(self, album);
                    crate::carried::on_changes(self, album);
                }
                Action::Changed { album, changes, mine } => {
                    crate::succession::on_changes(self, album);
                    albums::on_changes(self, album, &changes, mine);
                    news::report_changes(self, album, &changes, mine);
                    crate::overruled::on_changes(self, album, &changes);
                    crate::carried::on_changes(self, album);
                    let name_of = |user: &_| self.name_of(user);
                    if let Some(album) = self.engine.album(&album)
                        && let Some(news) = self.purging.on_changes(album, &changes, mine, name_of)
                    {
                        crate::news::report(self, Some(album.name().to_owned()), news);
                    }
                    version_audit::note_new_versions(self, album, &changes);
                    self.tell_features(NodeEvent::AlbumChanged { album, changes: &changes, by_me: mine });
                }
                Action::Arrived { album, blob } => {
                    crate::keep::fetched::note(self, album, blob);
                    news::report_bytes_ready(self, self.followed(album), blob, BytesOrigin::Downloaded);
                    version_audit::retry_waiting_versions(self);
                }
                Action::Access { news } => {
                    self.store_member_news(&news);
                    self.access_changed();
                }
            }
        }
    }
}
