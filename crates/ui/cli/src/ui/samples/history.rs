//! Sample replies about what happened: the log, stories of images (`why`), the trash, what was undone.

use super::types::*;
use super::{HASH, HOSTILE_TEXT, OTHER_HASH, image};

const AT: &str = "2026-11-21T08:30:00Z";
const ACTOR: &str = "q83vEjRWeJCrze8SNFZ4kA";

fn named(name: &str) -> NamedImage {
    NamedImage {
        name: name.into(),
        hash: HASH.parse().unwrap(),
        dot: (ACTOR.into(), 2),
        version_of: None,
        recipe: None,
    }
}

/// `count` may be larger than the list, which has only the first names.
fn names(first: &[&str], count: u64) -> ImageNames {
    ImageNames { count, photos: super::photos(count), images: first.iter().map(|name| named(name)).collect() }
}

fn version() -> ImageNames {
    let made = NamedImage {
        version_of: Some(OTHER_HASH.parse().unwrap()),
        recipe: Some(HOSTILE_TEXT.into()),
        ..named("dusk.jpg")
    };
    ImageNames { count: 1, photos: super::photos(0), images: vec![made] }
}

fn entry(user: &str, did: Vec<Effect>) -> LogEntry {
    LogEntry {
        id: HASH.into(),
        user: user.into(),
        guest: None,
        device: OTHER_HASH.into(),
        lamport: 7,
        at: Some(AT.into()),
        seen: None,
        did,
        held: None,
        undoes: None,
        undone_by: None,
    }
}

fn rated(stars: Option<u8>, before: Option<u8>) -> Effect {
    Effect::Rated {
        name: "sunset.jpg".into(),
        hash: HASH.parse().unwrap(),
        stars,
        before,
        count: None,
        photos: super::photos(1),
    }
}

pub(super) fn log() -> History {
    let import = names(&["a.jpg", "b.jpg", "c.jpg", "d.jpg"], 300);
    // Removals and undos do not state their time: only that of their arrival is known.
    let without_own_time =
        |did| LogEntry { at: None, seen: Some("2026-11-21T08:31:00Z".into()), ..entry("alice", did) };
    History {
        album: "trip".into(),
        entries: vec![
            LogEntry {
                undoes: Some(OTHER_HASH.into()),
                ..without_own_time(vec![Effect::Removed(import.clone())])
            },
            LogEntry { undoes: Some(OTHER_HASH.into()), seen: None, ..without_own_time(vec![]) },
            without_own_time(vec![Effect::Restored(names(&["写真 1.jpg"], 1))]),
            without_own_time(vec![Effect::Removed(names(&["a.jpg", "b.jpg"], 2))]),
            LogEntry { undone_by: Some(OTHER_HASH.into()), ..entry("alice", vec![Effect::Added(import)]) },
            LogEntry {
                held: Some(format!("{HOSTILE_TEXT} removed bob without having seen it")),
                ..entry(HOSTILE_TEXT, vec![Effect::Added(names(&[HOSTILE_TEXT], 1))])
            },
            entry("bob", vec![Effect::Added(version())]),
            entry("bob", vec![rated(Some(5), Some(3)), rated(None, Some(5)), rated(Some(0), None)]),
            entry(
                "alice",
                vec![
                    Effect::Renamed { name: Some(HOSTILE_TEXT.into()) },
                    Effect::Renamed { name: None },
                    Effect::Accepted { ops: 2 },
                    Effect::Revoked { device: OTHER_HASH.into() },
                    Effect::Other { count: 1 },
                ],
            ),
            entry("alice", vec![Effect::MemberChanged { user: HOSTILE_TEXT.into(), role: "none".into() }]),
            entry("alice", vec![Effect::MemberChanged { user: "bob".into(), role: "viewer".into() }]),
            entry("alice", vec![Effect::MemberAdded { user: "bob".into(), role: "contributor".into() }]),
            entry("alice", vec![Effect::Created { name: "trip".into() }]),
        ],
        offset: 0,
        more: true,
        ..History::default()
    }
}

fn event(kind: &str, user: &str) -> StoryEvent {
    StoryEvent {
        kind: kind.into(),
        header: HASH.into(),
        user: user.into(),
        device: OTHER_HASH.into(),
        at: Some(AT.into()),
        ..StoryEvent::default()
    }
}

fn dot(user: &str, seq: u64) -> Dot {
    Dot { dot: (ACTOR.into(), seq), header: HASH.into(), user: user.into() }
}

fn added(user: &str, seq: u64, live: bool) -> StoryEvent {
    StoryEvent {
        dot: Some((ACTOR.into(), seq)),
        live: Some(live),
        name: Some(HOSTILE_TEXT.into()),
        size: Some(1_250_000),
        ..event("added", user)
    }
}

fn why(here: bool, events: Vec<StoryEvent>) -> Story {
    Story {
        album: "trip".into(),
        name: "sunset.jpg".into(),
        hash: HASH.parse().unwrap(),
        here,
        purged_by: None,
        events,
        same_name: vec![],
        actors: vec![Actor {
            actor: ACTOR.into(),
            name: "alice/2c26".into(),
            user: "alice".into(),
            device: OTHER_HASH.into(),
        }],
        earlier: Vec::new(),
        carried: Default::default(),
    }
}

