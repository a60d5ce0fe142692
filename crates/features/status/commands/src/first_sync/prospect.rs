//! Decides how long a node that has just started waits for the members' changes.
//!
//! A computer that is off often gives no answer at all, so it cannot be told from a slow one. A command would be slow whenever the
//! others are off, if it always waited the full time. So the wait is long only while there is a sign that somebody is there.

use engine::Reception;

use commands_core::prelude::*;

/// How long to wait for an address that has not answered. A computer in the same network accepts a connection much sooner.
const SILENCE_WAIT: Duration = Duration::from_millis(200);
/// How long to wait for a central server that is connected. Logging in and asking for the members take several round trips.
const CENTRAL_WAIT: Duration = Duration::from_millis(600);
/// How long to wait for further members after one has sent all changes. Members who are online mostly have the same album.
const FURTHER_MEMBERS_WAIT: Duration = Duration::from_millis(300);

/// What can still be expected for one album, from the least to the most.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Prospect {
    /// All who can be reached have answered.
    Nothing,
    /// An address of a member or of the central server is being tried.
    SilentAddress,
    /// One member has sent all changes, and another is connecting.
    FurtherMember,
    /// The central server is about to say who is online.
    CentralsAnswer,
    /// A member's computer is running, and its changes have not arrived yet.
    Changes,
}

impl Prospect {
    pub(super) fn of(node: &Node, album: &Album) -> Self {
        let receptions = node.engine.receptions(&album.id());
        if receptions.contains(&Reception::UnderWay) || node.awaits_verdicts() {
            return Prospect::Changes;
        }

        let linked: BTreeSet<PublicKey> = node.engine.linked().map(|(device, _)| device).collect();
        let mut unlinked = other_devices(node, album);
        unlinked.retain(|device| !linked.contains(device) && !is_blocked(node, device));
        let Some(net) = node.net.as_ref().filter(|_| !unlinked.is_empty()) else {
            return Prospect::Nothing;
        };

        let is_any_answering = unlinked.iter().any(|device| net.is_answering(device));
        if receptions.contains(&Reception::Complete) {
            return if is_any_answering { Prospect::FurtherMember } else { Prospect::Nothing };
        }

        if is_any_answering || unlinked.iter().any(|device| node.central.has_called_online(device)) {
            Prospect::Changes
        } else if node.central.is_about_to_name_members() {
            Prospect::CentralsAnswer
        } else if node.central.is_connecting()
            || unlinked.iter().any(|device| net.has_untried_addresses(device))
        {
            Prospect::SilentAddress
        } else {
            Prospect::Nothing
        }
    }

    /// Whether to go on, after waiting for this long in all. The caller has a deadline besides.
    pub(super) fn is_worth_waiting_after(self, waited: Duration) -> bool {
        match self {
            Prospect::Nothing => false,
            Prospect::SilentAddress => waited < SILENCE_WAIT,
            Prospect::FurtherMember => waited < FURTHER_MEMBERS_WAIT,
            Prospect::CentralsAnswer => waited < CENTRAL_WAIT,
            Prospect::Changes => true,
        }
    }
}

/// The known devices that may have the album: those of the other members, and the user's own.
pub(super) fn other_devices(node: &Snapshot, album: &Album) -> Vec<PublicKey> {
    let mut devices = Vec::new();
    for (device, known) in &node.known_devices {
        let user = known.certificate.user();
        let is_members = album.lists(&user) && !node.is_shut_out(album.id(), &known.certificate);
        if is_members && Some(*device) != node.device() {
            devices.push(*device);
        }
    }
    devices
}

fn is_blocked(node: &Node, device: &PublicKey) -> bool {
    node.known_devices.get(device).is_some_and(|known| node.is_blocked(device, known))
}
