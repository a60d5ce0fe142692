//! The commands of calotype, a program for shared image albums.
//!
//! Each command has a file of its own, with its arguments, its help, what the node does for it and how people read the reply. The
//! node is the part of calotype that keeps the albums and talks to other members. Commands reach it through doors
//! (`peer/src/doors`): the shell, the prompt, scripts and others. A command goes this way:
//!
//! 1. The door parses the typed words (`cli/parse.rs`, by the definitions in `cli/mod.rs`). Parsing and `--help` need neither a node
//!    nor a runtime, so they stay instant.
//! 2. The parsed command becomes a [`DoorTask`], usually a request for the node. `registry/mod.rs` lists all commands and requests.
//! 3. The door sends the request over a local socket ([`control`]), and the node runs it (`command.rs`).
//! 4. The door prints the reply ([`ui`]). If the line was refused instead, `resolver` first looks for what it may have meant.
//!
//! `images/rate_image.rs` is a short command to read first.
//!
//! # The order of the folders
//!
//! The crate has three floors. At the bottom is what commands share. Above it, each feature has a folder with its commands. On top
//! is what knows all commands. A folder may import only from those that stand before it in this table:
//!
//! | floor | folders |
//! |---|---|
//! | bottom: the core | `prelude`, `struct_fields`, `command`, `reveals`, `arguments`, `printing`, `settings`, `progress`, `rights`, `selection`, `edits`, `changes`, `extension` |
//! | bottom: on the core | `control`, `common`, `outsiders`, `entrances` |
//! | features: an album's content | `albums`, `notes`, `dates`, `images`, `copying`, `editing`, `find`, `viewing` |
//! | features: copies and members | `vaults`, `keep`, `account`, `people` |
//! | features: sharing | `browsers`, `tv`, `guests`, `published`, `phones` |
//! | features that gather from many | `purge`, `history`, `backup`, `web`, `succession`, `system`, `quitting` |
//! | top | `api`, `registry`, `cli`, `resolver`, `page_command`, `ui`, `host`, `missing_home`, `service`, `sharing` |
//!
//! The parts of the core may also use each other, and so may those of the top. All may use the enums in `registry` that carry
//! every command: `Request`, `Reply`, and `DoorTask` with its parts `PasswordCommand` and `LocalAnswer`.
//!
//! If a feature needs something from a later one, move that down. Import it from where it lives: [`api`] and the re-exports in this
//! file belong to the top. `peer/tests/tidy/floors.rs` reads the table, and checks all code but the tests.

#![allow(missing_docs, reason = "only our programs use it; a clear name needs no comment")]
#![cfg_attr(test, allow(clippy::unwrap_used))]

pub use page::languages;
pub use terminal::Color;

mod account;
mod albums;
pub mod api;
mod arguments;
pub mod backup;
mod browsers;
mod changes;
mod cli;
mod command;
mod common;
pub mod control;
mod copying;
mod dates;
mod editing;
pub mod edits;
mod entrances;
mod find;
mod guests;
mod history;
pub mod host;
mod images;
mod keep;
mod missing_home;
mod notes;
mod outsiders;
mod page_command;
mod people;
mod phones;
mod prelude;
mod printing;
mod progress;
mod published;
mod purge;
mod quitting;
mod registry;
pub mod resolver;
mod reveals;
pub mod rights;
mod selection;
pub mod service;
pub mod settings;
pub mod sharing;
mod struct_fields;
mod succession;
mod system;
mod tv;
pub mod ui;
mod vaults;
mod viewing;
mod web;

// The paths by which other crates know these. Within this crate, each is imported from the folder where it lives.
pub use account::RECOVERY_WORDS_HEADING;
pub use arguments::paths;
pub use cli::{aliases, bare, command_line, completions, man, names, usage};
pub use common::persons_report::PersonsReport;
pub use editing::apply;
pub use editing::filter::merging::{DueMerge, due_merges};
pub use editing::nobody::NobodyFound;
pub use images::export_tree::keeping::keep_export_folder;
pub use images::turning::turned;
pub use system::notices::start_notifier;
pub use system::{central, demo, fsck, up};
pub use viewing::show::load_recipe;
pub use web::gallery;

pub use arguments::context::{Context, OwnerProof, PasswordSource, RecoveryWordsSource};
pub use arguments::flags::{GlobalFlags, NodeFlags, ProcessFlags, Replication};
pub use cli::parse::parse_interactive_line;
pub use cli::parse::{parse_line, parse_shell, prompt_command, prompt_commands, prompt_parser, shell_parser};
pub use cli::properties::{commands_asking_for_password, commands_taking_images};
pub use cli::{Cli, ParsedLine, PromptCommand, PromptLine, ShellCommand};
pub use command::{DoorTask, LinkWish, PasswordCommand, WatchedFolder};
pub use registry::{CommonCommand, carry_out, read_request, requests, start};
pub use terminal::did_you_mean;

/// Checks the name of a new account; returns it in normal form.
/// Errors: `usage` or `too_large`, with what is wrong with the name.
pub fn new_user_name(text: &str) -> api::Result<String> {
    arguments::check::new_user_name(text)
}

/// Whether a text has an invitation link in it, which is a secret.
pub fn has_link(text: &str) -> bool {
    vault::Link::is_meant(text)
}
