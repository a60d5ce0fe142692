//! The names of the commands. Each has two spellings: `add-image` in the shell, `/addImage` at the prompt.

use std::ffi::OsString;

use super::aliases::ALIASES;
use super::parse::parser_for;
use super::plain_words::plain_words;

/// Which spelling of a command's name to show.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Spelling {
    /// `calotype add-image`
    #[default]
    Shell,
    /// `/addImage`
    Slash,
}

/// Turns a name from kebab-case into camelCase: `get-or-set` becomes `getOrSet`.
pub fn to_camel_case(kebab: &str) -> String {
    let mut out = String::with_capacity(kebab.len());
    let mut after_hyphen = false;
    for c in kebab.chars() {
        match c {
            '-' => after_hyphen = true,
            c if after_hyphen => {
                out.extend(c.to_uppercase());
                after_hyphen = false;
            }
            c => out.push(c),
        }
    }
    out
}

/// Turns a name from camelCase into kebab-case: `addImage` becomes `add-image`.
pub fn to_kebab_case(camel: &str) -> String {
    let mut out = String::with_capacity(camel.len() + 2);
    for c in camel.chars() {
        if c.is_ascii_uppercase() {
            out.push('-');
        }
        out.push(c.to_ascii_lowercase());
    }
    out
}

/// A command's name or alias in the case that the parser knows: `addimage` becomes `addImage`. Any other word stays as it is.
pub fn in_known_case(word: &str, spelling: Spelling) -> &str {
    let commands = parser_for(spelling).get_subcommands();
    let names =
        commands.flat_map(|command| std::iter::once(command.get_name()).chain(command.get_all_aliases()));

    let mut known_words = names.chain(ALIASES.map(|(alias, _)| alias));
    known_words.find(|known| known.eq_ignore_ascii_case(word)).unwrap_or(word)
}

/// The arguments of the process with their command [in the known case](in_known_case). `None` if it has that already.
pub fn with_command_in_known_case(words: &[OsString]) -> Option<Vec<OsString>> {
    let texts: Vec<String> = words.iter().map(|word| word.to_string_lossy().into_owned()).collect();
    let typed = *plain_words(texts.get(1..)?, parser_for(Spelling::Shell)).first()?;
    let known = in_known_case(typed, Spelling::Shell);
    if known == typed {
        return None;
    }

    // Addresses are compared, because the value of an earlier flag may be the same word: `--album List List`.
    let position = texts.iter().position(|text| std::ptr::eq(text.as_str(), typed))?;
    let mut words = words.to_vec();
    words[position] = known.into();
    Some(words)
}

/// The names of all commands of the prompt, in kebab-case, in the order of the help.
pub fn prompt_command_names() -> &'static [String] {
    use clap::CommandFactory as _;
    static NAMES: std::sync::OnceLock<Vec<String>> = std::sync::OnceLock::new();
    NAMES.get_or_init(|| {
        crate::cli::PromptLine::command().get_subcommands().map(|c| c.get_name().to_owned()).collect()
    })
}

/// The name of a command with which the text after a slash begins. `quit` does not count, as the shell does not have it.
pub(crate) fn command_at_start(text: &str) -> Option<&str> {
    let length = text.find(|c: char| !c.is_ascii_alphanumeric()).unwrap_or(text.len());
    let (word, rest) = text.split_at(length);

    // These are paths: `/list/x`, `/list-2` and `/index.jpg`.
    let has_extension = rest.strip_prefix('.').is_some_and(|after| after.starts_with(char::is_alphanumeric));
    if has_extension || rest.starts_with(['/', '-', '_']) {
        return None;
    }

    let name = to_kebab_case(word);
    (name != "quit" && prompt_command_names().contains(&name)).then_some(word)
}

#[cfg(test)]
mod tests {
    use terminal::nearest;

    use super::*;

    #[test]
    fn each_spelling_gives_the_other_one_back() {
        for name in prompt_command_names() {
            assert_eq!(to_kebab_case(&to_camel_case(name)), *name);
        }
        assert_eq!(to_camel_case("get-or-set"), "getOrSet");
    }

    #[test]
    fn in_the_shell_only_the_command_changes_its_case() {
        let words = |line: &str| line.split(' ').map(OsString::from).collect::<Vec<_>>();
        let known = |line: &str| with_command_in_known_case(&words(line));

        assert_eq!(known("calotype --album LS LS LS"), Some(words("calotype --album LS ls LS")));
        assert_eq!(known("calotype Restore-Backup X"), Some(words("calotype restore-backup X")));
        assert_eq!(known("calotype say LIST"), None);
        assert_eq!(known("calotype XYZZY"), None);
    }

    #[test]
    fn a_misspelt_command_finds_the_most_similar_name() {
        let command_names = prompt_command_names();
        let check =
            |typed: &str, expect: Option<&str>| assert_eq!(nearest(typed, command_names), expect, "{typed}");
        check("ad-image", Some("add-image"));
        check("getimages", Some("get-images"));
        check("regsiter", Some("register"));
        check("lst", Some("list"));
        check("xyzzy", None);
    }
}
