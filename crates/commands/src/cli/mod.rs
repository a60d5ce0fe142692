//! What can be typed, as clap reads it: the flags, and the sets of commands. The doc comments here are the text of `--help`.
//!
//! A door is a way in which commands reach the program. The shell's command line is a [`Cli`]; a line at calotype's own
//! prompt or in a script is a [`PromptLine`]. Both take the commands of [`CommonCommand`], and each has a few of its own. The
//! node is the part of calotype that keeps the albums and talks to other members. `parse.rs` builds the parsers from these
//! types.

pub mod aliases;
pub mod bare;
pub(crate) mod check;
pub mod command_line;
pub(crate) mod dashed_words;
pub(crate) mod door_task;
pub mod names;
pub(crate) mod parse;
pub mod paths;
pub(crate) mod plain_words;
pub(crate) mod recipe_words;
mod suggest;
pub mod usage;
#[cfg(test)]
pub(crate) mod walk;
pub(crate) mod when;
#[cfg(test)]
pub(crate) mod wire;

use std::path::PathBuf;

use clap::{Args, Parser, Subcommand, ValueEnum};

use crate::{
    Color, CommonCommand, apply, backup, central, completions, demo, fsck, gallery, man, service, up,
};

/// Photo albums shared without a cloud: everyone edits, also offline, and all copies agree.
///
/// Without a command calotype opens its prompt, where every command is typed with a slash (/addImage). A pipe on
/// standard input is a script of such lines.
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
    /// Script: go on after an error
    #[arg(long)]
    pub keep_going: bool,
    /// What to do; none opens the prompt.
    #[command(subcommand)]
    pub command: Option<ShellCommand>,
}

/// Flags that every command takes, in every door.
#[derive(Debug, Clone, Default, Args)]
pub struct GlobalFlags {
    /// Album to act on, by name or id (default: the current one)
    #[arg(long, short, global = true, value_name = "ALBUM")]
    pub album: Option<String>,
    /// Print one JSON object (JSON Lines for streams)
    #[arg(long, global = true)]
    pub json: bool,
    /// Never ask questions
    #[arg(long, global = true)]
    pub no_input: bool,
    /// Answer yes to every question
    #[arg(long, short, global = true)]
    pub yes: bool,
    /// Read the password from the first line of FILE
    #[arg(long, global = true, value_name = "FILE")]
    pub password_file: Option<PathBuf>,
    /// Read the password from standard input
    #[arg(long, global = true, conflicts_with = "password_file")]
    pub password_stdin: bool,
    /// Whether those two were given to the prompt or the script as a whole, and so mean the account's password.
    #[arg(skip)]
    pub password_is_inherited: bool,
    /// At a prompt: the album that it is in, which takes the place of the current one.
    #[arg(skip)]
    pub prompt_album: Option<String>,
}

/// Flags that hold for the whole process. So the prompt does not take them with a single command.
#[derive(Debug, Clone, Default, Args)]
pub struct ProcessFlags {
    /// Folder with your keys, albums and images [env: CALOTYPE_HOME]
    #[arg(long, global = true, value_name = "DIR")]
    pub home: Option<PathBuf>,
    /// Central server (default: your account's) [env: CALOTYPE_CENTRAL]
    ///
    /// For a new account the default is `embedded`, which runs on this machine, in CALOTYPE_CENTRAL_DIR.
    #[arg(long, global = true, value_name = "HOST:PORT")]
    pub central: Option<String>,
    /// Colours: auto means on a terminal [env: NO_COLOR, CLICOLOR_FORCE]
    #[arg(long, global = true, value_name = "WHEN")]
    pub color: Option<Color>,
    /// Print details and a log; twice for a longer log [env: CALOTYPE_LOG=FILTER]
    #[arg(long, short, global = true, action = clap::ArgAction::Count)]
    pub verbose: u8,
    /// What your other devices call this one (default: the host's name) [env: CALOTYPE_DEVICE_NAME]
    #[arg(long, global = true, value_name = "NAME")]
    pub device_name: Option<String>,
    /// Do not wait for other members after a change
    #[arg(long, global = true)]
    pub no_sync: bool,
}

/// Flags of a node that runs longer than one command: that of the prompt, of a script or of `up`.
#[derive(Debug, Clone, Default, Args)]
pub struct NodeFlags {
    /// How changes are sent to other members (default: op)
    #[arg(long, value_name = "HOW")]
    pub replication: Option<Replication>,
    /// Address for other machines to connect to
    ///
    /// By default none can, until you invite somebody or use a central server elsewhere.
    #[arg(long, value_name = "ADDR:PORT")]
    pub listen: Option<std::net::SocketAddr>,
    /// Stay closed to the local network, also for people you invite
    #[arg(long)]
    pub no_lan: bool,
    /// Do not look for members in the local network, nor announce this machine there
    #[arg(long)]
    pub no_mdns: bool,
    /// Neither find others across the internet nor be found there
    #[arg(long)]
    pub no_internet: bool,
}

/// How changes travel to other members.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, ValueEnum, serde::Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Replication {
    /// Each edit by itself
    #[default]
    Op,
    /// The edits of a moment together
    Delta,
    /// The whole album after each edit
    State,
}

impl From<Replication> for engine::Strategy {
    fn from(replication: Replication) -> Self {
        match replication {
            Replication::Op => Self::Op,
            Replication::Delta => Self::Delta,
            Replication::State => Self::State,
        }
    }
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
    Backup(backup::Arguments),
    RestoreBackup(backup::RestoreBackup),
    Man(man::Man),
    Completions(completions::Completions),
    Help(Help),
}

/// List the everyday commands, or explain a command or a group of them
///
/// Besides commands and groups there are three topics: all lists every command, flags explains the flags of every command,
/// and selecting those that choose images.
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
