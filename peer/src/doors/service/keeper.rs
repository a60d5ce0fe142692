//! `calotype service run`, the keeper: runs `calotype up` as its child, until it is told to end. While another calotype has the
//! home, such as a prompt, it waits. If the child fails, as a node does that hangs, it starts another.

use std::io;
use std::path::Path;
use std::process::Stdio;
use std::time::{Duration, Instant, SystemTime};

use cli::api::{Code, Failure, Result};
use cli::control::Control;
use cli::service::{Launch, ServiceFolder, ServiceState};
use cli::ui::failure::ERROR_LABEL;
use platform::signals::Signals;
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::{Child, Command};

use crate::doors::interrupt::stop_signal;

/// How long the keeper tries to get its lock, which `service status` holds for a moment too.
const LOCK_WAIT: Duration = Duration::from_secs(1);
const LOCK_RETRY: Duration = Duration::from_millis(50);
/// Time between two looks at whether the home is free.
const HOME_INTERVAL: Duration = Duration::from_millis(500);
/// The pause after a failure begins with the first and doubles up to the second.
const PAUSE_MIN: Duration = Duration::from_secs(1);
const PAUSE_MAX: Duration = Duration::from_secs(60);
/// How long the child has to end when it is asked to. `up` takes less.
const END_WAIT: Duration = Duration::from_secs(8);

pub(crate) async fn run(home: &Path) -> Result<()> {
    let failed = |error: io::Error| {
        let why = format!("the service of {} cannot start: {error}", home.display());
        Failure::new(Code::NotFound, why, "install it again: \0calotype service install")
    };
    if platform::service::restart_without_window().map_err(failed)? {
        return Ok(());
    }
    let mut stop = stop_signal()?;
    let folder = ServiceFolder::of(home);
    // If the home is on a disk that is not there yet, this fails, and no new home is made in its place.
    let launch = folder.launch().map_err(failed)?;
    let deadline = Instant::now() + LOCK_WAIT;
    let _lock = loop {
        match folder.become_keeper().map_err(failed)? {
            Some(lock) => break lock,
            None if Instant::now() > deadline => return Ok(()),
            None => tokio::time::sleep(LOCK_RETRY).await,
        }
    };
    let keeper = Keeper { home, folder, launch };
    let mut pause = PAUSE_MIN;
    loop {
        tokio::select! {
            () = keeper.wait_for_home() => {}
            () = stop.received() => return Ok(()),
        }
        let began = Instant::now();
        let Err(problem) = keeper.run_node(&mut stop).await else { return Ok(()) };
        if began.elapsed() > PAUSE_MAX {
            pause = PAUSE_MIN;
        }
        keeper.folder.write_state(ServiceState::Failing, Some(&problem));
        keeper.note(&format!("the node has failed, and starts again in {} s: {problem}", pause.as_secs()));
        tokio::select! {
            () = tokio::time::sleep(pause) => pause = PAUSE_MAX.min(pause * 2),
            () = stop.received() => return Ok(()),
        }
    }
}

struct Keeper<'a> {
    home: &'a Path,
    folder: ServiceFolder,
    launch: Launch,
}

impl Keeper<'_> {
    async fn wait_for_home(&self) {
        let control = Control::for_home(self.home);
        if control.is_reachable().await {
            self.folder.write_state(ServiceState::Waiting, None);
            self.note("waiting until the calotype that runs here ends");
            while control.is_reachable().await {
                tokio::time::sleep(HOME_INTERVAL).await;
            }
        }
    }

    /// Runs a node until it ends, or `stop` comes. The error says why it failed.
    async fn run_node(&self, stop: &mut Signals) -> Result<(), String> {
        self.folder.write_state(ServiceState::Starting, None);
        self.note("starting the node");
        let mut child = self.start_child().map_err(|error| format!("it cannot be started: {error}"))?;
        let (id, messages) = (child.id(), child.stderr.take());
        let ending = async {
            let mut last_error = None;
            let mut lines = BufReader::new(messages?).split(b'\n');
            while let Ok(Some(line)) = lines.next_segment().await {
                let line = String::from_utf8_lossy(&line);
                self.log(&line);
                last_error =
                    line.strip_prefix(ERROR_LABEL).map(|rest| rest.trim_start().to_owned()).or(last_error);
            }
            last_error
        };
        let mut ending = std::pin::pin!(async { tokio::join!(ending, child.wait()) });
        tokio::select! {
            (last_error, status) = &mut ending => match status {
                Ok(status) if status.success() => Ok(()),
                Ok(status) => Err(last_error.unwrap_or_else(|| format!("it ended with {status}"))),
                Err(error) => Err(error.to_string()),
            },
            () = stop.received() => {
                // A child that does not end by itself is killed when it is dropped.
                if id.is_some_and(|id| platform::process::ask_to_end(id).is_ok()) {
                    let _ = tokio::time::timeout(END_WAIT, ending).await;
                }
                self.note("stopped");
                Ok(())
            }
        }
    }

    fn start_child(&self) -> io::Result<Child> {
        // The installed path has the newest version after an update, and nothing after a move.
        let mut command = match Path::new(&self.launch.program) {
            program if program.exists() => Command::new(program),
            _ => Command::new(platform::process::own_program()?),
        };
        command.arg("--home").arg(self.home).args(["--color=never", "up"]).args(&self.launch.flags);
        command.arg("--ready-file").arg(self.folder.ready_file());
        for (name, value) in &self.launch.variables {
            match value {
                Some(value) => command.env(name, value),
                None => command.env_remove(name),
            };
        }
        let child = command.stdin(Stdio::null()).stderr(Stdio::piped()).kill_on_drop(true).spawn()?;
        platform::process::end_with_this_process(child.id());
        Ok(child)
    }

    /// Logs a line of the keeper's own. Those of the node bring their time with them.
    fn note(&self, text: &str) {
        let now_ms = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().as_secs() * 1000;
        self.log(&format!("{} {text}", node::run::rfc3339(now_ms)));
    }

    /// Standard error leads to systemd's journal.
    fn log(&self, line: &str) {
        cli::ui::write_last_message(&format!("{line}\n"));
        let _ = self.folder.add_to_log(line);
    }
}
