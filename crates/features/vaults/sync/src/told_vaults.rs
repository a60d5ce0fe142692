//! The request `vaults` (docs/internals/protocol.md §12), both sides: a computer asks another one of the same user which originals
//! its vaults have. The answer is stored, so that a laptop knows it on the road too.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};
use std::time::Duration;

use crate::HasVaults as _;
use crdt::Album;
use crdt::id::{AlbumId, PublicKey};
use engine::wire::{RefusalCode, encode_answer};
use futures_util::future::join_all;
use net::{Net, Responder};
use node::custody::further::is_other_own_computer;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use vault_format::Survey;

use node::common::blocking;
use node::custody::further::file_list::{BUCKET_COUNT, FileList};
use node::custody::further::record::{CopyKind, CopyRecord};
use node::custody::was_removed_from;
use node::health::jobs::DAY_MS;
use node::run::{Handle, Node, Snapshot, clock_ms};

/// How each request begins.
const REQUEST_START: &str = r#"{"v":1,"do":"vaults","#;
/// The pause between two questions to a linked computer.
const PAUSE: Duration = Duration::from_secs(60);
/// How long an answer may take.
const ANSWER_WAIT: Duration = Duration::from_secs(120);
/// How long a report waits for the answers. A later one is stored all the same.
const REPORT_WAIT: Duration = Duration::from_millis(300);

#[derive(Serialize, Deserialize)]
struct Question {
    /// Those of the list that the asker has.
    digests: Vec<u64>,
}

/// The first frame of an answer. Each further one has the number of a bucket in one byte, and then the bucket.
#[derive(Serialize, Deserialize)]
struct Head {
    /// How long ago the vault was read that has been out of reach the longest.
    silence_ms: u64,
}

#[derive(Default)]
pub(super) struct Partners {
    /// The computers that can be asked. The task that asks one ends when the value is replaced, at its next link.
    links: Mutex<BTreeMap<PublicKey, Arc<()>>>,
    /// Held while an answer is taken in, so that each one is applied to the list for which it was made.
    asking: tokio::sync::Mutex<()>,
    /// The list for the last answer. It is locked while an answer is made: however many ask, they get one thread.
    own_list: Arc<tokio::sync::Mutex<Option<OwnList>>>,
}

/// The originals in this computer's vaults.
struct OwnList {
    /// What the list was made from: for each vault, its album, the mark of that album's entries, and its survey.
    basis: Vec<(AlbumId, u64, Weak<Survey>)>,
    files: FileList,
    digests: Vec<u64>,
}

/// Begins to ask a device, if it is one of the user's.
pub(crate) fn on_link_up(node: &Node, peer: PublicKey) {
    let mut links = node.handle.vaults().partners.links.lock();
    links.remove(&peer);
    if !is_other_own_computer(node, &peer) {
        return;
    }

    let link = Arc::new(());
    platform::tasks::spawn(keep_asking(node.handle.clone(), peer, Arc::downgrade(&link)));
    links.insert(peer, link);
}

async fn keep_asking(handle: Handle, peer: PublicKey, link: Weak<()>) {
    while link.strong_count() > 0 && ask(&handle, peer).await {
        tokio::select! {
            () = tokio::time::sleep(PAUSE) => {}
            () = handle.ended() => return,
        }
    }
}

/// Asks the user's linked computers now, and waits a moment for their answers.
pub(super) async fn ask_all(handle: &Handle) {
    // If earlier questions are still under way after the wait, no more are queued behind them.
    let deadline = tokio::time::Instant::now() + REPORT_WAIT;
    if tokio::time::timeout_at(deadline, handle.vaults().partners.asking.lock()).await.is_err() {
        return;
    }

    let peers: Vec<PublicKey> = handle.vaults().partners.links.lock().keys().copied().collect();
    let mut tasks = Vec::new();
    for peer in peers {
        let handle = handle.clone();
        tasks.push(platform::tasks::spawn(async move {
            ask(&handle, peer).await;
        }));
    }
    let _ = tokio::time::timeout_at(deadline, join_all(tasks)).await;
}

