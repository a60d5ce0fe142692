//! Turns clap's errors about wrong command lines into failures that say what to do.

use clap::error::{ContextKind, ContextValue, ErrorKind};

use super::plain_words::plain_words;
use super::suggest::Suggester;
use super::suggest::arguments::with_arguments;
use super::suggest::opposites::are_opposite_flags;
pub use super::suggest::sole_guess::{is_harmless_short_form, sole_guess};
use crate::api::{Cause, Code, Failure, Hint};
use crate::cli::names::{self, Spelling};
use crate::cli::parse::parser_for;
use commands_core::arguments::offered_line::offered_line;
use commands_core::arguments::spaced_names::file_extension;
use commands_core::selection::image_choice::looks_like_pattern;

/// As [`failure`], with a better hint where the whole line shows what was meant. `words` are those after the program's name.
pub fn failure_of_line(error: &clap::Error, words: &[String], spelling: Spelling) -> Failure {
    if let Some(failure) = super::password_in_line::failure(error, words, spelling) {
        return failure;
    }

    if let Some(failure) = commands_core::arguments::magick_options::failure(words, || parser_for(spelling)) {
        return failure;
    }

    let mut failure = failure(error, spelling);
    let parser = parser_for(spelling);

    match (error.kind(), &plain_words(words, parser)[..]) {
        (ErrorKind::InvalidSubcommand | ErrorKind::UnknownArgument, [first, second, rest @ ..])
            if !is_about_flag(error) =>
        {
            let suggester = Suggester::new(parser);
            let is_unknown = parser.find_subcommand(super::aliases::resolve(first)).is_none();

            // A command in two words, such as `new album` or `list members`. For the command that was typed, its usage says
            // more than its name.
            let commands = suggester.for_two_words(first, second);
            if let Some(commands) = commands.filter(|commands| commands.iter().all(|name| name != first)) {
                failure.hint = suggestion_hint(&with_arguments(commands, rest), spelling).text;
            } else if is_unknown && *first == "apply" {
                failure.hint.push_str("; \0/filter NAME RECIPE filters an image of the album");
            } else if is_unknown && failure.suggests_name() {
                let arguments = [std::slice::from_ref(second), rest].concat();
                failure.hint =
                    suggestion_hint(&with_arguments(suggester.for_word(first), &arguments), spelling).text;
            }
        }
        // `calotype -c LINE`, as shells have it.
        (ErrorKind::UnknownArgument, _) if words.first().is_some_and(|word| word == "-c") => {
            "a command needs no -c, as in `calotype list`; `echo /list | calotype` runs a line of the prompt"
                .clone_into(&mut failure.hint);
        }
        // `ls -l`
        (ErrorKind::UnknownArgument, ["ls", ..]) if is_about(error, "-l") => {
            "\0/getImages lists the images, and \0/getMetadata shows all their details"
                .clone_into(&mut failure.hint);
        }
        // clap would suggest `--reverse`.
        (ErrorKind::UnknownArgument, ["filter", ..]) if is_about(error, "--remove") => {
            return way_to_original(failure.message, words);
        }
        // Only `--per` needs that flag.
        (ErrorKind::MissingRequiredArgument, _) if lacks_only(error, "--limit <N>") => {
            "add --limit 1 to get one image of each group".clone_into(&mut failure.hint);
        }
        // Without the name of an image, people want to open the album.
        (ErrorKind::MissingRequiredArgument, ["open"]) => {
            failure.hint.push_str("; \0/gallery opens the album in a web browser");
        }
        // Without a code, they want a link to the album.
        (ErrorKind::MissingRequiredArgument, ["link"]) => {
            failure.hint.push_str("; \0/guestLink makes a link to the album");
        }
        _ => {}
    }
    failure
}

