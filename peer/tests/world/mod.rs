//! Each test has its own folder with homes, a central and files, and runs the binary there: single commands and peers that keep
//! running. All of them are real processes that talk over loopback. The tests never wait for a fixed time, but for a condition
//! with a deadline.

#![allow(dead_code, missing_docs, reason = "each test file uses a part of it")]
#![allow(clippy::unwrap_used, clippy::panic, reason = "tests")]

use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use cli::api::Command as _;
use cli::api::{AddClassic, GetImages, GetOrSet, NodeState, Reply, Request, Status};
use rustix::process::Signal;
use serde_json::Value;

use output::Capture as _;
pub(crate) use system::lan_address;

pub(crate) mod central;
pub(crate) mod namespace;
pub(crate) mod output;
mod pty;
pub(crate) mod redact;
pub(crate) mod set_ups;
pub(crate) mod share;
pub(crate) mod socket;
pub(crate) mod stories;
mod system;
pub(crate) mod terminal;

/// How long anything may take before the test gives up.
pub(crate) const PATIENCE: Duration = Duration::from_secs(60);
/// With this variable a script waits an hour to be let into an album, so no test sees the end of that wait.
pub(crate) const ENDLESS_GRANT_WAIT: [(&str, &str); 1] = [("CALOTYPE_TEST_GRANT_MS", "3600000")];
/// The pause between two looks at a condition doubles from the first to the longest, since many looks start a process.
const FIRST_PAUSE: Duration = Duration::from_millis(5);
const LONGEST_PAUSE: Duration = Duration::from_millis(100);

/// The folder of one test.
pub(crate) struct World {
    dir: tempfile::TempDir,
    has_real_passwords: bool,
    /// Unless this is set, each home stands for a computer of its own.
    is_one_computer: bool,
    /// `HF_ENDPOINT` of the commands that are started after it was set.
    pub hub: std::sync::OnceLock<String>,
}

/// One person's home.
pub(crate) struct Home<'a> {
    world: &'a World,
    name: String,
    /// Whether commands run here can use the simulated local network.
    in_lan: bool,
    /// Whether commands run here use the tiny model that knows colours.
    uses_test_model: bool,
}

/// Result of a process that has ended.
#[derive(Debug)]
pub(crate) struct Run {
    pub code: i32,
    pub out: String,
    pub err: String,
}

/// A running `up`. It is killed when this is dropped.
pub(crate) struct Up {
    child: Child,
    /// The content of its ready file.
    pub ready: Value,
}

/// The control socket of a running peer. Requests through it are faster than by starting the binary.
#[derive(Debug, Clone)]
pub(crate) struct Control(PathBuf);

impl Control {
    /// Sends a request and returns the reply. The error is the failure's message, or none if the node died.
    pub(crate) fn ask(&self, request: Request) -> Result<Reply, Option<String>> {
        socket::ask(&self.0, request).ok_or(None)?.map_err(|failure| Some(failure.message))
    }

    /// The reply to a request that has to work.
    pub(crate) fn get<C: cli::api::Asking>(&self, command: C) -> C::Reply {
        self.ask(command.into()).unwrap().take().unwrap()
    }

    /// Adds an entry for bytes that nobody has. Returns when the node has acknowledged it.
    pub(crate) fn add(&self, name: &str) -> Result<(), Option<String>> {
        let add = AddClassic {
            name: name.to_owned(),
            hash: blake3::hash(name.as_bytes()).to_hex().parse().unwrap(),
            size: 7,
        }
        .in_current_album();
        self.ask(add.into()).map(drop)
    }

    pub(crate) fn names(&self) -> Vec<String> {
        self.get(GetImages::default().in_current_album()).images.into_iter().map(|image| image.name).collect()
    }

    pub(crate) fn status(&self) -> NodeState {
        self.get(Status::default().in_current_album())
    }

    pub(crate) fn digest(&self) -> String {
        self.get(GetOrSet { limit: Some(0), ..GetOrSet::default() }.in_current_album()).digest
    }
}

