//! Takes in a *gossip* message, by which a peer tells all linked members of an album of new *ops* (signed edits) within
//! moments (docs/internals/protocol.md §5). `publish` is the sending side.
//!
//! Gossip may be lost. So after its ops are received, the message is also searched for signs that something was missed.
//! If there is one, a comparison of the album with the sender is planned (`sync`), which fetches the rest.

use crdt::id::{AlbumId, PublicKey};

use crate::Engine;
use crate::limits::SETTLE_MS;
use crate::membership::Membership;
use crate::messages::{Fate, Message};
use crate::receive::OpsFrom;
use crate::traffic::Kind;
use crate::wire::{self, Unreadable};

impl Engine {
    pub(crate) fn on_gossip(&mut self, now: u64, album: AlbumId, from: PublicKey, payload: &[u8]) {
        self.add_to_counter("gossip_messages_in", 1);
        self.add_to_counter("gossip_bytes_in", payload.len());
        let counted_as = |kind| Message::received(from, kind, Message::GOSSIP, payload.len()).about(album);
        let message = match wire::decode_message(payload) {
            Ok(message) => message,
            Err(error) => {
                self.count_message(counted_as(Kind::Refused));
                let is_from_newer_program = error == Unreadable::Unknown;
                let refusal_kind = if is_from_newer_program { "gossip_unknown" } else { "gossip_form" };
                return self.count_refusal(refusal_kind, Some(from));
            }
        };
        let kind = if message.ops.is_empty() { Kind::Hints } else { Kind::Edits };
        self.count_message(counted_as(kind));
        if let Some(watched) = self.last_message() {
            watched.set_ops(&message.ops);
        }

        let refusal_kind = match self.membership(&from, &album) {
            None => Some("gossip_foreign_album"),
            Some(Membership::Former) => Some("gossip_denied"),
            Some(Membership::Member | Membership::Unknown) => None,
        };
        if let Some(refusal_kind) = refusal_kind {
            self.note_fate(Fate::Refused);
            return self.count_refusal(refusal_kind, Some(from));
        }
        if self.loses(album, from, message.heads) {
            return self.note_fate(Fate::Lost);
        }

        // If this peer refused our last comparison, it may know us as a member by now.
        self.retry_sooner(now, from, album);
        let Some(replica) = self.albums.get_mut(&album) else { return };
        let missed_none = replica.note_message(from, message.epoch, message.seq);
        let received = self.receive_ops(now, album, from, message.ops, OpsFrom::Gossip);
        let Some(replica) = self.albums.get(&album) else { return };
        // The message has a hash of which ops its sender has.
        let has_equal_heads = replica.album.heads_root() == message.heads;
        if !missed_none {
            self.note_fate(Fate::Gap);
        }
        if has_equal_heads {
            self.note_equal_heads(album, from);
        } else {
            self.note_fate(Fate::Differs);
        }

        if received.any_early {
            // Some ops build on others that are not here.
            self.sync_by(now, album, from);
        } else if !missed_none || !has_equal_heads {
            // Ops that are on their way may close the difference by themselves.
            self.sync_by(now + SETTLE_MS, album, from);
        }
    }
}
