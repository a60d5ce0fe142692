//! What a typed command leads to. Each command's method `into_task` gets a [`Context`], which says where the command was
//! typed, and returns a [`DoorTask`]. The door then carries that out.
//!
//! The doors are the ways in which commands reach the program: the shell, the prompt, scripts and others (`peer/src/doors`).
//! Most tasks are a request to the node, which keeps the albums. The others need the terminal: to ask for a password, to
//! draw, to repeat a command.

use std::path::{Path, PathBuf};

use crate::api::{Begin, Code, CutOff, Export, Failure, Request, Result, WatchedFolder};
use crate::settings::{ChangedSetting, Setting, SettingChange, Settings};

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
    Gallery(crate::gallery::LinkWish),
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

/// How somebody who sets a new password shows that the account is theirs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum OwnerProof {
    /// By the old password.
    Password(PasswordSource),
    Words(RecoveryWordsSource),
}

/// Where the 24 recovery words come from.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum RecoveryWordsSource {
    Terminal,
    /// All of standard input.
    Stdin,
    File(PathBuf),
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

/// Where a password comes from; never from a flag's value or the environment.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PasswordSource {
    Terminal,
    /// The first line of standard input.
    Stdin,
    File(PathBuf),
}

/// Answers that need no node.
#[derive(Debug, Clone, PartialEq)]
pub enum LocalAnswer {
    Filters(crate::filters::FilterList),
    /// `config show`.
    Config {
        settings: Vec<Setting>,
        /// Whether to show where each value comes from.
        with_origins: bool,
    },
    /// `config set` and `config unset`.
    ChangedSetting(ChangedSetting),
    Man(Vec<crate::man::ManPage>),
    /// `central words`.
    CentralKey(crate::central::CentralKey),
    Service(crate::service::ServiceReport),
    /// The files that `man DIR` has written.
    WrittenFiles(Vec<String>),
    Completions {
        shell: String,
        script: String,
    },
}

/// What is known about the place where a command was typed: its flags, and the door that it came through.
#[derive(Debug, Clone, Copy)]
pub struct Context<'a> {
    pub flags: &'a crate::GlobalFlags,
    /// Folder that relative paths start at.
    pub cwd: &'a Path,
    /// The user's home folder, for which `~` stands.
    pub user_home: Option<&'a Path>,
    /// Whether a person sits at a terminal. See [`Context::can_ask`].
    pub has_terminal: bool,
    pub settings: &'a Settings,
    /// Lines that fit on the prompt's terminal; `None`: print everything.
    pub lines: Option<usize>,
}

impl Context<'_> {
    /// The album to act on: the one named by `--album`, or else that of the prompt. `None`: the current one.
    pub fn album(&self) -> Option<String> {
        self.album_flag().or_else(|| self.flags.prompt_album.clone())
    }

    /// Only the album named by `--album`. This is for commands that without it do not act on the current album, but on all, say.
    pub fn album_flag(&self) -> Option<String> {
        self.flags.album.clone()
    }

    /// Lines that a long list may show at once; `None`: print everything.
    pub fn lines_per_page(&self) -> Option<usize> {
        self.lines.filter(|_| !self.flags.json)
    }

    /// Finds out where the password of `user` comes from. `line` is the command without the user's name, for the hint.
    /// Errors: `auth` if no source was named and nobody can be asked.
    pub fn password_source(&self, line: &str, user: &str) -> Result<PasswordSource> {
        self.find_password_source().ok_or_else(|| {
            Failure::new(
                Code::Auth,
                format!("the password of {user} is needed, and nobody can be asked for it here"),
                format!("put it into a file that only you can read: {line} {user} --password-file FILE"),
            )
        })
    }

    /// As `password_source`, for the account on this machine. `line` is the whole command.
    pub fn own_password_source(&self, line: &str) -> Result<PasswordSource> {
        self.generated_password().or_else(|| self.find_password_source()).ok_or_else(|| {
            Failure::new(
                Code::Auth,
                "your password is needed, and nobody can be asked for it here",
                format!("put it into a file that only you can read: {line} --password-file FILE"),
            )
        })
    }

    /// The file in which the home keeps a password that was generated for its account, unless a flag names another source. Nobody
    /// knows such a password, so nobody is asked for it.
    #[doc(hidden)]
    pub fn generated_password(&self) -> Option<PasswordSource> {
        if self.flags.password_file.is_some() || self.flags.password_stdin {
            return None;
        }

        let home = &self.settings.home.value;
        let file = home.join(node::household::FIRST_PASSWORD);
        let password = std::fs::read_to_string(&file).ok()?;

        // The file may be left from a registration that failed, and the account may have got a typed password since.
        let account = node::account::Account::read_confirmed(home)?;
        account.is_password(&password).then_some(PasswordSource::File(file))
    }

    /// Where the password of a published link comes from, if it gets one. It is never the account's.
    pub(crate) fn link_password_source(&self, is_wanted: bool) -> Result<Option<PasswordSource>> {
        match self.find_password_source() {
            Some(named) if named != PasswordSource::Terminal && !self.flags.password_is_inherited => {
                Ok(Some(named))
            }
            _ if !is_wanted || self.can_ask() => Ok(is_wanted.then_some(PasswordSource::Terminal)),
            _ => {
                let why = "the link needs its password, and nobody can be asked for it here";
                Err(Failure::new(Code::Auth, why, "put it into a file, and add --password-file FILE"))
            }
        }
    }

    fn find_password_source(&self) -> Option<PasswordSource> {
        if let Some(file) = &self.flags.password_file {
            return Some(PasswordSource::File(crate::paths::make_absolute(file, self)));
        }
        if self.flags.password_stdin {
            return Some(PasswordSource::Stdin);
        }
        self.can_ask().then_some(PasswordSource::Terminal)
    }

    /// Whether a person can be asked questions: there is one, and `--no-input` does not forbid it.
    pub fn can_ask(&self) -> bool {
        self.has_terminal && !self.flags.no_input
    }
}
