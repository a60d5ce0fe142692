//! A peer that keeps running: `calotype up`, in the test's process or as a process of its own.

use std::path::PathBuf;
use std::process::Child;

use rustix::process::Signal;
use serde_json::Value;

use crate::Control;
use crate::in_process::ProgramThread;
use crate::waiting::{FIRST_PAUSE, poll};

/// A running `up`. When this is dropped, a process is killed, and a thread is asked to end.
pub struct Up {
    runner: Runner,
    /// The content of its ready file.
    pub ready: Value,
}

enum Runner {
    Process(Child),
    Thread(ProgramThread),
    Ended,
}

impl Up {
    /// Wraps a process that may never become ready, so that it is killed when this is dropped.
    pub fn not_ready(child: Child) -> Self {
        Up { runner: Runner::Process(child), ready: Value::Null }
    }

    pub(crate) fn of_thread(thread: ProgramThread) -> Self {
        Up { runner: Runner::Thread(thread), ready: Value::Null }
    }

    pub fn control(&self) -> Control {
        Control(PathBuf::from(self.ready["control"].as_str().unwrap()))
    }

    /// The address at which other peers reach it.
    pub fn address(&self) -> String {
        self.ready["peer_address"].as_str().unwrap().to_owned()
    }

    pub fn is_alive(&mut self) -> bool {
        match &mut self.runner {
            Runner::Process(child) => child.try_wait().unwrap().is_none(),
            Runner::Thread(thread) => !thread.has_ended(),
            Runner::Ended => false,
        }
    }

    /// Ends it as SIGTERM does, and returns the exit code.
    pub fn end(mut self) -> i32 {
        let is_alive = self.is_alive();
        if let Runner::Process(_) = self.runner
            && is_alive
        {
            self.signal(Signal::TERM);
        }

        match &mut self.runner {
            Runner::Process(child) => {
                let status = poll("the process to end", FIRST_PAUSE, || child.try_wait().unwrap());
                status.code().unwrap_or(-1)
            }
            _ => self.end_thread(),
        }
    }

    fn end_thread(&mut self) -> i32 {
        let Runner::Thread(thread) = std::mem::replace(&mut self.runner, Runner::Ended) else {
            unreachable!("only a thread is ended so");
        };

        thread.ask_to_end();
        let run = thread.wait();
        eprint!("{}{}", run.out, run.err);
        run.code
    }
}

/// What only a process can do. See [`crate::World::with_processes`].
impl Up {
    fn process(&self) -> &Child {
        match &self.runner {
            Runner::Process(child) => child,
            _ => panic!("this peer is no process: begin the test with `World::with_processes()`"),
        }
    }

    pub fn pid(&self) -> u32 {
        self.process().id()
    }

    /// Kills the process without warning.
    pub fn kill(self) {
        self.process();
        drop(self);
    }

    /// Sends a signal, for example to pause the process and let it continue.
    pub fn signal(&self, signal: Signal) {
        let pid = rustix::process::Pid::from_child(self.process());
        rustix::process::kill_process(pid, signal).unwrap();
    }

    /// Memory of the process in bytes: now, and the highest value since [`Up::forget_peak`].
    pub fn memory(&self) -> (u64, u64) {
        let text = std::fs::read_to_string(format!("/proc/{}/status", self.pid())).unwrap();
        let of = |key: &str| {
            let line = text.lines().find_map(|line| line.strip_prefix(key)).unwrap();
            line.trim().trim_end_matches(" kB").parse::<u64>().unwrap() * 1024
        };
        (of("VmRSS:"), of("VmHWM:"))
    }

    /// Resets the highest value that [`Up::memory`] returns.
    pub fn forget_peak(&self) {
        std::fs::write(format!("/proc/{}/clear_refs", self.pid()), "5").unwrap();
    }
}

impl Drop for Up {
    fn drop(&mut self) {
        match &mut self.runner {
            Runner::Process(child) => {
                let _ = child.kill();
                let _ = child.wait();
            }
            Runner::Thread(_) => _ = self.end_thread(),
            Runner::Ended => {}
        }
    }
}
