//! Replies of the commands about vaults.

use super::types::*;
use super::{HASH, HOSTILE_TEXT};
use vaults_commands::credentials::{CredentialList, SharedCredentials};
use vaults_commands::remove_vault::RemovedVault;

pub(super) fn replies() -> Vec<(&'static str, Reply)> {
    let time = || "2026-11-21T08:30:00Z".to_owned();
    let reader = VaultReader {
        user: HOSTILE_TEXT.into(),
        device: HASH.into(),
        read: time(),
        up_to_date: false,
        has_credentials: false,
    };
    let bucket = VaultStatus {
        name: "attic".into(),
        kind: "s3".into(),
        place: Some("s3://family/trip".into()),
        state: VaultState::Sending,
        bytes: 120_000_000,
        files: 80,
        lacking_files: 2,
        lacking_bytes: 6_000_000,
        to_send_bytes: 3_000_000,
        read: Some(time()),
        readers: vec![reader],
        ..VaultStatus::default()
    };
    let unused = VaultStatus {
        name: HOSTILE_TEXT.into(),
        kind: "webdav".into(),
        place: Some(HOSTILE_TEXT.into()),
        ..VaultStatus::default()
    };
    let failed = VaultStatus {
        state: VaultState::Failed,
        error: Some(Failure::new(Code::Denied, HOSTILE_TEXT, HOSTILE_TEXT)),
        ..unused.clone()
    };
    let link = MadeLink {
        link: Secret("calotype:AQID".into()),
        number: 1_234_567,
        album: HOSTILE_TEXT.into(),
        role: "viewer".into(),
        uses: 2,
        expires: time(),
        vault: HOSTILE_TEXT.into(),
        needs_place: true,
    };
    let library = AddedLibrary {
        name: HOSTILE_TEXT.into(),
        kind: "s3".into(),
        place: HOSTILE_TEXT.into(),
        created: false,
        previews_only: false,
        albums: 30,
        bytes: 120_000_000_000,
        new_secret: true,
        told_albums: Vec::new(),
        albums_with_old_secret: vec![HOSTILE_TEXT.into()],
        moved_from: None,
        closed: 2,
        household: super::household::covered_people(),
        cautions: Vec::new(),
    };
    let with_loss = VaultStatus {
        album: Some(HOSTILE_TEXT.into()),
        state: VaultState::Ok,
        lost_files: 1,
        lost_names: vec![HOSTILE_TEXT.into()],
        damaged: Some(1),
        ..bucket.clone()
    };
    let rehearsed = RehearsedCopy {
        date: Some(time()),
        albums: 29,
        albums_not_rehearsed: 1,
        photos: 41_200,
        photos_read: 41_198,
        photos_not_stored: 2,
        ..RehearsedCopy::new("vault", HOSTILE_TEXT.into())
    };
    let rehearsal = RehearsalReport {
        copies: vec![rehearsed],
        albums_without_vault: vec![HOSTILE_TEXT.into()],
        people_left_out: vec![HOSTILE_TEXT.into()],
    };
    let shared = SharedCredentials { album: HOSTILE_TEXT.into(), vault: HOSTILE_TEXT.into(), removed: false };
    vec![
        ("rehearsed", Reply::new(rehearsal)),
        (
            "vault added",
            Reply::new(AddedVault {
                album: HOSTILE_TEXT.into(),
                vault: Box::new(bucket.clone()),
                created: true,
                shared: true,
                own_credentials: false,
                moved_from: Some(HOSTILE_TEXT.into()),
                cautions: Vec::new(),
            }),
        ),
        ("credentials for a newcomer", Reply::new(CredentialList { shared: vec![shared] })),
        ("vault added for all albums", Reply::new(library)),
        (
            "vaults of all albums",
            Reply::new(VaultList { album: String::new(), vaults: vec![with_loss], ..VaultList::default() }),
        ),
        (
            "vaults",
            Reply::new(VaultList {
                album: "trip".into(),
                vaults: vec![bucket, unused, failed],
                ..VaultList::default()
            }),
        ),
        ("vault removed", Reply::new(RemovedVault { done: HOSTILE_TEXT.into(), absent_originals: 2 })),
        ("invitation link", Reply::new(link)),
    ]
}
