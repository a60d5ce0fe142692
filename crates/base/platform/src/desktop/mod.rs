//! Shows a notice on the user's desktop.

#[cfg(target_os = "linux")]
mod dbus;

use std::io;
use std::time::Duration;

#[cfg(target_os = "linux")]
use dbus::send;

/// If this variable is set and not empty, nothing is shown. Tests and demos set it.
pub const OFF_VARIABLE: &str = "CALOTYPE_NO_DESKTOP";
const TITLE: &str = "calotype";
/// How long the desktop has to take a notice. It may have to start its daemon first.
const ANSWER_WAIT: Duration = Duration::from_secs(20);

/// Whether [`OFF_VARIABLE`] is set.
pub fn is_off() -> bool {
    crate::surroundings::variable(OFF_VARIABLE).is_some_and(|value| !value.is_empty())
}

/// Shows a text without control characters. Markup in it stays text.
pub async fn show_notice(text: &str) -> io::Result<()> {
    if is_off() {
        return Err(io::Error::other(format!("{OFF_VARIABLE} is set")));
    }
    tokio::time::timeout(ANSWER_WAIT, send(text)).await?
}

/// Only an application bundle may use the notification centre, so AppleScript does it. The text is an argument, not code.
#[cfg(all(unix, not(target_os = "linux")))]
async fn send(text: &str) -> io::Result<()> {
    let script = "on run argv\ndisplay notification (item 2 of argv) with title (item 1 of argv)\nend run";
    let mut command = tokio::process::Command::new("/usr/bin/osascript");
    command.args(["-e", script, "--", TITLE, text]).stdin(std::process::Stdio::null()).kill_on_drop(true);
    let output = command.output().await?;
    match output.status.success() {
        true => Ok(()),
        false => Err(io::Error::other(String::from_utf8_lossy(&output.stderr).into_owned())),
    }
}

/// Windows shows toasts only for a registered application, and PowerShell always is one.
#[cfg(windows)]
async fn send(text: &str) -> io::Result<()> {
    use tauri_winrt_notification::Toast;

    let text = text.to_owned();
    let show = move || {
        let toast = Toast::new(Toast::POWERSHELL_APP_ID).title(TITLE).text1(&text);
        toast.show().map_err(|error| io::Error::other(error.to_string()))
    };
    tokio::task::spawn_blocking(show).await?
}
