//! Writes a value as one line of `--json`, with `"schema":1` first. Characters that would act on a terminal are escaped.

use messages::{Code, Reason};
use serde::Serialize;
use terminal::clean;

/// Format version of the JSON that scripts see. It rises if a field goes or changes its meaning, not for a new one.
pub const SCHEMA: u32 = 1;

/// A printed object.
#[derive(Serialize)]
pub(crate) struct Envelope<'a, T: Serialize> {
    pub(crate) schema: u32,
    #[serde(flatten)]
    pub(crate) content: &'a T,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) error: Option<Error<'a>>,
}

/// A failure as scripts see it.
#[derive(Serialize)]
pub(crate) struct Error<'a> {
    pub(crate) code: Code,
    pub(crate) message: &'a str,
    pub(crate) hint: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) retry_after_ms: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) reason: Option<Reason>,
}

/// An object with the keys of `content`.
pub fn to_line<T: Serialize>(content: &T) -> String {
    envelope_line(Envelope { schema: SCHEMA, content, error: None })
}

pub(crate) fn envelope_line<T: Serialize>(envelope: Envelope<'_, T>) -> String {
    let json = node::control::json_bytes(&envelope).unwrap_or_default();
    let mut text = escape(String::from_utf8(json).unwrap_or_default());
    text.push('\n');
    text
}

/// Replaces characters that act on a terminal. In JSON they can only be inside strings, where an escape means the same.
pub(crate) fn escape(json: String) -> String {
    // A quick test for the usual case. serde_json has escaped all ASCII controls but DEL.
    let is_plain = json.is_ascii() && !json.as_bytes().contains(&0x7f);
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
