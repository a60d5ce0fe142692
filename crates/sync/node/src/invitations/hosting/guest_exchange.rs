//! Answers a *guest*: somebody who typed a code of this node, and has connected to it directly, across the internet or in the
//! local network (docs/internals/protocol.md §16, §13). The four messages are the same as through a central server (see `code::exchange`):
//!
//! ```text
//! guest → host   GUEST_FIRST_BYTE, then a tag of 16 bytes that names the code
//! guest → host   1. a guess at the code's words
//! host → guest   2. the offer of the album
//! guest → host   3. the claim: who the guest is. It can be read only if the words were right
//! host → guest   4. the answer: let in, or why not
//! ```
//!
//! Each of the four has its length in front, in 4 bytes, big-endian. A guess that fails uses up (*burns*) a place of the code.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use central::proto::{Bytes, MailboxState};
use crdt::id::UserId;
use crdt::keys::Certificate;
use net::{Guest, Linker};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::sync::{Semaphore, mpsc};
use tokio::time::timeout;

use super::codes_to_host;
use crate::account::returning::calls;
use crate::discovery::central as node_central;
use crate::discovery::internet::meeting_points::CodeTag;
use crate::invitations::answer::{AnsweredExchange, JoinRefusal, KnockAnswer, TakenSeat};
use crate::invitations::exchange::{Answer, Claim, Responder};
use crate::invitations::invite::Invite;
use crate::invitations::own_codes::OwnCode;
use crate::invitations::{answer, giving_back, nearby, own_codes};
use crate::run::{Handle, Node};

/// Largest number of guests that are answered at the same time; further ones wait.
pub(crate) const GUESTS_AT_ONCE_MAX: usize = 4;
/// Longest duration of a guest's exchange.
pub(crate) const EXCHANGE_WAIT: Duration = Duration::from_secs(20);
/// Longest message of a guest, in bytes.
pub const MESSAGE_BYTES_MAX: usize = central::limits::MAIL_BYTES_MAX;

/// Answers the guests that the node's network layer passes on, until that ends at a logout.
pub async fn answer_guests(handle: Handle, linker: Linker, guests: mpsc::Receiver<Guest>) {
    let answer_guest = |Guest { tcp, address }| {
        let (handle, linker) = (handle.clone(), linker.clone());
        async move {
            match timeout(EXCHANGE_WAIT, answer_one(&handle, tcp, address)).await {
                // The guest is a member now, and the same connection goes on as an ordinary one between members.
                Ok(Some(tcp)) => linker.answer_peer(tcp, address),
                _ => tracing::debug!(%address, "a guest went away without an album"),
            }
        }
    };
    answer_some_at_once(guests, answer_guest).await;
}

/// Answers up to [`GUESTS_AT_ONCE_MAX`] guests at the same time; the others wait.
async fn answer_some_at_once<T, F>(mut guests: mpsc::Receiver<T>, answer_guest: impl Fn(T) -> F)
where
    F: Future<Output = ()> + Send + 'static,
{
    let permits = Arc::new(Semaphore::new(GUESTS_AT_ONCE_MAX));
    while let Some(guest) = guests.recv().await {
        let Ok(permit) = permits.clone().acquire_owned().await else { return };
        let answered = answer_guest(guest);
        platform::tasks::spawn(async move {
            answered.await;
            drop(permit);
        });
    }
}

