//! The first page of the help: the everyday commands, then the groups that have the rest.

use super::groups::groups_of;
use super::layout::Row;
use super::{HelpPages, summary_of};
use crate::cli::aliases;
use crate::cli::names::Spelling;

/// The commands of a first evening, in the order in which people need them. Each text fits on one line of 80 columns.
const EVERYDAY_COMMANDS: [(&str, &str); 17] = [
    ("register", "Create an account"),
    ("login", "Log in to your account"),
    ("create-album", "Create an album and enter it"),
    ("list", "List your albums"),
    ("enter-album", "Switch to another album"),
    ("add-image", "Add photos and videos: files, folders, patterns"),
    ("get-images", "List the photos"),
    ("browse", "Browse and rate photos in the terminal"),
    ("gallery", "Open your albums in a web browser"),
    ("search", "Search for photos by text, place or date"),
    ("rate-image", "Give photos 0 to 5 stars"),
    ("filter", "Make an edited version, such as sepia or crop"),
    ("remove-image", "Move photos to the trash"),
    ("undo", "Undo your last command"),
    ("export", "Save the photos into a folder"),
    ("invite", "Share the album: create an invitation code"),
    ("join", "Join an album with an invitation code"),
];

/// The further commands that the README's sessions use. The prompt's page has room for only one line about them.
const MERGING_COMMANDS: [&str; 6] = ["add-user", "offline", "online", "why", "log", "get-or-set"];

/// The names of all commands on the first page, in kebab-case.
pub fn everyday_commands() -> impl Iterator<Item = &'static str> {
    EVERYDAY_COMMANDS.into_iter().map(|(name, _)| name).chain(MERGING_COMMANDS)
}

impl HelpPages {
    pub(super) fn overview(&self) -> String {
        match self.layout.spelling {
            Spelling::Slash => self.prompt_overview(),
            Spelling::Shell => self.shell_overview(),
        }
    }

    /// It fits on a terminal of 80 × 24, together with the line that was typed and the next prompt.
    fn prompt_overview(&self) -> String {
        let groups: Vec<&str> = groups_of(self.parser).iter().map(|(group, _)| group.name).collect();
        let merging = MERGING_COMMANDS.map(|name| self.layout.command_name(name)).join(", ");
        let rest = format!(
            "Several peers: {merging}.\n\
             More in the groups {}.\n\
             /help images explains a group, /help addImage a command, /help all everything.\n\
             A line without a slash is chat for all members. /quit ends calotype.",
            groups.join(", ")
        );

        self.everyday_commands() + &self.layout.paragraphs(&rest)
    }

    fn shell_overview(&self) -> String {
        let layout = self.layout;
        let row = |name: &str, explanation: &str| (name.to_owned(), explanation.to_owned());

        let examples = self.parser.get_before_help().map(ToString::to_string).unwrap_or_default();
        let examples: String = examples.lines().skip(1).map(|line| format!("{line}\n")).collect();
        let groups: Vec<Row> =
            groups_of(self.parser).iter().map(|(group, _)| row(group.name, group.summary)).collect();
        let more = [
            row("calotype help COMMAND", "Explain a command, with examples; the same as --help"),
            row("calotype help GROUP", "List the commands of a group"),
            row("calotype help all", "List all commands"),
            row("calotype help flags", "Explain --album, --json, --home, --version and others"),
        ];

        let sections = [
            layout.paragraphs(&summary_of(self.parser)),
            format!("{} calotype [OPTIONS] [COMMAND]\n", layout.paint.bold("Usage:")),
            layout.heading("Examples:") + &examples,
            layout.heading("Everyday commands:") + &self.everyday_commands(),
            layout.heading("Groups:") + &layout.rows(&groups),
            layout.heading("More help:") + &layout.rows(&more),
        ];
        sections.join("\n")
    }

    fn everyday_commands(&self) -> String {
        let mut rows: Vec<Row> = Vec::new();

        for (name, explanation) in EVERYDAY_COMMANDS {
            let spellings = std::iter::once(name).chain(aliases::alias_of(name));
            let spellings: Vec<String> = spellings.map(|name| self.layout.command_name(name)).collect();
            rows.push((spellings.join(", "), explanation.to_owned()));
        }
        self.layout.rows(&rows)
    }
}
