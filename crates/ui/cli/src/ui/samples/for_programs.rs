//! Sample replies that a door or the gallery's server reads, and that no person asks for.

use serde_json::json;

use super::HASH;
use super::types::{FileVerdict, FileVerdicts, PageAnswer, Reply, WatchedAlbum};
use status_commands::meanings::{NamedKind, WordMeaning, WordMeanings};

pub(super) fn replies() -> Vec<(&'static str, Reply)> {
    let verdicts = FileVerdicts { verdicts: vec![FileVerdict::Settled, FileVerdict::New] };
    let watched = WatchedAlbum { album_id: HASH.parse().unwrap(), album: "trip".into() };
    let meanings = WordMeanings {
        looked_in: Some("trip".into()),
        meanings: vec![WordMeaning::new("beach", NamedKind::Tag)],
    };
    let for_page: PageAnswer = serde_json::from_value(json!({"done": "noted"})).unwrap();

    vec![
        ("file verdicts", Reply::new(verdicts)),
        ("watched album", Reply::new(watched)),
        ("word meanings", Reply::new(meanings)),
        ("page answer", Reply::new(for_page)),
    ]
}
