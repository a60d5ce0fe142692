//! For commands that need the central server, such as `login` and `invite`: they wait here for the connection that the node keeps
//! in the background, and turn the server's errors into failures for the user.

use std::time::Duration;

use central::{Client, ClientError};
use messages::{Code, Failure};

use super::{machine_off_message, way_home_hint};
use crate::CentralChoice;
use crate::run::{Handle, Node};

/// Interval between two checks for a connection, while a command waits for one.
const CLIENT_CHECK_INTERVAL: Duration = Duration::from_millis(20);

/// Waits for a connection with the central, for at most `timeout`. Within that time it also waits until the node has logged in
/// there: a command's request that overtook the login would be refused.
/// Fails: `unreachable`, with the reason why the last attempt failed.
pub async fn wait_for_client(handle: &Handle, timeout: Duration) -> Result<Client, Failure> {
    let deadline = tokio::time::Instant::now() + timeout;
    loop {
        let is_late = tokio::time::Instant::now() >= deadline;
        let read_state = move |node: &mut Node| {
            let client = node.central.client.clone().filter(|_| is_late || !node.central.is_logging_in);
            (client, node.central.connect_error.clone())
        };
        match handle.with(read_state).await? {
            (Some(client), _) if !client.is_closed() => return Ok(client),
            (_, error) if is_late => {
                let machine_off = handle.with(|node| machine_off_message(node, node.config.central.name()));
                let message = error
                    .or(machine_off.await?)
                    .unwrap_or_else(|| "the central server has not answered yet".into());
                let hint = handle.with(|node| hint_without_connection(node)).await?;
                return Err(Failure::new(Code::Unreachable, message, hint));
            }
            _ => tokio::time::sleep(CLIENT_CHECK_INTERVAL).await,
        }
    }
}

const UPGRADE_HINT: &str = "ask whoever runs it to upgrade and restart it; your albums work without it";

fn hint_without_connection(node: &Node) -> String {
    match &node.config.central {
        _ if node.central.is_too_old() => UPGRADE_HINT.to_owned(),
        // Nobody has to start the built-in central, so the usual cause is its folder.
        CentralChoice::Embedded { dir } => format!(
            "the built-in central server has to write to {}; if it cannot, set CALOTYPE_CENTRAL_DIR to another folder",
            terminal::quote_if_needed(&dir.to_string_lossy())
        ),
        CentralChoice::Address(_) => way_home_hint(node).unwrap_or_else(|| {
            "is the central server running? \0/status shows its address; your albums work without it"
                .to_owned()
        }),
    }
}

/// The failure to show to the user if the central has refused something, or cannot be reached.
pub fn client_failure(error: ClientError) -> Failure {
    let refusal = match error {
        ClientError::Refused(refusal) => refusal,
        ClientError::TooOld { .. } => {
            return Failure::new(Code::Unreachable, error.to_string(), UPGRADE_HINT);
        }
        _ => {
            return Failure::new(
                Code::Unreachable,
                error.to_string(),
                "try again; your albums work without it",
            );
        }
    };
    let code = match refusal.code {
        central::proto::Code::Auth => Code::Auth,
        central::proto::Code::NotFound => Code::NotFound,
        central::proto::Code::Denied | central::proto::Code::Revoked => Code::Denied,
        central::proto::Code::Exists => Code::Exists,
        central::proto::Code::Usage => Code::Usage,
        central::proto::Code::Busy => Code::Busy,
        central::proto::Code::Internal => Code::Internal,
    };

    // The central's protocol has no field for this. It fixes how such a hint begins.
    let suggests_name = refusal.hint.starts_with(central::proto::SIMILAR_NAME_HINT);
    let cause = suggests_name.then_some(messages::Cause::SimilarName);
    let hint = messages::Hint { text: refusal.hint, cause };

    Failure { retry_after_ms: refusal.retry_after_ms, ..Failure::new(code, refusal.message, hint) }
}
