//! Sample replies about albums that go on under another owner.

use super::types::*;
use super::{HASH, HOSTILE_TEXT, OTHER_HASH};
use albums_commands::albums::succession_texts::{FollowedAlbum, SuccessionKind, SuccessionNote};

pub(super) fn replies() -> Vec<(&'static str, Reply)> {
    let hostile = || HOSTILE_TEXT.to_owned();

    let handed_over = HandedOver {
        heir: hostile(),
        albums: vec!["trip".into()],
        skipped: vec![hostile()],
        taken_back: false,
    };
    let continued = ContinuedAlbum {
        album: hostile(),
        album_id: HASH.parse().unwrap(),
        owner: "bob".into(),
        former_id: OTHER_HASH.parse().unwrap(),
        former_owner: hostile(),
        created: true,
        images: 3,
        carried: 3,
        left_out: vec![hostile()],
        rivals: vec!["carol".into()],
        ..ContinuedAlbum::default()
    };
    let albums = vec![FollowedAlbum {
        album: hostile(),
        album_id: HASH.parse().unwrap(),
        owner: "bob".into(),
        former_owner: "alice".into(),
        role: "contributor".into(),
        left_out: vec![hostile()],
        owner_heard: Some("2026-05-01T10:00:00Z".into()),
        ..FollowedAlbum::default()
    }];
    let note = SuccessionNote {
        kind: SuccessionKind::Offered,
        album: hostile(),
        album_id: OTHER_HASH.parse().unwrap(),
        user: "bob".into(),
        next_id: Some(HASH.parse().unwrap()),
        followers: 4,
        members: 5,
        text: format!("bob continued {HOSTILE_TEXT}; 4 of 5 members went along"),
        fix: "\0/enterAlbum trip@bob follows".into(),
    };

    vec![
        ("handed-over", Reply::new(handed_over)),
        ("continued", Reply::new(ContinuedAlbums { albums: vec![continued], failed: vec![hostile()] })),
        ("follow-question", Reply::new(FollowQuestion { albums: albums.clone(), failed: Vec::new() })),
        ("followed", Reply::new(FollowedAlbums { albums, failed: Vec::new() })),
        (
            "successions",
            Reply::new(SuccessionNotes {
                notes: vec![note],
                followed: Default::default(),
                splits: Vec::new(),
                owners_heard: Default::default(),
            }),
        ),
    ]
}
