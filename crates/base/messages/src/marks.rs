//! The marks by which a text offers a command.
//!
//! Whoever writes a hint does not know where it will be read. So the hint has the prompt's spelling, with a NUL character before it:
//! `"\0/undo takes it back"`. A door prints that as `/undo` or as `calotype undo`, and adds `--album` and `--home` if they are needed.
//! A line that only the shell has is marked as `"\0calotype service stop"`, and gets `--home`. Text without a mark stays as it is.
//!
//! The mark is NUL because no name, caption, comment, path or argument of a program can contain that. A line of chat can, so it goes
//! through [`escape`] before it is put into a reply or into news.

pub const MARK: char = '\0';

/// Stands before a marked command that is typed by another person or on another computer, and so must not get this user's `--home`:
/// `format!("ask bob to type {ELSEWHERE}\0/unblock")`.
pub const ELSEWHERE: char = MARK;

/// A text that has [`MARK`] in it must not be taken for one with marks. JSON shows it as it was.
pub fn escape(text: &str) -> String {
    text.replace(MARK, "\0\x02")
}

/// A text for a place where no door spells its commands, such as a log. They keep the prompt's spelling.
pub fn without_marks(text: &str) -> String {
    text.replace(MARK, "")
}

/// How JSON writes [`MARK`].
pub const MARK_IN_JSON: &str = r"\u0000";

/// As [`escape`], for all strings in a JSON text.
pub fn escape_json(json: &str) -> String {
    replace_in_json(json, &[(MARK_IN_JSON, r"\u0000\u0002")])
}

/// Takes the marks out of a JSON text, and takes back what [`escape`] has done. So this must be done only once.
pub fn json_without_marks(json: &str) -> String {
    let replacements = [
        (r"\u0000\u0000/", "/"),
        (r"\u0000/", "/"),
        (r"\u0000calotype ", "calotype "),
        (r"\u0000\u0002", MARK_IN_JSON),
    ];
    replace_in_json(json, &replacements)
}

fn replace_in_json(json: &str, replacements: &[(&str, &str)]) -> String {
    let replace =
        |part: &str| replacements.iter().fold(part.to_owned(), |part, (old, new)| part.replace(old, new));

    // `\\u0000` is a backslash and five other characters. Between such pairs, each backslash begins an escape.
    json.split(r"\\").map(replace).collect::<Vec<_>>().join(r"\\")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn through_json(text: &str) -> String {
        serde_json::from_str(&json_without_marks(&serde_json::to_string(text).unwrap())).unwrap()
    }

    #[test]
    fn json_has_no_marks() {
        let hint = format!("\0/undo, {ELSEWHERE}\0/addUser, \\\0/list or \0calotype service stop");

        assert_eq!(through_json(&hint), "/undo, /addUser, \\/list or calotype service stop");
    }

    #[test]
    fn json_has_an_escaped_text_as_it_was() {
        for text in
            ["\0/undo", "\0\0/undo", "\0calotype service", "\0\x02", "\0", r"\u0000/undo", "\\\0/undo"]
        {
            assert_eq!(through_json(&escape(text)), text);

            let json = serde_json::to_string(text).unwrap();
            assert_eq!(json_without_marks(&escape_json(&json)), json);
        }
    }
}
