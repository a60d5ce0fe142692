//! Sample replies and news about albums that are renamed, described, quit or deleted, and about images that go to another album.

use super::types::*;
use super::{HASH, HOSTILE_TEXT, OTHER_HASH};

pub(super) fn about() -> AboutAlbum {
    AboutAlbum {
        description: Some(format!("Two weeks in July\n{HOSTILE_TEXT}")),
        cover: Some(HOSTILE_TEXT.into()),
        cover_hash: Some(OTHER_HASH.parse().unwrap()),
        deleted: true,
    }
}

pub(super) fn replies() -> Vec<(&'static str, Reply)> {
    let (album, album_id) = (|| HOSTILE_TEXT.to_owned(), || HASH.to_owned());
    let changed = |changed, about| {
        let (id, was) = (Some(OTHER_HASH.into()), "trip".into());
        Reply::new(ChangedAlbum {
            album: album(),
            album_id: album_id().parse().unwrap(),
            id,
            changed,
            was,
            about,
            only_here: Default::default(),
        })
    };
    let names = || vec!["sunset.jpg".to_owned(), HOSTILE_TEXT.to_owned()];
    let question = QuitQuestion {
        only_in_vaults: vec![HOSTILE_TEXT.into()],
        album: album(),
        album_id: album_id().parse().unwrap(),
        here: true,
        deleted: true,
        bytes: 4_100_000,
        last_copies: names(),
        unconfirmed: vec!["lake.jpg".into()],
        unsent: vec!["moon.jpg".into()],
        ..QuitQuestion::default()
    };
    let quit = QuitReport {
        only_in_vaults: Vec::new(),
        album: album(),
        album_id: album_id().parse().unwrap(),
        bytes: 4_100_000,
        last_copies: names(),
        set_aside: vec![node::albums::SetAside { name: HOSTILE_TEXT.into(), path: HOSTILE_TEXT.into() }],
        unsent: vec!["moon.jpg".into()],
        pending: true,
        still_member: false,
    };
    let copied = |moved| {
        let image = |name: &str| {
            vec![RemovedEntry { name: name.into(), hash: HASH.parse().unwrap(), is_version: false }]
        };
        Reply::new(CopiedImages {
            seen_by: Vec::new(),
            private_comments_left: None,
            stripped: Vec::new(),
            album: "trip".into(),
            to: album(),
            to_id: album_id().parse().unwrap(),
            moved,
            id: Some(OTHER_HASH.into()),
            copied: image("sunset.jpg"),
            already: image(HOSTILE_TEXT),
            left: Vec::new(),
            ..CopiedImages::default()
        })
    };
    vec![
        ("album renamed", changed(AlbumPart::Name, AboutAlbum::default())),
        ("album described", changed(AlbumPart::Description, about())),
        ("cover set", changed(AlbumPart::Cover, about())),
        ("album deleted", changed(AlbumPart::Deleted, about())),
        ("quit question", Reply::new(question.clone())),
        ("quit question elsewhere", Reply::new(QuitQuestion { here: false, ..question })),
        ("quit", Reply::new(quit)),
        (
            "name to show",
            Reply::new(ChosenName {
                user: "anna".into(),
                name: Some(HOSTILE_TEXT.into()),
                shown: HOSTILE_TEXT.into(),
            }),
        ),
        ("copied", copied(false)),
        ("moved", copied(true)),
    ]
}

pub(super) fn news() -> Vec<News> {
    let by = || HOSTILE_TEXT.to_owned();
    vec![
        News::AlbumRenamed { was: HOSTILE_TEXT.into(), by: "alice".into() },
        News::MemberNamed { user: "alice".into(), name: Some(by()) },
        News::AlbumDeleted { by: by() },
        News::AlbumRestored { by: by() },
    ]
}
