//! Asks all central servers in the local network whether they have an invitation code with a certain number. `locate/mod.rs` then
//! picks the one to use.
//!
//! Centrals announce their addresses and keys by mDNS. At a central, an open code has a *mailbox* under its number, of a kind
//! that says what the code is for: an album or a second machine. Looking for the mailbox does not use up a guess at the code.

use std::time::Duration;

use ::central::lan::{CENTRALS, CENTRALS_MAX, FoundCentral, Heard, Lan};
use ::central::proto::MailboxKind;
use ::central::{Client, ClientError, Pin};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep_until};
use tokio_util::sync::CancellationToken;

/// Longest time to listen for centrals in the local network.
const LISTEN_MAX: Duration = Duration::from_secs(3);
/// Shortest time to listen. By then all centrals were asked twice, a second apart (RFC 6762, 5.2). So if two of them
/// have a code with this number, both are found, and the user is asked instead of using up a stranger's code.
const LISTEN_MIN: Duration = Duration::from_millis(1_300);
/// How long to wait after [`LISTEN_MAX`] for the answers of centrals that were found.
const ANSWER_WAIT: Duration = Duration::from_secs(2);

/// Listens for centrals in the local network, and asks each one for the number as soon as it is found. Once `found_in_dht` is
/// cancelled, it listens only for the shortest time.
pub(super) async fn ask_local_centrals(number: u32, found_in_dht: &CancellationToken) -> AskedCentrals {
    let mut centrals = AskedCentrals::default();
    let Ok(mut lan) = Lan::start(None, Some(CENTRALS)) else {
        return centrals;
    };
    let began = Instant::now();
    // All centrals that announced themselves, and those of them whose answers are still missing.
    let (mut announced, mut unanswered): (Vec<FoundCentral>, Vec<FoundCentral>) = Default::default();
    let mut questions = JoinSet::new();
    let mut is_listening = true;
    loop {
        // A central that answered at one address is not waited for at another.
        let is_answer_missing = unanswered.iter().any(|central| !centrals.has_answered(central));
        let is_in_dht = found_in_dht.is_cancelled();
        let until = if is_answer_missing {
            began + LISTEN_MAX + ANSWER_WAIT
        } else if centrals.with_code.is_empty() && !is_in_dht {
            began + LISTEN_MAX
        } else {
            began + LISTEN_MIN
        };
        tokio::select! {
            heard = lan.next(), if is_listening => match heard {
                Some(Heard::Central(found)) => for central in found {
                    if !announced.contains(&central) && announced.len() < CENTRALS_MAX {
                        announced.push(central.clone());
                        unanswered.push(central.clone());
                        questions.spawn(async move { (ask_central(&central, number).await, central) });
                    }
                },
                Some(Heard::Peer(_) | Heard::KnownCentral(_)) => {}
                // The network is flooded: go on with the centrals that were found until now.
                None => is_listening = false,
            },
            Some(Ok((answer, central))) = questions.join_next() => {
                unanswered.retain(|other| *other != central);
                centrals.note_answer(central, answer);
            }
            () = found_in_dht.cancelled(), if !is_in_dht => {}
            () = sleep_until(until) => break,
        }
    }
    // A central is silent if it has answered at none of its addresses in time.
    let silent = std::mem::take(&mut centrals.silent).into_iter().chain(unanswered);
    centrals.silent = silent.filter(|central| !centrals.has_answered(central)).collect();
    centrals
}

async fn ask_central(central: &FoundCentral, number: u32) -> CentralAnswer {
    // Connecting fails if the central cannot prove the key that it announces.
    match Client::connect(&central.address.to_string(), Pin::Key(central.pin)).await {
        Ok((client, _)) => {
            client.mailbox_look(number).await.map_or(CentralAnswer::NotOpen, CentralAnswer::Open)
        }
        Err(ClientError::Unreachable { .. } | ClientError::Timeout { .. }) => CentralAnswer::Silent,
        Err(_) => CentralAnswer::NotOpen,
    }
}

/// What a central says of a code's number.
enum CentralAnswer {
    Open(MailboxKind),
    NotOpen,
    /// It accepts no connection.
    Silent,
}

/// The centrals in the local network, after they were asked for a code's number.
#[derive(Default)]
pub(super) struct AskedCentrals {
    pub(super) with_code: Vec<CentralWithCode>,
    /// All centrals that answered.
    pub(super) answered: Vec<FoundCentral>,
    /// The centrals that announce themselves, but accept no connection.
    pub(super) silent: Vec<FoundCentral>,
}

impl AskedCentrals {
    fn note_answer(&mut self, central: FoundCentral, answer: CentralAnswer) {
        match answer {
            CentralAnswer::Open(kind) => {
                self.with_code.push(CentralWithCode { central: central.clone(), kind });
                self.answered.push(central);
            }
            CentralAnswer::NotOpen => self.answered.push(central),
            CentralAnswer::Silent => self.silent.push(central),
        }
    }

    /// Whether a central has answered, at any of its addresses. Its key (`pin`) says that it is the same one.
    fn has_answered(&self, central: &FoundCentral) -> bool {
        self.answered.iter().any(|answered| answered.pin == central.pin)
    }
}

/// A central where a code with the number is open, and what the code is for.
#[derive(Debug, PartialEq)]
pub(super) struct CentralWithCode {
    pub(super) central: FoundCentral,
    pub(super) kind: MailboxKind,
}
