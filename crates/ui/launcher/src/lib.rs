//! The launcher: the entry in a desktop's menu of programs that opens the gallery.
//!
//! The folder `files/` has the launchers as the packages install them. This crate writes the same ones for one user, with the
//! path of the program and of a home in them. It never changes or removes a launcher that somebody else has written.

#![cfg_attr(test, allow(clippy::unwrap_used))]

mod app_bundle;
mod desktop_entry;
#[cfg(test)]
mod tests;

use std::path::{Path, PathBuf};
use std::{fs, io};

use platform::disk::{self, Readers, Synced};

/// Tells the launchers of this crate from others.
const MARK: &str = "Written by `calotype service install`, which will overwrite changes.";

/// What a launcher shows and starts. No text in it has control characters.
pub struct Target<'a> {
    /// The name in the menu. macOS shows the name of the launcher's folder instead.
    pub title: &'a str,
    /// The absolute path of the program.
    pub program: &'a str,
    /// The program's arguments.
    pub arguments: &'a [&'a str],
}

/// A launcher, which may be installed or not.
pub struct Launcher {
    format: Format,
    name: String,
    /// The file of a desktop entry, or the folder of an application.
    path: PathBuf,
}

enum Format {
    DesktopEntry { icon: PathBuf },
    AppBundle,
}

impl Launcher {
    /// The launcher for Linux, below the user's folder for data. `name` is of ASCII letters, digits and `-`. It hides a
    /// package's launcher of the same name, so the menu has only one.
    pub fn desktop_entry(data_folder: &Path, name: &str) -> Self {
        let icon = data_folder.join(format!("icons/hicolor/scalable/apps/{name}.svg"));
        let path = data_folder.join(format!("applications/{name}.desktop"));
        Launcher { format: Format::DesktopEntry { icon }, name: name.to_owned(), path }
    }

    /// The launcher for macOS, below the user's own folder. `name` is of ASCII letters, digits and `-`.
    pub fn app_bundle(user_folder: &Path, name: &str) -> Self {
        let path = user_folder.join(format!("Applications/{name}.app"));
        Launcher { format: Format::AppBundle, name: name.to_owned(), path }
    }

    /// Where it is, if it is installed.
    pub fn installed_at(&self) -> Option<&Path> {
        self.is_ours().then_some(&self.path)
    }

    /// Installs it, or replaces it. If somebody else's launcher has its place, that one stays.
    pub fn install(&self, target: &Target<'_>) -> io::Result<()> {
        if self.is_foreign() {
            return Ok(());
        }

        match &self.format {
            Format::DesktopEntry { icon } => desktop_entry::write(&self.path, icon, target),
            Format::AppBundle => app_bundle::write(&self.path, &self.name, target),
        }
    }

    /// Removes it, if it is installed.
    pub fn remove(&self) -> io::Result<()> {
        if !self.is_ours() {
            return Ok(());
        }

        match &self.format {
            Format::DesktopEntry { icon } => {
                // An icon that is missing is no reason to keep the entry.
                let _ = platform::scratch::remove_file(icon);
                platform::scratch::remove_file(&self.path)
            }
            Format::AppBundle => platform::scratch::remove_folder(&self.path),
        }
    }

    fn is_ours(&self) -> bool {
        fs::read_to_string(self.marked_file()).is_ok_and(|text| text.contains(MARK))
    }

    fn is_foreign(&self) -> bool {
        self.marked_file().exists() && !self.is_ours()
    }

    fn marked_file(&self) -> PathBuf {
        match self.format {
            Format::DesktopEntry { .. } => self.path.clone(),
            Format::AppBundle => self.path.join(app_bundle::PLIST),
        }
    }
}

/// Writes a file and its folders. It gets its name only when it is whole, because desktops read a new file at once.
fn write_file(path: &Path, content: &[u8]) -> io::Result<()> {
    if let Some(folder) = path.parent() {
        fs::create_dir_all(folder)?;
    }

    disk::write_whole(path, content, Readers::Usual, Synced::Nothing)
}
