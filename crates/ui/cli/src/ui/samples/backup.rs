//! Sample replies of `backup` and `restore-backup`.

use super::types::{BackupReport, LackingImage, MadeBackup, Reply, RestoreReport, RestoredBackup};
use super::{HASH, HOSTILE_TEXT};

/// Each with the heading that it has in the golden texts of the tests.
pub(super) fn replies() -> Vec<(&'static str, Reply)> {
    let backed_up = BackupReport {
        dir: "/media/stick/calotype".into(),
        copied: 24,
        copied_bytes: 48_100_000,
        already: 800,
        has_settings: true,
        has_central: Some(true),
        private: true,
        ..BackupReport::default()
    };
    let lacking = |name: &str, why: &str| LackingImage {
        album: "trip".into(),
        name: name.into(),
        hash: HASH.into(),
        why: why.into(),
    };
    let in_part = BackupReport {
        kept: 3,
        lacking: vec![
            lacking("sunset.jpg", "not on this computer"),
            lacking(HOSTILE_TEXT, "damaged on this computer"),
        ],
        damaged: 1,
        has_central: Some(false),
        private: false,
        household: super::household::covered_people(),
        ..backed_up.clone()
    };
    let restored = RestoreReport {
        home: "/home/alice/attic".into(),
        user: Some("alice".into()),
        made: "2026-11-21T08:30:00Z".into(),
        albums: 2,
        files: 824,
        ..RestoreReport::default()
    };
    let whole = RestoreReport {
        central: Some("/home/alice/central".into()),
        settings: Some("/home/alice/.config/calotype/config.toml".into()),
        ..restored.clone()
    };
    let damaged = RestoreReport {
        user: None,
        lacking: vec![lacking(HOSTILE_TEXT, "not in the backup")],
        damaged: vec!["account.json".into(), HASH.into()],
        other_central: Some("/home/alice/central".into()),
        unused_settings: Some("/home/alice/attic/config-from-backup.toml".into()),
        household: super::household::covered_people(),
        ..restored.clone()
    };
    vec![
        ("backed up", Reply::new(MadeBackup::from(backed_up.clone()))),
        ("backed up in part", Reply::new(MadeBackup::from(in_part))),
        ("backup stopped", Reply::new(MadeBackup::from(BackupReport { stopped: true, ..backed_up }))),
        ("backup restored", Reply::new(RestoredBackup::from(whole))),
        ("damaged backup restored", Reply::new(RestoredBackup::from(damaged))),
        (
            "restore of a backup stopped",
            Reply::new(RestoredBackup::from(RestoreReport { stopped: true, ..restored })),
        ),
    ]
}
