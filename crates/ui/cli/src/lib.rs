//! All commands of calotype, a program for shared image albums.
//!
//! Each command has a file of its own, in the folder of its feature (`crates/features`). This crate has what knows them all. The
//! node is the part of calotype that keeps the albums and talks to other members. Commands reach it through doors
//! (`peer/src/doors`): the shell, the prompt, scripts and others. A command goes this way:
//!
//! 1. The door parses the typed words (`cli/parse.rs`), by the table that `registry` joins. Parsing and `--help` need neither a node
//!    nor a runtime, so they stay instant.
//! 2. The parsed command becomes a [`DoorTask`], usually a request for the node.
//! 3. The door sends the request over a local socket ([`control`]), and the node runs it (`registry/in_node.rs`).
//! 4. The door prints the reply ([`ui`]). If the line was refused instead, `resolver` first looks for what it may have meant.
//!
//! `features/albums/commands/src/notes/tags.rs` is a short command to read first.

#![allow(missing_docs, reason = "only our programs use it; a clear name needs no comment")]
#![cfg_attr(test, allow(clippy::unwrap_used))]

pub use gallery_page::languages;
pub use terminal::Color;

pub mod api;
pub use backup_commands as backup;
mod cli;
pub use commands_core::control;
pub use commands_core::edits;
pub mod host;
mod missing_home;
mod read_only_home;
mod registry;
pub mod resolver;
pub use commands_core::rights;
pub mod service;
pub use commands_core::settings;
pub mod sharing;
pub mod ui;

// The paths by which other crates know these.
pub use albums_commands::images::export_tree::keeping::keep_export_folder;
pub use albums_commands::images::turning::turned;
pub use cli::{aliases, bare, command_line, completions, man, names, usage};
pub use commands_core::arguments::paths;
pub use commands_core::common::persons_report::PersonsReport;
pub use commands_core::outsiders::cuts::{Edits, Lineage};
pub use editing_commands::editing::apply;
pub use editing_commands::editing::filter::merging::{DueMerge, due_after_undo, due_merges};
pub use editing_commands::editing::nobody::NobodyFound;
pub use editing_commands::viewing::show::load_recipe;
pub use find::places::Gazetteer;
pub use gallery_api::web::gallery;
pub use members_commands::account::RECOVERY_WORDS_HEADING;
pub use status_commands::notices::start_notifier;
pub use status_commands::{central, demo, fsck, up};

pub use cli::parse::{parse_line, parse_shell, prompt_command, prompt_commands, prompt_parser, shell_parser};
pub use cli::properties::{commands_asking_for_password, commands_taking_images};
pub use cli::{Cli, ParsedLine, PromptCommand, PromptLine, ShellCommand};
pub use commands_core::arguments::check::new_user_name;
pub use commands_core::arguments::context::{Context, OwnerProof, PasswordSource, RecoveryWordsSource};
pub use commands_core::arguments::flags::{GlobalFlags, NodeFlags, ProcessFlags, Replication};
pub use commands_core::command::{DoorTask, LinkWish, PasswordCommand, WatchedFolder};
pub use registry::{CommonCommand, PAGE_RULES, carry_out, node_features, read_request, requests, start};
pub use terminal::did_you_mean;

/// Whether a text has an invitation link in it, which is a secret.
pub fn has_link(text: &str) -> bool {
    vault_format::Link::is_meant(text)
}
