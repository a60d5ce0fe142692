//! Runs an outside program so that nothing of it outlives its job, even if the worker is killed.
//!
//! A small process, the *guard*, stands between the worker and each program, and reads a pipe from the worker. That pipe closes when
//! the job ends, and however the worker ends. The guard then kills the program and deletes its files. On Linux it also adopts the
//! orphans among the program's descendants, and so finds those that have left the process group, as `timeout` and `setsid` do.

use std::ffi::{OsStr, OsString};
use std::io::{self, Read as _, Write as _};
use std::os::unix::process::{CommandExt as _, ExitStatusExt as _};
use std::path::Path;
use std::process::{ChildStderr, Command, ExitCode, ExitStatus, Stdio};
use std::sync::mpsc;
use std::thread;

use rustix::io::retry_on_intr;
use rustix::process::{Pid, Signal, WaitOptions, getpid, kill_process, kill_process_group, wait, waitpid};
use tokio::io::{AsyncBufReadExt as _, BufReader};

/// The first argument of the guard. The job's folder, the program and its arguments follow.
const GUARD_ARGUMENT: &str = "--guard-algorithm";
/// How much of the end of a program's error messages is kept, in bytes.
const MESSAGES_BYTES_MAX: usize = 2_000;
/// Longest line of them that the user sees, in characters.
const MESSAGE_CHARS_MAX: usize = 300;

/// What the guard tells the worker, in one line of JSON: the program's raw wait status and last message, or why it did not start.
type Report = Result<(i32, String), String>;

/// The worker's handle of a guard. Dropping this closes the pipe.
pub(super) struct Guard(tokio::process::Child);

impl Guard {
    /// Starts a program whose files are in the temporary `folder`.
    pub(crate) fn start(
        folder: &Path,
        program: &str,
        arguments: impl Iterator<Item = OsString>,
    ) -> io::Result<Guard> {
        let mut command = tokio::process::Command::new(platform::process::own_program()?);
        command
            .arg(GUARD_ARGUMENT)
            .arg(folder)
            .arg(program)
            .args(arguments)
            .env_remove(super::TOKEN_VARIABLE);
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null());

        // In its own group, so that it survives a signal to the worker's group.
        command.process_group(0).spawn().map(Guard)
    }

    /// Waits for the end of the program. Returns its status, and its [`last_message`].
    pub(crate) async fn wait(&mut self) -> io::Result<(ExitStatus, String)> {
        let pipe = self.0.stdout.take().ok_or(io::ErrorKind::BrokenPipe)?;
        let line = BufReader::new(pipe).lines().next_line().await?;
        let line = line.ok_or_else(|| io::Error::other("the process that guards it was killed"))?;

        let (status, message) = serde_json::from_str::<Report>(&line)?.map_err(io::Error::other)?;
        Ok((ExitStatus::from_raw(status), message))
    }
}

/// Does the guard's work, if this process was started as one.
pub(crate) fn run_child(arguments: impl IntoIterator<Item = OsString>) -> Option<ExitCode> {
    let mut arguments = arguments.into_iter().skip(1);
    if arguments.next()? != GUARD_ARGUMENT {
        return None;
    }
    let folder = arguments.next()?;
    let program = arguments.next()?;

    let report: Report = run_program(&program, arguments).map_err(|error| error.to_string());
    let _ = writeln!(io::stdout(), "{}", serde_json::json!(report));

    // The worker still has to read the result.
    wait_for_end_of_job();
    let _ = platform::scratch::remove_folder(folder);
    Some(ExitCode::SUCCESS)
}

fn wait_for_end_of_job() {
    let _ = io::stdin().read_to_end(&mut Vec::new());
}

fn run_program(program: &OsStr, arguments: impl Iterator<Item = OsString>) -> io::Result<(i32, String)> {
    // An emulator may lack this call. The process group is ended there all the same.
    #[cfg(target_os = "linux")]
    let _ = rustix::process::set_child_subreaper(Some(getpid()));

    let mut command = Command::new(program);
    command.args(arguments).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::piped());
    let mut child = command.process_group(0).spawn()?;
    let leader = Pid::from_child(&child);
    let message = thread::spawn(move || last_message(child.stderr.take()));

    // Either the job ends first, or the program.
    let (job_ended, first_end) = mpsc::channel();
    let program_ended = job_ended.clone();
    thread::spawn(move || {
        wait_for_end_of_job();
        let _ = job_ended.send(());
    });
    let status = thread::spawn(move || {
        let status = wait_for_program(leader);
        let _ = program_ended.send(());
        status
    });
    let _ = first_end.recv();

    let _ = kill_process_group(leader, Signal::KILL);
    let status = status.join().map_err(|_| io::ErrorKind::Other)?;
    kill_orphans();

    // Only now has everybody let go of the pipe for messages.
    Ok((status?, message.join().unwrap_or_default()))
}

/// Returns the program's raw wait status. Orphans that end meanwhile are collected too, or they would stay as zombies.
fn wait_for_program(program: Pid) -> io::Result<i32> {
    loop {
        if let Some((ended, status)) = retry_on_intr(|| wait(WaitOptions::empty()))?
            && ended == program
        {
            return Ok(status.as_raw());
        }
    }
}

/// Kills one generation after the other: the children of a killed orphan are adopted in turn.
fn kill_orphans() {
    loop {
        let mut killed = own_children();
        killed.retain(|orphan| kill_process(*orphan, Signal::KILL).is_ok());
        if killed.is_empty() {
            return;
        }

        for orphan in killed {
            let _ = waitpid(Some(orphan), WaitOptions::empty());
        }
    }
}

/// Empty on a system without `/proc`.
fn own_children() -> Vec<Pid> {
    let parent_line = format!("\nPPid:\t{}\n", getpid().as_raw_nonzero());
    let as_child = |entry: std::fs::DirEntry| {
        let id = Pid::from_raw(entry.file_name().to_str()?.parse().ok()?)?;
        let status = std::fs::read(entry.path().join("status")).ok()?;
        String::from_utf8_lossy(&status).contains(&parent_line).then_some(id)
    };

    let Ok(entries) = std::fs::read_dir("/proc") else { return Vec::new() };
    entries.flatten().filter_map(as_child).collect()
}

/// Reads a program's error messages to their end. Returns the last line after a colon, or nothing.
fn last_message(pipe: Option<ChildStderr>) -> String {
    let Some(mut pipe) = pipe else { return String::new() };
    let (mut end, mut piece) = (Vec::new(), vec![0; MESSAGES_BYTES_MAX]);
    while let Ok(length @ 1..) = pipe.read(&mut piece) {
        end.extend_from_slice(&piece[..length]);
        end.drain(..end.len().saturating_sub(MESSAGES_BYTES_MAX));
    }
    let text = String::from_utf8_lossy(&end);
    let line = text.split(['\n', '\r']).rfind(|line| !line.trim().is_empty());
    let shown =
        |line: &str| line.chars().filter(|c| !c.is_control()).take(MESSAGE_CHARS_MAX).collect::<String>();
    line.map(|line| format!(": {}", shown(line))).unwrap_or_default()
}
