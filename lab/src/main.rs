//! `calotype-lab`: filters pictures and takes songs apart, on many machines.
//!
//! `serve` runs the service. People and programs ask it by HTTP ([`http`]). It keeps its records in a database
//! ([`records`], [`songs`], [`accounts`]) and hands jobs to workers ([`worker_connection`]). `worker` runs a worker.
//! [`kinds`] has one file for each kind of work: how it is divided into jobs, and what a job does.

#![cfg_attr(test, allow(clippy::unwrap_used))]
#![allow(missing_docs, reason = "only our programs use it; a clear name needs no comment")]

mod accounts;
mod data_location;
mod equalize;
mod error;
mod folders;
mod http;
mod kinds;
mod listening;
mod needs;
mod objects;
mod output_format;
mod records;
mod rpc;
mod separate;
mod separator_choice;
mod serve;
#[cfg(test)]
#[path = "../../scripts/lib/skip.rs"]
mod skip;
mod song_conversion;
mod songs;
mod state;
mod storage;
mod studio;
mod tags;
mod tasks;
mod time_limit;
mod user;
mod worker;
mod worker_connection;
mod worker_list;

use std::io::IsTerminal as _;
use std::process::ExitCode;

use clap::{Parser, Subcommand};
use error::Result;
// It has no code, and only chooses the features of other crates. Cargo would warn that it is unused.
use workspace_hack as _;

/// Filter pictures and take songs apart, on one or many machines
///
/// `calotype-lab serve` alone does everything on one machine. Workers on other machines can help it.
#[derive(Parser)]
#[command(
    name = "calotype-lab",
    version,
    max_term_width = 100,
    after_help = "Example:
  calotype-lab serve
  calotype-lab worker --controller 192.168.1.5:8480
  calotype-lab equalize scan.jpg -o even.jpg
  calotype-lab separate song.mp3"
)]
struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    Serve(serve::Serve),
    Worker(worker::Worker),
    Equalize(equalize::Equalize),
    Separate(separate::Separate),
    User(user::User),
}

fn main() -> ExitCode {
    // Pictures and songs from outside are read in child processes, which run this same program. Their first argument says so; see
    // `decoder` and `studio`.
    let child_exit =
        decoder::child::run(std::env::args_os()).or_else(|| studio::run_child(std::env::args_os()));
    let child_exit = child_exit.or_else(|| worker::guard::run_child(std::env::args_os()));
    child_exit.unwrap_or_else(run_command)
}

/// Runs the command that the user has typed.
fn run_command() -> ExitCode {
    let cli = Cli::parse();
    let filter = std::env::var("CALOTYPE_LOG").unwrap_or_else(|_| "warn,symphonia=off".into());
    let mut logger = tracing_subscriber::fmt().with_env_filter(filter).with_writer(std::io::stderr);
    if !std::io::stderr().is_terminal() {
        logger = logger.with_ansi(false);
    }
    logger.init();

    let runtime = tokio::runtime::Runtime::new()
        .map_err(|error| error::internal(format!("cannot start the runtime: {error}")));
    let outcome: Result<()> = runtime.and_then(|runtime| {
        runtime.block_on(async {
            match cli.command {
                Command::Serve(command) => command.run().await,
                Command::Worker(command) => command.run().await,
                Command::Equalize(command) => command.run().await,
                Command::Separate(command) => command.run().await,
                Command::User(command) => command.run().await,
            }
        })
    });
    match outcome {
        Ok(()) => ExitCode::SUCCESS,
        Err(error::Error(failure)) => {
            eprintln!("calotype-lab: {}", terminal::clean(&failure.message));
            if !failure.hint.is_empty() {
                eprintln!("  {}", failure.hint);
            }
            ExitCode::from(failure.code.exit_code())
        }
    }
}
