//! Where a command was typed, and where its passwords come from. Each command's method `into_task` gets a [`Context`].

use std::path::{Path, PathBuf};

use messages::{Code, Failure};
use node::ids::AlbumLabel;

use super::flags::GlobalFlags;
use crate::command::{DoorTask, Result};
use crate::printing::terminal_size::{can_fill_screen, is_for_person};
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

/// What the code that builds a request knows of the place where a command was typed.
///
/// A line means the same at every door. So the fields that tell the doors apart are private: a command cannot see whether a person
/// is there, nor `--json` or `--yes`. It can only learn where a secret is read from, or have its line refused.
#[derive(Debug, Clone, Copy)]
pub struct Context<'a> {
    /// Folder that relative paths start at.
    pub cwd: &'a Path,
    /// The user's home folder, for which `~` stands.
    pub user_home: Option<&'a Path>,
    pub settings: &'a Settings,
    /// The words of the line, before everyday words were turned into a recipe.
    pub typed_words: &'a [String],
    flags: &'a GlobalFlags,
    /// Whether a person sits at a terminal.
    has_terminal: bool,
    /// Lines that fit on the prompt's terminal; `None`: print everything.
    lines: Option<usize>,
}

/// Where a list is shown (`Command::lay_out`).
#[derive(Debug, Clone, Copy)]
pub struct Layout {
    pub is_json: bool,
    /// Whether it goes to a terminal, as text.
    pub is_for_person: bool,
    /// `None`: print everything.
    pub lines_per_page: Option<usize>,
}

/// What the doors call.
impl<'a> Context<'a> {
    /// For a line without a terminal.
    pub fn new(
        flags: &'a GlobalFlags,
        settings: &'a Settings,
        cwd: &'a Path,
        user_home: Option<&'a Path>,
    ) -> Self {
        Context { cwd, user_home, settings, typed_words: &[], flags, has_terminal: false, lines: None }
    }

    pub fn with_terminal(self, has_terminal: bool) -> Self {
        Context { has_terminal, ..self }
    }

    pub fn with_pages(self, lines: Option<usize>) -> Self {
        Context { lines, ..self }
    }

    pub fn with_words(self, typed_words: &'a [String]) -> Self {
        Context { typed_words, ..self }
    }

    /// Fits a task to this door, if it only looks.
    pub fn lay_out(&self, task: &mut DoorTask) {
        let (request, is_json) = match task {
            DoorTask::Ask(request) if request.only_looks() => (request, self.flags.json),
            DoorTask::Repeat { request, json, .. } => (request, *json || self.flags.json),
            _ => return,
        };

        // A list in JSON names every entry.
        if is_json && let Some(select) = request.selection() {
            select.twins = false;
        }

        let lines_per_page = self.lines.filter(|_| !is_json);
        request.lay_out(Layout { is_json, is_for_person: !is_json && is_for_person(), lines_per_page });
    }

    /// Builds the task of a command that stands within another one's line, and may have an `--album` of its own.
    pub fn for_inner_line<T>(&self, album: Option<AlbumLabel>, build: impl FnOnce(&Context<'_>) -> T) -> T {
        let flags = GlobalFlags { album: album.or_else(|| self.album_flag()), ..self.flags.clone() };
        build(&Context { flags: &flags, ..*self })
    }
}

impl Context<'_> {
    /// The album to act on: the one named by `--album`, or else that of the prompt. `None`: the current one.
    pub fn album(&self) -> Option<AlbumLabel> {
        self.album_flag().or_else(|| self.flags.prompt_album.clone())
    }

    /// Only the album named by `--album`. This is for commands that without it do not act on the current album, but on all, say.
    pub fn album_flag(&self) -> Option<AlbumLabel> {
        self.flags.album.clone()
    }

    /// Whether this very line has `--album`, and not only its prompt or script.
    pub fn line_names_album(&self) -> bool {
        self.flags.album.is_some() && !self.flags.album_is_inherited
    }

    /// The album that the prompt is in, whatever `--album` says.
    pub fn prompt_album(&self) -> Option<AlbumLabel> {
        self.flags.prompt_album.clone()
    }

    /// Fails with `refusal` unless a person can type something.
    pub fn require_person(&self, refusal: impl FnOnce() -> Failure) -> Result<()> {
        if self.can_ask() { Ok(()) } else { Err(refusal()) }
    }

    /// Fails with `refusal` unless a person is there, and the whole terminal can be drawn on.
    pub fn require_screen(&self, refusal: impl FnOnce() -> Failure) -> Result<()> {
        if !self.flags.json && can_fill_screen() { self.require_person(refusal) } else { Err(refusal()) }
    }

    /// Where the recovery words come from if no file has them. Errors: `usage` if standard input has the password.
    pub fn words_source(&self) -> Result<RecoveryWordsSource> {
        if self.can_ask() {
            return Ok(RecoveryWordsSource::Terminal);
        }
        if self.flags.password_stdin {
            let message = "standard input cannot be both the words and the password";
            return Err(Failure::new(Code::Usage, message, "give the words with --words-file FILE"));
        }
        Ok(RecoveryWordsSource::Stdin)
    }

    /// Where a password comes from that `--password-file` does not have; `None` if nobody can be asked for it.
    pub fn typed_password_source(&self) -> Option<PasswordSource> {
        if self.flags.password_stdin {
            return Some(PasswordSource::Stdin);
        }
        self.can_ask().then_some(PasswordSource::Terminal)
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
        self.typed_password_source()
    }

    /// Whether a person can be asked questions: there is one, and `--no-input` does not forbid it.
    fn can_ask(&self) -> bool {
        self.has_terminal && !self.flags.no_input
    }
}
