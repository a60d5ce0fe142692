//! Sends this engine's requests to peers, and hands the answers to whoever asked.
//!
//! The shell (the node) sends a request, then reports each *frame* (one JSON message) of the answer, and at last that
//! the answer has ended. Three parts of the engine ask. `sync` does so in its *rounds*, in which it compares an album
//! with a peer. `transfer` asks which image files a peer holds, and `tell` says what has changed here.
//! Frames of a request that is no longer known are ignored.

use crdt::id::PublicKey;

use crate::event::AskId;
use crate::links::{Purpose, SentRequest};
use crate::messages::Message;
use crate::sync::FrameError;
use crate::traffic::Kind;
use crate::wire::{Call, encode_call};
use crate::{Action, Engine};

impl Engine {
    /// Sends a request to a peer. The answer comes to `on_frame` and `on_ended`.
    pub(crate) fn ask(&mut self, peer: PublicKey, purpose: Purpose, call: &Call) -> AskId {
        let kind = Kind::from(call);
        let ask = self.links.add_request(SentRequest { peer, album: call.album(), purpose, kind });
        let body = encode_call(call);
        self.add_to_counter("requests_out", 1);
        self.count_message(Message::sent(peer, kind, call.name(), body.len()).about(call.album()));
        self.outbox.push(Action::Ask { ask, peer, body });
        ask
    }

    pub(crate) fn on_frame(&mut self, now: u64, ask: AskId, frame: &[u8]) {
        self.add_to_counter("answer_bytes_in", frame.len());
        let Some(SentRequest { peer, album, purpose, kind }) = self.links.request(ask) else { return };
        self.count_message(Message::received(peer, kind, Message::ANSWER, frame.len()).about(album));
        match purpose {
            Purpose::Round => {
                if let Err(error) = self.on_round_frame(now, peer, album, frame) {
                    if let FrameError::BadAnswer(refusal_kind) = error {
                        self.count_refusal(refusal_kind, Some(peer));
                    }
                    self.links.end_request(ask);
                    self.fail_round(now, peer, album);
                }
            }
            Purpose::Have => {
                // One frame is the whole answer. So a peer that never ends it cannot keep the request open.
                self.links.end_request(ask);
                self.on_have_frame(now, peer, album, frame);
                self.transfer.on_have_ended(now, peer, album);
            }
            Purpose::Stock => {
                self.links.end_request(ask);
                self.on_stock_frame(now, peer, album, frame);
                self.transfer.on_stock_ended(now, &peer, &album);
            }
            Purpose::Tell => {
                self.links.end_request(ask);
                self.on_tell_ended(now, peer, album, Some(frame));
            }
        }
    }

    /// An answer has ended. It is not whole if the link or the peer broke off.
    pub(crate) fn on_ended(&mut self, now: u64, ask: AskId, is_whole: bool) {
        let Some(SentRequest { peer, album, purpose, .. }) = self.links.end_request(ask) else { return };
        match purpose {
            Purpose::Round => self.on_round_answer_ended(now, peer, album, is_whole),
            Purpose::Have => self.transfer.on_have_ended(now, peer, album),
            Purpose::Stock => self.transfer.on_stock_ended(now, &peer, &album),
            Purpose::Tell => self.on_tell_ended(now, peer, album, None),
        }
    }
}