/// Finds out what a guest wants, and answers. Returns the connection if it is to become a link.
async fn answer_one(handle: &Handle, mut tcp: TcpStream, address: SocketAddr) -> Option<TcpStream> {
    let first_byte = tcp.read_u8().await.ok()?;
    let mut tag: CodeTag = Default::default();
    tcp.read_exact(&mut tag).await.ok()?;
    if first_byte != net::GUEST_FIRST_BYTE {
        return None;
    }

    // The roles are swapped: this node is the guest, and the host has come to its open port.
    let joining = handle.with(move |node| node.internet.awaited_hosts().get(&tag).cloned()).await.ok()?;
    if let Some(joining) = joining {
        let _ = joining.try_send(Guest { tcp, address });
        return None;
    }

    if tag == calls::CALL_TAG {
        calls::answer(handle, tcp).await;
        return None;
    }
    if handle.with(move |node| nearby::is_look_at_open_code(node, &tag, address)).await.ok()? {
        tcp.write_u8(1).await.ok()?;
        return None;
    }
    let code = handle.with(move |node| find_code(node, &tag, address)).await.ok()??;
    let_guest_in(handle, tcp, code).await
}

/// What a guest with the right words gets.
enum Purpose {
    /// A membership by this invite, which this device has signed.
    Membership(Box<(Invite, Certificate)>),
    /// Their albums, if the guest is this member.
    AlbumsOf(UserId),
}

/// Runs the exchange with one guest. Returns the connection if the guest is a member now. The code loses a guess only when a first
/// message for it has arrived.
async fn let_guest_in(handle: &Handle, mut tcp: TcpStream, code: OwnCode) -> Option<TcpStream> {
    let first_message = Bytes(read_message(&mut tcp).await?);
    let (TakenSeat { id: seat, note }, offered) = answer_guess(handle, &code, first_message).await?;
    let ended_note = note.ended();
    // Notes that this guest's place in the code (the seat) is used up, and tells the user and the central.
    let end_seat = async |state| {
        answer::store_note(handle, seat, &ended_note).await.ok()?;
        own_codes::note_exchange_end(handle, &code, state).await;
        Some(())
    };
    let Some((responder, second_message, purpose)) = offered else {
        end_seat(MailboxState::Burnt).await?;
        return None;
    };
    write_message(&mut tcp, &second_message).await?;
    // A guest who goes away now has used the guess, but may come again with the same first message.
    let third_message = read_message(&mut tcp).await?;
    let Ok(claim) = responder.read_claim(&third_message) else {
        end_seat(MailboxState::Burnt).await?;
        return None;
    };
    let granted = match purpose {
        Purpose::Membership(signed) => grant(handle, signed.0, signed.1, claim).await,
        Purpose::AlbumsOf(member) => {
            handle.with(move |node| giving_back::check_guest(node, member, claim.cert)).await.ok()?
        }
    };
    let (answer, state) = match &granted {
        Ok(()) => (Answer::granted(Vec::new()), MailboxState::Used),
        Err((code, message)) => (Answer::refused(code, message), MailboxState::Burnt),
    };
    write_message(&mut tcp, &responder.make_answer(&answer)).await?;
    end_seat(state).await?;
    // The guest waits for the link now, which a central that has just gone away must not hold up.
    let (handle, album) = (handle.clone(), code.album);
    platform::tasks::spawn(async move { node_central::announce_members(&handle, album).await });
    granted.is_ok().then_some(tcp)
}

/// Takes a seat for a first message, durably. With the seat come the exchange and its second message, unless the first one is
/// malformed.
async fn answer_guess(
    handle: &Handle,
    code: &OwnCode,
    first_message: Bytes,
) -> Option<(TakenSeat, Option<(Responder, Vec<u8>, Purpose)>)> {
    let own_code = code.clone();
    if let Some(member) = code.returning_member {
        let prepare = move |node: &mut Node| giving_back::prepare_answer(node, &own_code, &first_message.0);
        let (seat, offered) = handle.with(prepare).await.ok()??;
        answer::keep_seat(handle, &seat).await?;
        return Some((
            seat,
            offered.ok().map(|(responder, second)| (responder, second, Purpose::AlbumsOf(member))),
        ));
    }
    let sealed_invite = handle.with(move |node| seal_for_this_device(node, &own_code)).await.ok()??;
    let KnockAnswer { seat, exchange } =
        answer::answer_first_message(handle, code.number, &sealed_invite, &first_message).await?;
    let offered = exchange.ok().map(|(AnsweredExchange { responder, invite, inviter, .. }, second)| {
        (responder, second, Purpose::Membership(Box::new((invite, inviter))))
    });
    Some((seat, offered))
}

