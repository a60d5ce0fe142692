//! The checks of the command `doctor` that concern the *central*, the server that has the accounts and tells members each
//! other's addresses, and *relays*, the centrals that pass data on between members.
//!
//! Each check reads the [`Facts`] that the command has collected, and adds a passed check or a finding to the report.
//! `find(check, kind, about)` names a finding for scripts; `explain(what, why, next)` gives its three texts for people.

use super::facts::{CentralCheck, Facts, NameOwner, RelayCheck};
use super::{Diagnosis, Finding};

/// From this difference on, `doctor` reports that a clock is wrong, in milliseconds. No decision depends on clocks, but
/// chat and images are shown with the times of their authors.
pub(crate) const CLOCK_APART_MS: u64 = 120_000;

/// The findings about the central for which a person has to do something. `status` shows these. A central that is only out of
/// reach is not among them, because that is usual for a laptop, and ends by itself.
pub(crate) fn central_problems(check: &CentralCheck) -> Vec<Finding> {
    let mut report = Diagnosis::default();
    if !matches!(check, CentralCheck::Unreachable { .. }) {
        judge_connection(check, &mut report);
    }
    report.findings
}

/// The one place that decides what is wrong with the connection to the central.
fn judge_connection(check: &CentralCheck, report: &mut Diagnosis) {
    match check {
        CentralCheck::NotAsked => {}
        CentralCheck::Connected { address, server, ahead_ms, session_error, name_owner } => {
            let earlier_findings = report.findings.len();
            check_account_at_central(address, *name_owner, session_error.as_deref(), report);

            // That the central answers is not enough: it has to know this user, and let this device in.
            if report.findings.len() == earlier_findings {
                report.pass("central", format!("{server} at {address}"));
            }
            if let Some(ahead_ms) = ahead_ms {
                check_clock(*ahead_ms, report);
            }
        }
        CentralCheck::Unreachable { address, why } => report.find("central", "away", Some(address)).explain(
            format!("the central server at {address} cannot be reached"),
            why.clone(),
            "is it running, and is its port open? Your albums work without it. If it is permanently gone, end calotype and type \
             calotype --central HOST login NAME, with another server or the word embedded",
        ),
        CentralCheck::KeyChanged { address } => report.find("key", "central", Some(address)).explain(
            format!("the central server at {address} has another key than before"),
            "it was set up again, or somebody else answers at its address",
            "ask whoever runs it for the six words of its key, then type \0/central trust WORDS",
        ),
        CentralCheck::TooOld { address, server } => report.find("version", "central", Some(address)).explain(
            format!("the central server at {address} runs {server}, which is too old"),
            "it does not pass removals and invitations on, so it is not used",
            "ask whoever runs it to upgrade the central server to 0.1.3 or newer; your albums work without it",
        ),
        CentralCheck::NotUnderstood { address, why } => {
            report.find("version", "central", Some(address)).explain(
                format!("the central server at {address} is not understood"),
                why.clone(),
                "install the same version on both computers",
            )
        }
    }
}

pub(super) fn check_central(facts: &Facts, report: &mut Diagnosis) {
    judge_connection(&facts.central, report);

    if facts.unsigned_count > 0 {
        report.find("key", "unsigned", None).explain(
            "the central server sent false data",
            format!(
                "{} lists or addresses without a valid signature were refused; no honest server sends them",
                facts.unsigned_count
            ),
            "ask whoever runs it; your albums do not depend on it",
        );
    }
    if !facts.copy_addresses.is_empty() {
        let addresses = facts.copy_addresses.join(", ");
        report.find("copy", "two-homes", Some(&addresses)).explain(
            format!("a copy of this home is running at {addresses}"),
            "other members connect with only one of the two",
            "end one of them; \0/approveDevice adds a second computer the right way",
        );
    }
}

/// Checks whether the central at `address` knows this user and lets this device in.
fn check_account_at_central(
    address: &str,
    name_owner: NameOwner,
    session_error: Option<&str>,
    report: &mut Diagnosis,
) {
    match (name_owner, session_error) {
        (NameOwner::SomebodyElse, _) => report.find("key", "another-account", Some(address)).explain(
            "the central server has another account with your name",
            "it lost its accounts and somebody else took the name, or it lies",
            "ask whoever runs it; in your albums you are still you",
        ),
        (NameOwner::Nobody, _) => report.find("key", "no-account", Some(address)).explain(
            "the central server has no account with your name",
            "it knows you by another name, or it lies",
            "ask whoever runs it; in your albums you are still you",
        ),
        (NameOwner::ThisUser, Some(why)) => {
            report.find("central", "no-session", Some(address)).explain(
                "the central server does not let this device in",
                why,
                "\0/login NAME asks for the password and tells more",
            );
        }
        (NameOwner::ThisUser, None) => {}
    }
}

/// `ahead_ms` says how far the central's clock is ahead of this machine's.
fn check_clock(ahead_ms: i64, report: &mut Diagnosis) {
    if ahead_ms.unsigned_abs() < CLOCK_APART_MS {
        return report.pass("clock", "this computer's clock agrees with the central server's".into());
    }
    let minutes = ahead_ms.unsigned_abs() / 60_000;
    let own_clock_is = if ahead_ms > 0 { "behind" } else { "ahead" };
    report.find("clock", "apart", None).explain(
        format!("this computer's clock is {minutes} minutes {own_clock_is} of the central server's"),
        format!(
            "one of the two is wrong, and what you do may show others a time that is {minutes} minutes off"
        ),
        "let the computer set its clock automatically (network time, NTP)",
    );
}

pub(super) fn check_relays(facts: &Facts, report: &mut Diagnosis) {
    let Some(RelayCheck { in_use, unavailable }) = &facts.relays else { return };
    for address in in_use {
        report.pass(
            "relay",
            format!("{address} passes data on between members who cannot reach each other directly"),
        );
    }
    for (address, why) in unavailable {
        report.find("relay", "away", Some(address)).explain(
            format!("the additional central server {address} cannot be used now"),
            why.clone(),
            "is it running, and is its port open? Other connections go on",
        );
    }
}
