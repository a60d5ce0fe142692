//! `/help`: all commands by group, a group of them, or one, as the prompt spells them.
//!
//! Each command has two spellings: `calotype add-image` in the shell, and `/addImage` at the prompt. The texts come from clap, which
//! knows only the shell's.

use super::Paint;
use crate::{names, prompt_command, prompt_commands};
use terminal::table::{lay_out_rows, left};

/// Width of the smallest usual terminal, in columns.
const COLUMNS: usize = 80;
/// Width of a group's name in the list, in columns.
const GROUP_COLUMNS: usize = 9;

/// The groups of commands. Each has its name and its first command, and goes on until the next one begins: the commands are
/// in the order of `registry/mod.rs`, and the prompt's own come last. A test in `walk.rs` has a snapshot of the result.
const GROUPS: [(&str, &str); 11] = [
    ("account", "register"),
    ("albums", "list"),
    ("images", "get-images"),
    ("care", "info"),
    ("who", "people"),
    ("find", "search"),
    ("history", "undo"),
    ("disk", "storage"),
    ("people", "add-user"),
    ("node", "peers"),
    ("prompt", "help"),
];

/// The commands that only the shell has. They come last in `cli.rs`.
const SHELL_GROUP: (&str, &str) = ("shell", "up");
/// The groups that `calotype --help` shows first.
const EVERYDAY_GROUPS: [&str; 3] = ["albums", "images", "people"];

/// The commands of the prompt by group.
fn groups() -> Vec<(&'static str, Vec<&'static clap::Command>)> {
    let mut groups: Vec<(&str, Vec<&clap::Command>)> = Vec::new();
    for command in prompt_commands() {
        let begun_group = GROUPS.iter().find(|(_, first_command)| *first_command == command.get_name());
        if let Some((group, _)) = begun_group {
            groups.push((*group, Vec::new()));
        }
        if let Some((_, commands)) = groups.last_mut() {
            commands.push(command);
        }
    }
    groups
}

/// All commands. The text fits on the smallest usual terminal.
pub fn overview(paint: Paint) -> String {
    let mut out = String::new();
    for (group, commands) in groups() {
        let mut line = format!("{group:<GROUP_COLUMNS$}");
        let mut is_first_line = true;
        for command in commands {
            let name = format!("/{}", names::to_camel_case(command.get_name()));
            if line.len() + 1 + name.len() > COLUMNS {
                out.push_str(&with_bold_group(&line, is_first_line, paint));
                (line, is_first_line) = (" ".repeat(GROUP_COLUMNS), false);
            }
            if !line.ends_with(' ') {
                line.push(' ');
            }
            line.push_str(&name);
        }
        out.push_str(&with_bold_group(&line, is_first_line, paint));
    }
    format!("{}   (Try /help images. Other lines are chat for all.)\n", out.trim_end())
}

/// The commands of the shell by group, for `calotype --help`. `shell_commands` has those that the prompt lacks too.
pub(crate) fn shell_overview(shell_commands: &[&str]) -> String {
    let mut groups: Vec<(&str, Vec<&str>)> = Vec::new();
    for name in shell_commands {
        let begun_group =
            GROUPS.iter().chain([&SHELL_GROUP]).find(|(_, first_command)| first_command == name);
        groups.extend(begun_group.map(|(group, _)| (*group, Vec::new())));
        if let Some((_, names)) = groups.last_mut() {
            names.push(name);
        }
    }
    groups.sort_by_key(|(group, _)| !EVERYDAY_GROUPS.contains(group));
    let mut lines: Vec<String> = Vec::new();
    for (group, names) in groups {
        let mut line = format!("  {group:<GROUP_COLUMNS$}");
        for name in names {
            if line.len() + name.len() > COLUMNS {
                lines.push(std::mem::replace(&mut line, " ".repeat(2 + GROUP_COLUMNS)));
            }
            line.push_str(&format!("{name} "));
        }
        lines.push(line);
    }
    lines.iter().map(|line| format!("{}\n", line.trim_end())).collect()
}

/// A line of the overview. The first one of a group begins with the group's name.
fn with_bold_group(line: &str, is_first_line: bool, paint: Paint) -> String {
    match line.split_at_checked(GROUP_COLUMNS).filter(|_| is_first_line) {
        Some((group, rest)) => format!("{}{rest}\n", paint.bold(group)),
        None => format!("{line}\n"),
    }
}

/// What the commands of a group do; `None` if there is no such group.
pub fn group_help(name: &str, paint: Paint) -> Option<String> {
    let name = name.to_lowercase();
    let (_, commands) = groups().into_iter().find(|(group, _)| *group == name)?;
    let row = |command: &clap::Command| {
        let name = format!("/{}", names::to_camel_case(command.get_name()));
        let about = command.get_about().map(ToString::to_string).unwrap_or_default();
        vec![left(name).paint(|t| paint.bold(t)), left(about)]
    };
    Some(lay_out_rows("", &commands.into_iter().map(row).collect::<Vec<_>>()))
}

/// The whole help of a command, by either spelling, without the flags that all commands take; `None` if there is no
/// such command.
pub fn command_help(name: &str) -> Option<String> {
    let command = prompt_command(name.trim_start_matches('/'))?.clone();
    // The command may have been typed in its other spelling.
    let shell_name = command.get_name().to_owned();
    let prompt_name = format!("/{}", names::to_camel_case(&shell_name));
    let mut command = command.mut_args(|arg| {
        let is_common = arg.is_global_set() || arg.get_id() == "help";
        if is_common { arg.hide(true) } else { arg }
    });
    let help = command.render_long_help().to_string();
    // clap writes this heading into every help.
    let (description, usage) = help.split_once("Usage:")?;
    // Some commands define their own usage line, for the shell.
    let usage = usage.trim_start().trim_start_matches("calotype ");
    let help = format!("{description}Usage: {}", usage.replacen(&shell_name, &prompt_name, 1));
    // This sentence stands for the flags that were hidden above.
    Some(format!("{}\n\nEvery command also takes --album ALBUM, --json and --yes.\n", help.trim_end()))
}
