//! The commands of calotype. Each has a file of its own, with its arguments, its help, what the node does for it and
//! how people read the reply. `registry.rs` lists them all. Parsing and `--help` need neither a node nor a runtime, so
//! they stay instant.
//!
//! Commands come in through doors (`peer/src/doors`): the shell, the prompt, scripts and others.

#![allow(missing_docs, reason = "only our programs use it; a clear name needs no comment")]
#![cfg_attr(test, allow(clippy::unwrap_used))]

use std::path::PathBuf;
use std::sync::{LazyLock, Mutex, PoisonError};

use clap::{Args, CommandFactory, FromArgMatches, Parser, Subcommand, ValueEnum};

use crate::api::Result;
pub use terminal::Color;

mod add_image;
mod add_user;
pub mod api;
pub mod apply;
mod approve_device;
pub mod bare;
mod block;
pub mod central;
mod chat;
mod check;
mod command;
pub mod command_line;
mod compare;
mod complete;
pub mod completions;
mod config;
pub mod control;
mod create_album;
pub mod demo;
mod devices;
mod doctor;
mod door_task;
pub mod edits;
mod enter_album;
mod escrow;
mod export;
mod filter;
mod filters;
pub mod fsck;
pub mod gallery;
mod gallery_acts;
mod get_images;
mod get_metadata;
mod get_or_set;
mod held;
mod image_choice;
mod invite;
mod invites;
mod join;
mod leave_album;
mod link;
mod list;
mod log;
mod login;
mod logout;
pub mod man;
mod members;
pub mod names;
mod net;
mod open;
pub mod paths;
mod peers;
mod prelude;
mod preview;
mod prompt;
mod rate_image;
mod recover;
mod recovery_words;
mod register;
mod registry;
mod remove_image;
mod remove_user;
mod restore;
mod revoke_device;
pub mod rights;
mod save;
mod say;
mod seen;
mod select;
mod set_role;
pub mod settings;
mod shared;
mod show;
mod shutdown;
mod stage;
mod stage_made;
mod stage_video;
mod status;
mod sync;
mod trash;
pub mod ui;
mod unblock;
mod undo;
pub mod up;
pub mod usage;
mod verify;
mod verify_user;
mod watch;
mod watch_folder;
mod when;
mod why;

pub use door_task::{
    Context, DoorTask, LocalAnswer, Newcomer, PasswordCommand, PasswordSource, RecoveryWordsSource,
};
pub use registry::{CommonCommand, start};

/// Photo albums shared without a cloud: everyone edits, also offline, and all copies agree.
///
/// Without a command calotype opens its prompt, where every command is typed with a slash (/addImage). A pipe on
/// standard input is a script of such lines.
#[derive(Debug, Parser)]
#[command(
    name = "calotype",
    version,
    subcommand_value_name = "COMMAND",
    disable_help_subcommand = true,
    help_template = "{about-with-newline}\n{before-help}{usage-heading} {usage}\n\n{all-args}"
)]
#[command(before_help = "Examples:
  calotype                              opens the prompt; type /register NAME there
  calotype register alice               the same from the shell
  calotype create-album trip
  calotype add-image ~/Pictures/trip
  calotype get-images --json | jq '.images[].name'
  calotype add-image --help             explains a command, with an example")]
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
}

/// Flags that hold for the whole process. So the prompt does not take them with a single command.
#[derive(Debug, Clone, Default, Args)]
pub struct ProcessFlags {
    /// Folder with your keys, albums and images [env: CALOTYPE_HOME]
    #[arg(long, global = true, value_name = "DIR")]
    pub home: Option<PathBuf>,
    /// Central server (default: the one where your account is; for a new account `embedded`, which runs on this
    /// machine, in CALOTYPE_CENTRAL_DIR) [env: CALOTYPE_CENTRAL]
    #[arg(long, global = true, value_name = "HOST:PORT")]
    pub central: Option<String>,
    /// Colours: auto means on a terminal [env: NO_COLOR, CLICOLOR_FORCE]
    #[arg(long, global = true, value_name = "WHEN")]
    pub color: Option<Color>,
    /// Print more messages; twice for even more [env: CALOTYPE_LOG=FILTER]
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
    /// Address for other machines to connect to (default: none can, until you invite somebody or use a central server
    /// elsewhere)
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
    Central(central::Central),
    Demo(demo::Demo),
    Apply(apply::Apply),
    Gallery(gallery::Gallery),
    Fsck(fsck::Fsck),
    Man(man::Man),
    Completions(completions::Completions),
}