/// Waits until all these peers have the same digest.
pub(crate) fn one_digest(controls: &[&Control]) {
    wait_for("one digest", || {
        let mut digests: Vec<String> = controls.iter().map(|control| control.digest()).collect();
        digests.dedup();
        (digests.len() == 1).then_some(())
    });
}

/// A number from an environment variable, or else `usual`. With it, tests can run longer than usual.
pub(crate) fn number(variable: &str, usual: u64) -> u64 {
    let given = std::env::var(variable).ok();
    given.map_or(usual, |text| text.parse().unwrap())
}

/// Copies a folder and everything in it.
pub(crate) fn copy(from: &Path, to: &Path) {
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
    pub(crate) fn new() -> Self {
        let dir = system::short_temp_dir();
        std::fs::write(dir.path().join("pw"), "a password of tests\n").unwrap();
        // Killed processes leave their sockets behind. Here they are deleted with the folder.
        std::fs::create_dir(dir.path().join("run")).unwrap();
        World { dir, has_real_passwords: false, is_one_computer: false, hub: Default::default() }
    }

    /// A world in which Argon2 costs what it costs people: for tests of passwords, and of stored accounts.
    pub(crate) fn with_real_passwords() -> Self {
        World { has_real_passwords: true, ..Self::new() }
    }

    /// A world whose homes are on one computer, as they really are.
    pub(crate) fn on_one_computer() -> Self {
        World { is_one_computer: true, ..Self::new() }
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }

    pub(crate) fn home(&self, name: &str) -> Home<'_> {
        Home { world: self, name: name.to_owned(), in_lan: false, uses_test_model: false }
    }

    /// Starts `up` for a user, in the home that is named after them. `more`: further arguments.
    pub(crate) fn up(&self, user: &str, more: &[&str]) -> Up {
        let session = ["--user", user, "--password-file", "pw"];
        self.home(user).up(&[&session, more].concat())
    }

    /// Registers these users and starts their peers. The first one makes the album `trip` and adds the others. Returns when all
    /// have the same state.
    pub(crate) fn trip(&self, users: &[&str]) -> Vec<Up> {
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
    pub(crate) fn sync(&self, users: &[&str]) {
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
    pub(crate) fn image(&self, name: &str, seed: u8) {
        std::fs::write(self.path(name), bmp(seed)).unwrap();
    }
}

impl Home<'_> {
    /// The same home, but in a simulated local network, where this machine has the address [`lan_address`].
    pub(crate) fn in_lan(self) -> Self {
        Self { in_lan: true, ..self }
    }

    /// The same home, on a machine of its own that uses the tiny model. That is not installed yet.
    pub(crate) fn with_test_model(self) -> Self {
        Self { uses_test_model: true, ..self }
    }

    /// The binary in this home, without the settings and environment of the person who runs the tests.
    pub(crate) fn command(&self, args: &[&str]) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_calotype"));
        let keep = std::env::vars_os().filter(|(name, _)| {
            let name = name.to_string_lossy();
            matches!(&*name, "PATH" | "TMPDIR" | "CALOTYPE_TEST_REST_MS") || name.starts_with("LLVM_")
        });
        command.env_clear().envs(keep).current_dir(self.world.dir.path()).stdin(Stdio::null());
        command
            .env("HOME", self.world.dir.path())
            .env("TZ", "UTC")
            .env("CALOTYPE_NO_DESKTOP", "1")
            .env("CALOTYPE_NO_PORT_MAPPING", "1")
            .env("XDG_RUNTIME_DIR", self.world.path("run"))
            .env("CALOTYPE_TEST_SYSTEM", self.world.path("system"))
            .env("CALOTYPE_CENTRAL_DIR", self.world.path("central"))
            .env("CALOTYPE_DEVICE_NAME", Path::new(&self.name).file_name().unwrap());
        if !self.world.has_real_passwords {
            command.env("CALOTYPE_TEST_CHEAP_PASSWORDS", "1");
        }
        if !self.world.is_one_computer {
            command.env("CALOTYPE_COMPUTER", &self.name);
        }
        if self.uses_test_model {
            let cache = self.world.path(&format!("{}.models", self.name));
            command.env("CALOTYPE_TEST_MODEL", "colours").env("CALOTYPE_MODEL_CACHE", cache);
        }
        // Tests must not send anything into a real network. Nobody can listen at port 0.
        command.env("HF_ENDPOINT", self.world.hub.get().map_or("http://127.0.0.1:0", String::as_str));
        match self.in_lan {
            true => command.env("CALOTYPE_TEST_LAN", lan_address().to_string()),
            false => command.arg("--no-lan"),
        };
        command.arg("--home").arg(&self.name).arg("--no-mdns").args(args);
        command
    }

    /// Runs a command to its end, with `input` on its stdin.
    pub(crate) fn run(&self, args: &[&str], input: &str) -> Run {
        let mut command = self.command(args);
        let mut child =
            command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        // The process may end before it has read everything, so ignore errors here.
        let _ = child.stdin.take().unwrap().write_all(input.as_bytes());
        let output = child.wait_with_output().unwrap();
        let run = Run {
            code: output.status.code().unwrap_or(-1),
            out: String::from_utf8(output.stdout).unwrap(),
            err: String::from_utf8(output.stderr).unwrap(),
        };

        // The test harness shows this only if the test fails.
        println!("{}: {args:?} ended with {}\n{:.2000}{:.2000}", self.name, run.code, run.out, run.err);

        // So each test also checks that the mark of an offered command does not get out, as text or in JSON.
        let has_mark = |text: &String| {
            ["\0/", "\0calotype", r"\u0000/", r"\u0000calotype"].iter().any(|mark| text.contains(mark))
        };
        assert!(!has_mark(&run.out) && !has_mark(&run.err), "{run:?}");
        run
    }

    /// Runs a command that must succeed, and returns its stdout.
    pub(crate) fn ok(&self, args: &[&str]) -> String {
        let run = self.run(args, "");
        assert_eq!(run.code, 0, "{args:?}: {run:?}");
        run.out
    }

    /// Runs a command that must succeed with `--json`, and returns the object it prints.
    pub(crate) fn json(&self, args: &[&str]) -> Value {
        serde_json::from_str(&self.ok(&[args, &["--json"]].concat())).unwrap()
    }

    /// Digest of the album in this home.
    pub(crate) fn digest(&self) -> String {
        self.json(&["get-or-set"])["digest"].as_str().unwrap().to_owned()
    }

    /// Names of the images, oldest first.
    pub(crate) fn names(&self) -> Vec<String> {
        let images = self.json(&["get-images"]);
        let names = images["images"].as_array().unwrap().iter().map(|image| &image["name"]);
        names.map(|name| name.as_str().unwrap().to_owned()).collect()
    }

    /// Starts `up` and waits until it is ready.
    pub(crate) fn up(&self, args: &[&str]) -> Up {
        self.up_with(args, &[])
    }

    /// Like [`Home::up`], with more environment variables.
    pub(crate) fn up_with(&self, args: &[&str], env: &[(&str, &str)]) -> Up {
        let file = self.world.path(&format!("{}.ready", self.name));
        let mut command = self.command(&["up", "--ready-file", file.to_str().unwrap()]);
        let mut child = command.args(args).envs(env.iter().copied()).capture_output().spawn().unwrap();
        let ready = poll("up to be ready", FIRST_PAUSE, || {
            // The ready file of an earlier process that was killed may still be there.
            if let Ok(text) = std::fs::read_to_string(&file)
                && let ready = serde_json::from_str::<Value>(&text).unwrap()
                && ready["pid"] == child.id()
            {
                return Some(ready);
            }
            if let Some(status) = child.try_wait().unwrap() {
                panic!("up ended: {status}");
            }
            None
        });
        Up { child, ready }
    }
}