/// For `filter a.jpg --remove`. Only a line with one name and no other flag is corrected, so that it means the same photo.
fn way_to_original(message: String, words: &[String]) -> Failure {
    match words {
        [_, name, _] if !name.starts_with('-') && !looks_like_pattern(name) => {
            let line = offered_line("\0/setTop", &[name.as_str()], &[]);
            let hint = format!("to show the original again, type {line}");
            Failure::new(Code::Usage, message, hint).caused_by(Cause::Correction { line })
        }
        _ => Failure::new(Code::Usage, message, "\0/setTop NAME shows the original again"),
    }
}

fn lacks_only(error: &clap::Error, argument: &str) -> bool {
    matches!(error.get(ContextKind::InvalidArg), Some(ContextValue::Strings(missing)) if *missing == [argument])
}

fn is_about(error: &clap::Error, flag: &str) -> bool {
    matches!(error.get(ContextKind::InvalidArg), Some(ContextValue::String(typed)) if typed == flag)
}

pub(super) fn is_about_flag(error: &clap::Error) -> bool {
    matches!(error.get(ContextKind::InvalidArg), Some(ContextValue::String(word)) if word.starts_with('-'))
}

/// The failure for a command line that cannot be parsed. Whoever asks for help or the version gets a clap error too, but
/// no failure: see [`is_answer`].
pub fn failure(error: &clap::Error, spelling: Spelling) -> Failure {
    if error.kind() == ErrorKind::InvalidSubcommand {
        let typed = match error.get(ContextKind::InvalidSubcommand) {
            Some(ContextValue::String(text)) => text.clone(),
            _ => String::new(),
        };
        return match command_with_wrong_subcommand(error, spelling) {
            Some(command) => unknown_subcommand(command, &typed, spelling),
            None => unknown_command(&typed, spelling),
        };
    }
    if error.kind() == ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand {
        return Failure::new(Code::Usage, "this command needs more words", "add --help to see which");
    }
    if let Some(failure) = missing_arguments(error, spelling) {
        return failure;
    }

    // clap's text has the message in its first paragraph, which may have several lines, then lines that begin with
    // `tip:` or `Usage:`.
    let text = error.render().to_string();
    let first_paragraph = text.split("\n\n").next().unwrap_or_default();
    let message = first_paragraph.strip_prefix("error: ").unwrap_or(first_paragraph);
    let message: Vec<&str> = message.lines().map(str::trim).collect();

    // clap's usage line has the suggested flag too, so nothing of its advice is kept.
    if let Some(hint) = hint_without_opposite(error) {
        return Failure::new(Code::Usage, message.join(" "), hint);
    }

    let mut hints: Vec<String> = Vec::new();
    for line in text.lines().map(str::trim) {
        if let Some(tip) = line.strip_prefix("tip: ") {
            hints.push(tip.to_owned());
        } else if let Some(usage) = line.strip_prefix("Usage: ") {
            hints.push(format!("usage: {}", respell_usage(usage, spelling)));
        }
    }
    if hints.is_empty() {
        hints.push("the same command with --help explains it, with an example".to_owned());
    }
    let hint = Hint { text: hints.join("; "), cause: misspelt_flag(error) };
    Failure::new(Code::Usage, message.join(" ").trim_end_matches('.'), hint)
}

fn misspelt_flag(error: &clap::Error) -> Option<Cause> {
    let typed = error.get(ContextKind::InvalidArg)?.to_string();
    let meant = error.get(ContextKind::SuggestedArg)?.to_string();
    Some(Cause::Misspelt { typed, meant })
}

/// The failure for a line that lacks arguments, with a plain example from the command's help.
fn missing_arguments(error: &clap::Error, spelling: Spelling) -> Option<Failure> {
    if error.kind() != ErrorKind::MissingRequiredArgument {
        return None;
    }
    let ContextValue::Strings(missing) = error.get(ContextKind::InvalidArg)? else { return None };
    let missing = missing.join(" and ").replace(['<', '>', '.'], "").replace('|', " or ");

    let usage = words_of_usage(error);
    let command = parser_for(spelling).find_subcommand(usage.first()?)?;
    let subcommand = usage.get(1).filter(|_| command.has_subcommands());
    let is_for_subcommand =
        |example: &&str| subcommand.is_none_or(|name| example.split(' ').any(|word| word == name));

    // Most examples for the shell show off flags. One for the prompt is respelled by the door.
    let help = command.get_after_help()?.to_string();
    let examples = help.lines().skip(1).map(str::trim).filter(is_for_subcommand);
    let example = examples.min_by_key(|example| (!example.starts_with('/'), example.contains(" --")))?;

    // An apostrophe at the prompt is an ordinary character, but would begin a quote in the shell.
    let example = match spelling {
        Spelling::Shell if example.matches('\'').count() == 1 => example.replace('\'', "\\'"),
        _ => example.to_owned(),
    };
    Some(Failure::new(
        Code::Usage,
        format!("this command needs {missing}"),
        format!("for example \0{example}"),
    ))
}

