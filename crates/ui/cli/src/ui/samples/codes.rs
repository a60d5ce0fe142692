//! Sample replies and news about codes that let people in.

use super::types::{
    InviteCode, InviteEntry, InviteList, JoinedAlbum, Network, NewAccount, News, Reply, Session,
};
use super::{HASH, HOSTILE_TEXT, OTHER_HASH};

/// Each kind of reply about them.
pub(super) fn replies() -> Vec<(&'static str, Reply)> {
    vec![
        ("invite", Reply::new(invite(None))),
        ("invite, a central elsewhere", Reply::new(invite(Some("server:7440")))),
        ("invite, a club", Reply::new(InviteCode { uses: 12, ..invite(None) })),
        ("invite, the first into the network", invited(network(&["192.168.1.5"], true))),
        ("invite, two networks", invited(network(&["192.168.1.5", "10.0.0.7"], false))),
        (
            "invite, nobody hears the central",
            invited(Network {
                central: Some("192.168.1.5:40123".into()),
                ..network(&["192.168.1.5"], false)
            }),
        ),
        ("invite, no network", invited(network(&[], true))),
        (
            "invite, this machine only",
            invited(Network { closed: Some(HOSTILE_TEXT.into()), ..Network::default() }),
        ),
        (
            "invite, the central is off",
            Reply::new(InviteCode {
                central_away: Some(HOSTILE_TEXT.into()),
                network: Some(Network { ports: vec![40124], ..network(&["192.168.1.5"], true) }),
                ..invite(None)
            }),
        ),
        (
            "invite, albums back",
            Reply::new(InviteCode {
                back: Some(HOSTILE_TEXT.into()),
                role: "none".into(),
                network: Some(network(&["192.168.1.5"], false)),
                ..invite(None)
            }),
        ),
        ("invites", Reply::new(invites())),
        ("invites, none", Reply::new(InviteList { invites: vec![] })),
        ("joined", Reply::new(joined("contributor", false))),
        ("joined, a viewer", Reply::new(joined("viewer", true))),
        ("join, no further than the account", Reply::new(NewAccount { session: begun() })),
        (
            "joined, a curator",
            Reply::new(JoinedAlbum {
                album: HOSTILE_TEXT.into(),
                owner: HOSTILE_TEXT.into(),
                by: HOSTILE_TEXT.into(),
                ..joined("curator", false)
            }),
        ),
    ]
}

/// Each kind of news about them.
pub(super) fn news() -> Vec<News> {
    vec![
        News::CodeUsed { number: 7, user: "bob".into() },
        News::CodeBurnt { number: 7, left: 0 },
        News::CodeBurnt { number: 7, left: 8 },
    ]
}

fn invite(central: Option<&str>) -> InviteCode {
    InviteCode {
        code: "7-carpet-monkey-lamp".into(),
        number: 7,
        album: "trip".into(),
        role: "contributor".into(),
        expires: "2026-11-22T08:30:00.250Z".into(),
        central: central.map(str::to_owned),
        network: None,
        uses: 1,
        central_away: None,
        back: None,
    }
}

fn invited(network: Network) -> Reply {
    Reply::new(InviteCode { network: Some(network), ..invite(None) })
}

/// A local network in which the code works. `opened` also says whether it works across the internet, so that both are
/// printed.
pub(super) fn network(addresses: &[&str], opened: bool) -> Network {
    Network {
        addresses: addresses.iter().map(|ip| (*ip).to_owned()).collect(),
        central: None,
        ports: vec![40123, 40124],
        opened,
        closed: None,
        internet: opened,
        internet_problem: None,
    }
}

fn invites() -> InviteList {
    let entry = |number: u32, state: &str, user: Option<&str>| InviteEntry {
        number,
        code: matches!(state, "open" | "taken").then(|| format!("{number}-carpet-monkey-lamp")),
        album: "trip".into(),
        album_id: HASH.parse().ok(),
        role: "contributor".into(),
        state: state.into(),
        expires: "2026-11-22T08:30:00.250Z".into(),
        user: user.map(str::to_owned),
        uses: 1,
        users: user.map(str::to_owned).into_iter().collect(),
        back: None,
    };
    let club = |number, state, users: &[&str]| InviteEntry {
        uses: 12,
        users: users.iter().map(|user| (*user).to_owned()).collect(),
        ..entry(number, state, users.first().copied())
    };
    InviteList {
        invites: vec![
            entry(7, "open", None),
            entry(8, "taken", None),
            entry(9, "used", Some("bob")),
            entry(10, "burnt", None),
            entry(11, "closed", None),
            entry(12, "expired", None),
            InviteEntry { album: HOSTILE_TEXT.into(), ..entry(13, "used", Some(HOSTILE_TEXT)) },
            InviteEntry { back: Some(HOSTILE_TEXT.into()), ..entry(17, "open", None) },
            club(14, "open", &[]),
            club(15, "open", &["bob", "carol"]),
            club(16, "closed", &["bob", HOSTILE_TEXT]),
        ],
    }
}

fn begun() -> Session {
    Session {
        needs_change_password: false,
        user: "bob".into(),
        user_id: HASH.parse().unwrap(),
        device: OTHER_HASH.into(),
        central: "127.0.0.1:7400".into(),
        registered: true,
        recovery_words: Some(["legal winner thank year wave sausage worth useful"; 3].join(" ")),
    }
}

fn joined(role: &str, registered: bool) -> JoinedAlbum {
    let session = Session { recovery_words: None, ..begun() };
    JoinedAlbum {
        album: "trip".into(),
        album_id: HASH.parse().unwrap(),
        owner: "alice".into(),
        by: "carol".into(),
        role: role.into(),
        members: 3,
        images: 12,
        photos: super::photos(12),
        session: registered.then_some(session),
        already: false,
    }
}
