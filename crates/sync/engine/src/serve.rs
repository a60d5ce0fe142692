//! Answers what linked peers ask about an album (docs/internals/protocol.md §6). A peer that compares its copy with ours asks for
//! hashes of our hash tree, for *heads* (the last edits of each author) and for *ops* (the signed edits themselves).
//! One that fetches images asks for their bytes, the *blobs*; those the shell (the node) sends.
//!
//! Only devices whose user may read the album now get an answer, and a blob is served only if the album names it. Some
//! carriers (`member_news`) may read the ops too. An answer is a list of *frames*, JSON messages. It is *fenced*: the shell gets it only when all ops of which it may
//! speak are on disk.

use std::collections::BTreeSet;
use std::sync::Arc;

use crdt::Album;
use crdt::header::OpRef;
use crdt::id::{AlbumId, PublicKey};
use crdt::op::Op;

use crate::event::CallId;
use crate::limits::{HEADS_PER_FRAME, OPS_ANSWER_BYTES, OPS_CHUNK_BYTES};
use crate::membership::Membership;
use crate::messages::Message;
use crate::replica::Roots;
use crate::traffic::Kind;
use crate::wire::{Answer, Call, RefusalCode, chunks, decode_answer, decode_call, encode_answer};
use crate::{Action, Engine};

impl Engine {
    pub(crate) fn on_called(&mut self, now: u64, call: CallId, peer: PublicKey, body: &[u8]) {
        self.add_to_counter("requests_in", 1);
        let request = match decode_call(body) {
            Ok(request) => request,
            Err(refused) => {
                self.count_refusal("request_form", Some(peer));
                self.count_message(Message::received(peer, Kind::Refused, "request", body.len()));
                return self.refuse(call, peer, refused.code, &refused.message);
            }
        };
        let id = request.album();
        let counted_as = |kind| Message::received(peer, kind, request.name(), body.len()).about(id);
        if !self.may_read(peer, &id) && !self.may_ask_as_carrier(peer, &request) {
            self.count_message(counted_as(Kind::Refused));
            // The answer is the same for an album that is not here, so that nobody can probe for ids.
            self.count_refusal("request_denied", Some(peer));
            if self.membership(&peer, &id) == Some(Membership::Member) {
                // The album is still empty here. This peer asks, so it takes us for a member and can bring it.
                self.retry_sooner(now, peer, id);
            }
            return self.refuse(call, peer, RefusalCode::Denied, "not an album that you may read here");
        }
        self.count_message(counted_as(Kind::from(&request)));
        self.answer_request(now, call, peer, request);
    }

    /// Answers the request of a peer that may read the album.
    fn answer_request(&mut self, now: u64, call: CallId, peer: PublicKey, request: Call) {
        let (id, kind) = (request.album(), Kind::from(&request));
        let Some(replica) = self.albums.get(&id) else { return };
        let album = &replica.album;
        if matches!(request, Call::Have { .. } | Call::Blobs { .. } | Call::Blob { .. }) {
            self.transfer.receipts.note_album(&peer, id, true);
        }
        match request {
            Call::Hello { heads, facts, .. } => {
                let Some(ours) = self.albums.get_mut(&id).map(|replica| replica.tell_roots(now)) else {
                    return;
                };
                let answer = encode_answer::roots(ours.heads, ours.facts);
                self.answer(call, peer, id, kind, vec![answer]);
                self.on_hello(now, peer, id, Roots { heads, facts });
            }
            Call::Tree { node, .. } => {
                let answer = encode_answer::hashes(&album.tree_hashes(node));
                self.answer(call, peer, id, kind, vec![answer]);
            }
            Call::Heads { leaves, .. } => {
                let frames = heads_frames(album, leaves);
                self.answer(call, peer, id, kind, frames);
            }
            Call::Ops { want, .. } => {
                let frames = ops_frames(album.ops_wanted(&want));
                self.answer(call, peer, id, kind, frames);
            }
            Call::Refs { refs, .. } => {
                let refs: Vec<OpRef> =
                    refs.into_iter().map(|(actor, seq, header)| OpRef { actor, seq, header }).collect();
                let frames = ops_frames(album.ops_by_refs(&refs).into_iter());
                self.answer(call, peer, id, kind, frames);
            }
            Call::Have { blobs, .. } => {
                let is_declined = |blob| album.names_blob(blob) && self.is_left_out(blob);
                let declined: Vec<bool> = blobs.iter().map(is_declined).collect();
                let are_here: Vec<bool> = blobs.iter().map(|blob| self.serves(album, blob)).collect();
                let more = blobs
                    .into_iter()
                    .filter(|it| album.names_blob(it) && self.transfer.has_chunks_to_tell(it));
                self.followers.add_blobs(id, peer, more);
                let answer = encode_answer::have_and_declined(&are_here, &declined);
                self.answer(call, peer, id, kind, vec![answer]);
            }
            Call::Stock { buckets, .. } => self.answer_stock(now, call, peer, id, buckets),
            Call::Tell { blobs, marks, .. } => {
                self.on_told(now, (peer, id), blobs, marks);
                self.answer(call, peer, id, kind, vec![encode_answer::end(false)]);
            }
            Call::Blobs { blobs, .. } => {
                // Each with its index in the request.
                let mut served_blobs: Vec<_> = (0..).zip(blobs).collect();
                served_blobs.retain(|(_, blob)| self.serves(album, blob) && !self.is_being_freed(blob));
                if served_blobs.is_empty() {
                    return self.refuse(call, peer, RefusalCode::NotFound, "those bytes are not here");
                }
                self.outbox.push_fenced(Action::ServeBlobs { call, peer, blobs: served_blobs });
            }
            // A large blob takes two requests: `Chunks` for the list of its chunks, then `Blob` for some of them.
            Call::Chunks { blob, .. } | Call::Blob { blob, .. }
                if !self.serves_chunks(album, &blob) || self.is_being_freed(&blob) =>
            {
                self.refuse(call, peer, RefusalCode::NotFound, "those bytes are not here");
            }
            Call::Chunks { blob, .. } => self.outbox.push_fenced(Action::ServeList { call, peer, blob }),
            Call::Blob { blob, chunks, .. } => {
                self.transfer.note_given(album, blob, &chunks);
                self.outbox.push_fenced(Action::ServeChunks { call, peer, blob, chunks });
            }
        }
    }

