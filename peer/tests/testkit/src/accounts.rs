//! Brings an account to another computer by its recovery words.

use crate::{Home, World};

/// The 24 words of the account in this home, in a file.
pub fn words(world: &World, home: &Home<'_>) -> String {
    let shown = home.json(&["recovery-words", "--password-file", "pw"]);
    let words = shown["recovery_words"].as_str().unwrap().to_owned();
    assert_eq!(words.split(' ').count(), 24);
    std::fs::write(world.path("words"), &words).unwrap();
    words
}

/// Makes a home another device of alice.
pub fn recover<'a>(world: &'a World, name: &str) -> Home<'a> {
    let home = world.home(name);
    let recovered = home.json(&["recover", "alice", "--words-file", "words", "--password-file", "pw"]);
    assert_eq!(recovered["label"], name);
    home
}
