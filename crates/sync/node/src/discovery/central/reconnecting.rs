//! The task that keeps the node connected with its central, the server at which members find each other.
//!
//! It connects (`connecting`), serves the connection until that is lost (`session`), pauses, and begins again. The pause doubles
//! with each failure. Other parts of the node end it early, through the requests in `CentralState`.

use std::time::Duration;

use messages::{Failure, News};
use tokio::time::Instant;

use super::connecting::{CentralConnection, connect};
use super::session::serve_connection;
use super::{central_machine, machine_off_message};
use crate::discovery::lan::CentralSearch;
use crate::health::diagnose::{CentralCheck, NameOwner};
use crate::run::{Handle, Node};
use crate::{CentralChoice, discovery::lan, news};

/// How long to wait before connecting again, the first time. The wait doubles each time.
pub(crate) const RECONNECT_WAIT_MIN: Duration = Duration::from_millis(200);
/// The longest wait before connecting again.
pub(crate) const RECONNECT_WAIT_MAX: Duration = Duration::from_secs(15);

/// How long a lost connection to the built-in central is no news. When the process that serves it ends, another one takes over.
const TAKEOVER_TIME: Duration = Duration::from_secs(3);

/// Connects to the central, and again after each loss, until the node ends.
pub async fn run(handle: Handle) {
    // It fails only when the node ends.
    let _ = stay_connected(&handle).await;
}

async fn stay_connected(handle: &Handle) -> Result<(), Failure> {
    // Held as long as this process serves the built-in central, which all homes of this machine's user share.
    let mut served_central = None;
    let mut wait = RECONNECT_WAIT_MIN;
    // Looks for the central in the local network as long as it cannot be reached, since it may have a new address.
    let mut search = None;
    // A loss that the user has not been told of yet, and when to tell it.
    let mut untold_loss: Option<(News, Instant)> = None;
    let connection_request = handle.with(|node| node.central.connection_request.clone()).await?;
    loop {
        let read_choice = |node: &mut Node| {
            // An earlier request to leave was about the last connection, and must not end the next.
            node.central.leave_request = Default::default();
            (node.config.central.clone(), node.central.leave_request.clone())
        };
        let (choice, leave_request) = handle.with(read_choice).await?;
        match connect(handle, &choice, &mut served_central).await {
            Ok(connection) => {
                (wait, search) = (RECONNECT_WAIT_MIN, None);
                let client = connection.client.clone();
                let is_news = untold_loss.take().is_none();
                let quiet_time = if matches!(choice, CentralChoice::Embedded { .. }) {
                    TAKEOVER_TIME
                } else {
                    Duration::ZERO
                };
                let is_still_chosen =
                    handle.with(move |node| take_connection(node, connection, &choice, is_news)).await?;
                if !is_still_chosen {
                    continue;
                }
                let reason = tokio::select! {
                    reason = serve_connection(handle, &client) => reason,
                    () = leave_request.notified() => continue,
                };
                let loss = handle.with(move |node| note_lost_connection(node, reason)).await?;
                untold_loss = loss.map(|loss| (loss, Instant::now() + quiet_time));
            }
            Err(failure) => {
                let note_error = move |node: &mut Node| {
                    node.central.connect_error = Some(failure.reason);
                    node.central.failed_check = failure.check;
                    node.key_to_search(&choice)
                };
                let key = handle.with(note_error).await?;
                search = search.or_else(|| key.map(CentralSearch::start));
            }
        }

        if let Some((loss, _)) = untold_loss.take_if(|(_, due)| *due <= Instant::now()) {
            handle.with(move |node| news::report(node, None, loss)).await?;
        }

        // The pause before the next attempt.
        tokio::select! {
            () = tokio::time::sleep(wait) => wait = (wait * 2).min(RECONNECT_WAIT_MAX),
            () = connection_request.notified() => wait = RECONNECT_WAIT_MIN,
            () = leave_request.notified() => (wait, search) = (RECONNECT_WAIT_MIN, None),
            address = lan::wait_until_found(&mut search) => {
                wait = RECONNECT_WAIT_MIN;
                handle.with(move |node| node.note_central_address(address)).await?;
            }
        }
    }
}

/// Uses a new connection from now on. Returns `false` if another central was chosen meanwhile.
fn take_connection(
    node: &mut Node,
    connection: CentralConnection,
    choice: &CentralChoice,
    is_news: bool,
) -> bool {
    if node.config.central != *choice {
        return false;
    }
    let CentralConnection { client, address, key } = connection;
    let had_failed = node.central.connect_error.take().is_some();
    node.central.client = Some(client);
    node.central.failed_check = CentralCheck::NotAsked;
    node.central.session_error = None;
    node.central.name_owner = NameOwner::ThisUser;
    node.central.is_logging_in = node.signed_in;
    node.central.address = Some(address.clone());
    node.central.key = Some(key);
    if had_failed && is_news && node.signed_in {
        news::report(node, None, News::CentralUp { address });
    }
    true
}

/// Returns the news of the loss, if somebody is logged in.
fn note_lost_connection(node: &mut Node, reason: String) -> Option<News> {
    node.central.client = None;
    let machine_off = machine_off_message(node, node.config.central.name());
    node.central.connect_error = Some(machine_off.unwrap_or_else(|| reason.clone()));

    let reason = central_machine(node).map_or(reason, |machine| format!("it runs on {machine}"));
    node.signed_in.then_some(News::CentralDown { reason })
}
