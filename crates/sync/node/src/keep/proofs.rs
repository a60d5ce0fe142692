//! The request `prove`, by which a device shows that it has files (docs/internals/protocol.md §21).
//!
//! A *proof* is a hash of the whole file, with a key made of the asker's random number and the prover's device. So it cannot be
//! made in advance, from a damaged file, or by asking somebody else.

use std::collections::BTreeSet;
use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Duration;

use crdt::id::{AlbumId, BlobHash, Digest, PublicKey};
use engine::{Engine, Freeing, Question};
use messages::Failure;
use net::{Net, ReplyError, Responder};
use serde::{Deserialize, Serialize};
use tokio::sync::Semaphore;

use super::Keep;
use crate::common::blocking;
use crate::random_bytes;
use crate::run::{Handle, Node};
use crate::storage::blobs::discard_if_damaged;

/// Most files in one request.
pub(super) const BLOBS_MAX: usize = 64;
/// Most files that are read for peers at once.
pub(super) const AT_ONCE: usize = 2;
/// How often an empty frame says that the work goes on. An asker gives up after 30 s without a byte.
const SIGN_OF_LIFE: Duration = Duration::from_secs(5);
/// An answer may take this long, and a second for each [`SLOWEST_BYTES_PER_S`].
const ANSWER_WAIT: Duration = Duration::from_secs(20);
const SLOWEST_BYTES_PER_S: u64 = 5_000_000;
const REQUEST_START: &[u8] = br#"{"do":"prove","#;
/// The frame in place of a proof.
const NO_PROOF: &[u8] = b"-";

#[derive(Serialize, Deserialize)]
#[serde(tag = "do", rename = "prove")]
struct Request {
    v: u32,
    album: AlbumId,
    nonce: Digest,
    blobs: Vec<BlobHash>,
}

pub(crate) fn is_request(body: &[u8]) -> bool {
    body.starts_with(REQUEST_START)
}

/// The proof for the copy here. A damaged one is set aside. Dropping the future ends the reading.
async fn prove(handle: &Handle, blob: BlobHash, nonce: Digest, prover: PublicKey) -> Option<[u8; 32]> {
    let key = blake3::derive_key("calotype proof of a copy 1", &[nonce.0, prover.0].concat());
    let waiter = Arc::new(());
    let is_waited_for = Arc::downgrade(&waiter);
    let go_on =
        move |_, _| is_waited_for.upgrade().map_or(ControlFlow::Break(()), |_| ControlFlow::Continue(()));
    let blobs = handle.blobs.reporting(go_on);
    let hash = move || {
        let mut hasher = blake3::Hasher::new_keyed(&key);
        let read = blobs.read_in_pieces(&blob.0, &mut |piece| {
            hasher.update(piece);
            Ok(())
        });
        read.ok().map(|()| hasher.finalize().into())
    };
    let proof = blocking(hash).await;
    if proof.is_none() {
        discard_if_damaged(handle, blob).await;
    }
    proof
}

impl Keep {
    /// Answers a request with one frame for each file. One that cannot be read gets no answer.
    pub(crate) fn answer(
        &self,
        engine: &mut Engine,
        handle: &Handle,
        peer: PublicKey,
        body: &[u8],
        reply: Responder,
    ) {
        let request = serde_json::from_slice::<Request>(body).ok();
        let Some(Request { album, nonce, blobs, .. }) =
            request.filter(|it| it.v == 1 && it.blobs.len() <= BLOBS_MAX)
        else {
            return;
        };
        let Some(me) = engine.me().map(|me| me.author.certificate.device) else { return };
        let vouched = engine.on_asked_to_prove(peer, &album, &blobs);
        let blobs = blobs.iter().map(|blob| vouched.get(blob).copied()).collect();
        let sending = send_proofs(handle.clone(), self.provers.clone(), blobs, (nonce, me), reply);
        platform::tasks::spawn(async {
            sending.await.unwrap_or_else(|error| tracing::debug!("proofs: {error}"))
        });
    }
}

