//! The node is the part of calotype that runs in a *home*, the folder with one user's account, database and images. It holds the
//! albums, connects with other members, and carries out commands. The crate `engine` decides what to store, send and fetch, but
//! has no sockets, files, threads or clock; those are here.
//!
//! Where to read on:
//!
//! | | folder or file |
//! |---|---|
//! | start and end | `startup` ([`start`]), `config` |
//! | how a feature plugs in, stores small values, and names ids | [`feature`]; [`space`]; [`ids`] |
//! | reading what is stored; loading only the album of one command | `loading` |
//! | the loop that owns all state | [`run`] |
//! | requests of the prompt, commands and the gallery | [`control`]; [`news`] goes back to them |
//! | the user's keys, devices and login | [`account`] |
//! | finding members | `discovery`: `central` (the server), `lan`, `internet`, `address_book` |
//! | who may connect | `access`: `gate`, `reach`, `shut_out`; [`invitations`] has invitations |
//! | with whom to keep links in a large album | [`swarm`] |
//! | renamed, deleted and quit albums | [`albums`] |
//! | albums that go on under another owner | `succession` |
//! | changes that do not show after a sync | `overruled` |
//! | facts that came from another album | `carried` |
//! | what is on the disk | `storage`: `blobs`, `checkpoint` |
//! | damaged and missing files; a copied database | `integrity`: `fsck` |
//! | where a file is, and whether it is safe | `custody` |
//! | keeping less than everything | [`keep`] |
//! | several people on one computer | [`household`] |
//! | checking stored files in spare time | `file_check` |
//! | deleting images for good | [`purge`] |
//! | listing images | `images`: `view`; `strip_gps` |
//! | files that belong together; their order by date | [`stacks`]; [`timeline`] |
//! | a photo that several albums have | [`photos`] |
//! | what guests are called, and which comments answer them | [`guests`] |
//! | images made with filters | `verify`; [`together`](mod@crate::together) and [`stage`](mod@crate::stage) make them with others |
//! | what `/doctor` and `/net` report; how background jobs are doing; homes on one computer | `health`: `diagnose`; `jobs`; `computers` |
//! | small types and functions that many folders need | `common` |
//!
//! This file itself has only a few helpers that several modules share.
//!
//! # The order of the folders
//!
//! A folder, or a file beside this one, may import only from those that stand before it in this table:
//!
//! | floor | folders |
//! |---|---|
//! | basics | `ids`, `space`, `common`, `strip_gps`, `config`, `stacks`, `timeline`, `photos`, `guests`, `news`, `health`, `overruled`, `carried` |
//! | the user and the disk | `access`, `account`, `household`, `storage`, `file_check` |
//! | albums and their files | `verify`, `custody`, `keep`, `albums`, `images` |
//! | other members | `discovery`, `swarm`, `stage`, `together`, `succession`, `invitations` |
//! | the whole home | `purge`, `loading`, `integrity`, `control` |
//! | top | `startup`, `run`, `feature` |
//!
//! All may also use `run`, because it defines `Node`, `Snapshot` and `Handle`, which hold the state of every folder, and
//! `feature`, through which they reach what is built on the node. The order applies to paths, and does not restrict calls of these
//! types' methods. A re-export such as `crate::Config` counts for the folder that it leads to.
//!
//! If a folder needs something from a later one, move that down. `peer/tests/tidy/floors.rs` reads the table, and checks all code
//! but the tests. It lists the remaining exceptions with their reasons. Do not add to that list.

#![allow(missing_docs, reason = "only our programs use it; a clear name needs no comment")]
#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod access;
pub mod account;
pub mod albums;
mod carried;
pub mod common;
mod config;
pub mod control;
pub mod custody;
pub mod discovery;
pub mod feature;
pub mod file_check;
pub mod guests;
pub mod health;
pub mod household;
pub mod ids;
pub mod images;
pub mod integrity;
pub mod invitations;
pub mod keep;
pub mod loading;
pub mod news;
pub mod overruled;
pub mod photos;
pub mod purge;
pub mod run;
pub mod space;
pub mod stacks;
pub mod stage;
mod startup;
pub mod storage;
mod strip_gps;
pub mod succession;
pub mod swarm;
pub mod timeline;
pub mod together;
pub mod verify;

use messages::{Code, Failure};
use rand::RngCore as _;
use store::HomeError;

pub use crate::invitations::invite_words::normalize_code;
pub use access::blocked_devices::set_device_blocked;
pub use account::signing_in::{SignedOut, begin_account, confirm_account, forget_account, sign_in, sign_out};
pub use account::{EMBEDDED, account_central, account_device_name, has_account};
pub use albums::entering::{keep_album, note_seen};
pub use common::ProgressSender;
pub use common::RESTART_ADVICE;
pub use config::{CentralChoice, Config, Periods, StartChoices, strategy_name};
pub use control::socket_folders::{
    control_socket_in, control_socket_path, folders_to_search, home_owner, is_private_folder,
};
pub use control::{Requests, Sockets};
pub use platform::machine::firewall;
pub use startup::{RunningNode, prepare_home, start};
pub use strip_gps::StripGps;

/// The port by which a program lets the system choose a free one.
const ANY_PORT: u16 = 0;

/// The failure if a home cannot be opened.
pub fn explain_home_error(error: &HomeError) -> Failure {
    let (code, hint) = match error {
        HomeError::Busy { .. } => (Code::Busy, "stop that process, or use another --home"),
        HomeError::InUseElsewhere { .. } => (
            Code::Busy,
            "end calotype there first; to use two computers at once, give each a home of its own with \0/approveDevice",
        ),
        HomeError::NotOurs { .. } => (Code::Denied, "run this as that user, or use another --home"),
        HomeError::NotAHome { .. } => (Code::Denied, "use another --home, or move those files away"),
        HomeError::EmptyDatabase { .. } => {
            (Code::Denied, "`calotype fsck` moves the log to bad/, and makes a new database")
        }
        HomeError::DiskFull { .. } => (Code::DiskFull, "free some space and try again"),
        HomeError::Io { path, .. } if path.is_symlink() && !path.exists() => {
            let message = format!("{} is a link to a folder that is not there", path.display());
            let hint = "connect its disk; to keep photos on another disk, move the whole home there, and name it with --home";
            return Failure::new(Code::Denied, message, hint);
        }
        HomeError::Io { source, .. } if source.kind() == std::io::ErrorKind::ReadOnlyFilesystem => (
            Code::Denied,
            "its disk is read-only; `calotype get-images`, `export` and `backup` still work, and all else does in a copy of the home on another disk",
        ),
        _ => (Code::Denied, "check the folder's owner and permissions"),
    };
    Failure::new(code, error.to_string(), hint)
}

/// The failure if the home's database cannot be read.
pub fn explain_read_error(error: store::ReadError) -> Failure {
    Failure::new(Code::Damaged, error.to_string(), "`calotype fsck` repairs it, and keeps the damaged one")
}

/// Each element once, in the order of its first appearance.
fn without_duplicates<T: PartialEq>(elements: impl IntoIterator<Item = T>) -> Vec<T> {
    let mut unique = Vec::new();
    for element in elements {
        if !unique.contains(&element) {
            unique.push(element);
        }
    }
    unique
}

/// Random bytes that nobody can guess.
pub fn random_bytes<const N: usize>() -> [u8; N] {
    let mut bytes = [0; N];
    rand::rngs::OsRng.fill_bytes(&mut bytes);
    bytes
}
