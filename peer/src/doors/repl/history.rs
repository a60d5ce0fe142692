//! Decides what the prompt's history (the up arrow, and its file) keeps of a typed line: everything except secrets.

use cli::bare;

use super::paste;
use super::slips::{self, InputLine};

/// Most lines of the history.
pub(crate) const LINES_MAX: usize = 5_000;

/// The entries that the history keeps for a typed line or a paste, the newest last.
///
/// For a line that was held back it keeps those that may have been meant, such as `/getImages` and `/say getImages`. A paste is
/// kept whole or not at all. A long one is not, as it may have come from the wrong window.
pub(crate) fn lines_to_keep(lines: &[InputLine]) -> Vec<String> {
    match lines {
        [] => Vec::new(),
        [InputLine { slip: Some(slip), .. }] => {
            slip.possible_lines.iter().filter_map(|line| without_secrets(line)).collect()
        }
        _ if paste::is_long(lines) => Vec::new(),
        [line] => without_secrets(&line.text).into_iter().collect(),
        _ => {
            let is_harmless = |line: &InputLine| {
                line.slip.is_none() && without_secrets(&line.text).as_ref() == Some(&line.text)
            };
            let texts: Vec<&str> = lines.iter().map(|line| &*line.text).collect();
            if lines.iter().all(is_harmless) { vec![texts.join("\n")] } else { Vec::new() }
        }
    }
}

/// What may be kept of a line. For `/register`, `/login` and `/recover` that is only the user's name, whatever else was typed: it
/// may be a password.
fn without_secrets(line: &str) -> Option<String> {
    let mut words = line.split_whitespace();
    let command = words.next()?;
    let name = command.strip_prefix('/').and_then(bare::command_named);
    let kept = if name.is_some_and(bare::may_precede_password) {
        let user = words.next().filter(|word| !word.starts_with('-'));
        user.map_or_else(|| command.to_owned(), |user| format!("{command} {user}"))
    } else {
        line.to_owned()
    };

    (!slips::may_have_secret(&kept)).then_some(kept)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(text: &str, expect: &[&str]) {
        assert_eq!(lines_to_keep(&slips::examine(text, &|_| false)), expect, "{text}");
    }

    #[test]
    fn secrets_are_not_kept() {
        check("/list", &["/list"]);
        check("  hello there ", &["hello there"]);
        check("", &[]);
        check("/addVault s3://key:se/cret@photos/trip", &[]);
        check("/addVault https://host/files/a@b", &["/addVault https://host/files/a@b"]);
        check("/register alice secret", &["/register alice"]);
        check("/login alice --password-file /home/alice/pw", &["/login alice"]);
        check("/login --password-file pw alice", &["/login"]);
        check("register alice secret", &["/register alice"]);
        check("/Login alice secret", &["/Login alice"]);
        check("Login alice secret", &["/login alice"]);
        check("/recover alice abandon ability able", &["/recover alice"]);
        check("recover alice abandon ability able", &["/recover alice"]);
        check("alice > /login alice secret", &["/login alice"]);
        check("/list\n/login alice secret", &[]);
        check("/login alice\nsecret", &[]);
        check("legal winner thank year wave sausage", &[]);
        check("/legal winner thank year wave sausage", &[]);
        check("7-carpet-monkey-lamp", &[]);
    }

    #[test]
    fn a_forgotten_slash_is_mended() {
        check("getImages", &["/say getImages", "/getImages"]);
        check("list lake.jpg", &["/list lake.jpg", "/say list lake.jpg"]);
        check("list of things", &["list of things"]);
        check("a list\nof things", &["a list\nof things"]);
    }
}
