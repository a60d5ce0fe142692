//! Opens one connection to a central server, and makes sure that it is the right server.
//!
//! A central proves its key when it is connected. The node stores (*pins*) the key that it first sees at an address, and from then
//! on refuses any other there, as ssh does. The built-in central of this machine needs no pin: joining it tells its key.

use std::path::Path;

use crate::space::{IfUnreadable, Space};
use central::client::Fingerprint;
use central::embedded::Embedded;
use central::reach::Reach;
use central::{Client, ClientError, Pin, embedded};

use super::{check_of_error, machine_off_message};
use crate::health::diagnose::CentralCheck;
use crate::run::{Handle, Node};
use crate::{CentralChoice, news};

/// The key that each central showed first, by its address.
pub(crate) const PINNED_KEYS: Space<String, Fingerprint> = Space::plain("central-keys", IfUnreadable::Absent);

/// A connection with a central that has proved its key.
pub(crate) struct CentralConnection {
    pub(crate) client: Client,
    pub(super) address: String,
    pub(super) key: Fingerprint,
}

/// Why there is no connection with a central.
pub(crate) struct ConnectFailure {
    /// The reason, for people.
    pub(crate) reason: String,
    /// What it says about the central.
    pub(super) check: CentralCheck,
}

/// For a failure on this computer, which says nothing about the central.
impl From<String> for ConnectFailure {
    fn from(reason: String) -> Self {
        ConnectFailure { reason, check: CentralCheck::NotAsked }
    }
}

/// Connects to a central. The built-in central is started if nobody runs it; `served_central` then holds it.
pub(crate) async fn connect(
    handle: &Handle,
    choice: &CentralChoice,
    served_central: &mut Option<Embedded>,
) -> Result<CentralConnection, ConnectFailure> {
    let (address, pin) = match choice {
        CentralChoice::Embedded { dir } => {
            let read_reach =
                |node: &mut Node| Reach { lan: node.lan_address_if_allowed(), mdns: node.config.mdns };
            let reach = handle.with(read_reach).await.map_err(|failure| failure.message)?;
            join_embedded_central(dir, served_central, reach).await?
        }
        CentralChoice::Address(address) => {
            let asked_address = address.clone();
            let pinned = handle.with(move |node| pinned_key(node, &asked_address)).await;
            let pinned = pinned.map_err(|failure| failure.message)?;
            (address.clone(), pinned.map_or(Pin::FirstUse, Pin::Key))
        }
    };
    let (client, key) = match Client::connect(&address, pin).await {
        Ok(connected) => connected,
        Err(error) => {
            note_central_fault(handle, &error).await;
            let check = check_of_error(address.clone(), &error);
            let reason = explain_failed_connection(handle, &error, address).await;
            return Err(ConnectFailure { reason, check });
        }
    };
    if pin == Pin::FirstUse {
        // This is the first connection to that address, so its key is the one to expect from now on.
        let pinned_address = address.clone();
        // A person may have confirmed the key meanwhile.
        let pin_first_key = move |node: &mut Node| match pinned_key(node, &pinned_address) {
            Some(pinned) => pinned == key,
            None => {
                pin_key(node, &pinned_address, key);
                true
            }
        };
        let is_trusted = handle.with(pin_first_key).await.map_err(|failure| failure.message)?;
        if !is_trusted {
            let reason = format!("the central server at {address} has another key than the trusted one");
            return Err(ConnectFailure { reason, check: CentralCheck::KeyChanged { address } });
        }
    }
    Ok(CentralConnection { client, address, key })
}

/// Why there is no connection, for people. It names the central's machine if that may be off.
async fn explain_failed_connection(handle: &Handle, error: &ClientError, address: String) -> String {
    let text = error.to_string();
    if !matches!(error, ClientError::Unreachable { .. } | ClientError::Timeout { .. }) {
        return text;
    }
    let named = handle.with(move |node| machine_off_message(node, &address)).await.ok().flatten();
    // The number of the system's error adds nothing to its words.
    named.unwrap_or_else(|| text.split(" (os error").next().unwrap_or_default().to_owned())
}

/// The address and key of this machine's own central, which is started if nobody runs it.
async fn join_embedded_central(
    dir: &Path,
    served_central: &mut Option<Embedded>,
    reach: Reach,
) -> Result<(String, Pin), String> {
    let address_and_key = |central: &Embedded| (central.address().to_string(), Pin::Key(central.key()));
    if let Some(central) = served_central {
        return Ok(address_and_key(central));
    }
    let central = embedded::join_with_reach(dir, reach).await.map_err(|error| error.to_string())?;
    let found = address_and_key(&central);
    if let Embedded::Serving(_) = central {
        *served_central = Some(central);
    }
    Ok(found)
}

/// The key that the central at this address has to show.
pub fn pinned_key(node: &Node, address: &str) -> Option<Fingerprint> {
    PINNED_KEYS.get(node.db(), &address.to_owned())
}

/// Notes the key that the central at this address has to show from now on.
pub fn pin_key(node: &Node, address: &str, key: Fingerprint) {
    node.queue(PINNED_KEYS.put(&address.to_owned(), &key));
}

/// Counts what only a broken or a false central does. If it shows another key than before, the user is told, because
/// only a person can decide about that.
pub(super) async fn note_central_fault(handle: &Handle, error: &ClientError) {
    let kind = match error {
        ClientError::KeyChanged { .. } => "central_key",
        ClientError::Protocol { .. } => "central_protocol",
        ClientError::Unreachable { .. }
        | ClientError::Timeout { .. }
        | ClientError::TooOld { .. }
        | ClientError::Refused(_) => return,
    };
    let (detail, has_other_key) = (error.to_string(), kind == "central_key");
    let count_fault = move |node: &mut Node| {
        // The same error comes with each attempt to connect.
        let is_new = node.central.connect_error.as_ref() != Some(&detail);
        if has_other_key && is_new {
            let text = format!(
                "{detail}, so it is not used; your albums work without it. If it was set up again, ask whoever runs it \
                 for the six words of its key and type \0/central trust WORDS"
            );
            news::warn(node, text);
        }
        node.note_refusal(kind, None, 1, &detail);
    };
    // It can fail only if the node is ending.
    let _ = handle.with(count_fault).await;
}
