//! Runs a test as another user, or with mounts of its own.

use std::process::Command;

const INSIDE: &str = "CALOTYPE_TEST_IN_NAMESPACE";

/// Starts the calling test once more, under `unshare --user` with these flags, and fails if that does. Returns `true` only there.
pub fn is_in_namespace(flags: &[&str]) -> bool {
    if std::env::var_os(INSIDE).is_some() {
        return true;
    }
    let unshare = || {
        let mut command = Command::new("unshare");
        command.arg("--user").args(flags).env(INSIDE, "1");
        command
    };
    if unshare().arg("true").status().is_ok_and(|status| status.success()) {
        let name = std::thread::current().name().unwrap().to_owned();
        let selection = ["--exact", &name];
        let run = unshare().arg(std::env::current_exe().unwrap()).args(selection).output().unwrap();
        let out = String::from_utf8_lossy(&run.stdout);
        assert!(run.status.success() && out.contains(" 1 passed"), "{out}");
    } else {
        crate::skip::skip("there are no namespaces here");
    }
    false
}
