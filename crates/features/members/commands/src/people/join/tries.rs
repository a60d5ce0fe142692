//! Keeps each attempt to join an album (a try) in the node's database, under the text of its invitation code.
//!
//! A code allows only a few guesses, usually one. A guest who was cut off must therefore go on with the same first message, which
//! the central server counts as the same guess. The stored try has the random seed from which that message is made.
//!
//! A try that has succeeded stays for as long as its code could be good. The command may have been killed before it said so, and
//! is then typed again.

use crdt::id::Digest;
use node::invitations::exchange::AlbumOffer;
use node::invitations::invite_words::SpokenCode;
use node::space::{IfUnreadable, Space};
use rand::RngCore as _;

use commands_core::prelude::*;

/// The part of the database with the tries.
pub(crate) const TRIES: Space<String, JoinTry> = Space::json("joins", IfUnreadable::Remade);
/// How long a try is kept: as long as a code can be good.
const TRY_TTL_MS: u64 = ::central::limits::MAILBOX_TTL_MS_MAX;

/// An attempt to join with one code.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct JoinTry {
    /// Determines the first message.
    pub seed: Digest,
    /// When the try began, in milliseconds since 1970.
    pub at: u64,
    /// The album that was offered, once a member's device has answered.
    pub offer: Option<AlbumOffer>,
    /// The central through which the offer came, unless it is this home's own. The account moves there only if the try succeeds.
    #[serde(default)]
    pub central: Option<String>,
    /// Whether this user was let into that album.
    #[serde(default)]
    pub has_succeeded: bool,
}

impl JoinTry {
    fn is_recent(&self) -> bool {
        clock_ms().saturating_sub(self.at) < TRY_TTL_MS
    }
}

/// Reads the try of this code, if there is a recent one. Old tries of all codes are deleted.
fn read_try(node: &Node, code: &str) -> Option<JoinTry> {
    let mut found = None;
    for (key, join_try) in TRIES.scan(node.db(), &()) {
        if !join_try.is_recent() {
            node.queue(TRIES.delete(&key));
        } else if key == code {
            found = Some(join_try);
        }
    }
    found
}

/// The album into which this code has let the user, unless they have quit it or were removed since.
pub(super) async fn album_joined_by(node: &Handle, code: &SpokenCode) -> Result<Option<AlbumOffer>> {
    let key = code.to_string();
    node.with(move |node| {
        let offer = read_try(node, &key).filter(|join_try| join_try.has_succeeded)?.offer?;
        let was_removed = node.engine.album(&offer.id).is_some_and(|album| {
            rights::removal_in_album(node, album).is_some() || node.uninvited(album).is_some()
        });
        let is_member = node.signed_in && !was_removed && !node::albums::has_quit(node, &offer.id);
        is_member.then_some(offer)
    })
    .await
}

/// Notes that this user was let in.
pub(super) async fn finish_try(
    node: &Handle,
    code: &SpokenCode,
    join_try: &JoinTry,
    offer: &AlbumOffer,
) -> Result<()> {
    // Such a code leads to no single album.
    if node::invitations::giving_back::is_offer(offer) {
        return delete_try(node, code).await;
    }

    let key = code.to_string();
    let finished = JoinTry { offer: Some(offer.clone()), has_succeeded: true, ..join_try.clone() };
    node.with(move |node| node.queue(TRIES.put(&key, &finished))).await
}

/// Returns the unfinished try of this code, or begins a new one. A new one is stored before anything is sent.
pub(super) async fn resume_or_begin(node: &Handle, code: &SpokenCode) -> Result<JoinTry> {
    let key = code.to_string();
    let stored_try = node.with(move |node| read_try(node, &key)).await?;
    if let Some(stored_try) = stored_try.filter(|join_try| !join_try.has_succeeded) {
        return Ok(stored_try);
    }
    let mut seed = [0; 32];
    rand::rngs::OsRng.fill_bytes(&mut seed);
    let new_try =
        JoinTry { seed: Digest(seed), at: clock_ms(), offer: None, central: None, has_succeeded: false };
    store_try(node, code, &new_try).await?;
    Ok(new_try)
}

pub(super) async fn store_try(node: &Handle, code: &SpokenCode, join_try: &JoinTry) -> Result<()> {
    node.commit(TRIES.put(&code.to_string(), join_try)).await
}

/// Waits until that is on disk, so that the next read sees it.
pub(super) async fn delete_try(node: &Handle, code: &SpokenCode) -> Result<()> {
    node.commit(TRIES.delete(&code.to_string())).await
}