/// Asks one computer, and stores its answer. Returns whether it is linked.
async fn ask(handle: &Handle, peer: PublicKey) -> bool {
    let _turn = handle.vaults().partners.asking.lock().await;
    let read_link = move |node: &mut Node| {
        let is_linked = node.engine.linked().any(|(device, _)| device == peer);
        node.net.clone().filter(|_| is_linked).map(|net| (net, node.db().clone()))
    };
    let Ok(Some((net, db))) = handle.with(read_link).await else { return false };

    let find_old = {
        let memory = handle.further.memory.clone();
        let db = db.clone();
        move || memory.find(&db, CopyKind::Vault, &peer.hex())
    };
    let old = blocking(find_old).await;
    let digests = old.as_ref().map_or_else(|| FileList::new([]).digests(), |old| old.record.digests.clone());

    let answer = tokio::time::timeout(ANSWER_WAIT, read_answer(&net, peer, Question { digests })).await;
    let Ok(Some((head, buckets))) = answer else { return true };

    let memory = handle.further.memory.clone();
    let take_in = move || {
        let record = CopyRecord::new(CopyKind::Vault, peer.hex(), clock_ms().saturating_sub(head.silence_ms));

        if buckets.is_empty() {
            // An idle computer must not write at each answer.
            if let Some(old) = old.filter(|old| old.record.seen_ms.abs_diff(record.seen_ms) >= DAY_MS) {
                let digests = old.record.digests.clone();
                memory.update(&db, &old.record, CopyRecord { digests, ..record });
            }
            return;
        }

        let mut files = old.as_ref().map_or_else(|| FileList::new([]), |old| old.files(&db).clone());
        for frame in &buckets {
            let Some((number, bytes)) = frame.split_first() else { return };
            if !files.set_bucket(usize::from(*number), bytes) {
                return;
            }
        }

        if !files.is_empty() {
            memory.store(&db, record, &files);
        } else if let Some(old) = old {
            memory.forget(&db, &old.record);
        }
    };
    blocking(take_in).await;
    true
}

/// `None` unless a whole and proper answer comes.
async fn read_answer(net: &Net, peer: PublicKey, question: Question) -> Option<(Head, Vec<Vec<u8>>)> {
    let text = serde_json::to_string(&question).expect("plain data has a JSON text");
    let mut replies = net.request(peer, text.replacen('{', REQUEST_START, 1).into_bytes()).await.ok()?;
    let head: Head = serde_json::from_slice(&replies.next().await?.ok()?).ok()?;

    let mut buckets = Vec::new();
    while let Some(frame) = replies.next().await {
        if buckets.len() == BUCKET_COUNT {
            return None;
        }
        buckets.push(frame.ok()?);
    }
    Some((head, buckets))
}

pub(crate) fn is_request(body: &[u8]) -> bool {
    body.starts_with(REQUEST_START.as_bytes())
}

/// Answers the request of a linked device. Other members are not told what the user keeps where.
pub(crate) fn answer(node: &Node, peer: PublicKey, body: &[u8], mut responder: Responder) {
    let question = serde_json::from_slice::<Question>(body).ok();
    let question = question
        .filter(|question| question.digests.len() == BUCKET_COUNT && is_other_own_computer(node, &peer));
    let handle = node.handle.clone();

    platform::tasks::spawn(async move {
        let frames = match question {
            Some(question) => frames_for(&handle, question).await,
            None => Some(vec![encode_answer::refused(RefusalCode::Denied, "only for this user's computers")]),
        };

        // Dropping the responder tells the asker that the answer has failed.
        let Some(frames) = frames else { return };
        for frame in frames {
            if responder.send(&frame).await.is_err() {
                return;
            }
        }
        let _ = responder.finish().await;
    });
}

async fn frames_for(handle: &Handle, question: Question) -> Option<Vec<Vec<u8>>> {
    handle.vaults().loaded().await.ok()?;
    let mut last_list = handle.vaults().partners.own_list.clone().lock_owned().await;

    let make_frames = move |node: &Snapshot| {
        let (list, silence_ms) = own_list(node, last_list.take());

        let mut frames = vec![serde_json::to_vec(&Head { silence_ms }).expect("plain data has a JSON text")];
        for number in (0..BUCKET_COUNT).filter(|number| list.digests[*number] != question.digests[*number]) {
            let mut frame = vec![number as u8];
            frame.extend(list.files.bucket_bytes(number));
            frames.push(frame);
        }

        *last_list = Some(list);
        frames
    };
    handle.read_snapshot(make_frames).await.ok()
}

/// The originals in the vaults that would outlast this computer, and the longest silence of those vaults.
fn own_list(node: &Snapshot, last: Option<OwnList>) -> (OwnList, u64) {
    let mut vaults: Vec<(&Album, Arc<Survey>)> = Vec::new();
    let mut silence_ms = 0;
    for album in node.engine.albums() {
        for (survey, vault) in node.handle.vaults().surveys(node, album, was_removed_from(node, album)) {
            if vault.is_separate && vault.contact.counts() {
                silence_ms = vault.contact.silence_ms.max(silence_ms);
                vaults.push((album, survey));
            }
        }
    }

    let basis: Vec<_> = vaults
        .iter()
        .map(|(album, survey)| (album.id(), album.entries_mark(), Arc::downgrade(survey)))
        .collect();
    let is_current = |last: &OwnList| {
        let mut pairs = last.basis.iter().zip(&basis);
        last.basis.len() == basis.len()
            && pairs.all(|(old, new)| old.0 == new.0 && old.1 == new.1 && old.2.ptr_eq(&new.2))
    };
    if let Some(last) = last.filter(is_current) {
        return (last, silence_ms);
    }

    let mut held = Vec::new();
    for (album, survey) in &vaults {
        held.extend(album.entry_refs().map(|entry| entry.file()).filter(|file| survey.holds(*file)));
    }
    let files = FileList::new(held);
    (OwnList { basis, digests: files.digests(), files }, silence_ms)
}
