//! The *edit* that an album shows of a photo, as one value. Typed steps, `like:`, the editor, a vote, a merge and an undo all change
//! an [`Edit`], and it writes its recipe in one order:
//!
//! | part | how it changes |
//! |---|---|
//! | the boxes, in the pixels of the original | They add up. One that is drawn on a cropped or turned picture is converted (`boxes.rs`). |
//! | the *moves*: steps that move pixels | They add up, in their order. |
//! | the *settings*: the sliders and the look | A step replaces those of its kind. `roles.rs` has the kinds, and their order. |
//! | the *rest* | It stays as it was written. |
//!
//! The rest begins with a step that cannot take its usual place: an unknown one, one that does not fit the picture, a box on another
//! photo that serves as the background, or an enlargement that would weaken a blur. All later boxes and moves follow it.

mod boxes;
mod merge;
mod pieces;
mod roles;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::fmt;

pub use self::merge::Merged;
pub use self::pieces::steps_as_typed;
use self::pieces::{Kind, Piece, Setting, pieces_of};
use self::roles::{CONCEALING_FILTERS, OWN_KINDS, changes_nothing};
pub use self::roles::{
    Role, filter_of, has_cut, has_filter, has_hide, is_only_look, is_placed, rotates, steps_of, summary,
};
use crate::filter::hide::Hide;
use crate::vocabulary::STYLE_SIDE;
use crate::{Channels, Crop, Fit, Recipe, RecipeError, Shape, Step};

/// Makes a photo small enough for the strokes of a style. As the last move of an edit with a style, it comes and goes with that.
const STYLE_SIZE: Step = Step::Resize(Fit { width: STYLE_SIDE, height: STYLE_SIDE });

/// Which settings of an edit make way for new steps.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Replacing {
    /// None, as for `a bit brighter`.
    Nothing,
    /// Those of the same kinds.
    SameKinds,
    /// All but the photo's own exposure and warmth, and what makes it unrecognisable. The new steps are [another's look](Edit::look).
    LookAndSliders,
}

/// What is done to one original. As text it is its recipe, which is empty for an unedited photo.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Edit {
    original: Shape,
    /// By the texts of their steps.
    boxes: BTreeMap<String, Crop>,
    /// Each fits what the one before it leaves.
    moves: Vec<Step>,
    /// No list is empty.
    settings: BTreeMap<Kind, Vec<Setting>>,
    rest: Vec<String>,
}

/// The steps of a recipe in the order in which an edit of an original with this size runs them. A recipe with a step at 0 stays as
/// it is, since that step may have to take an earlier one off.
pub fn in_order(size: (u32, u32), recipe: &str) -> String {
    let edit = Edit::read(size, recipe).filter(|_| !steps_of(recipe).any(changes_nothing));
    edit.map_or_else(|| recipe.to_owned(), |edit| edit.to_string())
}

impl Edit {
    /// The edit that a stored recipe, in any order, makes of an original with this size. `None` if no filter takes that size.
    pub fn read((width, height): (u32, u32), recipe: &str) -> Option<Edit> {
        let original = Shape { width, height, channels: Channels::Rgb };
        original.check().ok()?;

        let mut edit = Edit {
            original,
            boxes: BTreeMap::new(),
            moves: Vec::new(),
            settings: BTreeMap::new(),
            rest: Vec::new(),
        };
        for piece in pieces_of(recipe) {
            edit.add(piece);
        }
        Some(edit)
    }

    /// The edit after these steps, which count the pixels of its result. It keeps all that is cropped or hidden. A look or a slider
    /// at 0 only removes the earlier one.
    pub fn changed(mut self, steps: &Recipe, replacing: Replacing) -> Edit {
        let pieces = pieces_of(&steps.to_string());
        let was_small = self.has_style_size();
        let first_open_move = self.moves.len() - usize::from(was_small);

        let is_set_anew =
            |kind: &Kind| pieces.iter().any(|piece| matches!(piece, Piece::Setting(new, _) if new == kind));
        self.settings.retain(|kind, _| match replacing {
            Replacing::Nothing => true,
            Replacing::SameKinds => !is_set_anew(kind),
            Replacing::LookAndSliders => !is_set_anew(kind) && (is_concealing(kind) || is_own(kind)),
        });
        for piece in pieces {
            self.add(piece);
        }

        if was_small || self.has_style() {
            self.put_style_size_last(first_open_move);
        }
        self
    }

