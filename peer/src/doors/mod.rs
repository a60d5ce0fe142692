//! The entry of the program `calotype`: reads the command line, and hands over to one of the *doors*.
//!
//! The *node* is the running peer: it owns the *home* (the folder with the user's account and albums), and talks to other members.
//! A door is a way in which a person or a script reaches it:
//!
//! | started as | door |
//! |---|---|
//! | `calotype COMMAND` | `oneshot`: one command |
//! | `calotype`, at a terminal | `repl`: the interactive prompt |
//! | `calotype < FILE` | `script`: one command on each line |
//! | `calotype up` | `up`: the node as a service |
//! | `calotype service` | `service`: has the system run `up` |
//! | `calotype gallery` | `gallery`: a page for the browser |
//!
//! All doors send requests to the node's control socket, even if the node runs in the same process. Commands that bring their own
//! machinery, such as `apply`, `demo` and `fsck`, start here too. The file ends with helpers that all of them share.

use std::ffi::OsString;
use std::io::IsTerminal;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use cli::ParsedLine;
use cli::api::{Code, Failure, HouseholdAction, Result};
use cli::host::run_blocking;
use cli::names::Spelling;
use cli::service::{Service, ServiceAction};
use cli::settings::Settings;
use cli::ui::help;
use cli::ui::help::HelpPages;
use cli::ui::{Paint, Ui, offers};
use cli::up::Up;
use cli::{Cli, Color, Context, GlobalFlags, ShellCommand};
use node::Periods;
use perform::CommandError;
use platform::surroundings;

mod add_vault;
mod apply;
mod browse;
mod compare;
mod demo;
mod drawing;
mod encoding;
mod folder;
mod folder_job;
mod follow;
mod fsck;
mod gallery;
mod image_file;
mod interrupt;
mod join;
mod lasting_news;
mod line_meaning;
mod man_pages;
mod new_file;
mod oneshot;
mod password;
mod people_at_home;
mod perform;
mod preview;
mod prompted_line;
mod question;
mod recipe_names;
mod repeat;
mod repl;
mod restore_backup;
mod save_to_output;
mod script;
mod second_reading;
mod serve;
mod service;
mod up;
mod watching;

/// The exit code after Ctrl-C, as shells have it: 128 and the number of the signal, 2.
const CANCELLED: u8 = 130;

/// What one `-v` logs: those of our own crates that write to the log, but no library. Each stands for all names that begin so.
const OWN_LOGS: [&str; 16] = [
    "album", "backup", "central", "cli", "editing", "gallery", "household", "net", "node", "peer", "publish",
    "search", "status", "store", "succession", "vault",
];

/// Twice the usual size. Without optimisation, each request that carries out another one takes several hundred kilobytes of stack.
const THREAD_STACK_BYTES: usize = 4 << 20;

/// How the program was started: the settings, the flags, and the folder. All doors need this.
struct Invocation {
    settings: Settings,
    flags: GlobalFlags,
    /// The command that was given in the shell.
    parsed_line: ParsedLine,
    cwd: PathBuf,
    /// The folder that `~` stands for.
    user_home: Option<PathBuf>,
    /// Whether a script goes on after a line that failed.
    keep_going: bool,
    /// Whether a command neither waits for the changes of other members, nor until they have its own.
    no_sync: bool,
    /// Whether replies come with their details.
    is_verbose: bool,
    /// What offered commands have to name.
    scope: offers::LineScope,
}

impl Invocation {
    /// The output for a command from the shell.
    fn ui(&self) -> Ui {
        Ui {
            is_verbose: self.is_verbose,
            says_yes: self.flags.yes,
            no_input: self.flags.no_input,
            scope: self.scope.clone(),
            home: Some(self.settings.home.value.clone()),
            ..Ui::new(self.flags.json, Spelling::Shell, self.settings.color.value)
        }
    }

    /// What is needed to turn a parsed command into a task. `flags` are those of its line.
    fn context<'a>(&'a self, flags: &'a GlobalFlags) -> Context<'a> {
        Context::new(flags, &self.settings, &self.cwd, self.user_home.as_deref())
            .with_terminal(std::io::stdin().is_terminal())
            .with_words(&self.parsed_line.typed_words)
    }

    /// The path that a word of the program's own command line means. A shell leaves the `~` of `--data=~/central` as it is.
    fn absolute(&self, path: &Path) -> PathBuf {
        cli::paths::make_absolute(path, &self.context(&self.flags))
    }

    /// The flags of a line in a script or at the prompt. Flags that it does not have are taken from the program's own.
    fn line_flags(&self, line: GlobalFlags) -> GlobalFlags {
        let program_flags = &self.flags;
        let line_has_password = line.password_file.is_some() || line.password_stdin;
        GlobalFlags {
            album_is_inherited: line.album.is_none(),
            album: line.album.or_else(|| program_flags.album.clone()),
            json: line.json || program_flags.json,
            no_input: line.no_input || program_flags.no_input,
            yes: line.yes || program_flags.yes,
            password_file: if line_has_password {
                line.password_file
            } else {
                program_flags.password_file.clone()
            },
            password_stdin: line.password_stdin || (!line_has_password && program_flags.password_stdin),
            password_is_inherited: !line_has_password,
            prompt_album: None,
        }
    }
}

