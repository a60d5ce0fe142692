//! The first half of Tab completion at the prompt: finds out which word the cursor is in, and what is expected there.
//! `candidates.rs` then lists what fits.
//!
//! ```text
//! /rateImage --album trip sun▮     the word is "sun", and the name of an image is expected
//! /rateImage --album tr▮           the word is "tr", and the name of an album is expected
//! ```
//!
//! [`current_word`] splits the line into words, and looks the command up in the same clap definition that parses it later. It only
//! looks at the text of the line, so it can be tested without a terminal.

use super::split_line::split_words;
use cli::api::NameKind;
use cli::names;

/// What is expected at the cursor.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Expected {
    Command,
    /// A command's name after `/help`.
    Topic,
    Flag,
    OneOf(Vec<String>),
    /// The name of an image, an album or a member.
    Name(NameKind),
    /// A chain of filters: `sepia+blur:2`.
    Recipe,
    Path,
    Nothing,
}

/// The word at the cursor, and what is known about it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct CurrentWord {
    /// Where the word starts in the line, including its quote.
    pub start: usize,
    /// The part of the word that is typed already, without quotes.
    pub typed: String,
    /// The quote in which the word stands, if it is not closed yet.
    pub quote: Option<char>,
    /// The name of the command in kebab-case. Empty while the name itself is being typed. After `/watch 2s`, it is `watch` until
    /// the name of the repeated command is complete.
    pub command: String,
    /// How many complete arguments stand before the word. Flags and their values do not count.
    pub arguments_before: usize,
    /// The album that the line names with `--album`.
    pub album: Option<String>,
    pub expected: Expected,
}

/// Reads the line up to the cursor, which is at the byte `pos`. Returns `None` if the line has no leading `/`, and so is chat.
pub(crate) fn current_word(line: &str, pos: usize) -> Option<CurrentWord> {
    let line = line.get(..pos)?;
    let slash = line.len() - line.trim_start().len();
    if !line[slash..].starts_with('/') {
        return None;
    }
    let split = split_words(platform::names::Style::HERE, line, slash);
    let mut current_word = CurrentWord {
        start: split.last_start,
        typed: split.last_word,
        quote: split.open_quote,
        command: String::new(),
        arguments_before: 0,
        album: None,
        expected: Expected::Command,
    };
    find_expected(&split.complete_words, &mut current_word);
    Some(current_word)
}

/// Finds out from the complete words of the line what is expected next. The first is the command's name.
fn find_expected(words: &[String], current_word: &mut CurrentWord) {
    let Some((command, arguments)) = words.split_first() else {
        // The command's name itself is being typed.
        current_word.typed = current_word.typed.trim_start_matches('/').to_owned();
        return;
    };
    let name = names::in_known_case(command.trim_start_matches('/'), names::Spelling::Slash);
    current_word.command = names::to_kebab_case(name);
    current_word.expected = Expected::Nothing;
    let Some(definition) = cli::prompt_command(&current_word.command) else { return };
    // It may have been typed as an alias.
    definition.get_name().clone_into(&mut current_word.command);
    // `/watch 2s /status`: after the time comes another command line.
    if current_word.command == "watch"
        && let [_, inner @ ..] = arguments
    {
        if inner.is_empty() && !current_word.typed.starts_with('/') {
            return;
        }
        current_word.expected = Expected::Command;
        return find_expected(inner, current_word);
    }
    let typed_arguments = read_arguments(definition, arguments);
    current_word.album = typed_arguments.album;
    // `filter --all` and `filter --tag best` need no image name, so the recipe is expected at once.
    let skips_image =
        current_word.command == "filter" && arguments.iter().any(|word| cli::api::is_selecting_flag(word));
    current_word.arguments_before = typed_arguments.positional_count + usize::from(skips_image);
    current_word.expected = if let Some(flag) = typed_arguments.open_flag {
        expected_value(flag)
    } else if typed_arguments.flags_ended || !is_flag(&current_word.typed) {
        expected_argument(definition, current_word.arguments_before)
    } else if let Some((name, value)) = current_word.typed.split_once('=')
        && is_flag(name)
    {
        // `--album=tr`: only the part after the `=` is completed.
        let flag = find_flag(definition, name);
        current_word.start += name.len() + 1;
        current_word.typed = value.to_owned();
        flag.map_or(Expected::Nothing, expected_value)
    } else {
        Expected::Flag
    };
}

