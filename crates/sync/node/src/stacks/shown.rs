//! The version that a stack shows. Only the picture changes: stars, comments and the place stay with the top, and its name still
//! means the stack. So nothing seems lost after an edit.
//!
//! Choices that were made apart are rivals until they merge or somebody chooses. No quarrel may uncover a face, so the stack shows the
//! first rival that has the boxes of all. If there is none, it shows no picture. Nor does a restored photo whose edit with a box is still in
//! the trash.

use crate::ids::Hex;
use crdt::fact::Image;
use crdt::id::BlobHash;
use crdt::note::Field;
use crdt::{Album, ImageView};
use filters::edit::{Edit, has_hide};
use serde::{Deserialize, Serialize};

use super::{Part, StackPlace, Stacks};
use crate::run::Snapshot;

/// Stands for the picture of an undecided photo. No file has this hash, so a view that asks for it gets nothing.
const NO_PICTURE: BlobHash = BlobHash([0; 32]);
/// Most versions of versions that are followed to find the boxes of a rival.
pub(super) const GENERATIONS_MAX: usize = 64;

/// A version that is shown in the place of its top, as replies tell it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ShownVersion {
    pub hash: Hex<BlobHash>,
    pub name: String,
    pub turn: u16,
    /// In pixels, after the turn.
    pub width: u32,
    pub height: u32,
    /// What the edit does, such as `golden, cropped, 1 box`.
    #[serde(default)]
    pub summary: String,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_box: bool,
    /// Whether no picture in the album has all boxes. `hash` then names no file.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub undecided: bool,
}

impl Stacks {
    /// The top in whose place a file can be shown. A picture in the place of a film would keep that from playing.
    pub fn top_to_stand_for(&self, album: &Album, file: &BlobHash) -> Option<BlobHash> {
        let top = self.members[self.member(file).filter(|member| member.part == Part::Version)?.top].file;
        let is_picture = |file: &BlobHash| {
            let shape = album.images_of_blob(file).into_iter().next().and_then(|view| view.image.shape);
            shape.is_some_and(|shape| shape.media.starts_with("image/"))
        };
        (is_picture(&top) && is_picture(file)).then_some(top)
    }

    /// The version that members chose for a top, while it is in its stack. For an undecided photo it is one of the rivals.
    pub fn shown(&self, album: &Album, top: &BlobHash) -> Option<ImageView> {
        self.choose_among_rivals(album, top).map(|(version, _)| version)
    }

    /// [`Stacks::shown`], for a reply.
    pub fn shown_version(&self, album: &Album, top: &BlobHash) -> Option<ShownVersion> {
        let awaited = album.awaited_edits(top).into_iter().find(|edit| has_hide(&trace_back(album, edit).1));
        let without_picture = if awaited.is_some() { "edit in the trash" } else { "edits in conflict" };
        let (name, image, has_all_boxes) = match awaited {
            Some(edit) => (edit.name.clone(), edit, false),
            None => {
                let (view, has_all_boxes) = self.choose_among_rivals(album, top)?;
                (view.name, view.image, has_all_boxes)
            }
        };

        let (_, recipe) = trace_back(album, &image);
        let has_box = !has_all_boxes || has_hide(&recipe);
        let summary = match has_all_boxes {
            true => filters::edit::summary(&recipe),
            false => without_picture.to_owned(),
        };

        let (shape, turn) = (image.shape?, album.turn(&image.hash));
        let (width, height) = match turn {
            90 | 270 => (shape.height, shape.width),
            _ => (shape.width, shape.height),
        };
        let hash = if has_all_boxes { image.hash } else { NO_PICTURE };
        Some(ShownVersion {
            hash: hash.into(),
            name,
            turn,
            width,
            height,
            summary,
            has_box,
            undecided: !has_all_boxes,
        })
    }

    /// The version to show, and whether it has the boxes of all rivals.
    fn choose_among_rivals(&self, album: &Album, top: &BlobHash) -> Option<(ImageView, bool)> {
        let version_of = |value: Option<&str>| {
            let chosen = BlobHash::from_hex(value?)?;
            self.top_to_stand_for(album, &chosen).filter(|above| above == top)?;
            album.images_of_blob(&chosen).into_iter().next()
        };
        // `None` stands for the original.
        let mut rivals: Vec<Option<ImageView>> =
            album.unreplaced_values(top, Field::Top).into_iter().map(version_of).collect();
        if rivals.len() < 2 {
            return rivals.pop().flatten().map(|version| (version, true));
        }

        let edits: Option<Vec<Edit>> = rivals.iter().map(|rival| edit_of(album, rival.as_ref())).collect();

        match edits.and_then(|edits| Edit::first_with_all_boxes(&edits)) {
            Some(position) => rivals.swap_remove(position).map(|version| (version, true)),
            None => rivals.into_iter().flatten().next().map(|version| (version, false)),
        }
    }

    /// [`Stacks::place`], with what the stack shows.
    pub fn place_in(&self, album: &Album, file: &BlobHash) -> Option<StackPlace> {
        let place = self.place(file)?;
        Some(StackPlace { shows: self.shown_version(album, &self.top_above(file).unwrap_or(*file)), ..place })
    }
}

/// The position of the first album whose picture of a photo has the boxes of all. If none has, it is the first that has any.
pub fn best_covering<'a>(
    node: &Snapshot,
    albums: impl Iterator<Item = &'a Album>,
    photo: &BlobHash,
) -> Option<usize> {
    let (mut positions, mut edits) = (Vec::new(), Vec::new());
    for (position, album) in albums.enumerate().filter(|(_, album)| album.has_notes_in(Field::Top)) {
        let stacks = super::current(node, album);
        if stacks.shown_version(album, photo).is_some_and(|version| version.has_box) {
            positions.push(position);
            edits.push(edit_of(album, stacks.shown(album, photo).as_ref()));
        }
    }

    let edits: Option<Vec<Edit>> = edits.into_iter().collect();
    let best = edits.and_then(|edits| Edit::first_with_all_boxes(&edits)).unwrap_or(0);
    positions.get(best).copied()
}

/// `None` stands for the original.
fn edit_of(album: &Album, version: Option<&ImageView>) -> Option<Edit> {
    let (size, recipe) = version.map(|view| trace_back(album, &view.image)).unwrap_or_default();
    // Without a size, boxes are compared by their texts.
    Edit::read(size, &recipe).or_else(|| Edit::read((1, 1), &recipe))
}

/// The size of the file that a version goes back to, and all steps from there.
fn trace_back(album: &Album, version: &Image) -> ((u32, u32), String) {
    let mut image = version.clone();
    let mut recipes = Vec::new();

    while let Some(made_by) = image.version.take().filter(|_| recipes.len() < GENERATIONS_MAX) {
        recipes.push(made_by.recipe);
        let Some(source) = album.images_of_blob(&made_by.source).into_iter().next() else { break };
        image = source.image;
    }
    recipes.reverse();
    (image.shape.map(|shape| (shape.width, shape.height)).unwrap_or_default(), recipes.join("+"))
}
