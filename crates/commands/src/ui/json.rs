//! JSON output: one object on one line, with `"schema":1` first and then the reply's own keys.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

use crate::LocalAnswer;
use crate::api::{Code, Failure, Notice, Reply, SCHEMA};
use crate::names::{self, Spelling};
use terminal::clean;

/// A printed object.
#[derive(Serialize)]
struct Envelope<'a, T: Serialize> {
    schema: u32,
    #[serde(flatten)]
    content: &'a T,
    #[serde(skip_serializing_if = "Option::is_none")]
    error: Option<Error<'a>>,
}

/// A failure as scripts see it.
#[derive(Serialize)]
struct Error<'a> {
    code: Code,
    message: &'a str,
    hint: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    retry_after_ms: Option<u64>,
}

#[derive(Serialize)]
struct Script<'a> {
    shell: &'a str,
    script: &'a str,
}

/// A failure, together with the reply that it carries if a part of the work was done.
pub fn failure(failure: &Failure, spelling: Spelling) -> String {
    match Reply::from_failure(failure) {
        Some(reply) => reply.json_with_failure(failure, spelling),
        None => to_line_with_failure(&BTreeMap::<&str, ()>::new(), failure, spelling),
    }
}

pub fn notice(notice: &Notice) -> String {
    to_line(notice)
}

pub fn help(text: &str) -> String {
    to_line_with_key("help", &text)
}

pub fn local_answer(answer: &LocalAnswer) -> String {
    match answer {
        LocalAnswer::Filters(filters) => to_line(filters),
        LocalAnswer::Config { settings, .. } => to_line_with_key("settings", settings),
        LocalAnswer::Man(pages) => to_line_with_key("pages", pages),
        LocalAnswer::CentralKey(key) => to_line(key),
        LocalAnswer::WrittenFiles(files) => to_line_with_key("written", files),
        LocalAnswer::Completions { shell, script } => to_line(&Script { shell, script }),
    }
}

/// An object with a single key besides `schema`.
fn to_line_with_key<T: Serialize>(key: &str, value: &T) -> String {
    to_line(&BTreeMap::from([(key, value)]))
}

/// An object with the keys of `content`.
pub fn to_line<T: Serialize>(content: &T) -> String {
    envelope_line(Envelope { schema: SCHEMA, content, error: None })
}

/// An object with the keys of `content`, and a failure under the key `error`.
pub fn to_line_with_failure<T: Serialize>(content: &T, failure: &Failure, spelling: Spelling) -> String {
    let error = Error {
        code: failure.code,
        message: &failure.message,
        hint: names::respell(&failure.hint, spelling),
        retry_after_ms: failure.retry_after_ms,
    };
    envelope_line(Envelope { schema: SCHEMA, content, error: Some(error) })
}

fn envelope_line<T: Serialize>(envelope: Envelope<'_, T>) -> String {
    let mut text = escape(serde_json::to_string(&envelope).unwrap_or_default());
    text.push('\n');
    text
}

/// A reply as the node wrote it: `{"images":{…}}`, for example. It is only for printing. A list of 100,000 images is
/// printed so in a fifth of the time that reading it and writing it again takes.
#[derive(Debug, Deserialize)]
#[serde(transparent)]
pub struct WrittenReply(BTreeMap<String, Box<RawValue>>);

impl WrittenReply {
    /// The same line as [`Reply::json`] makes.
    pub fn into_line(self) -> String {
        let content = self.0.into_values().next().map(|json| escape(String::from(Box::<str>::from(json))));
        let keys = content.as_deref().and_then(|json| json.strip_prefix('{')).unwrap_or("}");
        let comma = if keys == "}" { "" } else { "," };
        format!("{{\"schema\":{SCHEMA}{comma}{keys}\n")
    }
}

/// Replaces characters that act on a terminal. In JSON they can only be inside strings, where an escape means the same.
fn escape(json: String) -> String {
    // Without an early end within a piece, the compiler compares many bytes at once.
    let is_plain_piece =
        |piece: &[u8]| piece.iter().fold(true, |plain, byte| plain & matches!(byte, b' '..=b'~'));
    let is_plain = json.as_bytes().chunks(4096).all(is_plain_piece);
    if is_plain || !json.contains(clean::is_control_or_invisible) {
        return json;
    }
    let mut out = String::with_capacity(json.len() + 32);
    for c in json.chars() {
        if clean::is_control_or_invisible(c) {
            let mut units = [0u16; 2];
            for unit in c.encode_utf16(&mut units) {
                out.push_str(&format!("\\u{unit:04x}"));
            }
        } else {
            out.push(c);
        }
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_written_reply_gives_the_same_line() {
        for (name, reply) in crate::ui::samples::replies() {
            let written: WrittenReply =
                serde_json::from_str(&serde_json::to_string(&reply).unwrap()).unwrap();
            assert_eq!(written.into_line(), reply.json(), "{name}");
        }
    }

    #[test]
    fn escapes_mean_the_same() {
        let text = "a\u{202e}b\u{9b}c\u{e0041}d\x1b\n";
        let json = escape(serde_json::to_string(text).unwrap());
        assert_eq!(json, r#""a\u202eb\u009bc\udb40\udc41d\u001b\n""#);
        assert_eq!(serde_json::from_str::<String>(&json).unwrap(), text);
    }
}
