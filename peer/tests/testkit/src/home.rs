//! One person's home, and the commands that are typed there.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use node::Periods;
use serde_json::Value;

use crate::in_process::{ProgramThread, Start};
use crate::output::Capture as _;
use crate::waiting::{FIRST_PAUSE, poll};
use crate::{Up, World, lan_address, offers, periods, program};

/// One person's home.
#[derive(Clone)]
pub struct Home<'a> {
    pub(crate) world: &'a World,
    pub(crate) name: String,
    /// Whether commands run here can use the simulated local network.
    in_lan: bool,
    /// Whether commands run here use the tiny model that knows colours.
    uses_test_model: bool,
    periods: Periods,
    clock_ahead: Duration,
}

/// The result of a command that has ended.
#[derive(Debug)]
pub struct Run {
    pub code: i32,
    pub out: String,
    pub err: String,
}

/// How commands are started here.
impl<'a> Home<'a> {
    pub(crate) fn new(world: &'a World, name: &str) -> Self {
        Home {
            world,
            name: name.to_owned(),
            in_lan: false,
            uses_test_model: false,
            periods: periods::of_new_home(),
            clock_ahead: Duration::ZERO,
        }
    }

    /// The same home, but in a simulated local network, where this machine has the address [`lan_address`].
    pub fn in_lan(self) -> Self {
        Self { in_lan: true, ..self }
    }

    /// The same home, on a machine of its own that uses the tiny model. That is not installed yet.
    pub fn with_test_model(self) -> Self {
        Self { uses_test_model: true, ..self }
    }

    /// The same home, with a node that waits for these periods.
    pub fn with_periods(&self, periods: Periods) -> Self {
        Self { periods, ..self.clone() }
    }

    /// The same home, with a clock that is so far ahead. Only commands in the test's process can have that.
    pub fn later(&self, clock_ahead: Duration) -> Self {
        Self { clock_ahead, ..self.clone() }
    }

    /// The whole environment. Nothing in it leads to the settings of the person who runs the tests.
    fn variables(&self) -> BTreeMap<String, OsString> {
        let world = self.world;
        let mut variables = BTreeMap::new();
        let mut set = |name: &str, value: &dyn AsRef<std::ffi::OsStr>| {
            variables.insert(name.to_owned(), value.as_ref().to_owned());
        };

        for (name, value) in std::env::vars_os() {
            let name = name.to_string_lossy();
            if matches!(&*name, "PATH" | "TMPDIR") || name.starts_with("LLVM_") {
                set(&name, &value);
            }
        }

        set("HOME", &world.dir.path());
        set("TZ", &"UTC");
        set("XDG_RUNTIME_DIR", &world.path("run"));
        set("CALOTYPE_NO_DESKTOP", &"1");
        set("CALOTYPE_NO_PORT_MAPPING", &"1");
        set("CALOTYPE_TEST_SYSTEM", &world.path("system"));
        set("CALOTYPE_CENTRAL_DIR", &world.path("central"));
        set("CALOTYPE_DEVICE_NAME", &Path::new(&self.name).file_name().unwrap());
        // Tests must not send anything into a real network. Nobody can listen at port 0.
        set("HF_ENDPOINT", &world.hub.get().map_or("http://127.0.0.1:0", String::as_str));

        if !world.has_real_passwords {
            set("CALOTYPE_TEST_CHEAP_PASSWORDS", &"1");
        }
        if !world.is_one_computer {
            set("CALOTYPE_COMPUTER", &self.name);
        }
        if self.uses_test_model {
            set("CALOTYPE_TEST_MODEL", &"colours");
            set("CALOTYPE_MODEL_CACHE", &world.path(&format!("{}.models", self.name)));
        }
        if self.in_lan {
            set("CALOTYPE_TEST_LAN", &lan_address().to_string());
        }
        variables
    }

    fn arguments(&self, args: &[&str]) -> Vec<OsString> {
        let lan: &[&str] = if self.in_lan { &[] } else { &["--no-lan"] };
        let words = [lan, &["--home", &self.name, "--no-mdns"], args].concat();
        words.into_iter().map(OsString::from).collect()
    }

    /// A command in this home as a process of its own, in any kind of world.
    pub fn command(&self, args: &[&str]) -> Command {
        assert!(self.clock_ahead.is_zero(), "the clock of another process cannot be set");

        let mut command = program::command(self.periods);
        command.envs(self.variables()).args(self.arguments(args));
        command.current_dir(self.world.dir.path()).stdin(Stdio::null());
        command
    }

    fn start_thread(&self, args: &[&str]) -> ProgramThread {
        ProgramThread::start(Start {
            arguments: self.arguments(args),
            variables: self.variables(),
            folder: self.world.dir.path().to_owned(),
            periods: self.periods,
            clock_ahead: self.clock_ahead,
        })
    }

