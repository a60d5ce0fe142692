//! Sample replies of `online`, and one with added keys.

use crate::api::{AlbumExchange, ChangeList, OnlineReport, PromptFacts, Reply};
use crate::system::offline::OfflineKey;

pub(super) fn replies() -> Vec<(&'static str, Reply)> {
    let mut entries = super::history::replies()
        .into_iter()
        .find_map(|(_, reply)| if let Reply::Log(log) = reply { Some(log.entries) } else { None })
        .unwrap();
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
    let offline = OfflineKey { offline: true };

    vec![
        ("online", Reply::Online(OnlineReport { was_offline: true, albums: vec![merged, alone] })),
        ("online already", Reply::Online(OnlineReport { was_offline: false, albums: Vec::new() })),
        ("with added keys", Reply::Prompt(PromptFacts::default()).with_keys(&offline)),
    ]
}
