//! Has the system start a program by itself, and keep it running: systemd on Linux, launchd on macOS, and on Windows the list of
//! programs that start at login.

#[cfg(unix)]
mod launchd;
#[cfg(windows)]
mod run_key;
#[cfg(all(test, unix))]
#[path = "../../../../../scripts/lib/skip.rs"]
mod skip;
#[cfg(unix)]
mod systemd;
#[cfg(unix)]
mod unix;

use std::io;
use std::path::{Path, PathBuf};

/// Tests name a folder here that stands for `/`, with `systemctl` and the like in its `bin`. So they reach no real service.
const TEST_SYSTEM: &str = "CALOTYPE_TEST_SYSTEM";

/// A service, which may be installed or not. It is the user's own; on Unix that of root belongs to the system.
pub trait Service: Send + Sync {
    /// What runs it: `systemd`, `launchd` or `windows`.
    fn manager(&self) -> &'static str;
    /// `None` if it is not installed.
    fn installed(&self) -> io::Result<Option<Installed>>;
    /// Installs it, or replaces it. `words` are the program's absolute path and its arguments, without control characters.
    fn install(&self, words: &[String]) -> io::Result<()>;
    /// Fails if what runs the service does not answer, so that it could start nothing.
    fn check_reachable(&self) -> io::Result<()> {
        Ok(())
    }
    /// Starts what was installed with these words. Returns `false` if that has to wait for the user's next login.
    fn start(&self, words: &[String]) -> io::Result<bool>;
    /// Removes it. On Windows its process goes on.
    fn remove(&self) -> io::Result<()>;
}

/// What the system knows of a service.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Installed {
    /// The file or the value in the registry that describes it.
    pub place: String,
    /// When it starts.
    pub starts: Starts,
    /// A command that makes it start with the machine, if it does not yet and can.
    pub to_start_at_boot: Option<String>,
}

/// When a service starts by itself.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Starts {
    /// With the machine.
    AtBoot,
    /// When the user logs in. It ends when they log out.
    AtLogin,
    /// Somebody has switched it off in the system's settings.
    Never,
}

/// The service with this name, which is of ASCII letters, digits and `-`. `None` if nothing here runs services, as in a container.
pub fn named(name: &str) -> Option<Box<dyn Service>> {
    let test_system = crate::surroundings::variable(TEST_SYSTEM).map(PathBuf::from);
    #[cfg(windows)]
    return test_system.is_none().then(|| Box::new(run_key::RunKey::new(name)) as _);
    #[cfg(unix)]
    {
        let system = unix::System { test_root: test_system, user: rustix::process::geteuid().as_raw() };
        let folders = crate::dirs::UserFolders::OWN;
        if cfg!(target_os = "macos") {
            Some(Box::new(launchd::Job::new(system, name, &folders.home()?)?))
        } else {
            Some(Box::new(systemd::Unit::new(system, name, &folders.config()?)?))
        }
    }
}

/// The first thing that a service does. Windows gives it a console window, so there it starts itself again without one. Returns
/// whether it did; then this process is to end.
pub fn restart_without_window() -> io::Result<bool> {
    #[cfg(windows)]
    return run_key::restart_without_window();
    #[cfg(unix)]
    Ok(false)
}

/// The path of the running program that is most likely to outlast an update: a link to it in the `PATH`, as Homebrew and Nix make
/// them, or else its own.
pub fn lasting_program_path() -> io::Result<PathBuf> {
    let own = crate::dirs::canonical(&std::env::current_exe()?)?;
    let folders = crate::surroundings::variable("PATH").unwrap_or_default();
    let is_own =
        |path: &PathBuf| path.is_absolute() && crate::dirs::canonical(path).is_ok_and(|it| it == own);
    let name = own.file_name().map(Path::new).unwrap_or(&own);
    Ok(std::env::split_paths(&folders).map(|folder| folder.join(name)).find(is_own).unwrap_or(own))
}

/// The line for crontab(5) that runs these words at each start of the machine. They must have no control characters.
pub fn line_for_cron(words: &[String]) -> String {
    // cron reads the line before the shell does. It ends the command at a `%`, even within quotes, and some crons make one
    // backslash of two. So the quotes are closed after each backslash, and around each `%`.
    let escaped = |sign: char| match sign {
        '\'' => r"'\''".to_owned(),
        '%' => r"'\%'".to_owned(),
        '\\' => r"\''".to_owned(),
        other => other.to_string(),
    };
    let quoted = |word: &String| match word.chars().all(|sign| sign.is_ascii_alphabetic() || sign == '-') {
        true => word.clone(),
        false => format!("'{}'", word.chars().map(escaped).collect::<String>()),
    };
    format!("@reboot {}", words.iter().map(quoted).collect::<Vec<_>>().join(" "))
}

/// Whether this process is root's by `sudo`.
pub fn is_under_sudo() -> bool {
    #[cfg(unix)]
    return rustix::process::geteuid().is_root() && crate::surroundings::variable("SUDO_USER").is_some();
    #[cfg(windows)]
    false
}

/// The variables of the environment that decide which folders and programs this process finds. A service has other values.
pub const VARIABLES: &[&str] = &["XDG_CONFIG_HOME", "XDG_DATA_HOME", "XDG_CACHE_HOME", "PATH"];
