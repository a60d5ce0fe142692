//! Finds out which linked peers hold which *blobs*, the bytes of images and previews. The engine asks by a `have`
//! request, which lists blobs of one album; the answer is a yes or no for each. A peer is asked only about albums that
//! it *shares* with this device as a member.
//!
//! There are two reasons to ask. A *wanted* blob, one that is missing here, needs a source. And for originals that are
//! here the answers tell whether a *copy* exists elsewhere, so that people learn of which images theirs is the only
//! one.
//!
//! Each peer's `Holder` keeps the planned questions and the answers. This file plans the questions for a whole album,
//! sends those that are due, and takes in the answers.

use crdt::id::{AlbumId, BlobHash, PublicKey};

use super::Transfer;
use super::holder::{Holder, State};
use super::passes::Job;
use super::stock::OpenStock;
use crate::Engine;
use crate::links::Purpose;
use crate::wire::{Answer, Call, decode_answer};

impl Transfer {
    /// Notes that a linked device is a member's. Returns false if that was known.
    pub(crate) fn start_sharing(&mut self, peer: PublicKey, album: AlbumId) -> bool {
        let holder = self.holders.entry(peer).or_default();
        if !holder.albums.insert(album) {
            return false;
        }
        holder.open_stocks.insert(album, OpenStock::due_now());
        true
    }

    /// Plans to ask a device whether it holds one blob, if it is linked.
    pub(crate) fn check_copy(&mut self, peer: &PublicKey, album: AlbumId, blob: BlobHash) {
        if let Some(holder) = self.holders.get_mut(peer).filter(|holder| holder.albums.contains(&album)) {
            holder.to_check.entry(album).or_default().insert(blob);
        }
    }

    /// What a peer tells can overtake its older answer about the same blob. So that is asked once more.
    pub(crate) fn check_if_asked(&mut self, peer: &PublicKey, album: AlbumId, blob: BlobHash) {
        let stock = self.holders.get_mut(peer).and_then(|holder| holder.open_stocks.get_mut(&album));
        stock.into_iter().for_each(|stock| stock.note_told(blob));
        let is_asked = |holder: &Holder| holder.asking.values().any(|blobs| blobs.contains(&blob));
        if !self.wants.contains_key(&blob) && self.holders.get(peer).is_some_and(is_asked) {
            self.check_copy(peer, album, blob);
        }
    }

    /// Notes that a linked device is not a member's, or no longer. It is not asked about this album any more.
    pub(crate) fn stop_sharing(&mut self, now: u64, peer: PublicKey, album: AlbumId) {
        let Some(holder) = self.holders.get_mut(&peer) else { return };
        holder.to_check.remove(&album);
        holder.open_stocks.remove(&album);
        if !holder.albums.remove(&album) {
            return;
        }
        if holder.albums.is_empty() {
            return holder.forget_offers();
        }
        for (blob, want) in self.wants.iter().filter(|(_, want)| want.albums.contains(&album)) {
            holder.recheck(now, *blob, want);
        }
    }

    /// The answer to a question which blobs a peer holds has ended.
    pub(crate) fn on_have_ended(&mut self, now: u64, peer: PublicKey, album: AlbumId) {
        let Some(holder) = self.holders.get_mut(&peer) else { return };
        // Blobs without an answer are asked for again later.
        for blob in holder.asking.remove(&album).unwrap_or_default() {
            if let Some(want) = self.wants.get(&blob).filter(|_| holder.is_asked(&blob)) {
                if holder.has_better_album(&album, want) {
                    holder.ask_at(now, blob, want);
                } else {
                    holder.note_missing(now, blob, want);
                }
            }
        }
    }
}

impl Engine {
    /// Forgets which peers lacked an album's blobs, so that they are asked again now.
    pub(crate) fn ask_again(&mut self, now: u64, album: AlbumId) {
        let is_under_way = |job: &Job| matches!(job, Job::AskAgain(id) if *id == album);
        if self.transfer.holders.values().any(Holder::has_questions)
            && !self.transfer.passes.has(is_under_way)
        {
            self.begin_pass(now, Job::AskAgain(album));
        }
    }