impl Up {
    /// Wraps a process that may never become ready, so that it is killed when this is dropped.
    pub(crate) fn not_ready(child: Child) -> Self {
        Up { child, ready: Value::Null }
    }

    pub(crate) fn pid(&self) -> u32 {
        self.child.id()
    }

    /// Kills the process without warning.
    pub(crate) fn kill(mut self) {
        self.child.kill().unwrap();
        self.child.wait().unwrap();
    }

    /// Sends a signal, for example to pause the process and let it continue.
    pub(crate) fn signal(&self, signal: Signal) {
        let pid = rustix::process::Pid::from_child(&self.child);
        rustix::process::kill_process(pid, signal).unwrap();
    }

    pub(crate) fn control(&self) -> Control {
        Control(PathBuf::from(self.ready["control"].as_str().unwrap()))
    }

    /// Memory of the process in bytes: now, and the highest value since [`Up::forget_peak`].
    pub(crate) fn memory(&self) -> (u64, u64) {
        let text = std::fs::read_to_string(format!("/proc/{}/status", self.pid())).unwrap();
        let of = |key: &str| {
            let line = text.lines().find_map(|line| line.strip_prefix(key)).unwrap();
            line.trim().trim_end_matches(" kB").parse::<u64>().unwrap() * 1024
        };
        (of("VmRSS:"), of("VmHWM:"))
    }