    /// Whether a process rests is decided for all of its nodes together, so endless rests need processes.
    fn needs_processes(&self) -> bool {
        self.world.has_processes || (self.periods.endless_rest_after.is_some() && self.clock_ahead.is_zero())
    }
}

/// Single commands.
impl Home<'_> {
    /// Runs a command to its end, with `input` on its stdin. A command with input is always a process.
    pub fn run(&self, args: &[&str], input: &str) -> Run {
        let began = Instant::now();
        let run = self.run_unchecked(args, input);

        // The test harness shows this only if the test fails.
        let (name, took) = (&self.name, began.elapsed());
        println!(
            "{name}: {args:?} ended with {} after {took:.0?}\n{:.2000}{:.2000}",
            run.code, run.out, run.err
        );

        // So each test also checks that the mark of an offered command does not get out, as text or in JSON.
        let has_mark = |text: &String| {
            ["\0/", "\0calotype", r"\u0000/", r"\u0000calotype"].iter().any(|mark| text.contains(mark))
        };
        assert!(!has_mark(&run.out) && !has_mark(&run.err), "{run:?}");

        self.check_hints(&run);
        run
    }

    /// Each command that a hint offers has to be understood. After "not found", those that only read also have to work.
    fn check_hints(&self, run: &Run) {
        const NOT_FOUND: i32 = 4;

        let faults = offers::faults_of_hints(&run.err);
        assert!(faults.is_empty(), "a hint offers what the parser refuses: {faults:?} in {run:?}");

        // Without a running peer the command would start one, which takes long, and syncs behind the test's back.
        if run.code != NOT_FOUND || !self.ready_file().exists() {
            return;
        }
        for offer in offers::reading_offers(&run.err) {
            let words: Vec<&str> = offer.iter().map(String::as_str).collect();
            let followed = self.run_unchecked(&words, "");
            assert_eq!(followed.code, 0, "a hint offers {offer:?}, which fails: {followed:?} after {run:?}");
        }
    }

    fn run_unchecked(&self, args: &[&str], input: &str) -> Run {
        if self.needs_processes() || !input.is_empty() {
            self.run_process(args, input)
        } else {
            self.start_thread(args).wait()
        }
    }

    fn run_process(&self, args: &[&str], input: &str) -> Run {
        let mut command = self.command(args);
        let mut child =
            command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        // The process may end before it has read everything, so ignore errors here.
        let _ = child.stdin.take().unwrap().write_all(input.as_bytes());

        let output = child.wait_with_output().unwrap();
        Run {
            code: output.status.code().unwrap_or(-1),
            out: String::from_utf8(output.stdout).unwrap(),
            err: String::from_utf8(output.stderr).unwrap(),
        }
    }

    /// Runs a command that must succeed, and returns its stdout.
    pub fn ok(&self, args: &[&str]) -> String {
        let run = self.run(args, "");
        assert_eq!(run.code, 0, "{args:?}: {run:?}");
        run.out
    }

    /// Runs a command that must succeed with `--json`, and returns the object it prints.
    pub fn json(&self, args: &[&str]) -> Value {
        serde_json::from_str(&self.ok(&[args, &["--json"]].concat())).unwrap()
    }

    /// Digest of the album in this home.
    pub fn digest(&self) -> String {
        self.json(&["get-or-set"])["digest"].as_str().unwrap().to_owned()
    }

    /// Names of the images, oldest first.
    pub fn names(&self) -> Vec<String> {
        let images = self.json(&["get-images"]);
        let names = images["images"].as_array().unwrap().iter().map(|image| &image["name"]);
        names.map(|name| name.as_str().unwrap().to_owned()).collect()
    }
}

/// Peers that keep running.
impl Home<'_> {
    /// It is there while `up` runs.
    fn ready_file(&self) -> PathBuf {
        self.world.path(&format!("{}.ready", self.name))
    }

    /// Starts `up` and waits until it is ready.
    pub fn up(&self, args: &[&str]) -> Up {
        self.up_with(args, &[])
    }

    /// Like [`Home::up`], with more variables. A peer with such variables is always a process, so that its children get them too.
    pub fn up_with(&self, args: &[&str], variables: &[(&str, &str)]) -> Up {
        // The ready file of an earlier process that was killed may still be there.
        let file = self.ready_file();
        let _ = std::fs::remove_file(&file);

        let args = [&["up", "--ready-file", file.to_str().unwrap()], args].concat();
        let mut up = if self.needs_processes() || !variables.is_empty() {
            let mut command = self.command(&args);
            Up::not_ready(command.envs(variables.iter().copied()).capture_output().spawn().unwrap())
        } else {
            Up::of_thread(self.start_thread(&args))
        };

        up.ready = poll("up to be ready", FIRST_PAUSE, || {
            let text = std::fs::read_to_string(&file).ok();
            assert!(text.is_some() || up.is_alive(), "up has ended");
            text.map(|text| serde_json::from_str(&text).unwrap())
        });
        up
    }
}
