//! Ends an algorithm's program and deletes its files if the worker is killed, and so cannot do that itself.
//!
//! A small shell waits beside each program, and reads a pipe from the worker. The system closes that pipe however the worker ends.
//! Linux could signal the program itself when its parent dies, but that would miss the program's children and the user's picture.

use std::io;
use std::path::Path;
use std::process::Stdio;

use tokio::io::AsyncWriteExt as _;
use tokio::process::{Child, Command};

/// The first line of input is the program's process group. A second one never comes. `$1` is the folder.
const SCRIPT: &str = r#"
    if read -r group; then
        read -r nothing
        kill -s KILL -- "-$group"
    fi
    command -p rm -rf -- "$1"
"#;

/// The waiting shell. Dropping this kills it, as the worker then cleans up itself.
pub(super) struct Guard(Child);

impl Guard {
    /// Starts to guard the temporary folder of a job.
    pub fn start(folder: &Path) -> io::Result<Guard> {
        let mut command = Command::new("/bin/sh");
        command.args(["-c", SCRIPT, "guard"]).arg(folder).env_remove(super::TOKEN_VARIABLE);
        command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());

        // In its own group, so that it survives a signal to the worker's group.
        command.process_group(0).kill_on_drop(true).spawn().map(Guard)
    }

    /// Also guards this program, which must lead a process group.
    pub async fn watch(&mut self, program: &Child) -> io::Result<()> {
        let (pipe, group) = self.0.stdin.as_mut().zip(program.id()).ok_or(io::ErrorKind::BrokenPipe)?;
        pipe.write_all(format!("{group}\n").as_bytes()).await
    }
}
