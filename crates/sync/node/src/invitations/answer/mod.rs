//! Answers a joiner who has typed a code for an album. The central server passes the four messages on, and brings those of the
//! joiner as *pushes* (`handle_code_push`):
//!
//! 1. The joiner's *knock* is one guess at the code's words. It comes with the invite, sealed for this device.
//! 2. `answer_knock` checks the invite, notes the guess on disk (`seat_notes`), and offers the album. A code has one *seat* for
//!    each person that it is for, and each seat allows one guess.
//! 3. The joiner's *claim* says who they are. It can be read only if the words were right; if not, the seat is *burnt*.
//! 4. `answer_claim` makes the joiner a member (`membership`), and says so once that is on disk.
//!
//! The node of any curator or owner answers while it runs, without asking its user. Whether it may answer follows from the album
//! and from the invite. `state` holds an exchange between the steps 2 and 3.

mod membership;
pub(crate) mod seat_notes;
mod state;

use central::proto::{Bytes, End, ExchangeId, MailboxKind, MailboxState};
use central::{Client, Push};
use crdt::id::Digest;

use super::exchange::{AlbumOffer, Answer, CodeTarget, Person, Responder};
use super::invite::{CannotAnswer, SignedInvite};
use super::invite_words::SpokenCode;
use super::{MessageError, device, seats};
use crate::run::{Handle, Node, clock_ms, rfc3339};
use membership::let_in;

pub use membership::grant_durably;
pub(crate) use membership::warn_of_doubled_seats;
pub use membership::{JoinRefusal, grant_membership};
pub(crate) use seat_notes::SEAT_NOTES;
pub use seat_notes::{SeatNote, TakenSeat, stop_answering};
pub(crate) use seat_notes::{forget_expired_seats, store_note};
pub use state::{AnsweredExchange, Codes, Mail};

/// Handles a push from the central if it is about codes; returns any other.
pub(crate) async fn handle_code_push(handle: &Handle, client: &Client, push: Push) -> Option<Push> {
    match push {
        // A joiner's first message. `number` begins the code, and `exchange` names the four messages with this joiner.
        Push::Knock { exchange, number, kind, sealed, body, .. } => {
            let (handle, client, knock) = (handle.clone(), client.clone(), (exchange, number));
            match kind {
                MailboxKind::Album => {
                    platform::tasks::spawn(answer_knock(handle, client, knock, sealed, body))
                }
                MailboxKind::Device => {
                    platform::tasks::spawn(device::answer_knock(handle, client, knock, body))
                }
            };
        }
        // A later message: a joiner's claim, or an answer to a command of this node that joins.
        Push::Mail { exchange, body, end } => {
            let mail = Mail { exchange, body: body.0.clone(), end };
            let must_answer = handle.with(move |node| node.codes.route_mail(mail)).await;
            if let Ok(true) = must_answer {
                platform::tasks::spawn(answer_claim(handle.clone(), client.clone(), exchange, body));
            }
        }
        Push::Mailbox { number, state } => {
            // A code's state has changed. This matters only for a second machine; for albums, `own_codes` asks the central.
            if !matches!(state, MailboxState::Open | MailboxState::Taken) {
                let _ = handle.with(move |node| device::note_code_ended(node, number)).await;
            }
        }
        other => return Some(other),
    }
    None
}

/// Answers a knock. If this node may not answer, it stays silent, and the central asks the next device.
async fn answer_knock(
    handle: Handle,
    client: Client,
    (exchange, number): (ExchangeId, u32),
    sealed_invite: Bytes,
    first_message: Bytes,
) {
    let answer = answer_first_message(&handle, number, &sealed_invite, &first_message).await;
    let Some(KnockAnswer { seat, exchange: answered }) = answer else { return };
    let Ok((answered_exchange, second_message)) = answered else {
        return burn_seat(&handle, &client, exchange, seat).await;
    };
    let added = handle.with(move |node| node.codes.add_exchange(exchange, answered_exchange)).await;
    let no_end = None;
    if added.is_ok() && client.mail(exchange, second_message, no_end).await.is_err() {
        // Another device answers, or the joiner went away.
        let _ = handle.with(move |node| node.codes.take_exchange(&exchange)).await;
    }
}

/// What comes of a first message that this node may answer.
pub struct KnockAnswer {
    pub seat: TakenSeat,
    /// The exchange with its second message. Fails if the first message is malformed.
    pub exchange: Result<(AnsweredExchange, Vec<u8>), MessageError>,
}

/// Makes the second message, if this node may answer. The first one is noted on disk before, so that after a crash too
/// this node answers no other guess at the same seat.
pub async fn answer_first_message(
    handle: &Handle,
    number: u32,
    sealed_invite: &Bytes,
    first_message: &Bytes,
) -> Option<KnockAnswer> {
    let (sealed_invite, first_message) = (sealed_invite.clone(), first_message.clone());
    let prepare = move |node: &mut Node| prepare_answer(node, number, &sealed_invite, &first_message);
    let answer = handle.with(prepare).await.ok()??;
    keep_seat(handle, &answer.seat).await?;
    Some(answer)
}

