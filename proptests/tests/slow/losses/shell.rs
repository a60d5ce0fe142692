//! Does for each engine what the node does: stores choices and receipts, asks for proofs step by step, deletes, and carries quits on.

use std::collections::{BTreeMap, BTreeSet};

use crdt::fact::{Fact, Role};
use crdt::id::{AlbumId, BlobHash};
use engine::purge::{Purger, Timers};
use engine::{Event, Freeing, OtherUse, Policy, Question, Quitting, Standing, quit_lines};
use proptests::world::{PeerIndex, people};

use super::Family;

const PURGE_DELAY_MS: u64 = 10_000;

#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Quit {
    Begun,
    Emptied,
    Gone,
}

/// What outlasts a kill, besides ops and files.
#[derive(Clone, Default)]
pub(crate) struct Stored {
    pub policy: Policy,
    pub quits: BTreeMap<AlbumId, Quit>,
    receipts: BTreeMap<Vec<u8>, Vec<u8>>,
    timers: Timers,
    /// The files that were set aside because somebody else has purged them.
    pub set_aside: BTreeSet<BlobHash>,
}

#[derive(Default)]
pub(crate) struct Shell {
    pub stored: Stored,
    /// It quits and proves as release 0cc12e71 does. Its engine is today's.
    pub is_released: bool,
    pub work: Option<Work>,
    purger: Purger,
}

/// Files that are marked. Anything may happen between two steps of the work.
pub(crate) struct Work {
    freeing: Freeing,
    quit: Option<(AlbumId, Quitting)>,
    /// The question that is on its way, and then the proofs that are on their way back.
    asked: Option<(Question, Option<Vec<BlobHash>>)>,
}

fn files_of(plan: &Quitting) -> Vec<BlobHash> {
    plan.files().map(|(blob, _)| blob).collect()
}

impl Family {
    pub(crate) fn runs(&self, at: PeerIndex) -> bool {
        self.world.peers[at].engine.is_some()
    }

    pub(crate) fn kill(&mut self, at: PeerIndex) {
        self.shells[at].work = None;
        self.world.crash(at);
    }

    pub(crate) fn start(&mut self, at: PeerIndex) {
        if self.runs(at) {
            return;
        }
        self.world.start(at);
        let Shell { stored, purger, .. } = &mut self.shells[at];
        self.world.with_engine(at, |engine, now| {
            stored.receipts.iter().for_each(|(key, value)| engine.load_receipts(key, value));
            engine.set_policy(now, stored.policy.clone());
            stored.quits.keys().for_each(|album| engine.begin_quitting(now, *album));
            *purger = Purger::new(now, stored.timers.clone());
        });
    }

    pub(crate) fn change_policy(&mut self, at: PeerIndex, change: impl FnOnce(&mut Policy)) {
        let policy = &mut self.shells[at].stored.policy;
        change(policy);
        self.world.with_engine(at, |engine, now| engine.set_policy(now, policy.clone()));
    }

    /// Begins to free the originals that the policy does not keep.
    pub(crate) fn free(&mut self, at: PeerIndex) {
        let Shell { work: work @ None, .. } = &mut self.shells[at] else { return };
        let freeing = self.world.with_engine(at, |engine, now| {
            let spares = engine.spare_originals(now).into_iter().filter(|spare| !spare.is_kept);
            // The most that a user can allow.
            let rule = engine::ProofRule { copies: 1, trusts_one_person: true };
            engine.begin_freeing(&spares.map(|spare| spare.blob).collect::<Vec<_>>(), rule)
        });
        *work = Some(Work { freeing, quit: None, asked: None });
    }

    pub(crate) fn turn(&mut self, at: PeerIndex) {
        if !self.runs(at) {
            return;
        }
        self.sweep(at);
        for album in self.albums {
            match self.shells[at].stored.quits.get(&album) {
                None => self.confirm_quits(at, album),
                Some(_) if self.shells[at].work.is_some() => {}
                Some(Quit::Begun) => self.shells[at].work = Some(self.plan_quit(at, album)),
                Some(Quit::Emptied) => self.leave(at, album),
                Some(Quit::Gone) => {}
            }
        }
        if let Some(work) = self.shells[at].work.take() {
            self.advance(at, work);
        }
        let receipts = self.world.with_engine(at, |engine, _| engine.take_receipts(people::AT, false));
        self.shells[at].stored.receipts.extend(receipts);
    }

