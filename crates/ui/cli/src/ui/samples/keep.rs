//! Sample replies about what this machine keeps.

use super::types::*;
use super::{HASH, HOSTILE_TEXT, OTHER_HASH};

fn holder(user: &str, label: Option<&str>, online: bool) -> Holder {
    let (device, confirmed) = (OTHER_HASH.into(), "2026-11-21T08:30:00Z".into());
    Holder {
        user: user.into(),
        device,
        label: label.map(Into::into),
        online,
        on_this_computer: false,
        confirmed,
    }
}

fn image(name: &str, local: bool, holders: Vec<Holder>) -> ImageHolders {
    let copies = holders.len() as u32 + u32::from(local);
    ImageHolders {
        vaults: Vec::new(),
        name: name.into(),
        hash: HASH.parse().unwrap(),
        size: 3_200_000,
        copies,
        computers: Some(copies),
        lost: false,
        local,
        pinned: copies == 3,
        holders,
    }
}

pub(super) fn replies() -> Vec<(&'static str, Reply)> {
    let images = vec![
        image("sunset.jpg", true, vec![holder("bob", Some("attic"), true), holder("carol", None, false)]),
        image(HOSTILE_TEXT, false, vec![holder(HOSTILE_TEXT, Some(HOSTILE_TEXT), false)]),
        image("lost.jpg", false, Vec::new()),
    ];
    let member = |user: &str, images, bytes| MemberUse { user: user.into(), images, bytes };
    let trip = AlbumUse {
        album: "trip".into(),
        keep: Kept::Previews,
        bytes: 158_000_000,
        originals: 2_000,
        originals_here: 12,
        original_bytes: 40_000_000,
        pinned_bytes: 32_000_000,
        preview_bytes: 94_000_000,
        trash_bytes: 24_000_000,
        members: vec![member("bob", 1_999, 130_000_000), member(HOSTILE_TEXT, 1, 4_000_000)],
    };
    let albums = vec![trip, AlbumUse { album: HOSTILE_TEXT.into(), ..AlbumUse::default() }];
    let (limit, other_bytes) = (Some(150_000_000), 12_000_000);
    let names = vec!["sunset.jpg".to_owned(), HOSTILE_TEXT.to_owned()];
    let freed = FreedSpace {
        album: HOSTILE_TEXT.into(),
        freed: names.clone(),
        bytes: 6_400_000,
        kept: vec!["only.jpg".into()],
        pinned: vec![HOSTILE_TEXT.into()],
        needed: 2,
        only_on_this_computer: 1,
        earlier_edits: 0,
    };
    vec![
        (
            "holders",
            Reply::new(HolderList {
                album: "trip".into(),
                images,
                total: 3,
                offset: 0,
                in_album: 3,
                verdicts: Vec::new(),
                gone_on: Vec::new(),
                counts_further_copies: false,
                recoverable: Vec::new(),
            }),
        ),
        (
            "storage",
            Reply::new(StorageUse {
                bytes: 170_000_000,
                limit,
                copies: 2,
                other_bytes,
                disk_room: 9_000_000_000,
                albums,
                set_aside: vec![super::types::SetAsideFolder {
                    name: "lake".into(),
                    path: "/home/alice/calotype/set-aside/lake".into(),
                    files: vec!["moon.jpg".into(), HOSTILE_TEXT.into()],
                    bytes: 4_100_000,
                    days_left: 29,
                }],
                ..StorageUse::default()
            }),
        ),
        (
            "pin",
            Reply::new(PinnedImages {
                album: HOSTILE_TEXT.into(),
                pinned: true,
                names,
                missing_bytes: 3_200_000,
            }),
        ),
        ("free-space", Reply::new(freed)),
        (
            "delete-set-aside",
            Reply::new(super::types::DeletedSetAside { deleted: vec!["moon.jpg".into()], bytes: 4_100_000 }),
        ),
    ]
}
