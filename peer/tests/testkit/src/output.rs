//! Keeps what a process prints with the output of its test, which `cargo test` shows only if the test fails.
//!
//! A process that inherits the test's streams writes past that capture, straight to the terminal.

use std::io::{BufRead as _, BufReader};
use std::process::{Command, Stdio};

pub trait Capture {
    /// Captures standard error.
    fn capture_errors(&mut self) -> &mut Self;

    /// Captures standard output and standard error.
    fn capture_output(&mut self) -> &mut Self;
}

impl Capture for Command {
    fn capture_errors(&mut self) -> &mut Self {
        self.stderr(captured_stream())
    }

    fn capture_output(&mut self) -> &mut Self {
        self.stdout(captured_stream()).capture_errors()
    }
}

fn captured_stream() -> Stdio {
    let (reader, writer) = std::io::pipe().unwrap();

    // A thread shares the capture of the test that starts it.
    std::thread::spawn(move || {
        for line in BufReader::new(reader).split(b'\n').map_while(Result::ok) {
            eprintln!("{}", String::from_utf8_lossy(&line));
        }
    });

    writer.into()
}
