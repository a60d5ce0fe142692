//! How a member's device in the local network connects with a device that searches for its user's albums
//! (docs/internals/protocol.md §13). Neither knows the other's key.
//!
//! The searching device announces a mark that only those recognise who know its user's id. A member's device then *calls*:
//!
//! ```text
//! caller → searcher   GUEST_FIRST_BYTE, CALL_TAG, the caller's device key, a proof that it knows the user's id
//! searcher → caller   one byte: whether it wants a link
//! ```
//!
//! The connection then becomes a link, on which the searcher shows its certificate first. The caller's gate judges it like any
//! other, so a false announcement gains nothing.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::time::Duration;

use central::lan::FoundPeer;
use crdt::id::{PublicKey, UserId};
use net::{GUEST_FIRST_BYTE, Linker};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use super::{NO_ALBUM, is_searching};
use crate::common::CodeTag;
use crate::run::{Handle, Node};

/// Stands where a guest names a code.
pub(crate) const CALL_TAG: CodeTag = [0; 16];
/// Most announcements that are followed at the same time.
const CALLS_MAX: usize = 8;
/// How often the addresses of an announcement are tried.
const TRIES: usize = 3;
/// How long one address may take to answer.
const ANSWER_WAIT: Duration = Duration::from_secs(3);
/// Pause after each try, also after the last one. So repeated announcements cannot make this node connect more often.
const PAUSE: Duration = Duration::from_secs(3);

/// The key whose mark this node announces while it searches.
pub(crate) fn announced_key(node: &Node) -> Option<PublicKey> {
    node.user().filter(|_| is_searching(node)).map(|user| search_key(&user))
}

fn search_key(user: &UserId) -> PublicKey {
    PublicKey(blake3::derive_key("calotype 1 user who searches", &user.0))
}

fn proof(user: &UserId, caller: &PublicKey) -> blake3::Hash {
    blake3::derive_key("calotype 1 call of a member", &[user.0, caller.0].concat()).into()
}

/// A call that is to be made.
pub(crate) struct Call {
    linker: Linker,
    addresses: Vec<SocketAddr>,
    message: Vec<u8>,
}

impl Call {
    /// The call that answers an announcement, if that is the search of a member of an album here.
    pub(crate) fn for_announcement(node: &Node, found: &FoundPeer) -> Option<Self> {
        let members: BTreeSet<UserId> = node.engine.access().readers.into_values().flatten().collect();
        let user = members.into_iter().find(|user| found.has_key(&search_key(user)))?;
        let (device, linker) = (node.device()?, node.net.as_ref()?.linker());
        let message =
            [&[GUEST_FIRST_BYTE][..], &CALL_TAG, &device.0, proof(&user, &device).as_bytes()].concat();
        (!node.gate.is_user_blocked(&user)).then(|| Self {
            linker,
            addresses: found.addresses.clone(),
            message,
        })
    }

    /// Tries each address. Returns whether the searcher has answered.
    async fn try_addresses(&self) -> bool {
        for address in &self.addresses {
            let ask = async {
                let mut tcp = TcpStream::connect(address).await?;
                tcp.write_all(&self.message).await?;
                std::io::Result::Ok((tcp.read_u8().await?, tcp))
            };
            if let Ok(Ok((wants_link, tcp))) = timeout(ANSWER_WAIT, ask).await {
                if wants_link == 1 {
                    self.linker.answer_peer(tcp, *address);
                }
                return true;
            }
        }
        false
    }
}

/// The calls under way. Dropping this ends them, but not the links that they have made.
#[derive(Default)]
pub(crate) struct Calls(JoinSet<()>);

impl Calls {
    pub(crate) fn start(&mut self, call: Call) {
        while self.0.try_join_next().is_some() {}
        if self.0.len() >= CALLS_MAX {
            return;
        }
        self.0.spawn(async move {
            for _ in 0..TRIES {
                let is_answered = call.try_addresses().await;
                sleep(PAUSE).await;
                if is_answered {
                    return;
                }
            }
        });
    }
}

/// Answers a call, of which the first byte and the tag were read. A caller without the proof is told nothing.
pub(crate) async fn answer(handle: &Handle, mut tcp: TcpStream) -> Option<()> {
    let (mut caller, mut shown_proof) = (PublicKey([0; 32]), [0; 32]);
    tcp.read_exact(&mut caller.0).await.ok()?;
    tcp.read_exact(&mut shown_proof).await.ok()?;
    let decide = move |node: &mut Node| {
        // Comparing a `blake3::Hash` takes constant time.
        if !is_searching(node) || proof(&node.user()?, &caller) != shown_proof {
            return None;
        }
        // This node hears its own announcement too.
        let is_known = Some(caller) == node.device() || node.engine.linked().any(|(peer, _)| peer == caller);
        Some((!is_known && node.gate.expect_device(caller, NO_ALBUM), node.net.as_ref()?.linker()))
    };
    let (wants_link, linker) = handle.with(decide).await.ok()??;
    tcp.write_u8(wants_link.into()).await.ok()?;
    let address = tcp.peer_addr().ok()?;
    if wants_link && let Err(error) = linker.greet_peer(caller, tcp, address).await {
        tracing::info!(%address, %error, "a member's call led to no link");
    }
    Some(())
}
