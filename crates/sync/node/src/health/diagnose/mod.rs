//! Draws conclusions for the command `doctor`: what keeps this node from connecting with others, why, and what to do. The
//! command collects the [`Facts`]; [`diagnose`] turns them into a [`Diagnosis`] and does no input or output of its own.
//!
//! This file has the form of the result and the order of the checks. The checks are in `this_machine`, `central_server`,
//! `internet` and `members`.

mod central_server;
mod facts;
mod failed_dials;
mod films;
mod internet;
mod members;
mod routes;
mod this_machine;

use serde::{Deserialize, Serialize};

use central_server::{check_central, check_relays};
use members::{check_member, check_too_old, explain_missing_album};
use this_machine::{check_account, check_guests, check_lan_permission, check_machine, check_own_addresses};

pub(crate) use central_server::central_problems;
pub use facts::{
    AccountState, CentralCheck, Contact, DiskSpace, Facts, GuestCheck, LocalCentrals, Member, MissingAlbum,
    NameOwner, RelayCheck,
};
pub use films::FilmCheck;
pub use internet::InternetCheck;
pub use routes::Routes;
pub use this_machine::is_in_local_network;

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Diagnosis {
    pub healthy: bool,
    /// What was checked and is fine.
    #[serde(rename = "well")]
    pub passed: Vec<PassedCheck>,
    /// What keeps this node from connecting with others, or soon will.
    pub findings: Vec<Finding>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct PassedCheck {
    /// `account`, `disk`, `home`, `files`, `films`, `listen`, `port`, `central`, `relay`, `clock`, `member`, `internet`, `router` or `job`.
    pub check: String,
    pub what: String,
}

/// One problem, in words for the user.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Finding {
    /// As in [`PassedCheck::check`], or `album`, `copy`, `key`, `permission` or `version`.
    pub check: String,
    /// The kind of finding, one word for scripts; docs/reference/json.md lists them.
    pub kind: String,
    /// What the finding is about, such as a member, an album, a code or an address.
    pub about: Option<String>,
    /// What is wrong.
    pub what: String,
    pub why: String,
    /// What the user can do.
    pub next: String,
}

pub fn diagnose(facts: &Facts) -> Diagnosis {
    let mut diagnosis = Diagnosis::default();
    check_account(facts, &mut diagnosis);
    check_machine(facts, &mut diagnosis);
    films::check_films(&facts.films, &mut diagnosis);
    check_own_addresses(facts, &mut diagnosis);
    check_lan_permission(facts, &mut diagnosis);
    check_central(facts, &mut diagnosis);
    check_relays(facts, &mut diagnosis);
    check_guests(facts, &mut diagnosis);
    internet::check_internet(&facts.internet, &mut diagnosis);
    check_too_old(facts, &mut diagnosis);
    for member in &facts.members {
        check_member(member, facts, &mut diagnosis);
    }
    for album in &facts.missing_albums {
        explain_missing_album(album, facts, &mut diagnosis);
    }
    let is_logged_in = matches!(facts.account, AccountState::LoggedIn(_));
    if facts.members.is_empty() && facts.missing_albums.is_empty() && is_logged_in {
        diagnosis.pass("member", "your albums have no other members yet".into());
    }
    diagnosis.healthy = diagnosis.findings.is_empty();
    diagnosis
}

impl Diagnosis {
    fn pass(&mut self, check: &str, what: String) {
        self.passed.push(PassedCheck { check: check.into(), what });
    }

    /// Adds a finding. [`Finding::explain`] fills in its texts.
    fn find(&mut self, check: &str, kind: &str, about: Option<&str>) -> &mut Finding {
        let (check, kind, about) = (check.into(), kind.into(), about.map(str::to_owned));
        self.findings.push_mut(Finding { check, kind, about, ..Finding::default() })
    }
}

impl Finding {
    fn explain(&mut self, what: impl Into<String>, why: impl Into<String>, next: impl Into<String>) {
        (self.what, self.why, self.next) = (what.into(), why.into(), next.into());
    }
}

#[cfg(test)]
mod tests;
