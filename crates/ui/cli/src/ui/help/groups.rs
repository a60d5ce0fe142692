//! The groups of commands, and the pages `help GROUP` and `help all`.

use super::layout::Row;
use super::{HelpPages, summary_of};
use crate::registry::typed_command;
use commands_core::command;

pub(super) struct Group {
    /// No command has this name, so that `help NAME` is never in doubt.
    pub(super) name: &'static str,
    pub(super) summary: &'static str,
    /// Further names that `help` takes.
    other_names: &'static [&'static str],
    /// The group has the commands whose line in a table names this.
    in_tables: Option<command::Group>,
    /// Its commands that only the shell or only the prompt has. The shell's others are in the group `shell`.
    own_commands: &'static [&'static str],
}

/// In the order of the help.
static GROUPS: [Group; 12] = [
    Group {
        name: "album",
        summary: "Create, enter, rename and leave albums",
        other_names: &["albums"],
        in_tables: Some(command::Group::Album),
        own_commands: &[],
    },
    Group {
        name: "images",
        summary: "Add, view, rate, filter and save photos",
        other_names: &["photos"],
        in_tables: Some(command::Group::Images),
        own_commands: &["gallery"],
    },
    Group {
        name: "sharing",
        summary: "Members, invitations, links for guests, chat",
        other_names: &[],
        in_tables: Some(command::Group::Sharing),
        own_commands: &[],
    },
    Group {
        name: "account",
        summary: "Your name, password and computers",
        other_names: &[],
        in_tables: Some(command::Group::Account),
        own_commands: &[],
    },
    Group {
        name: "details",
        summary: "Dates, places, captions, tags and comments; rename and rotate",
        other_names: &["care"],
        in_tables: Some(command::Group::Details),
        own_commands: &[],
    },
    Group {
        name: "persons",
        summary: "Name the people in your photos",
        other_names: &["who"],
        in_tables: Some(command::Group::Persons),
        own_commands: &[],
    },
    Group {
        name: "find",
        summary: "Search by text, places and faces; find duplicates",
        other_names: &[],
        in_tables: Some(command::Group::Find),
        own_commands: &[],
    },
    Group {
        name: "history",
        summary: "Undo, the log and the trash",
        other_names: &[],
        in_tables: Some(command::Group::History),
        own_commands: &[],
    },
    Group {
        name: "disk",
        summary: "Disk space on this computer, and encrypted copies in vaults",
        other_names: &[],
        in_tables: Some(command::Group::Disk),
        own_commands: &[],
    },
    Group {
        name: "system",
        summary: "Status, network, settings and phones",
        other_names: &["node"],
        in_tables: Some(command::Group::System),
        own_commands: &["help"],
    },
    Group {
        name: "shell",
        summary: "Run in the background, back up, check, try the demo",
        other_names: &[],
        in_tables: None,
        own_commands: &[],
    },
    Group {
        name: "prompt",
        summary: "Only at the prompt",
        other_names: &[],
        in_tables: None,
        own_commands: &["more", "quit"],
    },
];

/// The groups that have commands in this parser, each with its commands.
pub(super) fn groups_of(parser: &clap::Command) -> Vec<(&'static Group, Vec<&clap::Command>)> {
    let mut groups: Vec<(&Group, Vec<&clap::Command>)> =
        GROUPS.iter().map(|group| (group, Vec::new())).collect();

    // At the prompt `central` is one of the system's commands, and in the shell it runs a server.
    let rest = if parser.find_subcommand("up").is_some() { "shell" } else { "system" };

    for command in parser.get_subcommands() {
        let name = command.get_name();
        let in_tables = typed_command(name).map(|entry| entry.group);
        let has_it = |group: &Group| match in_tables {
            Some(_) => group.in_tables == in_tables,
            None => group.own_commands.contains(&name),
        };

        let position = GROUPS.iter().position(has_it).or(GROUPS.iter().position(|group| group.name == rest));
        groups[position.expect("both groups exist")].1.push(command);
    }

    groups.retain(|(_, commands)| !commands.is_empty());
    groups
}

impl HelpPages {
    /// What the commands of a group do; `None` if there is no such group.
    pub(super) fn group(&self, name: &str) -> Option<String> {
        let is_meant = |group: &Group| group.name == name || group.other_names.contains(&name);
        let (_, commands) = groups_of(self.parser).into_iter().find(|(group, _)| is_meant(group))?;

        Some(self.command_list(&commands))
    }

    pub(super) fn all_groups(&self) -> String {
        let section = |(group, commands): (&Group, Vec<&clap::Command>)| {
            self.layout.heading(&format!("{}:", group.name)) + &self.command_list(&commands)
        };
        let sections: Vec<String> = groups_of(self.parser).into_iter().map(section).collect();
        sections.join("\n")
    }

    fn command_list(&self, commands: &[&clap::Command]) -> String {
        let row =
            |command: &&clap::Command| (self.layout.command_name(command.get_name()), summary_of(command));
        let rows: Vec<Row> = commands.iter().map(row).collect();
        self.layout.rows(&rows)
    }
}