async fn send_proofs(
    handle: Handle,
    provers: Arc<Semaphore>,
    mut blobs: Vec<Option<BlobHash>>,
    (nonce, me): (Digest, PublicKey),
    mut reply: Responder,
) -> Result<(), ReplyError> {
    // The asker will rely on these copies, so a later purge has to know of that.
    let vouched = blobs.iter().flatten().copied().collect();
    if let Err(failure) = crate::purge::for_adders::note_proofs(&handle, vouched).await {
        tracing::info!("no proofs are given: {}", failure.message);
        blobs.fill(None);
    }

    for blob in blobs {
        let mut proving = std::pin::pin!(async {
            let (blob, _permit) = (blob?, provers.acquire().await.ok()?);
            prove(&handle, blob, nonce, me).await
        });
        let proof = loop {
            match tokio::time::timeout(SIGN_OF_LIFE, &mut proving).await {
                Ok(proof) => break proof,
                Err(_) => reply.send(&[]).await?,
            }
        };
        reply.send(proof.as_ref().map_or(NO_PROOF, |proof| proof)).await?;
    }
    reply.finish().await
}

/// Asks all who could prove the marked files, but not the `silent` devices. One that lets the time run out is added to these.
pub(crate) async fn gather(
    handle: &Handle,
    mut freeing: Freeing,
    silent: &mut BTreeSet<PublicKey>,
) -> Result<Freeing, Failure> {
    // The homes of another household have one file between them, so only the first of them proves it.
    let mut proved_on: BTreeSet<(String, AlbumId, BlobHash)> = BTreeSet::new();
    loop {
        let next = move |node: &mut Node| {
            let question = node.engine.next_question(&mut freeing).zip(node.net.clone());
            (freeing, question)
        };
        let question;
        (freeing, question) = handle.with(next).await?;
        let Some((question, net)) = question else { return Ok(freeing) };
        let peer = question.peer;
        if silent.contains(&peer) {
            continue;
        }
        let Some(verdicts) = ask(handle, &net, &question).await else {
            silent.insert(peer);
            continue;
        };

        let computer = handle.with(move |node| other_computer_of(node, &peer)).await?;
        for (blob, is_right) in verdicts {
            match is_right {
                true => {
                    if computer.clone().is_none_or(|tag| proved_on.insert((tag, question.album, blob))) {
                        freeing.note_proof(&question, &blob);
                    }
                }
                false => handle.enqueue(move |node| node.engine.note_wrong_proof(&peer, &blob)),
            }
        }
    }
}

/// The tag of a device's computer, if that is known and is not this one.
fn other_computer_of(node: &Node, device: &PublicKey) -> Option<String> {
    node.known_devices.get(device)?.computer.clone().filter(|tag| !crate::health::computers::is_own_tag(tag))
}

/// Returns the files for which a proof came, each with whether it is right. `None` if nothing came in time.
async fn ask(handle: &Handle, net: &Net, question: &Question) -> Option<Vec<(BlobHash, bool)>> {
    let Question { peer, album, blobs, .. } = question.clone();
    let bytes: u64 = blobs.iter().filter_map(|blob| handle.blobs.size(&blob.0)).sum();
    let nonce = Digest(random_bytes());
    let body =
        serde_json::to_vec(&Request { v: 1, album, nonce, blobs }).expect("plain data has a JSON text");
    let mut proofs: Vec<Option<[u8; 32]>> = Vec::new();
    let read_answer = async {
        let mut replies = net.request(peer, body).await.ok()?;
        while proofs.len() <= question.blobs.len() {
            let frame = replies.next().await?.ok()?;
            proofs.extend((!frame.is_empty()).then(|| frame.try_into().ok()));
        }
        Some(())
    };
    // The proofs that have come count, however the answer ends.
    let wait = ANSWER_WAIT + Duration::from_secs(bytes / SLOWEST_BYTES_PER_S);
    let is_late = tokio::time::timeout(wait, read_answer).await.is_err();
    if is_late && proofs.is_empty() {
        return None;
    }
    let mut verdicts = Vec::new();
    for (blob, theirs) in question.blobs.iter().zip(proofs) {
        if let Some(theirs) = theirs
            && let Some(ours) = prove(handle, *blob, nonce, peer).await
        {
            verdicts.push((*blob, theirs == ours));
        }
    }
    Some(verdicts)
}