fn story() -> Story {
    let removed = StoryEvent {
        at: None,
        seen: Some(AT.into()),
        saw: vec![dot("alice", 2)],
        missed: vec![dot(HOSTILE_TEXT, 3)],
        ..event("removed", "carol")
    };
    let held = StoryEvent {
        held: Some("it needs contributor, and dave was viewer".into()),
        ..added("dave", 4, false)
    };
    let rated = |live| StoryEvent {
        stars: Some(4),
        live: Some(live),
        dot: Some((ACTOR.into(), 5)),
        ..event("rated", "bob")
    };
    let versioned = StoryEvent {
        live: Some(false),
        name: Some("dusk.jpg".into()),
        recipe: Some("sepia".into()),
        dot: Some((ACTOR.into(), 6)),
        ..event("versioned", "bob")
    };
    let unrated = StoryEvent { at: None, saw: vec![dot("bob", 5)], ..event("unrated", "bob") };
    let made = StoryEvent {
        version_of: Some(OTHER_HASH.into()),
        source: Some("sunset.jpg".into()),
        recipe: Some("sepia".into()),
        ..added("alice", 2, false)
    };
    let events = vec![
        made,
        rated(false),
        rated(true),
        unrated,
        versioned,
        removed,
        added(HOSTILE_TEXT, 3, true),
        held,
    ];
    Story { same_name: vec![OTHER_HASH.into()], ..why(true, events) }
}

pub(super) fn replies() -> Vec<(&'static str, Reply)> {
    let album = || "trip".to_owned();
    // An image that the undo did not change. The reasons are those of `LeftEntry::why`.
    let left =
        |name: &str, why: &str| LeftEntry { name: name.into(), hash: HASH.parse().unwrap(), why: why.into() };
    let undone = |undone: LogEntry, did, left| {
        Reply::new(UndoReport {
            album: album(),
            id: OTHER_HASH.into(),
            undone,
            did,
            left,
            also: None,
            replacement_seen_by: Vec::new(),
            changes_picture: None,
            taken_out_of: Vec::new(),
            later_work: Vec::new(),
            shows_the_same: false,
        })
    };
    // The author is called like the image, so that a hostile text is in both fields. `local` also decides which of the
    // optional fields there are, so that each is missing once.
    let gone = |name: &str, local: bool| TrashEntry {
        name: name.into(),
        hash: HASH.parse().unwrap(),
        size: 1_250_000,
        author: name.into(),
        added: AT.into(),
        removed_by: "bob".into(),
        removed: local.then(|| AT.into()),
        removal: OTHER_HASH.into(),
        version_of: None,
        recipe: (!local).then(|| "sepia".into()),
        local,
    };
    let removal = StoryEvent { saw: vec![dot("alice", 2)], ..event("removed", "bob") };
    let back = StoryEvent { kind: "restored".into(), at: None, ..added("carol", 4, true) };
    let held = StoryEvent {
        held: Some("alice removed bob without having seen it".into()),
        ..added("bob", 2, false)
    };
    let import = names(&["a.jpg", "b.jpg"], 300);
    vec![
        ("log", Reply::new(log())),
        ("no log", Reply::new(History { album: album(), ..History::default() })),
        ("why here", Reply::new(story())),
        ("why gone", Reply::new(why(false, vec![added("alice", 2, false), removal.clone()]))),
        ("why back", Reply::new(why(true, vec![added("alice", 2, false), removal, back]))),
        ("why held", Reply::new(why(false, vec![held]))),
        (
            "undone",
            undone(
                entry("alice", vec![Effect::Added(import.clone())]),
                vec![Effect::Removed(import.clone())],
                vec![left(HOSTILE_TEXT, "gone"), left("b.jpg", "here"), left("c.jpg", "unwanted")],
            ),
        ),
        (
            "undone rating",
            undone(entry("alice", vec![rated(Some(5), Some(3))]), vec![rated(Some(3), Some(5))], vec![]),
        ),
        (
            "replicas",
            Reply::new(Replicas {
                user: HASH.into(),
                albums: [(
                    OTHER_HASH.into(),
                    Replica { name: "trip".into(), digest: HASH.into(), ..Replica::default() },
                )]
                .into(),
                ..Replicas::default()
            }),
        ),
        (
            "undone undo",
            undone(
                LogEntry {
                    undoes: Some(HASH.into()),
                    ..entry("alice", vec![Effect::Removed(import.clone())])
                },
                vec![Effect::Restored(import)],
                vec![],
            ),
        ),
        (
            "undone, nothing changed",
            undone(
                entry("alice", vec![Effect::Added(names(&["a.jpg"], 1))]),
                vec![],
                vec![left("a.jpg", "gone")],
            ),
        ),
        (
            "trash",
            Reply::new(TrashList {
                album: album(),
                images: vec![gone("sunset.jpg", true), gone(HOSTILE_TEXT, false)],
                offset: 0,
                total: 2,
                expires_after: None,
                overruled: Vec::new(),
                inherited: Default::default(),
                earlier_edits: None,
            }),
        ),
        (
            "a page of the trash",
            Reply::new(TrashList {
                album: album(),
                images: vec![gone("sunset.jpg", true)],
                offset: 40,
                total: 1_000,
                expires_after: Some(30 * 86_400),
                overruled: Vec::new(),
                inherited: Default::default(),
                earlier_edits: None,
            }),
        ),
        (
            "behind the end of the trash",
            Reply::new(TrashList {
                album: album(),
                images: vec![],
                offset: 40,
                total: 2,
                expires_after: None,
                overruled: Vec::new(),
                inherited: Default::default(),
                earlier_edits: None,
            }),
        ),
        (
            "empty trash",
            Reply::new(TrashList {
                album: album(),
                images: vec![],
                offset: 0,
                total: 0,
                expires_after: None,
                overruled: Vec::new(),
                inherited: Default::default(),
                earlier_edits: None,
            }),
        ),
        (
            "restored",
            Reply::new(RestoredImages {
                album: album(),
                restored: vec![
                    image("sunset.jpg", HASH),
                    ImageEntry { local: false, ..image(HOSTILE_TEXT, HASH) },
                ],
                undo_id: None,
            }),
        ),
    ]
}
