//! Looks up the properties of a typed command by its name. Each command declares them in its own file (`command::TypedDefaults`).

use super::names::to_kebab_case;
use crate::arguments::slots::Signature;
use crate::command::AlbumInHints;
use crate::registry::TYPED_COMMANDS;

pub(crate) struct TypedProperties {
    /// The name of the command's variant in `CommonCommand`, such as `AddImage`.
    pub variant: &'static str,
    pub album_in_hints: AlbumInHints,
    pub may_ask_for_password: bool,
    pub arguments: Option<Signature>,
}

/// Collects what the struct that clap fills declares, for the variant of this name.
macro_rules! properties_of {
    ($variant:ident, $arguments:ty) => {{
        #[allow(unused_imports, reason = "a command may declare every property itself")]
        use $crate::command::TypedDefaults as _;

        $crate::cli::properties::TypedProperties {
            variant: stringify!($variant),
            album_in_hints: <$arguments>::ALBUM_IN_HINTS,
            may_ask_for_password: <$arguments>::MAY_ASK_FOR_PASSWORD,
            arguments: <$arguments>::ARGUMENTS,
        }
    }};
}
pub(crate) use properties_of;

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

/// What a command declares about its arguments. `name` is in kebab-case, and may have a subcommand, as in `stage open`.
pub(crate) fn signature(name: &str) -> Option<Signature> {
    let mut words = name.split(' ');
    let name = words.next()?;

    let command =
        TYPED_COMMANDS.iter().chain(super::SHELL_COMMANDS).find(|command| command.name() == name)?;
    command.arguments.filter(|signature| signature.subcommand == words.next())
}

/// The commands whose arguments name images, in kebab-case and with their subcommands. Tests check that they cover all of them.
pub fn commands_taking_images() -> Vec<String> {
    let name_if_taking = |command: &TypedProperties| {
        let signature = command.arguments?;
        let words = std::iter::once(command.name()).chain(signature.subcommand.map(str::to_owned));

        signature.slots.iter().any(|slot| slot.thing().is_image()).then(|| Vec::from_iter(words).join(" "))
    };
    TYPED_COMMANDS.iter().filter_map(name_if_taking).collect()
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
