//! What the program answered, and what of it other answers lack.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use serde_json::Value;

/// Keys of objects whose own keys are ids or kinds.
const TABLES: [&str; 6] = ["actors", "clock", "counters", "kinds", "refused", "refused_from"];
/// Keys of estimates, which may change. When a phone was last seen is stored only now and then, so two looks in a row agree on it.
/// They also agree that it has no warnings, until the recording is a week old.
const ESTIMATES: [&str; 3] = ["sends", "last_seen", "warnings"];
/// What hangs on the moment. Invitations end by themselves: a stored home that is some days old has none. Who left is told with a label
/// only where it was heard that the user has several devices. A machine that is in no network has no addresses.
const PASSING: [(&str, &str); 3] =
    [("invites", ".invites[]"), ("watch peer-left", ".label"), ("invite", ".network.addresses[]")];
/// A line that releases refused, and that works now: a backup is merged into a running home. Its command has no failure then.
const LIFTED_REFUSAL: (&str, &str) = ("alice runs restore-backup stick", "restore-backup");
/// Stands for a value that is not compared.
const ANY: &str = "…";

/// The answers to the lines of one file.
#[derive(Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Answers {
    /// How each line ended: `LINE => EXIT CODE, KIND OF ERROR`.
    ended: Vec<String>,
    /// By command: the path to each value in its JSON, and the value's types, as in `null|text`.
    keys: BTreeMap<String, BTreeMap<String, String>>,
    /// Whole answers, by line.
    shown: BTreeMap<String, Value>,
}

impl Answers {
    pub(crate) fn ended(&mut self, line: &str, how: &str) {
        self.ended.push(format!("{line} => {how}"));
    }

    pub(crate) fn answered(&mut self, command: &str, object: &Value) {
        let keys = self.keys.entry(command.to_owned()).or_default();
        add_keys(String::new(), object, keys);
    }

    pub(crate) fn shown(&mut self, line: &str, object: &Value) {
        self.shown.insert(line.to_owned(), object.clone());
    }

    /// The whole answer to a line with the verb `shows`.
    pub(crate) fn answer_to(&self, line: &str) -> &Value {
        self.shown.get(line).unwrap_or_else(|| panic!("no line {line:?} was played"))
    }

    /// The lines that did not end with the exit code 0, each with its code.
    pub(crate) fn failures(&self) -> Vec<&str> {
        self.ended.iter().map(String::as_str).filter(|ended| !ended.ends_with(" => 0")).collect()
    }

    pub(crate) fn from_text(text: &str) -> Answers {
        serde_json::from_str(text).unwrap()
    }

    /// JSON, an entry a line.
    pub(crate) fn to_text(&self) -> String {
        let part = |(name, part): (&String, &Value)| {
            let (open, lines, close): (_, Vec<String>, _) = match part {
                Value::Object(map) => {
                    let line = |(key, value)| format!("{}: {value}", Value::from(String::as_str(key)));
                    ('{', map.iter().map(line).collect(), '}')
                }
                list => ('[', list.as_array().unwrap().iter().map(Value::to_string).collect(), ']'),
            };
            format!("\"{name}\": {open}\n{}\n{close}", lines.join(",\n"))
        };
        let parts = serde_json::to_value(self).unwrap();
        let parts: Vec<String> = parts.as_object().unwrap().iter().map(part).collect();
        format!("{{\n{}\n}}\n", parts.join(",\n"))
    }

    /// Leaves out what hung on the moment: other answers to the same lines lack it, or have another value there.
    pub(crate) fn keep_what_is_alike(&mut self, other: &Answers) {
        assert_eq!(self.ended, other.ended);
        self.keys.retain(|command, _| other.keys.contains_key(command));
        for (command, keys) in &mut self.keys {
            let others = &other.keys[command];
            keys.retain(|path, _| others.contains_key(path));
            keys.iter_mut().for_each(|(path, types)| add_types(types, &others[path]));
        }
        for (line, value) in &mut self.shown {
            keep_alike(value, &other.shown[line]);
        }
    }

