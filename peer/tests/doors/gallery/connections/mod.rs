//! `connect`: phones' apps, sync clients and file managers by WebDAV. The protocol's own rules are tested in `crates/features/phones/dav`.

mod again;
mod apps;
mod audience;
mod bursts;
mod clients;
#[cfg(target_os = "linux")]
mod idle;
mod private;
mod reach;
mod undo;
mod viewer;

use serde_json::Value;

use super::Answer;
use super::curl::{Curl, text};
use crate::world::{Home, World, wait_for};

/// A connection, and curl as its client.
struct Phone {
    told: Value,
    curl: Curl,
    folder: std::path::PathBuf,
}

impl Phone {
    fn connect(world: &World, home: &Home<'_>, more: &[&str]) -> Self {
        let told = home.json(&[&["connect", "phone"], more].concat());
        Phone { told, curl: Curl::new(world, "app", "Nextcloud"), folder: world.path("") }
    }

    fn told(&self, key: &str) -> &str {
        text(&self.told, key)
    }

    fn account(&self) -> String {
        format!("{}:{}", self.told("user"), self.told("password"))
    }

    /// `F/` stands for the folder of its files, and `U/` for that of its chunks.
    fn address(&self, path: &str) -> String {
        match path.split_at(2) {
            ("F/", rest) => format!("{}{rest}", self.told("dav")),
            ("U/", rest) => format!("{}{rest}", self.told("dav").replace("/files/", "/uploads/")),
            _ => format!("{}{path}", self.told("url")),
        }
    }

    /// Sends a request such as `PUT F/a.jpg|Name: value`, which must get this status.
    #[track_caller]
    fn ask(&self, status: u16, request: &str, body: &[u8]) -> Answer {
        let mut lines = request.split('|');
        let (method, path) = lines.next().unwrap().split_once(' ').unwrap();
        let (heads, account) = (self.folder.join("heads"), self.account());
        let data = format!("@{}", self.folder.join("body").display());
        std::fs::write(&data[1..], body).unwrap();
        let mut words = vec!["-u", &account, "-D", heads.to_str().unwrap()];
        words.extend(if method == "HEAD" { vec!["-I"] } else { vec!["-X", method, "--data-binary", &data] });
        words.extend(lines.flat_map(|line| ["-H", line]));
        let answer = self.curl.ask(&self.address(path), &words);
        assert_eq!(answer.status, status, "{request}: {}", String::from_utf8_lossy(&answer.body));
        let heads = std::fs::read_to_string(heads).unwrap();
        let heads = heads.lines().filter_map(|line| line.split_once(": "));
        Answer {
            heads: heads.map(|(name, value)| (name.to_lowercase(), value.to_owned())).collect(),
            ..answer
        }
    }

    fn wait_until_served(&self) {
        self.curl.wait_for_status(&self.address("/status.php"), 200);
    }

    /// Its entry in `connections`, once so many files have come and none waits.
    fn settled(&self, home: &Home<'_>, received: u64) -> Value {
        wait_for(&format!("{received} settled files"), || {
            let list = home.json(&["connections"]);
            let entry = list["connections"].as_array()?.iter().find(|it| it["id"] == self.told["id"])?;
            (entry["received"] == received && entry["waiting"] == 0).then(|| entry.clone())
        })
    }
}

/// The images of the album `camera`, by name.
fn camera(home: &Home<'_>) -> std::collections::BTreeMap<String, Value> {
    let images = home.json(&["get-metadata", "-a", "camera"])["images"].take();
    images.as_array().unwrap().iter().map(|image| (text(image, "name").to_owned(), image.clone())).collect()
}