/// Another hint, if clap suggests a flag that means the opposite of the one that was typed.
fn hint_without_opposite(error: &clap::Error) -> Option<&'static str> {
    let typed = error.get(ContextKind::InvalidArg)?.to_string();
    let suggested = error.get(ContextKind::SuggestedArg)?.to_string();

    if suggested.ends_with("rating") && are_opposite_flags(&typed, "--min-rating") {
        return Some(
            "--rating ..2 chooses the images with at most 2 stars, and --rating none those without any",
        );
    }
    are_opposite_flags(&typed, &suggested).then_some("the same command with --help lists its flags")
}

/// Whether clap's error is an answer: the help or the version was asked for.
pub fn is_answer(error: &clap::Error) -> bool {
    matches!(error.kind(), ErrorKind::DisplayHelp | ErrorKind::DisplayVersion)
}

/// The failure for an unknown command, with the one that was probably meant, or a note that only the shell has it.
pub fn unknown_command(typed: &str, spelling: Spelling) -> Failure {
    let name = names::to_kebab_case(typed.strip_prefix('/').unwrap_or(typed));
    let is_shell_command = parser_for(Spelling::Shell).find_subcommand(&name).is_some();
    if spelling == Spelling::Shell && is_shell_command && typed.starts_with('/') {
        return Failure::new(
            Code::Usage,
            "in the shell a command has no slash",
            format!("type calotype {name}"),
        );
    }

    let hint = if spelling == Spelling::Slash && is_shell_command {
        format!("it is a command of the shell: calotype {name} --help explains it").into()
    } else if let Some(hint) = hint_for_no_command(typed).filter(|_| spelling == Spelling::Shell) {
        hint.into()
    } else {
        suggestion_hint(&Suggester::new(parser_for(spelling)).for_word(typed), spelling)
    };

    let as_typed = match spelling {
        Spelling::Slash => format!("/{typed}"),
        Spelling::Shell => typed.to_owned(),
    };
    Failure::new(Code::Usage, format!("unknown command {}", as_typed.escape_debug()), hint)
}

/// For a word that other programs take as their only argument: a port, an address or a file.
fn hint_for_no_command(typed: &str) -> Option<String> {
    let is_port = |text: &str| text.parse::<u16>().is_ok();
    let quoted = terminal::as_argument(typed);

    if is_port(typed) {
        let hint = format!("a peer needs no port, but `calotype --listen 0.0.0.0:{typed}` chooses one");
        return Some(hint + "; `calotype --home DIR` starts a further peer");
    }
    if typed.rsplit_once(':').is_some_and(|(_, port)| is_port(port)) {
        return Some(format!("`calotype --central {quoted}` uses the central server at that address"));
    }

    match file_extension(typed)?.to_ascii_lowercase().as_str() {
        extension if album_import::IMAGE_ENDINGS.contains(&extension) => {
            Some(format!("`calotype add-image {quoted}` adds it to the album"))
        }
        _ => Some(format!("`calotype demo {quoted}` plays a story, and `calotype < {quoted}` runs a script")),
    }
}

fn suggestion_hint(commands: &[String], spelling: Spelling) -> Hint {
    if commands.is_empty() {
        return "\0/help lists the commands".into();
    }

    let commands: Vec<String> = commands.iter().map(|words| spell_command(words, spelling)).collect();
    let text = format!("did you mean {}? \0/help lists the commands", commands.join(" or "));
    Hint { text, cause: Some(Cause::SimilarName) }
}

