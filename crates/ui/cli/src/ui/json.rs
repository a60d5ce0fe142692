//! The output of `--json`: one object on one line, with `"schema":1` first and then the reply's own keys. A failure stands
//! under the key `error`. Characters that would act on a terminal are escaped.

use std::collections::BTreeMap;

use messages::{Code, Failure, Notice, Reason};
use serde::Serialize;

use super::offers::Scope;
use crate::cli::names::Spelling;
use commands_core::command::{PartlyDone as _, Reply};
use commands_core::printing::json_line::add_keys;
pub use commands_core::printing::json_line::to_line;

/// A failure as scripts see it.
#[derive(Serialize)]
struct Error<'a> {
    code: Code,
    message: &'a str,
    hint: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    retry_after_ms: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    reason: Option<&'a Reason>,
}

/// A failure, together with the reply that it carries if a part of the work was done.
pub fn failure(failure: &Failure, spelling: Spelling) -> String {
    let line = failure.any_reply().map_or_else(|| to_line(&BTreeMap::<&str, ()>::new()), Reply::json);
    with_failure(line, failure, spelling)
}

pub fn notice(notice: &Notice) -> String {
    to_line(notice)
}

pub fn help(text: &str) -> String {
    to_line(&BTreeMap::from([("help", text)]))
}

/// Adds a failure to a line, under the key `error`.
pub fn with_failure(line: String, failure: &Failure, spelling: Spelling) -> String {
    let error = Error {
        code: failure.code,
        message: &failure.message,
        hint: Scope::default().spell(&failure.hint, spelling),
        retry_after_ms: failure.retry_after_ms,
        reason: failure.reason(),
    };
    add_keys(line, &BTreeMap::from([("error", error)]))
}

#[cfg(test)]
mod tests {
    use commands_core::control::lines::{AnswerReader, Event, last_lines};
    use commands_core::control::{Watch, WrittenReply};
    use commands_core::printing::json_line::escape;

    #[test]
    fn a_written_reply_gives_the_same_line() {
        for (name, reply) in crate::ui::samples::replies() {
            let mut reader = AnswerReader::for_request(&Watch {}.into());
            let lines = last_lines(Ok(reply.clone()));
            let mut lines = lines.split_inclusive(|byte| *byte == b'\n');

            let event = lines.find_map(|line| reader.read_line::<WrittenReply>(line.to_vec()).unwrap());
            let Some(Event::Reply(written)) = event else { panic!("{name}") };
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
