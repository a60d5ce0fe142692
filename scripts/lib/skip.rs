//! How a Rust test says that it cannot run here. Test programs include this file by `#[path]`; `skip.sh` is the same for scripts.
//!
//! The reason goes to standard error, and into the file that `CALOTYPE_SKIPS` names, which `scripts/check.sh` lists at its end.

#![allow(dead_code, reason = "each test program uses a part of it")]

use std::io::Write as _;

/// The test lacks a program or a right. With `CI=true` that is a failure: `.ci/run` has to provide it.
pub(crate) fn skip(reason: &str) {
    assert!(std::env::var_os("CI").is_none_or(|value| value != "true"), "skipped in CI: {reason}");
    skip_optional(reason);
}

/// The test lacks something that only Linux has. There this is [`skip`]; on another system not even CI could provide it.
pub(crate) fn skip_linux_feature(reason: &str) {
    if cfg!(target_os = "linux") { skip(reason) } else { skip_optional(reason) }
}

/// The test lacks something that is no part of the project and cannot be installed.
pub(crate) fn skip_optional(reason: &str) {
    let thread = std::thread::current();
    let line = format!("{}: {}\n", thread.name().unwrap_or("a test"), reason.trim().replace('\n', " "));
    // Not by `eprint!`, whose output `cargo test` hides if the test passes.
    let _ = std::io::stderr().write_all(format!("skipped: {line}").as_bytes());
    if let Some(path) = std::env::var_os("CALOTYPE_SKIPS") {
        let file = std::fs::OpenOptions::new().append(true).create(true).open(path);
        file.and_then(|mut file| file.write_all(line.as_bytes())).expect("the list of skips can be written");
    }
}