/// The words of the usage line, from the command's name on. In clap's error only that line names the command.
fn words_of_usage(error: &clap::Error) -> Vec<String> {
    let text = error.render().to_string();
    let usage = text.lines().find_map(|line| line.trim().strip_prefix("Usage: ")).unwrap_or_default();
    usage.strip_prefix("calotype ").unwrap_or(usage).split_whitespace().map(str::to_owned).collect()
}

/// The command in which a word was wrong, as in `stage opne`.
fn command_with_wrong_subcommand(error: &clap::Error, spelling: Spelling) -> Option<&'static clap::Command> {
    let usage = words_of_usage(error);
    let command =
        crate::cli::parse::prompt_command(usage.first()?).filter(|command| command.has_subcommands())?;

    // `central` has more subcommands in the shell than at the prompt.
    crate::cli::parse::parser_for(spelling).find_subcommand(command.get_name())
}

fn unknown_subcommand(command: &clap::Command, typed: &str, spelling: Spelling) -> Failure {
    let names = command.get_subcommands().map(|subcommand| subcommand.get_name().to_owned());
    let names: Vec<String> = names.filter(|name| name != "help").collect();
    let command_name = spell_command(command.get_name(), spelling);
    let hint = match terminal::nearest(typed, &names) {
        Some(meant) => Hint {
            text: format!("did you mean {command_name} {meant}?"),
            cause: Some(Cause::Misspelt { typed: typed.to_owned(), meant: meant.to_owned() }),
        },
        None => format!("it takes {}", names.join(", ")).into(),
    };

    // The shell respells the commands of a hint, but not those of a message.
    let typed_name = match spelling {
        Spelling::Slash => command_name,
        Spelling::Shell => format!("calotype {}", command.get_name()),
    };
    Failure::new(Code::Usage, format!("{typed_name} does not know \"{}\"", typed.escape_debug()), hint)
}

/// The command with its mark, so that the door spells it, and adds the line's `--album` and `--home`. Arguments may follow the name.
fn spell_command(words: &str, spelling: Spelling) -> String {
    let (name, arguments) = words.split_at(words.find(' ').unwrap_or(words.len()));

    if spelling == Spelling::Shell && crate::registry::typed_command(name).is_none() {
        return format!("\0calotype {words}");
    }
    format!("\0/{}{arguments}", names::to_camel_case(name))
}

/// The arguments of a command, as in `NAME STARS`.
pub fn arguments(command: &clap::Command) -> String {
    let argument_texts = command.get_positionals().map(|arg| {
        let names: Vec<&str> =
            arg.get_value_names().unwrap_or_default().iter().map(|name| name.as_str()).collect();
        let takes_several = arg.get_num_args().is_some_and(|n| n.max_values() > 1);
        let ellipsis = if takes_several { "…" } else { "" };
        match &names[..] {
            // One argument takes several words, of which the last one means something else.
            [first, last] => format!("{first}{ellipsis} {last}"),
            names if arg.is_required_set() => format!("{}{ellipsis}", names.concat()),
            names => format!("[{}{ellipsis}]", names.concat()),
        }
    });
    argument_texts.collect::<Vec<_>>().join(" ")
}

