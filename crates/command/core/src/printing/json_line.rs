//! Writes a value as one line of `--json`, with `"schema":1` first. Characters that would act on a terminal are escaped, and the
//! marks of commands are taken out. All JSON for scripts and browsers is written here.

use messages::marks::{MARK_IN_JSON, json_without_marks};
use node::control::json_text;
use serde::Serialize;
use terminal::clean;

/// Format version of the JSON that scripts see. It rises if a field goes or changes its meaning, not for a new one.
pub const SCHEMA: u32 = 1;

/// An object with the keys of `content`, which is a struct or a map.
pub fn to_line(content: &impl Serialize) -> String {
    of_object(json_text(content).unwrap_or_default())
}

/// As [`to_line`], for the text of a JSON object.
pub(crate) fn of_object(mut object: String) -> String {
    // The text may be long, so only its opening brace is replaced.
    let comma = if object == "{}" { "" } else { "," };
    object.replace_range(..object.len().min(1), &format!("{{\"schema\":{SCHEMA}{comma}"));

    escape(without_marks(object)) + "\n"
}

/// Adds the keys of `further` at the end of a line.
pub fn add_keys(mut line: String, further: &impl Serialize) -> String {
    let object = escape(without_marks(json_text(further).unwrap_or_default()));
    let Some(keys) = object.strip_prefix('{').filter(|keys| *keys != "}") else { return line };

    line.truncate(line.len() - "}\n".len());
    line + "," + keys + "\n"
}

fn without_marks(json: String) -> String {
    // A long list has no marks, and is not copied.
    let has_marks = memchr::memmem::find(json.as_bytes(), MARK_IN_JSON.as_bytes()).is_some();
    if has_marks { json_without_marks(&json) } else { json }
}

/// Replaces characters that act on a terminal. In JSON they can only be inside strings, where an escape means the same.
pub fn escape(json: String) -> String {
    // A quick test for the usual case. serde_json has escaped all ASCII controls but DEL.
    let is_plain = json.is_ascii() && memchr::memchr(0x7f, json.as_bytes()).is_none();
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
