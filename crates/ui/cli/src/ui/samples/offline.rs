//! Sample replies of `online`, and of the prompt while the peer is offline.

use super::types::{AlbumExchange, ChangeList, OnlineReport, PromptFacts, Reply};

pub(super) fn replies() -> Vec<(&'static str, Reply)> {
    let mut entries = super::history::log().entries;
    entries.truncate(1);

    let merged = AlbumExchange {
        album: "trip".into(),
        synced_with: vec!["alice".into(), "vault stick".into()],
        came: ChangeList { count: 3, entries, chat_lines: 2 },
        went: ChangeList { chat_lines: 1, ..ChangeList::default() },
        waiting: ChangeList::default(),
    };
    let alone = AlbumExchange {
        album: "garden".into(),
        synced_with: Vec::new(),
        came: ChangeList::default(),
        went: ChangeList::default(),
        waiting: merged.went.clone(),
    };
    let online = OnlineReport { was_offline: true, albums: vec![merged, alone], ..OnlineReport::default() };

    vec![
        ("online", Reply::new(online)),
        ("online already", Reply::new(OnlineReport::default())),
        ("with added keys", Reply::new(PromptFacts { offline: true, ..PromptFacts::default() })),
    ]
}
