//! The page of one command, and the two pages for the flags that many commands share. A command's page only names those flags.

use clap::{Arg, Args as _, Command};

use super::layout::{GAP, Row};
use super::{FLAGS_TOPIC, HelpPages, SELECTING_TOPIC, summary_of};
use crate::api::SelectFlags;
use crate::cli::aliases;
use crate::cli::names::{self, Spelling};

/// The smallest usual terminal has 24 lines. Two of them hold the line that was typed and the next prompt.
const BRIEF_LINES_MAX: usize = 22;
const BRIEF_EXAMPLES_MAX: usize = 5;

impl HelpPages {
    /// The page of a command such as `stage`, or of one within it such as `stage open`.
    pub(super) fn command_page(&self, outer: &Command, inner: Option<&Command>) -> String {
        let layout = self.layout;
        let command = inner.unwrap_or(outer);

        let selecting = selecting_flag_definitions();
        let is_selecting = |argument: &&Arg| {
            let is_same =
                |flag: &Arg| flag.get_id() == argument.get_id() && flag.get_help() == argument.get_help();
            selecting.get_arguments().any(is_same)
        };
        let is_own = |argument: &&Arg| {
            !argument.is_global_set() && !argument.is_hide_set() && argument.get_id() != "help"
        };
        let own_arguments = command.get_arguments().filter(is_own);
        let (selecting_flags, arguments): (Vec<&Arg>, Vec<&Arg>) = own_arguments.partition(is_selecting);
        let (positionals, flags): (Vec<&Arg>, Vec<&Arg>) =
            arguments.into_iter().partition(|argument| argument.is_positional());

        let inner_row = |inner: &Command| (inner.get_name().to_owned(), summary_of(inner));
        let inner_commands: Vec<Row> = command.get_subcommands().map(inner_row).collect();

        let mut examples = examples_of(outer, inner);
        if self.is_brief {
            examples = simplest_examples(&examples, layout.spelling);
        } else {
            // Those for the place where the help is read come first.
            examples.sort_by_key(|example| !is_written_for(example, layout.spelling));
        }

        let head = join_sections(&[
            &layout.paragraphs(&summary_of(command)),
            &(layout.heading("Examples:") + &examples.join("\n") + "\n"),
            &self.usage(command, aliases::alias_of(outer.get_name())),
        ]);
        let description = description_of(command);
        let commands = self.list("Commands:", &inner_commands);
        let options = rows_of(flags);
        let shared_flags = format!("Every command also takes --album, --json and --yes: /help {FLAGS_TOPIC}");

        let whole_page = join_sections(&[
            &head,
            &layout.paragraphs(&description),
            &commands,
            &self.list("Arguments:", &rows_of(positionals)),
            &self.list("Options:", &options),
            &self.selecting_block(&selecting_flags),
            &layout.paragraphs(&shared_flags),
        ]);
        if !self.is_brief || self.fits_screen(&whole_page) {
            return whole_page;
        }

        let first_paragraph = layout.paragraphs(description.split("\n\n").next().unwrap_or_default());
        self.fill_screen(head, [commands, first_paragraph], &options, &self.way_to_rest(outer, inner))
    }

    /// A page of `head` and `foot`. Between them stand those of `sections` that fit, and then as many options as fit.
    fn fill_screen(&self, head: String, sections: [String; 2], options: &[Row], foot: &str) -> String {
        let fits = |page: &str, section: &str| self.fits_screen(&join_sections(&[page, section, foot]));

        let mut page = head;
        for section in sections {
            if fits(&page, &section) {
                page = join_sections(&[&page, &section]);
            }
        }

        let mut longest_first =
            (1..=options.len()).rev().map(|count| self.list("Options:", &options[..count]));
        let first_options = longest_first.find(|list| fits(&page, list)).unwrap_or_default();
        join_sections(&[&page, &first_options, foot])
    }

    /// The terminal folds an example that is too long for one line.
    fn fits_screen(&self, page: &str) -> bool {
        terminal::fold::fold(page, self.layout.columns).lines().count() <= BRIEF_LINES_MAX
    }

