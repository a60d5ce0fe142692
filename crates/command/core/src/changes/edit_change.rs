//! Recognises a command that has only changed the edits of photos. To the album that is versions which come and go, and notes which
//! choose them. To people no photo was added or removed.

use crdt::note::Field;
use serde::Serialize;

use super::effects::{Effect, ImageNames};
use super::notes::Notes;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum EditKind {
    Edited,
    /// The photos show their originals again, and their edits had only a look.
    LookOff,
    /// The same for any other edits.
    EditOff,
    /// An undo has taken the edits back.
    TakenBack,
}

pub struct EditChange<'a> {
    pub kind: EditKind,
    /// The choices of the pictures. They name the photos.
    pub choices: &'a Notes,
    /// What the new edits do, if all do the same.
    summary: Option<String>,
}

impl<'a> EditChange<'a> {
    pub fn of(effects: &'a [Effect]) -> Option<Self> {
        let are_versions = |names: &ImageNames| names.images.iter().all(|image| image.version_of.is_some());
        let (mut pictures, mut removed, mut chosen, mut taken_back) = (None, None, None, None);
        for effect in effects {
            match effect {
                Effect::Added(names) | Effect::Restored(names) if are_versions(names) => {
                    pictures = Some(names)
                }
                Effect::Removed(names) if are_versions(names) => removed = Some(names),
                Effect::Noted(notes) if notes.field == Field::Top => chosen = Some(notes),
                Effect::Unnoted(notes) if notes.field == Field::Top => taken_back = Some(notes),
                // An edit is turned like its photo.
                Effect::Noted(notes) | Effect::Unnoted(notes) if notes.field == Field::Turn => {}
                _ => return None,
            }
        }

        let change = |kind, choices| Some(EditChange { kind, choices, summary: None });
        match (pictures, removed, chosen, taken_back) {
            (Some(pictures), _, Some(choices), _) => Some(EditChange {
                kind: EditKind::Edited,
                choices,
                summary: common_summary(pictures, choices),
            }),
            // The undo of a command that has taken edits off.
            (Some(_), None, None, Some(choices)) => change(EditKind::Edited, choices),
            (_, Some(_), _, Some(choices)) => change(EditKind::TakenBack, choices),
            (None, Some(removed), Some(choices), None)
                if choices.notes.iter().all(|note| note.value.is_none()) =>
            {
                let mut recipes =
                    removed.images.iter().map(|image| image.recipe.as_deref().unwrap_or_default());
                let kind = if recipes.all(filters::edit::is_only_look) {
                    EditKind::LookOff
                } else {
                    EditKind::EditOff
                };
                change(kind, choices)
            }
            (None, Some(_), Some(choices), None) => change(EditKind::Edited, choices),
            _ => None,
        }
    }

    /// `edited a.jpg: golden, cropped`, `took the look off 4 photos`. `verb` stands for `edited`.
    pub(super) fn text(&self, verb: &str) -> String {
        let photos = self.choices.photos_text();
        match (self.kind, &self.summary) {
            (EditKind::Edited, Some(summary)) => format!("{verb} {photos}: {summary}"),
            (EditKind::Edited, None) => format!("{verb} {photos}"),
            (EditKind::LookOff, _) => format!("took the look off {photos}"),
            (EditKind::EditOff, _) => format!("took the edit off {photos}"),
            (EditKind::TakenBack, _) => format!("took back the edit of {photos}"),
        }
    }
}

fn common_summary(pictures: &ImageNames, choices: &Notes) -> Option<String> {
    // A picture from another program has no steps that could be summed up.
    let recipes = pictures.images.iter().filter_map(|image| image.recipe.as_deref());
    let known = recipes.filter(|recipe| recipe.parse::<filters::Recipe>().is_ok());

    let summaries: Vec<String> = known.map(filters::edit::summary).collect();
    let first = summaries.first()?;
    let alike_count = summaries.iter().filter(|other| *other == first).count();
    (alike_count as u64 == choices.count).then(|| first.clone())
}
