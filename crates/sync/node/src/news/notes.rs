//! Turns notes that came or went into news. A command may tag thousands of images, so all notes of one member and one field
//! that arrive together are one piece of news.

use std::collections::BTreeMap;

use crdt::id::UserId;
use crdt::note::{Field, Note, NoteStanding};
use crdt::{Album, Change, FactId};
use messages::News;

use crate::run::Snapshot;

/// What the notes in one piece of news share: whether they came or went, who caused that, the guest who wrote them, the field, and
/// what has become of them.
type Group = (bool, Option<UserId>, Option<String>, Field, String);

/// `causes` has the member who caused each change. Notes for which `is_told` holds have news of their own.
pub(super) fn news_of_notes(
    node: &Snapshot,
    album: &Album,
    changes: &[Change],
    causes: &[Option<UserId>],
    is_told: impl Fn(&FactId) -> bool,
) -> Vec<News> {
    let is_of_version = |note: &Note| {
        note.image.is_some_and(|file| album.entry_refs_of(&file).any(|entry| entry.outline().is_version))
    };

    // For each group the first note, and how many there are. A photo's goes before a version's, whose name is made of its recipe.
    let mut groups: BTreeMap<Group, (Note, u64)> = BTreeMap::new();
    for (change, cause) in changes.iter().zip(causes) {
        let (Change::Live { id } | Change::Dead { id }) = change else { continue };
        let Some(note) = album.note(id).filter(|note| note.field != Field::Source) else { continue };
        if is_told(id) || (matches!(change, Change::Live { .. }) && album.is_inherited(id)) {
            continue;
        }
        let author = album.user_of_actor(&id.actor).filter(|_| matches!(change, Change::Live { .. }));
        let guest =
            note.image.zip(author).and_then(|(file, author)| album.guest_behind(&file, note.at, author));
        let (by, note) = match guest {
            Some(guest) => {
                (Some(guest.signature()), Note { value: note.value.map(|it| guest.text_of(&it)), ..note })
            }
            None => (None, note),
        };
        let group = (author.is_some(), *cause, by, note.field, standing_word(album, id));
        let (first, count) = groups.entry(group).or_insert_with(|| (note.clone(), 0));
        *count += 1;
        if is_of_version(first) && !is_of_version(&note) {
            *first = note;
        }
    }
    let news = |((came, cause, guest, field, standing), (note, count)): (Group, (Note, u64))| {
        let (name, hash) = match note.image {
            Some(file) => (album.images_of_blob(&file).into_iter().next()?.name, file.hex()),
            None if field.is_of_person()
                || field.is_of_chapter()
                || matches!(field, Field::Faces | Field::Published | Field::Description) =>
            {
                Default::default()
            }
            None => return None,
        };
        Some(News::Noted {
            by: guest.or_else(|| cause.map(|user| node.name_of(&user))).unwrap_or_default(),
            field: serde_json::to_value(field).ok()?.as_str()?.to_owned(),
            count,
            name,
            hash,
            key: note.key,
            value: note.value,
            taken_back: !came,
            standing,
        })
    };
    groups.into_iter().filter_map(news).collect()
}

/// What has become of a note, in the word that `why --json` has for it too.
pub(super) fn standing_word(album: &Album, note: &FactId) -> String {
    let standing = album.standing_of(note).unwrap_or(NoteStanding::Void);
    serde_json::json!(standing).as_str().unwrap_or_default().to_owned()
}
