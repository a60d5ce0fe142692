//! The table of all commands. Each crate of features has a part of it, and this joins them.
//!
//! A command goes through the table twice:
//! 1. In the door, clap finds the typed command by its name, and fills its struct ([`CommonCommand`]).
//! 2. In the node, the request is found by its name, and read from the socket ([`read_request`]). `in_node.rs` carries it out.

mod consent;
mod in_node;
mod table;
mod typed_extension;
pub(crate) mod types;

use std::collections::HashMap;
use std::sync::LazyLock;

use clap::error::ErrorKind;
use messages::{Code, Failure};

pub use self::in_node::{carry_out, start};
use commands_core::arguments::context::Context;
use commands_core::command::{
    DoorTask, Entry, FeatureEntry, Request, RequestEntry, Result, SentRequest, TypedEntry, Words,
};
use gallery_api::page_command::{InAllAlbums, PageRules};

/// A new feature needs one line here. Within a group, the help lists the commands in this order, and the node starts the tasks in it.
/// So `backup` notices a restored home before `publish` touches any of its links.
static FEATURES: &[&FeatureEntry] = &[
    &albums_commands::table::FEATURE,
    &chapters_commands::table::FEATURE,
    &editing_commands::table::FEATURE,
    &search_commands::table::FEATURE,
    &members_commands::table::FEATURE,
    &storage_commands::table::FEATURE,
    &vaults_commands::table::FEATURE,
    &guests_commands::table::FEATURE,
    &backup_commands::table::FEATURE,
    &publish_commands::table::FEATURE,
    &phones_commands::table::FEATURE,
    &succession_commands::table::FEATURE,
    &history_commands::table::FEATURE,
    &status_commands::table::FEATURE,
    &quitting_commands::table::FEATURE,
    &gallery_api::table::FEATURE,
    &table::FEATURE,
];

/// The parts of all features that run in the node.
pub fn node_features() -> Vec<node::feature::LoadFeature> {
    FEATURES.iter().flat_map(|feature| feature.in_node).copied().collect()
}

fn entries() -> impl Iterator<Item = &'static Entry> {
    FEATURES.iter().flat_map(|feature| feature.commands)
}

/// The commands that can be typed at every door, in the order of the help.
pub(crate) fn typed_commands() -> &'static [&'static TypedEntry] {
    static TYPED: LazyLock<Vec<&TypedEntry>> = LazyLock::new(|| {
        let mut typed: Vec<&TypedEntry> = entries().filter_map(|entry| entry.typed.as_ref()).collect();
        typed.sort_by_key(|entry| entry.group);
        typed
    });
    &TYPED
}

/// `name` is in kebab-case.
pub(crate) fn typed_command(name: &str) -> Option<&'static TypedEntry> {
    typed_commands().iter().copied().find(|entry| entry.name == name)
}

/// All requests that a node takes.
pub fn requests() -> impl Iterator<Item = &'static RequestEntry> {
    entries().filter_map(|entry| entry.request.as_ref())
}

/// The commands that the gallery's page may give.
pub const PAGE_RULES: PageRules = PageRules(|| requests().flat_map(|entry| entry.from_page).collect());

/// Errors: `internal` if the table has no such request, or its fields do not fit.
pub fn read_request(sent: &SentRequest) -> Result<Request> {
    static BY_NAME: LazyLock<HashMap<&str, &RequestEntry>> =
        LazyLock::new(|| requests().map(|entry| (entry.name, entry)).collect());

    let failure =
        |why: String| Failure::new(Code::Internal, format!("{:?} {why}", sent.command), "please report this");
    let entry =
        BY_NAME.get(sent.command.as_str()).ok_or_else(|| failure("is in no table of commands".to_owned()))?;

    let mut request = (entry.read)(sent.fields.0.as_bytes(), sent.album.clone())
        .map_err(|error| failure(format!("has other fields: {error}")))?;
    request.agreed = sent.agreed.clone();
    Ok(request)
}

/// A command that can be typed at every door, with its arguments as clap has read them.
#[derive(Debug)]
pub struct CommonCommand {
    name: &'static str,
    words: Box<dyn Words>,
}

impl CommonCommand {
    /// In kebab-case, whichever spelling or alias was typed.
    pub fn name(&self) -> &'static str {
        self.name
    }

    /// The struct that clap has filled, if it is of this type.
    pub fn get<T: 'static>(&self) -> Option<&T> {
        let words: &dyn std::any::Any = &*self.words;
        words.downcast_ref()
    }

    /// What the typed command leads to at this door.
    pub fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let mut task = self.into_meaning(context)?;
        context.lay_out(&mut task);
        Ok(task)
    }

    /// What the typed command means, which is the same at every door. Paths are made absolute.
    pub fn into_meaning(self, context: &Context<'_>) -> Result<DoorTask> {
        let mut task = self.words.into_task(context)?;

        // A typed command takes twins as one image.
        if let DoorTask::Ask(request) = &mut task
            && let Some(select) = request.selection()
        {
            select.twins = true;
        }
        if let DoorTask::Ask(request) = &mut task
            && let Some(change) = InAllAlbums::instead_of(request)?
        {
            *request = change;
        }
        Ok(task)
    }
}

// These two traits are what `#[derive(Subcommand)]` writes for an enum.
impl clap::Subcommand for CommonCommand {
    fn augment_subcommands(parser: clap::Command) -> clap::Command {
        let define = |entry: &&TypedEntry| (entry.define)(clap::Command::new(entry.name));
        parser.subcommands(typed_commands().iter().map(define))
    }

    fn augment_subcommands_for_update(parser: clap::Command) -> clap::Command {
        Self::augment_subcommands(parser)
    }

    fn has_subcommand(name: &str) -> bool {
        typed_command(name).is_some()
    }
}

impl clap::FromArgMatches for CommonCommand {
    fn from_arg_matches(matches: &clap::ArgMatches) -> Result<Self, clap::Error> {
        Self::from_arg_matches_mut(&mut matches.clone())
    }

    fn from_arg_matches_mut(matches: &mut clap::ArgMatches) -> Result<Self, clap::Error> {
        let (name, mut arguments) =
            matches.remove_subcommand().ok_or_else(|| clap::Error::new(ErrorKind::MissingSubcommand))?;
        let entry = typed_command(&name).ok_or_else(|| clap::Error::new(ErrorKind::InvalidSubcommand))?;

        Ok(CommonCommand { name: entry.name, words: (entry.parse)(&mut arguments)? })
    }

    fn update_from_arg_matches(&mut self, matches: &clap::ArgMatches) -> Result<(), clap::Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn no_two_commands_have_one_name() {
        let mut typed = BTreeSet::new();
        for entry in typed_commands() {
            assert!(typed.insert(entry.name), "{}", entry.name);
        }

        let mut sent = BTreeSet::new();
        for entry in requests() {
            assert!(sent.insert(entry.name), "{}", entry.name);
        }
    }
}
