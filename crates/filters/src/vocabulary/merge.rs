//! Merges two edits that were made of one photo without knowing of each other.
//!
//! An edit is a set of values: its look, each slider, and the list of the steps that move pixels. Both edits are compared with their
//! *base*, the edit from which they began. A value that only one side has changed takes that change, and hidden areas are united.

use std::collections::{BTreeMap, BTreeSet};

use super::edit::{CONCEALING_FILTERS, Role, filter_of};
use crate::recipe::Recipe;

/// An edit as its values. The default is the unedited photo.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct EditValues {
    /// The steps that move pixels, in their order.
    moves: Vec<String>,
    hidden_areas: BTreeSet<HiddenArea>,
    /// The look and the sliders, by their ranks and kinds. That is the order in which they run.
    settings: BTreeMap<(usize, String), String>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct HiddenArea {
    /// The step counts the pixels that these leave, so after any others it would cover something else.
    moves_before: Vec<String>,
    step: String,
}

impl EditValues {
    /// `None` if a stored recipe is more than a set of values: if it has an unknown step or two steps of one kind, or a step whose
    /// effect depends on its place, as that of a style or of a blur does.
    pub fn of(recipe: &str) -> Option<EditValues> {
        let recipe: Recipe = recipe.parse().ok()?;
        let mut values = EditValues::default();

        for step in recipe.steps().iter().map(ToString::to_string) {
            let filter = filter_of(&step);
            if filter == "style" || CONCEALING_FILTERS.contains(&filter) {
                return None;
            }

            let role = Role::of(&step);
            if let Some(rank) = role.rank {
                let earlier = values.settings.insert((rank, role.kind.to_owned()), step.clone());
                if earlier.is_some() {
                    return None;
                }
            } else if filter == "hide" {
                values.hidden_areas.insert(HiddenArea { moves_before: values.moves.clone(), step });
            } else {
                values.moves.push(step);
            }
        }
        Some(values)
    }

    /// The edit that has the changes of both sides. `None` if they clash.
    pub fn merge(base: &EditValues, one: &EditValues, other: &EditValues) -> Option<EditValues> {
        let moves = changed_value(&base.moves, &one.moves, &other.moves)?.clone();

        let mut settings = BTreeMap::new();
        for kind in one.settings.keys().chain(other.settings.keys()) {
            let step =
                changed_value(base.settings.get(kind), one.settings.get(kind), other.settings.get(kind))?;
            settings.extend(step.map(|step| (kind.clone(), step.clone())));
        }

        // If one side has uncovered an area that the other still hides, only a person can decide.
        let is_disputed = |area| one.hidden_areas.contains(area) != other.hidden_areas.contains(area);
        if base.hidden_areas.iter().any(is_disputed) {
            return None;
        }

        let hidden_areas = &one.hidden_areas | &other.hidden_areas;
        let keeps_its_place = |area: &HiddenArea| moves.starts_with(&area.moves_before);
        if !hidden_areas.iter().all(keeps_its_place) {
            return None;
        }
        Some(EditValues { moves, hidden_areas, settings })
    }

    /// The recipe with these values. `None` if it would have no step, or be too long.
    pub fn recipe(&self) -> Option<Recipe> {
        let mut steps: Vec<&str> = Vec::new();

        for move_count in 0..=self.moves.len() {
            let areas = self.hidden_areas.iter().filter(|area| area.moves_before.len() == move_count);
            steps.extend(areas.map(|area| area.step.as_str()));
            steps.extend(self.moves.get(move_count).map(String::as_str));
        }
        steps.extend(self.settings.values().map(String::as_str));

        steps.join("+").parse().ok()
    }
}

/// The value of the side that has changed it. `None` if both have, and differently.
fn changed_value<T: PartialEq>(base: T, one: T, other: T) -> Option<T> {
    if one == base {
        Some(other)
    } else if other == base || other == one {
        Some(one)
    } else {
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn merged(base: &str, one: &str, other: &str) -> Option<String> {
        let values_of = |recipe: &str| {
            if recipe.is_empty() { Some(EditValues::default()) } else { EditValues::of(recipe) }
        };
        let values = EditValues::merge(&values_of(base)?, &values_of(one)?, &values_of(other)?)?;
        Some(values.recipe()?.to_string())
    }

    #[test]
    fn changes_of_different_values_are_all_kept() {
        for (base, one, other, expected) in [
            ("", "look:vivid", "crop:1,1,5,5", "crop:1,1,5,5+look:vivid"),
            ("", "crop:1,1,5,5", "hide:2,2,1,1", "hide:2,2,1,1+crop:1,1,5,5"),
            ("", "hide:3,3,1,1", "hide:2,2,1,1", "hide:2,2,1,1+hide:3,3,1,1"),
            ("", "vignette:30+sepia", "exposure:1", "exposure:1+sepia+vignette:30"),
            ("", "look:soft+warmth:10", "look:soft", "warmth:10+look:soft"),
            ("look:soft", "flip:h", "look:soft+curve:10", "flip:h+curve:10"),
            ("flip:h", "flip:h+hide:2,2,1,1", "flip:h+rotate:90", "flip:h+hide:2,2,1,1+rotate:90"),
            ("hide:2,2,1,1", "look:soft", "warmth:10", "warmth:10+look:soft"),
        ] {
            assert_eq!(merged(base, one, other).as_deref(), Some(expected));
            assert_eq!(merged(base, other, one).as_deref(), Some(expected));
        }
    }

    #[test]
    fn clashes_and_recipes_that_are_more_than_values_do_not_merge() {
        for (base, one, other) in [
            ("", "look:vivid", "sepia"),
            ("", "curve:10", "contrast:10"),
            ("", "crop:1,1,5,5", "crop:1,1,4,4"),
            ("look:soft", "look:vivid", "warmth:10"),
            ("hide:2,2,1,1", "look:soft", "hide:2,2,1,1+warmth:10"),
            ("flip:h", "flip:v", "flip:h+hide:2,2,1,1"),
            ("", "style:ink", "crop:1,1,5,5"),
            ("", "pixelate:64", "crop:1,1,5,5"),
            ("", "background:white", "warmth:10"),
            ("", "hologram", "warmth:10"),
            ("", "exposure:1+exposure:0.3", "warmth:10"),
        ] {
            assert_eq!(merged(base, one, other), None, "{one} with {other}");
            assert_eq!(merged(base, other, one), None, "{other} with {one}");
        }
    }
}
