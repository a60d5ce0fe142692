//! What was released keeps working: the routes, and the data in a folder and in PostgreSQL.
//!
//! Each folder in `tests/released` is a release that changed routes or tables, named after its commit. `calls.txt` and
//! `looks.txt` are requests, written by hand.
//! `scripts/record_release.sh` has the release's own program answer them, once for each kind of database, and keeps the answers and
//! the data that `calls.txt` leaves. The tests send the same requests to today's program, by curl. More than was recorded is fine.
//!
//! | line | meaning |
//! |---|---|
//! | `NAME: PATH ARGUMENTS…` | a request with the token of `login`; `{NAME/key/0}` stands for a part of an earlier answer |
//! | `NAME TEXT: …` | the same, repeated until the answer has this text |
//! | `~NAME: …` | only the keys of the answer are compared, as for all of `calls.txt` |
//! | `worker`, `no worker` | starts or ends a worker |

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use crate::readers::{are_installed, output_of};
use crate::server::Server;
use crate::service::{PATIENCE, Service};

const RELEASES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/released");
/// Names the release that is to be written, instead of being compared.
const RECORD: &str = "CALOTYPE_RECORD_RELEASE";

/// By the name of their request: status, content type, and the body as JSON or as its hash.
type Answers = BTreeMap<String, Value>;

/// Where a service keeps its data.
enum Data {
    Folder(PathBuf),
    Postgres(String),
}

impl Data {
    fn serve(&self) -> Service {
        match self {
            Data::Folder(folder) => Service::at(folder, tempfile::tempdir().unwrap(), 0, &[]),
            Data::Postgres(url) => Service::start(0, &["--database", url]),
        }
    }

    fn keep(&self, kept: &Path) {
        match self {
            Data::Folder(folder) => {
                drop(output_of(Command::new("cp").arg("-r").arg(folder).arg(kept.join("data"))))
            }
            Data::Postgres(url) => {
                let dump =
                    String::from_utf8(output_of(Command::new("pg_dump").args(["--no-owner", url]))).unwrap();
                // Versions of psql from before August 2025 do not know these commands.
                let lines = dump
                    .split_inclusive('\n')
                    .filter(|line| !line.starts_with("\\restrict") && !line.starts_with("\\unrestrict"));
                std::fs::write(kept.join("dump.sql"), lines.collect::<String>()).unwrap();
            }
        }
    }

    fn unpack(&self, kept: &Path) {
        match self {
            Data::Folder(folder) => {
                output_of(Command::new("cp").arg("-r").arg(kept.join("data")).arg(folder))
            }
            Data::Postgres(url) => output_of(
                Command::new("psql").args(["-vON_ERROR_STOP=1", url, "-f"]).arg(kept.join("dump.sql")),
            ),
        };
    }
}

/// Sends the requests of a file, and then ends the service. `earlier` are answers that they may refer to.
fn play(release: &Path, file: &str, data: &Data, earlier: &Answers) -> Answers {
    let mut service = data.serve();
    let (mut known, mut answers, mut _worker) = (earlier.clone(), Answers::new(), None);
    let text = std::fs::read_to_string(release.join(file)).unwrap();
    for line in text.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        let Some((head, request)) = line.split_once(": ") else {
            _worker = (line == "worker").then(|| service.worker("studio", &["--tags", "gpu", "--jobs", "1"]));
            continue;
        };
        let (name, awaited) = head.split_once(' ').unwrap_or((head, ""));
        let started = Instant::now();
        let answer = loop {
            let answer = send(release, &service, request, &known);
            if answer.to_string().contains(awaited) {
                break answer;
            }
            assert!(started.elapsed() < PATIENCE, "{line}: {answer}");
            std::thread::sleep(Duration::from_millis(20));
        };
        known.insert(name.trim_start_matches('~').to_owned(), answer.clone());
        answers.insert(name.to_owned(), answer);
    }
    service.process.signal("TERM");
    service.process.0.wait().unwrap();
    answers
}

fn send(release: &Path, service: &Service, request: &str, known: &Answers) -> Value {
    let mut request = format!("http://{}{request}", service.address);
    for (name, answer) in known {
        while let Some(begin) = request.find(&format!("{{{name}/")) {
            let end = begin + request[begin..].find('}').unwrap();
            let part = answer["body"].pointer(&request[begin + 1 + name.len()..end]);
            let part = part.unwrap_or_else(|| panic!("{request}: not in {answer}")).to_string();
            request.replace_range(begin..=end, part.trim_matches('"'));
        }
    }
    let mut curl = Command::new("curl");
    curl.current_dir(release).args([
        "-sSg",
        "--noproxy",
        "*",
        "-m60",
        "-w",
        "\n%{http_code} %{content_type}",
    ]);
    if let Some(login) = known.get("login").filter(|_| !request.contains(" -u ")) {
        curl.args(["--oauth2-bearer", login["body"]["token"].as_str().unwrap()]);
    }
    let output = output_of(curl.args(request.split(' ')));
    let (body, head) = output.split_at(output.iter().rposition(|byte| *byte == b'\n').unwrap());
    let text = String::from_utf8_lossy(body).replace(&service.address, "HOST");
    let body = serde_json::from_str(&text).unwrap_or_else(|_| json!(blake3::hash(body).to_string()));
    json!({ "head": String::from_utf8_lossy(head).trim(), "body": body })
}

