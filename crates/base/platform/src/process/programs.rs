//! Finds programs that the user has installed, such as ffmpeg.

use std::path::PathBuf;
use std::process::Command;

/// Whether the program with this name can be found. It is not started.
pub fn is_installed(name: &str) -> bool {
    find(name, folders_of_path().chain(other_folders())).is_some()
}

/// Starts the program with this name.
pub fn installed_program(name: &str) -> Command {
    let elsewhere = find(name, other_folders()).filter(|_| find(name, folders_of_path()).is_none());
    #[cfg_attr(unix, allow(unused_mut))]
    let mut command = Command::new(elsewhere.unwrap_or_else(|| name.into()));
    // A node without a console would else open a window for each child.
    #[cfg(windows)]
    super::shield_from_terminal(&mut command);
    command
}

fn find(name: &str, folders: impl IntoIterator<Item = PathBuf>) -> Option<PathBuf> {
    let file = format!("{name}{}", std::env::consts::EXE_SUFFIX);
    folders.into_iter().map(|folder| folder.join(&file)).find(|path| path.is_file())
}

fn folders_of_path() -> impl Iterator<Item = PathBuf> {
    std::env::split_paths(&std::env::var_os("PATH").unwrap_or_default()).collect::<Vec<_>>().into_iter()
}

/// Where programs are that the `PATH` may not name: launchd gives a service none of Homebrew's and MacPorts' folders, and on
/// Windows people put a program next to ours, or have just installed it by winget.
fn other_folders() -> Vec<PathBuf> {
    if cfg!(target_os = "macos") {
        ["/opt/homebrew/bin", "/usr/local/bin", "/opt/local/bin"].map(PathBuf::from).into()
    } else if cfg!(windows) {
        let own = std::env::current_exe().ok().and_then(|program| Some(program.parent()?.to_owned()));
        let winget =
            std::env::var_os("LOCALAPPDATA").map(|data| PathBuf::from(data).join(r"Microsoft\WinGet\Links"));
        own.into_iter().chain(winget).collect()
    } else {
        Vec::new()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_program_is_found_by_its_name_without_the_ending() {
        let own = std::env::current_exe().unwrap();
        let (name, folder) = (own.file_stem().unwrap().to_str().unwrap(), own.parent().unwrap());
        assert_eq!(find(name, [std::env::temp_dir(), folder.to_owned()]).as_ref(), Some(&own));
        assert!(!is_installed("no such program"));
    }
}
