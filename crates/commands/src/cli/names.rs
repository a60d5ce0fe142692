//! The names of the commands. Each has two spellings: `add-image` in the shell, `/addImage` at the prompt.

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

/// The names of all commands of the prompt, in kebab-case, in the order of the help.
pub fn prompt_command_names() -> &'static [String] {
    use clap::CommandFactory as _;
    static NAMES: std::sync::OnceLock<Vec<String>> = std::sync::OnceLock::new();
    NAMES.get_or_init(|| {
        crate::cli::PromptLine::command().get_subcommands().map(|c| c.get_name().to_owned()).collect()
    })
}

/// Messages are written with the prompt's spelling of commands (`/addImage`). This function puts them into the spelling
/// of the place that shows the message: in the shell, `/addImage` becomes `calotype add-image`.
pub fn respell(text: &str, spelling: Spelling) -> String {
    if spelling == Spelling::Slash || !text.contains('/') {
        return text.to_owned();
    }

    let mut out = String::with_capacity(text.len() + 16);
    let mut copied = 0;
    for CommandName { name, span } in commands_in(text) {
        out.push_str(&text[copied..span.start]);
        out.push_str("calotype ");
        out.push_str(&name);
        copied = span.end;
    }
    out + &text[copied..]
}

/// The name of a command in a message.
pub(crate) struct CommandName {
    /// In kebab-case.
    pub name: String,
    /// Where it stands, with its slash.
    pub span: std::ops::Range<usize>,
}

/// The commands that a message names in the prompt's spelling. `/quit` is left out, as the shell does not have it.
pub(crate) fn commands_in(text: &str) -> impl Iterator<Item = CommandName> {
    text.match_indices('/').filter_map(|(slash, _)| {
        let word: String = text[slash + 1..].chars().take_while(char::is_ascii_alphanumeric).collect();
        let span = slash..slash + 1 + word.len();

        // A slash within a path, as in `a/list` or `/list/x`, does not begin a command.
        let word_begins =
            text[..slash].chars().next_back().is_none_or(|c| c.is_whitespace() || "`(\"'".contains(c));
        let word_ends = !text[span.end..].starts_with(['/', '-', '_']);

        let name = to_kebab_case(&word);
        let is_command = word_begins && word_ends && name != "quit" && prompt_command_names().contains(&name);
        is_command.then_some(CommandName { name, span })
    })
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
    fn messages_take_the_spelling_of_the_door() {
        let check = |text: &str, expect: &str| assert_eq!(respell(text, Spelling::Shell), expect, "{text}");
        check("/addUser bob", "calotype add-user bob");
        check("try /getImages, or /list", "try calotype get-images, or calotype list");
        check("see /tmp/list and a/list", "see /tmp/list and a/list");
        check("/list/x", "/list/x");
        check("/help lists them", "calotype help lists them");
        check("/", "/");
        check("plain", "plain");
        assert_eq!(respell("/addUser bob", Spelling::Slash), "/addUser bob");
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
