//! The checks of the command `doctor` that concern this machine: the account, the disk, and whether others can connect to it.
//!
//! Each check reads the [`Facts`] that the command has collected, and adds a passed check or a finding to the report.
//! `find(check, kind, about)` names a finding for scripts; `explain(what, why, next)` gives its three texts for people.

use std::net::{IpAddr, SocketAddr};

use net::DialError;

use super::Diagnosis;
use super::facts::{AccountState, CentralCheck, Contact, DiskSpace, Facts, Member};
use crate::common::RESTART_ADVICE;

/// `doctor` warns if the home's disk has fewer free bytes than this.
pub(crate) const DISK_FREE_MIN: u64 = 64 * 1024 * 1024;
/// Files that a node may need to have open: five for each of a hundred connections, and the rest.
pub(crate) const FILES_MIN: u64 = 640;

pub(super) fn check_account(facts: &Facts, report: &mut Diagnosis) {
    match &facts.account {
        AccountState::LoggedIn(name) => report.pass("account", format!("logged in as {name}")),
        AccountState::LoggedOut(name) => report.find("account", "logged-out", Some(name)).explain(
            format!("{name} is logged out"),
            "other members are connected only while you are logged in",
            format!("\0/login {name}"),
        ),
        AccountState::NoAccount => {
            let (why, next) = match &facts.local_centrals {
                Some(centrals) if centrals.answering.is_empty() && centrals.silent.is_empty() => (
                    "an account is what the other members know you by; no central server is heard in the local network",
                    "\0/register NAME, or with a code and the address of its server: \0/join CODE@HOST:PORT",
                ),
                _ => ("an account is what the other members know you by", "\0/register NAME"),
            };
            report.find("account", "nobody", None).explain("you have no account here yet", why, next);
        }
    }
    let Some(local_centrals) = &facts.local_centrals else { return };
    for address in &local_centrals.answering {
        report.pass(
            "central",
            format!("a central server in the local network answers at {address}; \0/join CODE finds it"),
        );
    }
    for address in &local_centrals.silent {
        report.find("central", "shut", Some(&address.to_string())).explain(
            format!("a central server announces itself at {address}, and nobody answers there"),
            "a firewall on that computer drops what is sent to it",
            format!("open TCP port {} there, then join again with the same code", address.port()),
        );
    }
}

/// Checks the disk, who can read the home, and how many files may be open.
pub(super) fn check_machine(facts: &Facts, report: &mut Diagnosis) {
    if let Some(DiskSpace { free_bytes, wanted_bytes }) = facts.disk {
        match free_bytes < DISK_FREE_MIN.max(wanted_bytes) {
            true => report.find("disk", "full", None).explain(
                format!("the disk has {} left", terminal::bytes(free_bytes)),
                match wanted_bytes {
                    0 => "images from other members need disk space".into(),
                    _ => format!("{} of images are still to be downloaded", terminal::bytes(wanted_bytes)),
                },
                "free some disk space; nothing that is already stored here will be lost",
            ),
            false => report.pass("disk", "there is enough disk space".into()),
        }
    }
    if let Some(file_system) = &facts.network_disk {
        report.find("disk", "network", Some(file_system)).explain(
            format!("the home is on a disk that other computers may use too ({file_system})"),
            "only one computer at a time can have it open, and a broken connection may damage its database",
            "move the home to a disk of this computer; a network disk is a good place for \0/addVault or `calotype backup`",
        );
    }
    if facts.is_home_open {
        report.find("home", "open", None).explain(
            "other users of this computer can read your keys and albums",
            "the permissions of the home's folder allow it; a disk with FAT or exFAT cannot restrict access",
            format!("to correct the permissions, {RESTART_ADVICE}; if the problem remains, move the home to another disk"),
        );
    }
    match facts.open_files_max {
        Some(files_max) if files_max < FILES_MIN => report.find("files", "few", None).explain(
            format!("calotype may have only {files_max} files open at once"),
            format!("an album with a hundred members online needs about {FILES_MIN}"),
            format!("raise the limit before starting: ulimit -n {FILES_MIN}"),
        ),
        Some(_) => report.pass("files", "enough files can be open at once".into()),
        None => {}
    }
}

