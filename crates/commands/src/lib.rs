//! The commands of calotype, a program for shared image albums.
//!
//! Each command has a file of its own, with its arguments, its help, what the node does for it and how people read the reply. The
//! node is the part of calotype that keeps the albums and talks to other members. Commands reach it through doors
//! (`peer/src/doors`): the shell, the prompt, scripts and others. A command goes this way:
//!
//! 1. The door parses the typed words (`parse.rs`, by the definitions in `cli.rs`). Parsing and `--help` need neither a node
//!    nor a runtime, so they stay instant.
//! 2. The parsed command becomes a [`DoorTask`], usually a request for the node. `registry.rs` lists all commands and requests.
//! 3. The door sends the request over a local socket ([`control`]), and the node runs it (`command.rs`).
//! 4. The door prints the reply ([`ui`]).
//!
//! `shared/` has what several commands use. `rate_image.rs` is a short command to read first.

#![allow(missing_docs, reason = "only our programs use it; a clear name needs no comment")]
#![cfg_attr(test, allow(clippy::unwrap_used))]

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
mod change_password;
mod chat;
mod check;
mod cli;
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
pub mod host;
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
mod parse;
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
mod unsent;
pub mod up;
pub mod usage;
mod verify;
mod verify_user;
mod watch;
mod watch_folder;
mod when;
mod why;

pub use cli::{
    Cli, GlobalFlags, NodeFlags, ProcessFlags, PromptCommand, PromptLine, Replication, ShellCommand,
};
pub use door_task::{
    Context, DoorTask, LocalAnswer, Newcomer, OwnerProof, PasswordCommand, PasswordSource,
    RecoveryWordsSource,
};
pub use parse::{parse_line, parse_shell, prompt_command, prompt_commands, prompt_parser, shell_parser};
pub use registry::{CommonCommand, start};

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
