//! Spells the commands that a text offers, as they have to be typed. Their writer has [marked](messages::marks) them.
//!
//! In the shell, `/addImage` becomes `calotype add-image`. And typed as it is written, `/undo` would act on the current album of the
//! usual home. So if the line had `--album old`, the offer becomes `/undo --album old`, and likewise with `--home`.

use std::ops::Range;
use std::path::Path;
use std::sync::Arc;

use messages::ELSEWHERE;
use messages::marks::without_marks;
use node::ids::AlbumLabel;
use parking_lot::Mutex;
use terminal::as_argument;

use crate::api::Reply;
use crate::cli::names::{Spelling, to_kebab_case};
use crate::cli::properties::album_in_hints;
use commands_core::arguments::offered_line::flag_with_value;
use commands_core::command::AlbumInHints;
use commands_core::command::DoorTask;

/// What offered commands have to name.
#[derive(Debug, Clone, Default)]
pub struct Scope {
    pub album: Option<AlbumLabel>,
    pub home: Option<String>,
}

/// The scope of the line that is being carried out. A door carries out one line at a time, and learns its album bit by bit. So all
/// clones of its [`Ui`](super::Ui) share one of these.
#[derive(Debug, Clone, Default)]
pub struct LineScope(Arc<Mutex<Scope>>);

impl LineScope {
    /// `home` is the value of `--home`.
    pub fn new(album: Option<AlbumLabel>, home: Option<&Path>) -> Self {
        let home = home.map(|path| path.display().to_string());
        LineScope(Arc::new(Mutex::new(Scope { album, home })))
    }

    /// For a line of the shell that the parser has refused, so that its flags are known only as words.
    pub fn of_words(words: &[String]) -> Self {
        let flags = words.split(|word| word == "--").next().unwrap_or_default();
        let value_of = |flag: &str| {
            let apart = flags.windows(2).find(|pair| pair[0] == flag).map(|pair| pair[1].as_str());
            let joined = || flags.iter().find_map(|word| word.strip_prefix(flag)?.strip_prefix('='));
            apart.or_else(joined)
        };

        let album = value_of("--album").or_else(|| value_of("-a"));
        Self::new(album.map(AlbumLabel::from), value_of("--home").map(Path::new))
    }

    pub fn get(&self) -> Scope {
        self.0.lock().clone()
    }

    /// Notes the album that the present line names; `None` if it acts where the next line will act too.
    pub fn set_album(&self, label: Option<AlbumLabel>) {
        self.0.lock().album = label;
    }

    /// Notes an album that is named by an argument, as in `/deleteAlbum old`. `usual` is the one that a line gets if it names none.
    pub fn note_album_argument(&self, task: &DoorTask, usual: Option<&str>) {
        let DoorTask::Ask(request) = task else { return };

        if request.takes_album_as_argument() && request.changed_album() != usual {
            self.set_album(request.changed_album().map(AlbumLabel::from));
        }
    }

    /// After a command has renamed the album, the name that was typed no longer finds it.
    pub(super) fn follow_renaming(&self, reply: &Reply) {
        if let (Some(label), Some(name)) = (&mut self.0.lock().album, reply.as_show().new_album_name()) {
            *label = name.into();
        }
    }
}

/// A marked command in a text.
pub(super) struct Offer {
    /// In kebab-case.
    pub name: String,
    /// Where its mark, its slash and its name stand.
    pub span: Range<usize>,
}

/// The marked commands of the prompt. `/quit` is left as it is, since the shell does not have it.
pub(super) fn offers_in(text: &str) -> impl Iterator<Item = Offer> {
    let offers = text.match_indices("\0/").map(|(start, mark)| {
        let rest = &text[start + mark.len()..];
        let word = rest.split(|c: char| !c.is_ascii_alphanumeric()).next().unwrap_or_default();

        Offer { name: to_kebab_case(word), span: start..start + mark.len() + word.len() }
    });
    offers.filter(|offer| offer.name != "quit")
}

