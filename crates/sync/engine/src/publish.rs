//! Sends new *ops* (signed edits) to all linked members of an album, which is called *gossip*. They may be this
//! device's own, or ops that it has just heard of and passes on. The [`Strategy`] decides the form (docs/internals/protocol.md
//! §5):
//!
//! | strategy | what goes out | when |
//! |---|---|---|
//! | `Op` | each new op in a message of its own | at once |
//! | `Delta` | the new ops together | [`DELTA_MS`] after the first of them |
//! | `State` | all ops of the album, its *state*, in parts with pauses between them | from [`STATE_MS`] after a change |
//!
//! What is not sent at once is *gathered* in the album's `Replica`, and [`Engine::flush_due`] sends it when its time
//! has come.

use std::sync::Arc;

use crdt::id::AlbumId;
use crdt::op::Op;

use crate::limits::{DELTA_MS, OPS_CHUNK_BYTES, STATE_MS};
use crate::messages::{Fate, Message};
use crate::traffic::Kind;
use crate::wire;
use crate::{Action, Engine, Strategy};

impl Engine {
    /// Publishes ops that are new here, at once or later, as the strategy says.
    pub(crate) fn publish_or_gather(&mut self, now: u64, album: AlbumId, ops: Vec<Arc<Op>>) {
        let Some(replica) = self.albums.get_mut(&album) else { return };
        let edit_count = ops.len();
        match self.config.strategy {
            Strategy::Op => {
                for op in ops {
                    self.publish(album, &[op]);
                }
            }
            Strategy::Delta => replica.gather(ops, now + DELTA_MS),
            // The new ops need not be kept, as all ops of the album are sent.
            Strategy::State => replica.gather(Vec::new(), now + STATE_MS),
        }
        self.add_to_counter("edits_spread", edit_count);
    }

    /// Publishes the gathered ops of albums whose time has come.
    pub(crate) fn flush_due(&mut self, now: u64) {
        let due = self.albums.iter().filter(|(_, replica)| replica.is_due(now));
        for album in due.map(|(id, _)| *id).collect::<Vec<_>>() {
            if self.config.strategy == Strategy::State {
                self.publish_next_part(now, album);
            } else if let Some(replica) = self.albums.get_mut(&album) {
                let ops = replica.take_gathered();
                for run in wire::chunks(&ops, OPS_CHUNK_BYTES) {
                    self.publish(album, run);
                }
            }
        }
    }

    /// With the strategy `State`: publishes the next part of all ops of an album. If the album changes meanwhile, its
    /// newer state is sent after this one.
    fn publish_next_part(&mut self, now: u64, album: AlbumId) {
        let Some(replica) = self.albums.get_mut(&album) else { return };
        if replica.state_left.is_empty() {
            // A new state begins, which covers all changes so far.
            replica.take_gathered();
            replica.state_left = replica.album.needed_ops().cloned().collect();
        }
        let text_lengths = replica.state_left.iter().map(|op| op.bytes().len());
        let op_count = wire::run_len(text_lengths, OPS_CHUNK_BYTES);
        let part: Vec<Arc<Op>> = replica.state_left.drain(..op_count).collect();
        replica.plan_next_part(now);
        self.publish(album, &part);
    }

    /// Publishes a message without ops, which tells others that something is new here.
    pub(crate) fn publish_hint(&mut self, album: AlbumId) {
        self.publish(album, &[]);
    }

    /// Makes one message. It has a running number and a hash of what is here (`heads`), by which receivers notice what
    /// they missed. The shell gets it when its ops are on disk.
    fn publish(&mut self, album: AlbumId, ops: &[Arc<Op>]) {
        let Some(replica) = self.albums.get_mut(&album) else { return };
        replica.published += 1;
        let heads = replica.album.heads_root();
        let payload = wire::encode_message(replica.epoch, replica.published, &heads, ops);
        self.add_to_counter("gossip_messages_out", 1);
        self.add_to_counter("gossip_bytes_out", payload.len());
        self.add_to_counter("gossip_ops_out", ops.len());
        let kind = if ops.is_empty() { Kind::Hints } else { Kind::Edits };
        if kind == Kind::Edits {
            self.add_to_counter("edit_messages_out", 1);
            self.add_to_counter("edit_bytes_out", payload.len());
        }
        let own_actor =
            self.me.as_ref().filter(|_| self.watched_messages.is_some()).map(|me| me.author.actor());
        for peer in self.linked_members(&album) {
            self.count_message(Message::sent(peer, kind, Message::GOSSIP, payload.len()).about(album));

            let Some(watched) = self.watched_messages.as_mut().and_then(|all| all.last_mut()) else {
                continue;
            };
            for op in ops {
                watched.add_op(op);
                if own_actor != Some(op.header.actor) && !self.further_actors.contains(&op.header.actor) {
                    watched.add_fate(Fate::Forwarded);
                }
            }
        }
        self.outbox.push_fenced(Action::Publish { album, payload });
    }
}
