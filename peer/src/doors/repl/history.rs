//! Decides what the prompt's history (the up arrow, and its file) keeps of a typed line: everything except secrets.

use commands::bare;

/// Most lines of the history.
pub const LINES_MAX: usize = 5_000;

/// The lines that the history keeps for a typed one, the newest last. For `/register`, `/login` and `/recover` only the user's
/// name is kept, whatever else was typed: it may be a password.
///
/// A line without a slash is chat. If it looks like a command whose slash was forgotten (a bare command), the prompt refuses it,
/// and the history gets both lines that may have been meant: `/getImages` and `/say getImages`.
pub fn lines_to_keep(line: &str) -> Vec<String> {
    let line = line.trim();
    let has_login = |word: &str| {
        let login = word.split_once("://").and_then(|(_, rest)| rest.rsplit_once('@'));
        login.and_then(|(login, _)| login.split_once(':')).is_some_and(|(user, _)| !user.contains('/'))
    };
    if commands::has_link(line) || line.split_whitespace().any(has_login) {
        return Vec::new();
    }
    // A paste of several lines is kept as it is.
    if !line.starts_with('/')
        && !line.contains('\n')
        && let Some(bare) = bare::recognise(line)
    {
        return bare.possible_lines();
    }
    let mut words = line.split_whitespace();
    let Some(command) = words.next() else { return Vec::new() };
    let name = bare::command_named(command.trim_start_matches('/'));
    if !name.is_some_and(bare::may_precede_password) {
        return vec![line.to_owned()];
    }
    let user = words.next().filter(|word| !word.starts_with('-'));
    vec![user.map_or_else(|| command.to_owned(), |user| format!("{command} {user}"))]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secrets_are_not_kept() {
        let check = |line: &str, expect: &[&str]| assert_eq!(lines_to_keep(line), expect, "{line}");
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
    }

    #[test]
    fn a_forgotten_slash_is_mended() {
        let check = |line: &str, expect: &[&str]| assert_eq!(lines_to_keep(line), expect, "{line}");
        check("getImages", &["/say getImages", "/getImages"]);
        check("list of things", &["/list of things", "/say list of things"]);
        check("list\nof things", &["list\nof things"]);
    }
}
