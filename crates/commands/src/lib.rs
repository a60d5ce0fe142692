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
//! 4. The door prints the reply ([`ui`]).
//!
//! Each folder has the commands of one feature, and what they share. `images/rate_image.rs` is a short command to read first.

#![allow(missing_docs, reason = "only our programs use it; a clear name needs no comment")]
#![deny(deprecated, reason = "keeps `Blobs::remove` out of reach")]
#![cfg_attr(test, allow(clippy::unwrap_used))]

use crate::api::Result;
pub use page::languages;
pub use terminal::Color;

mod account;
mod albums;
pub mod api;
pub mod backup;
mod cli;
mod command;
pub mod control;
mod copying;
mod dates;
mod editing;
pub mod edits;
#[doc(hidden)]
pub mod extension;
mod find;
mod history;
pub mod host;
mod images;
mod keep;
mod missing_home;
mod notes;
mod people;
mod prelude;
mod progress;
mod purge;
mod registry;
pub mod rights;
pub mod settings;
pub mod sharing;
mod system;
pub mod ui;
mod vaults;
mod web;

// Short paths for the modules in these folders: `crate::NAME` instead of `crate::FOLDER::NAME`.
pub use account::RECOVERY_WORDS_HEADING;
use account::{
    approve_device, change_password, devices, escrow, link, login, logout, recover, recovery_words, register,
    revoke_device, set_name,
};
use albums::{
    create_album, delete_album, describe_album, enter_album, leave_album, list, quit_album, rename_album,
    set_cover,
};
pub use cli::{aliases, bare, command_line, names, paths, usage};
use cli::{check, door_task, parse, when};
use copying::{copy_image, move_image};
use dates::{set_date, timeline};
pub use editing::apply;
use editing::{compare, filter, filters, preview, recipe_names, stage, stage_made, stage_video, verify};
use find::faces::{index_faces, list_faces, name_faces};
use find::{at_place, duplicates, index, keep_best, places, search, similar};
use history::{get_or_set, last_change, log, restore, seen, trash, undo, why};
pub use images::show::{load_recipe, turned};
use images::{
    add_image, browse_album, export, export_follow, export_web, get_images, get_metadata, image_choice, open,
    rate_image, remove_image, save, select, show, watch_folder,
};
use keep::{borrow, delete_set_aside, free_space, holders, pin, storage, unpin};
use naming::{
    forbid_faces, forget_person, hide_person, list_people, merge_people, name_person, rename_person,
    split_person, unname_person,
};
use notes::{
    caption, comment, comments, info, naming, rename_image, set_place, set_top, tag, tags, turn, untag,
};
use people::{
    add_user, chat, held, invite, invites, join, last_copies, members, remove_chat, remove_user, say,
    set_role, verify_user,
};
use purge::{empty_trash, expiry, purge_images, purges};
use registry::extended;
use sharing::published::answering::{list_answers, publish_for_answers};
use sharing::published::{change_link, list_published, publish, view_link, web_space};
use sharing::{
    add_received, admit_guest, album_folder, browsers, connect, connections, guest_link, guest_links,
    guest_proxy, guest_talk, tv,
};
use sharing::{feeders, sent_files};
pub use system::notices::start_notifier;
use system::{
    at_prompt, block, complete, config, doctor, health, household, net, notices, offline, online, peers,
    prompt, shutdown, status, sync, transfers, unblock, unsent, watch,
};
pub use system::{central, completions, demo, fsck, man, service, up};
use vaults::{add_library, add_vault, for_household, invite_link, list_vaults, remove_vault, trust_vault};
pub use web::gallery;
use web::{add_uploads, browse, gallery_acts, page_command, page_find, stored_files};

pub use cli::{
    Cli, GlobalFlags, NodeFlags, ProcessFlags, PromptCommand, PromptLine, Replication, ShellCommand,
};
pub use door_task::{
    Context, DoorTask, LocalAnswer, Newcomer, OwnerProof, PasswordCommand, PasswordSource,
    RecoveryWordsSource,
};
pub use parse::{parse_line, parse_shell, prompt_command, prompt_commands, prompt_parser, shell_parser};
#[doc(hidden)]
pub use parse::{parse_line_with_flags, parse_shell_with_flags};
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

/// Whether a text has an invitation link in it, which is a secret.
pub fn has_link(text: &str) -> bool {
    vault::Link::is_meant(text)
}
