//! A WebDAV server that takes any login.

use std::io::{BufRead as _, BufReader};
use std::path::Path;
use std::process::{Child, Command, Stdio};

pub struct Share {
    server: Child,
    pub address: String,
}

impl Share {
    pub fn start(folder: &Path) -> Option<Share> {
        std::fs::create_dir(folder).unwrap();
        let mut command = Command::new("rclone");

        // With no cache at all, rclone at times takes seconds for each listing.
        command.args(["serve", "webdav", "--addr=127.0.0.1:0", "--dir-cache-time=1s"]).arg(folder);
        let Ok(mut server) = command.stderr(Stdio::piped()).spawn() else {
            crate::skip::skip("there is no rclone");
            return None;
        };

        let mut lines = BufReader::new(server.stderr.take().unwrap()).lines().map_while(Result::ok);
        let port = lines.find_map(|line| {
            let (_, rest) = line.split_once("http://127.0.0.1:")?;
            Some(rest.chars().take_while(char::is_ascii_digit).collect::<String>())
        });
        std::thread::spawn(move || lines.for_each(drop));

        Some(Share { server, address: format!("http://127.0.0.1:{}/photos", port.unwrap()) })
    }
}

impl Drop for Share {
    fn drop(&mut self) {
        let _ = self.server.kill();
        let _ = self.server.wait();
    }
}
