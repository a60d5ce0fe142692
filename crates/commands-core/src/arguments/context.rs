//! Where a command was typed, and where its passwords come from. Each command's method `into_task` gets a [`Context`].

use std::path::{Path, PathBuf};

use messages::{Code, Failure};

use super::flags::GlobalFlags;
use crate::command::Result;
use crate::settings::Settings;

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

/// Where a password comes from; never from a flag's value or the environment.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PasswordSource {
    Terminal,
    /// The first line of standard input.
    Stdin,
    File(PathBuf),
}

/// What is known about the place where a command was typed: its flags, and the door that it came through.
#[derive(Debug, Clone, Copy)]
pub struct Context<'a> {
    pub flags: &'a GlobalFlags,
    /// Folder that relative paths start at.
    pub cwd: &'a Path,
    /// The user's home folder, for which `~` stands.
    pub user_home: Option<&'a Path>,
    /// Whether a person sits at a terminal. See [`Context::can_ask`].
    pub has_terminal: bool,
    pub settings: &'a Settings,
    /// Lines that fit on the prompt's terminal; `None`: print everything.
    pub lines: Option<usize>,
    /// The words of the line, if a person has typed it at the prompt.
    pub words_at_prompt: Option<&'a [String]>,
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
            .caused_by(messages::Cause::PasswordNeeded)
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
            .caused_by(messages::Cause::PasswordNeeded)
        })
    }

    /// The file in which the home keeps a password that was generated for its account, unless a flag names another source. Nobody
    /// knows such a password, so nobody is asked for it.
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
    pub fn link_password_source(&self, is_wanted: bool) -> Result<Option<PasswordSource>> {
        match self.find_password_source() {
            Some(named) if named != PasswordSource::Terminal && !self.flags.password_is_inherited => {
                Ok(Some(named))
            }
            _ if !is_wanted || self.can_ask() => Ok(is_wanted.then_some(PasswordSource::Terminal)),
            _ => {
                let why = "the link needs its password, and nobody can be asked for it here";
                let hint = "put it into a file, and add --password-file FILE";
                Err(Failure::new(Code::Auth, why, hint).caused_by(messages::Cause::PasswordNeeded))
            }
        }
    }

    fn find_password_source(&self) -> Option<PasswordSource> {
        if let Some(file) = &self.flags.password_file {
            return Some(PasswordSource::File(crate::arguments::paths::make_absolute(file, self)));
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
