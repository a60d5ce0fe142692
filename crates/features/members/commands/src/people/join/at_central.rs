//! Gets a guest into an album with a code (a number and some words) that a member gave them. That takes four messages, which the
//! central server passes on like mail (docs/internals/protocol.md §11).
//! `join.rs` calls [`join_at_central`]; `node::invitations::exchange` builds the messages and does the cryptography.
//!
//! ```text
//! guest (the joiner)                  a member's device
//!   knock   ───────────────────────►  made from the code's words, sent to the code's number
//!           ◄───────────────  offer   says which album it is; opens only with the right words
//!   claim   ───────────────────────►  asks for membership under the guest's name
//!           ◄──────────────  answer   lets the guest in, or refuses
//! ```
//!
//! The attempt is stored as a [`JoinTry`], so that a guest who was cut off can go on with the same knock.

use ::central::Client;
use ::central::proto::{End, ExchangeId, MailboxKind};
use crdt::id::Digest;
use crdt::keys::{Certificate, user_id};
use node::invitations::MessageError;
use node::invitations::answer::Mail;
use node::invitations::exchange::{AlbumOffer, Answer, CodeTarget, Joiner, OpenedOffer};
use node::invitations::invite_words::SpokenCode;
use node::invitations::locate::CentralOnTrial;
use tokio::sync::broadcast::Receiver;
use tokio::time::Instant;

use super::failures::{different_centrals, nobody_answered, refusal, wrong_words};
use super::report_waiting;
use super::tries::{JoinTry, delete_try, finish_try, store_try};
use crate::account::CENTRAL_WAIT;
use commands_core::common::codes;
use commands_core::prelude::*;

/// How long to wait for mail before checking again whether the connection is still there.
const CONNECTION_CHECK_INTERVAL: Duration = Duration::from_millis(500);
/// Largest number of offers to read in one try, in case a central makes them up.
const OFFERS_MAX: usize = 32;

/// Exchanges the messages through the central. Returns the album that lets this user in. Only then does the account
/// move to that central.
pub(super) async fn join_at_central(
    node: &Handle,
    code: &SpokenCode,
    mut join_try: JoinTry,
    trial: &CentralOnTrial,
    deadline: Instant,
    progress_sender: &ProgressSender,
) -> Result<AlbumOffer> {
    let joined = match already_let_in(node, join_try.offer.as_ref()).await? {
        Some(offer) => Ok(offer),
        None => match exchange_messages(node, code, &mut join_try, deadline, progress_sender).await {
            // The claim of an earlier try may have been granted just now, which has used the code up.
            Err(failure) if failure.code == Code::NotFound => {
                already_let_in(node, join_try.offer.as_ref()).await?.ok_or(failure)
            }
            joined => joined,
        },
    };
    // After one of these failures the same try may go on later.
    let may_go_on =
        |failure: &Failure| matches!(failure.code, Code::Unreachable | Code::Busy | Code::DiskFull);
    match &joined {
        Ok(offer) => {
            trial.keep().await?;
            finish_try(node, code, &join_try, offer).await?;
        }
        Err(failure) if may_go_on(failure) => {}
        Err(_) => delete_try(node, code).await?,
    }
    joined
}

/// The offer of an earlier try, if that try was cut off only after this user had been let in: the central lists the album then.
async fn already_let_in(node: &Handle, offer: Option<&AlbumOffer>) -> Result<Option<AlbumOffer>> {
    let Some(offer) = offer.cloned() else { return Ok(None) };
    let client = central::wait_for_client(node, CENTRAL_WAIT).await?;
    let listed = ask_in_session(node, || client.albums()).await?;
    Ok(listed.iter().any(|entry| entry.album == offer.id).then_some(offer))
}

