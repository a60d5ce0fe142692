//! Sample replies about chapters.

use chapters_commands::list::{ChapterList, ListedChapter};
use chapters_commands::writing::ChangedOrder;

use super::types::*;
use super::{HASH, HOSTILE_TEXT, photos};

pub(super) fn replies() -> Vec<(&'static str, Reply)> {
    let evil = || HOSTILE_TEXT.to_owned();
    let chapter = |title, text| ListedChapter { title, text: Some(text), photos: photos(12) };
    let chapters = vec![chapter("Mallorca".into(), "Two weeks\nby the sea".into()), chapter(evil(), evil())];
    let steps = vec!["made the chapter Mallorca".into(), format!("put {HOSTILE_TEXT} into Mallorca")];

    vec![
        ("chapters", Reply::new(ChapterList { album: evil(), chapters, in_none: photos(3) })),
        (
            "changed order",
            Reply::new(ChangedOrder { album: evil(), id: Some(HASH.into()), photos: photos(1), steps }),
        ),
    ]
}
