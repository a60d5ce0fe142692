//! Says for the command `doctor` why a member cannot be reached. The command has tried to connect (*dialled*) to each known
//! address of the member. [`best_dial`] picks the failure that tells most, and [`explain_failed_dial`] puts it into words: what
//! is wrong, why, and what to do next.

use std::collections::BTreeMap;
use std::net::SocketAddr;

use messages::ELSEWHERE;
use net::DialError;

use super::Finding;
use super::facts::{Facts, Member};
use crate::common::too_old;

/// Of the failed dials to a member, the one that says most about the cause.
pub(super) fn best_dial(dials: &[(SocketAddr, DialError)]) -> Option<&(SocketAddr, DialError)> {
    dials.iter().max_by_key(|dial| dial_rank(dial))
}

/// How much a failed dial says; a greater value says more. A dial to a loopback address ranks below all others, since nodes give
/// that address out only for peers on their own machine. Among the rest, the dial that got farthest ranks highest.
pub(super) fn dial_rank((address, error): &(SocketAddr, DialError)) -> (bool, u8) {
    let progress = match error {
        DialError::NoWay(_) => 0,
        DialError::Silent => 1,
        DialError::Refused => 2,
        DialError::Another(_) => 3,
        DialError::Stuck => 4,
        DialError::Unwelcome(_) => 5,
        DialError::Unwanted(_) => 6,
    };
    (!address.ip().is_loopback(), progress)
}

pub(super) fn explain_failed_dial(
    member: &Member,
    facts: &Facts,
    address: SocketAddr,
    error: &DialError,
) -> Finding {
    let name = &member.name;
    let explain = |kind: &str, what: String, why: String, next: String| Finding {
        check: "member".into(),
        kind: kind.into(),
        about: Some(name.clone()),
        what,
        why,
        next,
    };
    let ask_to_start = || format!("ask {name} to start calotype, and what `calotype doctor` says there");
    let is_own_loopback = facts.listen_address.is_none_or(|own| own.ip().is_loopback());
    let only_theirs_is_loopback = address.ip().is_loopback() && !is_own_loopback;
    match error {
        DialError::Refused | DialError::Silent | DialError::Another(_) if only_theirs_is_loopback => explain(
            "loopback",
            format!("{name} can be reached from their own computer only"),
            format!("calotype there listens on {address}"),
            format!("ask {name} to start it with --listen 0.0.0.0:0"),
        ),
        DialError::Refused if member.has_address_at_central == Some(false) => explain(
            "away",
            format!("{name} is offline: nobody answers at {address} any more"),
            "the central server has no address now, so calotype does not run there, or uses another server".into(),
            format!("ask {name} to start calotype"),
        ),
        DialError::Refused => explain(
            "refused",
            format!("{name}: {address} refuses connections"),
            "the computer answers, but nothing listens on that port, or a firewall rejects it".into(),
            ask_to_start(),
        ),
        DialError::Silent => explain(
            "silent",
            format!("{name}: nothing comes back from {address}"),
            "the computer is off or in another network, or a firewall drops the connection".into(),
            format!(
                "are both in one network? Open TCP port {} where {name} is{}",
                address.port(),
                relay_advice(facts)
            ),
        ),
        DialError::NoWay(why) => explain(
            "no-way",
            format!("{name}: {address} cannot be reached from this network"),
            format!("the system says: {why}"),
            "is this computer connected to the network?".into(),
        ),
        DialError::Another(why) => explain(
            "another",
            format!("{name}: somebody else answers at {address}"),
            format!("the address now belongs to another computer or program ({why})"),
            ask_to_start(),
        ),
        DialError::Stuck => explain(
            "stuck",
            format!("{name}: {address} accepts the connection but sends nothing"),
            "calotype hangs there, or something in between (a proxy, a firewall) blocks the data".into(),
            format!("ask {name} to start calotype again"),
        ),
        // `Unwelcome`: the other side refuses this device.
        DialError::Unwelcome(reason) if reason.is_empty() => explain(
            "unwelcome",
            format!("{name} closes every connection from this device"),
            "that happens if they blocked you, or if this device sent too much invalid data".into(),
            format!("ask {name} to type {ELSEWHERE}\0/unblock with your name, or wait an hour"),
        ),
        DialError::Unwelcome(reason) => explain(
            "unwelcome",
            format!("{name} refuses this device: {}", terminal::clean(reason)),
            "they may not know yet that you are a member, or you are no longer one".into(),
            "\0/members tells who let you in: that member has to be online once at the same time as each of you".into(),
        ),
        // `Unwanted`: this node refuses the other side.
        DialError::Unwanted("banned_link") => explain(
            "banned",
            format!("{name} was disconnected three times and has to wait an hour"),
            format!("their device sent data that calotype never sends: {}", list_refusals(&member.refusals)),
            format!("wait; if it goes on, \0/block {name}, or tell {name}"),
        ),
        DialError::Unwanted("links_full") => explain(
            "full",
            format!("too many connections to add one with {name}"),
            "this computer is already connected to a hundred others".into(),
            "wait: calotype connects automatically when another connection ends".into(),
        ),
        DialError::Unwanted("too_old") => explain(
            too_old::FINDING,
            format!("{name} runs a calotype that is too old"),
            too_old::WHY.into(),
            too_old::advice(name),
        ),
        DialError::Unwanted(kind) => explain(
            "unwanted",
            format!("this computer does not connect with {name}: {kind}"),
            "this computer does not know that device as a member's device".into(),
            "\0/members lists who is a member; an album that is not downloaded yet may change that".into(),
        ),
    }
}

/// What can be done instead of opening a port, as the end of a sentence. Empty if a relay is in use, or if relays were not
/// checked.
fn relay_advice(facts: &Facts) -> &'static str {
    match &facts.relays {
        Some(relays) if relays.in_use.is_empty() => {
            "; or run `calotype-central --relay` on a computer that both can reach, and name it on both sides: --central YOURS,RELAY"
        }
        _ => "",
    }
}

fn list_refusals(refusals: &BTreeMap<String, u64>) -> String {
    if refusals.is_empty() {
        return "see \0/status".into();
    }
    let counts = refusals.iter().map(|(kind, count)| format!("{count} {kind}"));
    counts.collect::<Vec<_>>().join(", ")
}
