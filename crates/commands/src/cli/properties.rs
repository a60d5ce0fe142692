//! Looks up the properties of a typed command by its name. Each command declares them in its own file (`command::TypedDefaults`).

use super::names::to_kebab_case;
use crate::command::AlbumInHints;
use crate::registry::TYPED_COMMANDS;

pub(crate) struct TypedProperties {
    /// The name of the command's variant in `CommonCommand`, such as `AddImage`.
    pub variant: &'static str,
    pub album_in_hints: AlbumInHints,
    pub may_ask_for_password: bool,
}

impl TypedProperties {
    /// The name that clap derives from the variant, such as `add-image`.
    fn name(&self) -> String {
        to_kebab_case(self.variant).trim_start_matches('-').to_owned()
    }
}

/// How a hint names the album when it offers the command of this name, which is in kebab-case.
pub(crate) fn album_in_hints(name: &str) -> AlbumInHints {
    // These are variants of `PromptCommand` itself, so the registry does not know them.
    if matches!(name, "central" | "help" | "more") {
        return AlbumInHints::Never;
    }

    let command = TYPED_COMMANDS.iter().find(|command| command.name() == name);
    command.map_or(AlbumInHints::Flag, |command| command.album_in_hints)
}

/// The names of the commands that may ask for a password, in kebab-case.
pub fn commands_asking_for_password() -> Vec<String> {
    let asking = TYPED_COMMANDS.iter().filter(|command| command.may_ask_for_password);
    asking.map(TypedProperties::name).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::names::prompt_command_names;

    #[test]
    fn each_command_is_found_by_the_name_that_people_type() {
        for command in TYPED_COMMANDS {
            assert!(prompt_command_names().contains(&command.name()), "{}", command.variant);
        }
    }

    #[test]
    fn what_a_command_declares_replaces_the_default() {
        assert_eq!(album_in_hints("rate-image"), AlbumInHints::Flag);
        assert_eq!(album_in_hints("quit-album"), AlbumInHints::FlagOrArgument);
        assert_eq!(album_in_hints("status"), AlbumInHints::Never);
        assert_eq!(album_in_hints("config"), AlbumInHints::Never);

        let asking = commands_asking_for_password();
        assert!(asking.contains(&"change-password".to_owned()));
        assert!(!asking.contains(&"say".to_owned()));
    }
}
