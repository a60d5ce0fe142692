//! Refuses the devices whose calotype is older than 0.1.3, and remembers them, so that `status` and `doctor` can name them.
//!
//! Such a program passes no removal on, so it would go on sending photos to somebody who was shut out.

use crdt::fact::Role;
use crdt::id::PublicKey;
use crdt::keys::Certificate;
use serde::{Deserialize, Serialize};

use super::devices::Hello;
use super::program_versions;
use crate::run::{Node, Snapshot, clock_ms};

/// The reason in the goodbye. The `doctor` of the refused program shows it.
pub(crate) const GOODBYE: &str = "upgrade calotype to 0.1.3 or newer";
/// The kind of the finding of `doctor`.
pub(crate) const FINDING: &str = "too-old";
/// The reason in that finding.
pub(crate) const WHY: &str = "a calotype before 0.1.3 does not pass removals on, so it is refused";

/// The database's space with the time at which each device was last refused, in milliseconds since 1970.
const SPACE: &str = "too-old";
const DAY_MS: u64 = 24 * 60 * 60 * 1000;
/// A computer that has not shown up for so long is not named. It may be out of use.
const NAMED_MS: u64 = 30 * DAY_MS;

/// A computer of a member, or of this user, that is refused.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct TooOldComputer {
    /// The name of its user.
    pub user: String,
    /// Its own name, if that helps to tell it from others.
    pub computer: Option<String>,
    /// The version of its calotype.
    pub version: String,
}

impl TooOldComputer {
    /// What is wrong, for people.
    pub fn text(&self) -> String {
        let TooOldComputer { user, computer, version } = self;
        let place = computer.as_ref().map_or(String::new(), |computer| format!(" on {computer}"));
        format!("{user} runs calotype {version}{place}, which is too old")
    }
}

/// What to do about a computer of this user.
pub fn advice(user: &str) -> String {
    format!("ask {user} to {GOODBYE}")
}

/// Whether the program that has sent this hello is refused.
pub(crate) fn is_too_old(hello: &Hello) -> bool {
    !hello.takes_member_ops
}

/// Notes that a device was refused which the gate lets in.
pub(crate) fn note_refused(node: &mut Node, certificate: Certificate, hello: &Hello) {
    let device = certificate.device;

    // The device tries again and again, and a write a day is enough.
    let now_ms = clock_ms();
    if refused_at(node, &device).is_some_and(|at_ms| now_ms.abs_diff(at_ms) < DAY_MS) {
        return;
    }

    node.learn_device(device, certificate, None, Vec::new());
    if !node.known_devices.contains_key(&device) {
        return;
    }
    if let Some(label) = &hello.label {
        node.learn_label(device, label);
    }
    program_versions::learn(node, device, hello.version.as_deref());
    node.put_json(SPACE, &device.0, &now_ms);
}

/// Called when a device is linked, or forgotten.
pub(crate) fn forget(node: &Node, device: &PublicKey) {
    if refused_at(node, device).is_some() {
        node.delete(SPACE, &device.0);
    }
}

fn refused_at(node: &Snapshot, device: &PublicKey) -> Option<u64> {
    let json = node.db().get(SPACE, &device.0).ok()??;
    serde_json::from_slice(&json).ok()
}

impl Snapshot {
    /// The computers that were refused lately, as far as their users are still members and have not revoked them.
    pub fn too_old_computers(&self) -> Vec<TooOldComputer> {
        let mut computers = Vec::new();

        for (key, _) in self.db().scan(SPACE, b"").unwrap_or_default() {
            let Ok(device) = key.try_into().map(PublicKey) else { continue };
            let Some(known) = self.known_devices.get(&device) else { continue };
            let user = known.certificate.user();

            let is_recent =
                refused_at(self, &device).is_some_and(|at_ms| clock_ms().abs_diff(at_ms) < NAMED_MS);
            let is_member = self.engine.albums().any(|album| album.role_of(&user) > Role::None);
            let is_welcome =
                (is_member || self.user() == Some(user)) && !self.is_device_revoked(&user, &device);

            if is_recent && is_welcome {
                computers.push(TooOldComputer {
                    user: self.name_of(&user),
                    computer: self.label_of(&device),
                    version: program_versions::of_device(self, &device).unwrap_or_default(),
                });
            }
        }
        computers
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_program_that_takes_ops_about_members_is_accepted() {
        let is_refused = |hello: &[u8]| is_too_old(&Hello::decode(hello));

        assert!(!is_refused(&crate::devices::encode_hello("desk", false)));
        assert!(!is_refused(br#"{"member-ops":true,"version":"0.1.3","a later key":[]}"#));

        assert!(is_refused(br#"{"label":"desk","swarm":true,"shut-out":true,"version":"0.1.2"}"#));
        assert!(is_refused(br#"{"label":"desk"}"#));
        assert!(is_refused(b""));
    }
}
