//! Looks up the properties of a typed command by its name. Each command declares them in its own file (`command::Typed`).

use crate::registry::{typed_command, typed_commands};
use commands_core::arguments::slots::Signature;
use commands_core::command::{AlbumInHints, TypedEntry};
use editing_commands::editing::apply::Apply;

/// Those of the shell's own commands that say what their arguments are.
const SHELL_SIGNATURES: &[(&str, Option<Signature>)] = &[
    ("apply", Apply::ARGUMENTS),
    ("backup", backup_commands::Arguments::ARGUMENTS),
    ("restore-backup", backup_commands::RestoreBackup::ARGUMENTS),
];

/// How a hint names the album when it offers the command of this name, which is in kebab-case.
pub(crate) fn album_in_hints(name: &str) -> AlbumInHints {
    // These are variants of `PromptCommand` itself, so the registry does not know them.
    if matches!(name, "central" | "help" | "more") {
        return AlbumInHints::Never;
    }

    typed_command(name).map_or(AlbumInHints::Flag, |command| command.album_in_hints)
}

/// What a command declares about its arguments. `name` is in kebab-case, and may have a subcommand, as in `stage open`.
pub(crate) fn signature(name: &str) -> Option<Signature> {
    let mut words = name.split(' ');
    let name = words.next()?;

    let signature = match typed_command(name) {
        Some(command) => command.arguments,
        None => SHELL_SIGNATURES.iter().find(|(own_name, _)| *own_name == name)?.1,
    };
    signature.filter(|signature| signature.subcommand == words.next())
}

/// The commands whose arguments name images, in kebab-case and with their subcommands. Tests check that they cover all of them.
pub fn commands_taking_images() -> Vec<String> {
    let name_if_taking = |command: &&TypedEntry| {
        let signature = command.arguments?;
        let words = std::iter::once(command.name).chain(signature.subcommand);

        signature.slots.iter().any(|slot| slot.thing().is_image()).then(|| Vec::from_iter(words).join(" "))
    };
    typed_commands().iter().filter_map(name_if_taking).collect()
}

/// The names of the commands that may ask for a password, in kebab-case.
pub fn commands_asking_for_password() -> Vec<String> {
    let asking = typed_commands().iter().filter(|command| command.may_ask_for_password);
    asking.map(|command| command.name.to_owned()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::names::prompt_command_names;

    #[test]
    fn each_command_is_found_by_the_name_that_people_type() {
        for command in typed_commands() {
            assert!(prompt_command_names().contains(&command.name.to_owned()), "{}", command.name);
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
