//! Samples for the tests of what is printed (`goldens.rs`, `hostile.rs`): one reply, failure and notice of each kind, some
//! with hostile text. Fields may not fit together: what matters is that each is printed in each of its forms.

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

use self::types::*;

mod albums;
mod backup;
mod browse;
mod chapters;
mod codes;
mod devices;
mod failures;
mod files;
mod find;
mod for_programs;
mod health;
mod history;
mod household;
mod inside;
mod keep;
mod look;
mod meet;
mod notes;
pub(super) mod notices;
mod offline;
mod overruled;
mod people;
mod purge;
mod sharing;
mod shut_out;
mod stage;
mod succession;
mod types;
mod vaults;

pub(super) use self::failures::failures;

pub(super) use notices::notices;

/// Stands for hashes, ids and keys of all kinds.
const HASH: &str = "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08";
/// Another one, where two things must not be the same.
const OTHER_HASH: &str = "2c26b46b68ffc68ff99b453c1d30413413422d706483bfa0f98a5e886266e7ae";
/// A text with an escape, a bell, a right-to-left override and a line end. None of them may ever reach a terminal.
pub(super) const HOSTILE_TEXT: &str = "e\x1b[2J\x07v\u{202e}gpj.\nil";

/// A copy of a reply's struct with further keys. Keys whose types are private can only be written as JSON.
fn with_fields<T: Serialize + DeserializeOwned>(content: &T, keys: Value) -> T {
    let Value::Object(keys) = keys else { panic!("{keys} is no object") };

    let mut json = serde_json::to_value(content).unwrap();
    json.as_object_mut().unwrap().extend(keys);
    serde_json::from_value(json).unwrap()
}