/// Goes through the exchange of messages. If the connection is lost, it begins again with the same first message.
async fn exchange_messages(
    node: &Handle,
    code: &SpokenCode,
    join_try: &mut JoinTry,
    deadline: Instant,
    progress_sender: &ProgressSender,
) -> Result<AlbumOffer> {
    let joiner = Joiner::new(code.clone(), join_try.seed.0);
    let mail = node.with(|node| node.codes.mail.subscribe()).await?;
    let mut guest = Guest { node, code, join_try, joiner, mail, offer_count: 0, deadline, progress_sender };
    loop {
        let time_left = deadline.saturating_duration_since(Instant::now());
        let client = central::wait_for_client(node, time_left.min(CENTRAL_WAIT)).await?;
        if let Some(offer) = guest.knock_and_wait(&client).await? {
            return Ok(offer);
        }
    }
}

/// The guest's side of the exchange: what lasts from one connection to the central to the next.
struct Guest<'a> {
    node: &'a Handle,
    code: &'a SpokenCode,
    join_try: &'a mut JoinTry,
    joiner: Joiner,
    /// The messages that the central passes on to this node.
    mail: Receiver<Mail>,
    /// How many offers were read.
    offer_count: usize,
    deadline: Instant,
    progress_sender: &'a ProgressSender,
}

impl Guest<'_> {
    /// Knocks, and handles messages until this user is let in. Returns the album, or `None` if the connection was lost.
    async fn knock_and_wait(&mut self, client: &Client) -> Result<Option<AlbumOffer>> {
        let (node, code, deadline) = (self.node, self.code, self.deadline);
        let first_message = self.joiner.first_message();
        // The central names the exchange that the knock begins, and says how many devices are online to answer.
        let opening = ask_in_session(node, || client.knock(code.number, first_message.clone())).await?;
        if opening.kind != MailboxKind::Album {
            return Err(different_centrals());
        }
        let waiting_for = match opening.online {
            0 => "waiting for a member who can let you in: none is online",
            _ => "waiting for a member to let you in",
        };
        let earlier_offer = self.join_try.offer.clone();
        // The offer for which the claim was sent; `None` while only the knock was.
        let mut claimed: Option<Box<OpenedOffer>> = None;
        while !client.is_closed() {
            if Instant::now() >= deadline {
                return Err(nobody_answered(opening.online));
            }
            report_waiting(self.progress_sender, waiting_for);
            let check_time = deadline.min(Instant::now() + CONNECTION_CHECK_INTERVAL);
            let Some((body, end)) = codes::next_message(&mut self.mail, opening.exchange, check_time).await
            else {
                // The claim of an earlier try may be granted after this knock, which then gets no answer.
                let earlier_offer = earlier_offer.as_ref().filter(|_| opening.online > 0);
                if let Ok(Some(offer)) = already_let_in(node, earlier_offer).await {
                    return Ok(Some(offer));
                }
                continue;
            };
            // After the claim, the message should be the answer.
            if let Some(opened_offer) = &claimed
                && let Ok(answer) = opened_offer.read_answer(&body)
            {
                let CodeTarget::Album(offer) = opened_offer.target.clone() else {
                    return Err(wrong_words(code));
                };
                let answering_device = opened_offer.cert.clone();
                return read_answer(node, offer, answering_device, answer).await.map(Some);
            }
            // This is the first offer, or that of another device after the first one went away.
            if let Some(opened_offer) =
                self.read_offer(client, opening.exchange, claimed.is_some(), &body, end).await?
            {
                let opened_offer = Box::new(opened_offer);
                send_claim(node, client, opening.exchange, code, self.join_try, &opened_offer).await?;
                claimed = Some(opened_offer);
            }
        }
        Ok(None)
    }

    /// Reads a message as an offer; `None` if it is to be ignored. `end` says whether the exchange ends with it, and how.
    async fn read_offer(
        &mut self,
        client: &Client,
        exchange: ExchangeId,
        has_claimed: bool,
        body: &[u8],
        end: Option<End>,
    ) -> Result<Option<OpenedOffer>> {
        match self.joiner.read_offer(MailboxKind::Album, body) {
            Ok(opened_offer) => {
                self.offer_count += 1;
                if self.offer_count > OFFERS_MAX {
                    return Err(wrong_words(self.code));
                }
                Ok(Some(opened_offer))
            }
            // `Burnt`: the exchange has ended, and nobody got in.
            Err(_) if end == Some(End::Burnt) => Err(wrong_words(self.code)),
            Err(fault) if !has_claimed => {
                codes::send_mismatch(client, exchange).await;
                Err(match fault {
                    MessageError::BadSignature | MessageError::WrongKind => different_centrals(),
                    _ => wrong_words(self.code),
                })
            }
            // After the claim, this is no message of the device that answers.
            Err(_) => Ok(None),
        }
    }
}

