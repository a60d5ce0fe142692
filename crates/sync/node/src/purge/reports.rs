//! The request `purged` (docs/internals/protocol.md §20), both sides: a linked member's device tells how far it is with some
//! purges, and what its clock shows. The answers are stored, so that they can be looked up while the device is off.
//!
//! In a large album, only the devices that were linked with this one are asked.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::space::{IfUnreadable, Space};
use crdt::id::{AlbumId, HeaderHash, PublicKey};
use crdt::shared::Shared;
use engine::Engine;
use engine::purge::Progress;
use engine::wire::{RefusalCode, encode_answer};
use net::Responder;
use serde::{Deserialize, Serialize};
use store::Db;
use tokio::task::JoinSet;

use super::Purging;
use super::confirmations::{PHOTOS_MAX, PurgedFile};
use crate::run::{Handle, Snapshot, clock_ms};

/// How each request begins.
const REQUEST_START: &str = r#"{"v":1,"do":"purged","#;
/// Most ops in a request.
const OPS_MAX: usize = 1_024;
/// How many turns pass between two questions to a device.
const TURNS_PER_QUESTION: u64 = 5;
/// How long an answer may take.
const ANSWER_WAIT: Duration = Duration::from_secs(10);
/// The part of the database that has the reports, by op and device.
pub(crate) const REPORTS: Space<(HeaderHash, PublicKey), Report> =
    Space::json("purged", IfUnreadable::Remade);

#[derive(Serialize, Deserialize)]
pub(super) struct Question {
    album: AlbumId,
    ops: Vec<HeaderHash>,
    /// Photos that the asked device's user first added.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    photos: Vec<PurgedFile>,
}

#[derive(Serialize, Deserialize)]
struct Reply {
    /// The wall clock, ms since 1970.
    now: u64,
    /// For each op of the question.
    purged: Vec<Progress>,
    /// For each photo of the question: whether the device keeps it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    keeps: Vec<bool>,
    /// For each of them: whether the device knows of its purge, and has no good copy.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    lacks: Vec<bool>,
}

/// What a device has said about a purge.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Report {
    /// `None` only in a report that was stored about a program which knew no purges.
    pub progress: Option<Progress>,
    /// When it first said so, by this machine's clock, in milliseconds since 1970.
    pub at_ms: u64,
}

#[derive(Default, Clone)]
pub(super) struct Reports {
    by_op: Shared<BTreeMap<(HeaderHash, PublicKey), Report>>,
    /// When a linked device was last asked about an album, in the node's time.
    asked_at: BTreeMap<(PublicKey, AlbumId), u64>,
}

impl Reports {
    pub(super) fn load(db: &Db) -> Reports {
        let reports = REPORTS.scan(db, &());
        Reports { by_op: BTreeMap::from_iter(reports).into(), ..Reports::default() }
    }
}

/// The last that a device has said about the purge in an op.
pub fn report_of(node: &Snapshot, op: HeaderHash, device: PublicKey) -> Option<Report> {
    node.purging.reports.by_op.get(&(op, device)).copied()
}

impl Purging {
    pub(crate) fn on_link_up(&mut self, peer: PublicKey) {
        self.reports.asked_at.retain(|(device, _), _| *device != peer);
        self.wake.notify_one();
    }

    /// For the linked devices that were not asked lately.
    pub(super) fn due_questions(&mut self, engine: &Engine, now: u64) -> Vec<(PublicKey, Question)> {
        let pause_ms = self.turn_ms() * TURNS_PER_QUESTION;
        self.reports.asked_at.retain(|_, at| now < *at + pause_ms);
        let albums = engine.albums().filter(|album| album.knows_purges());
        let mut questions: Vec<_> = albums.flat_map(|album| self.questions(engine, album.id())).collect();
        questions.retain(|(peer, question)| !self.reports.asked_at.contains_key(&(*peer, question.album)));
        self.reports.asked_at.extend(questions.iter().map(|(peer, question)| ((*peer, question.album), now)));
        questions
    }

    /// Whether a member was asked in one of the last turns.
    pub(super) fn is_asking(&self) -> bool {
        !self.reports.asked_at.is_empty()
    }