/// The structs of those samples that are of this type.
fn of_type<'a, T: Show + 'static>(samples: &'a [(&str, Reply)]) -> impl Iterator<Item = &'a T> {
    samples.iter().filter_map(|(_, reply)| reply.get::<T>())
}

/// What a member and this machine made.
fn shares() -> Vec<Share> {
    let by = |helper: Option<&str>, pixels| Share { helper: helper.map(str::to_owned), pixels };
    vec![by(Some(HOSTILE_TEXT), 24_160_000), by(None, 12_000_000)]
}

pub(super) fn image(name: &str, hash: &str) -> ImageEntry {
    ImageEntry {
        removed_source: None,
        chapter: None,
        albums: Vec::new(),
        name: name.into(),
        hash: hash.parse().unwrap(),
        size: 1_250_000,
        width: Some(4000),
        height: Some(3000),
        media: Some("image/jpeg".into()),
        author: "alice".into(),
        restored_by: None,
        added: "2026-11-21T08:00:00Z".into(),
        taken: Some("2026-11-20T18:12:44".into()),
        taken_roughly: None,
        rating: Rating { mean: Some(4.5), count: 2, mine: Some(5) },
        version_of: None,
        stack: None,
        source: None,
        recipe: None,
        verified: None,
        damaged: false,
        local: true,
        copies: 2,
        lost: false,
        preview_only: false,
        state: "ready".into(),
        turn: 0,
        caption: None,
        tags: None,
        people: Vec::new(),
        comments: None,
    }
}

fn images() -> Vec<ImageEntry> {
    let unrated = Rating { mean: None, count: 0, mine: None };
    vec![
        image("sunset.jpg", OTHER_HASH),
        ImageEntry {
            version_of: Some(OTHER_HASH.into()),
            source: Some("sunset.jpg".into()),
            recipe: Some("sepia+blur:2".into()),
            verified: Some(true),
            author: "bob".into(),
            size: 980,
            taken: None,
            ..image("sunset.jpg~9f86d0", HASH)
        },
        ImageEntry {
            width: None,
            height: None,
            media: None,
            taken: None,
            rating: unrated,
            local: false,
            state: "missing".into(),
            ..image("写真 1.jpg", HASH)
        },
        ImageEntry {
            author: HOSTILE_TEXT.into(),
            restored_by: Some(HOSTILE_TEXT.into()),
            media: Some(HOSTILE_TEXT.into()),
            state: HOSTILE_TEXT.into(),
            damaged: true,
            ..image(HOSTILE_TEXT, OTHER_HASH)
        },
    ]
}

/// Every kind of reply.
pub(super) fn replies() -> Vec<(&'static str, Reply)> {
    let album = || "trip".to_owned();
    let evil = || HOSTILE_TEXT.to_owned();
    let member =
        |user: &str, role: &str, online| MemberEntry { user: user.into(), role: role.into(), online };
    let line = |user: &str, text: &str| ChatLine {
        album: album(),
        user: user.into(),
        at: "2026-11-21T08:30:00Z".into(),
        text: text.into(),
        heir: None,
    };
    let entered = |created| {
        Reply::new(EnteredAlbum {
            album: album(),
            album_id: HASH.parse().unwrap(),
            owner: "alice".into(),
            role: if created { "owner" } else { "contributor" }.into(),
            members: 3,
            images: 12,
            photos: photos(12),
            distinct: None,
            created,
            deleted: false,
            let_in: None,
            followed: Vec::new(),
            not_followed: None,
            heir_warning: None,
        })
    };
    let added = |n: usize, failed: usize| {
        let failure = FailedFile {
            cause: None,
            path: "/home/alice/notes.txt".into(),
            code: Code::NotAnImage,
            message: "notes.txt is no image that calotype knows".into(),
            hint: "it takes JPEG, PNG, GIF, WebP, BMP and TIFF".into(),
        };
        Reply::new(AddedImages {
            shown_for: None,
            waiting: None,
            would_add: None,
            seen_by: Vec::new(),
            album: album(),
            added: images().into_iter().take(n).collect(),
            already: vec![KnownImage {
                path: format!("/home/{HOSTILE_TEXT}/a.jpg"),
                name: "sunset.jpg".into(),
                hash: HASH.parse().unwrap(),
            }],
            removed: vec![
                RemovedFile {
                    path: format!("/home/{HOSTILE_TEXT}/e.jpg"),
                    name: HOSTILE_TEXT.into(),
                    hash: HASH.parse().unwrap(),
                    removed_by: HOSTILE_TEXT.into(),
                    may_restore: failed == 0,
                };
                n.min(1)
            ],
            failed: vec![failure; failed],
            no_preview: Default::default(),
            shown_poorly: Default::default(),
            stripped: vec![format!("/home/{HOSTILE_TEXT}/b.jpg"); n.min(1)],
            location_unsure: Vec::new(),
            left_out: vec![
                UnsupportedFiles {
                    kind: "video (AVI)".into(),
                    paths: vec![format!("/home/{HOSTILE_TEXT}/d.avi")]
                };
                n.min(1)
            ],
            passed_over: Default::default(),
            skipped: 2,
            left: 0,
            words: WordCounts { captions: n as u64 / 2, tags: n as u64, ..WordCounts::default() },
            side_files_unread: vec![format!("/home/{HOSTILE_TEXT}.aae"); n.min(1)],
            words_left_out: vec![
                LostWords {
                    path: format!("/home/{HOSTILE_TEXT}/a.xmp"),
                    reason: "its XMP is damaged".into()
                };
                n.min(1)
            ],
            ..AddedImages::default()
        })
    };
    let albums = Albums {
        albums: vec![
            AlbumEntry {
                name: album(),
                album_id: HASH.parse().unwrap(),
                owner: "alice".into(),
                role: "owner".into(),
                here: true,
                current: true,
                images: Some(12),
                photos: Some(photos(12)),
                distinct: None,
                about: albums::about(),
                links: Vec::new(),
            },
            AlbumEntry {
                name: HOSTILE_TEXT.into(),
                album_id: OTHER_HASH.parse().unwrap(),
                owner: HOSTILE_TEXT.into(),
                role: "contributor".into(),
                here: false,
                current: false,
                images: None,
                photos: None,
                distinct: None,
                about: AboutAlbum::default(),
                links: Vec::new(),
            },
        ],
        quitting: vec![evil()],
        successions: Vec::new(),
    };
    let peer = |user: &str, state: &str| PeerEntry {
        user: user.into(),
        device: OTHER_HASH.into(),
        label: (state == "linked").then(|| "laptop".into()),
        address: (state == "linked").then(|| "127.0.0.1:4000".into()),
        way: (state == "linked").then(|| "lan".to_owned()),
        state: state.into(),
        relayed: false,
        albums: vec![album()],
        bytes_in: 1_000_000,
        bytes_out: 2_000,
        last_seen: (state != "blocked").then(|| "2026-11-21T08:30:00.250Z".into()),
        rtt_ms: (state == "linked").then_some(0.42),
        lag: vec![],
    };
    let lag = |album: &str, state: &str, missing: Option<(u64, u64)>| Lag {
        album: album.into(),
        state: state.into(),
        missing_here: missing.map(|missing| missing.0),
        missing_there: missing.map(|missing| missing.1),
    };
    let linked = |lag: Vec<Lag>| PeerEntry { lag, ..peer("bob", "linked") };
    let synced = |ok, compared: &[&str], awaited: &[&str]| {
        let names = |names: &[&str]| names.iter().map(|name| (*name).to_owned()).collect();
        let behind =
            |user: &&str| MemberBehind { user: (*user).into(), images: 3, of: 40, missing_bytes: 12_500_000 };
        Reply::new(SyncReport {
            album: album(),
            synced: ok,
            digest: HASH.into(),
            compared: names(compared),
            awaited: names(awaited),
            pending_images: u64::from(!ok),
            behind: awaited.iter().map(behind).collect(),
            to_send: (!awaited.is_empty())
                .then_some(commands_core::common::transfers::Amount { images: 2, bytes: 4_100_000 }),
            ..SyncReport::default()
        })
    };
    let list = |images, offset, total, in_album| {
        Reply::new(Images {
            chapters: Vec::new(),
            album: album(),
            images,
            total,
            offset,
            in_album,
            stacked: None,
            sort: None,
            held: 0,
            recoverable: Vec::new(),
        })
    };
    let filtered = |new| {
        Reply::new(FilteredImage {
            album: album(),
            image: images()[1].clone(),
            source: "sunset.jpg".into(),
            new,
            remarks: Default::default(),
        })
    };
    let filtered_many = |made: usize, failed: usize, left: u64| {
        let failure = FailedVersion {
            source: HOSTILE_TEXT.into(),
            code: Code::NotFound,
            message: "not downloaded yet".into(),
            hint: "\0/sync fetches what online members have".into(),
        };
        Reply::new(FilteredImages {
            album: album(),
            recipe: "sepia".into(),
            made: images().into_iter().skip(1).take(made).collect(),
            already: vec![
                KnownVersion {
                    source: "a.jpg".into(),
                    name: format!("a{HOSTILE_TEXT}.jpg"),
                    hash: HASH.parse().unwrap(),
                };
                failed
            ],
            failed: vec![failure; failed],
            // As many were there already as failed.
            total: (made + 2 * failed) as u64 + left,
            left,
            shares: if made == 2 { shares() } else { Vec::new() },
            ..FilteredImages::default()
        })
    };
    let rating = |mine| Rating { mean: Some(4.5), count: 2, mine };
    let rated_many = |stars| {
        let image = |name| RatedEntry { name, hash: HASH.parse().unwrap(), rating: rating(stars) };
        Reply::new(RatedImages {
            photos: photos(2),
            album: album(),
            stars,
            rated: [evil(), "b.jpg".into()].map(image).into(),
            command: None,
        })
    };
    let mut all = vec![
        ("done", Reply::new(DoneMessage { done: format!("blocked {HOSTILE_TEXT}") })),
        ("albums", Reply::new(albums)),
        ("no albums", Reply::new(Albums { albums: vec![], quitting: vec![], successions: Vec::new() })),
        ("created", entered(true)),
        ("entered", entered(false)),
        ("images", list(images(), 0, 4, 4)),
        ("no images", list(vec![], 0, 0, 0)),
        ("a page of images", list(images(), 40, 1203, 20_000)),
        ("the last page of images", list(images(), 1199, 1203, 20_000)),
        ("no image that fits", list(vec![], 0, 0, 20_000)),
        ("images past the end", list(vec![], 2000, 1203, 20_000)),
        (
            "metadata",
            Reply::new(Metadata {
                album: evil(),
                album_id: HASH.parse().unwrap(),
                owner: "alice".into(),
                about: albums::about(),
                members: vec![member("alice", "owner", true), member(HOSTILE_TEXT, "contributor", false)],
                images: find::described(images()),
                total: 4,
                offset: 0,
                in_album: 4,
                held: 2,
            }),
        ),
        ("or-set", Reply::new(inside::or_set())),
        ("or-set of an empty album", Reply::new(OrSet::default())),
        ("diff", Reply::new(inside::diff())),
        ("missed news", Reply::new(MissedNews::default())),
        ("added", added(3, 0)),
        ("added in part", added(1, 1)),
        (
            "removed",
            Reply::new(RemovedImage {
                album: album(),
                name: evil(),
                hash: HASH.parse().unwrap(),
                with: vec![],
                left: vec![],
            }),
        ),
        (
            "removed many",
            Reply::new(RemovedImages {
                photos: photos(2),
                album: album(),
                removed: [evil(), "b.jpg".into()]
                    .map(|name| RemovedEntry { name, hash: HASH.parse().unwrap(), is_version: false })
                    .into(),
                left: vec![],
                command: None,
            }),
        ),
        ("rated many", rated_many(Some(5))),
        ("ratings taken back", rated_many(None)),
        (
            "rated",
            Reply::new(RatedImage { album: album(), name: "sunset.jpg".into(), rating: rating(Some(5)) }),
        ),
        (
            "rating taken back",
            Reply::new(RatedImage { album: album(), name: "sunset.jpg".into(), rating: rating(None) }),
        ),
        ("filtered", filtered(true)),
        ("filtered before", filtered(false)),
        ("filtered many", filtered_many(2, 0, 0)),
        ("filtered many in part", filtered_many(1, 1, 0)),
        ("filtered many until stopped", filtered_many(1, 0, 39)),
        ("filtered none", filtered_many(0, 0, 0)),
        ("verified", verified(Some(true), None, None)),
        (
            "other pixels",
            verified(
                Some(false),
                Some(Difference::Pixels),
                Some("only grayscale was applied, blur:2 was left out".into()),
            ),
        ),
        ("another file", verified(Some(false), Some(Difference::File), None)),
        ("a recipe that gives nothing", verified(Some(false), Some(Difference::Recipe), Some(evil()))),
        ("not to be verified here", verified(None, None, Some(evil()))),
        ("said", Reply::new(line("alice", "hello"))),
        (
            "chat",
            Reply::new(ChatLines {
                album: album(),
                lines: vec![line("alice", "hello"), line(HOSTILE_TEXT, HOSTILE_TEXT)],
                total: 2,
            }),
        ),
        (
            "the newest chat",
            Reply::new(ChatLines { album: album(), lines: vec![line("alice", "hello")], total: 1203 }),
        ),
        ("no chat", Reply::new(ChatLines { album: album(), lines: vec![], total: 0 })),
        (
            "away",
            Reply::new(MissedChanges {
                album: album(),
                images: 12,
                images_by: vec!["bob".into()],
                ratings: 3,
                chat: 2,
                comments: 1,
                ..MissedChanges::default()
            }),
        ),
        (
            "away for long",
            Reply::new(MissedChanges {
                album: album(),
                images: 1203,
                images_by: vec!["bob".into(), "carol".into(), evil(), "dave".into()],
                removed: 1,
                removed_by: vec![evil()],
                ratings: 1,
                chat: 1,
                comments: 0,
                members: vec!["carol".into(), evil()],
                deleted_by: Some(evil()),
                ..MissedChanges::default()
            }),
        ),
        ("nothing happened", Reply::new(MissedChanges { album: album(), ..MissedChanges::default() })),
        (
            "peers",
            Reply::new(PeerList {
                peers: vec![
                    linked(vec![lag("trip", "in-step", Some((0, 0)))]),
                    linked(vec![
                        lag("trip", "in-step", Some((0, 0))),
                        lag(HOSTILE_TEXT, "apart", Some((12, 1203))),
                        lag("home", "apart", Some((1, 0))),
                    ]),
                    linked(vec![lag("trip", "unknown", None)]),
                    linked(vec![lag("trip", "apart", Some((0, 0)))]),
                    peer("carol", "connecting"),
                    peer(HOSTILE_TEXT, "away"),
                    peer("carol", "blocked"),
                ],
                ..PeerList::default()
            }),
        ),
        ("no peers", Reply::new(PeerList::default())),
        ("status", inside::status(Vec::new())),
        ("status, filters fail", inside::status(vec!["calotype-2: sepia of RGB comes out otherwise".into()])),
        ("net", Reply::new(inside::net())),
        ("net, nothing yet", Reply::new(Traffic::default())),
        ("synced", synced(true, &["bob", "carol"], &[])),
        ("synced alone", synced(true, &[], &[])),
        ("not synced", synced(false, &["bob"], &["carol"])),
        ("images missing", synced(false, &["bob"], &[])),
        (
            "unsent",
            Reply::new(UnsentImages {
                albums: vec![UnsentInAlbum { album: album(), images: 40 }],
                offline: false,
            }),
        ),
        ("nobody reached", synced(false, &[], &[])),
        (
            "exported",
            Reply::new(ExportReport {
                album: album(),
                dir: "/home/alice/out".into(),
                written: 12,
                already: 3,
                sidecars: 15,
                missing: vec!["写真 1.jpg".into(), evil()],
                clashes: vec!["sunset.jpg".into()],
                turned: 0,
                web: None,
                follow: None,
                ..ExportReport::default()
            }),
        ),
        (
            "all albums exported",
            Reply::new(
                serde_json::from_value::<TreeReport>(serde_json::json!({
                    "dir": "/home/alice/out",
                    "albums": [
                        {"album": "trip", "folder": "trip", "written": 12, "already": 3, "sidecars": 15},
                        {"album": evil(), "folder": evil(), "missing": [evil()], "edited": ["album.txt"]},
                    ],
                    "not_entered": [evil()],
                }))
                .unwrap(),
            ),
        ),
        (
            "saved",
            Reply::new(SavedFile {
                name: evil(),
                path: "/home/alice/sunset.jpg".into(),
                size: 1_250_000,
                lacks_turn: false,
                is_uncorrected: false,
                first_frame_only: Vec::new(),
                left: vec![],
            }),
        ),
        (
            "applied",
            Reply::new(ApplyReport {
                path: format!("/home/alice/{}", evil()),
                size: 1_250_000,
                recipe: "grayscale+blur:2".into(),
                width: 4000,
                height: 3000,
                frames: None,
                length_ms: None,
                megapixels: 12.0,
                pixel_hash: HASH.into(),
                pixel_engine: "zune-jpeg-0.5.15/calotype-1".into(),
                encoder: "jpeg-encoder-0.7.1/q92-444".into(),
                damaged: Some(evil()),
                location_unsure: Vec::new(),
                decode_ms: 91.25,
                filter_ms: 52.5,
                encode_ms: 140.125,
                peak_bytes: Some(81_920_000),
                nobody: Default::default(),
                first_frame_only: Vec::new(),
                hint: None,
            }),
        ),
        ("checked, nothing found", Reply::new(CheckedHome::from(checked()))),
        (
            "checked, damaged",
            Reply::new(CheckedHome::from(HomeReport {
                bad_images: vec!["5a".repeat(32)],
                unreadable: vec![UnreadableFile {
                    hash: "6b".repeat(32).parse().unwrap(),
                    why: "Input/output error".into(),
                }],
                strays: vec![format!("/home/alice/blobs/{}", evil())],
                bad_ops: 2,
                bad_settings: vec![format!("devices/{}", evil())],
                rebuilt: true,
                problems: vec!["row 7 missing from index ops_in_order".into()],
                stopped: true,
                ..checked()
            })),
        ),
        (
            "prompt",
            Reply::new(PromptFacts {
                user: Some("alice".into()),
                making: Some(62),
                central: "none".into(),
                ..PromptFacts::default()
            }),
        ),
        (
            "details",
            Reply::new(ImageDetails {
                guest: None,
                elsewhere: None,
                album: album(),
                image: images().remove(1),
                source: images().into_iter().next(),
                versions: vec![image(HOSTILE_TEXT, HASH)],
                others: vec![],
                names: vec![],
                is_date_mended: false,
                ratings: vec![
                    UserRating { user: evil(), stars: 5 },
                    UserRating { user: "bob".into(), stars: 0 },
                ],
            }),
        ),
        (
            "gallery",
            Reply::new(GalleryPage {
                album: evil(),
                url: "http://127.0.0.1:40001/?token=9f86d081884c7d659a2feaa0c55ad015".into(),
                phone: None,
            }),
        ),
        (
            "gallery-phone",
            Reply::new(GalleryPage {
                album: album(),
                url: "https://192.168.1.20:40001/?token=9f86d081884c7d659a2feaa0c55ad015".into(),
                phone: Some(PhonePage {
                    lasting_url: None,
                    fingerprint: ["9F"; 32].join(":"),
                    until: "2026-11-21T16:00:00Z".into(),
                }),
            }),
        ),
        (
            "acted",
            Reply::new(ChangeReport {
                album: album(),
                done: 1,
                did: format!("removed {HOSTILE_TEXT}"),
                commands: vec![HASH.into()],
                already: Vec::new(),
                failed: vec![FailedImage { name: evil(), message: evil(), hint: evil() }],
                ..ChangeReport::default()
            }),
        ),
        (
            "original-files",
            Reply::new(OriginalFiles {
                album: album(),
                files: vec![OriginalFile {
                    name: evil(),
                    hash: HASH.parse().unwrap(),
                    size: 980,
                    time: "2026-11-20T18:12:44".into(),
                }],
                missing: vec!["moon.jpg".into()],
            }),
        ),
        (
            "finished-list",
            Reply::new(FinishedList {
                stored: OriginalFiles {
                    album: album(),
                    files: vec![OriginalFile {
                        name: evil(),
                        hash: HASH.parse().unwrap(),
                        size: 980,
                        time: "2026-11-20T18:12:44".into(),
                    }],
                    missing: Vec::new(),
                },
                ..Default::default()
            }),
        ),
        (
            "my-standing",
            Reply::new(MyStanding {
                album: album(),
                user: Some("bob".into()),
                role: "viewer".into(),
                may: "may see, rate and chat".into(),
                why: None,
                names: Default::default(),
            }),
        ),
        (
            "shown",
            Reply::new(ShownImage {
                recipe: None,
                runs_on: None,
                album: album(),
                image: PictureFile {
                    turn: 0,
                    name: "dusk.jpg".into(),
                    width: Some(768),
                    height: Some(512),
                    recipe: Some(evil()),
                    path: format!("/home/{HOSTILE_TEXT}/blobs/00"),
                    preview: true,
                },
                source: Some(PictureFile {
                    turn: 0,
                    name: evil(),
                    width: None,
                    height: None,
                    recipe: None,
                    path: "/home/alice/blobs/01".into(),
                    preview: false,
                }),
            }),
        ),
        ("names", Reply::new(NameList { names: vec!["sunset.jpg".into(), evil()] })),
    ];
    all.extend(albums::replies());
    all.extend(succession::replies());
    all.extend(browse::replies());
    all.extend(devices::replies());
    all.extend(people::replies());
    all.extend(backup::replies());
    all.extend(household::replies());
    all.extend(look::replies());
    all.extend(stage::replies());
    all.extend(offline::replies());
    all.extend(overruled::replies());
    all.extend(meet::replies());
    all.extend(history::replies());
    all.extend(keep::replies());
    all.extend(health::replies());
    all.extend(vaults::replies());
    all.extend(notes::replies());
    all.extend(chapters::replies());
    all.extend(purge::replies());
    all.extend(sharing::replies());
    all.extend(codes::replies());
    all.extend(files::replies());
    all.extend(find::replies());
    all.extend(shut_out::replies(&all));
    all.extend(for_programs::replies());
    all
}

fn verified(verified: Option<bool>, differs: Option<Difference>, why: Option<String>) -> Reply {
    Reply::new(VersionVerdict {
        album: "trip".into(),
        name: HOSTILE_TEXT.into(),
        hash: HASH.parse().unwrap(),
        source: verified.map(|_| "sunset.jpg".into()),
        version_of: OTHER_HASH.into(),
        recipe: "sepia".into(),
        pixel_engine: "zune-jpeg-0.5.15/calotype-1".into(),
        verified,
        differs,
        step: differs
            .filter(|differs| *differs == Difference::Pixels)
            .map(|_| Step { number: 2, recipe: "blur:2".into() }),
        why,
    })
}

fn checked() -> HomeReport {
    HomeReport { images: 12, image_bytes: 7_400_000, ops: 40, settings: 9, ..HomeReport::default() }
}

/// Only `node::photos` can count photos, but a reply can be read.
fn photos(count: u64) -> node::photos::PhotoCount {
    serde_json::from_value(count.into()).unwrap()
}
