//! A line means the same at every door. This takes every command of the table, with the examples of its help, and compares what the
//! shell and the prompt make of the same words, with and without a terminal, `--json`, `--yes` and `--no-input`.

use std::path::Path;

use cli::command_line;
use cli::command_line::TypedLine;
use cli::settings::Settings;
use cli::{CommonCommand, Context, DoorTask, GlobalFlags, PromptCommand, ShellCommand};

#[derive(Debug, Clone, Copy)]
enum Door {
    Prompt,
    Script,
    ShellAtTerminal,
    ShellInPipe,
}

/// The doors that are compared with the plain prompt. The shell's parser is slow to build, so it comes only twice.
const OTHER_DOORS: [(Door, &[&str]); 5] = [
    (Door::Prompt, &["--json"]),
    (Door::Prompt, &["--yes"]),
    (Door::Script, &[]),
    (Door::ShellAtTerminal, &[]),
    (Door::ShellInPipe, &FLAGS_OF_DOORS),
];
const FLAGS_OF_DOORS: [&str; 3] = ["--json", "--yes", "--no-input"];

/// These draw on the terminal or read secrets from it, so a door without one refuses some of their lines, or reads from elsewhere.
const NEED_A_TERMINAL: [&str; 8] =
    ["browse", "show", "join", "recover", "confirm-words", "change-password", "publish", "change-link"];

/// The lines whose meaning once depended on the door.
const FURTHER_LINES: [&str; 9] = [
    "/filter p.jpg sepia",
    "/filter p.jpg warmth 20 --show",
    "/filter p.jpg a bit brighter --show",
    "/copyImage p.jpg --to family",
    "/purge p.jpg",
    "/removeImage p.jpg",
    "/removeVault attic --delete",
    "/holders --copies 1",
    "/enterAlbum trip@bob",
];

/// `None` if the words are no command of the table.
fn parse(door: Door, words: &[String]) -> Option<(CommonCommand, GlobalFlags)> {
    if matches!(door, Door::Prompt | Door::Script) {
        let (line, _) = cli::parse_line(words).ok()?;
        let PromptCommand::Common(command) = line.command else { return None };
        return Some((command, line.flags));
    }

    let (cli, _) = cli::parse_shell([&["calotype".to_owned()], words].concat()).ok()?;
    let Some(ShellCommand::Common(command)) = cli.command else { return None };
    Some((command, cli.flags))
}

type Build = fn(CommonCommand, &Context<'_>) -> cli::api::Result<DoorTask>;

/// A refusal is given as its message.
fn read(door: Door, words: &[String], folder: &Path, build: Build) -> Result<DoorTask, String> {
    let mut settings = Settings::default();
    settings.home.value = folder.join("home");

    let (command, flags) = parse(door, words).unwrap_or_else(|| panic!("{door:?} refuses {words:?}"));
    // With this file no password has to be typed.
    let flags = GlobalFlags { password_file: Some("password".into()), password_stdin: false, ..flags };

    let context = Context::new(&flags, &settings, folder, Some(folder))
        .with_words(words)
        .with_terminal(matches!(door, Door::Prompt | Door::ShellAtTerminal))
        .with_pages(matches!(door, Door::Prompt).then_some(20));
    build(command, &context).map_err(|failure| failure.message)
}

/// The words of an example, without the flags that this test adds by itself.
fn words_of(example: &str) -> Option<Vec<String>> {
    let example = example.trim();
    let line = example.strip_prefix("calotype ").map_or(example.to_owned(), |rest| format!("/{rest}"));

    let Ok(TypedLine::Command(mut words)) = command_line::read(&line) else { return None };
    words.retain(|word| !FLAGS_OF_DOORS.contains(&word.as_str()));
    parse(Door::Prompt, &words).map(|_| words)
}

/// Returns whether the line leads to a task.
fn compare_doors(words: &[String], name: &str, folder: &Path) -> bool {
    let at_prompt = || read(Door::Prompt, words, folder, CommonCommand::into_meaning);
    let mut meaning = at_prompt();
    let is_list = match &meaning {
        Ok(DoorTask::Ask(request)) => request.only_looks(),
        Ok(DoorTask::Repeat { .. }) => true,
        _ => false,
    };

    // A door fits a list to itself afterwards. Any other task is compared as the door carries it out.
    let build: Build = if is_list { CommonCommand::into_meaning } else { CommonCommand::into_task };

    for (door, flags) in OTHER_DOORS {
        let mut words = words.to_vec();
        words.splice(1..1, flags.iter().map(|flag| (*flag).to_owned()));
        let mut task = read(door, &words, folder, build);

        // A time such as `1h` is counted from now, so both readings have to fall into the same second.
        for _ in 0..20 {
            if task == meaning || at_prompt() == meaning {
                break;
            }
            meaning = at_prompt();
            task = read(door, &words, folder, build);
        }

        let has_person = matches!(door, Door::Prompt | Door::ShellAtTerminal);
        let reads_elsewhere = name == "recover" && !has_person;
        let lacks_terminal = task.is_err() && (!has_person || flags.contains(&"--json"));
        if NEED_A_TERMINAL.contains(&name) && (lacks_terminal || reads_elsewhere) {
            continue;
        }
        assert_eq!(task, meaning, "{door:?} {words:?}");
    }
    meaning.is_ok()
}

#[test]
fn every_door_makes_the_same_request_of_the_same_words() {
    let folder = tempfile::tempdir().unwrap();
    let mut without_task = Vec::new();

    let is_in_table =
        |command: &&clap::Command| <CommonCommand as clap::Subcommand>::has_subcommand(command.get_name());
    let table: Vec<_> = cli::prompt_commands().filter(is_in_table).collect();
    assert!(table.len() > 80, "{}", table.len());

    for command in table {
        let examples = command.get_after_help().map(ToString::to_string).unwrap_or_default();
        let lines = examples.lines().chain(FURTHER_LINES).filter_map(words_of);
        let own_lines =
            lines.filter(|words| parse(Door::Prompt, words).unwrap().0.name() == command.get_name());

        let has_task: Vec<bool> =
            own_lines.map(|words| compare_doors(&words, command.get_name(), folder.path())).collect();
        assert!(!has_task.is_empty(), "{} has no example", command.get_name());
        if !has_task.contains(&true) {
            without_task.push(command.get_name());
        }
    }

    // A few examples need a screen, an account or files. Of those, only the refusals were compared.
    assert!(without_task.len() <= 10, "{without_task:?}");
}
