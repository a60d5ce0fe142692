//! Leads a *round*, the comparison of an album with a peer, from one request to the next, and holds its first half: the
//! search for what differs.
//!
//! Both sides keep a hash tree over their *heads*, the last *ops* (signed edits) of each author. It has 64 nodes with
//! 64 leaves each. The search goes down the tree, one request at a time:
//!
//! ```text
//! Hello   are the roots equal?                 if so, the round ends
//! Tree    which nodes differ?
//! Node    which leaves of this node differ?    once for each differing node
//! Heads   which heads are in these leaves?     until all differing leaves are asked
//! ```
//!
//! Then `pull` fetches the heads that are unknown here. Each [`Request`] carries the findings so far, and `frames` adds
//! the answer to it.

use crdt::id::{AlbumId, PublicKey};

use super::Request;
use super::lag::DifferingSeqs;
use crate::Engine;
use crate::limits::{HEADS_PER_ROUND_MAX, LEAVES_MAX, STEPS_PER_ROUND_MAX};
use crate::links::Purpose;
use crate::replica::Roots;
use crate::wire::{Call, Head};

impl Engine {
    /// Begins a round.
    pub(super) fn send_hello(&mut self, now: u64, peer: PublicKey, album: AlbumId) {
        let Some(replica) = self.albums.get_mut(&album) else { return };
        let Roots { heads, facts } = replica.tell_roots(now);
        if let Some(round) = self.links.round(&peer, album) {
            round.due_at = None;
            round.new_ops = 0;
            round.request_count = 0;
        }
        let request = Request::Hello { is_answered: false };
        self.send_request(now, peer, request, &Call::Hello { album, heads, facts });
    }

    /// The answer to a round's request has ended. Goes on with the next request.
    pub(crate) fn on_round_answer_ended(
        &mut self,
        now: u64,
        peer: PublicKey,
        album: AlbumId,
        is_whole: bool,
    ) {
        let Some(replica) = self.albums.get(&album) else { return };
        let our_heads = replica.album.heads_root();
        let Some(round) = self.links.round(&peer, album) else { return };
        let Some((_, request)) = round.request.take().filter(|_| is_whole) else {
            return self.fail_round(now, peer, album);
        };
        let has_equal_heads = round.their_roots.is_some_and(|theirs| theirs.heads == our_heads);
        if has_equal_heads {
            self.note_equal_heads(album, peer);
        }

        match request {
            // The hello has told the peer our roots, so that it can fetch our ops.
            _ if self.is_receiving_paused => self.end_round(now, peer, album),
            Request::Hello { is_answered: true } if has_equal_heads => {
                self.ask_for_detached_ops(now, peer, album)
            }
            Request::Hello { is_answered: true } => {
                let request = Request::Tree { differing_nodes: None };
                self.send_request(now, peer, request, &Call::Tree { album, node: None });
            }
            Request::Tree { differing_nodes: Some(nodes) } => {
                self.ask_nodes(now, peer, album, nodes, Vec::new())
            }
            Request::Node { is_answered: true, nodes_left, differing_leaves, .. } => {
                self.ask_nodes(now, peer, album, nodes_left, differing_leaves)
            }
            Request::Heads { leaves_left, unknown_heads, differing_seqs } => {
                self.ask_heads(now, peer, album, leaves_left, unknown_heads, differing_seqs)
            }
            Request::Ops { asked, left, reached, is_cut: Some(is_cut) } => {
                let pulls = self.next_pulls(album, asked, left, &reached, is_cut);
                self.ask_ops(now, peer, album, pulls);
            }
            Request::Refs { asked, is_answered: true } => self.ask_refs(now, peer, album, asked),
            // The answer ended without the frame that was asked for.
            _ => self.fail_round(now, peer, album),
        }
    }

    /// Asks for the leaves of the next differing node, or after the last one for heads.
    fn ask_nodes(
        &mut self,
        now: u64,
        peer: PublicKey,
        album: AlbumId,
        mut nodes: Vec<u8>,
        differing_leaves: Vec<u16>,
    ) {
        let Some(node) = nodes.pop() else {
            let (unknown_heads, differing_seqs) = (Vec::new(), DifferingSeqs::default());
            return self.ask_heads(now, peer, album, differing_leaves, unknown_heads, differing_seqs);
        };
        let request = Request::Node { node, is_answered: false, nodes_left: nodes, differing_leaves };
        self.send_request(now, peer, request, &Call::Tree { album, node: Some(node) });
    }

    /// Asks for the heads in the next differing leaves. After the last one, or with enough heads for one round, it goes
    /// on to pull them.
    fn ask_heads(
        &mut self,
        now: u64,
        peer: PublicKey,
        album: AlbumId,
        mut leaves: Vec<u16>,
        unknown_heads: Vec<Head>,
        mut differing_seqs: DifferingSeqs,
    ) {
        let Some(replica) = self.albums.get(&album) else { return };
        if leaves.is_empty() || unknown_heads.len() >= HEADS_PER_ROUND_MAX {
            // How far both sides are apart, for people to see.
            if let Some(round) = self.links.round(&peer, album) {
                round.lag = Some(differing_seqs.lag(&replica.album));
            }
            return self.pull_heads(now, peer, album, unknown_heads);
        }
        let leaves_left = leaves.split_off(leaves.len().min(LEAVES_MAX));
        for head in leaves.iter().flat_map(|leaf| replica.album.heads_in_leaf(*leaf)) {
            differing_seqs.add_ours(head.actor, head.seq);
        }
        let request = Request::Heads { leaves_left, unknown_heads, differing_seqs };
        self.send_request(now, peer, request, &Call::Heads { album, leaves });
    }

    /// Sends the next request of a round, or ends a round that has made too many.
    pub(super) fn send_request(&mut self, now: u64, peer: PublicKey, request: Request, call: &Call) {
        let album = call.album();
        let Some(round) = self.links.round(&peer, album) else { return };
        round.request_count += 1;
        if round.request_count > STEPS_PER_ROUND_MAX {
            return self.end_round(now, peer, album);
        }
        let ask = self.ask(peer, Purpose::Round, call);
        if let Some(round) = self.links.round(&peer, album) {
            round.answer_bytes = 0;
            round.request = Some((ask, request));
        }
    }
}
