//! `calotype-central`: the central server as a program of its own.

use std::io::{self, Write as _};
use std::path::PathBuf;
use std::process::ExitCode;

use central::admin::{self, AdminError, Admission, ErrorCode, Report, Task};
use central::cli::{self, Args, log_to_stderr};
use clap::{Parser, Subcommand};
use serde::Serialize;

/// Run a central server: it introduces peers to each other and keeps no album
#[derive(Parser)]
#[command(
    name = "calotype-central",
    version,
    args_conflicts_with_subcommands = true,
    after_help = "Example:
  calotype-central --listen 0.0.0.0:7440 --data ~/central --allow ~/members.txt
  calotype-central accounts --data ~/central
  calotype-central health --data ~/central
  calotype-central backup ~/central-2027-01-02 --data ~/central"
)]
struct Cli {
    #[command(flatten)]
    args: Args,
    /// Print the result of a subcommand as one line of JSON
    #[arg(long, global = true)]
    json: bool,
    #[command(subcommand)]
    command: Option<Command>,
}

#[derive(Subcommand)]
enum Command {
    #[command(flatten)]
    Task(Task),
    /// Show the six words of a central server's key, from its data folder
    Words {
        /// Data folder [default: that of the embedded central]
        #[arg(long, value_name = "DIR")]
        data: Option<PathBuf>,
    },
}

/// A line of `--json`, in the same form as `calotype` prints it.
#[derive(Serialize)]
struct JsonLine<'a> {
    schema: u32,
    #[serde(flatten)]
    content: &'a serde_json::Value,
}

fn main() -> anyhow::Result<ExitCode> {
    platform::process::run_main(run)
}

fn run() -> anyhow::Result<ExitCode> {
    let Cli { args, json, command } = Cli::parse();
    log_to_stderr(args.verbose);
    let runtime = tokio::runtime::Runtime::new()?;

    let result = match command {
        Some(Command::Task(task)) => runtime.block_on(task.run(default_folder)),
        Some(Command::Words { data }) => data.map_or_else(default_folder, Ok).and_then(admin::key_words),
        None => {
            let folder = args.data.clone().map_or_else(central::embedded::default_dir, Ok)?;
            match Admission::of(&args, &folder) {
                Ok(admission) => {
                    runtime.block_on(cli::run(args, admission))?;
                    return Ok(ExitCode::SUCCESS);
                }
                Err(error) => Err(error),
            }
        }
    };

    // A reader such as `head` may close the pipe early. That must not change the exit code.
    match print_result(&result, json) {
        Err(error) if error.kind() != io::ErrorKind::BrokenPipe => Err(error.into()),
        _ => Ok(ExitCode::from(result.map_or_else(|error| error.code.exit_code(), |_| 0))),
    }
}

fn default_folder() -> Result<PathBuf, AdminError> {
    let hint = "name the data folder with --data DIR";
    central::embedded::default_dir().map_err(|error| AdminError::new(ErrorCode::Usage, error, hint))
}

fn print_result(result: &Result<Report, AdminError>, as_json: bool) -> io::Result<()> {
    match (result, as_json) {
        (Ok(report), false) => write!(io::stdout(), "{}", report.text),
        (Ok(report), true) => print_json(&report.json),
        (Err(error), false) => writeln!(io::stderr(), "error: {error}\nhint: {}", error.hint),
        (Err(error), true) => print_json(&serde_json::json!({ "error": error })),
    }
}

fn print_json(content: &serde_json::Value) -> io::Result<()> {
    let line = serde_json::to_string(&JsonLine { schema: 1, content })?;
    writeln!(io::stdout(), "{line}")
}
