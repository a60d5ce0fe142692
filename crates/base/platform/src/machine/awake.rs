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
        // Not every desktop heeds `idle` alone. Since systemd 257, the mode `block` also refuses the user's own wish to suspend.
        // `block-weak` does not, but older versions do not know it.
        for mode in ["--mode=block-weak", "--mode=block"] {
            let arguments = ["--what=idle:sleep", mode, "--who=calotype", "--why", reason];
            if hold_by("systemd-inhibit", &arguments, dropped) {
                break;
            }
        }
    }
}

/// Has a program run `cat`, which ends when its input is closed, and so also when this process is killed. Returns `false` at once if
/// the program refuses.
#[cfg(unix)]
fn hold_by(program: &str, arguments: &[&str], dropped: &Receiver<()>) -> bool {
    use std::io::{Read as _, Write as _};
    use std::process::{Command, Stdio};

    let mut command = Command::new(program);
    command.args(arguments).arg("cat").stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null());
    crate::process::shield_from_terminal(&mut command);
    let Ok(mut child) = command.spawn() else { return false };

    // A byte comes back only if the program has started `cat`.
    let is_sent = child.stdin.as_mut().is_some_and(|input| input.write_all(b"\n").is_ok());
    let is_held = is_sent && child.stdout.as_mut().is_some_and(|output| output.read_exact(&mut [0]).is_ok());
    if is_held {
        let _ = dropped.recv();
    }

    // This closes the input first.
    let _ = child.wait();
    is_held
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
        assert!(thread.join().unwrap());
        assert!(!mark.exists());
    }

    #[test]
    fn a_refusal_is_noticed_while_the_guard_is_still_there() {
        let (_held, dropped) = channel();
        assert!(!hold_by("sh", &["-c", "exit 1"], &dropped));
    }
}