pub(crate) fn main(periods: Periods) -> ExitCode {
    terminal::time::use_local();
    let words: Vec<OsString> = std::env::args_os().collect();
    ExitCode::from(run(words, periods))
}

/// Runs the program with these arguments. Returns the exit code.
pub fn run(words: Vec<OsString>, periods: Periods) -> u8 {
    // If the flags cannot be read, the failure is still printed as JSON if `--json` is among them.
    let wants_json = words.iter().any(|word| word == "--json");
    let typed_words =
        || -> Vec<String> { words.iter().skip(1).map(|word| word.to_string_lossy().into_owned()).collect() };
    let (cli, parsed_line) = match cli::parse_shell(&words) {
        Ok(parsed) => parsed,
        // What clap calls an error may be the answer to `--help` or `--version`.
        Err(error) if cli::usage::is_answer(&error) => {
            let as_json = false;
            let ui = Ui::new(as_json, Spelling::Shell, Color::Auto);
            let text = match error.kind() {
                clap::error::ErrorKind::DisplayVersion => error.to_string(),
                _ => HelpPages::for_ui(&ui).for_line(&typed_words()),
            };
            return exit_code_of_output(ui.print_text(&text));
        }
        Err(error) => {
            // Only a refused line pays for the look at all names.
            if let Some(words) = cli::names::with_command_in_known_case(&words) {
                return run(words, periods);
            }

            let scope = offers::LineScope::of_words(&typed_words());
            let ui = Ui { scope, ..Ui::new(wants_json, Spelling::Shell, Color::Auto) };
            let failure = cli::usage::failure_of_line(&error, &typed_words(), Spelling::Shell);
            return second_reading::run_again_in_shell(&typed_words(), failure, periods, &ui);
        }
    };
    let (invocation, command) = match read_invocation(cli, parsed_line, periods) {
        Ok(invocation_and_command) => invocation_and_command,
        Err(failure) => return report_failure(&Ui::new(wants_json, Spelling::Shell, Color::Auto), &failure),
    };
    let result = match command {
        Some(ShellCommand::Common(command)) => {
            match command.into_task(&invocation.context(&invocation.flags)) {
                Err(failure) => {
                    Ok(second_reading::run_again_in_shell(&typed_words(), failure, periods, &invocation.ui()))
                }
                task => oneshot::run_task(&invocation, task),
            }
        }
        Some(ShellCommand::Up(flags)) => up::run(&invocation, flags),
        Some(ShellCommand::Service(arguments)) => service::run(&invocation, arguments),
        Some(ShellCommand::Household(arguments)) => people_at_home::run(&invocation, arguments),
        Some(ShellCommand::Central(command)) => serve::run(&invocation, command),
        Some(ShellCommand::Demo(flags)) => demo::run(&invocation, flags),
        Some(ShellCommand::Apply(flags)) => apply::run(&invocation, &flags),
        Some(ShellCommand::Gallery(flags)) => gallery::run(&invocation, &flags),
        Some(ShellCommand::Fsck(_)) => fsck::run(&invocation),
        Some(ShellCommand::Backup(flags)) => {
            oneshot::run_task(&invocation, flags.into_task(&invocation.context(&invocation.flags)))
        }
        Some(ShellCommand::RestoreBackup(flags)) => restore_backup::run(&invocation, &flags),
        Some(ShellCommand::Man(flags)) => man_pages::man(&invocation, &flags),
        Some(ShellCommand::Completions(flags)) => man_pages::completions(&invocation, &flags),
        Some(ShellCommand::Help(arguments)) => {
            let ui = invocation.ui();
            help::answer(&arguments.topic, &ui).map(|text| exit_code_of_output(ui.print_text(&text)))
        }
        None if std::io::stdin().is_terminal() => Ok(repl::run(&invocation)),
        None => Ok(script::run(&invocation)),
    };
    result.unwrap_or_else(|failure| report_failure(&invocation.ui(), &failure))
}

