//! What differs from run to run, put under names, so that the rest can be a golden text.

use std::path::Path;

use serde_json::Value;

/// Keys whose values no two runs share; `at` as well where it is a number, of milliseconds.
const VARYING: [&str; 31] = [
    "pid", "words", "decode_ms", "filter_ms", "encode_ms", "peak_bytes", "rtt_ms", "lag", "bytes_in",
    "bytes_out", "link_bytes_in", "link_bytes_out", "counters", "refused", "refused_from", "actors", "kinds",
    "published", "sends", "ops_written", "recovery_words", "seconds_left", "copies", "safe_images",
    "unsafe_images", "disk_room", "other_bytes", "safety", "computers", "jobs", "mentioned",
];

/// Takes ids, times, ports and folders out of texts; the same id has the same name in all texts of one of these.
pub(crate) struct Redact {
    folder: String,
    ids: Vec<String>,
}

impl Redact {
    pub(crate) fn new(folder: &Path) -> Self {
        Self { folder: folder.to_str().unwrap().trim_end_matches('/').to_owned(), ids: Vec::new() }
    }

    /// One JSON object, pretty, its varying values gone.
    pub(crate) fn json(&mut self, mut value: Value) -> String {
        vary(&mut value);
        self.text(&serde_json::to_string_pretty(&value).unwrap())
    }

    pub(crate) fn text(&mut self, text: &str) -> String {
        let program = std::fs::canonicalize(env!("CARGO_BIN_EXE_calotype")).unwrap();
        let text = text.replace(&self.folder, "WORLD").replace(program.to_str().unwrap(), "PROGRAM");
        let parts = text.split('"').map(|part| if is_code(part) { "CODE" } else { part });
        let text = parts.collect::<Vec<_>>().join("\"");
        let mut out = String::new();
        let mut rest = text.as_str();
        while let Some(first) = rest.chars().next() {
            let word: &str = &rest[..rest.find(|c: char| !is_word(c)).unwrap_or(rest.len())];
            if word.is_empty() {
                out.push(first);
                rest = &rest[first.len_utf8()..];
                continue;
            }
            rest = &rest[word.len()..];
            if let Some(short) = self.id(word) {
                out.push_str(&short);
            } else if is_number(word) && out.ends_with("127.0.0.1:") {
                out.push_str("PORT");
            } else if is_number(word) && (out.ends_with("process ") || out.ends_with("pid ")) {
                out.push_str("PID");
            } else {
                out.push_str(word);
            }
        }
        times(&out)
    }

    /// Hashes, keys and ids in hex or base64url, whole or their first digits.
    fn id(&mut self, word: &str) -> Option<String> {
        let hex = |word: &str| word.bytes().all(|b| matches!(b, b'0'..=b'9' | b'a'..=b'f'));
        let mixed = |word: &str| {
            word.bytes().any(|b| b.is_ascii_uppercase()) && word.bytes().any(|b| b.is_ascii_lowercase())
        };
        let is_id = (word.len() == 64 && hex(word)) || (matches!(word.len(), 22 | 43) && mixed(word));
        // A control socket's folder.
        if word.strip_prefix("calotype-").is_some_and(|rest| rest.len() == 8 && hex(rest)) {
            return Some("calotype-HOME".to_owned());
        }
        let known = self.ids.iter().position(|id| id == word);
        if let Some(at) = known {
            return Some(format!("ID{}", at + 1));
        }
        if is_id {
            self.ids.push(word.to_owned());
            return Some(format!("ID{}", self.ids.len()));
        }
        let begins = self.ids.iter().position(|id| word.len() >= 6 && id.starts_with(word));
        begins.map(|at| format!("ID{}…", at + 1))
    }
}

/// `7-carpet-monkey-lamp`.
pub(crate) fn is_code(word: &str) -> bool {
    let parts: Vec<&str> = word.split('-').collect();
    let letters = |part: &&str| !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_lowercase());
    parts.len() == 4 && parts[0].bytes().all(|byte| byte.is_ascii_digit()) && parts[1..].iter().all(letters)
}

fn is_word(c: char) -> bool {
    c.is_ascii_alphanumeric() || matches!(c, '_' | '-')
}

fn is_number(word: &str) -> bool {
    word.bytes().all(|b| b.is_ascii_digit())
}

fn vary(value: &mut Value) {
    // The size of the database is a part of that sum.
    if value.get("other_bytes").is_some() {
        value["bytes"] = "…".into();
    }
    // The id of a chapter, and the keys by which chapters and photos are sorted, are random.
    let is_in_chapter = |position: &str| {
        position
            .split_once('/')
            .is_some_and(|(id, _)| id.len() == 12 && id.bytes().all(|b| b.is_ascii_hexdigit()))
    };
    if value["value"].as_str().is_some_and(is_in_chapter)
        || (value["kind"] == "note" && value["field"] == "rank")
    {
        value["value"] = "…".into();
    }
    if value["kind"] == "note" && ["chapter", "intro", "rank"].iter().any(|field| value["field"] == *field) {
        value["key"] = "…".into();
    }
    // The number of a code is random.
    if value["number"].is_number() && value.get("role").is_some() {
        value["number"] = "…".into();
    }
    // A new vault is being filled while it is shown.
    if let Some(Value::Object(vault)) = value.get_mut("vault") {
        vault.values_mut().for_each(|it| *it = "…".into());
    }
    match value {
        Value::Object(map) => map.iter_mut().for_each(|(key, value)| {
            if VARYING.contains(&key.as_str()) || (key == "at" && value.is_number()) {
                *value = "…".into();
            } else {
                vary(value);
            }
        }),
        Value::Array(list) => list.iter_mut().for_each(vary),
        _ => {}
    }
}

/// `2026-11-21T08:30:00Z`, also with a fraction, as `TIME`.
fn times(text: &str) -> String {
    const SHAPE: &[u8] = b"0000-00-00T00:00:00";
    let fits = |window: &[u8]| {
        window.iter().zip(SHAPE).all(|(b, shape)| match shape {
            b'0' => b.is_ascii_digit(),
            other => b == other,
        })
    };
    let mut out = String::new();
    let mut rest = text;
    while let Some(at) = rest.as_bytes().windows(SHAPE.len()).position(fits) {
        let after = &rest[at + SHAPE.len()..];
        let zone = after.find(|c: char| !c.is_ascii_digit() && c != '.').unwrap_or(after.len());
        out.push_str(&rest[..at]);
        out.push_str("TIME");
        rest = after[zone..].strip_prefix('Z').unwrap_or(&after[zone..]);
    }
    out + rest
}
