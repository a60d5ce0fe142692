//! A folder that stands for one machine, and the program in it, without anything of the person who runs the tests.

use std::collections::BTreeMap;
use std::fs::{self, File, Permissions};
use std::io::Write as _;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use crate::released::{moving, web_space};

/// Names the released program that is to be recorded, instead of the one of this build.
const PROGRAM: &str = "CALOTYPE_RECORD_PROGRAM";
/// What lies in a home or a central's folder and is made anew: a reserve of zeros, and the index of a log.
const NOT_KEPT: [&str; 2] = ["ballast", "central.db-shm"];
/// What is kept of a machine.
const KEPT: [&str; 32] = [
    "alice", "bob", "laptop", "central", "exported", "stick", "browser", "fay", "vault", "web", "phone",
    "gus", "library", "mailbox", "leo", "nia", "tree", "wes", "wes-config", "wes-inbox", "wes-stick", "xia",
    "yan", "cabin-vault", "abe", "cal", "pier-vault", "tom", "tom-config", "tom-inbox", "tom-prints",
    "tom-small",
];
/// The beginning of 2100, in milliseconds since 1970.
const FAR_AHEAD_MS: u64 = 4_102_444_800_000;

/// What a process left.
#[derive(Debug)]
pub(crate) struct Run {
    pub code: i32,
    pub out: String,
    pub err: String,
}

/// One machine.
pub(crate) struct Stage {
    dir: tempfile::TempDir,
    release: PathBuf,
    /// Locked while this machine has the recorded homes.
    recording_lock: Option<File>,
}

impl Stage {
    /// A machine with the files that a release's lines speak of.
    pub(crate) fn new(release: &Path) -> Stage {
        let dir = tempfile::tempdir().unwrap();
        let stage = Stage { dir, release: release.to_owned(), recording_lock: None };
        copy(&release.join("files"), stage.dir.path());
        for folder in ["run", "tmp", "bin"] {
            fs::create_dir(stage.path(folder)).unwrap();
        }
        // Something that shows images.
        for viewer in ["bin/xdg-open", "bin/open"] {
            fs::write(stage.path(viewer), "#!/bin/sh\ntest -s \"$1\"\n").unwrap();
            fs::set_permissions(stage.path(viewer), Permissions::from_mode(0o700)).unwrap();
        }
        stage
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }

    /// Where the release's recording has the file of this name.
    pub(crate) fn recorded(&self, name: &str) -> PathBuf {
        self.release.join("homes").join(name)
    }

    /// A machine with a release's recorded homes, closed to others as they were.
    ///
    /// Copies of these homes have the same keys and remember the same ports, so the copies of two tests would sync with each other.
    /// Therefore this waits until no other test, in any process, uses the recording.
    pub(crate) fn with_recorded_homes(release: &Path) -> Stage {
        let lock = File::open(release.join("looks.txt")).unwrap();
        lock.lock().unwrap();

        let mut stage = Stage::new(release);
        stage.recording_lock = Some(lock);

        copy(&release.join("homes"), stage.dir.path());
        moving::move_in(stage.dir.path());
        stage
    }

    /// Keeps the homes, the central's data and the other folders in [`KEPT`].
    pub(crate) fn keep(&self, homes: &Path) {
        let _ = fs::remove_dir_all(homes);
        for name in KEPT.into_iter().filter(|name| self.path(name).exists()) {
            copy(&self.path(name), &homes.join(name));
        }
        // As after a crash: this home's albums are read from their ops.
        fs::remove_dir_all(homes.join("laptop/checkpoints")).unwrap();
        prolong_links(&homes.join("alice/gallery/record.json"));
        moving::move_out(homes, self.dir.path());
        web_space::leave_out_page(&homes.join("web"));
        web_space::leave_out_page(&homes.join("mailbox"));
    }