/// Checks whether others can connect to the addresses of this machine.
pub(super) fn check_own_addresses(facts: &Facts, report: &mut Diagnosis) {
    let Some(listen_address) = facts.listen_address else {
        return;
    };
    let is_on_other_machine = |member: &Member| match &member.contact {
        Contact::DialsFailed(dials) => dials.iter().any(|(address, _)| !address.ip().is_loopback()),
        _ => false,
    };
    match listen_address.ip().is_loopback() && facts.members.iter().any(is_on_other_machine) {
        true => report.find("listen", "loopback", Some(&listen_address.to_string())).explain(
            "other computers cannot connect to this one",
            format!("calotype listens on {listen_address} here, which only this computer can reach"),
            "\0/invite changes that, unless lan = false; or start calotype with --listen 0.0.0.0:0",
        ),
        false => report.pass("listen", format!("listening on {listen_address}")),
    }
    for (address, dialled) in &facts.own_addresses {
        let Err(error) = dialled else {
            report.pass("port", format!("{address} reaches this computer"));
            continue;
        };
        let (what, why) = match error {
            DialError::Refused => ("is refused", "nothing listens there, or a firewall rejects it"),
            DialError::Another(_) => ("leads to another program", "it did not prove this device's key"),
            _ => ("does not answer", "this computer's firewall drops connections to it"),
        };
        report.find("port", "own", Some(&address.to_string())).explain(
            format!("this computer's own address {address} {what}"),
            format!("{why} ({error}); it is the address that other members are given"),
            format!("open TCP port {} in this computer's firewall", address.port()),
        );
    }
}

/// Whether an address is of the kind that local networks have.
pub fn is_in_local_network(address: &SocketAddr) -> bool {
    match address.ip().to_canonical() {
        IpAddr::V4(ip) => ip.is_private() || ip.is_link_local(),
        IpAddr::V6(ip) => ip.is_unique_local() || ip.is_unicast_link_local(),
    }
}

/// Names macOS's permission for the local network, if nothing there answers. No call tells whether a program has it, and
/// without it a dial fails as one to a machine that is off.
pub(super) fn check_lan_permission(facts: &Facts, report: &mut Diagnosis) {
    let of_members = facts.members.iter().chain(facts.missing_albums.iter().flat_map(|album| &album.members));
    let local_errors: Vec<&DialError> = of_members
        .flat_map(|member| match &member.contact {
            Contact::DialsFailed(dials) => &dials[..],
            _ => &[],
        })
        .filter_map(|(address, error)| is_in_local_network(address).then_some(error))
        .collect();
    let is_unanswered = |error: &&DialError| matches!(error, DialError::Silent | DialError::NoWay(_));
    let has_no_route = matches!(&facts.central, CentralCheck::Unreachable { why, .. } if why.to_lowercase().contains("no route to host"));
    if facts.may_lack_lan_permission
        && local_errors.iter().all(is_unanswered)
        && (has_no_route || !local_errors.is_empty())
    {
        report.find("permission", "local-network", None).explain(
            "macOS may be blocking calotype's access to the local network",
            "nothing there answers; a program that is not allowed gets \"No route to host\", as a service does until you allow it",
            format!("switch on calotype, or your terminal, in System Settings > Privacy & Security > Local Network; then {RESTART_ADVICE}"),
        );
    }
}

/// Checks whether people who have a code can connect to this machine.
pub(super) fn check_guests(facts: &Facts, report: &mut Diagnosis) {
    let Some(access) = &facts.guest_check else { return };
    let code = access.code;
    if let Some(why) = &access.closed_because {
        return report.find("central", "loopback", Some(&code.to_string())).explain(
            format!("the code {code} works on this computer only"),
            why.clone(),
            format!("allow connections from the network (lan = true, without --no-lan and --listen), {RESTART_ADVICE} and make a new code with \0/invite"),
        );
    }
    if !access.has_network {
        // With only IPv6, guests come by the DHT and need none of these ports.
        if matches!(&facts.internet, super::InternetCheck::Routes(routes) if routes.has_ipv6) {
            return;
        }
        return report.find("listen", "no-network", Some(&code.to_string())).explain(
            format!("this computer is not connected to a network, and the code {code} waits for a guest"),
            "guests must be able to reach this computer over the network",
            "connect this computer to a network; the code stays valid until it expires",
        );
    }
    let ports = access.ports.iter().map(ToString::to_string).collect::<Vec<_>>().join(" and ");
    match access.firewall {
        Some(firewall) => report.find("port", "firewall", Some(firewall.name())).explain(
            format!("the firewall {} is on, and no other computer has connected yet", firewall.name()),
            format!(
                "it may block the people who have the code {code}: they connect to the TCP ports {ports}"
            ),
            firewall.command_to_open(&access.ports),
        ),
        None => report
            .pass("port", format!("computers in the local network can connect to the TCP ports {ports}")),
    }
}