/// What the complete words after a command's name say.
#[derive(Default)]
struct TypedArguments<'a> {
    /// How many of them are neither a flag nor a flag's value.
    positional_count: usize,
    /// The value of `--album`.
    album: Option<String>,
    /// The last word, if it is a flag whose value is still to come.
    open_flag: Option<&'a clap::Arg>,
    /// Whether `--` is among them. After it there are no more flags.
    flags_ended: bool,
}

fn read_arguments<'a>(command: &'a clap::Command, words: &[String]) -> TypedArguments<'a> {
    let mut arguments = TypedArguments::default();
    for word in words {
        if let Some(flag) = arguments.open_flag.take() {
            if flag.get_id() == "album" {
                arguments.album = Some(word.clone());
            }
        } else if arguments.flags_ended || !is_flag(word) {
            arguments.positional_count += 1;
        } else if word == "--" {
            arguments.flags_ended = true;
        } else if let Some((name, value)) = word.split_once('=') {
            if find_flag(command, name).is_some_and(|flag| flag.get_id() == "album") {
                arguments.album = Some(value.to_owned());
            }
        } else {
            arguments.open_flag = find_flag(command, word);
        }
    }
    arguments
}

/// Whether a word begins like a flag. A lone `-` and negative numbers do not.
fn is_flag(word: &str) -> bool {
    let mut chars = word.chars();
    chars.next() == Some('-') && chars.next().is_some_and(|c| !c.is_ascii_digit())
}

/// Finds the flag with this name, if it takes a value.
fn find_flag<'a>(command: &'a clap::Command, word: &str) -> Option<&'a clap::Arg> {
    let fits = |arg: &&clap::Arg| match word.strip_prefix("--") {
        Some(long) => arg.get_long() == Some(long),
        None => word.chars().nth(1) == arg.get_short() && arg.get_short().is_some(),
    };
    let flag = command.get_arguments().find(fits)?;
    flag.get_action().takes_values().then_some(flag)
}

/// What the `n`-th argument of a command is.
fn expected_argument(command: &clap::Command, n: usize) -> Expected {
    // The last argument may be a list, which takes all further ones.
    let is_list = |arg: &&clap::Arg| arg.get_num_args().is_some_and(|count| count.max_values() > 1);
    let last_list = || command.get_positionals().last().filter(is_list);
    let Some(arg) = command.get_positionals().nth(n).or_else(last_list) else {
        return Expected::Nothing;
    };
    match (command.get_name(), value_name(arg)) {
        ("help", _) => Expected::Topic,
        // These are new names, or people who are no members yet. Nothing can be listed for them.
        ("create-album" | "rename-album" | "register" | "login" | "add-user" | "say", _) => Expected::Nothing,
        // `Gone` are the images that were removed.
        ("restore", _) => Expected::Name(NameKind::Gone),
        ("save", _) if n > 0 => Expected::Path,
        ("filter", _) if n > 0 => Expected::Recipe,
        (_, "NAME") => Expected::Name(NameKind::Image),
        (_, "RECIPE") => Expected::Recipe,
        _ => expected_value(arg),
    }
}

/// What the value of a flag or argument is. This follows from its possible values, or from the name of the value in the help.
fn expected_value(arg: &clap::Arg) -> Expected {
    let words: Vec<String> =
        arg.get_possible_values().iter().map(|word| word.get_name().to_owned()).collect();
    if !words.is_empty() {
        return Expected::OneOf(words);
    }
    match value_name(arg) {
        "ALBUM" => Expected::Name(NameKind::Album),
        "USER" | "PEER" | "MEMBER" | "WHO" => Expected::Name(NameKind::Member),
        "PLACE" => Expected::Name(NameKind::Place),
        "TAG" => Expected::Name(NameKind::Tag),
        "PERSON" => Expected::Name(NameKind::Person),
        "IMAGE" => Expected::Name(NameKind::Image),
        "FILE" | "DIR" | "PATH" => Expected::Path,
        _ => Expected::Nothing,
    }
}

