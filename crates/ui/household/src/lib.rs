//! Several people on one computer. Each has an account and a home of their own, inside the *first home* (`node::household` has the
//! layout). This crate adds, lists and removes those homes, and keeps them running.
//!
//! A person's node is always a process of its own (`process`), so a home that crashes takes no other with it. This crate only sends
//! it ordinary requests. Whoever starts or changes a home holds its lock (`locks`), so that the [`Keeper`] does not start a home
//! that is being removed.

#![cfg_attr(test, allow(clippy::unwrap_used))]

mod add;
mod first_password;
mod gathering;
mod keeper;
mod list;
mod locks;
mod names;
mod process;
mod remove;

use std::io::{self, ErrorKind};
use std::path::Path;

use cli::api::{Code, Failure, Result};
use cli::settings::Settings;
use node::household::{Household, PersonsHome};

pub use add::{AddedPerson, add};
pub use first_password::FirstPassword;
pub use gathering::Gathering;
pub use keeper::{Keeper, announce_change};
pub use list::list;
pub use process::end_with_standard_input;
pub use remove::Removal;

/// The household of which the settings name the first home.
/// Errors: `denied` in a person's home, which has no say over the others.
fn managed_by(settings: &Settings) -> Result<Household> {
    let home = &settings.home.value;
    let household = Household::of(home);

    if let Some(name) = Household::person_of(home) {
        let message = format!("this is the home of {name}, and only the first home manages the household");
        let hint = format!("name that one: calotype --home {} household", household.first_home().display());
        return Err(Failure::new(Code::Denied, message, hint));
    }
    if !node::has_account(home) {
        let message = format!("{} has no account yet", home.display());
        return Err(Failure::new(Code::Auth, message, "make your own first: calotype register NAME"));
    }
    Ok(household)
}

/// The home of the person with this name, in any letter case.
/// Errors: `not_found`.
pub fn find(settings: &Settings, typed_name: &str) -> Result<PersonsHome> {
    let people = people_of(&managed_by(settings)?)?;
    if let Some(person) = people.iter().find(|person| names::are_alike(&person.name, typed_name)) {
        return Ok(person.clone());
    }

    for person in Household::of(&settings.home.value).missing_people() {
        if names::are_alike(&person.name, typed_name) {
            person.require_present()?;
        }
    }

    let known_names: Vec<String> = people.into_iter().map(|person| person.name).collect();
    let message = format!("nobody called \"{}\" was added to this household", names::shown(typed_name));
    let hint = cli::did_you_mean(typed_name, &known_names, "`calotype household` lists who was");
    Err(Failure::new(Code::NotFound, message, hint))
}

/// A node would run in a home without an account, but could do nothing for its person.
fn require_account(person: &PersonsHome) -> Result<()> {
    if person.path.join("account.json").exists() {
        return Ok(());
    }

    let message = format!("{} has lost its account.json", person.path.display());
    let hint = "restore that home from a backup, or move its folder away";
    Err(Failure::new(Code::Damaged, message, hint))
}

fn people_of(household: &Household) -> Result<Vec<PersonsHome>> {
    household.people().map_err(|error| file_failure(&household.folder(), &error))
}

fn file_failure(path: &Path, error: &io::Error) -> Failure {
    let message = format!("cannot use {}: {error}", path.display());
    match error.kind() {
        ErrorKind::StorageFull | ErrorKind::QuotaExceeded => {
            Failure::new(Code::DiskFull, message, "free some space and try again")
        }
        _ => Failure::new(Code::Denied, message, "check that the folder is yours and can be written"),
    }
}