/// Notes what a client of the release would miss in an answer of today.
fn compare(path: &str, then: &Value, now: &Value, with_values: bool, missing: &mut Vec<String>) {
    // Texts for people may be improved.
    let with_values = with_values && !path.ends_with("/message") && !path.ends_with("/hint");
    match (then, now) {
        (Value::Object(then), Value::Object(now)) => {
            for (key, then) in then {
                match now.get(key) {
                    Some(now) => {
                        compare(&format!("{path}/{key}"), then, now, with_values || key == "head", missing)
                    }
                    None => missing.push(format!("{path}/{key} is gone")),
                }
            }
        }
        // Clients know a filter by its name, and new ones stand among their kin.
        (Value::Array(then), Value::Array(now)) if path.ends_with("filters/body") => {
            for then in then {
                match now.iter().find(|now| now["name"] == then["name"]) {
                    Some(now) => compare(&format!("{path}/*"), then, now, with_values, missing),
                    None => missing.push(format!("the filter {} is gone", then["name"])),
                }
            }
        }
        (Value::Array(then), Value::Array(now))
            if now.len() == then.len() || !with_values && now.len() > then.len() =>
        {
            then.iter()
                .zip(now)
                .for_each(|(then, now)| compare(&format!("{path}/*"), then, now, with_values, missing));
        }
        // What is running at the moment of a status is chance.
        (Value::Array(_), Value::Array(_))
            if path.ends_with("/running_jobs") || path.ends_with("/active_workloads") => {}
        // Whether a value is known yet, such as a worker's load, may depend on the moment.
        (Value::Null, _) | (_, Value::Null) if !with_values => {}
        (Value::String(_), Value::String(_))
        | (Value::Number(_), Value::Number(_))
        | (Value::Bool(_), Value::Bool(_))
            if !with_values => {}
        _ if then == now => {}
        _ => missing.push(format!("{path} was {then}, and is {now}")),
    }
}

/// Writes the answers, or compares them with those of the release. Returns the release's.
fn settle(file: &Path, answers: &Answers, with_values: bool) -> Answers {
    if std::env::var_os(RECORD).is_some() {
        let lines: Vec<String> = answers.iter().map(|(name, answer)| format!("{name:?}: {answer}")).collect();
        std::fs::write(file, format!("{{\n{}\n}}\n", lines.join(",\n"))).unwrap();
    }
    let released: Answers = serde_json::from_slice(&std::fs::read(file).unwrap()).unwrap();
    let mut missing = Vec::new();
    for (name, then) in &released {
        compare(name, then, &answers[name], with_values && !name.starts_with('~'), &mut missing);
    }
    assert!(missing.is_empty(), "{}:\n{}", file.display(), missing.join("\n"));
    released
}

/// `new_data` makes an empty place for a service's data, by a name.
fn hold_to_releases(kind: &str, new_data: impl Fn(&str) -> Data) {
    let recorded = std::env::var_os(RECORD).map(|name| Path::new(RELEASES).join(name));
    let all = std::fs::read_dir(RELEASES).unwrap().map(|entry| entry.unwrap().path());
    let releases: Vec<PathBuf> = recorded.clone().map_or_else(|| all.collect(), |release| vec![release]);
    assert!(!releases.is_empty());
    for (number, release) in releases.iter().enumerate() {
        let (kept, data) = (release.join(kind), new_data(&format!("new{number}")));
        let answers = play(release, "calls.txt", &data, &Answers::new());
        if recorded.is_some() {
            let _ = std::fs::remove_dir_all(&kept);
            std::fs::create_dir(&kept).unwrap();
            data.keep(&kept);
        }
        let released = settle(&kept.join("calls.json"), &answers, false);
        // A correction, not a break: 24355c52 answered `filter=blur` with "blur:2", where clients expect what they gave. That
        // text now has a key of its own.
        let blur = &answers["form_workload"]["body"];
        assert!(recorded.is_some() || [&blur["filter"], &blur["recipe"]] == ["blur", "blur:2"], "{blur}");
        let old_data = new_data(&format!("old{number}"));
        old_data.unpack(&kept);
        settle(&kept.join("looks.json"), &play(release, "looks.txt", &old_data, &released), true);
    }
}

#[test]
fn routes_answer_as_they_did_and_an_old_folder_goes_on() {
    if !are_installed(&["curl", "cp"]) {
        return;
    }
    let folder = tempfile::tempdir().unwrap();
    hold_to_releases("folder", |name| Data::Folder(folder.path().join(name)));
}

#[test]
fn routes_answer_as_they_did_and_an_old_postgresql_goes_on() {
    let Some(server) = Server::start().filter(|_| are_installed(&["curl", "psql"])) else { return };
    hold_to_releases("postgres", |name| Data::Postgres(server.database(name)));
}
