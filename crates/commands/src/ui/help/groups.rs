//! The groups of commands, and the pages `help GROUP` and `help all`.

use super::layout::Row;
use super::{HelpPages, summary_of};

pub(super) struct Group {
    /// No command has this name, so that `help NAME` is never in doubt.
    pub(super) name: &'static str,
    pub(super) summary: &'static str,
    /// Further names that `help` takes.
    other_names: &'static [&'static str],
    /// The group has each of these commands and those that follow it, up to one that a group names. The order is that of
    /// `registry/mod.rs`, then that of `cli/mod.rs`. So a new command needs no entry here.
    begins_at: &'static [&'static str],
}

/// In the order of the help.
static GROUPS: [Group; 12] = [
    Group {
        name: "album",
        summary: "Create, enter, rename and leave albums",
        other_names: &["albums"],
        begins_at: &["list"],
    },
    Group {
        name: "images",
        summary: "Add, view, rate, filter and save photos",
        other_names: &["photos"],
        begins_at: &["get-images", "gallery"],
    },
    Group {
        name: "sharing",
        summary: "Members, invitations, links for guests, chat",
        other_names: &[],
        begins_at: &["add-user"],
    },
    Group {
        name: "account",
        summary: "Your name, password and computers",
        other_names: &[],
        begins_at: &["register"],
    },
    Group {
        name: "details",
        summary: "Dates, places, captions, tags and comments; rename and rotate",
        other_names: &["care"],
        begins_at: &["info"],
    },
    Group {
        name: "persons",
        summary: "Name the people in your photos",
        other_names: &["who"],
        begins_at: &["people"],
    },
    Group {
        name: "find",
        summary: "Search by text, places and faces; find duplicates",
        other_names: &[],
        begins_at: &["search"],
    },
    Group { name: "history", summary: "Undo, the log and the trash", other_names: &[], begins_at: &["undo"] },
    Group {
        name: "disk",
        summary: "Disk space on this computer, and encrypted copies in vaults",
        other_names: &[],
        begins_at: &["storage"],
    },
    Group {
        name: "system",
        summary: "Status, network, settings and phones",
        other_names: &["node"],
        begins_at: &["peers", "help"],
    },
    Group {
        name: "shell",
        summary: "Run in the background, back up, check, try the demo",
        other_names: &[],
        begins_at: &["up", "fsck"],
    },
    Group { name: "prompt", summary: "Only at the prompt", other_names: &[], begins_at: &["more"] },
];

/// The groups that have commands in this parser, each with its commands.
pub(super) fn groups_of(parser: &clap::Command) -> Vec<(&'static Group, Vec<&clap::Command>)> {
    let mut groups: Vec<(&Group, Vec<&clap::Command>)> =
        GROUPS.iter().map(|group| (group, Vec::new())).collect();

    let mut current = 0;
    for command in parser.get_subcommands() {
        let begun = GROUPS.iter().position(|group| group.begins_at.contains(&command.get_name()));
        current = begun.unwrap_or(current);
        groups[current].1.push(command);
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
