//! Adds a second machine to an account by a code (docs/internals/protocol.md §11 and §12). This is the side of the machine that has the
//! account. It answers while its command `approve-device` waits, and allows one guess. The new machine runs the command `link`.
//!
//! The central server passes four messages on (see `exchange.rs`). The new machine's first one, the *knock*, is a guess at the
//! code's words; [`answer_knock`] replies with the account's name. The third, the *claim*, names the new machine's key, and can
//! be read only if the words were right. [`answer_claim`] replies with a certificate for that key, signed by the user's *root
//! key*, and with the root key itself, encrypted under the password.

use central::Client;
use central::proto::{Bytes, End, ExchangeId};
use crdt::id::{Digest, PublicKey};
use crdt::keys::{Certificate, KeyPair};
use tokio::sync::oneshot;

use super::exchange::{Answer, CodeTarget, Person, Responder};
use super::invite_words::SpokenCode;
use crate::run::{Handle, Node};

/// The state of the machine that approves, until its code ends. The root key is in memory only here, and is wiped when
/// this is dropped. The command `approve-device` sees to that, also when it is cancelled.
pub struct DeviceApproval {
    code: SpokenCode,
    root: KeyPair,
    /// The root key encrypted under the password, as the new machine keeps it.
    sealed_root: Bytes,
    /// The central's key as it was when the code was made. The new machine must see the same one.
    central: Digest,
    /// BLAKE3 of the first message that came, the only one that is answered.
    first_message: Option<Digest>,
    /// The exchange, between its second and its third message.
    exchange: Option<(ExchangeId, Responder)>,
    outcome_sender: oneshot::Sender<ApprovalOutcome>,
}

/// How a code for a machine ended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ApprovalOutcome {
    /// A machine was added to the account. `label` is what it calls itself; empty if that is no valid name.
    Approved { device: PublicKey, label: String },
    /// The code is used up, and no machine was added. The text says why: the words were wrong, for example.
    Burnt(&'static str),
    /// The code is used up, and the new machine may or may not have its certificate: the central did not confirm that it
    /// took the answer.
    Unsure,
}

impl DeviceApproval {
    pub fn new(
        code: SpokenCode,
        (root, sealed_root): (KeyPair, Vec<u8>),
        central: Digest,
        outcome_sender: oneshot::Sender<ApprovalOutcome>,
    ) -> Self {
        Self {
            code,
            root,
            sealed_root: Bytes(sealed_root),
            central,
            first_message: None,
            exchange: None,
            outcome_sender,
        }
    }

    pub fn number(&self) -> u32 {
        self.code.number
    }

    /// Whether this machine answers in an exchange.
    pub fn is_answering(&self, exchange: &ExchangeId) -> bool {
        self.exchange.as_ref().is_some_and(|(id, _)| id == exchange)
    }
}

/// Answers a knock at the code with this `number`. Stays silent if this machine's code has another, or if it is a second guess.
pub async fn answer_knock(
    handle: Handle,
    client: Client,
    (exchange, number): (ExchangeId, u32),
    first_message: Bytes,
) {
    let make_answer = move |node: &mut Node| {
        let identity = node.identity().filter(|_| node.signed_in)?;
        let approval = node.codes.device_approval.as_mut()?;
        let hash = Digest(*blake3::hash(&first_message.0).as_bytes());
        let is_second_guess = approval.first_message.is_some_and(|first| first != hash);
        if approval.code.number != number || is_second_guess {
            return None;
        }
        approval.first_message = Some(hash);
        let account = Person { name: identity.name, root: approval.root.public() };
        let answer = Responder::new(
            &approval.code,
            &first_message.0,
            (CodeTarget::Account(account), approval.central),
            (&identity.device, identity.certificate),
            rand::rngs::OsRng,
        );
        match answer {
            Ok((responder, second_message)) => {
                approval.exchange = Some((exchange, responder));
                Some((second_message, None))
            }
            Err(_) => {
                end_approval(node, ApprovalOutcome::Burnt("the first message was none"));
                let empty_message = Vec::new();
                Some((empty_message, Some(End::Burnt)))
            }
        }
    };
    if let Ok(Some((second_message, end))) = handle.with(make_answer).await {
        // If the new machine went away, it knocks again with the same message.
        let _ = client.mail(exchange, second_message, end).await;
    }
}

/// Answers the new machine's claim with a certificate for its key. This happens once for each code.
pub async fn answer_claim(handle: Handle, client: Client, exchange: ExchangeId, third_message: Bytes) {
    let make_answer = move |node: &mut Node| {
        let approval = node.codes.device_approval.take_if(|approval| approval.is_answering(&exchange))?;
        let (_, responder) = approval.exchange?;
        let claim = responder.read_claim(&third_message.0).map_err(|_| "somebody typed other words");
        let claim_of_device =
            claim.and_then(|claim| Ok((claim.device.ok_or("the claim names no device")?, claim)));
        let (fourth_message, outcome) = match claim_of_device {
            Ok((device, claim)) if claim.central == approval.central => {
                let certificate = Certificate::issue(&approval.root, &device);
                let answer = Answer::certified(certificate.clone(), Some(approval.sealed_root));
                // Devices are named by the rule for albums (docs/internals/protocol.md §12).
                let label = crdt::name::album_name(&claim.name).unwrap_or_default();
                let (no_name, no_addresses) = (None, Vec::new());
                node.learn_expected_device(device, certificate, no_name, no_addresses);
                node.learn_label(device, &label);
                (responder.make_answer(&answer), ApprovalOutcome::Approved { device, label })
            }
            Ok(_) => {
                let why = "the two computers see different central servers: somebody may be in between";
                (responder.make_answer(&Answer::refused("auth", why)), ApprovalOutcome::Burnt(why))
            }
            Err(why) => (Vec::new(), ApprovalOutcome::Burnt(why)),
        };
        Some((fourth_message, outcome, approval.outcome_sender))
    };
    let Ok(Some((fourth_message, outcome, outcome_sender))) = handle.with(make_answer).await else {
        return;
    };
    let end = if matches!(outcome, ApprovalOutcome::Burnt(_)) { End::Burnt } else { End::Used };
    let outcome = match client.mail(exchange, fourth_message, Some(end)).await {
        // One code never certifies twice. The device stays known here, so that `devices` lists it and the user can revoke
        // it.
        Err(_) if matches!(outcome, ApprovalOutcome::Approved { .. }) => ApprovalOutcome::Unsure,
        // A warning must reach the user even if somebody in between cuts the connection.
        _ => outcome,
    };
    // Fails only if no command waits any more.
    let _ = outcome_sender.send(outcome);
}

/// Handles the central's message that nobody can use the code any more.
pub(crate) fn note_code_ended(node: &mut Node, number: u32) {
    if node.codes.device_approval.as_ref().is_some_and(|approval| approval.number() == number) {
        let why = "somebody knew its number and did not finish with its words";
        end_approval(node, ApprovalOutcome::Burnt(why));
    }
}

fn end_approval(node: &mut Node, outcome: ApprovalOutcome) {
    if let Some(approval) = node.codes.device_approval.take() {
        let _ = approval.outcome_sender.send(outcome);
    }
}
