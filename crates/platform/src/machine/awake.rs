//! Keeps the machine from falling asleep by itself. The screen may still go dark, and a closed lid still puts it to sleep.

use std::sync::mpsc::{Receiver, Sender, channel};

/// The machine stays awake until this is dropped, or the process dies. Where the system refuses, it does nothing.
#[derive(Debug)]
#[must_use]
pub struct StayAwake {
    _held: Sender<()>,
}

impl StayAwake {
    /// Returns at once. Linux shows the `reason` to the user.
    pub fn new(reason: &str) -> StayAwake {
        let (reason, (held, dropped)) = (reason.to_owned(), channel());
        let _ = std::thread::Builder::new().name("awake".into()).spawn(move || hold(&reason, &dropped));
        StayAwake { _held: held }
    }
}

#[cfg(windows)]
#[allow(unsafe_code)]
fn hold(_reason: &str, dropped: &Receiver<()>) {
    use windows_sys::Win32::System::Power::{ES_CONTINUOUS, ES_SYSTEM_REQUIRED, SetThreadExecutionState};

    // SAFETY: it takes only flags. The state ends with this thread.
    unsafe { SetThreadExecutionState(ES_CONTINUOUS | ES_SYSTEM_REQUIRED) };
    let _ = dropped.recv();
}

#[cfg(unix)]
fn hold(reason: &str, dropped: &Receiver<()>) {
    if cfg!(target_os = "macos") {
        hold_by("/usr/bin/caffeinate", &["-i"], dropped);
    } else if std::path::Path::new("/run/systemd/system").exists() {
        // Not every desktop heeds `idle` alone.
        hold_by("systemd-inhibit", &["--what=idle:sleep", "--who=calotype", "--why", reason], dropped);
    }
}

/// Has a program run `cat`, which ends when its input is closed, and so also when this process is killed.
#[cfg(unix)]
fn hold_by(program: &str, arguments: &[&str], dropped: &Receiver<()>) {
    use std::process::{Command, Stdio};

    let mut command = Command::new(program);
    command.args(arguments).arg("cat").stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());
    crate::process::shield_from_terminal(&mut command);
    if let Ok(mut child) = command.spawn() {
        let _ = dropped.recv();
        // This closes the input first.
        let _ = child.wait();
    }
}

#[cfg(unix)]
#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_program_runs_until_the_guard_is_dropped() {
        let folder = tempfile::tempdir().unwrap();
        let (mark, (held, dropped)) = (folder.path().join("awake"), channel());
        let path = mark.to_str().unwrap().to_owned();
        let script = r#": >"$0"; command -p "$1"; command -p rm "$0""#;
        let thread = std::thread::spawn(move || hold_by("sh", &["-c", script, &path], &dropped));
        while !mark.exists() {
            assert!(!thread.is_finished());
            std::thread::sleep(std::time::Duration::from_millis(5));
        }
        drop(StayAwake { _held: held });
        thread.join().unwrap();
        assert!(!mark.exists());
    }
}
