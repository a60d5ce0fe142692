//! Sample replies by which the gallery and `browse` show albums.

use super::types::*;
use super::{HASH, HOSTILE_TEXT};

pub(super) fn replies() -> Vec<(&'static str, Reply)> {
    let evil = || HOSTILE_TEXT.to_owned();
    let machines = vec![MemberMachine { label: Some("laptop".into()), online: true, here: true }];
    let card = AlbumCard {
        links: Vec::new(),
        audience: commands_core::entrances::AlbumAudience::default(),
        id: HASH.parse().unwrap(),
        name: evil(),
        owner: "alice".into(),
        description: None,
        cover: Some(AlbumCover { hash: HASH.parse().unwrap(), turn: 90 }),
        count: super::photos(3),
        first: Some("2019-03-02".into()),
        last: Some("2024-07-14".into()),
        role: "owner".into(),
        members: vec![CardMember { name: "alice".into(), role: "owner".into(), online: true, machines }],
        deleted: false,
    };
    let alice = || Some("alice".to_owned());
    let cards = AlbumCards {
        user: alice(),
        account: alice(),
        albums: vec![card],
        invited: Vec::new(),
        names: Default::default(),
    };
    let months = vec![MonthCount { month: "2024-07".into(), count: 3 }];
    let counts = MonthCounts {
        total: 3,
        months,
        chapters: Vec::new(),
        mark: "12".into(),
        new_count: 1,
        on_this_day: 0,
    };
    let tile = Tile {
        hash: HASH.parse().unwrap(),
        name: evil(),
        kind: TileKind::Film,
        duration_ms: Some(4_000),
        ..Tile::default()
    };
    let sheet = SheetPage {
        album: "trip".into(),
        album_id: HASH.parse().unwrap(),
        user: alice(),
        total: 0,
        offset: 0,
        images: Vec::new(),
    };
    let unread = AlbumUnread {
        id: HASH.parse().unwrap(),
        seen: 7,
        mark: 12,
        messages: 2,
        first_message_at: Some("2026-11-21T08:30:00Z".into()),
        comments: 0,
        newest_comments: Vec::new(),
    };
    let photo = TrashedPhoto {
        album_ids: vec![HASH.parse().unwrap()],
        removals: vec![HASH.into()],
        hash: HASH.parse().unwrap(),
        name: "sea.sepia.jpg".into(),
        is_edit: true,
        edit_of: Some("sea.jpg".into()),
        removed_by: "bob".into(),
        removed: None,
        shown_in: None,
        work_by: None,
        may_restore: true,
    };
    let set_aside = SetAsideSummary {
        name: "trip".into(),
        first_files: vec!["sea.jpg".into()],
        count: 1,
        bytes: 900,
        in_albums: 0,
        kept_for: vec!["bob".into()],
    };
    let changed = ChangedPhotos {
        command: "tag".to_owned(),
        done: 2,
        first_name: "sea.jpg".into(),
        undo_in: Some("trip".into()),
        albums: vec![ChangedInAlbum {
            members: vec!["bob".to_owned()],
            id: HASH.parse().unwrap(),
            name: "trip".into(),
            photos: 2,
            ..ChangedInAlbum::default()
        }],
        commands: vec![HASH.into()],
        ..ChangedPhotos::default()
    };
    vec![
        ("changed-photos", Reply::new(changed)),
        (
            "whole-trash",
            Reply::new(TrashContents {
                photos: vec![photo],
                removed: super::photos(1),
                moved: super::photos(0),
                albums: Vec::new(),
            }),
        ),
        ("set-aside-list", Reply::new(SetAsideList { folders: vec![set_aside] })),
        ("contact-sheet", Reply::new(sheet)),
        ("album-cards", Reply::new(cards)),
        ("months", Reply::new(counts)),
        ("tiles", Reply::new(TilePage { total: 3, offset: 2, tiles: vec![tile], favourites: Vec::new() })),
        ("unread", Reply::new(UnreadList { albums: vec![unread] })),
    ]
}
