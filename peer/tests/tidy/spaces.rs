//! Small values are stored only through a `node::space::Space`, and each space is listed.

use super::shipped_code;

/// The spaces themselves, and the migration, which reads rows that no space has any more.
const WITH_BARE_ROWS: [&str; 2] =
    ["crates/sync/node/src/space/mod.rs", "crates/sync/node/src/loading/migration.rs"];

#[test]
fn only_a_space_reads_and_writes_rows() {
    let mut files = shipped_code();
    files.retain(|(path, code)| {
        let code: String = code.split_whitespace().collect();
        let calls = ["Write::Put{", "Write::Delete{", "db.get(", "db().get(", "db.scan(", "db().scan("];
        path.starts_with("crates/")
            && !path.starts_with("crates/sync/store/")
            && calls.iter().any(|call| code.contains(call))
    });

    let mut paths: Vec<&str> = files.iter().map(|(path, _)| path.as_str()).collect();
    paths.sort_by_key(|path| std::cmp::Reverse(*path));
    assert_eq!(paths, WITH_BARE_ROWS);
}

/// A space that is in no list would keep its rows when their album is quit.
#[test]
fn every_space_is_listed_by_the_node_or_by_its_feature() {
    let count_in = |code: &str| {
        ["Space::json(", "Space::plain(", "Space::marks("].map(|call| code.matches(call).count())
    };
    let declared: usize = shipped_code().iter().flat_map(|(_, code)| count_in(code)).sum();

    let folder = tempfile::tempdir().unwrap();
    let home = store::Home::open(&folder.path().join("home"), std::time::Duration::ZERO).unwrap();
    let (db, _) = store::Db::open(&home).unwrap();
    let listed = node::feature::Features::load(&cli::node_features(), &home, &db).all_spaces();

    assert_eq!(listed.len(), declared, "name the new space in `Feature::spaces`");
}
