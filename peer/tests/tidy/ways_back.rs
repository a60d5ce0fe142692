//! Each step that the gallery's page offers has its reverse in the page, or asks first. `ways_back.txt` lists all commands and
//! changing routes of the page, and this file checks each line against the page's code.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use super::{root, sources};

/// The servers for guests, televisions and phones' apps. They are no part of the user's page.
const OTHER_SERVERS: [&str; 3] = ["guests", "televisions", "connections"];

fn read(path: &str) -> String {
    fs::read_to_string(root().join(path)).unwrap()
}

/// The commands that a page may give, and the routes that take more than `GET`.
fn actions() -> BTreeSet<String> {
    let mut actions: BTreeSet<String> = cli::PAGE_RULES.names().into_iter().map(str::to_owned).collect();

    let server = root().join("crates/ui/gallery-server/src");
    let mut files = Vec::new();
    sources(&server, &mut files);
    files.retain(|file| !OTHER_SERVERS.iter().any(|folder| file.starts_with(server.join(folder))));

    for file in files {
        actions.extend(changing_routes(&fs::read_to_string(file).unwrap()));
    }
    actions
}

fn changing_routes(code: &str) -> Vec<String> {
    let mut routes = Vec::new();
    for rest in code.split(".route(").skip(1) {
        // The last route of a router ends with its statement or its function.
        let statement = rest.split(';').next().unwrap();
        let call = statement.split("\n}").next().unwrap();

        let changes = ["post(", "put(", "delete(", "patch(", "any("].iter().any(|it| call.contains(it));
        if changes && let Some(address) = call.split('"').nth(1) {
            routes.push(address.trim_start_matches('/').to_owned());
        }
    }
    routes
}

fn scripts_in(folder: &Path, found: &mut Vec<PathBuf>) {
    for path in fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()) {
        if path.is_dir() {
            scripts_in(&path, found);
        } else if path.extension().is_some_and(|ending| ending == "js") && !path.ends_with("types.js") {
            found.push(path);
        }
    }
}

/// The code of all scripts below one folder of the page.
fn page_code(folder: &str) -> String {
    let mut files = Vec::new();
    scripts_in(&root().join("crates/ui/gallery-page/assets").join(folder), &mut files);
    files.iter().map(|file| fs::read_to_string(file).unwrap()).collect()
}

/// What is wrong with one line of the table, whose columns these are.
fn complaint_about(columns: &[&str]) -> Option<&'static str> {
    let quoted = |text: &str| format!("\"{text}\"");

    match *columns {
        [_, "looks"] | [_, "harmless", _] => None,
        [action, "unused"] => {
            let is_sent = page_code("").contains(&format!("run({}", quoted(action)));
            is_sent.then_some("is sent by the page")
        }
        [_, "undo", effect] => {
            let code = read("crates/features/history/commands/src/history/last_change.rs").to_lowercase();
            let (_, rule) = code.split_once("fn undoable_by_user").unwrap();
            let mut allowing = rule.lines().filter(|line| line.contains("=> may_"));
            let is_offered = allowing.any(|line| line.contains(&format!("effect::{effect}")));
            (!is_offered).then_some("has no Undo in Activity")
        }
        [_, "back", folder, label] => {
            (!page_code(folder).contains(&quoted(label))).then_some("names a way back that the page lacks")
        }
        [action, "asks", folder, question] => {
            let code = page_code(folder);
            let is_asked = code.contains(&quoted(question)) && code.contains(&quoted(action));
            (!is_asked).then_some("names a question that the code which sends it lacks")
        }
        _ => Some("has a line that cannot be read"),
    }
}

fn complaints(actions: &BTreeSet<String>, table: &str) -> Vec<String> {
    let mut complaints = Vec::new();
    let mut listed = BTreeSet::new();

    for line in table.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        let mut columns: Vec<&str> = line.split(" | ").map(str::trim).collect();

        let names = columns[0];
        for action in names.split_whitespace() {
            columns[0] = action;
            listed.insert(action.to_owned());
            complaints.extend(complaint_about(&columns).map(|complaint| format!("{action} {complaint}")));
        }
    }

    complaints.extend(actions.difference(&listed).map(|it| format!("{it} needs a line in ways_back.txt")));
    complaints.extend(listed.difference(actions).map(|it| format!("{it} is no action of the page")));
    complaints
}

#[test]
fn each_action_of_the_page_has_a_way_back_or_asks_first() {
    let complaints = complaints(&actions(), &read("peer/tests/tidy/ways_back.txt"));
    assert!(complaints.is_empty(), "{}", complaints.join("\n"));
}

#[test]
fn a_new_action_and_an_untrue_line_are_noticed() {
    let code = "r.route(\"/api/a/{id}\", get(a))\n.route(\"/api/b/{id}\", post(b))\n.route(\"/api/c\", get(c).put(c));";
    assert_eq!(changing_routes(code), ["api/b/{id}", "api/c"]);

    let actions: BTreeSet<String> = ["burn", "purge", "remove", "say", "tag"].map(str::to_owned).into();
    let table = "purge | asks | members | Members\nremove | back | trash | Unburn\nsay | unused\ntag | undo | purged\nold | looks";
    let expected = [
        "purge names a question that the code which sends it lacks",
        "remove names a way back that the page lacks",
        "say is sent by the page",
        "tag has no Undo in Activity",
        "burn needs a line in ways_back.txt",
        "old is no action of the page",
    ];
    assert_eq!(complaints(&actions, table), expected);
}
