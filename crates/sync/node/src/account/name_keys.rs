//! Remembers which key this home first knew for each name, so that nobody can pose as a friend by taking their name.
//!
//! Names are labels, keys are identities. The central says who has a name, and so does whoever gives a role to somebody
//! of that name; both may lie or be wrong. So a name is bound to a key when it is first used here. If another key
//! appears with the name, the person is asked; the key is never replaced silently.

use std::collections::BTreeSet;

use crate::space::{IfUnreadable, Space};
use crdt::id::UserId;

use store::{CommitError, Write};
use tokio::sync::oneshot;

use crate::run::{Durable, Node, Snapshot, clock_ms};
use decoder::explain::ExplainedError as _;
use messages::{Code, Failure};

/// By name. A name whose binding cannot be read fits no key, so a person has to accept the next one.
pub(crate) const BINDINGS: Space<String, NameBinding> = Space::json(
    "names",
    IfUnreadable::Means(|| NameBinding { user: UserId([0; 32]), is_verified: false, since_ms: 0 }),
);

/// The user to whom a name is bound. A user's id is the hash of their root key.
#[derive(Debug, Clone, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct NameBinding {
    pub user: UserId,
    /// Whether a person has compared the safety words.
    #[serde(rename = "verified")]
    pub is_verified: bool,
    /// Since when, in milliseconds since 1970.
    #[serde(rename = "at")]
    pub since_ms: u64,
}

impl Snapshot {
    /// Users whose safety words a person has compared.
    pub fn verified_users(&self) -> BTreeSet<UserId> {
        let bindings = BINDINGS.scan(self.db(), &()).into_iter().map(|(_, binding)| binding);
        bindings.filter(|binding| binding.is_verified).map(|binding| binding.user).collect()
    }
}

impl Node {
    pub fn name_binding(&self, name: &str) -> Option<NameBinding> {
        BINDINGS.get(self.db(), &name.to_owned())
    }

    pub fn bind_name(&self, name: &str, user: UserId, is_verified: bool) -> Durable {
        let binding = NameBinding { user, is_verified, since_ms: clock_ms() };
        self.write_durably(vec![BINDINGS.put(&name.to_owned(), &binding)])
    }

    /// Stores small values, and reports when they are on the disk.
    pub fn write_durably(&self, writes: Vec<Write>) -> Durable {
        let (sender, durable) = oneshot::channel();
        let report_result = move |result: Result<(), CommitError>| {
            // It can fail only if nobody waits.
            let _ = sender.send(result.map_err(|error| error.failure()));
        };
        self.db().commit(writes, Box::new(report_result));
        durable
    }

    /// The users whom this home knows by a name: its own user, else the one to whom the name is bound, else members of
    /// albums here, former ones too.
    pub fn users_named(&self, name: &str) -> BTreeSet<UserId> {
        let own_account = self.account.as_ref().filter(|account| account.name == name);
        let bound_user = self.name_binding(name).map(|binding| binding.user);
        if let Some(user) = own_account.map(|account| account.certificate.user()).or(bound_user) {
            return BTreeSet::from([user]);
        }
        let members = self.members_of_all_albums();
        members.filter(|(_, stated)| stated == name).map(|(user, _)| user).collect()
    }

    /// Called when somebody says that this user has the name. The first time, the name is bound to the user.
    /// Fails: `denied` if this home knows the name with another key.
    pub fn claim_name(&self, name: &str, user: UserId) -> Result<(), Failure> {
        let known_users = self.users_named(name);
        if !known_users.is_empty() && !known_users.contains(&user) {
            return Err(key_changed_failure(name));
        }
        if self.name_binding(name).is_none() {
            let is_verified = false;
            drop(self.bind_name(name, user, is_verified));
        }
        Ok(())
    }
}

/// The failure if a name appears with another key. Nothing is changed then.
pub fn key_changed_failure(name: &str) -> Failure {
    let message = format!(
        "the key behind the name {name} has changed: it is a new account, or somebody who poses as {name}"
    );
    let hint = format!(
        "ask {name} in person and compare words: \0/verifyUser {name} shows them; if the new key is right, \
         \0/verifyUser {name} --accept-new-key"
    );
    Failure::new(Code::Denied, message, hint)
}
