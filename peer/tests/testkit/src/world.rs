//! The folder of one test, with its homes, its central and its files.

use std::path::{Path, PathBuf};

use crate::{Home, Up, bmp, program, system, wait_for};

/// The folder of one test.
pub struct World {
    pub(crate) dir: tempfile::TempDir,
    /// Whether each command and each peer is a process of its own.
    pub(crate) has_processes: bool,
    pub(crate) has_real_passwords: bool,
    /// Unless this is set, each home stands for a computer of its own.
    pub(crate) is_one_computer: bool,
    /// `HF_ENDPOINT` of the commands that are started after it was set.
    pub hub: std::sync::OnceLock<String>,
}

/// A number from an environment variable, or else `usual`. With it, tests can run longer than usual.
pub fn number(variable: &str, usual: u64) -> u64 {
    let given = std::env::var(variable).ok();
    given.map_or(usual, |text| text.parse().unwrap())
}

/// Copies a folder and everything in it.
pub fn copy(from: &Path, to: &Path) {
    std::fs::create_dir(to).unwrap();
    std::fs::set_permissions(to, std::fs::metadata(from).unwrap().permissions()).unwrap();
    for entry in std::fs::read_dir(from).unwrap().map(Result::unwrap) {
        let target = to.join(entry.file_name());
        if entry.file_type().unwrap().is_dir() {
            copy(&entry.path(), &target);
        } else {
            std::fs::copy(entry.path(), target).unwrap();
        }
    }
}

impl World {
    /// A world whose commands and peers run in the test's process, unless [`crate::test_processes_of`] was called.
    #[expect(clippy::new_without_default, reason = "it makes a folder")]
    pub fn new() -> Self {
        let dir = system::short_temp_dir();
        std::fs::write(dir.path().join("pw"), "a password of tests\n").unwrap();
        // Killed processes leave their sockets behind. Here they are deleted with the folder.
        std::fs::create_dir(dir.path().join("run")).unwrap();

        World {
            dir,
            has_processes: program::is_built_one_tested(),
            has_real_passwords: false,
            is_one_computer: false,
            hub: Default::default(),
        }
    }

    /// A world in which each command and each peer is a process: for tests that kill, pause or measure one.
    pub fn with_processes() -> Self {
        World { has_processes: true, ..Self::new() }
    }

    /// A world in which Argon2 costs what it costs people: for tests of passwords, and of stored accounts.
    pub fn with_real_passwords() -> Self {
        World { has_real_passwords: true, ..Self::new() }
    }

    /// A world whose homes are on one computer, as they really are. It has processes, which the homes of a household need.
    pub fn on_one_computer() -> Self {
        World { is_one_computer: true, ..Self::with_processes() }
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }

    pub fn home(&self, name: &str) -> Home<'_> {
        Home::new(self, name)
    }

    /// Starts `up` for a user, in the home that is named after them. `more`: further arguments.
    pub fn up(&self, user: &str, more: &[&str]) -> Up {
        let session = ["--user", user, "--password-file", "pw"];
        self.home(user).up(&[&session, more].concat())
    }

    /// Registers these users and starts their peers. The first one makes the album `trip` and adds the others. Returns when all
    /// have the same state.
    pub fn trip(&self, users: &[&str]) -> Vec<Up> {
        let peers: Vec<Up> = users.iter().map(|user| self.up(user, &["--register"])).collect();
        let first = self.home(users[0]);
        first.ok(&["create-album", "trip"]);
        for user in &users[1..] {
            first.ok(&["add-user", user]);
            self.home(user).ok(&["enter-album", "trip"]);
        }
        self.sync(users);
        peers
    }

    /// Waits until the peers of these users are in sync and have the same digest.
    pub fn sync(&self, users: &[&str]) {
        for user in users {
            self.home(user).ok(&["sync", "--timeout", "30s"]);
        }
        wait_for("one digest", || {
            let mut digests: Vec<String> = users.iter().map(|user| self.home(user).digest()).collect();
            digests.dedup();
            (digests.len() == 1).then_some(())
        });
    }

    /// Writes a small picture to the file `name`.
    pub fn image(&self, name: &str, seed: u8) {
        std::fs::write(self.path(name), bmp(seed)).unwrap();
    }
}