    /// What these answers have and the others lack, in words.
    pub(crate) fn missing_in(&self, today: &Answers) -> Vec<String> {
        let typed = |answers: &Answers| -> Vec<String> {
            let line = |ended: &String| ended.split(" => ").next().map(str::to_owned);
            answers.ended.iter().filter_map(line).collect()
        };
        assert_eq!(typed(self), typed(today), "other lines: the release has to be recorded anew");
        let (lifted_line, lifted_command) = LIFTED_REFUSAL;
        let lifted = format!("{lifted_line} => 0");
        let ended = self.ended.iter().zip(&today.ended).filter(|(was, now)| was != now && **now != lifted);
        let mut gone: Vec<String> =
            ended.map(|(was, now)| format!("{was}; now {}", now.rsplit(" => ").next().unwrap())).collect();
        for (command, keys) in &self.keys {
            for (path, was) in keys {
                let now = today.keys.get(command).and_then(|keys| keys.get(path));
                let has_ended = |(list, items): &(&str, &str)| {
                    let today = today.keys.get(command);
                    command == list
                        && path.starts_with(items)
                        && today.is_some_and(|keys| !keys.contains_key(*items))
                };
                match now {
                    None if PASSING.iter().any(has_ended) => {}
                    None if command == lifted_command && path.starts_with(".error") => {}
                    None => gone.push(format!("{command} --json: {path} is gone")),
                    // Whether there is a value may hang on the moment.
                    Some(now) if was == "null" || types(now).is_subset(&types(&format!("{was}|null"))) => {}
                    Some(now) => gone.push(format!("{command} --json: {path} was {was}, now {now}")),
                }
            }
        }
        for (line, value) in &self.shown {
            add_missing(line, value, &today.shown[line], &mut gone);
        }
        gone
    }
}

fn types(text: &str) -> BTreeSet<&str> {
    text.split('|').filter(|kind| !kind.is_empty()).collect()
}

fn add_types(all: &mut String, more: &str) {
    let both: Vec<&str> = types(all).union(&types(more)).copied().collect();
    *all = both.join("|");
}

fn add_keys(path: String, value: &Value, keys: &mut BTreeMap<String, String>) {
    let kind = match value {
        Value::Null => "null",
        Value::Bool(_) => "boolean",
        Value::Number(_) => "number",
        Value::String(_) => "text",
        Value::Array(_) => "list",
        Value::Object(_) => "object",
    };
    add_types(keys.entry(path.clone()).or_default(), kind);
    let name = path.rsplit('.').next().unwrap_or_default();
    match value {
        Value::Array(items) => {
            items.iter().for_each(|item| add_keys(format!("{path}[]"), item, keys));
        }
        Value::Object(map) if !TABLES.contains(&name) => {
            map.iter().for_each(|(key, value)| add_keys(format!("{path}.{key}"), value, keys));
        }
        _ => {}
    }
}

fn keep_alike(value: &mut Value, other: &Value) {
    match (value, other) {
        (Value::Object(map), Value::Object(others)) => {
            map.retain(|key, _| others.contains_key(key));
            for (key, value) in map {
                match ESTIMATES.contains(&key.as_str()) {
                    true => *value = ANY.into(),
                    false => keep_alike(value, &others[key]),
                }
            }
        }
        (Value::Array(items), Value::Array(others)) if items.len() == others.len() => {
            items.iter_mut().zip(others).for_each(|(item, other)| keep_alike(item, other));
        }
        (value, other) if value != other => *value = ANY.into(),
        _ => {}
    }
}

/// Compares what was shown with what is shown now. Objects may have more keys.
fn add_missing(path: &str, was: &Value, now: &Value, gone: &mut Vec<String>) {
    match (was, now) {
        (Value::Object(was), Value::Object(now)) => {
            for (key, was) in was {
                let now = now.get(key).unwrap_or(&Value::Null);
                add_missing(&format!("{path} .{key}"), was, now, gone);
            }
        }
        // Settings, which may be joined by others.
        (Value::Array(was), Value::Array(now))
            if path.contains("config show") && was.iter().any(|item| item["key"].is_string()) =>
        {
            for was in was {
                let now = now.iter().find(|now| now["key"] == was["key"]);
                add_missing(&format!("{path} {}", was["key"]), was, now.unwrap_or(&Value::Null), gone);
            }
        }
        (Value::Array(was), Value::Array(now)) if was.len() == now.len() => {
            for (at, (was, now)) in was.iter().zip(now).enumerate() {
                add_missing(&format!("{path}[{at}]"), was, now, gone);
            }
        }
        _ if was == now || was == ANY => {}
        _ => gone.push(format!("{path} was {was}, now {now}")),
    }
}
