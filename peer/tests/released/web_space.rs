//! The folder into which a release has published a link.

use std::fs;
use std::path::Path;
use std::process::Command;

use crate::released::recorded;
use crate::released::stage::Stage;

const LEAVE_ANSWERS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../scripts/publish/leave_answers.py");

/// Has the release publish a link and get answers to it. That needs nginx, so it is done only for a recording; today's program
/// needs no web server to take them in.
pub(crate) fn collect_answers(stage: &Stage, home: &str, folder: &str) {
    if recorded().is_none() {
        return;
    }

    let program = stage.command(home);
    let variables = program.get_envs().filter_map(|(name, value)| Some((name, value?)));

    let mut script = Command::new("python3");
    script.arg(LEAVE_ANSWERS).arg(program.get_program()).arg(folder);
    script.env_clear().envs(variables).current_dir(stage.path(""));
    assert!(script.status().unwrap().success());
}

/// Deletes the page's scripts and styles, which would be the largest part of a recording. `published --update` sends them again.
pub(crate) fn leave_out_page(folder: &Path) {
    let Ok(entries) = fs::read_dir(folder) else { return };
    for path in entries.map(|entry| entry.unwrap().path()) {
        if path.is_dir() {
            leave_out_page(&path);
        } else if path.extension().is_some_and(|extension| extension == "js" || extension == "css") {
            fs::remove_file(path).unwrap();
        }
    }
}

/// Says for each link in a folder whether its list of photos is the recorded one. The name of a link is part of its address.
pub(crate) fn inspect(stage: &Stage, folder: &str) -> String {
    let mut links = Vec::new();
    for entry in fs::read_dir(stage.path(folder)).unwrap() {
        let name = entry.unwrap().file_name().into_string().unwrap();
        assert!(stage.path(&format!("{folder}/{name}/index.html")).is_file(), "{name} has no page");

        let list = format!("{folder}/{name}/root/main");
        let today = fs::read(stage.path(&list)).unwrap();
        let state = match fs::read(stage.recorded(&list)) {
            Ok(recorded) if recorded == today => "is as recorded",
            Ok(_) => "has changed",
            Err(_) => "is new",
        };
        links.push(format!("{name} {state}"));
    }

    links.sort();
    format!("{links:?}")
}