    /// The last line of a page that leaves something out.
    fn way_to_rest(&self, outer: &Command, inner: Option<&Command>) -> String {
        let mut topic = self.layout.command_name(outer.get_name()).replace('/', "");
        if let Some(inner) = inner {
            topic = format!("{topic} {}", inner.get_name());
        }
        self.layout.paragraphs(&format!("More: /help {topic} -v"))
    }

    /// `help flags`.
    pub(super) fn shared_flags(&self) -> String {
        let is_of_every_command = |flag: &&Arg| flag.is_global_set() || flag.get_id() == "help";
        let (everywhere, before): (Vec<&Arg>, Vec<&Arg>) =
            self.parser.get_arguments().partition(is_of_every_command);

        let mut page = self.list("Flags of every command:", &rows_of(everywhere));
        if !before.is_empty() {
            page.push('\n');
            page.push_str(&self.list("Flags before the command, or without one:", &rows_of(before)));
        }
        page
    }

    /// `help selecting`.
    pub(super) fn selecting_flags(&self) -> String {
        let introduction = "Commands that act on images take these flags, in any combination. With names or patterns too, an \
            image has to match both.";
        let examples = [
            "/getImages --min-rating 4 --taken 2024-07",
            "/removeImage --rating ..2",
            "/rateImage 'IMG*' 3 --by bob",
            "/export ~/best --sort rating --limit 20",
        ];
        let examples: String = examples.iter().map(|example| self.layout.indented(GAP, example)).collect();

        let sections = [
            self.layout.paragraphs(introduction),
            self.layout.heading("Examples:") + &examples,
            self.list("Which images:", &rows_of(selecting_flag_definitions().get_arguments())),
        ];
        sections.join("\n")
    }

    fn usage(&self, command: &Command, alias: Option<&str>) -> String {
        let layout = self.layout;
        let usage = command.clone().render_usage().to_string();
        let forms = usage.trim_start_matches("Usage:").lines();
        let forms: Vec<String> =
            forms.map(|form| crate::cli::usage::respell_usage(form, layout.spelling)).collect();

        // The label takes the place of the first spaces, so that a long form goes on below its own beginning.
        let lines = layout.indented(&" ".repeat("Usage: ".len()), &forms.join("\n"));
        let mut out = format!("{} {}", layout.paint.bold("Usage:"), lines.trim_start());
        if let Some(alias) = alias {
            out.push_str(&format!("{} {}\n", layout.paint.bold("Alias:"), layout.command_name(alias)));
        }
        out
    }

    /// Names the flags that choose images, without explaining them.
    fn selecting_block(&self, flags: &[&Arg]) -> String {
        if flags.is_empty() {
            return String::new();
        }

        let flag_names: Vec<String> =
            flags.iter().filter_map(|flag| flag.get_long()).map(|long| format!("--{long}")).collect();
        let heading =
            self.layout.spell_commands(&format!("Which images (/help {SELECTING_TOPIC} explains these):"));
        self.layout.heading(&heading) + &self.layout.indented(GAP, &flag_names.join(" "))
    }

    /// A list with its heading; empty if it has no rows.
    fn list(&self, heading: &str, rows: &[Row]) -> String {
        if rows.is_empty() {
            return String::new();
        }
        self.layout.heading(heading) + &self.layout.rows(rows)
    }
}

/// Puts an empty line between the sections that have text.
fn join_sections(sections: &[&str]) -> String {
    let with_text: Vec<&str> = sections.iter().copied().filter(|section| !section.is_empty()).collect();
    with_text.join("\n")
}

/// The lines of a command's examples, as they are written.
fn examples_of(outer: &Command, inner: Option<&Command>) -> Vec<String> {
    let text = outer.get_after_help().map(ToString::to_string).unwrap_or_default();
    let mut examples: Vec<String> = text.lines().skip(1).map(str::to_owned).collect();

    // A command within another one has no examples of its own.
    if let Some(inner) = inner {
        let is_about_inner = |example: &String| example.split(' ').any(|word| word == inner.get_name());
        if examples.iter().any(is_about_inner) {
            examples.retain(is_about_inner);
        }
    }
    examples
}

