//! Finds the central server at which an invitation code is open, so that people have to type nothing but the code. The commands
//! `join` and `link` call [`find_central`] before they use the code.
//!
//! It asks the central that this *home* (the node's folder, with one account) uses already, and then those in the local network
//! (`local_centrals`). It asks only whether there is a *mailbox* with the code's number, which does not use up a guess. If the
//! code is at another central, the home moves there (`changing`). But a guest of an album does not move to the built-in central of
//! another computer unless they have named it: that computer is out of reach when the visit is over.

mod changing;
mod local_centrals;

use std::time::Duration;

use ::central::ClientError;
use ::central::lan::FoundCentral;
use ::central::proto::{Code as CentralCode, MailboxKind};
use messages::{Code, Failure};
use tokio_util::sync::CancellationToken;

use crate::common::is_built_in_central;
use crate::run::{Handle, Node};
use crate::{CentralChoice, discovery::central, health::diagnose};
use changing::{FormerCentral, may_change_central, register_account, use_central};
use local_centrals::{CentralWithCode, ask_local_centrals};

pub use changing::CentralOnTrial;

/// Finds the central where a code of the kind `wanted` is open under this number, and uses that central until the node ends. If
/// the user named a central (`host`), only that one is asked. If the code is not found, the home keeps its former central.
/// `central_wait` is how long to wait for the connection to a central.
pub async fn find_central(
    handle: &Handle,
    number: u32,
    host: Option<String>,
    wanted: MailboxKind,
    central_wait: Duration,
) -> Result<(), Failure> {
    let never_found = CancellationToken::new();
    find_central_beside_dht(handle, number, host, wanted, central_wait, &never_found).await
}

/// As [`find_central`], for a caller who searches the DHT meanwhile. It cancels `found_in_dht` when the code is there, which
/// shortens the search in the local network.
pub(super) async fn find_central_beside_dht(
    handle: &Handle,
    number: u32,
    host: Option<String>,
    wanted: MailboxKind,
    central_wait: Duration,
    found_in_dht: &CancellationToken,
) -> Result<(), Failure> {
    let is_named = host.is_some();
    // The central to go back to if this fails; `None` as long as the home uses the same one as before.
    let mut former = match host {
        Some(host) => use_central(handle, host).await?,
        None => None,
    };
    let searched = search(handle, number, is_named, wanted, central_wait, found_in_dht).await;
    let mut result = match searched {
        Ok(former_of_search) => {
            former = former.or(former_of_search);
            Ok(())
        }
        Err(failure) => Err(failure),
    };
    let Some(former) = former else { return result };
    if result.is_ok() {
        result = register_account(handle, central_wait).await;
    }
    if result.is_err() {
        handle.with(|node| former.restore(node)).await?;
    }
    result
}

/// Does `work` at the central `host`, or else at the one in use, for a home without an account. If that fails, the home keeps its
/// former central.
pub async fn try_central<T>(
    handle: &Handle,
    host: Option<String>,
    work: impl Future<Output = Result<T, Failure>>,
) -> Result<T, Failure> {
    let Some(host) = host else { return work.await };
    let former = use_central(handle, host).await?;
    let result = work.await;
    if let Some(former) = former.filter(|_| result.is_err()) {
        handle.with(|node| former.restore(node)).await?;
    }
    result
}

/// Asks the central in use, then those in the local network, unless the user has named the one in use (`is_named`).
/// Returns the former central if another one is used from now on.
async fn search(
    handle: &Handle,
    number: u32,
    is_named: bool,
    wanted: MailboxKind,
    central_wait: Duration,
    found_in_dht: &CancellationToken,
) -> Result<Option<FormerCentral>, Failure> {
    // If the code is not at the central in use, this is the failure to report unless the local network may be searched.
    let failure = match central::wait_for_client(handle, central_wait).await {
        Ok(client) => match client.mailbox_look(number).await {
            Ok(kind) => return check_kind(kind, wanted).map(|()| None),
            Err(ClientError::Refused(refused)) if refused.code == CentralCode::NotFound => {
                let address = handle.with(|node| node.central.address.clone()).await?;
                let searched = format!("at {}", address.unwrap_or_default());
                code_not_open_failure(number, &searched, is_named)
            }
            Err(error) => return Err(central::client_failure(error)),
        },
        // A central that cannot be reached may be the wrong one.
        Err(failure) => failure,
    };
    if is_named || !handle.with(|node| may_search_network(node)).await? {
        return Err(failure);
    }
    let asked_centrals = ask_local_centrals(number, found_in_dht).await;
    if asked_centrals.with_code.is_empty()
        && let Some(silent) = asked_centrals.silent.first()
    {
        return Err(silent_central_failure(silent));
    }
    let CentralWithCode { central, kind } = choose_central(asked_centrals.with_code, number)?;
    check_kind(kind, wanted)?;
    if wanted == MailboxKind::Album && is_built_in_central(central.address) {
        return Err(only_built_in_failure(number, &central));
    }

    let address = central.address.to_string();
    let pinned = address.clone();
    // The central has proved the key that it announced (`pin`), so that key is expected at its address from now on.
    handle.with(move |node| central::pin_key(node, &pinned, central.pin)).await?;
    use_central(handle, address).await
}

/// Whether to look for other centrals in the local network: this home uses the built-in one, the settings let it use the
/// network, and it may change its central.
fn may_search_network(node: &Node) -> bool {
    matches!(node.config.central, CentralChoice::Embedded { .. })
        && node.may_use_mdns()
        && may_change_central(node)
}

