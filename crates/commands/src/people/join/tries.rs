//! Keeps each attempt to join an album (a try) in the node's database until it ends, under the text of its invitation code.
//!
//! A code allows only a few guesses, usually one. A guest who was cut off must therefore go on with the same first message, which
//! the central server counts as the same guess. The stored try has the random seed from which that message is made.

use crdt::id::Digest;
use decoder::explain::ExplainedError as _;
use node::code::exchange::AlbumOffer;
use node::code::invite_words::SpokenCode;
use rand::RngCore as _;
use store::Write;

use crate::prelude::*;

/// The part of the database with the tries that have not ended yet.
const TRIES_SPACE: &str = "joins";
/// How long a try is kept: as long as a code can be good.
const TRY_TTL_MS: u64 = ::central::limits::MAILBOX_TTL_MS_MAX;

/// An attempt to join with one code.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct JoinTry {
    /// Determines the first message.
    pub seed: Digest,
    /// When the try began, in milliseconds since 1970.
    pub at: u64,
    /// The album that was offered, once a member's device has answered.
    pub offer: Option<AlbumOffer>,
}

/// Returns the unfinished try of this code, or begins a new one. A new one is stored before anything is sent.
pub(super) async fn resume_or_begin(node: &Handle, code: &SpokenCode) -> Result<JoinTry> {
    let key = code.to_string();
    let read_try = node.with(move |node| {
        let stored = node.db().get(TRIES_SPACE, key.as_bytes()).ok().flatten();
        stored.and_then(|bytes| serde_json::from_slice::<JoinTry>(&bytes).ok())
    });
    let is_recent = |stored_try: &JoinTry| clock_ms().saturating_sub(stored_try.at) < TRY_TTL_MS;
    if let Some(stored_try) = read_try.await?.filter(is_recent) {
        return Ok(stored_try);
    }
    let mut seed = [0; 32];
    rand::rngs::OsRng.fill_bytes(&mut seed);
    let new_try = JoinTry { seed: Digest(seed), at: clock_ms(), offer: None };
    store_try(node, code, &new_try).await?;
    Ok(new_try)
}

pub(super) async fn store_try(node: &Handle, code: &SpokenCode, join_try: &JoinTry) -> Result<()> {
    let db = node.with(|node| node.db().clone()).await?;
    let write = Write::Put {
        space: TRIES_SPACE,
        key: code.to_string().into_bytes(),
        value: serde_json::to_vec(join_try).expect("plain data has a JSON text"),
    };
    let written = blocking(move || db.commit_wait(vec![write])).await;
    written.map_err(|error| error.failure())
}

pub(super) async fn delete_try(node: &Handle, code: &SpokenCode) -> Result<()> {
    let key = code.to_string();
    node.with(move |node| node.delete(TRIES_SPACE, key.as_bytes())).await
}
