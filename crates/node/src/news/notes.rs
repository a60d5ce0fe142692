//! Turns notes that came or went into news. A command may tag thousands of images, so all notes of one member and one field
//! that arrive together are one piece of news.

use std::collections::BTreeMap;

use crdt::note::{Field, Note};
use crdt::{Album, Change};
use messages::News;

use crate::run::Node;

/// `removers` are the names of those who made the changes.
pub(super) fn news_of_notes(node: &Node, album: &Album, changes: &[Change], removers: &str) -> Vec<News> {
    // By who wrote them, or `None` for those that went: the first note, and how many there are.
    let mut groups: BTreeMap<_, (Note, u64)> = BTreeMap::new();
    for change in changes {
        let (Change::Live { id } | Change::Dead { id }) = change else { continue };
        let Some(note) = album.note(id).filter(|note| note.field != Field::Source) else { continue };
        let author = album.user_of_actor(&id.actor).filter(|_| matches!(change, Change::Live { .. }));
        let guest =
            note.image.zip(author).and_then(|(file, author)| album.guest_behind(&file, note.at, author));
        let (by, note) = match guest {
            Some(guest) => {
                (Some(guest.signature()), Note { value: note.value.map(|it| guest.text_of(&it)), ..note })
            }
            None => (None, note),
        };
        groups.entry((author, by, note.field)).or_insert((note, 0)).1 += 1;
    }
    let news =
        |((author, guest, field), (note, count)): ((Option<_>, Option<String>, Field), (Note, u64))| {
            let (name, hash) = match note.image {
                Some(file) => (album.images_of_blob(&file).into_iter().next()?.name, file.hex()),
                None if field.is_of_person() || field == Field::Faces => Default::default(),
                None => return None,
            };
            Some(News::Noted {
                by: guest.unwrap_or_else(|| author.map_or(removers.to_owned(), |user| node.name_of(&user))),
                field: serde_json::to_value(field).ok()?.as_str()?.to_owned(),
                count,
                name,
                hash,
                key: note.key,
                value: note.value,
                taken_back: author.is_none(),
            })
        };
    groups.into_iter().filter_map(news).collect()
}
