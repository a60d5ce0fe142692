//! `calotype up`: runs the node (the peer itself) without a prompt until it is told to end, for example as a service of the system.
//!
//! It starts the node, which locks the home (the folder with the user's account and albums). It logs in if `--user` asks for that,
//! enters the album of `--album`, and says that it is ready: in the ready file, to systemd, and on the screen. From then on it serves
//! the gallery if that was asked for, and watches the folder that the settings may name, until SIGTERM or Ctrl-C comes or the node ends.

mod login;
mod watching;

use std::path::Path;
use std::time::Duration;

use cli::api::Command as _;
use platform::disk::{self, Readers, Synced};
use serde::Serialize;

use super::interrupt::stop_signal;
use super::{Invocation, block_on};
use cli::api::{Code, EnterAlbum, Failure, PromptFacts, Result, Unsent};
use cli::control::Control;
use cli::host::warn_other_central;
use cli::ui::Ui;
use cli::up::Up;
use node::{self, RunningNode};

/// How long to wait for another process that is just leaving the home.
const LOCK_WAIT: Duration = Duration::from_secs(2);
/// How long the node may take to end after SIGTERM. What is not done by then is done at the next start.
const EXIT_TIMEOUT: Duration = Duration::from_millis(4_500);
/// How much of that time the members have to say which photos they have.
const UNSENT_WAIT: Duration = Duration::from_millis(400);

/// The content of the ready file (`--ready-file`), by which scripts learn that the node has started, and how to reach it.
#[derive(Serialize)]
struct Ready<'a> {
    control: &'a Path,
    peer_address: String,
    pid: u32,
    user: Option<String>,
    album: Option<String>,
}

pub(crate) fn run(invocation: &Invocation, flags: Up) -> Result<u8> {
    block_on(run_service(invocation, &flags, &invocation.ui()))
}

async fn run_service(invocation: &Invocation, flags: &Up, ui: &Ui) -> Result<u8> {
    let mut stop_signal = stop_signal()?;
    if flags.user.is_none() {
        cli::host::warn_if_home_is_missing(&invocation.settings);
    }
    let running = cli::host::start_node(&invocation.settings, LOCK_WAIT).await?;
    running.limit_rates(invocation.settings.rate_limits());
    running.delay_purges(invocation.settings.purge_delay.value);
    let _notifier = cli::start_notifier(&running, &invocation.settings);
    warn_other_central(&running, &invocation.settings);
    let ready_file = flags.ready_file.as_ref().map(|file| invocation.absolute(file));
    // A ready file of an earlier run would name a dead process. This process has the home now, so the file is its own to remove.
    let remove_ready_file = || drop(ready_file.as_ref().map(platform::scratch::remove_file));
    remove_ready_file();
    let server = gallery_server::Server::beside_node(&invocation.settings);
    let household = server.household();
    let result = tokio::select! {
        result = run_node(invocation, flags, &running, server, ui) => result,
        () = stop_signal.received() => Ok(()),
    };
    remove_ready_file();

    let has_run = result.is_ok();
    let end = async {
        if has_run {
            let control = Control::for_own_node(&invocation.settings.home.value, &running);
            // Photos that nobody else is known to have leave only while a node runs, so the user is told of them.
            let request = Unsent { only_new: false, timeout_ms: UNSENT_WAIT.as_millis() as u64 };
            let warning = Box::pin(cli::host::print_unsent(&control, request, ui));
            let _ = tokio::time::timeout(2 * UNSENT_WAIT, warning).await;
        }
        tokio::join!(running.stop(), household.stop())
    };
    let _ = tokio::time::timeout(EXIT_TIMEOUT, end).await;
    result.map(|()| 0)
}

/// Logs in, enters the album and writes the ready file. Then waits until the node ends.
async fn run_node(
    invocation: &Invocation,
    flags: &Up,
    running: &RunningNode,
    server: gallery_server::Server,
    ui: &Ui,
) -> Result<()> {
    let control = Control::for_own_node(&invocation.settings.home.value, running);
    login::log_in(invocation, flags, &control, ui).await?;
    if let Some(album) = &invocation.flags.album {
        control.ask_at_once(EnterAlbum::new(album.clone()).into()).await?;
    }
    platform::tasks::spawn(server.run());
    cli::keep_export_folder(running.handle(), &invocation.settings);
    // What the prompt would show has the names of the user and the album.
    let facts: PromptFacts = control.get(cli::api::Prompt::default().in_current_album()).await?;
    let ready = Ready {
        control: running.control_socket(),
        peer_address: running.peer_address().await.map(|address| address.to_string()).unwrap_or_default(),
        pid: std::process::id(),
        user: facts.user,
        album: facts.album,
    };
    if let Some(file) = &flags.ready_file {
        write_ready(&invocation.absolute(file), &ready)?;
    }
    let user = ready.user.as_deref().unwrap_or("nobody yet");
    if let Err(error) = platform::process::report_service_ready() {
        tracing::warn!(%error, "the service manager was not told that calotype is ready");
    }
    // Without an account the node does not listen for peers, so it has no address.
    let on_address = Some(&ready.peer_address).filter(|address| !address.is_empty());
    let on_address = on_address.map(|address| format!(" on {address}")).unwrap_or_default();
    ui.print_remark(&format!(
        "serving {} as {user}{on_address}; Ctrl-C ends it",
        invocation.settings.home.value.display(),
    ));
    let watch_folder = async {
        watching::watch_folder(invocation, running.handle(), &control, ui).await;
        std::future::pending().await
    };
    tokio::select! {
        ended = running.wait_for_end() => ended,
        never = watch_folder => never,
    }
}

/// Writes the ready file. It appears with all its content at once, so whoever sees it can read it.
fn write_ready(path: &Path, ready: &Ready<'_>) -> Result<()> {
    let write = || -> std::io::Result<()> {
        let line = serde_json::to_string(ready)? + "\n";
        disk::write_whole(path, line.as_bytes(), Readers::Owner, Synced::Nothing)
    };
    write().map_err(|e| {
        let why = format!("cannot write the ready file {}: {e}", path.display());
        Failure::new(Code::NotFound, why, "name a file in a folder that is there and yours")
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_ready_file_is_one_object_or_not_there() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("ready.json");
        let ready = Ready {
            control: Path::new("/run/x/control"),
            peer_address: "127.0.0.1:4000".into(),
            pid: 7,
            user: Some("alice".into()),
            album: None,
        };
        write_ready(&path, &ready).unwrap();
        let text = std::fs::read_to_string(&path).unwrap();
        let expect = r#"{"control":"/run/x/control","peer_address":"127.0.0.1:4000","pid":7,"user":"alice","album":null}"#;
        assert_eq!(text, format!("{expect}\n"));
        assert_eq!(std::fs::read_dir(dir.path()).unwrap().count(), 1);
        assert_eq!(write_ready(&dir.path().join("no/ready"), &ready).unwrap_err().code, Code::NotFound);
    }
}
