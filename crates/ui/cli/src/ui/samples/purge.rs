//! Sample replies about images that are deleted for good.

use super::types::*;
use super::{HASH, HOSTILE_TEXT, OTHER_HASH};

const AT: &str = "2026-11-21T08:30:00Z";

pub(super) fn replies() -> Vec<(&'static str, Reply)> {
    let album = || "trip".to_owned();
    let image = |name: &str, is_version| PurgedImage {
        name: name.into(),
        hash: HASH.parse().unwrap(),
        size: 1_250_000,
        is_version,
        in_album: is_version,
        shown_by_older: is_version,
    };
    let images = || vec![image("sunset.jpg", false), image(HOSTILE_TEXT, true)];
    let device = |user: &str, state: &str| DeviceState {
        user: user.into(),
        device: Some(OTHER_HASH.into()),
        label: Some("laptop".into()),
        here: user == "alice",
        state: state.into(),
        confirmed: (user != "alice" && state != "unconfirmed").then(|| AT.into()),
    };
    let states = [
        ("alice", "deleted"),
        ("bob", "hidden"),
        ("carol", "older"),
        ("dave", "kept"),
        (HOSTILE_TEXT, "unconfirmed"),
    ];
    let devices = || states.iter().map(|(user, state)| device(user, state)).collect();
    let delay = 7 * 86_400;
    let purge = PurgeEntry {
        change: None,
        id: HASH.into(),
        user: "alice".into(),
        at: AT.into(),
        expired: true,
        images: vec![RemovedEntry {
            name: HOSTILE_TEXT.into(),
            hash: HASH.parse().unwrap(),
            is_version: false,
        }],
        seconds_left: delay - 5,
        devices: devices(),
    };
    let question = PurgeQuestion {
        album: album(),
        images: images(),
        last_copies: 1,
        last_files: Vec::new(),
        delay,
        fingerprint: HASH.into(),
        remarks: Default::default(),
    };
    let purged = PurgedImages {
        album: album(),
        id: Some(HASH.into()),
        purged: images(),
        left: 2,
        last_copies: 0,
        delay,
        devices: devices(),
        remarks: Default::default(),
    };
    vec![
        ("purge question", Reply::new(question)),
        ("purged", Reply::new(purged)),
        (
            "purges",
            Reply::new(PurgeList {
                album: album(),
                purges: vec![purge],
                total: 2,
                successions: Vec::new(),
                former_vaults: Vec::new(),
                purged_edits: Default::default(),
            }),
        ),
    ]
}
