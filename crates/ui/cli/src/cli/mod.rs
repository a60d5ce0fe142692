//! What can be typed, as clap reads it: the sets of commands. The doc comments here are the text of `--help`.
//!
//! A door is a way in which commands reach the program. The shell's command line is a [`Cli`]; a line at calotype's own
//! prompt or in a script is a [`PromptLine`]. Both take the commands of [`CommonCommand`], and each has a few of its own. The
//! node is the part of calotype that keeps the albums and talks to other members. `parse.rs` builds the parsers from these
//! types.
//!
//! Effects of `help`, `more`, `quit`: none.

pub mod aliases;
pub mod bare;
pub mod command_line;
pub mod completions;
pub mod man;
pub mod names;
pub(crate) mod parse;
mod parsed_line;
mod password_in_line;
pub(crate) mod plain_words;
pub(crate) mod properties;
mod suggest;
#[cfg(test)]
mod typed_recipes;
pub mod usage;
#[cfg(test)]
pub(crate) mod walk;
pub(crate) mod watch;

use clap::{Args, Parser, Subcommand};

pub use self::parsed_line::ParsedLine;
use crate::registry::CommonCommand;
use crate::service;
use commands_core::arguments::flags::{GlobalFlags, NodeFlags, ProcessFlags};
use editing_commands::editing::apply;
use gallery_api::web::gallery;
use status_commands::{central, demo, fsck, up};

/// Photo albums shared without a cloud: everyone edits, also offline, and all copies agree.
///
/// Without a command, calotype opens its prompt, where you type every command with a slash (/addImage). If you pipe such
/// lines to its standard input, it runs them as a script.
#[derive(Debug, Parser)]
#[command(name = "calotype", version, subcommand_value_name = "COMMAND", disable_help_subcommand = true)]
#[command(before_help = "Examples:
  calotype                       opens the prompt; type /register NAME there
  calotype create-album trip     every command works in the shell too
  calotype add ~/Pictures/trip
  calotype ls --json | jq '.images[].name'")]
pub struct Cli {
    /// What every command takes.
    #[command(flatten)]
    pub flags: GlobalFlags,
    /// What the process takes.
    #[command(flatten)]
    pub process: ProcessFlags,
    /// What a node started by the prompt or a script takes.
    #[command(flatten)]
    pub node: NodeFlags,
    /// In a script, continue after an error
    #[arg(long)]
    pub keep_going: bool,
    /// What to do; none opens the prompt.
    #[command(subcommand)]
    pub command: Option<ShellCommand>,
}

/// Commands of the shell: those of every door, and its own.
#[derive(Debug, Subcommand)]
#[allow(clippy::large_enum_variant)]
pub enum ShellCommand {
    /// Commands of every door.
    #[command(flatten)]
    Common(CommonCommand),
    Up(up::Up),
    Service(service::Service),
    Household(crate::api::HouseholdArguments),
    Central(central::Central),
    Demo(demo::Demo),
    Apply(apply::Apply),
    Gallery(gallery::Gallery),
    Fsck(fsck::Fsck),
    Backup(backup_commands::Arguments),
    RestoreBackup(backup_commands::RestoreBackup),
    Man(man::Man),
    Completions(completions::Completions),
    Help(Help),
}

/// List the everyday commands, or explain a command or a group of them
///
/// On a terminal, the help of a command fits on one screen. With -v, or in a pipe, it is complete.
///
/// Besides commands and groups, there are three topics. The topic all lists every command, flags explains the flags that
/// every command takes, and selecting explains the flags that select images.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype help add-image
  calotype help all
  /help images
  /help stage open")]
pub struct Help {
    /// A command, a group, all, flags or selecting
    pub topic: Vec<String>,
}

/// A line of the prompt or of a script, without its slash.
#[derive(Debug, Parser)]
#[command(name = "", no_binary_name = true, disable_help_subcommand = true, disable_version_flag = true)]
pub struct PromptLine {
    /// What every command takes.
    #[command(flatten)]
    pub flags: GlobalFlags,
    /// Print details
    #[arg(long, short, global = true)]
    pub verbose: bool,
    /// What to do.
    #[command(subcommand)]
    pub command: PromptCommand,
}

/// Commands of the prompt: those of every door, and its own.
#[derive(Debug, Subcommand)]
#[allow(clippy::large_enum_variant, reason = "there is one, for the line that was typed")]
pub enum PromptCommand {
    /// Commands of every door.
    #[command(flatten)]
    Common(CommonCommand),
    Central(central::CentralAtPrompt),
    Gallery(gallery::Gallery),
    Help(Help),
    /// Show the next page of the list shown last
    #[command(after_help = "Example:\n  /more")]
    More,
    /// End the prompt
    #[command(alias = "exit", after_help = "Example:\n  /quit")]
    Quit,
}
