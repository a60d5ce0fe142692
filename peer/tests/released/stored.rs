//! Has today's program open what a release has stored.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::Path;

use crate::released::play::play;
use crate::released::stage::Stage;
use crate::released::{read, recorded, settle};

/// The release whose homes the quick tests open. The slow tests open those of all others.
pub const QUICK_RELEASE: &str = "2a58455d";

/// Names and bytes of the files in a folder.
fn files(folder: &Path) -> BTreeMap<OsString, Vec<u8>> {
    let entries = std::fs::read_dir(folder).unwrap().map(Result::unwrap);
    entries.map(|entry| (entry.file_name(), std::fs::read(entry.path()).unwrap())).collect()
}

/// The release's homes and central are opened: everything in them is shown as the release showed it. Then two of the homes meet,
/// and what is new in one comes to the other.
pub fn check_homes(release: &Path) {
    let look = || {
        let stage = Stage::new(release);
        stage.unpack(&release.join("homes"));
        let answers = play(&stage, &read(&release.join("looks.txt")));
        assert_eq!(files(&stage.path("exported-now")), files(&stage.path("exported")));
        answers
    };
    let mut answers = look();
    if recorded().is_some() {
        answers.keep_what_is_alike(&look());
    }
    settle(release, "looks.json", &answers);
}