/// Checks the offer that the code leads to, stores it, and sends the claim with this user's name.
async fn send_claim(
    node: &Handle,
    client: &Client,
    exchange: ExchangeId,
    code: &SpokenCode,
    join_try: &mut JoinTry,
    opened_offer: &OpenedOffer,
) -> Result<()> {
    let CodeTarget::Album(offer) = &opened_offer.target else { return Err(wrong_words(code)) };
    let me = node.with(|node| Some((node.identity()?, node.central.key?)));
    let (identity, key) = me.await?.ok_or_else(|| edit_failure(EditError::NoUser))?;
    // Both sides must see the same key of the central, or somebody sits in between.
    if opened_offer.central != Digest(key) {
        codes::send_mismatch(client, exchange).await;
        return Err(different_centrals());
    }
    // The code vouches for the keys of these people. If a name is known here with another key, the person has to
    // decide.
    let people = [offer.owner.clone(), offer.by.clone()];
    let claim_names = node.with(move |node| {
        let mut people = people.iter();
        people.try_for_each(|person| node.claim_name(&person.name, user_id(&person.root)))
    });
    claim_names.await??;
    join_try.offer = Some(offer.clone());
    store_try(node, code, join_try).await?;
    let certificate = Some(identity.certificate.clone());
    let claim = opened_offer.make_claim(Digest(key), &identity.name, &identity.device, certificate);
    let no_end = None;
    match client.mail(exchange, claim, no_end).await {
        Ok(()) => {}
        // The central refuses the message: the device that answered has gone. Another one may answer.
        Err(error) if error.code().is_some() => {}
        // The connection was lost. The caller notices that, and knocks again.
        Err(error) => tracing::debug!("join: {error}"),
    }
    Ok(())
}

/// Reads the answer to the claim. Returns the album if this user was let in.
async fn read_answer(
    node: &Handle,
    offer: AlbumOffer,
    answering_device: Certificate,
    answer: Answer,
) -> Result<AlbumOffer> {
    if let Some(refused) = answer.refused {
        return Err(refusal(&refused.code, &refused.message));
    }

    // This node connects first with the device that has let the user in.
    let (album, addresses) = (offer.id, answer.addresses.unwrap_or_default());
    let addresses = addresses.iter().take(::central::limits::ADDRESSES_MAX);
    let addresses: Vec<_> = addresses.filter_map(|address| address.parse().ok()).collect();
    node.with(move |node| {
        let device = answering_device.device;
        // The gate decides who may connect. Until the album is here, it cannot know that the other device is a member's.
        node.gate.expect_device(device, album);
        node.learn_device(device, answering_device, None, addresses);
        node.dial_known_devices();
    })
    .await?;
    Ok(offer)
}

/// Repeats a request that needs a session (a login at the central) until there is one:
/// a node that has just started is still opening it.
async fn ask_in_session<T, F>(node: &Handle, mut ask: impl FnMut() -> F) -> Result<T>
where
    F: Future<Output = Result<T, ::central::ClientError>>,
{
    let deadline = Instant::now() + CENTRAL_WAIT;
    loop {
        match ask().await {
            Err(error) if error.code() == Some(::central::proto::Code::Auth) && Instant::now() < deadline => {
                node.with(|node| node.central.request_update()).await?;
                tokio::time::sleep(Duration::from_millis(20)).await;
            }
            other => return other.map_err(central::client_failure),
        }
    }
}
