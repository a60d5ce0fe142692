//! A `calotype central` process for tests.

use std::path::Path;
use std::process::Child;

use serde_json::Value;

use crate::output::Capture as _;
use crate::{World, wait_for};

/// A running central. It is killed when this is dropped.
pub struct Central {
    child: Child,
    pub address: String,
    /// The words that stand for its public key.
    pub words: String,
}

impl Central {
    /// Starts a central with the data folder `data`. With `127.0.0.1:0` for `listen` it takes any free port.
    pub fn start(world: &World, data: &str, listen: &str) -> Self {
        Self::start_with(world, data, listen, &[])
    }

    pub fn start_with(world: &World, data: &str, listen: &str, flags: &[&str]) -> Self {
        let file = world.path("central.ready");
        let args = ["central", "--data", data, "--listen", listen, "--ready-file", "central.ready"];
        let child = world.home("nobody").command(&args).args(flags).capture_output().spawn().unwrap();
        let ready = wait_for("the central", || {
            let text = std::fs::read_to_string(&file).ok()?;
            let ready: Value = serde_json::from_str(&text).ok()?;
            (ready["pid"] == child.id()).then_some(ready)
        });
        let text = |key: &str| ready[key].as_str().unwrap().to_owned();
        Self { child, address: text("address"), words: text("words") }
    }

    pub fn kill(mut self) {
        self.child.kill().unwrap();
        self.child.wait().unwrap();
    }
}

impl Drop for Central {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Deletes the database in a central's data folder, but not the key.
pub fn wipe(data: &Path) {
    for entry in std::fs::read_dir(data).unwrap().map(Result::unwrap) {
        let name = entry.file_name().into_string().unwrap();
        if name.starts_with("central.db") {
            std::fs::remove_file(entry.path()).unwrap();
        }
    }
}
