//! Takes in a *gossip* message, by which a peer tells all linked members of an album of new *ops* (signed edits) within
//! moments (docs/internals/protocol.md §5). `publish` is the sending side.
//!
//! Gossip may be lost. So after its ops are received, the message is also searched for signs that something was missed.
//! If there is one, a comparison of the album with the sender is planned (`sync`), which fetches the rest.

use crdt::id::{AlbumId, PublicKey};

use crate::Engine;
use crate::limits::SETTLE_MS;
use crate::membership::Membership;
use crate::receive::OpsFrom;
use crate::traffic::Kind;
use crate::wire::{self, Unreadable};

impl Engine {
    pub(crate) fn on_gossip(&mut self, now: u64, album: AlbumId, from: PublicKey, payload: &[u8]) {
        self.add_to_counter("gossip_messages_in", 1);
        self.add_to_counter("gossip_bytes_in", payload.len());
        let message = match wire::decode_message(payload) {
            Ok(message) => message,
            Err(error) => {
                self.traffic.received(from, Kind::Refused, payload.len());
                let is_from_newer_program = error == Unreadable::Unknown;
                let refusal_kind = if is_from_newer_program { "gossip_unknown" } else { "gossip_form" };
                return self.count_refusal(refusal_kind, Some(from));
            }
        };
        let kind = if message.ops.is_empty() { Kind::Hints } else { Kind::Edits };
        self.traffic.received(from, kind, payload.len());
        match self.membership(&from, &album) {
            None => return self.count_refusal("gossip_foreign_album", Some(from)),
            Some(Membership::Former) => return self.count_refusal("gossip_denied", Some(from)),
            Some(Membership::Member | Membership::Unknown) => {}
        }
        // If this peer refused our last comparison, it may know us as a member by now.
        self.retry_sooner(now, from, album);
        let Some(replica) = self.albums.get_mut(&album) else { return };
        let missed_none = replica.note_message(from, message.epoch, message.seq);
        let received = self.receive_ops(now, album, from, message.ops, OpsFrom::Gossip);
        let Some(replica) = self.albums.get(&album) else { return };
        // The message has a hash of which ops its sender has.
        let has_equal_heads = replica.album.heads_root() == message.heads;
        if received.any_early {
            // Some ops build on others that are not here.
            self.sync_by(now, album, from);
        } else if !missed_none || !has_equal_heads {
            // Ops that are on their way may close the difference by themselves.
            self.sync_by(now + SETTLE_MS, album, from);
        }
    }
}
