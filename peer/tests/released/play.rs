//! Types the lines of a file into the program, one after the other.
//!
//! ```text
//! # Alice makes a code, Carol uses it.
//! alice begins up --ready-file alice.ready     starts a process that stays, and waits until it serves or says something
//! alice runs invite --role viewer              `calotype invite --role viewer --json` in the home `alice`
//! carol runs join {alice.code} --user carol    what a command of alice last answered under the key `code`
//! alice types /say hello --json                the same as a script on standard input
//! alice shows chat                             as `runs`; the whole answer counts, not its keys alone
//! alice ends up                                asks the process to end (SIGTERM)
//! alice awaits approve-device                  waits until it ends by itself
//! alice opens {alice.url}                      a browser follows this link, and keeps its cookie
//! alice revisits {alice.url}                   it asks that server for its page with the cookie alone
//! fay retries info c.bmp                       as `runs`, again and again until it ends with 0
//! uma loses a.bmp                              the home's stored copy of this file is deleted
//! phone remembers {fay.dav} USER PASSWORD      a phone keeps the account of a connection
//! phone asks PUT c.bmp                         it sends this request about that file
//! guest inspects web                           which published links that folder has, and whether they have changed
//! gus collects mailbox                         only while recording: publishes a link there, which a visitor answers
//! ```
//! `NAME=value` words in front set the environment; `'…'` is one word. `{here}` is the folder of all homes.

use std::collections::BTreeMap;
use std::io::{BufRead as _, BufReader};
use std::process::{Child, Command};
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::time::{Duration, Instant};

use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;

use crate::released::answers::Answers;
use crate::released::stage::{Run, Stage, run};
use crate::released::{browser, phone, web_space};
use crate::world::wait_for;

/// How long anything may take before the test gives up.
const PATIENCE: Duration = Duration::from_secs(60);
/// How often a ready file is looked for, and a `watch` is said something.
const LOOK_AGAIN: Duration = Duration::from_millis(20);

/// A process that stays. It is killed if the test ends early.
struct Staying {
    child: Child,
    /// Its objects on standard output; closed when it ends.
    said: Receiver<Value>,
}

impl Drop for Staying {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

struct Player<'a> {
    stage: &'a Stage,
    staying: BTreeMap<String, Staying>,
    answers: Answers,
}

/// Performs all lines; what was answered.
pub(crate) fn play(stage: &Stage, lines: &str) -> Answers {
    let mut player = Player { stage, staying: BTreeMap::new(), answers: Answers::default() };
    for line in lines.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        let began = Instant::now();
        player.perform(line);
        println!("{:>6} ms  {line}", began.elapsed().as_millis());
    }
    assert!(player.staying.is_empty(), "not ended: {:?}", player.staying.keys());
    player.answers
}

