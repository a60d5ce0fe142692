//! Makes the commands that a reply or a hint offers act on the album and the home that it spoke of.
//!
//! Messages name commands plainly, as in `/undo takes it back`. Typed like that, they act on the current album of the usual home.
//! So if the line had `--album old`, the message is printed as `/undo --album old takes it back`, and likewise with `--home`.
//!
//! A process carries out one typed line at a time. Its door says here what that line has named, and [`Ui`](super::Ui) reads it.

use std::path::Path;

use messages::Elsewhere;
use parking_lot::{Mutex, MutexGuard};
use terminal::as_argument;

use crate::api::Reply;
use crate::cli::names::{CommandName, commands_in};
use crate::cli::properties::album_in_hints;
use commands_core::arguments::offered_line::flag_with_value;
use commands_core::command::AlbumInHints;
use commands_core::command::DoorTask;

/// What offered commands have to name.
#[derive(Debug, Clone, Default)]
pub struct Scope {
    pub album: Option<String>,
    pub home: Option<String>,
}

static OF_LINE: Mutex<Scope> = Mutex::new(Scope { album: None, home: None });

fn of_line() -> MutexGuard<'static, Scope> {
    OF_LINE.lock()
}

/// Notes the `--home` of the process.
pub fn set_home(home: Option<&Path>) {
    of_line().home = home.map(|path| path.display().to_string());
}

/// Notes the album that the present line names; `None` if it acts where the next line will act too.
pub fn set_album(label: Option<String>) {
    of_line().album = label;
}

/// Notes an album that is named by an argument, as in `/deleteAlbum old`. `usual` is the one that a line gets if it names none.
pub fn note_album_argument(task: &DoorTask, usual: Option<&str>) {
    let DoorTask::Ask(request) = task else { return };

    if request.takes_album_as_argument() && request.album() != usual {
        set_album(request.album().map(str::to_owned));
    }
}

/// After a command has renamed the album, the name that was typed no longer finds it.
pub(super) fn follow_renaming(reply: &Reply) {
    if let (Some(label), Some(name)) = (&mut of_line().album, reply.as_show().new_album_name()) {
        name.clone_into(label);
    }
}

impl Scope {
    /// That of the line which is being carried out.
    pub fn of_line() -> Self {
        of_line().clone()
    }

    /// Adds the flags to each command in a text, which has the prompt's spelling. They follow the command's name, because nothing
    /// marks where its arguments end and the sentence goes on.
    pub fn apply(&self, text: &str) -> String {
        if self.album.is_none() && self.home.is_none() {
            return text.to_owned();
        }

        let mut out = String::new();
        let mut copied = 0;
        let mut commands = commands_in(text).peekable();

        while let Some(CommandName { name, span }) = commands.next() {
            let next_start = commands.peek().map_or(text.len(), |next| next.span.start);
            let clause = text[span.end..next_start].split([';', '\n']).next().unwrap_or_default();
            let is_for_user = !Elsewhere::is_marked(&text[..span.start]);

            out.push_str(&text[copied..span.end]);
            copied = span.end;

            if let Some(home) = self.home.as_ref().filter(|_| is_for_user && name != "help") {
                out.push_str(&format!(" {}", flag_with_value("home", home)));
            }
            if let Some(album) = self.album.as_ref().filter(|album| lacks_album(&name, clause, album)) {
                out.push_str(&format!(" {}", flag_with_value("album", album)));
            }
        }

        self.with_home_in_shell_lines(out + &text[copied..])
    }

    /// Lines that work only in the shell have no spelling with a slash, so they are recognised by their beginning.
    fn with_home_in_shell_lines(&self, mut text: String) -> String {
        let Some(home) = &self.home else { return text };

        for beginning in ["service ", "--central embedded "] {
            let with_home = format!("calotype {} {beginning}", flag_with_value("home", home));
            text = text.replace(&format!("calotype {beginning}"), &with_home);
        }
        text
    }
}

/// Whether a command needs `--album`. `clause` is the text after its name.
fn lacks_album(command: &str, clause: &str, album: &str) -> bool {
    let has_flag = clause.contains(" --album") || clause.contains(" --all-albums");

    match album_in_hints(command) {
        AlbumInHints::Flag => !has_flag,
        AlbumInHints::FlagOrArgument => !has_flag && clause.trim() != as_argument(album),
        AlbumInHints::Never => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn in_album(album: &str, text: &str) -> String {
        Scope { album: Some(album.into()), home: None }.apply(text)
    }

    #[test]
    fn each_command_that_acts_on_an_album_names_it() {
        assert_eq!(in_album("old", "/list, /undo"), "/list, /undo --album old");
        assert_eq!(in_album("a b", "/restore -- -a.jpg"), "/restore --album 'a b' -- -a.jpg");
        assert_eq!(in_album("-x", "(/held lists them)"), "(/held --album=-x lists them)");
        assert_eq!(in_album("old", "/log --album new, /undo"), "/log --album new, /undo --album old");
        assert_eq!(in_album("old", "/undo, /log --album new"), "/undo --album old, /log --album new");
        assert_eq!(in_album("frees", "/quitAlbum frees it"), "/quitAlbum --album frees frees it");
    }

    #[test]
    fn a_phone_is_not_sent_to_the_album_that_happened_to_be_named() {
        assert_eq!(in_album("trip", "/connect phone connects it again"), "/connect phone connects it again");
    }

    #[test]
    fn paths_and_named_albums_stay() {
        for text in ["/trash/a.jpg and a/undo", "/quitAlbum old", "/vaults --all-albums", "/enterAlbum new"] {
            assert_eq!(in_album("old", text), text);
        }
    }

    #[test]
    fn only_the_users_own_commands_name_the_home() {
        let scope = Scope { album: None, home: Some("my home".into()) };

        assert_eq!(scope.apply("/list"), "/list --home 'my home'");
        assert_eq!(scope.apply("calotype service restart"), "calotype --home 'my home' service restart");
        assert_eq!(scope.apply("bob enters it with /enterAlbum trip"), "bob enters it with /enterAlbum trip");
    }
}
