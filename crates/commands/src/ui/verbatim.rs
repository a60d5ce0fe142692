//! Keeps people's own text from being taken for a command when a reply or a piece of news is printed.
//!
//! A slash marks the commands that a page offers, and the shell shows `/storage` as `calotype storage`. But an album, a file or a
//! line of the chat may be called `/storage` too, and in the finished page the two look the same. So the page is written from a copy
//! of the data in which such slashes are masked, and they are put back after the commands have been respelled. The copy is made only
//! for printing, so the mask never reaches JSON, a log or the gallery.

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::cli::names::{command_at_start, commands_at_word_starts};

/// Unicode reserves this code point for use within a program. Like a slash, it is one column wide.
const MASK: &str = "\u{fdd0}";

/// The JSON keys under which the node gives advice, whose commands have to be respelled. Text under any other key is taken for
/// a value, and stays as it is. So put new advice under `hint` or `fix`.
const ADVICE_KEYS: &[&str] = &[
    "hint", "fix", // Released replies also have advice under these.
    "bad_settings", "central_away", "checked", "closed", "command", "content_failure", "done", "error",
    "example", "failed", "heir_warning", "inexact", "links_left_behind", "meaning", "missing_hint", "next",
    "not_followed", "phones", "problem", "problems", "reach", "reason", "upstream", "vault_error", "waiting",
    "warnings", "what", "why",
];

/// A copy of a reply in which no value looks like a command; `None` if none does in the reply itself.
pub(super) fn mask_values<T: Serialize + DeserializeOwned>(reply: &T) -> Option<T> {
    mask(reply, &|key| !ADVICE_KEYS.contains(&key))
}

pub(super) fn mask_reply(reply: &commands_core::command::Reply) -> Option<commands_core::command::Reply> {
    let content: Value = serde_json::from_str(&reply.content_json()).ok()?;
    reply.with_content_json(&mask_values(&content)?.to_string()).ok()
}

/// As [`mask_values`], for data that holds no advice under any key.
pub(super) fn mask_all<T: Serialize + DeserializeOwned>(data: &T) -> Option<T> {
    mask(data, &|_| true)
}

/// Puts the masked slashes back into a finished text.
pub(super) fn unmask(text: &str) -> String {
    text.replace(MASK, "/")
}

fn mask<T: Serialize + DeserializeOwned>(data: &T, is_value_key: &dyn Fn(&str) -> bool) -> Option<T> {
    let json = serde_json::to_string(data).ok()?;

    // A reply may be large, and nearly all replies have nothing to mask.
    if !json.split('/').skip(1).any(|after_slash| command_at_start(after_slash).is_some()) {
        return None;
    }

    let original: Value = serde_json::from_str(&json).ok()?;
    let mut masked = original.clone();
    mask_strings(&mut masked, false, is_value_key);
    if masked == original {
        return None;
    }

    // By way of bytes, since each source of JSON costs a copy of the parsers of all replies.
    serde_json::from_slice(&serde_json::to_vec(&masked).ok()?).ok()
}

/// `is_value` says whether the nearest key around `json` is that of a value.
fn mask_strings(json: &mut Value, is_value: bool, is_value_key: &dyn Fn(&str) -> bool) {
    match json {
        Value::String(text) if is_value => *text = mask_commands(text),
        Value::Array(items) => {
            for item in items {
                mask_strings(item, is_value, is_value_key);
            }
        }
        Value::Object(fields) => {
            for (key, field) in fields.iter_mut() {
                mask_strings(field, is_value_key(key), is_value_key);
            }
        }
        _ => {}
    }
}

fn mask_commands(text: &str) -> String {
    let mut masked = String::new();
    let mut copied = 0;

    for command in commands_at_word_starts(text) {
        masked.push_str(&text[copied..command.span.start]);
        masked.push_str(MASK);
        copied = command.span.start + 1;
    }

    masked + &text[copied..]
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::cli::names::{Spelling, respell};

    #[test]
    fn values_stay_as_they_are_and_advice_is_respelled() {
        let reply = json!({"failed": [{"names": ["my /storage"], "hint": "/storage shows it"}]});
        let masked = mask_values(&reply).unwrap();

        let failed = &masked["failed"][0];
        let line = format!("{}: {}", failed["names"][0].as_str().unwrap(), failed["hint"].as_str().unwrap());

        assert_eq!(unmask(&respell(&line, Spelling::Shell)), "my /storage: calotype storage shows it");
    }

    #[test]
    fn an_ordinary_reply_is_not_copied() {
        assert_eq!(mask_values(&json!({"path": "/home/a/list", "hint": "/list shows them"})), None);
    }
}
