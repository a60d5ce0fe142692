//! Has today's program open what a release has stored.

use std::path::Path;

use crate::released::play::play;
use crate::released::stage::{Stage, files_below};
use crate::released::{read, recorded, settle};

/// The release whose homes the quick tests open. The slow tests open those of all others.
pub(crate) const QUICK_RELEASE: &str = "2a58455d";

/// The release's homes and central are opened: everything in them is shown as the release showed it. Then two of the homes meet,
/// and what is new in one comes to the other.
pub(crate) fn check_homes(release: &Path) {
    let look = || {
        let stage = Stage::with_recorded_homes(release);
        agree_for_phones(&stage);
        let answers = play(&stage, &read(&release.join("looks.txt")));
        assert_eq!(files_below(&stage.path("exported-now")), files_below(&stage.path("exported")));
        answers
    };
    let mut answers = look();
    if recorded().is_some() {
        answers.keep_what_is_alike(&look());
    }
    settle(release, "looks.json", &answers);
}

/// Takes the changelog's step for phones. Fay's adds to a published album, and no release up to 0.1.3 has recorded her consent.
fn agree_for_phones(stage: &Stage) {
    let Ok(record) = std::fs::read_to_string(stage.path("fay/gallery/record.json")) else { return };
    if recorded().is_some() || record.contains("\"agreement\"") {
        return;
    }

    let line = "fay shows connections";
    for phone in play(stage, line).answer_to(line)["connections"].as_array().unwrap() {
        assert_eq!(phone["is_held"], true, "{phone}");
        let agreed =
            play(stage, &format!("fay runs connections --yes --agree {}", phone["id"].as_str().unwrap()));
        assert_eq!(agreed.failures(), [""; 0]);
    }
}
