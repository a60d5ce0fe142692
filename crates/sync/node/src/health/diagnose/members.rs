//! The checks of the command `doctor` that concern other members: why one of them is not *linked* (connected with this node),
//! and why an album has not come from them. `failed_dials` has the texts for attempts to connect (*dials*) that failed.
//!
//! Each check reads the [`Facts`] that the command has collected, and adds a passed check or a finding to the report.
//! `find(check, kind, about)` names a finding for scripts; `explain(what, why, next)` gives its three texts for people.

use super::facts::{Contact, Facts, Member, MissingAlbum};
use super::failed_dials::{best_dial, dial_rank, explain_failed_dial};
use super::{Diagnosis, Finding};
use crate::common::too_old;
use crate::run::rfc3339;

/// The kinds of refused messages (docs/reference/errors.md) that come from a program of another release.
const RELEASE_REFUSALS: [&str; 5] =
    ["op_version", "op_fact", "gossip_unknown", "request_form", "stream_kind"];

pub(super) fn check_too_old(facts: &Facts, report: &mut Diagnosis) {
    for computer in &facts.too_old {
        let finding = report.find("member", too_old::FINDING, Some(&computer.user));
        finding.explain(computer.text(), too_old::WHY, too_old::advice(&computer.user));
    }
}

pub(super) fn check_member(member: &Member, facts: &Facts, report: &mut Diagnosis) {
    let name = &member.name;
    let release_refusals =
        RELEASE_REFUSALS.iter().filter_map(|kind| Some((kind, member.refusals.get(*kind)?)));
    if let Some((kind, count)) = release_refusals.max_by_key(|(_, count)| **count) {
        report.find("version", "member", Some(name)).explain(
            format!("messages from {name} are not understood here"),
            format!("the two versions of calotype differ ({count} times {kind})"),
            "install the same version on both computers",
        );
    }
    let last_linked = match member.last_linked_ms {
        Some(ms) => format!("last linked {}", terminal::time::date_and_time(&rfc3339(ms))),
        None => "never linked".into(),
    };
    match &member.contact {
        Contact::Linked => report.pass("member", format!("{name} is linked")),
        Contact::Blocked => report.find("member", "blocked", Some(name)).explain(
            format!("you have blocked {name}"),
            "this computer does not connect with blocked members",
            format!("\0/unblock {name}"),
        ),
        Contact::NoDevice => report.find("member", "unknown", Some(name)).explain(
            format!("{name} has not been seen yet"),
            "neither the central server nor another member knows a device of that member",
            format!("ask {name} to start calotype once while the central server or another member is online"),
        ),
        Contact::NoAddress => report.find("member", "nowhere", Some(name)).explain(
            format!("nobody knows where {name} is"),
            match member.has_address_at_central {
                Some(false) => {
                    format!(
                        "the central server has no address now, so calotype does not run there, or uses another server ({last_linked})"
                    )
                }
                _ => format!("no address is known ({last_linked})"),
            },
            format!("ask {name} to start calotype"),
        ),
        Contact::DialsFailed(dials) => {
            let Some((address, error)) = best_dial(dials) else {
                return;
            };
            let finding = explain_failed_dial(member, facts, *address, error);
            // `check_too_old` has said it already, with the version.
            if finding.kind == too_old::FINDING && facts.too_old.iter().any(|computer| computer.user == *name) {
                return;
            }
            report.findings.push(Finding { why: format!("{} ({last_linked})", finding.why), ..finding });
        }
    }
}

/// Explains why an album that was joined is not here, by what is wrong with the member who could most likely send it.
pub(super) fn explain_missing_album(missing: &MissingAlbum, facts: &Facts, report: &mut Diagnosis) {
    let failed_dials = missing.members.iter().filter_map(|member| match &member.contact {
        Contact::DialsFailed(dials) => best_dial(dials).map(|dial| (member, dial)),
        _ => None,
    });
    let best = failed_dials.max_by_key(|(_, dial)| dial_rank(dial));
    let is_linked = missing.members.iter().any(|member| matches!(member.contact, Contact::Linked));
    let (why, next) = match best {
        _ if is_linked => (
            "a member who has it is linked, and has not sent it yet".to_owned(),
            "wait a moment; if it does not come, ask whether you are still a member there".to_owned(),
        ),
        Some((member, (address, error))) => {
            let Finding { what, why, next, .. } = explain_failed_dial(member, facts, *address, error);
            (format!("{what}: {why}"), next)
        }
        None => match missing.members.first() {
            Some(member) => (
                format!("{} has it, and nobody knows where {0} is now", member.name),
                format!("ask {} to start calotype", member.name),
            ),
            None => (
                "no device of a member is known that could bring it".to_owned(),
                "ask the person who invited you to start calotype".to_owned(),
            ),
        },
    };
    let what = format!("you joined {}, and it is not downloaded yet", missing.album);
    report.find("album", "missing", Some(&missing.album)).explain(what, why, next);
}
