//! Words the node's texts for a browser. They also offer commands, flags and pages of the manual, which only a terminal's user can
//! follow. The page shows what it gets.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use serde_json::Value;

/// The keys whose strings are sentences of the node. A string under any other key may be a user's, unless it has a mark.
const MESSAGE_KEYS: [&str; 8] =
    ["message", "why", "problem", "problems", "warnings", "error", "failures", "closed"];

/// Rewords all sentences of the node in a reply. `key` is the one under which `value` stands.
pub(crate) fn reword_all(key: &str, value: &mut Value) {
    match value {
        Value::Object(object) => object.iter_mut().for_each(|(key, value)| reword_all(key, value)),
        Value::Array(items) => items.iter_mut().for_each(|item| reword_all(key, item)),
        Value::String(text) if key == "hint" => *text = plain_advice(text),
        Value::String(text) if MESSAGE_KEYS.contains(&key) || text.contains("\0/") => {
            *text = plain_message(text)
        }
        _ => {}
    }
}

/// The first clause of a message is the cause, and always stays: what looks like a flag there is somebody's name for a thing.
pub(crate) fn plain_message(message: &str) -> String {
    let Some(end) = masked(message).find("; ") else { return message.to_owned() };

    match plain_advice(&message[end + "; ".len()..]) {
        advice if advice.is_empty() => message[..end].to_owned(),
        advice => format!("{}; {advice}", &message[..end]),
    }
}

/// The advice that can be followed in the page. It may be empty.
pub(crate) fn plain_advice(hint: &str) -> String {
    let mut kept = Vec::new();
    let mut start = 0;

    for clause in masked(hint).split("; ") {
        let length = match terminal_talk_in(clause) {
            Some(position) => statement_length(&clause[..position]),
            None => clause.len(),
        };
        kept.extend((length > 0).then(|| &hint[start..start + length]));
        start += clause.len() + "; ".len();
    }
    kept.join("; ")
}

/// How much of the words before a command says something alone, as in `make a new code: `. A short one, as in `for example: `, does not.
fn statement_length(before: &str) -> usize {
    let end = [": ", ", and ", ". ", " ("].iter().filter_map(|joint| before.rfind(joint)).max().unwrap_or(0);
    if before[..end].split(' ').count() > 2 { end } else { 0 }
}

/// Where a clause first names a command, a flag or a page of the manual.
fn terminal_talk_in(clause: &str) -> Option<usize> {
    static COMMANDS: LazyLock<BTreeSet<String>> =
        LazyLock::new(|| cli::shell_parser().get_subcommands().map(|it| it.get_name().to_owned()).collect());

    let is_talk = |rest: &str| match rest.strip_prefix("calotype ") {
        Some(line) => line.split([' ', '`', ',', ')']).next().is_some_and(|name| COMMANDS.contains(name)),
        None => ["\0", "--", "docs/"].iter().any(|start| rest.starts_with(start)),
    };
    let after_gaps = clause.match_indices([' ', '(', '`']).map(|(position, _)| position + 1);
    std::iter::once(0).chain(after_gaps).find(|start| is_talk(&clause[*start..]))
}

/// The text with as many bytes, and with nothing to find between its quotes. There the node puts what a user has typed.
fn masked(text: &str) -> String {
    let mut masked = String::with_capacity(text.len());
    let (mut open_quote, mut previous) = (None, ' ');

    for character in text.chars() {
        match open_quote {
            Some(quote) if character == quote && previous != '\\' => open_quote = None,
            // An apostrophe, as in `bob's`, opens nothing.
            None if "\"'".contains(character) && " (=".contains(previous) => open_quote = Some(character),
            _ => {}
        }
        match open_quote {
            Some(_) => masked.push_str(&"_".repeat(character.len_utf8())),
            None => masked.push(character),
        }
        previous = character;
    }
    masked
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn advice_loses_its_commands() {
        for (hint, expected) in [
            ("calotype fsck repairs it; or choose fewer", "or choose fewer"),
            ("say so with --yes", ""),
            ("for example: \0/createAlbum trip", ""),
            ("make a new code: calotype approve-device", "make a new code"),
            ("make a second key, and name it with --add-secret-file (docs/a.md)", "make a second key"),
            ("allow that in the bucket (docs/a.md)", "allow that in the bucket"),
            ("choose another name. If it is yours, \0/recover brings it", "choose another name"),
            ("ask bob's 'é; b'; \0/restore 'a; b'", "ask bob's 'é; b'"),
        ] {
            assert_eq!(plain_advice(hint), expected);
        }
    }

    #[test]
    fn causes_and_users_texts_stay() {
        let mut reply = json!({
            "caption": "sunset; --force",
            "text": "\0\u{2}/undo; \0\u{2}/list",
            "failed": [
                {"message": "the caption \"--force; \\\" --yes\" is odd", "hint": "ask for \"calotype list\""},
                {"message": "--force is being read", "hint": "look into /backup while calotype runs"},
            ],
        });
        let mut expected = reply.clone();
        reply["warnings"] = json!(["3 files were set aside; see \0/storage"]);
        expected["warnings"] = json!(["3 files were set aside"]);

        reword_all("", &mut reply);
        assert_eq!(reply, expected);
    }
}
