//! Sample replies and news about people: who is a member, who became one, whose role changed.

use super::types::{
    HeldAct, HeldEntry, HeldList, LastCopyList, Member, MemberList, Membership, News, Reply, SafetyWords,
};
use super::{HASH, HOSTILE_TEXT, OTHER_HASH};

fn membership(user: &str, was: &str, role: &str, announced: bool) -> Reply {
    Reply::new(Membership {
        unread_vaults: Vec::new(),
        vaults: Vec::new(),
        album: "trip".into(),
        user: user.into(),
        role: role.into(),
        was: was.into(),
        announced,
        last_copies: (role == "none").then(|| vec!["lake.jpg".into()]),
        shut_out: None,
        other_albums: None,
        still_paused: false,
        void_removal: None,
    })
}

fn member(user: &str, role: &str, by: Option<&str>, images: u64) -> Member {
    Member {
        user: user.into(),
        user_id: HASH.parse().unwrap(),
        role: role.into(),
        verified: false,
        online: true,
        added_by: by.map(str::to_owned),
        added: Some("2026-11-20T18:12:44.123Z".into()),
        images,
        photos: super::photos(images),
    }
}

/// `accept` is the role that it takes to accept the command; `None`: nobody can. It also decides whether the command has a
/// time and a rating, so that both forms are printed.
fn held(user: &str, state: &str, accept: Option<&str>) -> HeldEntry {
    HeldEntry {
        id: HASH.into(),
        user: user.into(),
        user_id: if user == "bob" { HASH } else { OTHER_HASH }.parse().unwrap(),
        device: OTHER_HASH.into(),
        at: accept.map(|_| "2026-11-21T08:30:00Z".into()),
        why: format!("alice removed {user} without having seen it"),
        accept: accept.map(str::to_owned),
        state: state.into(),
        images: 4,
        ratings: u64::from(accept.is_some()),
        chat: 0,
        removals: 0,
        members: 0,
        other: 0,
        names: ["a.jpg", "b.jpg", HOSTILE_TEXT, "d.jpg"].map(str::to_owned).to_vec(),
    }
}

/// `new_owner` is the id of another user who has the name now.
fn safety_words(user: &str, verified: bool, new_owner: Option<&str>) -> Reply {
    Reply::new(SafetyWords {
        user: user.into(),
        user_id: HASH.parse().unwrap(),
        words: node::account::safety_words::words_of_pair(
            &crdt::id::UserId([1; 32]),
            &crdt::id::UserId([2; 32]),
        )
        .split(' ')
        .map(str::to_owned)
        .collect(),
        verified,
        changed: new_owner.map(str::to_owned),
    })
}

fn held_list(act: HeldAct, held: Vec<HeldEntry>, dropped: u64) -> Reply {
    Reply::new(HeldList {
        album: "trip".into(),
        act,
        held,
        dropped,
        overruled: Vec::new(),
        did: Default::default(),
        only_by_id: Vec::new(),
        edited_meanwhile: Vec::new(),
        lost_invitations: Vec::new(),
    })
}

/// Each kind of reply about people.
pub(super) fn replies() -> Vec<(&'static str, Reply)> {
    vec![
        ("member", membership("bob", "none", "contributor", true)),
        ("member, no central", membership("bob", "none", "contributor", false)),
        (
            "last copies",
            Reply::new(LastCopyList {
                unread_vaults: vec!["stick".into()],
                holder: "bob".into(),
                last_copies: ["a.jpg", "b.jpg", "c.jpg"].map(str::to_owned).to_vec(),
                in_trash: vec!["c.jpg".into()],
                within_reach: 1,
                bytes: 2_400_000,
            }),
        ),
        ("member already", membership("bob", "contributor", "contributor", true)),
        ("raised", membership("bob", "viewer", "curator", true)),
        ("lowered", membership("bob", "curator", "viewer", false)),
        ("no member", membership(HOSTILE_TEXT, "contributor", "none", true)),
        ("safety words", safety_words("bob", false, None)),
        ("safety words, compared", safety_words("bob", true, None)),
        ("safety words, another key", safety_words(HOSTILE_TEXT, false, Some(OTHER_HASH))),
        ("held, nothing", held_list(HeldAct::List, vec![], 0)),
        (
            "held",
            held_list(
                HeldAct::List,
                vec![
                    held("bob", "held", Some("curator")),
                    held("bob", "dropped", Some("owner")),
                    held(HOSTILE_TEXT, "held", None),
                ],
                2,
            ),
        ),
        ("held, accepted", held_list(HeldAct::Accept, vec![held("bob", "accepted", Some("curator"))], 0)),
        (
            "held, accepted in part",
            held_list(
                HeldAct::Accept,
                vec![held("bob", "accepted", Some("curator")), held("bob", "held", Some("owner"))],
                0,
            ),
        ),
        ("held, dropped", held_list(HeldAct::Drop, vec![held("bob", "dropped", Some("curator"))], 0)),
        (
            "members",
            Reply::new(MemberList {
                published: Vec::new(),
                paused: Vec::new(),
                void_removals: Vec::new(),
                album: "trip".into(),
                owner: "alice".into(),
                members: vec![
                    member("alice", "owner", None, 1203),
                    Member { verified: true, ..member("bob", "contributor", Some("alice"), 1) },
                    Member {
                        online: false,
                        added: None,
                        ..member(HOSTILE_TEXT, HOSTILE_TEXT, Some(HOSTILE_TEXT), 0)
                    },
                ],
            }),
        ),
    ]
}

/// Each kind of news about people.
pub(super) fn news() -> Vec<News> {
    let s = str::to_owned;
    let changed = |was: &str, role: &str, mine| News::RoleChanged {
        user: s("bob"),
        role: s(role),
        was: s(was),
        by: s("alice"),
        mine,
    };
    vec![
        News::MemberAdded { user: s("bob"), role: s("contributor"), by: s("alice") },
        News::MemberRemoved { user: s("bob"), by: s("alice") },
        changed("contributor", "viewer", true),
        changed("viewer", "curator", false),
        changed("viewer", HOSTILE_TEXT, true),
        News::Invited { by: s("alice"), owner: s("alice") },
        News::Uninvited { by: s("alice") },
        News::Held { user: s("mallory"), count: 2, images: 0, why: s(HOSTILE_TEXT) },
        News::Held {
            user: s("bob"),
            count: 1,
            images: 3,
            why: s("alice removed bob without having seen it"),
        },
    ]
}