    /// Asks a peer which of the wanted blobs it holds, and of which blobs that are here it has a copy.
    pub(super) fn ask_holdings(&mut self, now: u64, peer: PublicKey) {
        self.ask_stocks(now, peer);
        let Some(holder) = self.transfer.holders.get_mut(&peer) else { return };
        let mut questions = holder.take_questions(now, &self.transfer.wants);
        questions.extend(holder.take_copy_checks());
        for (album, blobs) in questions {
            self.ask(peer, Purpose::Have, &Call::Have { album, blobs });
        }
    }

    /// Takes in that a linked peer holds these blobs, by its answer to a `have` request that the shell has sent.
    pub fn note_confirmed(&mut self, now: u64, peer: PublicKey, album: AlbumId, blobs: &[BlobHash]) {
        if !self.transfer.shares(&peer, &album) {
            return;
        }

        self.transfer.receipts.note_album(&peer, album, true);
        for blob in blobs {
            // While the answer was on its way, the peer may have told that it has lost the blob. So the engine asks once more.
            if !self.transfer.receipts.has(&peer, blob) {
                self.transfer.check_copy(&peer, album, *blob);
            }
            self.transfer.add_copy(*blob, peer);
        }

        self.fetch_due(now);
    }

    /// A member's device does not have the album, or gives this one nothing of it.
    pub(super) fn on_album_refused(&mut self, peer: &PublicKey, album: AlbumId) {
        self.transfer.receipts.note_album(peer, album, false);
        if let Some(holder) = self.transfer.holders.get_mut(peer) {
            holder.refused.insert(album);
        }
        self.add_to_counter("asked_in_vain", 1);
    }

    /// Takes in the answer to a `have` request, which has one entry for each blob that was asked about.
    pub(crate) fn on_have_frame(&mut self, now: u64, peer: PublicKey, album: AlbumId, frame: &[u8]) {
        let Some(holder) = self.transfer.holders.get_mut(&peer) else { return };
        let answers = match decode_answer(frame) {
            Ok(Answer::Have(answers)) => answers,
            // The question stays open; `on_have_ended` then plans the next one.
            Ok(Answer::Refused(_)) => return self.on_album_refused(&peer, album),
            _ => return self.count_refusal("answer_form", Some(peer)),
        };
        self.transfer.receipts.note_album(&peer, album, true);
        holder.refused.remove(&album);
        let asked_blobs = holder.asking.remove(&album).unwrap_or_default();
        // An answer that is too short says no to the rest.
        let answers = answers.into_iter().chain(std::iter::repeat(false));
        let mut copies = Vec::new();
        for (blob, is_held) in asked_blobs.into_iter().zip(answers) {
            // A no may only mean that this album does not name the blob there, while another does.
            if !is_held && self.transfer.receipts.has(&peer, &blob) {
                let others = self.albums.iter().filter(|(id, _)| **id != album && holder.albums.contains(id));
                for (id, _) in others.filter(|(_, replica)| replica.album.names_blob(&blob)) {
                    holder.to_check.entry(*id).or_default().insert(blob);
                }
            }
            self.transfer.receipts.note_answer(&peer, album, &blob, is_held);
            let want = self.transfer.wants.get(&blob).filter(|_| holder.is_asked(&blob));
            let Some(want) = want else {
                // The question was about a blob that is here, or that came meanwhile.
                copies.extend(is_held.then_some(blob));
                continue;
            };
            if is_held {
                holder.set_state(blob, want, State::Holds);
            } else if holder.tells_of(&album) {
                holder.note_part(blob, want);
            } else {
                holder.note_missing(now, blob, want);
            }
        }
        copies.into_iter().for_each(|blob| self.transfer.add_copy(blob, peer));
    }
}