    /// Whether these steps may have been the last change. A command for many photos then skips this one, so it can be given again.
    pub fn has_had(&self, steps: &Recipe, replacing: Replacing) -> bool {
        let mut before = self.clone();
        let was_small = before.take_style_size();

        for piece in pieces_of(&steps.to_string()).into_iter().rev() {
            match piece {
                Piece::Placed(step) if step.is_geometry() && before.moves.last() == Some(&step) => {
                    before.moves.pop();
                }
                Piece::Setting(kind, setting) => {
                    before
                        .settings
                        .get_mut(&kind)
                        .and_then(|of_kind| of_kind.pop_if(|last| *last == setting));
                }
                _ => {}
            }
        }
        before.settings.retain(|_, of_kind| !of_kind.is_empty());

        let mut again = before.changed(steps, replacing);
        if was_small {
            again.add_style_size();
        }
        again == *self
    }

    /// The same edit with the boxes of another one too.
    pub fn with_boxes_of(mut self, other: &Edit) -> Edit {
        self.boxes.extend(other.boxes.clone());
        self
    }

    /// Its boxes, and then these steps of the same original in their own order. That is the recipe of a separate version.
    ///
    /// # Errors
    /// There are too many boxes.
    pub fn boxes_before(&self, steps: &Recipe) -> Result<Recipe, RecipeError> {
        let texts: Vec<String> = self.boxes.keys().cloned().chain([steps.to_string()]).collect();
        steps.with_other_steps(&texts.join("+"))
    }

    /// The recipe that makes its picture. `None` if it leaves the original as it is.
    ///
    /// # Errors
    /// It has an unknown step, or too many.
    pub fn recipe(&self) -> Result<Option<Recipe>, RecipeError> {
        let text = self.to_string();
        if text.is_empty() { Ok(None) } else { text.parse().map(Some) }
    }

    /// The open recipe for which `like:` stands: all that fits another photo. It is empty if there is nothing. `None` if the edit has
    /// an unknown step.
    pub fn look(&self, may_shrink: bool) -> Option<String> {
        if self.rest.iter().any(|step| Step::parse(step).is_err()) {
            return None;
        }

        let size = (may_shrink && self.has_style_size()).then(|| "resize:auto".to_owned());
        let settings =
            self.settings.iter().filter(|(kind, _)| !is_own(kind)).flat_map(|(_, of_kind)| of_kind);
        let steps: Vec<String> =
            size.into_iter().chain(settings.map(|setting| setting.step.to_string())).collect();
        Some(steps.join("+"))
    }

    /// Whether it covers all that the boxes of another edit of the same original cover.
    pub fn has_boxes_of(&self, other: &Edit) -> bool {
        let is_covered = |area: &Crop| {
            self.original == other.original && self.boxes.values().any(|own| boxes::contains(own, area))
        };
        let has_late_box = other.rest.iter().any(|step| has_hide(step));

        other.boxes.values().all(is_covered) && (!has_late_box || self.has_rest_of(other))
    }

    /// Whether it leaves out all that another edit of the same original does, by the same crops.
    pub fn has_cuts_of(&self, other: &Edit) -> bool {
        let is_cut = |step: &Step| has_cut(&step.to_string());
        let cutting_moves = other.moves.iter().rposition(is_cut).map_or(0, |last| last + 1);
        let has_background =
            |edit: &Edit| edit.setting_steps().any(|step| matches!(step, Step::Background(_)));

        self.has_boxes_of(other)
            && self.moves.starts_with(&other.moves[..cutting_moves])
            && (has_background(self) || !has_background(other))
            && (other.rest.is_empty() || self.has_rest_of(other))
    }

    /// Which of some rival edits members see: the first that has the boxes of all. `None` if each would uncover something.
    pub fn first_with_all_boxes(rivals: &[Edit]) -> Option<usize> {
        rivals.iter().position(|edit| rivals.iter().all(|rival| edit.has_boxes_of(rival)))
    }

    fn has_rest_of(&self, other: &Edit) -> bool {
        self.moves == other.moves && self.rest.starts_with(&other.rest)
    }

    fn add(&mut self, piece: Piece) {
        match piece {
            Piece::Setting(_, setting) if changes_nothing(&setting.step.to_string()) => {}
            Piece::Setting(kind, setting) => self.settings.entry(kind).or_default().push(setting),
            Piece::Unknown(text) => self.rest.push(text),
            Piece::Placed(step) if !self.has_place_for(&step) => self.rest.push(step.to_string()),
            Piece::Placed(Step::Hide(Hide(area))) => {
                let area = self.in_original(area);
                self.boxes.insert(Step::Hide(Hide(area)).to_string(), area);
            }
            Piece::Placed(step) => self.moves.push(step),
        }
    }

