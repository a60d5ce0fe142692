//! Sample notices: one of each kind.

use super::types::*;
use super::{HASH, HOSTILE_TEXT, OTHER_HASH, albums, codes, people};

pub(in crate::ui) fn notices() -> Vec<Notice> {
    let s = str::to_owned;
    let (name, hash) = (|| s("sunset.jpg"), || s(HASH));
    let news = vec![
        News::ImageAdded {
            beneath: false,
            name: name(),
            hash: hash(),
            author: s("alice"),
            version_of: None,
            recipe: None,
        },
        News::ImageAdded {
            beneath: true,
            name: s(HOSTILE_TEXT),
            hash: hash(),
            author: s(HOSTILE_TEXT),
            version_of: Some(s(OTHER_HASH)),
            recipe: Some(s("sepia")),
        },
        News::ImageRemoved { beneath: false, name: name(), hash: hash(), author: s("alice"), by: s("bob") },
        News::BytesReady { name: name(), hash: hash(), author: s("alice"), size: 1_250_000, rebuilt: false },
        News::BytesReady { name: name(), hash: hash(), author: s("bob"), size: 671_000, rebuilt: true },
        News::VersionFalse {
            name: name(),
            hash: hash(),
            author: s("bob"),
            version_of: OTHER_HASH.into(),
            source: Some(s("lake.jpg")),
            recipe: s("sepia"),
            differs: Difference::Pixels,
            step: None,
            why: Some(HOSTILE_TEXT.into()),
        },
        News::Rated {
            name: name(),
            hash: hash(),
            author: s("alice"),
            by: s("bob"),
            stars: Some(4),
            mean: Some(4.5),
        },
        News::Rated { name: name(), hash: hash(), author: s("alice"), by: s("bob"), stars: None, mean: None },
        News::Noted {
            by: s("bob"),
            field: s("comment"),
            count: 1,
            name: name(),
            hash: hash(),
            key: s(""),
            value: Some(s(HOSTILE_TEXT)),
            taken_back: false,
            standing: s("counts"),
        },
        News::Noted {
            by: s("Oma (guest)"),
            field: s("tag"),
            count: 16,
            name: name(),
            hash: hash(),
            key: s("answer/waiting"),
            value: Some(s("")),
            taken_back: false,
            standing: s("counts"),
        },
        News::Chat { user: s("bob"), text: s(HOSTILE_TEXT), heir: None },
        News::PeerJoined { user: s("bob"), device: s(OTHER_HASH), label: None },
        News::PeerJoined { user: s("bob"), device: s(OTHER_HASH), label: Some(s(HOSTILE_TEXT)) },
        News::PeerLeft { user: s("bob"), device: s(OTHER_HASH), label: None, reason: s(HOSTILE_TEXT) },
        News::CentralUp { address: s("127.0.0.1:7400") },
        News::CentralDown { reason: s("connection refused") },
        News::Fork { user: s("mallory") },
        News::StageOpened { user: s("alice"), name: s(HOSTILE_TEXT), hash: hash() },
        News::StageAsked { user: s("bob") },
        News::StageTurn { user: Some(s("bob")) },
        News::StageTurn { user: None },
        News::StageProposed { user: s("bob"), recipes: vec![s("sepia"), s(HOSTILE_TEXT)], seconds: 30 },
        News::StageVoted { user: s("carol"), round: 1, recipe: s("sepia") },
        News::StageDecided { round: 1, winner: Some(s("sepia")), votes: 2 },
        News::StageDecided { round: 2, winner: None, votes: 0 },
        News::StageMade { recipe: s("sepia"), percent: 62 },
        News::StageMade { recipe: s(HOSTILE_TEXT), percent: 100 },
        News::StageKept { user: s("alice"), name: s(HOSTILE_TEXT) },
        News::StageClosed { user: Some(s("alice")) },
        News::StageClosed { user: None },
        News::StageCoordinator { user: s("bob"), term: 2 },
        News::StageDropped { count: 3 },
        News::MoreChanges { count: 1203, by: s("bob") },
        News::Warning { text: s(HOSTILE_TEXT) },
        News::NameChanged { text: s(HOSTILE_TEXT) },
        News::Overruled { count: 2, text: s(HOSTILE_TEXT) },
    ];
    let at = || s("2026-11-21T08:30:00Z");
    news.into_iter()
        .chain(albums::news())
        .chain(people::news())
        .chain(codes::news())
        .map(|news| Notice { at: at(), news, album: Some(s("trip")), since: None })
        .collect()
}