    /// What to ask each linked member. While a timer runs here they are also asked without any op, as witnesses of the time.
    fn questions(&mut self, engine: &Engine, album: AlbumId) -> Vec<(PublicKey, Question)> {
        let mut questions = Vec::new();
        for (peer, _) in engine.standing(&album) {
            let progress =
                |op: &HeaderHash| self.reports.by_op.get(&(*op, peer)).and_then(|report| report.progress);
            let mut ops: Vec<HeaderHash> = self.purger.ops_of(&album).collect();
            ops.retain(|op| progress(op) != Some(Progress::Deleted));
            ops.sort_by_cached_key(progress);
            ops.truncate(OPS_MAX);
            let photos = self.photos_to_confirm(engine, album, peer);
            if !ops.is_empty() || !photos.is_empty() || self.purger.timers().is_any_running() {
                questions.push((peer, Question { album, ops, photos }));
            }
        }
        questions
    }

    fn on_answer(&mut self, engine: &Engine, now: u64, peer: PublicKey, question: Question, frame: &[u8]) {
        let Question { ops, photos, .. } = question;
        if let Ok(reply) = serde_json::from_slice::<Reply>(frame) {
            if self.purger.timers().is_any_running() {
                self.purger.meet(now, peer, clock_ms(), reply.now);
                self.store_timers(now);
            }
            self.note_progress(peer, ops.into_iter().zip(reply.purged));

            let chosen = |flags: Vec<bool>| {
                photos.iter().zip(flags).filter(|(_, is_set)| *is_set).map(|(photo, _)| *photo)
            };
            self.note_lacked_and_kept(engine, peer, chosen(reply.lacks), chosen(reply.keeps));
        }
    }

    fn note_progress(&mut self, peer: PublicKey, ops: impl Iterator<Item = (HeaderHash, Progress)>) {
        for (op, progress) in ops {
            if self.reports.by_op.get(&(op, peer)).is_none_or(|known| known.progress != Some(progress)) {
                let report = Report { progress: Some(progress), at_ms: clock_ms() };
                self.reports.by_op.insert((op, peer), report);
                self.effects.writes.push(REPORTS.put(&(op, peer), &report));
            }
        }
    }

    /// Answers the request of a linked device.
    pub(crate) fn answer(
        &self,
        engine: &Engine,
        may_read: impl Fn(&AlbumId) -> bool,
        body: &[u8],
        mut responder: Responder,
    ) {
        let frame = match serde_json::from_slice::<Question>(body) {
            Ok(Question { album, ops, photos })
                if ops.len() <= OPS_MAX && photos.len() <= PHOTOS_MAX && may_read(&album) =>
            {
                let purged = ops.iter().map(|op| self.progress(engine, &album, op)).collect();
                let keeps = photos.iter().map(|photo| self.keeps(engine, photo)).collect();
                let lacks = photos.iter().map(|photo| self.lacks(engine, photo)).collect();
                serde_json::to_vec(&Reply { now: clock_ms(), purged, keeps, lacks })
                    .expect("plain data has a JSON text")
            }
            _ => encode_answer::refused(RefusalCode::Denied, "not an album that you may read here"),
        };
        platform::tasks::spawn(async move {
            if responder.send(&frame).await.is_ok() {
                let _ = responder.finish().await;
            }
        });
    }
}

/// Asks the linked members of an album now, and waits at most `wait` for their answers.
pub async fn ask_members(handle: &Handle, album: AlbumId, wait: Duration) {
    let questions =
        super::with(handle, move |it, engine, _| it.questions(engine, album)).await.unwrap_or_default();
    let asking = questions.into_iter().map(|(peer, question)| ask(handle.clone(), peer, question));
    let _ = tokio::time::timeout(wait, asking.collect::<JoinSet<()>>().join_all()).await;
}

pub(super) async fn ask(handle: Handle, peer: PublicKey, question: Question) {
    let Ok(Some(net)) = handle.with(|node| node.net.clone()).await else { return };
    let text = serde_json::to_string(&question).expect("plain data has a JSON text");
    let answer = crate::storage::ask_for_frame(&net, peer, text.replacen('{', REQUEST_START, 1).into_bytes());
    let Ok(Some(frame)) = tokio::time::timeout(ANSWER_WAIT, answer).await else { return };
    let _ =
        super::with(&handle, move |it, engine, now| it.on_answer(engine, now, peer, question, &frame)).await;
}

pub(crate) fn is_request(body: &[u8]) -> bool {
    body.starts_with(REQUEST_START.as_bytes())
}
