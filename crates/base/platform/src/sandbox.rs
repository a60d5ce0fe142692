//! Systems that keep programs from some of their user's files: the snaps of Ubuntu, and the privacy settings of macOS.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// If the program that opens HTML files is a snap, a folder of its own, which may not exist yet. A snap cannot read the hidden
/// folders of the user's home, and has another /tmp.
pub fn folder_of_snap_browser() -> Option<PathBuf> {
    let snaps = crate::dirs::UserFolders::OWN.home()?.join("snap");
    let is_there = |name: &str| snaps.join(name).is_dir() || Path::new("/snap").join(name).is_dir();
    if !cfg!(target_os = "linux") || !is_there("") {
        return None;
    }
    let answer = Command::new("xdg-mime")
        .args(["query", "default", "text/html"])
        .stdin(Stdio::null())
        .output()
        .ok()?;
    // snapd calls its entries SNAP_APP.desktop. A browser that only shares a snap's name can read that folder too.
    let name = str::from_utf8(&answer.stdout).ok()?.split(['_', '.']).next()?;
    let is_name = !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-');
    (is_name && is_there(name)).then(|| snaps.join(name).join("common"))
}

/// What to do about an error with this text, if the system's privacy settings may be its cause.
pub fn privacy_hint(error: &str) -> Option<&'static str> {
    privacy_hint_on(std::env::consts::OS, error)
}

/// The rights of a file refuse with EACCES, the privacy settings with EPERM.
fn privacy_hint_on(system: &str, error: &str) -> Option<&'static str> {
    (system == "macos" && error.to_lowercase().contains("operation not permitted")).then_some(
        "macOS guards Desktop, Documents, Downloads and other disks: in System Settings > Privacy & Security > Full Disk Access add \
         calotype if it runs as a service, else your terminal, and start it again (\0calotype service restart)",
    )
}

#[cfg(all(test, unix))]
mod tests {
    use rustix::io::Errno;

    use super::*;

    #[test]
    fn only_the_refusal_of_a_mac_names_its_settings() {
        let hint = |system, errno| {
            privacy_hint_on(system, &format!("cannot read a.jpg: {}", std::io::Error::from(errno)))
        };
        assert!(hint("macos", Errno::PERM).is_some_and(|hint| hint.contains("Full Disk Access")));
        assert_eq!([hint("macos", Errno::ACCESS), hint("linux", Errno::PERM)], [None; 2]);
    }
}