/// Reads the settings and starts logging. Also returns the command, if one was given.
fn read_invocation(
    cli: Cli,
    parsed_line: ParsedLine,
    periods: Periods,
) -> Result<(Invocation, Option<ShellCommand>)> {
    let cwd = surroundings::current_folder().map_err(|e| {
        let hint = "go to another folder first";
        Failure::new(Code::Usage, format!("the current folder cannot be used: {e}"), hint)
    })?;
    // `up --listen` and `--listen up` mean the same.
    let node_flags = match &cli.command {
        Some(
            ShellCommand::Up(Up { node, .. })
            | ShellCommand::Service(Service { action: Some(ServiceAction::Install(node)) }),
        ) => cli::NodeFlags {
            replication: node.replication.or(cli.node.replication),
            listen: node.listen.or(cli.node.listen),
            no_lan: node.no_lan || cli.node.no_lan,
            no_mdns: node.no_mdns || cli.node.no_mdns,
            no_internet: node.no_internet || cli.node.no_internet,
        },
        _ => cli.node.clone(),
    };
    let settings = Settings::read(&cli.process, &node_flags, &cwd, &platform::dirs::own_variable)?;
    let settings = Settings { periods, ..settings };
    let is_service = match &cli.command {
        Some(ShellCommand::Up(_)) => true,
        Some(ShellCommand::Household(arguments)) => matches!(arguments.action, Some(HouseholdAction::Run)),
        _ => false,
    };
    let default_filter = match &cli.command {
        Some(ShellCommand::Central(command)) if command.subcommand.is_none() => {
            Some(central::cli::DEFAULT_LOG_FILTER)
        }
        // zeromq's warnings are left out: after a logout it warns that the file of a socket is gone, but nothing is wrong.
        _ if is_service => Some("warn,zeromq=error"),
        _ => None,
    };
    start_logging(cli.process.verbose, default_filter);

    // The lines of a prompt or a script inherit `--album`. The next command in the shell does not.
    let offered_album = cli.flags.album.clone().filter(|_| cli.command.is_some());
    let scope = offers::LineScope::new(offered_album, cli.process.home.as_deref());

    let invocation = Invocation {
        settings,
        flags: cli.flags,
        parsed_line,
        cwd,
        user_home: platform::dirs::UserFolders::OWN.home(),
        keep_going: cli.keep_going,
        no_sync: cli.process.no_sync,
        is_verbose: cli.process.verbose > 0,
        scope,
    };
    Ok((invocation, cli.command))
}

/// Starts logging to stderr, as CALOTYPE_LOG and the number of `-v` say. If neither is given, `default_filter` says what to
/// log. Only services have one, and other commands log nothing.
fn start_logging(verbosity: u8, default_filter: Option<&str>) {
    let filter_set = surroundings::text_variable("CALOTYPE_LOG").filter(|f| !f.is_empty());
    let filter = match (filter_set, verbosity) {
        (Some(filter), _) => filter,
        (None, 0) => match default_filter {
            Some(filter) => filter.to_owned(),
            None => return,
        },
        (None, 1) => {
            let own_logs = OWN_LOGS.map(|name| format!("{name}=info"));
            format!("{},{}", default_filter.unwrap_or("off"), own_logs.join(","))
        }
        (None, _) => "debug".to_owned(),
    };
    let _ = tracing_subscriber::fmt()
        .with_env_filter(tracing_subscriber::EnvFilter::new(filter))
        .with_writer(|| LogWriter)
        .with_ansi(std::io::stderr().is_terminal())
        .try_init();
}

/// Writes to stderr, without the marks that a logged hint may have.
struct LogWriter;

impl std::io::Write for LogWriter {
    fn write(&mut self, line: &[u8]) -> std::io::Result<usize> {
        let text = cli::api::marks::without_marks(&String::from_utf8_lossy(line));
        std::io::stderr().write_all(text.as_bytes())?;
        Ok(line.len())
    }

    fn flush(&mut self) -> std::io::Result<()> {
        std::io::stderr().flush()
    }
}

/// Runs asynchronous work to its end.
fn block_on<T>(work: impl Future<Output = Result<T>>) -> Result<T> {
    let mut builder = tokio::runtime::Builder::new_multi_thread();
    let given = surroundings::given();
    builder.on_thread_start(move || surroundings::give(given.clone()));

    let runtime = builder.thread_stack_size(THREAD_STACK_BYTES).enable_all().build().map_err(|e| {
        let hint = "end other programs and try again";
        Failure::new(Code::Internal, format!("no threads to work with: {e}"), hint)
    })?;
    let result = runtime.block_on(work);

    match surroundings::given() {
        // The process goes on, so its end will not close the files and sockets that tasks still have.
        Some(_) => drop(runtime),
        None => runtime.shutdown_background(),
    }
    result
}

/// Shows a failure and returns its exit code.
fn report_failure(ui: &Ui, failure: &Failure) -> u8 {
    match ui.print_failure(failure) {
        Err(e) if e.kind() != std::io::ErrorKind::BrokenPipe => 1,
        _ => failure.code.exit_code(),
    }
}

/// The exit code after printing to stdout; `printed` is the result of that. A closed pipe is no failure, as its reader has read
/// enough. Any other failure is shown on stderr.
fn exit_code_of_output(printed: std::io::Result<()>) -> u8 {
    match printed.map_err(CommandError::from) {
        Ok(()) | Err(CommandError::BrokenPipe) => 0,
        Err(CommandError::Declined) => CANCELLED,
        Err(CommandError::Failure(failure)) => {
            cli::ui::write_last_message(&cli::ui::failure::text(&failure, Spelling::Shell, Paint::Plain));
            failure.code.exit_code()
        }
    }
}