/// Puts clap's usage line into the spelling of the prompt or of the shell.
pub(crate) fn respell_usage(usage: &str, spelling: Spelling) -> String {
    let usage = usage.trim_start();
    // Some commands define their own usage line.
    let at_prompt = usage.strip_prefix("calotype ").unwrap_or(usage);
    match (spelling, at_prompt.split_once(' ')) {
        (Spelling::Slash, Some((name, rest))) => format!("\0/{} {rest}", names::to_camel_case(name)),
        (Spelling::Slash, None) => format!("\0/{}", names::to_camel_case(at_prompt)),
        (Spelling::Shell, _) => usage.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shell(words: &[&str]) -> Failure {
        let words = std::iter::once("calotype").chain(words.iter().copied());
        failure(&crate::cli::parse::parse_shell(words).unwrap_err(), Spelling::Shell)
    }

    fn prompt(words: &[&str]) -> Failure {
        failure(&crate::cli::parse::parse_line(words).unwrap_err(), Spelling::Slash)
    }

    #[test]
    fn no_hint_offers_the_opposite_flag() {
        for (command, typed, opposite) in [
            ("rm", "--max-rating", "--min-rating"),
            ("rm", "--maxrating", "--min-rating"),
            ("rm", "--no-rating", "--min-rating"),
            ("rm", "--untag", "--tag"),
            ("rm", "--not-person", "--person"),
            ("rm", "--no-filter", "--filter"),
            ("add", "--no-strip-gps", "--strip-gps"),
        ] {
            for failure in [shell(&[command, typed, "1"]), prompt(&[command, typed, "1"])] {
                assert!(failure.message.contains(typed) && !failure.hint.contains(opposite), "{failure:?}");
            }
        }

        assert!(shell(&["rm", "--max-rating", "1"]).hint.starts_with("--rating ..2"));
        assert!(shell(&["rm", "--min-ratng", "1"]).hint.contains("'--min-rating'"));
        assert!(shell(&["rm", "--nostacks"]).hint.contains("'--no-stacks'"));
    }

    #[test]
    fn a_command_without_its_arguments_says_what_it_needs_and_has_an_example() {
        for failure in [prompt(&["comments"]), shell(&["comments"])] {
            assert_eq!(failure.message, "this command needs NAME");
            assert_eq!(failure.hint, "for example \0/comments sunset.jpg");
        }
        assert_eq!(prompt(&["filter"]).hint, "for example \0/filter sunset.jpg sepia");
        assert!(shell(&["apply"]).hint.starts_with("for example \0calotype apply "));
    }

    #[test]
    fn the_arguments_of_send_are_put_into_no_other_command() {
        let words = ["send", "IMG_5000", "oma"].map(String::from);
        let error = crate::cli::parse::parse_line(&words).unwrap_err();

        let hint = failure_of_line(&error, &words, Spelling::Slash).hint;
        assert!(hint.contains("/guestLink") && !hint.contains("oma"), "{hint}");
    }

    #[test]
    fn a_hint_has_what_the_line_was_after() {
        for (line, expected) in [
            ("filter beach --remove", "/setTop beach"),
            ("move beach best", "/moveImage beach --to best"),
            ("ls --per Month", "--limit 1"),
        ] {
            let words: Vec<String> = line.split(' ').map(String::from).collect();
            let error = crate::cli::parse::parse_line(&words).unwrap_err();

            let hint = failure_of_line(&error, &words, Spelling::Slash).hint;
            assert!(hint.contains(expected), "{hint}");
        }
    }

    #[test]
    fn wrong_words_name_their_remedy() {
        let show = |failure: Failure| {
            assert_eq!(failure.code, Code::Usage);
            messages::marks::without_marks(&format!("{}\n  {}\n", failure.message, failure.hint))
        };
        let all = [
            show(shell(&["ad-image"])),
            show(shell(&["xyzzy"])),
            show(shell(&["set-role", "bob"])),
            show(shell(&["get-images", "--min-rating", "6"])),
            show(shell(&["get-images", "--min-rating", "-1"])),
            show(shell(&["list", "xxx"])),
            show(shell(&["list", "--jsn"])),
            show(shell(&["--color", "pink", "list"])),
            show(shell(&["sync", "--timeout", "soon"])),
            show(shell(&["config"])),
            show(prompt(&["getImages", "--min-rating", "6"])),
            show(prompt(&["rateImage", "--bogus"])),
            show(prompt(&["addUser"])),
            show(prompt(&["adUser", "bob"])),
            show(prompt(&["up"])),
            show(prompt(&["stage", "opne", "a.jpg"])),
            show(shell(&["stage", "xyzzy"])),
        ];
        insta::assert_snapshot!(all.join(""));
    }
}
