//! Sample replies about captions, tags, comments and dates.

use crdt::note::{Field, Source};

use super::types::*;
use super::{HASH, HOSTILE_TEXT, OTHER_HASH, image};

pub(super) fn replies() -> Vec<(&'static str, Reply)> {
    let (evil, at) = (|| HOSTILE_TEXT.to_owned(), "2026-11-21T08:30:00Z");
    let comment = |user: &str, text: &str| CommentEntry {
        user: user.into(),
        at: at.into(),
        text: text.into(),
        ..CommentEntry::default()
    };
    let comments = vec![comment("bob", "Who took this?\nNot me."), comment(HOSTILE_TEXT, HOSTILE_TEXT)];
    let noted = |field, key: &str, value: &str| {
        let note =
            |name| NamedNote { name, hash: HASH.parse().ok(), key: key.into(), value: Some(value.into()) };
        let changed = vec![note("sunset.jpg".into()), note(evil())];
        Reply::new(NotedImages {
            album: evil(),
            field,
            id: None,
            photos: super::photos(changed.len() as u64),
            changed,
            unchanged: vec![evil()],
            undated: Vec::new(),
            replacement_seen_by: Vec::new(),
            places: if field == Field::Place {
                vec!["Rome, Lazio, Italy".into(), evil()]
            } else {
                Vec::new()
            },
            kept_edits: Vec::new(),
            hide: Default::default(),
        })
    };
    let described = ImageEntry {
        caption: Some(Some(format!("The last evening\n{HOSTILE_TEXT}"))),
        tags: Some(vec!["beach".into(), evil()]),
        comments: Some(comments.clone()),
        people: vec!["Grandma".into(), evil()],
        turn: 90,
        ..image("sunset.jpg", HASH)
    };
    let details = ImageDetails {
        guest: None,
        elsewhere: None,
        album: "trip".into(),
        image: described,
        others: vec![],
        names: vec![],
        is_date_mended: true,
        source: None,
        versions: vec![ImageEntry { recipe: Some("sepia".into()), ..image(HOSTILE_TEXT, OTHER_HASH) }],
        ratings: vec![UserRating { user: "alice".into(), stars: 5 }, UserRating { user: evil(), stars: 4 }],
    };
    let info = ImageInfo {
        details,
        added_as: evil(),
        taken_by_file: Some("2026-11-21T01:12:44".into()),
        place: Some(super::find::rome()),
        position: Some((41.8902, 12.4922)),
        taken_from: Some(CameFrom { source: Source::Member, by: Some(evil()) }),
        place_from: Some(CameFrom { source: Source::Google, by: None }),
        camera: Some("Canon EOS R6".into()),
        lens: Some(evil()),
        exposure: Exposure {
            seconds: Some(0.004),
            aperture: Some(2.8),
            iso: Some(100),
            focal_length: Some(35.0),
        },
        overruled: Vec::new(),
        carried: Default::default(),
        recoverable: Vec::new(),
    };
    let tags = vec![
        TagCount { tag: evil(), images: 1, photos: super::photos(1) },
        TagCount { tag: "beach".into(), images: 1_204, photos: super::photos(1_204) },
    ];
    let years =
        vec![YearCount { year: 2024, images: 1_207, months: [3, 0, 0, 0, 0, 0, 1_200, 4, 0, 0, 0, 0] }];
    let list = CommentList {
        album: "trip".into(),
        name: evil(),
        hash: HASH.parse().unwrap(),
        comments,
        removed: None,
        id: None,
    };
    let area = crdt::note::people::Area::new([0.4, 0.2, 0.1, 0.15]);
    let face = Portrait { hash: HASH.parse().unwrap(), name: "sunset.jpg".into(), turn: 0, area };
    let people = vec![
        PersonEntry {
            name: "Grandma".into(),
            images: 1_204,
            hidden: false,
            merged: vec![evil()],
            namesakes: Vec::new(),
            face: face.clone(),
        },
        PersonEntry {
            name: evil(),
            images: 1,
            hidden: true,
            merged: Vec::new(),
            namesakes: Vec::new(),
            face,
        },
    ];
    vec![
        ("caption", noted(Field::Caption, "", HOSTILE_TEXT)),
        ("tag", noted(Field::Tag, HOSTILE_TEXT, "yes")),
        ("set-place", noted(Field::Place, "", "41.8902,12.4922")),
        ("tags", Reply::new(TagList { album: "trip".into(), tags })),
        ("name-person", noted(Field::Person, HOSTILE_TEXT, "yes")),
        ("people", Reply::new(PeopleList { album: "trip".into(), people, total: 3, faces_forbidden: false })),
        ("comments", Reply::new(list)),
        ("info", Reply::new(info)),
        (
            "timeline",
            Reply::new(ImageCounts {
                album: "trip".into(),
                total: 1_209,
                undated: 2,
                years,
                decades: Default::default(),
                counts_files: false,
            }),
        ),
    ]
}