/// The name of an argument's value in the help: `FILE`.
fn value_name(arg: &clap::Arg) -> &str {
    arg.get_value_names().and_then(|names| names.first()).map_or("", |name| name.as_str())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_line_says_what_is_wanted() {
        let check = |line: &str, expected: Option<Expected>, start: usize, typed: &str| {
            let current_word = current_word(line, line.len());
            assert_eq!(current_word.as_ref().map(|s| s.expected.clone()), expected, "{line}");
            if let Some(current_word) = current_word {
                assert_eq!((current_word.start, current_word.typed.as_str()), (start, typed), "{line}");
            }
        };
        let [image, album, member] =
            [NameKind::Image, NameKind::Album, NameKind::Member].map(|kind| Some(Expected::Name(kind)));
        check("", None, 0, "");
        check("hello /list", None, 0, "");
        check("/", Some(Expected::Command), 0, "");
        check("/get", Some(Expected::Command), 0, "get");
        check("/rateImage ", image.clone(), 11, "");
        check("/rate sun", image.clone(), 6, "sun");
        check("/add ~/b", Some(Expected::Path), 5, "~/b");
        check("/rate-image sun", image.clone(), 12, "sun");
        check("/rateImage 'a b", image.clone(), 11, "a b");
        // On Windows a backslash separates folders, and escapes nothing.
        let (start, typed) = if cfg!(windows) { (14, "b") } else { (11, "a b") };
        check("/rateImage a\\ b", image.clone(), start, typed);
        check("/rateImage a.jpg ", image.clone(), 17, "");
        check("/filter a.jpg gray", Some(Expected::Recipe), 14, "gray");
        check("/filter --all gray", Some(Expected::Recipe), 14, "gray");
        check("/enterAlbum t", album.clone(), 12, "t");
        check("/list --album t", album.clone(), 14, "t");
        check("/removeUser b", member.clone(), 12, "b");
        check("/why sun", image.clone(), 5, "sun");
        check("/restore a.jpg b", Some(Expected::Name(NameKind::Gone)), 15, "b");
        check("/log --by b", member.clone(), 10, "b");
        check("/log --image a", image.clone(), 13, "a");
        check("/addImage a.jpg ~/b", Some(Expected::Path), 16, "~/b");
        check("/save a.jpg /t", Some(Expected::Path), 12, "/t");
        check("/list --js", Some(Expected::Flag), 6, "--js");
        check("/help fil", Some(Expected::Topic), 6, "fil");
        // Flags and their values do not count as arguments.
        check("/rateImage --album trip su", image.clone(), 24, "su");
        check("/rateImage -a trip -y su", image.clone(), 22, "su");
        check("/rateImage --album=tr", album.clone(), 19, "tr");
        check("/rateImage -a tr", album.clone(), 14, "tr");
        check("/rateImage sun.jpg -", image.clone(), 19, "-");
        check("/rateImage sun.jpg -y", Some(Expected::Flag), 19, "-y");
        check("/login bob --password-file ~/p", Some(Expected::Path), 27, "~/p");
        check("/say -- --x", Some(Expected::Nothing), 8, "--x");
        check("/createAlbum t", Some(Expected::Nothing), 13, "t");
        check("/renameAlbum t", Some(Expected::Nothing), 13, "t");
        check("/quitAlbum t", album.clone(), 11, "t");
        check("/setCover s", image.clone(), 10, "s");
        check("/moveImage a.jpg --to t", album.clone(), 22, "t");
        check("/addUser t", Some(Expected::Nothing), 9, "t");
        check("/nonsense t", Some(Expected::Nothing), 10, "t");
        check("/watch ", Some(Expected::Nothing), 7, "");
        check("/watch 2s /st", Some(Expected::Command), 10, "st");
        check("/watch 2s /chat --album t", album.clone(), 24, "t");
        for line in ["/rateImage --album trip su", "/rateImage --album=trip su"] {
            let in_trip = current_word(line, 26).unwrap();
            assert_eq!((in_trip.arguments_before, in_trip.album.as_deref()), (0, Some("trip")), "{line}");
        }
    }
}