    /// Resets the highest value that [`Up::memory`] returns.
    pub(crate) fn forget_peak(&self) {
        std::fs::write(format!("/proc/{}/clear_refs", self.pid()), "5").unwrap();
    }

    pub(crate) fn is_alive(&mut self) -> bool {
        self.child.try_wait().unwrap().is_none()
    }

    /// The address at which other peers reach it.
    pub(crate) fn address(&self) -> String {
        self.ready["peer_address"].as_str().unwrap().to_owned()
    }

    /// Ends the process with SIGTERM, and returns the exit code.
    pub(crate) fn end(mut self) -> i32 {
        self.signal(Signal::TERM);
        let status = poll("the process to end", FIRST_PAUSE, || self.child.try_wait().unwrap());
        status.code().unwrap_or(-1)
    }
}

impl Drop for Up {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Calls `look` until it returns something. Panics after [`PATIENCE`], with `what` in the message.
pub(crate) fn wait_for<T>(what: &str, look: impl FnMut() -> Option<T>) -> T {
    poll(what, LONGEST_PAUSE, look)
}

/// Like [`wait_for`], but looks every millisecond: to answer events, or to interrupt a process as early as possible. A test must
/// also pass if the look comes late.
pub(crate) fn wait_eagerly<T>(what: &str, look: impl FnMut() -> Option<T>) -> T {
    poll(what, Duration::from_millis(1), look)
}

fn poll<T>(what: &str, longest_pause: Duration, mut look: impl FnMut() -> Option<T>) -> T {
    let mut pause = FIRST_PAUSE.min(longest_pause);
    let until = Instant::now() + PATIENCE;
    loop {
        if let Some(found) = look() {
            return found;
        }
        assert!(Instant::now() < until, "waited in vain for {what}");
        std::thread::sleep(pause);
        pause = (pause * 2).min(longest_pause);
    }
}

/// A BMP picture of 4 × 2 pixels. Each seed gives a different one.
pub(crate) fn bmp(seed: u8) -> Vec<u8> {
    let mut out = b"BM".to_vec();
    out.extend(78u32.to_le_bytes());
    out.extend([0; 4]);
    for field in [54u32, 40, 4, 2] {
        out.extend(field.to_le_bytes());
    }
    out.extend([1, 0, 24, 0]);
    for field in [0u32, 24, 2835, 2835, 0, 0] {
        out.extend(field.to_le_bytes());
    }
    out.extend((0..24u8).map(|i| seed.wrapping_mul(37).wrapping_add(i)));
    out
}

/// A BMP picture of this size, with random pixels that are always the same.
pub(crate) fn bitmap(width: u32, height: u32) -> Vec<u8> {
    let row = (width * 3).next_multiple_of(4);
    let mut out = b"BM".to_vec();
    out.extend((54 + row * height).to_le_bytes());
    out.extend([0; 4]);
    for field in [54, 40, width, height] {
        out.extend(field.to_le_bytes());
    }
    out.extend([1, 0, 24, 0]);
    for field in [0, row * height, 2835, 2835, 0, 0] {
        out.extend(field.to_le_bytes());
    }
    let mut state = 1u32;
    out.extend((0..row * height).map(|_| {
        state = state.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
        (state >> 24) as u8
    }));
    out
}
