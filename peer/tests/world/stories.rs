//! Plays stories with `calotype demo`.

use std::process::{Command, Output};

use serde_json::Value;

use super::World;

/// `calotype demo`, with its temporary folder in the world's `tmp`.
pub(crate) fn demo(world: &World, words: &[&str]) -> Command {
    std::fs::create_dir_all(world.path("tmp")).unwrap();

    let mut command = world.home("unused").command(&[&["demo"], words].concat());
    command.env("TMPDIR", world.path("tmp"));
    command
}

pub(crate) fn play(world: &World, story: &str, flags: &[&str]) -> Output {
    std::fs::write(world.path("my.story"), story).unwrap();
    let output = demo(world, &[&["my.story"], flags].concat()).output().unwrap();

    assert_nothing_is_left(world);
    output
}

/// Plays a story that has to pass, and returns its steps.
pub(crate) fn played_steps(world: &World, story: &str) -> Vec<Value> {
    let output = play(world, story, &["--json"]);
    let transcript: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert!(output.status.success(), "{transcript}");

    transcript["steps"].as_array().unwrap().clone()
}

pub(crate) fn assert_nothing_is_left(world: &World) {
    assert_eq!(std::fs::read_dir(world.path("tmp")).unwrap().count(), 0);
    assert!(!world.path("unused").exists());
}

/// The code blocks of a page in which people type at prompts.
pub(crate) fn sessions(page: &str) -> Vec<&str> {
    let blocks = page.split("```").skip(1).step_by(2);
    blocks.filter(|block| block.contains(" > /") && !block.starts_with("text")).collect()
}