    fn sweep(&mut self, at: PeerIndex) {
        let (key, Shell { purger, stored, .. }) = (self.world.peers[at].key(), &mut self.shells[at]);
        purger.set_delay(PURGE_DELAY_MS);
        let sweep = self.world.with_engine(at, |engine, now| purger.step(engine, now, Some(key), people::AT));
        if !sweep.blobs.is_empty() {
            purger.check_plan(self.world.engine(at), Some(key));
        }
        stored.timers = purger.timers().clone();

        // Setting aside takes time and may fail, so here it works only in each third second.
        let engine = self.world.engine(at);
        if (self.world.now / 1000).is_multiple_of(3) {
            let photos = purger.to_set_aside(engine).map(|(_, photo)| (photo.image.hash, photo.purge));
            for (file, purge) in photos.filter(|(file, _)| engine.is_here(file)).collect::<Vec<_>>() {
                stored.set_aside.insert(file);
                purger.note_set_aside(file, purge);
            }
        }

        let blobs = purger.permit(engine, &sweep.blobs).blobs().to_vec();
        for blob in blobs.iter().filter(|blob| engine.is_here(blob)) {
            self.model.check_purged(
                engine,
                self.world.peers[at].user(),
                *blob,
                stored.set_aside.contains(blob),
            );
        }
        for blob in &blobs {
            self.world.peers[at].disk.free(blob);
            purger.note_deleted(*blob);
        }
        self.world.with_engine(at, |engine, now| purger.tell_gone(engine, now, &blobs));
    }

    fn plan_quit(&mut self, at: PeerIndex, album: AlbumId) -> Work {
        let plan =
            Quitting::plan(self.world.engine(at), &self.shells[at].purger, self.world.album(at, album));
        let freeing = self.world.with_engine(at, |engine, _| plan.begin_freeing(engine, &files_of(&plan), 1));
        Work { freeing, quit: Some((album, plan)), asked: None }
    }

    fn advance(&mut self, at: PeerIndex, mut work: Work) {
        if let Some((question, None)) = &work.asked {
            work.asked = Some((question.clone(), Some(self.prove(at, question))));
        } else {
            if let Some((question, Some(proofs))) = &work.asked {
                proofs.iter().for_each(|blob| work.freeing.note_proof(question, blob));
            }
            let Some(question) = self.world.engine(at).next_question(&mut work.freeing) else {
                return self.finish(at, work);
            };
            work.asked = Some((question, None));
        }
        self.shells[at].work = Some(work);
    }

    fn prove(&mut self, asker: PeerIndex, question: &Question) -> Vec<BlobHash> {
        let (at, key) = (self.machine(question.peer), self.world.peers[asker].key());
        if self.world.net.link(asker, at).is_none() {
            return Vec::new();
        }
        let (Question { album, blobs, .. }, is_released) = (question, self.shells[at].is_released);
        let vouched: BTreeSet<BlobHash> = self.world.with_engine(at, |engine, _| {
            if !is_released {
                return engine.on_asked_to_prove(key, album, blobs);
            }
            let vouched = engine.vouched(key, album, blobs).into_iter();
            vouched.filter(|blob| engine.album(album).unwrap().names_blob(blob)).collect()
        });
        vouched.into_iter().filter(|blob| self.holds(at, blob)).collect()
    }