impl Player<'_> {
    fn perform(&mut self, line: &str) {
        let (home, rest) = line.split_once(' ').unwrap();
        let (verb, typed) = rest.split_once(' ').unwrap();
        let typed = self.fill(typed);
        let how = match verb {
            "runs" | "shows" => {
                let words = split(&typed);
                let run = run(self.command(home, &words, true), "");
                let said = objects(&run.out);
                self.heard(home, name_of(&words), &said);
                if verb == "shows" {
                    self.answers.shown(line, &said[0]);
                }
                outcome(&run, &said)
            }
            "retries" => {
                let words = split(&typed);
                let succeed = || {
                    let run = run(self.command(home, &words, true), "");
                    (run.code == 0).then_some(run)
                };
                let run = wait_for(line, succeed);
                outcome(&run, &objects(&run.out))
            }
            "loses" => return self.stage.lose_original(home, &typed),
            "remembers" => return phone::remember(self.stage, &typed),
            "asks" => phone::ask(self.stage, &typed),
            "collects" => return web_space::collect_answers(self.stage, home, &typed),
            "inspects" => web_space::inspect(self.stage, &typed),
            "types" => {
                let run = run(self.command(home, &[], false), &format!("{typed}\n"));
                let said = objects(&run.out);
                self.heard(home, typed.split(' ').next().unwrap_or_default(), &said);
                outcome(&run, &said)
            }
            "opens" => browser::open(self.stage, &typed),
            "revisits" => browser::revisit(self.stage, &typed),
            "begins" => return self.begin(home, &split(&typed)),
            "ends" | "awaits" => self.end(home, &typed, verb == "ends").to_string(),
            other => panic!("{line}: nobody {other}"),
        };
        self.answers.ended(line, &how);
    }

    /// `{alice.code}` and `{here}`, replaced.
    fn fill(&self, typed: &str) -> String {
        let mut out = String::new();
        let mut rest = typed;
        while let Some((before, after)) = rest.split_once('{') {
            let (name, after) = after.split_once('}').unwrap();
            let path = self.stage.path(if name == "here" { "" } else { name });
            out += before;
            out += &match name {
                "here" => path.to_str().unwrap().trim_end_matches('/').to_owned(),
                _ => std::fs::read_to_string(&path).unwrap_or_else(|e| panic!("{name}: {e}")),
            };
            rest = after;
        }
        out + rest
    }

    fn command(&self, home: &str, words: &[String], json: bool) -> Command {
        let mut command = self.stage.command(home);
        let (set, words) = words.split_at(settings(words));
        command.envs(set.iter().filter_map(|word| word.split_once('=')));
        command.args(words).args(json.then_some("--json"));
        command
    }

    /// Notes the keys, and puts each text into a file of its own, where later lines find it.
    fn heard(&mut self, home: &str, name: &str, said: &[Value]) {
        for object in said {
            let kind = object["kind"].as_str().filter(|_| name == "watch");
            let name = [name, kind.unwrap_or_default()].join(" ");
            self.answers.answered(name.trim_end(), object);
            for (key, text) in object.as_object().unwrap() {
                if let Some(text) = text.as_str() {
                    std::fs::write(self.stage.path(&format!("{home}.{key}")), text).unwrap();
                }
            }
        }
    }

    /// One more line of chat.
    fn say(&self, home: &str, text: &str) {
        run(self.command(home, &["say".into(), text.into()], false), "");
    }

    fn begin(&mut self, home: &str, words: &[String]) {
        let name = name_of(words).to_owned();
        let ready = words.iter().position(|word| word == "--ready-file");
        let ready = ready.map(|at| self.stage.path(&words[at + 1]));
        let mut child = self.command(home, words, ready.is_none()).spawn().unwrap();
        let (tell, said) = channel();
        let lines = BufReader::new(child.stdout.take().unwrap()).lines();
        std::thread::spawn(move || {
            let said = lines.map_while(Result::ok).flat_map(|line| objects(&line));
            said.for_each(|object| drop(tell.send(object)));
        });
        let mut staying = Staying { child, said };
        let until = Instant::now() + PATIENCE;
        let first = loop {
            if name == "watch" {
                // What is said before it listens is not heard.
                self.say(home, "listening");
            }
            match staying.said.recv_timeout(LOOK_AGAIN) {
                Ok(object) => break object,
                Err(RecvTimeoutError::Disconnected) => {
                    let err = std::io::read_to_string(staying.child.stderr.take().unwrap()).unwrap();
                    panic!("{home}'s {name} ended: {err}");
                }
                Err(RecvTimeoutError::Timeout) => {}
            }
            let told = ready.as_ref().and_then(|file| std::fs::read(file).ok());
            let told: Option<Value> = told.map(|text| serde_json::from_slice(&text).unwrap());
            // One of an earlier process may be there still.
            if let Some(told) = told.filter(|told| told["pid"] == staying.child.id()) {
                break told;
            }
            assert!(Instant::now() < until, "{home}'s {name} does not begin");
        };
        self.heard(home, &name, &[first]);
        self.staying.insert(format!("{home} {name}"), staying);
    }

    /// The exit code, −1 where the signal ended it.
    fn end(&mut self, home: &str, name: &str, ask: bool) -> i32 {
        let mut staying = self.staying.remove(&format!("{home} {name}")).unwrap();
        let mut said = Vec::new();
        let mut next = |until_text: Option<&str>| loop {
            match staying.said.recv_timeout(PATIENCE) {
                Ok(object) => said.push(object),
                Err(RecvTimeoutError::Disconnected) => break,
                Err(RecvTimeoutError::Timeout) => panic!("{home}'s {name} does not end"),
            }
            if until_text.is_some_and(|text| said.last().is_some_and(|last| last["text"] == text)) {
                break;
            }
        };
        if name == "watch" {
            // All that came before is heard by then.
            self.say(home, "goodbye");
            next(Some("goodbye"));
        }
        if ask {
            kill_process(Pid::from_child(&staying.child), Signal::TERM).unwrap();
        }
        next(None);
        let code = staying.child.wait().unwrap().code().unwrap_or(-1);
        self.heard(home, name, &said);
        code
    }
}

/// How a command ended: its exit code and the error's kind.
fn outcome(run: &Run, said: &[Value]) -> String {
    let kind = said.last().and_then(|last| last["error"]["code"].as_str());
    format!("{} {}", run.code, kind.unwrap_or_default()).trim_end().to_owned()
}

/// The lines that are JSON objects.
fn objects(text: &str) -> Vec<Value> {
    let read = text.lines().filter_map(|line| serde_json::from_str(line).ok());
    read.filter(Value::is_object).collect()
}

/// How many of the first words set the environment.
fn settings(words: &[String]) -> usize {
    let is_variable = |name: &str| name.bytes().all(|b| b == b'_' || b.is_ascii_uppercase());
    let sets = |word: &&String| word.split_once('=').is_some_and(|(name, _)| is_variable(name));
    words.iter().take_while(sets).count()
}

/// The command's name.
fn name_of(words: &[String]) -> &str {
    words.get(settings(words)).map_or("", String::as_str)
}

/// Words between spaces; what is between `'` is one.
fn split(line: &str) -> Vec<String> {
    let mut words = vec![];
    for (at, part) in line.split('\'').enumerate() {
        if at % 2 == 1 {
            words.push(part.to_owned());
        } else {
            words.extend(part.split_whitespace().map(str::to_owned));
        }
    }
    words
}