impl Scope {
    /// The text without marks, and with each marked command as it has to be typed. Flags follow the command's name, because nothing
    /// marks where its arguments end and the sentence goes on.
    pub fn spell(&self, text: &str, spelling: Spelling) -> String {
        let home_flag =
            self.home.as_ref().map(|home| format!(" {}", flag_with_value("home", home))).unwrap_or_default();

        // The lines that only the shell has.
        let text = &text.replace("\0calotype", &format!("calotype{home_flag}"));

        let mut out = String::new();
        let mut copied = 0;
        let mut offers = offers_in(text).peekable();

        while let Some(Offer { name, span }) = offers.next() {
            out.push_str(&text[copied..span.start]);
            copied = span.end;

            match spelling {
                Spelling::Slash => out.push_str(&text[span.clone()]),
                Spelling::Shell => out.push_str(&format!("calotype {name}")),
            }

            let is_typed_here = !text[..span.start].ends_with(ELSEWHERE);
            if is_typed_here && name != "help" {
                out.push_str(&home_flag);
            }

            let next_start = offers.peek().map_or(text.len(), |next| next.span.start);
            let clause = text[span.end..next_start].split([';', '\n']).next().unwrap_or_default();
            if let Some(album) = self.album.as_ref().filter(|album| lacks_album(&name, clause, album)) {
                out.push_str(&format!(" {}", flag_with_value("album", album)));
            }
        }
        out.push_str(&text[copied..]);

        without_marks(&out)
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
        Scope { album: Some(album.into()), home: None }.spell(text, Spelling::Slash)
    }

    #[test]
    fn only_marked_commands_take_the_spelling_of_the_door() {
        let text = "try \0/getImages in /storage, or Bob's '\0/list'. \0/quit ends";
        let spell = |spelling| Scope::default().spell(text, spelling);

        assert_eq!(
            spell(Spelling::Shell),
            "try calotype get-images in /storage, or Bob's 'calotype list'. /quit ends"
        );
        assert_eq!(spell(Spelling::Slash), "try /getImages in /storage, or Bob's '/list'. /quit ends");
    }

    #[test]
    fn each_command_that_acts_on_an_album_names_it() {
        assert_eq!(in_album("old", "\0/list, \0/undo"), "/list, /undo --album old");
        assert_eq!(in_album("a b", "\0/restore -- -a.jpg"), "/restore --album 'a b' -- -a.jpg");
        assert_eq!(in_album("-x", "(\0/held lists them)"), "(/held --album=-x lists them)");
        assert_eq!(in_album("old", "\0/log --album new, \0/undo"), "/log --album new, /undo --album old");
        assert_eq!(in_album("old", "\0/undo, \0/log --album new"), "/undo --album old, /log --album new");
        assert_eq!(in_album("frees", "\0/quitAlbum frees it"), "/quitAlbum --album frees frees it");
    }

    #[test]
    fn a_phone_is_not_sent_to_the_album_that_happened_to_be_named() {
        assert_eq!(
            in_album("trip", "\0/connect phone connects it again"),
            "/connect phone connects it again"
        );
    }

    #[test]
    fn unmarked_words_and_named_albums_stay() {
        for text in ["/trash and /undo", "\0/quitAlbum old", "\0/vaults --all-albums", "\0/enterAlbum new"] {
            assert_eq!(in_album("old", text), without_marks(text));
        }
    }

    #[test]
    fn only_the_users_own_commands_name_the_home() {
        let spell =
            |text: &str| Scope { album: None, home: Some("my home".into()) }.spell(text, Spelling::Shell);

        assert_eq!(spell("ask to type \0/list"), "ask to type calotype list --home 'my home'");
        assert_eq!(spell("\0calotype service restart"), "calotype --home 'my home' service restart");
        assert_eq!(spell("the calotype service runs"), "the calotype service runs");
        assert_eq!(spell(&format!("bob: {ELSEWHERE}\0/enterAlbum trip")), "bob: calotype enter-album trip");
    }
}
