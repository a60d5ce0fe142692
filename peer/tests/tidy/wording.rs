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
    const SHARED: [(&str, &str, &str); 4] = [
        ("--yes", "storage/vault_actions.js", "crates/commands/src/vaults/remove_vault.rs"),
        ("how-to/answers", "storage/guide.js", PROBE),
        ("CORS", "storage/guide.js", PROBE),
        (", and name it with --", "storage/guide.js", PROBE),
    ];
    let code = shipped_code();

    for (words, reader, writer) in SHARED {
        let script = std::fs::read_to_string(root().join("crates/page/assets").join(reader)).unwrap();
        assert!(script.replace("\\/", "/").contains(words), "{reader} no longer looks for {words:?}");

        let is_written = code.iter().any(|(path, code)| path == writer && code.contains(words));
        assert!(is_written, "{reader} looks for {words:?}, which {writer} no longer writes");
    }
}