/// Stores the note on a seat that was just taken, durably.
pub(super) async fn keep_seat(handle: &Handle, seat: &TakenSeat) -> Option<()> {
    let id = seat.id;
    store_note(handle, id, &seat.note).await.ok()?;
    handle.with(move |node| node.codes.unsaved_notes.remove(&id)).await.ok().map(drop)
}

/// Checks the invite, takes a seat, and makes the second message. `None` if this node may not or cannot answer.
fn prepare_answer(
    node: &mut Node,
    number: u32,
    sealed_invite: &Bytes,
    first_message: &Bytes,
) -> Option<KnockAnswer> {
    let identity = node.identity().filter(|_| node.signed_in)?;
    // The key is missing only if no central was reached since the start. Then this is a guest across the internet, who has
    // no key to compare it with.
    let central = Digest(node.central.key.unwrap_or_default());
    let (invite, signed) = match SignedInvite::open(&sealed_invite.0, &identity.device) {
        Ok(opened) => opened,
        Err(error) => {
            node.note_refusal("central_code", None, 1, &error.to_string());
            return None;
        }
    };
    let inviter = signed.cert;
    let album = node.engine.album(&invite.album)?;
    if let Err(why) = node.check_may_answer(&invite, &inviter, album) {
        tracing::info!(number, "a knock is not answered: {why}");
        if matches!(why, CannotAnswer::Expired) && node.codes.note_late_knock(invite.id) {
            warn_of_clock(node, number);
        }
        return None;
    }
    let owner = owner_of(node, album)?;
    let name = album.name().to_owned();
    let message_hash = Digest(*blake3::hash(&first_message.0).as_bytes());
    let Some(seat) = seats::take_seat(node, &invite, message_hash).ok()? else {
        node.note_refusal("central_code", None, 1, "another guess at a code that was guessed at");
        return None;
    };
    let target = CodeTarget::Album(AlbumOffer {
        id: invite.album,
        name,
        owner,
        role: invite.role,
        by: Person { name: node.stated_name(&inviter.user())?, root: inviter.root },
    });
    let code = SpokenCode::new(number, &invite.words);
    let own_device = (&identity.device, identity.certificate);
    let answer = Responder::new(&code, &first_message.0, (target, central), own_device, rand::rngs::OsRng);
    let exchange = answer.map(|(responder, second_message)| {
        (AnsweredExchange { responder, invite, seat: seat.id, inviter, central }, second_message)
    });
    Some(KnockAnswer { seat, exchange })
}

/// The central passes a knock on only while the code is good by its own clock. So one of the two clocks is probably wrong.
fn warn_of_clock(node: &Node, number: u32) {
    let now = terminal::time::date_and_time(&rfc3339(clock_ms()));
    let text = format!(
        "somebody tried to join with code {number}, which has expired by this computer's clock ({now}). \
         If that time is wrong, set the clock; otherwise \0/invite makes a new code"
    );
    crate::news::warn(node, text);
}

/// The owner: whoever signed the change that created the album.
fn owner_of(node: &Node, album: &crdt::Album) -> Option<Person> {
    let root = album.genesis_op()?.header.intro.as_ref()?.root;
    Some(Person { name: node.stated_name(&crdt::keys::user_id(&root))?, root })
}

/// Ends a seat after wrong words: neither this node nor the central allows another guess at it.
async fn burn_seat(handle: &Handle, client: &Client, exchange: ExchangeId, seat: TakenSeat) {
    if store_note(handle, seat.id, &seat.note.ended()).await.is_ok() {
        let empty_message = Vec::new();
        let _ = client.mail(exchange, empty_message, Some(End::Burnt)).await;
    }
}

/// Answers the third message, in which the joiner claims the membership.
async fn answer_claim(handle: Handle, client: Client, exchange: ExchangeId, third_message: Bytes) {
    let answered_exchange = match handle.with(move |node| node.codes.take_exchange(&exchange)).await {
        Ok(Some(answered_exchange)) => answered_exchange,
        // The exchange is not about an album, so it may be about a second machine.
        Ok(None) => return device::answer_claim(handle, client, exchange, third_message).await,
        Err(_) => return,
    };
    let AnsweredExchange { responder, invite, seat: id, inviter, central } = answered_exchange;
    let read_note = handle.with(move |node| SEAT_NOTES.try_get(node.db(), &id).ok().flatten());
    let Ok(Some(note)) = read_note.await else { return };
    let Ok(claim) = responder.read_claim(&third_message.0) else {
        return burn_seat(&handle, &client, exchange, TakenSeat { id, note }).await;
    };
    let (answer, end) = match let_in(&handle, &client, invite, inviter, central, claim).await {
        Ok(addresses) => (Answer::granted(addresses), End::Used),
        Err((code, message)) => (Answer::refused(code, &message), End::Burnt),
    };
    let sent = client.mail(exchange, responder.make_answer(&answer), Some(end)).await;
    // If sending failed, the joiner begins again with the same first message, and is answered again.
    if sent.is_ok() {
        let _ = store_note(&handle, id, &note.ended()).await;
    }
}
