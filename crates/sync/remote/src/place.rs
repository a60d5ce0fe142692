//! Where a store is, and how to get in.

use messages::Failure;
use serde::{Deserialize, Serialize};

use crate::{Address, Credentials, Fingerprint, Options, Store};

/// Short, as each command of a machine that is offline waits this long. The next visit tries again.
const RETRY_FOR: std::time::Duration = std::time::Duration::from_secs(5);

/// The storage of a vault or of a published link.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Place {
    /// Where it is.
    pub address: Address,
    /// They are empty for a folder.
    pub credentials: Credentials,
    /// Whether a person at this machine has named the address.
    #[serde(default)]
    pub is_chosen: bool,
}

impl Place {
    /// From a fact or a link. `None` for a folder.
    pub fn stated(address: &str, credentials: &[String]) -> Option<Place> {
        let address = Address::parse(address, None, |_| None).ok()?;
        let mut words = credentials.iter().cloned();
        let (user, secret) = (words.next().unwrap_or_default(), words.next().unwrap_or_default());
        let login = Credentials { user, secret, token: words.next() };
        let certificate = words.next().as_deref().and_then(Fingerprint::parse);

        let place = Place { address, credentials: login.with_certificate(certificate), is_chosen: false };
        (!place.is_folder()).then_some(place)
    }

    /// Address and credentials for a fact. A folder's path stays here.
    pub fn to_state(&self) -> (String, Vec<String>) {
        if self.is_folder() {
            return Default::default();
        }

        let Credentials { user, secret, token } = self.credentials.with_certificate(None);
        let mut words = vec![user, secret];

        // Older programs take the third word for a session token, and ignore the fourth.
        match self.credentials.certificate() {
            Some(certificate) => words.extend([token.unwrap_or_default(), certificate.to_string()]),
            None => words.extend(token),
        }
        (self.address.to_string(), words)
    }

    /// Whether it is on a disk, and not at a server.
    pub fn is_folder(&self) -> bool {
        matches!(self.address, Address::Folder(_))
    }

    /// Only a place that a person has named may be in the local network.
    pub fn open(&self) -> Result<Store, Failure> {
        Store::open(
            &self.address,
            &self.credentials,
            Options { public_only: !self.is_chosen, retry_for: RETRY_FOR, ..Options::default() },
        )
    }
}