    fn finish(&mut self, at: PeerIndex, Work { freeing, quit, .. }: Work) {
        let (engine, shell) = (self.world.engine(at), &mut self.shells[at]);
        let mut gone = Vec::new();
        if let Some((album, mut plan)) = quit {
            let files = files_of(&plan);
            if let Some((permit, unproven)) = plan.decide(engine, &shell.purger, &files, &freeing) {
                gone.extend(permit.blobs());
                for it in unproven {
                    self.model.named.insert((album, it.original.blob));
                    gone.extend((it.other_use == OtherUse::None).then_some(it.original.blob));
                }
                shell.stored.quits.insert(album, Quit::Emptied);
                self.world.with_engine(at, |engine, _| engine.note_emptied(album));
            }
        } else {
            gone.extend(engine.permit_freeing(&freeing).blobs());
            self.model.freed_count += gone.len();
        }
        gone.iter().for_each(|blob| self.world.peers[at].disk.free(blob));
        self.world.with_engine(at, |engine, now| engine.end_freeing(now, freeing, &gone));
    }

    /// Deletes all that no other album names, and warns only of live images without a receipt.
    pub(crate) fn quit_as_released(&mut self, at: PeerIndex, id: AlbumId) {
        let (engine, album) = (self.world.engine(at), self.world.album(at, id));
        let plan = Quitting::plan(engine, &Purger::default(), album);
        let mut going = files_of(&plan);
        going.retain(|blob| engine.is_here(blob) && plan.other_use(engine, blob) == OtherUse::None);
        let is_last = |blob: &&BlobHash| album.names_blob(blob) && engine.copies_in(album).count(blob) == 1;
        self.model.named.extend(going.iter().filter(is_last).map(|blob| (id, *blob)));
        self.shells[at].stored.quits.insert(id, Quit::Emptied);
        for blob in going {
            self.world.peers[at].disk.free(&blob);
            self.world.feed(at, Event::BlobGone { blob });
        }
    }

    /// Writes the quit line, and drops the album once a member has it.
    fn leave(&mut self, at: PeerIndex, id: AlbumId) {
        let (album, user) = (self.world.album(at, id), self.world.peers[at].user());
        let text = if album.owner() == Some(user) { engine::OWNERS_QUIT_LINE } else { engine::QUIT_LINE };
        let is_member = self.is_member(at, album);
        if is_member && !album.chat().any(|line| line.user == user) {
            return self.world.write(at, id, people::chat(text));
        }
        let standing = self.world.engine(at).standing(&id);
        let is_heard = standing.iter().any(|(peer, standing)| {
            *standing == Standing::Equal && self.world.peers[self.machine(*peer)].user() != user
        });
        if (is_heard || !is_member) && !self.world.peers[at].disk.writes(id) {
            self.shells[at].stored.quits.insert(id, Quit::Gone);
            self.world.peers[at].disk.entered.remove(&id);
            self.world.with_engine(at, |engine, now| engine.close(now, id));
        } else {
            self.world.with_engine(at, |engine, now| engine.compare(now, id));
        }
    }

    fn confirm_quits(&mut self, at: PeerIndex, id: AlbumId) {
        let me = self.world.peers[at].user();
        let Some(album) = self.world.engine(at).album(&id).filter(|it| it.owner() == Some(me)) else {
            return;
        };
        let Some(line) = quit_lines(album).find(|line| line.user != me) else { return };
        // The node waits some seconds too.
        if self.draw(4) == 0 {
            let fact = Fact::Role { user: line.user, role: Role::None, at: people::AT };
            let _ = self.world.edit(at, id, vec![fact], vec![line.id]);
        }
    }

    /// Enters an album for the first time, or again after a quit.
    pub(crate) fn enter(&mut self, at: PeerIndex, album: AlbumId) {
        let has_quit = self.shells[at].stored.quits.remove(&album).is_some();
        self.world.with_engine(at, |engine, now| engine.end_quitting(now, album));
        if self.world.peers[at].disk.entered.insert(album) {
            let ops = self.world.peers[at].disk.ops(album);
            self.world.feed(at, Event::Loaded { album, ops });
        }
        let user = self.world.peers[at].user();
        let lines = self.world.album(at, album).chat().filter(|line| has_quit && line.user == user);
        let lines: Vec<_> = lines.map(|line| line.id).collect();
        if !lines.is_empty() {
            let _ = self.world.edit(at, album, Vec::new(), lines);
        }
    }
}
