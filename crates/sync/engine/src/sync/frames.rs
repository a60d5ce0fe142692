//! Takes in the *frames* (JSON messages) of a peer's answer during a *round*, the row of requests by which this device
//! compares an album with that peer and gets the *ops* (signed edits) that it lacks.
//!
//! Each side has a hash tree over its *heads*, the last op of each author: a root, 64 nodes below it, and 64 leaves below each
//! node. A round walks down the tree where the hashes differ, one [`Request`] at a time:
//!
//! | request | frames of its answer | what is noted in the round |
//! |---|---|---|
//! | `Hello` | one `Roots` | the roots of the peer's trees |
//! | `Tree` | one `Hashes`, of the nodes | which nodes differ |
//! | `Node` | one `Hashes`, of that node's leaves | which leaves differ |
//! | `Heads` | any number of `Heads`, from those leaves | which heads are unknown here |
//! | `Ops`, `Refs` | any number of `Ops`, then one `End` | that the answer has ended; the ops go to the album |
//!
//! Any other frame ends the round. This file sends nothing: `steps.rs` sends the next request when the answer has ended.

use crdt::id::{AlbumId, Digest, PublicKey};
use serde_json::value::RawValue;

use super::Request;
use crate::Engine;
use crate::limits::{ANSWER_BYTES_MAX, HEADS_PER_ROUND_MAX};
use crate::messages::Fate;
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
    /// Takes in one frame of the answer to the open request of the round with `peer` about `album`.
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
        match (request, answer) {
            (_, Answer::Refused(_)) => {
                // The peer does not know us as a member yet, or no longer. A later round will tell.
                round.their_roots = None;
                self.add_to_counter("asked_in_vain", 1);
                self.note_fate(Fate::Refused);
                return Err(FrameError::NoAnswer);
            }
            (Request::Hello { is_answered }, Answer::Roots { heads, facts }) if !*is_answered => {
                *is_answered = true;
                round.their_roots = Some(Roots { heads, facts });
            }
            (Request::Tree { differing_nodes }, Answer::Hashes(theirs)) if differing_nodes.is_none() => {
                *differing_nodes = Some(differing_indices(&our_album.tree_hashes(None), &theirs));
            }
            (Request::Node { node, is_answered, differing_leaves, .. }, Answer::Hashes(theirs))
                if !*is_answered =>
            {
                *is_answered = true;
                // Leaves are numbered through the whole tree.
                let first_leaf = u16::from(*node) * 64;
                let indices = differing_indices(&our_album.tree_hashes(Some(*node)), &theirs);
                differing_leaves.extend(indices.into_iter().map(|index| first_leaf + u16::from(index)));
            }
            (Request::Heads { unknown_heads, differing_seqs, .. }, Answer::Heads(heads)) => {
                // A head is (author, sequence number, hash). The numbers tell how far the two sides are apart.
                for (actor, seq, _) in &heads {
                    differing_seqs.add_theirs(*actor, *seq);
                }
                let room = HEADS_PER_ROUND_MAX.saturating_sub(unknown_heads.len());
                let unknown = heads.into_iter().filter(|(_, _, hash)| !our_album.knows(hash));
                unknown_heads.extend(unknown.take(room));
            }
            // Ops are welcome until `End` has come, which sets `is_cut` or `is_answered` below.
            (
                Request::Ops { is_cut: None, .. } | Request::Refs { is_answered: false, .. },
                Answer::Ops(ops),
            ) => {
                self.on_pulled_ops(now, peer, album, ops);
            }
            // `more` says that the answer was cut at its size limit.
            (Request::Ops { is_cut, .. }, Answer::End { more }) if is_cut.is_none() => *is_cut = Some(more),
            (Request::Refs { is_answered, .. }, Answer::End { .. }) if !*is_answered => *is_answered = true,
            _ => return Err(FrameError::BadAnswer("answer_misplaced")),
        }
        Ok(())
    }

    /// Hands ops to the album. For each author whose ops were asked for, it notes in `reached` which of them have come.
    fn on_pulled_ops(&mut self, now: u64, peer: PublicKey, album: AlbumId, ops: Vec<Box<RawValue>>) {
        if let Some(watched) = self.last_message() {
            watched.set_ops(&ops);
        }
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
