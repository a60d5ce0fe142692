//! What a typed command leads to. Each command's method `into_task` gets a [`Context`], which says where the command was
//! typed, and returns a [`DoorTask`]. The door then carries that out.
//!
//! The doors are the ways in which commands reach the program: the shell, the prompt, scripts and others (`peer/src/doors`).
//! Most tasks are a request to the node, which keeps the albums. The others need the terminal: to ask for a password, to
//! draw, to repeat a command.

use std::net::IpAddr;
use std::path::PathBuf;
use std::time::Duration;

use node::ids::AlbumLabel;
use platform::disk::Destination;

use super::{Command, InAlbum, Reply, Request};
use crate::arguments::context::{OwnerProof, PasswordSource, RecoveryWordsSource};
use crate::settings::SettingChange;

/// What a door has to do for a typed command. The requests in `Open`, `Show`, `Preview`, `FilterSheet` and `Compare` ask the node for
/// the files of images; the door does the rest.
#[derive(Debug, Clone, PartialEq)]
pub enum DoorTask {
    /// Ask the node, and show its reply.
    Ask(Request),
    /// Get a password, then ask the node.
    NeedsPassword { command: PasswordCommand, from: PasswordSource },
    /// Send `begin`, which makes an account, and then enter an album with its code. This is what [`PasswordCommand::Join`] becomes
    /// once name and password are known. If the name is taken, a person who was asked for it can be asked for another one.
    Join { begin: Request, was_asked_for_name: bool },
    /// Add a vault. If it has files that only the account's password opens, get that and send the request again.
    AddVault { request: Request, password_from: Option<PasswordSource> },
    /// Show what happens in the node until stopped.
    Watch(Watched),
    /// Write the image that this request saves to standard output.
    SaveToOutput(Request),
    /// Add what appears in a folder until stopped.
    WatchFolder(WatchedFolder),
    /// Keep the export that this request makes current, until stopped.
    Follow(Request),
    /// Repeat a request until stopped, and show each answer in place of the last one.
    Repeat {
        every: Duration,
        /// The repeated command as it was typed, for the heading.
        line: String,
        request: Request,
        /// Whether the repeated line has a `--json` of its own.
        json: bool,
    },
    /// Show an image with the system's viewer.
    Open(Request),
    /// Show the images of this contact sheet in the full terminal, until the person leaves.
    Browse(Request),
    /// Draw an image in the terminal.
    Show {
        request: Request,
        /// Columns to draw in; `None`: as many as the terminal has.
        width: Option<u16>,
    },
    /// Filter an image in the door's process, and draw or write what comes out.
    Preview {
        request: Request,
        /// File to write the result to, instead of showing it.
        out: Option<Destination>,
        width: Option<u16>,
        /// Whether to show the unfiltered image beside the result.
        beside: bool,
    },
    /// Draw what the everyday filters make of an image.
    FilterSheet(Request),
    /// Compare two images in the door's process, and draw both.
    Compare {
        request: Request,
        /// File to write the difference picture to.
        out: Option<Destination>,
        width: Option<u16>,
    },
    /// Make a link that pairs a browser with the gallery, and show it.
    Gallery(LinkWish),
    /// Write a setting into config.toml.
    ChangeSetting(SettingChange),
    /// Show an answer that needs no node.
    Local(Reply),
}

/// What [`DoorTask::Watch`] shows.
#[derive(Debug, Clone, PartialEq)]
pub enum Watched {
    /// News. It begins with what has arrived after the changes with these IDs.
    News { since: Vec<String> },
    /// The messages between the node and its peers.
    Messages,
}

/// A folder whose pictures go into an album.
#[derive(Debug, Clone, PartialEq)]
pub struct WatchedFolder {
    pub album: Option<AlbumLabel>,
    pub dir: PathBuf,
    pub strip_gps: bool,
    /// The patterns of `--exclude`.
    pub exclude: Vec<String>,
}

/// What kind of link to the gallery is to be made.
#[derive(Debug, Clone, PartialEq)]
pub struct LinkWish {
    pub home: PathBuf,
    /// The address that the settings allow in the local network.
    pub lan: Option<IpAddr>,
    /// The album that the page opens with; `None`: the current one.
    pub album: Option<AlbumLabel>,
    /// 0: the usual one.
    pub port: u16,
    pub phone: bool,
    /// `None`: the pairing lasts until somebody ends it.
    pub lasts: Option<Duration>,
    /// Whether the home's local name is offered.
    pub by_name: bool,
}

/// Commands that need a password, with all that is known of them before it is typed.
#[derive(Debug, Clone, PartialEq)]
pub enum PasswordCommand {
    Register(String),
    Login(String),
    /// Brings the account of this name onto a new machine by its recovery words, with a new password.
    Recover {
        user: String,
        words: RecoveryWordsSource,
        vault: Option<Box<remote::Place>>,
        /// That of the certificate of the vault's server (`--fingerprint`).
        fingerprint: Option<String>,
    },
    /// Makes an account, and enters an album with a code.
    Join {
        code: String,
        host: Option<String>,
        /// Account name; `None`: ask for it.
        user: Option<String>,
        timeout_ms: u64,
    },
    /// The task's own source is that of the new password.
    ChangePassword(OwnerProof),
    /// A request that takes the account's password (`Command::set_password`).
    OfAccount(Request),
    /// A request that takes the new password of a published link.
    OfLink(Request),
}

impl PasswordCommand {
    /// The account whose password is needed, for the text of the question. `None`: the account on this machine, or a name
    /// that is asked for first.
    pub fn user(&self) -> Option<&str> {
        match self {
            Self::Register(user) | Self::Login(user) | Self::Recover { user, .. } => Some(user),
            Self::Join { user, .. } => user.as_deref(),
            Self::ChangePassword(_) | Self::OfAccount(_) | Self::OfLink(_) => None,
        }
    }

    /// Whether a new password is set, which is asked for twice.
    pub fn sets_new_password(&self) -> bool {
        matches!(
            self,
            Self::Register(_)
                | Self::Recover { .. }
                | Self::Join { .. }
                | Self::ChangePassword(_)
                | Self::OfLink(_)
        )
    }
}

impl DoorTask {
    /// The command's struct, if the task is to ask the node for one of this type.
    pub fn request<C: Command>(&self) -> Option<&C> {
        match self {
            DoorTask::Ask(request) => request.get(),
            _ => None,
        }
    }

    /// As `request`, with the request's album.
    pub fn request_in_album<C: Command>(&self) -> Option<InAlbum<C>> {
        match self {
            DoorTask::Ask(request) => Some(request.get::<C>()?.clone().in_album(request.album.clone())),
            _ => None,
        }
    }

    pub fn asks<C: Command>(&self) -> bool {
        self.request::<C>().is_some()
    }

    /// Whether a node that was started for this task first takes in the members' changes.
    pub fn needs_first_sync(&self) -> bool {
        match self {
            DoorTask::Ask(request) => request.needs_first_sync(),
            // It shows the exchange while it happens.
            DoorTask::Watch(_) => false,
            _ => true,
        }
    }

    /// The album that is enough for this task, so that a node which is started for it need not load the others.
    pub fn only_album(&self) -> Option<node::loading::OneAlbum> {
        match self {
            DoorTask::Ask(request)
            | DoorTask::Open(request)
            | DoorTask::SaveToOutput(request)
            | DoorTask::FilterSheet(request)
            | DoorTask::Show { request, .. } => request.only_album(),
            _ => None,
        }
    }
}
