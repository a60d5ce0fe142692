//! Imports that nearly every command needs.

#![allow(unused_imports, reason = "each command takes what it needs")]
pub use std::collections::{BTreeMap, BTreeSet};
pub use std::path::PathBuf;
pub use std::time::Duration;

pub use clap::Args;
pub use crdt::Album;
pub use crdt::fact::{Fact, Role};
pub use crdt::id::{AlbumId, BlobHash, PublicKey, UserId};
pub use engine::EditError;
pub use messages::{Cause, Code, Failure, Reason, Secret};
pub use node::ids::{AlbumLabel, Hex};
pub use node::images::view::{ImageEntry, Rating, image_named};
pub use node::run::{Durable, Handle, Node, Origin, Snapshot, Wish, clock_ms, rfc3339};
pub use node::storage::blobs::blocking;
pub use node::{ProgressSender, discovery::central};
pub use serde::{Deserialize, Serialize};
pub use terminal::did_you_mean;
pub use terminal::table::{lay_out_rows, left, right, sentence};
pub use terminal::{
    Paint, as_argument, clean, clean_advice, human, quote_if_needed, shorten, shorten_advice,
};

pub use crate::arguments::check;
pub use crate::arguments::context::{Context, Layout};
pub use crate::arguments::paths;
pub use crate::arguments::slots::{Thing, arguments_are};
pub use crate::command::{
    Access, Call, Command, Consent, DoorTask, InAlbum, OfAlbum, OfHome, Otherwise, PartlyDone,
    PasswordCommand, Question, Reply, Request, Result, Show, Typed, Warnings,
};
pub use crate::command::{
    AlbumInHints, TypedFile, asks_as_typed, changes_album, completes_names_in, deletes_by_names_in,
    needs_one_album, reply_forms, selects_by,
};
pub use crate::edits::{
    CommandId, PlannedWrite, album_here, edit_failure, stored_command, wait_until_stored,
};
pub use crate::edits::{edit_by, plan_edit, write_edit_by};
pub use crate::page::{GivenKeys, PageInput, PageRule};
pub use crate::printing::done::{DoneMessage, reply_done};
pub use crate::printing::page::{Page, page_with_next};
pub use crate::printing::widths::*;
pub use crate::reveals::{GivenOriginals, Reveals, SharedAlbum, UncoveredPhoto};
pub use crate::rights;
pub use crate::selection::short_names::TypedNames;

/// Fewest digits of an id or a key that can stand for the whole.
pub const DIGITS_MIN: usize = 6;