/// A line of the prompt or of a script, without its slash.
#[derive(Debug, Parser)]
#[command(name = "", no_binary_name = true, disable_help_subcommand = true, disable_version_flag = true)]
pub struct PromptLine {
    /// What every command takes.
    #[command(flatten)]
    pub flags: GlobalFlags,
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
    /// List the commands, or explain some
    #[command(after_help = "Example:\n  /help\n  /help images\n  /help addImage")]
    Help {
        /// Command to explain, or a group of them
        command: Option<String>,
    },
    /// Show the next page of the list shown last
    #[command(after_help = "Example:\n  /more")]
    More,
    /// End the prompt
    #[command(alias = "exit", after_help = "Example:\n  /quit")]
    Quit,
}

/// The parser of the shell's command line.
pub fn shell_parser() -> clap::Command {
    with_spellings_and_headings(Cli::command())
}

/// The parser of a line at the prompt or in a script.
pub fn prompt_parser() -> clap::Command {
    built_prompt_parser().clone()
}

/// The prompt's commands, in the order of the help.
pub fn prompt_commands() -> impl Iterator<Item = &'static clap::Command> {
    built_prompt_parser().get_subcommands()
}

/// The parser of one of the prompt's commands, by either spelling of its name.
pub fn prompt_command(name: &str) -> Option<&'static clap::Command> {
    built_prompt_parser().find_subcommand(names::to_kebab_case(name))
}

/// The parser of the prompt is built only once, as a script may have thousands of lines.
fn built_prompt_parser() -> &'static clap::Command {
    static PARSER: std::sync::OnceLock<clap::Command> = std::sync::OnceLock::new();
    PARSER.get_or_init(|| with_spellings_and_headings(PromptLine::command()))
}

/// Gives each command its second spelling (`addImage` beside `add-image`), and puts the flags that all commands take
/// under a heading of their own.
fn with_spellings_and_headings(command: clap::Command) -> clap::Command {
    let mut command = command.mut_subcommands(|sub| {
        let prompt_name = names::to_camel_case(sub.get_name());
        if prompt_name == sub.get_name() { sub } else { sub.alias(prompt_name) }
    });
    command.build();
    command.mut_subcommands(|sub| {
        sub.mut_args(|arg| if arg.is_global_set() { arg.help_heading("Flags of every command") } else { arg })
    })
}

pub fn parse_shell<I, T>(words: I) -> Result<Cli, clap::Error>
where
    I: IntoIterator<Item = T>,
    T: Into<std::ffi::OsString> + Clone,
{
    Cli::from_arg_matches(&shell_parser().try_get_matches_from(words)?)
}

/// Parses the words of a line, the command's name (without its slash) first.
pub fn parse_line<I, T>(words: I) -> Result<PromptLine, clap::Error>
where
    I: IntoIterator<Item = T>,
    T: Into<std::ffi::OsString> + Clone,
{
    // Making a parser for each line of a script would take longer than the line's command.
    static PARSER: LazyLock<Mutex<clap::Command>> = LazyLock::new(|| Mutex::new(prompt_parser()));
    let mut parser = PARSER.lock().unwrap_or_else(PoisonError::into_inner);
    PromptLine::from_arg_matches(&parser.try_get_matches_from_mut(words)?)
}

/// A hint with the known name that is most like what was typed; `otherwise` if none is.
pub fn did_you_mean(typed: &str, known_names: &[String], otherwise: &str) -> String {
    match terminal::nearest(typed, known_names) {
        Some(nearest_name) => format!("did you mean {nearest_name}?"),
        None => otherwise.to_owned(),
    }
}

/// Checks the name of a new account; returns it in normal form.
/// Errors: `usage` or `too_large`, with what is wrong with the name.
pub fn new_user_name(text: &str) -> Result<String> {
    check::new_user_name(text)
}

#[cfg(test)]
mod walk;
#[cfg(test)]
mod wire;