    /// Deletes a home's stored copy of the file `name`, as a failing disk might.
    pub(crate) fn lose_original(&self, home: &str, name: &str) {
        let original = fs::read(self.path(name)).unwrap();
        let store = self.path(home).join("blobs");

        let stored = files_below(&store).into_iter().find(|(_, bytes)| *bytes == original);
        let (path, _) = stored.unwrap_or_else(|| panic!("{home} does not store {name}"));
        fs::remove_file(store.join(path)).unwrap();
    }

    /// The program, for the home of that name.
    pub(crate) fn command(&self, home: &str) -> Command {
        let program = std::env::var_os(PROGRAM).unwrap_or_else(|| env!("CARGO_BIN_EXE_calotype").into());
        let mut command = Command::new(program);
        let path = std::env::var("PATH").unwrap();
        command
            .env_clear()
            .envs(std::env::vars().filter(|(name, _)| name.starts_with("LLVM_")))
            .env("PATH", format!("{}:{path}", self.path("bin").display()))
            .env("TMPDIR", self.path("tmp"))
            .env("HOME", self.dir.path())
            .env("XDG_RUNTIME_DIR", self.path("run"))
            .env("CALOTYPE_HOME", self.path(home))
            .env("CALOTYPE_CENTRAL_DIR", self.path("central"))
            .env("CALOTYPE_DEVICE_NAME", home)
            .env("CALOTYPE_NO_DESKTOP", "1")
            .env("CALOTYPE_NO_PORT_MAPPING", "1")
            // What stands for the local network: nobody else hears of a test.
            .env("CALOTYPE_TEST_LAN", "127.0.0.1")
            .current_dir(self.dir.path())
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped());
        command
    }
}

/// Pairings and guest links end after a year or so, and a recording has to last longer.
fn prolong_links(file: &Path) {
    let Ok(text) = fs::read(file) else { return };
    let mut record: serde_json::Value = serde_json::from_slice(&text).unwrap();
    for (list, time) in [("browsers", "last_seen"), ("guests", "until")] {
        for item in record[list].as_array_mut().unwrap() {
            item[time] = FAR_AHEAD_MS.into();
        }
    }
    fs::write(file, record.to_string()).unwrap();
}

/// Runs a command to its end, with this on its standard input.
pub(crate) fn run(mut command: Command, input: &str) -> Run {
    let mut child = command.stdin(Stdio::piped()).spawn().unwrap();
    // A process that ends before it reads all is no failure of the test.
    let _ = child.stdin.take().unwrap().write_all(input.as_bytes());
    let output = child.wait_with_output().unwrap();
    Run {
        code: output.status.code().unwrap_or(-1),
        out: String::from_utf8(output.stdout).unwrap(),
        err: String::from_utf8(output.stderr).unwrap(),
    }
}

/// The bytes of all files in a folder and its subfolders, by their paths relative to it.
pub(crate) fn files_below(folder: &Path) -> BTreeMap<String, Vec<u8>> {
    let entries = fs::read_dir(folder).unwrap_or_else(|error| panic!("{}: {error}", folder.display()));

    let mut files = BTreeMap::new();
    for entry in entries.map(Result::unwrap) {
        let name = entry.file_name().into_string().unwrap();
        if entry.path().is_dir() {
            let inner = files_below(&entry.path());
            files.extend(inner.into_iter().map(|(path, bytes)| (format!("{name}/{path}"), bytes)));
        } else {
            files.insert(name, fs::read(entry.path()).unwrap());
        }
    }
    files
}

/// Copies all that is in a folder, for its owner only.
fn copy(from: &Path, to: &Path) {
    fs::create_dir_all(to).unwrap();
    fs::set_permissions(to, Permissions::from_mode(0o700)).unwrap();
    for entry in fs::read_dir(from).unwrap().map(Result::unwrap) {
        let (path, target) = (entry.path(), to.join(entry.file_name()));
        if path.is_dir() {
            copy(&path, &target);
        } else if !NOT_KEPT.iter().any(|name| entry.file_name() == *name) {
            fs::copy(&path, &target).unwrap();
            fs::set_permissions(&target, Permissions::from_mode(0o600)).unwrap();
        }
    }
}
