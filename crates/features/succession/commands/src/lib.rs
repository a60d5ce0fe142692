//! An album that goes on under another owner. `crdt::succession` has the rules and explains the words.
//!
//! | file | its job |
//! |---|---|
//! | `set_role` | the words of `set-role`, which may mean a hand-over |
//! | `hand_over` | `set-role NAME owner` |
//! | `continue_album` | `continue-album` |
//! | `enter_album` | `enter-album` |
//! | `entering`, `follow_albums` | `enter-album`, where it means to follow |
//! | `successions` | the gallery's request for what there is to know |
//! | `splits` | with whom the user no longer shares an album |
//! | `keeper` | what a home does unasked |
//! | `before_edit` | follows a hand-over before a command writes |
//! | `carrying` | writes the old album's content into the successor |
//! | `late_purges` | repeats the user's purges there |
//! | `removals` | names the photos that leave the successor with the user's removals |
//! | `moves` | moves what this computer has attached to the old album |
//! | `exchange` | waits for the members, since a node may end with its command |

#![allow(missing_docs, reason = "only our programs use it; a clear name needs no comment")]
#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod before_edit;
mod carrying;
pub mod continue_album;
pub mod enter_album;
mod entering;
pub mod exchange;
pub mod follow_albums;
pub mod hand_over;
pub mod keeper;
mod late_purges;
mod moves;
mod only_successor;
mod removals;
pub mod set_role;
mod splits;
pub mod successions;
pub mod table;

use commands_core::prelude::*;

fn names_of(node: &Snapshot, users: &[UserId]) -> Vec<String> {
    let mut names: Vec<String> = users.iter().map(|user| node.name_of(user)).collect();
    names.sort();
    names
}

/// The failure of a command about several albums, if some of them have failed.
fn shortfall_of(failed: &[String]) -> Option<Failure> {
    let message = format!("{} failed", human::count(failed.len() as u64, "album", "albums"));
    (!failed.is_empty()).then(|| Failure::new(Code::Partial, message, "the same command tries them again"))
}

fn failure_text(album: &str, failure: &Failure) -> String {
    format!("{album}: {}; {}", failure.message, failure.hint)
}

fn failure_lines(failed: &[String]) -> String {
    failed.iter().map(|text| format!("{}\n", clean_advice(text))).collect()
}
