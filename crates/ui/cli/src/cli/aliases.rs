//! Short names for everyday commands, such as `ls` for `get-images`. They run wherever the command does.
//!
//! Only the parsers that read typed words know them. `prompt_parser` and `shell_parser`, which list the commands, do not: at
//! the prompt and in scripts a sentence that begins with "add" or "rate" has to stay chat.

/// Each alias with the name of its command.
pub const ALIASES: [(&str, &str); 6] = [
    ("ls", "get-images"),
    ("add", "add-image"),
    ("rm", "remove-image"),
    ("rate", "rate-image"),
    ("rotate", "turn"),
    ("albums", "list"),
];

/// The name of the command if the word is an alias, else the word itself.
pub(crate) fn resolve(word: &str) -> &str {
    let entry = ALIASES.iter().find(|(alias, _)| *alias == word);
    entry.map_or(word, |(_, command)| command)
}

/// The alias of a command, whose name is in kebab-case.
pub(crate) fn alias_of(name: &str) -> Option<&'static str> {
    let entry = ALIASES.iter().find(|(_, command)| *command == name);
    entry.map(|(alias, _)| *alias)
}

/// Teaches a parser the aliases.
pub(crate) fn with_aliases(parser: clap::Command) -> clap::Command {
    parser.mut_subcommands(|command| match alias_of(command.get_name()) {
        Some(alias) => command.visible_alias(alias),
        None => command,
    })
}