/// The open code that a guest at `address` names by `tag`.
fn find_code(node: &mut Node, tag: &CodeTag, address: SocketAddr) -> Option<OwnCode> {
    let Some(id) = node.internet.hosted_codes().get(tag).copied() else {
        return nearby::code_to_join(node, tag, address);
    };
    codes_to_host(node).into_iter().find(|code| code.id == id)
}

/// A code's invite, sealed for this device. With a central server in between, it would come from there; here the node makes it
/// for itself, so that the same function can answer.
fn seal_for_this_device(node: &Node, code: &OwnCode) -> Option<Bytes> {
    let identity = node.identity()?;

    let signed = code.invite().sign(&identity.device, &identity.certificate);
    signed.seal(&identity.device.public()).map(Bytes)
}

/// Makes the guest a member, durably. No central of ours knows the guest, so only this home checks that the name does
/// not belong to another key.
async fn grant(
    handle: &Handle,
    invite: Invite,
    inviter: Certificate,
    claim: Claim,
) -> Result<(), JoinRefusal> {
    let user = claim.cert.map(|cert| cert.user()).ok_or(("usage", "no certificate".to_owned()))?;
    answer::grant_durably(handle, invite, inviter, user, claim.name).await
}

/// Writes what a connection about a code begins with.
pub(crate) async fn write_opening(tcp: &mut TcpStream, tag: CodeTag) -> Option<()> {
    tcp.write_all(&[&[net::GUEST_FIRST_BYTE], &tag[..]].concat()).await.ok()
}

/// Reads one message: its length, then its bytes.
pub(crate) async fn read_message(tcp: &mut TcpStream) -> Option<Vec<u8>> {
    let len = usize::try_from(tcp.read_u32().await.ok()?).ok()?;
    if len > MESSAGE_BYTES_MAX {
        return None;
    }
    let mut message = vec![0; len];
    tcp.read_exact(&mut message).await.ok()?;
    Some(message)
}

pub(crate) async fn write_message(tcp: &mut TcpStream, message: &[u8]) -> Option<()> {
    let len = u32::try_from(message.len()).ok()?;
    tcp.write_all(&[&len.to_be_bytes(), message].concat()).await.ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn the_number_of_guests_answered_at_once_is_limited() {
        let (guest_sender, guests) = mpsc::channel(GUESTS_AT_ONCE_MAX + 1);
        let (begun_sender, mut begun) = mpsc::unbounded_channel();
        // Each permit lets one exchange end.
        let ends = Arc::new(Semaphore::new(0));
        let answer_guest = {
            let ends = ends.clone();
            move |guest: usize| {
                let (begun_sender, ends) = (begun_sender.clone(), ends.clone());
                async move {
                    begun_sender.send(guest).unwrap();
                    ends.acquire().await.unwrap().forget();
                }
            }
        };
        let answering = tokio::spawn(answer_some_at_once(guests, answer_guest));
        for guest in 0..=GUESTS_AT_ONCE_MAX {
            guest_sender.send(guest).await.unwrap();
        }
        for _ in 0..GUESTS_AT_ONCE_MAX {
            assert!(begun.recv().await.unwrap() < GUESTS_AT_ONCE_MAX);
        }
        // Everything that could run has run.
        for _ in 0..100 {
            tokio::task::yield_now().await;
        }
        assert!(begun.try_recv().is_err());
        ends.add_permits(1);
        assert_eq!(begun.recv().await, Some(GUESTS_AT_ONCE_MAX));
        ends.add_permits(GUESTS_AT_ONCE_MAX);
        drop(guest_sender);
        answering.await.unwrap();
    }
}
