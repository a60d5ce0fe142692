//! No decision rests on the wording of a message, so that messages can be reworded safely.

use super::{root, shipped_code};

#[test]
fn no_code_looks_for_literal_words_in_a_failure() {
    const TEXTS: [&str; 2] = ["message", "hint"];
    const SEARCHES: [&str; 8] = [
        ".contains(\"", ".starts_with(\"", ".ends_with(\"", ".strip_prefix(\"", ".strip_suffix(\"",
        ".split_once(\"", "==\"", "!=\"",
    ];
    // It reads the messages of other people's storage services, which have no code for a full account.
    const ALLOWED: &str = "crates/remote/src/bucket/refusal.rs";

    let mut offences = Vec::new();
    for (path, code) in shipped_code() {
        // Tests for one system only are still in the code, and a chain of calls may go over several lines.
        let before_tests = code.split("\nmod tests {").next().unwrap();
        let code: String = before_tests.split_whitespace().collect();

        for text in TEXTS {
            if SEARCHES.iter().any(|search| code.contains(&format!("{text}{search}"))) {
                offences.push(path.clone());
            }
        }
    }

    offences.dedup();
    assert_eq!(offences, [ALLOWED], "use a typed cause, or share an item of messages::wording");
}

/// JavaScript cannot share a constant with Rust, so this test holds the two sides together.
#[test]
fn the_hints_have_the_words_that_the_gallery_looks_for() {
    const PROBE: &str = "crates/answers/src/mailbox/probe.rs";
    const SHARED: [(&str, &str, &str); 8] = [
        ("--yes", "storage/vault_actions.js", "crates/commands/src/vaults/remove_vault.rs"),
        ("how-to/answers", "storage/guide.js", PROBE),
        ("CORS", "storage/guide.js", PROBE),
        ("no secure connection to", "storage/certificate.js", "crates/remote/src/causes.rs"),
        ("; its SHA-256 fingerprint is ", "storage/certificate.js", "crates/remote/src/causes.rs"),
        ("the album again lists", "core/wording.js", "crates/commands/src/changes/effects.rs"),
        ("the album shows the same as before", "core/wording.js", "crates/commands/src/history/undo.rs"),
        ("shown version", "core/wording.js", "crates/commands/src/changes/notes.rs"),
    ];
    let code = shipped_code();

    for (words, reader, writer) in SHARED {
        let script = std::fs::read_to_string(root().join("crates/page/assets").join(reader)).unwrap();
        assert!(script.replace("\\/", "/").contains(words), "{reader} no longer looks for {words:?}");

        let is_written = code.iter().any(|(path, code)| path == writer && code.contains(words));
        assert!(is_written, "{reader} looks for {words:?}, which {writer} no longer writes");
    }
}

/// The gallery recognises common failures by their messages, to word them in the user's language.
#[test]
fn the_program_writes_the_messages_that_the_gallery_translates() {
    let script = std::fs::read_to_string(root().join("crates/page/assets/core/known_failures.js")).unwrap();
    let lines = script.lines().filter_map(|line| line.trim_start().strip_prefix("[/^"));
    let patterns: Vec<&str> = lines.map(|line| line.split_once("$/").unwrap().0).collect();
    assert!(patterns.len() > 20, "the patterns are no longer found");

    let code = shipped_code();
    for pattern in patterns {
        // The quotes around a value may come from `{:?}`.
        let parts: Vec<&str> = pattern.split("(.+)").map(|part| part.trim_matches('"')).collect();
        let has_all_parts = |line: &str| parts.iter().all(|part| line.contains(part));

        let is_written = code.iter().any(|(_, code)| code.lines().any(has_all_parts));
        assert!(is_written, "no message fits {pattern:?} of known_failures.js any more");
    }
}
