//! Describes the node's connection with its central as a [`CentralCheck`], so that `status` and `doctor` can judge it by the same
//! rule. `doctor` asks the central anew, and `status` uses what the node's own attempts have found.

use central::proto::Code;
use central::{Client, ClientError};
use crdt::id::UserId;

use super::CentralState;
use crate::health::diagnose::{CentralCheck, Finding, NameOwner, central_problems};

impl CentralState {
    /// Whether the node has yet to learn if the central can be reached and lets it in.
    pub fn is_connecting(&self) -> bool {
        match self.client {
            Some(_) => self.is_logging_in,
            None => self.connect_error.is_none(),
        }
    }

    /// Whether the central was refused at the last attempt because its program is too old.
    pub fn is_too_old(&self) -> bool {
        matches!(self.failed_check, CentralCheck::TooOld { .. })
    }

    /// What is wrong with the central and will not end by itself, in the words of `doctor`. This does not ask the central.
    pub fn problems(&self) -> Vec<Finding> {
        let check = match &self.client {
            Some(client) => CentralCheck::Connected {
                address: self.address.clone().unwrap_or_default(),
                server: client.server().to_owned(),
                ahead_ms: None,
                session_error: self.session_error.clone(),
                name_owner: self.name_owner,
            },
            None => self.failed_check.clone(),
        };
        central_problems(&check)
    }
}

/// What it says about the central at this address that a connection has failed with this error.
pub fn check_of_error(address: String, error: &ClientError) -> CentralCheck {
    match error {
        ClientError::KeyChanged { .. } => CentralCheck::KeyChanged { address },
        ClientError::Unreachable { reason, .. } => CentralCheck::Unreachable { address, why: reason.clone() },
        ClientError::Timeout { .. } => CentralCheck::Unreachable { address, why: error.to_string() },
        ClientError::TooOld { server, .. } => CentralCheck::TooOld { address, server: server.clone() },
        ClientError::Protocol { .. } | ClientError::Refused(_) => {
            CentralCheck::NotUnderstood { address, why: error.to_string() }
        }
    }
}

/// Asks who has the name of this user at the central. It answers only within a session.
pub async fn ask_name_owner(client: &Client, name: &str, user: UserId) -> Result<NameOwner, ClientError> {
    match client.lookup(name).await {
        Ok(found) if found.user == user => Ok(NameOwner::ThisUser),
        Ok(_) => Ok(NameOwner::SomebodyElse),
        Err(ClientError::Refused(failure)) if failure.code == Code::NotFound => Ok(NameOwner::Nobody),
        Err(error) => Err(error),
    }
}