    /// Whether a blob is served under this album: the album names it, and it is here.
    fn serves(&self, album: &Album, blob: &crdt::id::BlobHash) -> bool {
        album.names_blob(blob) && self.transfer.is_here(blob)
    }

    /// As [`Engine::serves`], also if only some of its chunks are here.
    fn serves_chunks(&self, album: &Album, blob: &crdt::id::BlobHash) -> bool {
        self.serves(album, blob) || (self.transfer.has_part(blob) && album.names_blob(blob))
    }

    pub(crate) fn may_read(&self, peer: PublicKey, id: &AlbumId) -> bool {
        let has_genesis = self.albums.get(id).is_some_and(|replica| replica.album.has_genesis());
        has_genesis && self.membership(&peer, id) == Some(Membership::Member)
    }

    /// Whether a carrier, or somebody who has returned, may make this request (`member_news`). Neither gets a file.
    fn may_ask_as_carrier(&self, peer: PublicKey, request: &Call) -> bool {
        let id = request.album();
        let is_about_ops = match request {
            // Whoever has nothing of the album can bring nothing.
            Call::Hello { heads, .. } => *heads != Album::empty(id).heads_root(),
            Call::Tree { .. } | Call::Heads { .. } | Call::Ops { .. } | Call::Refs { .. } => true,
            _ => false,
        };

        let Some(user) = self.links.user(&peer).filter(|_| is_about_ops) else { return false };
        let is_carrier = self.membership(&peer, &id) == Some(Membership::Unknown);
        (is_carrier && self.shows_history_to(&id, &user)) || self.has_returned(id, user, peer)
    }

    pub(crate) fn answer(
        &mut self,
        call: CallId,
        peer: PublicKey,
        album: AlbumId,
        kind: Kind,
        frames: Vec<Vec<u8>>,
    ) {
        for frame in &frames {
            self.count_message(Message::sent(peer, kind, Message::ANSWER, frame.len()).about(album));
            if let Some(watched) = self.last_message().filter(|_| kind == Kind::Pull)
                && let Ok(Answer::Ops(ops)) = decode_answer(frame)
            {
                watched.set_ops(&ops);
            }
        }
        self.add_to_counter("answer_bytes_out", frames.iter().map(Vec::len).sum());
        self.outbox.push_fenced(Action::Answer { call, frames });
    }

    fn refuse(&mut self, call: CallId, peer: PublicKey, code: RefusalCode, message: &str) {
        let frame = encode_answer::refused(code, message);
        self.count_message(Message::sent(peer, Kind::Refused, Message::ANSWER, frame.len()));
        self.outbox.push_fenced(Action::Answer { call, frames: vec![frame] });
    }
}

/// Writes the heads in these leaves of the hash tree as frames.
fn heads_frames(album: &Album, leaves: Vec<u16>) -> Vec<Vec<u8>> {
    // A leaf asked for twice is answered once.
    let leaves: BTreeSet<u16> = leaves.into_iter().collect();
    let heads = leaves.into_iter().flat_map(|leaf| album.heads_in_leaf(leaf));
    let heads: Vec<_> = heads.map(|head| (head.actor, head.seq, head.hash)).collect();
    let mut frames: Vec<_> = heads.chunks(HEADS_PER_FRAME).map(encode_answer::heads).collect();
    if frames.is_empty() {
        // An asker takes an answer without any frame for a failure.
        frames.push(encode_answer::heads(&[]));
    }
    frames
}

/// Writes ops as frames, and a last frame that says whether there are more. The answer is cut at [`OPS_ANSWER_BYTES`],
/// and the asker goes on from there.
fn ops_frames(wanted_ops: impl Iterator<Item = Arc<Op>>) -> Vec<Vec<u8>> {
    // Each op's text is made when it is taken, so no more are taken than it needs to pass the limit.
    let mut ops = Vec::new();
    let mut text_bytes = 0;
    for op in wanted_ops {
        text_bytes += op.bytes().len();
        ops.push(op);
        if text_bytes > OPS_ANSWER_BYTES {
            break;
        }
    }
    let mut frames = Vec::new();
    let mut frame_bytes = 0;
    let mut is_cut = false;
    for run in chunks(&ops, OPS_CHUNK_BYTES) {
        let frame = encode_answer::ops(run);
        frame_bytes += frame.len();
        is_cut = frame_bytes > OPS_ANSWER_BYTES;
        if is_cut {
            break;
        }
        frames.push(frame);
    }
    frames.push(encode_answer::end(is_cut));
    frames
}
