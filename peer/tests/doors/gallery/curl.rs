//! curl as somebody else's client: it keeps cookies as a browser does, and speaks TLS.

use std::path::PathBuf;
use std::process::Command;

use serde_json::Value;

use super::Answer;
use crate::world::{World, wait_for};

/// One browser, with its cookies.
pub(super) struct Curl {
    jar: PathBuf,
    agent: &'static str,
}

impl Curl {
    pub(crate) fn new(world: &World, name: &str, agent: &'static str) -> Self {
        Curl { jar: world.path(&format!("{name}.cookies")), agent }
    }

    pub(crate) fn command(&self, url: &str, more: &[&str]) -> Command {
        let mut curl = Command::new("curl");
        curl.args(["-q", "-sk", "--noproxy", "*", "--path-as-is", "--max-time", "60", "-A", self.agent]);
        curl.arg("-b").arg(&self.jar).arg("-c").arg(&self.jar).args(more).arg(url);
        curl
    }

    /// The status is 0 if nobody answers.
    pub(crate) fn ask(&self, url: &str, more: &[&str]) -> Answer {
        let output =
            self.command(url, more).args(["-w", "%{stderr}%{http_code} %{content_type}"]).output().unwrap();
        let told = String::from_utf8(output.stderr).unwrap();
        let (status, kind) = told.split_once(' ').unwrap();
        Answer {
            status: status.parse().unwrap(),
            heads: vec![("content-type".into(), kind.into())],
            body: output.stdout,
        }
    }

    pub(crate) fn get(&self, url: &str) -> Answer {
        self.ask(url, &[])
    }

    pub(crate) fn wait_for_status(&self, url: &str, status: u16) {
        wait_for(&format!("{status} from {url}"), || (self.get(url).status == status).then_some(()));
    }

    /// Sends what the page at `page` would. `body` is JSON, or `@FILE` for bytes.
    pub(crate) fn post(&self, page: &str, route: &str, body: &str) -> Answer {
        let word = self.get(&format!("{page}api/me")).json()["word"].take();
        let kind = if body.starts_with('@') { "octet-stream" } else { "json" };
        let heads = [
            format!("Origin: {}", origin_of(page)),
            format!("Calotype-Word: {}", word.as_str().unwrap()),
            format!("Content-Type: application/{kind}"),
        ];
        self.ask(
            &format!("{page}{route}"),
            &["-H", &heads[0], "-H", &heads[1], "-H", &heads[2], "--data-binary", body],
        )
    }

    /// Asks for many routes by one process: by POST if there is a body of JSON. Returns the text of each answer.
    pub(crate) fn ask_all(&self, page: &str, requests: &[(String, Option<String>)]) -> Vec<String> {
        const END: &str = "<end of the answer>";
        let me = self.get(&format!("{page}api/me")).json();
        let (origin, word) =
            (format!("Origin: {}", origin_of(page)), format!("Calotype-Word: {}", text(&me, "word")));
        let mut curl = Command::new("curl");
        for (index, (route, body)) in requests.iter().enumerate() {
            curl.arg(if index == 0 { "-q" } else { "--next" });
            curl.args(["-sk", "--noproxy", "*", "--max-time", "60", "-w", END, "-b"]).arg(&self.jar);
            curl.args(["-H", &origin, "-H", &word, "-H", "Content-Type: application/json"]);
            curl.args(body.iter().flat_map(|body| ["--data-binary", body.as_str()]))
                .arg(format!("{page}{route}"));
        }
        let output = curl.output().unwrap().stdout;
        String::from_utf8_lossy(&output).split_terminator(END).map(str::to_owned).collect()
    }

    /// Opens a link and the page that it forwards to. Returns the page's address.
    pub(crate) fn pair(&self, link: &str) -> String {
        let answer = self.get(link);
        assert_eq!(answer.status, 200, "{}", answer.text());
        let path = answer.text().split_once("url=").unwrap().1.split_once('"').unwrap().0;
        let page = format!("{}{path}", origin_of(link));
        assert_eq!(self.get(&page).status, 200);
        page
    }

    /// Closes the browser, which forgets the cookies of its session.
    pub(crate) fn quit(&self) {
        let jar = self.cookies();
        let lasting = jar.lines().filter(|line| line.split('\t').nth(4) != Some("0"));
        std::fs::write(&self.jar, lasting.map(|line| format!("{line}\n")).collect::<String>()).unwrap();
    }

    pub(crate) fn cookies(&self) -> String {
        std::fs::read_to_string(&self.jar).unwrap()
    }
}

pub(super) fn origin_of(url: &str) -> &str {
    &url[..url.match_indices('/').nth(2).map_or(url.len(), |(at, _)| at)]
}

/// Address and port.
pub(super) fn host_of(url: &str) -> &str {
    origin_of(url).split_once("://").unwrap().1
}

pub(super) fn text<'a>(object: &'a Value, key: &str) -> &'a str {
    object[key].as_str().unwrap_or_else(|| panic!("no {key} in {object}"))
}
