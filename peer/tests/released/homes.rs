//! Today's program opens the homes of one release. `calls.rs` has the other releases.

use std::path::Path;

use node::feature::Features;
use store::{Db, Home};

use crate::released::moving::stored_rows;
use crate::released::stage::{Stage, files_below};
use crate::released::stored::{QUICK_RELEASE, check_homes};
use crate::released::{RELEASES, releases};

#[test]
fn the_homes_of_a_release_open_whole_and_go_on() {
    check_homes(&Path::new(RELEASES).join(QUICK_RELEASE));
}

/// An unreadable value does not keep a home from opening, so `check_homes` would not notice each one that is lost.
#[test]
fn every_value_that_a_release_has_stored_can_be_decoded() {
    let mut unreadable = std::collections::BTreeSet::new();
    let mut row_count = 0;

    for release in releases() {
        let stage = Stage::with_recorded_homes(&release);
        let files = files_below(&stage.path(""));
        let homes =
            files.keys().filter_map(|file| file.strip_suffix(&format!("/{}", store::backup::DATABASE)));

        // A backup has a database too, but its blobs lie elsewhere.
        for name in homes.filter(|name| !name.contains("backup")) {
            let home = Home::open(&stage.path(name), std::time::Duration::ZERO).unwrap();
            let (db, _) = Db::open(&home).unwrap();
            node::loading::migrate(&db).unwrap();
            let spaces = Features::load(&cli::node_features(), &home, &db).all_spaces();
            drop(db);

            for (space, key, value) in stored_rows(home.path()) {
                row_count += 1;
                if !spaces.iter().any(|known| known.can_read(&space, &key, &value)) {
                    unreadable.insert(format!(
                        "{:?} {name}: {space} {}",
                        release.file_name(),
                        key.escape_ascii()
                    ));
                }
            }
        }
    }

    assert!(row_count > 1000, "only {row_count} rows were found");
    assert!(unreadable.is_empty(), "{unreadable:#?}");
}
