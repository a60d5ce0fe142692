//! Random requests, restarts and fates against a plain map of paths.

use std::collections::{BTreeMap, BTreeSet};

use dav::Fate;
use rand::rngs::StdRng;
use rand::{Rng as _, SeedableRng as _};

use super::{Server, texts};

/// The content of each path; `None` for a folder.
type Model = BTreeMap<String, Option<String>>;

fn is_within(path: &str, folder: &str) -> bool {
    format!("{path}/").starts_with(&format!("{folder}/"))
}

/// Returns whether the request succeeds.
fn apply(model: &mut Model, method: &str, path: &str, to: &str, content: &str) -> bool {
    let has_parent = |path: &str| model.get(path.rsplit_once('/').unwrap().0) == Some(&None);
    let exists = model.contains_key(path);
    match method {
        "MKCOL" if has_parent(path) && !exists => _ = model.insert(path.into(), None),
        "PUT" if has_parent(path) && model.get(path) != Some(&None) => {
            _ = model.insert(path.into(), Some(content.into()))
        }
        "DELETE" if exists => model.retain(|other, _| !is_within(other, path)),
        "COPY" | "MOVE" if exists && has_parent(to) && !is_within(path, to) && !is_within(to, path) => {
            let moved = model.iter().filter(|(other, _)| is_within(other, path));
            let moved: Model = moved.map(|(other, it)| (other.replacen(path, to, 1), it.clone())).collect();
            model.retain(|other, _| !is_within(other, to) && (method == "COPY" || !is_within(other, path)));
            model.extend(moved);
        }
        _ => return false,
    }
    true
}

fn listings(server: &Server, model: &Model) -> String {
    let folders = model.iter().filter(|(_, content)| content.is_none());
    folders.map(|(path, _)| server.expect(207, &format!("PROPFIND {path}"), "")).collect()
}

#[test]
fn only_the_client_changes_its_tree_and_each_photo_reaches_the_album_once() {
    for seed in 0..6 {
        let (mut random, mut server) = (StdRng::seed_from_u64(seed), Server::new());
        let (mut model, mut owed, mut handed) =
            (Model::from([("/f".into(), None)]), BTreeSet::new(), BTreeSet::new());
        for step in 1..=200 {
            let [path, to] = [(); 2].map(|()| {
                (0..random.gen_range(1..3))
                    .fold("/f".to_owned(), |path, _| path + ["/a", "/b", "/.c"][random.gen_range(0..3)])
            });
            let method = ["PUT", "PUT", "MKCOL", "MKCOL", "DELETE", "COPY", "MOVE"][random.gen_range(0..7)];
            let content = if method == "PUT" { "x".repeat(step) } else { String::new() };
            let before = listings(&server, &model);
            let succeeds = server.ask(&format!("{method} {path}|Destination: {to}"), content.clone()).0 < 300;
            assert_eq!(
                succeeds,
                apply(&mut model, method, &path, &to, &content),
                "{seed}: {method} {path} {to}"
            );
            owed.extend(
                model.iter().filter(|(path, _)| !path.contains('.')).filter_map(|(_, it)| it.clone()),
            );
            let after = listings(&server, &model);
            assert_eq!(texts(&before, "d:getetag")[0] != texts(&after, "d:getetag")[0], succeeds);
            let listed: BTreeSet<&str> =
                texts(&after, "d:href").iter().map(|it| it.trim_end_matches('/')).collect();
            assert!(listed.iter().eq(model.keys()), "{seed}: {listed:?}");
            assert_eq!(texts(&after, "oc:id").iter().collect::<BTreeSet<_>>().len(), model.len());
            assert_eq!(
                texts(&after, "oc:size")[0],
                model.values().flatten().map(String::len).sum::<usize>().to_string()
            );

            if random.gen_ratio(1, 10) {
                server.restart();
            }
            if random.gen_ratio(1, 10) || step == 200 {
                let fate =
                    if random.gen_ratio(1, 2) { Fate::Removed } else { Fate::Added("stripped".into()) };
                for file in server.settle(Some(fate)) {
                    assert!(handed.insert(file.split_once('=').unwrap().1.to_owned()));
                }
                assert_eq!(handed, owed, "{seed}");
                let hidden: BTreeSet<_> =
                    model.values().flatten().filter(|it| !handed.contains(*it)).collect();
                assert_eq!(server.folder.file_count(), hidden.len() as u64);
            }
            assert_eq!(listings(&server, &model), after, "{seed}");
            for (path, content) in model.iter().filter_map(|(path, it)| Some((path, it.as_ref()?))) {
                let (status, text) = server.ask(&format!("GET {path}"), "");
                assert!(
                    if handed.contains(content) { status == 410 } else { text == *content },
                    "{seed}: {path}"
                );
            }
        }
    }
}
