//! What a typed command leads to. Each command's method `into_task` gets a [`Context`], which says where the command was
//! typed, and returns a [`DoorTask`]. The door then carries that out.
//!
//! The doors are the ways in which commands reach the program: the shell, the prompt, scripts and others (`peer/src/doors`).
//! Most tasks are a request to the node, which keeps the albums. The others need the terminal: to ask for a password, to
//! draw, to repeat a command.

use std::path::PathBuf;

use crate::api::{Begin, CutOff, Export, Request, WatchedFolder};
use crate::arguments::context::{Context, OwnerProof, PasswordSource, RecoveryWordsSource};
use crate::settings::{ChangedSetting, Setting, SettingChange};

/// What a door has to do for a typed command. The requests in `Open`, `Show`, `Preview` and `Compare` ask the node for
/// the files of images; the door does the rest.
#[derive(Debug, Clone, PartialEq)]
pub enum DoorTask {
    /// Ask the node, and show its reply.
    Ask(Request),
    /// Get a password, then ask the node.
    NeedsPassword { command: PasswordCommand, from: PasswordSource },
    /// Make an account, then enter an album with a code. This is what [`PasswordCommand::Join`] becomes once name and
    /// password are known.
    Join(Newcomer),
    /// Offer to fetch what only `who` has, then send the request that cuts them off.
    CutOff { who: CutOff, request: Request },
    /// Show `text`, and send the request if the person says yes.
    Confirm { text: String, request: Request },
    /// Add a vault. If it has files that only the account's password opens, get that and send the request again.
    AddVault { request: Request, password_from: Option<PasswordSource> },
    /// Show news until stopped.
    Watch,
    /// Add what appears in a folder until stopped.
    WatchFolder(WatchedFolder),
    /// Keep an export current until stopped.
    Follow(Export),
    /// Repeat a request until stopped, and show each answer in place of the last one.
    Repeat {
        every: std::time::Duration,
        /// The repeated command as it was typed, for the heading.
        line: String,
        request: Request,
        json: bool,
    },
    /// Show an image with the system's viewer.
    Open(Request),
    /// Show these images in the full terminal, until the person leaves.
    Browse(crate::api::ContactSheet),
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
        out: Option<PathBuf>,
        width: Option<u16>,
        /// Whether to show the unfiltered image beside the result.
        beside: bool,
    },
    /// Compare two images in the door's process, and draw both.
    Compare {
        request: Request,
        /// File to write the difference picture to.
        out: Option<PathBuf>,
        width: Option<u16>,
    },
    /// Make a link that pairs a browser with the gallery, and show it.
    Gallery(crate::web::gallery::LinkWish),
    /// Write a setting into config.toml.
    ChangeSetting(SettingChange),
    /// Show an answer that needs no node.
    Local(LocalAnswer),
}

/// Somebody who joins with a code and has no account yet.
#[derive(Debug, Clone, PartialEq)]
pub struct Newcomer {
    /// The account to make, and the code it is for.
    pub begin: Begin,
    /// Whether the person was asked for the account's name. If the name is taken, they can be asked for another one.
    pub was_asked_for_name: bool,
    pub timeout_ms: u64,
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
        /// Whether to make the account again if the central server has lost it.
        anew: bool,
        vault: Option<Box<node::vaults::Place>>,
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
    RecoveryWords,
    /// From now on the central server keeps the account's main key, encrypted with the password.
    EscrowOn,
    ApproveDevice,
    /// The password is that of the link.
    Publish(Box<crate::api::Publish>),
    PublishForAnswers(Box<crate::api::PublishForAnswers>),
    /// The password is the link's new one.
    ChangeLink(Box<crate::api::ChangeLink>),
    RevokeDevice {
        /// Its label, or the first digits of its key.
        device: String,
        /// Whether the person has said already that they are sure (`--yes`).
        is_confirmed: bool,
    },
}

impl PasswordCommand {
    /// The account whose password is needed, for the text of the question. `None`: the account on this machine, or a name
    /// that is asked for first.
    pub fn user(&self) -> Option<&str> {
        match self {
            Self::Register(user) | Self::Login(user) | Self::Recover { user, .. } => Some(user),
            Self::Join { user, .. } => user.as_deref(),
            Self::ChangePassword(_)
            | Self::RecoveryWords
            | Self::EscrowOn
            | Self::ApproveDevice
            | Self::Publish(_)
            | Self::PublishForAnswers(_)
            | Self::ChangeLink(_)
            | Self::RevokeDevice { .. } => None,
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
                | Self::Publish(_)
                | Self::PublishForAnswers(_)
                | Self::ChangeLink(_)
        )
    }
}

/// Answers that need no node.
#[derive(Debug, Clone, PartialEq)]
pub enum LocalAnswer {
    Filters(crate::editing::filters::FilterList),
    /// `config show`.
    Config {
        settings: Vec<Setting>,
        /// Whether to show where each value comes from.
        with_origins: bool,
    },
    /// `config set` and `config unset`.
    ChangedSetting(ChangedSetting),
    Man(Vec<crate::cli::man::ManPage>),
    /// `central words`.
    CentralKey(crate::system::central::CentralKey),
    Service(crate::service::ServiceReport),
    /// The files that `man DIR` has written.
    WrittenFiles(Vec<String>),
    Completions {
        shell: String,
        script: String,
    },
}

impl DoorTask {
    /// Whether a node that was started for this task first takes in the members' changes.
    pub fn needs_first_sync(&self) -> bool {
        match self {
            // These are meant to stop the exchange with somebody.
            DoorTask::Ask(Request::Offline | Request::Block(_) | Request::Logout | Request::Shutdown) => {
                false
            }
            // These begin an exchange of their own, or show it while it happens.
            DoorTask::Ask(
                Request::Sync(_) | Request::Online(_) | Request::Login(_) | Request::Register(_),
            )
            | DoorTask::Watch => false,
            _ => true,
        }
    }

    /// Has a typed command take twins as one image, unless a script reads its JSON.
    pub(crate) fn with_twins_for(mut self, context: &Context<'_>) -> Self {
        if let DoorTask::Ask(request) = &mut self
            && let Some((_, select)) = request.selection()
        {
            select.twins = !context.flags.json;
        }
        self
    }
}