/// Finds the centrals in the local network, for a home without an account. Returns `None` if it may not search for them.
pub async fn find_local_centrals(handle: Handle) -> Option<diagnose::LocalCentrals> {
    if !handle.with(|node| may_search_network(node)).await.ok()? {
        return None;
    }
    // No code has this number: only the centrals themselves are of interest.
    let unused_number = 0;
    let asked_centrals = ask_local_centrals(unused_number, &CancellationToken::new()).await;
    let address = |central: &FoundCentral| central.address;
    Some(diagnose::LocalCentrals {
        answering: asked_centrals.answered.iter().map(address).collect(),
        silent: asked_centrals.silent.iter().map(address).collect(),
    })
}

/// `join` shows this only if the direct way to the inviter's node fails too.
fn only_built_in_failure(number: u32, central: &FoundCentral) -> Failure {
    let address = central.address;
    let message =
        format!("the code {number} is open at {address}, but the inviter's calotype does not answer");
    let hint = format!(
        "ask them to start calotype, to check their firewall, or to make a new code; CODE@{address} keeps your account on that computer"
    );
    Failure::new(Code::Unreachable, message, hint)
}

fn silent_central_failure(central: &FoundCentral) -> Failure {
    let address = central.address;
    let port = address.port();
    Failure::new(
        Code::Unreachable,
        format!("a central server announces itself at {address}, and nobody answers there"),
        format!("a firewall on that computer may be in the way: TCP port {port} has to be open there"),
    )
}

/// The only central that knows the code. If there are several, the user has to choose: at the wrong one, a stranger's
/// code would be used up.
fn choose_central(mut with_code: Vec<CentralWithCode>, number: u32) -> Result<CentralWithCode, Failure> {
    // A central counts once, even with several addresses.
    with_code.sort_by_key(|found| (found.central.pin, found.central.address));
    with_code.dedup_by_key(|found| found.central.pin);
    match with_code.len() {
        0 => {
            let (searched, is_named) =
                ("on this computer, nor on a central server in the local network", false);
            Err(code_not_open_failure(number, searched, is_named))
        }
        1 => Ok(with_code.remove(0)),
        many => {
            let addresses: Vec<String> =
                with_code.iter().map(|found| format!("@{}", found.central.address)).collect();
            let message = format!("{many} central servers in the local network have a code {number}");
            let hint =
                format!("ask which one it is, and write it behind the code: {}", addresses.join(" or "));
            Err(Failure::new(Code::Ambiguous, message, hint))
        }
    }
}

fn check_kind(kind: MailboxKind, wanted: MailboxKind) -> Result<(), Failure> {
    let (message, hint) = match (kind, wanted) {
        (MailboxKind::Album, MailboxKind::Device) => {
            ("this code is for an album, not for a computer", "it is still good: \0/join CODE")
        }
        (MailboxKind::Device, MailboxKind::Album) => (
            "this code is for a computer, not for an album",
            "it is still good: \0/link CODE, in a home without an account",
        ),
        _ => return Ok(()),
    };
    Err(Failure::new(Code::Usage, message, hint))
}

/// A search cannot tell a code that has ended from one whose computer is off. `more` goes before the last sentence.
pub(super) fn not_found_hint(more: &str) -> String {
    format!(
        "ask whether calotype runs on the inviter's computer, and check the number: a code ends after one use, one wrong guess or a day.\
         {more} A link through a vault needs no connection: ask them to type {}\0/invite --link",
        messages::ELSEWHERE
    )
}

/// `searched` tells the user where the code was searched for, and `is_named` says whether they named that central.
fn code_not_open_failure(number: u32, searched: &str, is_named: bool) -> Failure {
    let hint = match is_named {
        true => "check the number, or ask for a new code: each ends after one use, one wrong guess or a day"
            .to_owned(),
        false => not_found_hint(" In a VPN, ask for the CODE@HOST:PORT that `invite -v` prints."),
    };
    Failure::new(Code::NotFound, format!("no code with the number {number} was found {searched}"), hint)
        .because(messages::Reason::UnknownCode { number })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_code_that_is_not_found_may_only_have_its_computer_off() {
        let Failure { message, hint, .. } = code_not_open_failure(1440, "here", false);
        assert_eq!(message, "no code with the number 1440 was found here");
        assert!(hint.contains("whether calotype runs") && hint.contains("--link"), "{hint}");
    }

    fn central(last_byte: u8, pin: u8) -> CentralWithCode {
        let address = ([10, 0, 0, last_byte], 7440).into();
        let central = FoundCentral { address, pin: [pin; 32] };
        CentralWithCode { central, kind: MailboxKind::Album }
    }

    /// A central with two addresses counts once. If two centrals have a code with the number, the user is asked, since
    /// a guess at the wrong one uses up a stranger's code.
    #[test]
    fn a_code_is_used_only_if_one_central_has_it() {
        let choose = |with_code| choose_central(with_code, 7).map_err(|failure| failure.code);
        assert_eq!(choose(vec![]), Err(Code::NotFound));
        assert_eq!(choose(vec![central(1, 1)]), Ok(central(1, 1)));
        assert_eq!(choose(vec![central(2, 1), central(1, 1)]), Ok(central(1, 1)));
        assert_eq!(choose(vec![central(1, 1), central(2, 2), central(3, 1)]), Err(Code::Ambiguous));
    }
}
