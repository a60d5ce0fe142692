//! The output of `--json`: one object on one line, with `"schema":1` first and then the reply's own keys. A failure stands
//! under the key `error`. Characters that would act on a terminal are escaped.
//!
//! Usually a value is serialised within an `Envelope`. [`WrittenReply`] is a shortcut for replies that arrive as JSON already.

use std::collections::BTreeMap;

use serde::Serialize;
use serde::de::Error as _;

use crate::api::{Answer, Failure, Notice, Reply, SCHEMA};
use crate::cli::names::{self, Spelling};
use crate::control::ReadReply;
pub use crate::printing::json_line::to_line;
use crate::printing::json_line::{Envelope, Error, envelope_line, escape};
use crate::registry::LocalAnswer;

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
        LocalAnswer::ChangedSetting(setting) => to_line(setting),
        LocalAnswer::Man(pages) => to_line_with_key("pages", pages),
        LocalAnswer::CentralKey(key) => to_line(key),
        LocalAnswer::Service(report) => to_line(report),
        LocalAnswer::WrittenFiles(files) => to_line_with_key("written", files),
        LocalAnswer::Completions { shell, script } => to_line(&Script { shell, script }),
    }
}

/// An object with a single key besides `schema`.
fn to_line_with_key<T: Serialize>(key: &str, value: &T) -> String {
    to_line(&BTreeMap::from([(key, value)]))
}

/// An object with the keys of `content`, and a failure under the key `error`.
pub fn to_line_with_failure<T: Serialize>(content: &T, failure: &Failure, spelling: Spelling) -> String {
    let error = Error {
        code: failure.code,
        message: &failure.message,
        hint: names::respell(&failure.hint, spelling),
        retry_after_ms: failure.retry_after_ms,
        reason: failure.reason().cloned(),
    };
    envelope_line(Envelope { schema: SCHEMA, content, error: Some(error) })
}

/// A reply with at least one key, as the line that [`Reply::json`] makes of it. The node has written that JSON already, so only the
/// ends of its line are changed. For a list of 100,000 images that takes a tenth of the time of reading it and writing it again.
#[derive(Debug)]
pub struct WrittenReply(pub(super) String);

impl ReadReply for WrittenReply {
    fn read_answer(line: Vec<u8>) -> serde_json::Result<Answer<Self>> {
        let mut line = String::from_utf8(line).map_err(serde_json::Error::custom)?;
        // The node sends     {"reply":{"NAME":{KEYS}}}
        // and we print             {"schema":1,KEYS}
        // `keys` is all from KEYS to the line end.
        let keys = line.strip_prefix(r#"{"reply":{"#).and_then(|rest| rest.split_once('{'));
        let keys = keys.filter(|(name, _)| *name != r#""extended":"#);
        let Some(keys_len) = keys.filter(|(_, keys)| keys.ends_with("}}}\n")).map(|(_, keys)| keys.len())
        else {
            // Any other line is parsed in the usual way.
            return match Reply::read_answer(line.into_bytes())? {
                Answer::Accepted => Ok(Answer::Accepted),
                Answer::Progress(progress) => Ok(Answer::Progress(progress)),
                Answer::Reply(reply) => Ok(Answer::Reply(WrittenReply(reply.json()))),
                Answer::Failure(failure) => Ok(Answer::Failure(failure)),
                Answer::Notice(notice) => Ok(Answer::Notice(notice)),
            };
        };
        line.replace_range(..line.len() - keys_len, &format!("{{\"schema\":{SCHEMA},"));
        line.truncate(line.len() - "}}\n".len());
        Ok(Answer::Reply(WrittenReply(escape(line) + "\n")))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_written_reply_gives_the_same_line() {
        for (name, reply) in crate::ui::samples::replies() {
            let line = serde_json::to_string(&Answer::Reply(&reply)).unwrap() + "\n";
            let Ok(Answer::Reply(written)) = WrittenReply::read_answer(line.into_bytes()) else {
                panic!("{name}")
            };
            assert_eq!(written.0, reply.json(), "{name}");
        }
    }

    #[test]
    fn escapes_mean_the_same() {
        let text = "a\u{202e}b\u{9b}c\u{e0041}d\x1b\n";
        let json = escape(serde_json::to_string(text).unwrap());
        assert_eq!(json, r#""a\u202eb\u009bc\udb40\udc41d\u001b\n""#);
        assert_eq!(serde_json::from_str::<String>(&json).unwrap(), text);
        assert_eq!(escape(serde_json::to_string("\x7f\x07").unwrap()), r#""\u007f\u0007""#);
    }
}
