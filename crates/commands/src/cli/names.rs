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
/// of the place that shows the message: in the shell, `/addImage` becomes `calotype add-image`. Text in quotes stays as it is.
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

/// The commands that a hint offers. Its writer marks each with a slash, and puts names and other values into quotes.
pub(crate) fn commands_in(text: &str) -> impl Iterator<Item = CommandName> {
    let quoted = quoted_parts(text);
    commands_at_word_starts(text)
        .filter(move |command| !quoted.iter().any(|part| part.contains(&command.span.start)))
}

/// All words of a text that read as a command in the prompt's spelling, also those in quotes.
pub(crate) fn commands_at_word_starts(text: &str) -> impl Iterator<Item = CommandName> {
    text.match_indices('/').filter_map(|(slash, _)| {
        // A slash within a path, as in `a/list`, does not begin a command.
        let word_begins =
            text[..slash].chars().next_back().is_none_or(|c| c.is_whitespace() || "`(\"'".contains(c));
        if !word_begins {
            return None;
        }

        let word = command_at_start(&text[slash + 1..])?;
        Some(CommandName { name: to_kebab_case(word), span: slash..slash + 1 + word.len() })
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

/// Where a text has something in single or double quotes.
fn quoted_parts(text: &str) -> Vec<std::ops::Range<usize>> {
    let mut parts: Vec<std::ops::Range<usize>> = Vec::new();

    for (start, quote) in text.char_indices().filter(|(_, c)| matches!(c, '\'' | '"')) {
        let is_inside = parts.last().is_some_and(|part| part.contains(&start));
        // An apostrophe, as in "Bob's", opens nothing.
        let opens = text[..start].chars().next_back().is_none_or(|c| c.is_whitespace() || "`(=".contains(c));

        if opens
            && !is_inside
            && let Some(rest) = after_closing_quote(&text[start + 1..], quote)
        {
            parts.push(start..text.len() - rest.len());
        }
    }

    parts
}

/// What follows the quote that closes a quoted part; `None` if the line has no such quote.
fn after_closing_quote(mut text: &str, quote: char) -> Option<&str> {
    loop {
        let (before, rest) = text.split_at(text.find([quote, '\n'])?);

        // This is how a Unix shell and PowerShell write a single quote within single quotes.
        if let Some(after) = rest.strip_prefix(r"'\''").or(rest.strip_prefix("''")) {
            text = after;
            continue;
        }

        text = rest.strip_prefix(quote)?;
        let is_escaped = quote == '"' && before.ends_with('\\');
        if !is_escaped && !text.starts_with(char::is_alphanumeric) {
            return Some(text);
        }
    }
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
    fn values_in_a_hint_are_not_respelled() {
        let check = |text: &str, expect: &str| assert_eq!(respell(text, Spelling::Shell), expect, "{text}");
        check("/addImage /index.jpg", "calotype add-image /index.jpg");
        check("see /index.", "see calotype index.");
        check("Bob's /list and Eve's /log", "Bob's calotype list and Eve's calotype log");
        check("the '90s: /list", "the '90s: calotype list");

        for name in ["/storage", "my /storage", "it's /storage", "$5 for the boys' /storage"] {
            for value in [terminal::as_argument(name), format!("{name:?}")] {
                check(
                    &format!("/enterAlbum {value}, /list"),
                    &format!("calotype enter-album {value}, calotype list"),
                );
            }
        }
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
