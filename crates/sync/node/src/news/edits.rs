//! Tells an edit of a photo as what it is to people. To the album it is three changes: a version comes, a note chooses it, and the
//! earlier edit goes to the trash. Programs that watch the news get all three, and [`EditNews`] says which of them belong to an edit.

use std::collections::{BTreeMap, BTreeSet};

use crdt::fact::Fact;
use crdt::id::{BlobHash, UserId};
use crdt::note::{Field, Note};
use crdt::{Album, Change, FactId};
use messages::News;

use super::notes::standing_word;
use crate::run::Snapshot;

const EDITED_KEY: &str = "edited";
const MERGED_KEY: &str = "merged";
const REPLACED_FIELD: &str = "replaced";

/// What a [`News::Noted`] says about an edit. Each has the hash of the edit's file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum EditNews<'a> {
    /// The photo shows this new edit.
    Edited(&'a str),
    /// The photo shows this merge of its edits.
    Merged(&'a str),
    /// This edit has left the album because the photo shows another picture.
    Replaced(&'a str),
}

impl<'a> EditNews<'a> {
    /// `None` for all other news.
    pub fn of(news: &'a News) -> Option<Self> {
        let News::Noted { field, key, value: Some(file), taken_back: false, .. } = news else {
            return None;
        };

        match (field.as_str(), key.as_str()) {
            ("top", EDITED_KEY) => Some(EditNews::Edited(file)),
            ("top", MERGED_KEY) => Some(EditNews::Merged(file)),
            (REPLACED_FIELD, _) => Some(EditNews::Replaced(file)),
            _ => None,
        }
    }
}

/// Whether a note chooses a version that was made for it.
pub fn is_note_of_edit(album: &Album, note: &Note) -> bool {
    let chosen = note.value.as_deref().filter(|_| note.field == Field::Top).and_then(BlobHash::from_hex);
    chosen.is_some_and(|file| album.images_of_blob(&file).iter().any(|view| view.image.at == note.at))
}

/// The news of the edits among these changes, by the ids of their facts. `causes` has the member who caused each change.
pub(super) fn news_of_edits(
    node: &Snapshot,
    album: &Album,
    changes: &[Change],
    causes: &[Option<UserId>],
) -> BTreeMap<FactId, News> {
    let mut news = BTreeMap::new();
    let noted = |id: &FactId, by: &UserId, photo: BlobHash, field: &str, key: &str, file: String| {
        Some(News::Noted {
            by: node.name_of(by),
            field: field.to_owned(),
            count: 1,
            name: album.images_of_blob(&photo).into_iter().next()?.name,
            hash: photo.hex(),
            key: key.to_owned(),
            value: Some(file),
            taken_back: false,
            standing: standing_word(album, id),
        })
    };

    // An edit may come together with the merge that replaces it, and is then no longer in the album.
    let mut added_versions = BTreeSet::new();

    let mut photos_with_new_picture = BTreeSet::new();
    let (mut photos_with_new_version, mut ops_with_versions) = (BTreeSet::new(), BTreeSet::new());
    for (change, cause) in changes.iter().zip(causes) {
        let (Change::Live { id }, Some(by)) = (change, cause) else { continue };

        match album.read_fact(id).filter(|_| !album.is_inherited(id)) {
            Some(Fact::Image(image)) => {
                let Some(version) = image.version else { continue };
                photos_with_new_version.insert(version.source);
                ops_with_versions.insert(id.header);
                added_versions.insert((Some(image.hash.hex()), image.at));
            }
            Some(Fact::Note(note)) if note.field == Field::Top => {
                photos_with_new_picture.extend(note.image);

                let came_with_picture = added_versions.contains(&(note.value.clone(), note.at));
                if (came_with_picture || is_note_of_edit(album, &note))
                    && let Some((photo, file)) = note.image.zip(note.value)
                {
                    let key = if album.is_merge(&id.header) { MERGED_KEY } else { EDITED_KEY };
                    news.extend(noted(id, by, photo, "top", key, file).map(|edit| (*id, edit)));
                }
            }
            _ => {}
        }
    }

    // A large edit has its notes in later ops than its removals, so its versions count as new pictures too. A plain `filter`
    // removes nothing, and must not make the removal of a shown edit look like a replacement.
    let has_removals = changes.iter().any(|change| matches!(change, Change::Dead { .. }));
    let removes = |op| album.op(op).is_some_and(|op| !op.header.removes.is_empty());
    if has_removals && ops_with_versions.iter().any(removes) {
        photos_with_new_picture.append(&mut photos_with_new_version);
    }

    for (change, cause) in changes.iter().zip(causes).filter(|_| !photos_with_new_picture.is_empty()) {
        let (Change::Dead { id }, Some(by)) = (change, cause) else { continue };
        let Some(Fact::Image(image)) = album.read_fact(id) else { continue };
        let Some(photo) = image.version.as_ref().map(|version| version.source) else { continue };

        if photos_with_new_picture.contains(&photo) && album.was_made_to_show(&photo, &image) {
            news.extend(
                noted(id, by, photo, REPLACED_FIELD, "", image.hash.hex()).map(|replaced| (*id, replaced)),
            );
        }
    }
    news
}
