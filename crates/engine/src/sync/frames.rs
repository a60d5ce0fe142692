//! Takes in the *frames* (JSON messages) of a peer's answer during a *round*, the row of requests by which this device
//! compares an album with that peer and gets the *ops* (signed edits) that it lacks.
//!
//! The round's [`Request`] says what was asked, and has room for what comes of it. A frame only fills that room, or
//! hands ops to the album. The next request is sent when the answer has ended (`steps`). A frame that does not fit the
//! request, or that answers it a second time, ends the round.

use crdt::id::{AlbumId, Digest, PublicKey};
use serde_json::value::RawValue;

use super::Request;
use crate::Engine;
use crate::limits::{ANSWER_BYTES_MAX, HEADS_PER_ROUND_MAX};
use crate::receive::OpsFrom;
use crate::replica::Roots;
use crate::wire::{Answer, decode_answer};

/// Why a frame ends its round.
pub(crate) enum FrameError {
    /// The peer broke the protocol. It is counted under this one of [`crate::REFUSED_KINDS`].
    BadAnswer(&'static str),
    /// The peer refused to answer, or the round is gone here.
    NoAnswer,
}

impl Engine {
    pub(crate) fn on_round_frame(
        &mut self,
        now: u64,
        peer: PublicKey,
        album: AlbumId,
        frame: &[u8],
    ) -> Result<(), FrameError> {
        let our_album = &self.albums.get(&album).ok_or(FrameError::NoAnswer)?.album;
        let round = self.links.round(&peer, album).ok_or(FrameError::NoAnswer)?;
        round.answer_bytes += frame.len();
        if round.answer_bytes > ANSWER_BYTES_MAX {
            return Err(FrameError::BadAnswer("answer_too_long"));
        }
        let answer = decode_answer(frame).map_err(|_| FrameError::BadAnswer("answer_form"))?;
        let (_, request) = round.request.as_mut().ok_or(FrameError::NoAnswer)?;
        // A pattern such as `is_answered @ false` matches only while the request is open, and lets the arm close it.
        match (request, answer) {
            (_, Answer::Refused(_)) => {
                // The peer does not know us as a member yet, or no longer. A later round will tell.
                round.their_roots = None;
                self.add_to_counter("asked_in_vain", 1);
                return Err(FrameError::NoAnswer);
            }
            // The roots of the peer's hash trees.
            (Request::Hello { is_answered: is_answered @ false }, Answer::Roots { heads, facts }) => {
                *is_answered = true;
                round.their_roots = Some(Roots { heads, facts });
            }
            // The hashes of the 64 nodes below the root.
            (Request::Tree { differing_nodes: differing_nodes @ None }, Answer::Hashes(theirs)) => {
                *differing_nodes = Some(differing_indices(&our_album.tree_hashes(None), &theirs));
            }
            // The hashes of one node's 64 leaves. Leaves are numbered through the whole tree.
            (
                Request::Node { node, is_answered: is_answered @ false, differing_leaves, .. },
                Answer::Hashes(theirs),
            ) => {
                *is_answered = true;
                let first_leaf = u16::from(*node) * 64;
                let indices = differing_indices(&our_album.tree_hashes(Some(*node)), &theirs);
                differing_leaves.extend(indices.into_iter().map(|index| first_leaf + u16::from(index)));
            }
            // The *heads* in differing leaves: the last op of each author there. They may take several frames.
            (Request::Heads { unknown_heads, differing_seqs, .. }, Answer::Heads(heads)) => {
                for (actor, seq, _) in &heads {
                    differing_seqs.add_theirs(*actor, *seq);
                }
                let room = HEADS_PER_ROUND_MAX.saturating_sub(unknown_heads.len());
                let unknown = heads.into_iter().filter(|(_, _, hash)| !our_album.knows(hash));
                unknown_heads.extend(unknown.take(room));
            }
            // Any number of frames with ops, then one that ends them.
            (
                Request::Ops { is_cut: None, .. } | Request::Refs { is_answered: false, .. },
                Answer::Ops(ops),
            ) => {
                self.on_pulled_ops(now, peer, album, ops);
            }
            (Request::Ops { is_cut: is_cut @ None, .. }, Answer::End { more }) => *is_cut = Some(more),
            (Request::Refs { is_answered: is_answered @ false, .. }, Answer::End { .. }) => {
                *is_answered = true
            }
            _ => return Err(FrameError::BadAnswer("answer_misplaced")),
        }
        Ok(())
    }

    /// Hands ops to the album, and notes how far the ops of each author that was asked for have come.
    fn on_pulled_ops(&mut self, now: u64, peer: PublicKey, album: AlbumId, ops: Vec<Box<RawValue>>) {
        let received = self.receive_ops(now, album, peer, ops, OpsFrom::AntiEntropy);
        // There is no round any more if these ops say that the peer is no longer a member.
        let Some(round) = self.links.round(&peer, album) else { return };
        round.new_ops += received.new_count;
        if let Some((_, Request::Ops { asked, reached, .. })) = &mut round.request {
            for pull in asked {
                if let Some(reach) = received.reached.get(&pull.actor) {
                    reached.entry(pull.actor).or_default().merge(*reach);
                }
            }
        }
    }
}

/// The indices at which two lists of 64 hashes differ.
fn differing_indices(ours: &[Digest; 64], theirs: &[Digest]) -> Vec<u8> {
    let pairs = (0..64).zip(ours.iter().zip(theirs));
    pairs.filter(|(_, (ours, theirs))| ours != theirs).map(|(index, _)| index).collect()
}
