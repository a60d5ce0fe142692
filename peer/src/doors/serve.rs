//! `calotype central`: runs a central server, the small server where peers have their accounts and find each other. The server
//! itself is in the crate `central`; this file fills in its arguments and explains its failures.
//!
//! The subcommand `words` shows the server's key as six words, which people can compare. `trust` has this user's peer accept a
//! server's new key. The subcommands for operators are defined in `central::admin`.

use std::io::Write as _;
use std::path::{Path, PathBuf};

use central::admin::{AdminError, Admission, ErrorCode, Task};
use central::cli::RunError;
use central::folder::FolderError;
use central::server::ServeError;
use central::store::StoreError;
use data_encoding::HEXLOWER;

use super::{Invocation, block_on, exit_code_of_output};
use cli::api::{Code, Failure, Reply, Result};
use cli::central::{Central, CentralCommand, CentralKey};

/// Runs the server until it is told to end, or one of the other subcommands. Returns the exit code.
pub(crate) fn run(invocation: &Invocation, command: Central) -> Result<u8> {
    let mut args = match command.subcommand {
        None => command.args,
        Some(CentralCommand::Trust(trust)) => {
            return super::oneshot::run_task(invocation, Ok(trust.into_task()));
        }
        Some(CentralCommand::Task(task)) => return run_task(invocation, task),
        Some(CentralCommand::Words { data }) => {
            let key = Reply::new(read_key(&server_folder(invocation, data))?);
            return Ok(exit_code_of_output(invocation.ui().print_reply(&key)));
        }
    };

    let folder = server_folder(invocation, args.data.take());
    args.allow = args.allow.map(|file| invocation.absolute(&file));
    let admission = Admission::of(&args, &folder).map_err(admin_failure)?;
    args.data = Some(folder);
    // `listen` is empty without `--listen`, and then the server chooses an address. But if the settings rule out the local network,
    // only this machine may reach the server.
    if args.listen.is_empty() && !invocation.settings.lan.value {
        args.listen = "127.0.0.1:0".to_owned();
    }
    args.ready_file = args.ready_file.map(|file| invocation.absolute(&file));
    block_on(async {
        let served = central::cli::run(args, admission).await;
        served.map(|()| 0).map_err(|error| server_failure(&error))
    })
}

fn run_task(invocation: &Invocation, mut task: Task) -> Result<u8> {
    let (Task::Accounts { data, .. } | Task::Health { data, .. } | Task::Backup { data, .. }) = &mut task;
    *data = data.as_deref().map(|folder| invocation.absolute(folder));
    if let Task::Backup { to, .. } = &mut task {
        *to = invocation.absolute(to);
    }

    block_on(async {
        let default_folder = || Ok(server_folder(invocation, None));
        let report = task.run(default_folder).await.map_err(admin_failure)?;

        let printed = if invocation.flags.json {
            std::io::stdout().write_all(cli::ui::json::to_line(&report.json).as_bytes())
        } else {
            invocation.ui().print_text(&report.text)
        };
        Ok(exit_code_of_output(printed))
    })
}

fn admin_failure(error: AdminError) -> Failure {
    let code = match error.code {
        ErrorCode::Usage => Code::Usage,
        ErrorCode::NotFound => Code::NotFound,
        ErrorCode::Denied => Code::Denied,
        ErrorCode::Unreachable => Code::Unreachable,
        ErrorCode::Partial => Code::Partial,
        ErrorCode::Damaged => Code::Damaged,
        ErrorCode::DiskFull => Code::DiskFull,
        ErrorCode::Exists => Code::Exists,
    };
    Failure::new(code, error.message, error.hint)
}

/// The server's folder: the one that `--data` names. Without that flag it is the folder of the embedded central, the server that
/// peers on this machine run by themselves.
fn server_folder(invocation: &Invocation, data: Option<PathBuf>) -> PathBuf {
    let embedded_folder = || invocation.settings.central_dir.value.clone();
    invocation.absolute(&data.unwrap_or_else(embedded_folder))
}

fn read_key(folder: &Path) -> Result<CentralKey> {
    let key = central::identity::read_fingerprint(folder).map_err(|error| {
        let message = format!("no central's key is in {}: {error}", folder.display());
        let hint = "name the folder that the central was started with: --data DIR";
        Failure::new(Code::NotFound, message, hint)
    })?;
    Ok(CentralKey { key: HEXLOWER.encode(&key), words: central::words::fingerprint(&key) })
}

fn server_failure(error: &RunError) -> Failure {
    let (code, hint) = match error {
        RunError::Serve(ServeError::Folder(FolderError::Held { .. })) => (
            Code::Busy,
            "that central serves this folder already; use it, or name another folder with --data",
        ),
        RunError::Serve(ServeError::Folder(FolderError::NotOurs { .. })) => {
            (Code::Denied, "name another folder with --data")
        }
        // Another program has locked the server's database.
        RunError::Serve(ServeError::Store(StoreError::Busy { .. })) => {
            (Code::Busy, "wait until it is done, or end it, and start again")
        }
        RunError::Serve(ServeError::Store(StoreError::Full { .. })) => {
            (Code::DiskFull, "free some space and start again")
        }
        RunError::Serve(ServeError::Listen { .. }) | RunError::Listen { .. } => {
            (Code::Usage, "name a free address of this computer: --listen 127.0.0.1:0 takes any free port")
        }
        RunError::ReadyFile(_) => (Code::NotFound, "name a file in a folder that is there and yours"),
        _ => (Code::Internal, "run it again with -vv to see more"),
    };
    Failure::new(code, error.to_string(), hint)
}