fn is_written_for(example: &str, spelling: Spelling) -> bool {
    example.trim_start().starts_with('/') == (spelling == Spelling::Slash)
}

/// The examples with the fewest flags, as they are typed where the help is read. Equally simple ones keep their order.
fn simplest_examples(examples: &[String], spelling: Spelling) -> Vec<String> {
    let mut simplest: Vec<String> = Vec::new();

    // What follows an empty line, such as the story of `demo`, is no command.
    for example in examples.iter().take_while(|example| !example.is_empty()) {
        // A person reads this page, and has no use for JSON.
        let example = example.trim_end_matches(" --json");

        if let Some(respelled) = respell_example(example, spelling).filter(|it| !simplest.contains(it)) {
            simplest.push(respelled);
        }
    }

    simplest.sort_by_key(|example| example.matches(" -").count());
    simplest.truncate(BRIEF_EXAMPLES_MAX);
    simplest
}

/// `None` if the example needs the other place, since only the shell has pipes and only the prompt has texts without quotes.
fn respell_example(example: &str, spelling: Spelling) -> Option<String> {
    if is_written_for(example, spelling) {
        return Some(example.to_owned());
    }
    if example.contains(['|', '>', '?', '"', '\'']) {
        return None;
    }

    let line = example.trim_start().trim_start_matches("calotype ").trim_start_matches('/');
    let (name, arguments) = line.split_at(line.find(' ').unwrap_or(line.len()));
    Some(match spelling {
        Spelling::Slash => format!("{GAP}/{}{arguments}", names::to_camel_case(name)),
        Spelling::Shell => format!("{GAP}calotype {}{arguments}", names::to_kebab_case(name)),
    })
}

/// A command that has only the flags that choose images.
fn selecting_flag_definitions() -> Command {
    SelectFlags::augment_args(Command::new(SELECTING_TOPIC))
}

/// The paragraphs of a command's help after its first line.
fn description_of(command: &Command) -> String {
    let text = command.get_long_about().map(ToString::to_string).unwrap_or_default();
    text.split_once("\n\n").map(|(_, rest)| rest.to_owned()).unwrap_or_default()
}

fn rows_of<'a>(arguments: impl IntoIterator<Item = &'a Arg>) -> Vec<Row> {
    arguments.into_iter().map(|argument| (name_of(argument), explanation_of(argument))).collect()
}

/// `-a, --album ALBUM`, or `NAME` for an argument that is no flag.
fn name_of(argument: &Arg) -> String {
    let mut parts = Vec::new();
    parts.extend(argument.get_short().map(|short| format!("-{short},")));
    parts.extend(argument.get_long().map(|long| format!("--{long}")));

    if argument.get_action().takes_values() {
        parts.extend(argument.get_value_names().unwrap_or_default().iter().map(ToString::to_string));
    }
    parts.join(" ")
}

/// What an argument does, which values it takes, and its default.
fn explanation_of(argument: &Arg) -> String {
    let help = argument.get_long_help().or(argument.get_help());
    let mut text = help.map(ToString::to_string).unwrap_or_default().replace("\n\n", "\n");
    if !argument.get_action().takes_values() {
        return text;
    }

    if let Some(default) =
        argument.get_default_values().first().filter(|_| !argument.is_hide_default_value_set())
    {
        text.push_str(&format!(" (default: {})", default.to_string_lossy()));
    }

    let mut unexplained_values = Vec::new();
    for value in argument.get_possible_values().iter().filter(|value| !value.is_hide_set()) {
        match value.get_help() {
            Some(help) => text.push_str(&format!("\n{}: {help}", value.get_name())),
            None => unexplained_values.push(value.get_name().to_owned()),
        }
    }
    if !unexplained_values.is_empty() {
        text.push_str(&format!("\nOne of: {}", unexplained_values.join(", ")));
    }
    text
}
