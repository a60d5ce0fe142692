//! The user's folders, by the XDG Base Directory Specification. On Windows its variables count too, but the defaults are
//! those of Windows.

use std::ffi::OsString;
use std::io;
use std::path::{Path, PathBuf};

const HOME: &str = if cfg!(windows) { "USERPROFILE" } else { "HOME" };

/// The variable of the environment that names the folder for temporary files. Windows reads this one before `TEMP`.
pub const TEMP_VARIABLE: &str = if cfg!(windows) { "TMP" } else { "TMPDIR" };

/// The user's folders according to an environment: a function that reads a variable.
#[derive(Clone, Copy)]
pub struct UserFolders<'a>(pub &'a dyn Fn(&str) -> Option<OsString>);

impl UserFolders<'_> {
    /// Those of this process's environment.
    pub const OWN: UserFolders<'static> = UserFolders(&own_variable);

    /// The folder that `~` stands for.
    pub fn home(self) -> Option<PathBuf> {
        self.0(HOME).filter(|home| !home.is_empty()).map(PathBuf::from)
    }

    /// Where programs keep their settings.
    pub fn config(self) -> Option<PathBuf> {
        self.named_or_in_home("XDG_CONFIG_HOME", ".config", "APPDATA")
    }

    /// Where programs keep their data.
    pub fn data(self) -> Option<PathBuf> {
        self.named_or_in_home("XDG_DATA_HOME", ".local/share", "LOCALAPPDATA")
    }

    /// Where programs keep what they can fetch or make again.
    pub fn cache(self) -> Option<PathBuf> {
        self.named_or_in_home("XDG_CACHE_HOME", ".cache", "LOCALAPPDATA")
    }

    /// The specification says to ignore a relative path.
    fn named_or_in_home(self, variable: &str, default: &str, on_windows: &str) -> Option<PathBuf> {
        let named = |variable| self.0(variable).map(PathBuf::from).filter(|folder| folder.is_absolute());
        let usual = if cfg!(windows) { named(on_windows) } else { None };
        named(variable).or(usual).or_else(|| Some(self.home()?.join(default)))
    }
}

/// Reads a variable of this process's environment. Services often start without `HOME`, so that one then comes from the system's
/// list of users.
pub fn own_variable(name: &str) -> Option<OsString> {
    let value = crate::surroundings::variable(name);
    if cfg!(windows) || name != HOME || value.as_ref().is_some_and(|home| !home.is_empty()) {
        return value;
    }

    // Older versions used the root folder without `HOME`, and what they have stored there must still be found.
    if ["/.local/share/calotype", "/.config/calotype"].iter().any(|folder| Path::new(folder).exists()) {
        return value;
    }
    std::env::home_dir().map(PathBuf::into_os_string)
}

/// Where the system has put other disks, such as USB drives.
pub fn other_drives() -> Vec<PathBuf> {
    #[cfg(windows)]
    return ('D'..='Z')
        .map(|letter| PathBuf::from(format!("{letter}:\\")))
        .filter(|it| it.is_dir())
        .collect();
    #[cfg(unix)]
    {
        use std::os::unix::fs::MetadataExt as _;

        let disk_of = |path: &Path| path.symlink_metadata().map(|facts| facts.dev()).ok();
        let user = crate::surroundings::variable("USER").unwrap_or_default();
        let of_user = ["/media", "/run/media"].map(|folder| Path::new(folder).join(&user));
        let places = ["/media", "/mnt", "/Volumes"].map(PathBuf::from).into_iter().chain(of_user);
        let places = std::collections::BTreeSet::from_iter(places);
        let entries = places.iter().flat_map(std::fs::read_dir).flatten().flatten().map(|entry| entry.path());
        entries.filter(|path| disk_of(path) != path.parent().and_then(disk_of)).collect()
    }
}

/// The absolute path without links. On Windows it has the form that people know, without `\\?\`, if that means the same file.
pub fn canonical(path: &Path) -> io::Result<PathBuf> {
    #[cfg(windows)]
    return dunce::canonicalize(path);
    #[cfg(not(windows))]
    path.canonicalize()
}

/// The environment with which a child process takes `home` for the user's home, and puts its sockets into `sockets`.
pub fn environment_of_another_home(home: &Path, sockets: &Path) -> [(&'static str, PathBuf); 6] {
    [
        (HOME, home.to_owned()),
        ("XDG_CONFIG_HOME", home.join("config")),
        ("XDG_DATA_HOME", home.join("data")),
        ("XDG_STATE_HOME", home.join("state")),
        ("XDG_CACHE_HOME", home.join("cache")),
        ("XDG_RUNTIME_DIR", sockets.to_owned()),
    ]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[cfg(windows)]
    fn windows_has_its_own_folders_and_plain_paths() {
        let variables = [
            ("USERPROFILE", r"C:\a"),
            ("APPDATA", r"C:\roaming"),
            ("LOCALAPPDATA", r"C:\local"),
            ("XDG_CACHE_HOME", r"D:\cache"),
        ];
        let read = |name: &str| variables.iter().find(|(key, _)| *key == name).map(|(_, value)| value.into());
        let folders = UserFolders(&read);
        let found = [folders.home(), folders.config(), folders.data(), folders.cache()];
        assert_eq!(found, variables.map(|(_, folder)| Some(folder.into())));
        assert!(!canonical(&std::env::temp_dir()).unwrap().to_str().unwrap().contains('?'));
    }

    #[test]
    #[cfg(unix)]
    fn a_variable_counts_only_with_an_absolute_path() {
        let variables = [("HOME", "/home/a"), ("XDG_CONFIG_HOME", "relative"), ("XDG_DATA_HOME", "/data")];
        let read = |name: &str| variables.iter().find(|(key, _)| *key == name).map(|(_, value)| value.into());
        assert_eq!(UserFolders(&read).config(), Some("/home/a/.config".into()));
        assert_eq!(UserFolders(&read).data(), Some("/data".into()));
        assert_eq!(UserFolders(&read).cache(), Some("/home/a/.cache".into()));
        assert_eq!(UserFolders(&|_| Some("".into())).data(), None);
    }
}