    /// Whether a new box or move can run before the settings.
    fn has_place_for(&self, step: &Step) -> bool {
        let source = self.shape();
        let Some(result) = step.shape(source).ok().filter(|_| self.rest.is_empty()) else { return false };

        let is_other_photo =
            |step: &Step| matches!(step, Step::Background(background) if background.picture_id().is_some());
        match step {
            Step::Hide(_) => !self.setting_steps().any(is_other_photo),
            Step::Resize(_) => result.width <= source.width || !self.conceals(),
            _ => true,
        }
    }

    /// A box of the original that covers all that this box of the result shows.
    fn in_original(&self, area: Crop) -> Crop {
        let shapes = self.shapes();
        let moves = self.moves.iter().zip(shapes.windows(2)).rev();
        moves.fold(area, |area, (step, sizes)| boxes::box_before(step, sizes[0], sizes[1], area))
    }

    /// That of the original, and that after each move.
    fn shapes(&self) -> Vec<Shape> {
        let mut shapes = vec![self.original];
        for (position, step) in self.moves.iter().enumerate() {
            shapes.push(step.shape(shapes[position]).unwrap_or(shapes[position]));
        }
        shapes
    }

    fn shape(&self) -> Shape {
        self.shapes()[self.moves.len()]
    }

    fn setting_steps(&self) -> impl Iterator<Item = &Step> {
        self.settings.values().flatten().map(|setting| &setting.step)
    }

    fn conceals(&self) -> bool {
        self.settings.keys().any(is_concealing)
    }

    fn has_style(&self) -> bool {
        self.setting_steps()
            .any(|step| step.to_string().trim_start_matches("backdrop:").starts_with("style:"))
    }

    /// The rest and a blur count the pixels that the moves leave. In a larger picture they would hide less.
    fn may_change_size(&self) -> bool {
        let has_blur =
            self.setting_steps().any(|step| matches!(step, Step::Blur(_) | Step::Box(_) | Step::Pixelate(_)));
        self.rest.is_empty() && !has_blur
    }

    fn has_style_size(&self) -> bool {
        self.moves.last() == Some(&STYLE_SIZE) && self.has_style() && self.may_change_size()
    }

    /// Returns whether it was there.
    fn take_style_size(&mut self) -> bool {
        self.has_style_size() && self.moves.pop().is_some()
    }

    fn add_style_size(&mut self) {
        let Shape { width, height, .. } = self.shape();
        if self.has_style() && width.max(height) > STYLE_SIDE {
            self.moves.push(STYLE_SIZE);
        }
    }

    /// Lets the moves that came after [`STYLE_SIZE`] run before it, on the large picture. The moves before `first_open` stay.
    fn put_style_size_last(&mut self, first_open: usize) {
        let is_resize = |step: &Step| matches!(step, Step::Resize(_));
        let Some(position) = self.moves.iter().rposition(is_resize) else { return };
        if position < first_open || self.moves[position] != STYLE_SIZE || !self.may_change_size() {
            return;
        }

        let mut large = Edit { moves: self.moves[..position].to_vec(), ..self.clone() };
        for (step, small) in self.moves.iter().zip(self.shapes()).skip(position + 1) {
            let scaled = match step {
                Step::Crop(area) => Some(Step::Crop(boxes::scaled(*area, small, large.shape()))),
                Step::Unskew(unskew) => unskew.scaled(small, large.shape()).map(Step::Unskew),
                _ => Some(*step),
            };
            let Some(scaled) = scaled.filter(|step| step.shape(large.shape()).is_ok()) else { return };
            large.moves.push(scaled);
        }
        large.add_style_size();
        *self = large;
    }
}

fn is_concealing((_, name): &Kind) -> bool {
    CONCEALING_FILTERS.contains(&name.as_str())
}

fn is_own((_, name): &Kind) -> bool {
    OWN_KINDS.contains(&name.as_str())
}

impl fmt::Display for Edit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut steps: Vec<String> = self.boxes.keys().cloned().collect();
        steps.extend(self.moves.iter().map(Step::to_string));
        steps.extend(self.settings.values().flatten().map(Setting::to_string));
        steps.extend_from_slice(&self.rest);
        f.write_str(&steps.join("+"))
    }
}
