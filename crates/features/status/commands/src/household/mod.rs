//! `household`: gives other people an account and a home of their own on this computer. This file has the arguments, `replies`
//! what is shown, `clear_home` a request of `household remove`, and `covering` what other commands need to cover all homes. The
//! crate `household` does the work, since that spans several nodes.
//!
//! Effects of `household`, `household list`: none.
//! Effects of `household add`: adds a place, adds a right.
//! Effects of `household code`: adds a right.
//! Effects of `household remove`: moves a file, ends a file, ends a place, ends a right.
//! Effects of `household run`: part of `up`.

mod clear_home;
mod replies;
mod take_over_home;

use std::ffi::OsString;

use clap::Subcommand;

pub use self::clear_home::{ClearHome, HomeContents};
pub use self::replies::{HouseholdList, HouseholdPerson, PersonsCode, RemovedPerson};
pub use self::take_over_home::{TakeOverHome, TakenOver};
use commands_core::prelude::*;

/// Give each person in a household an account on this computer
///
/// Each person gets a home inside yours, which runs whenever yours does. Their phone uploads its photos to an album that no
/// other phone can see. Anybody who administers this computer can read every home.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype household add anna --album family
  calotype household list
  calotype household code anna
  calotype household remove anna --to /media/usb/anna")]
pub struct HouseholdArguments {
    /// What to do (default: list)
    #[command(subcommand)]
    pub action: Option<HouseholdAction>,
}

#[derive(Debug, Subcommand)]
pub enum HouseholdAction {
    /// Show each person's last upload, warnings and disk space
    List,
    /// Create a person's account and home, and show the code for their phone
    Add {
        /// Name of the person
        #[arg(value_name = "NAME", required = true)]
        name: Vec<String>,
        /// Another album to which they can add photos, besides that of --album; can be given several times
        #[arg(long, value_name = "ALBUM")]
        also: Vec<String>,
    },
    /// Show a new code, for a new phone or if the last code has expired
    Code {
        /// Name of the person
        #[arg(value_name = "NAME", required = true)]
        name: Vec<String>,
    },
    /// Remove a person's home from this computer; last copies are set aside
    Remove {
        /// Name of the person
        #[arg(value_name = "NAME", required = true)]
        name: Vec<String>,
        /// First save their account and photos to this folder, for restore-backup on their own computer
        #[arg(long, value_name = "DIR")]
        to: Option<OsString>,
    },
    /// What your home starts in each of theirs: up, until standard input ends
    Run,
}
