//! The one rule by which new steps change an *edit*, which is the recipe that an album shows of a photo.
//!
//! An edit is one set of values on the original: its geometry, one look, and the sliders. So a new step replaces the earlier step of
//! its [kind](Role::kind), and takes a fixed place among the others. The gallery's editor gets the same [`Role`]s as a table.

use super::lengths::STYLE_SIDE;

/// The corrections, in the order in which they run. In it no step clips what a later one should bring back.
const ORDER: [&str; 12] = [
    "balance", "unfade", "enhance", "exposure", "highlights", "shadows", "curve", "warmth", "saturation",
    OTHER_KINDS, "sharpen", "vignette",
];
const OTHER_KINDS: &str = "*";

/// The filters that change the whole character of a photo. An edit has only one of them.
const LOOK_FILTERS: [&str; 13] = [
    "look", "grayscale", "sepia", "invert", "posterize", "threshold", "transfer", "style", "oil", "kuwahara",
    "cartoon", "pencil", "edges",
];
/// The filters that count the pixels which the steps before them leave. So their order matters, and they only add up.
const PLACED_FILTERS: [&str; 7] = ["crop", "unskew", "straighten", "rotate", "flip", "resize", "hide"];
/// People use these to make something unrecognisable, so no other filter replaces them.
pub(super) const CONCEALING_FILTERS: [&str; 5] = ["blur", "box", "pixelate", "backdrop", "background"];
/// The sliders that leave a picture as it is when they stand at 0.
const SLIDERS_FROM_ZERO: [&str; 11] = [
    "enhance", "exposure", "highlights", "shadows", "curve", "contrast", "lightness", "brightness", "warmth",
    "saturation", "vignette",
];

/// What a filter is in an edit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Role<'a> {
    /// Steps of the same kind replace each other.
    pub kind: &'a str,
    /// A step comes before those with a higher rank. `None` if it moves pixels or names a part of the picture.
    pub rank: Option<usize>,
}

impl<'a> Role<'a> {
    /// The role of a step, or of a filter's name. A filter of a later release is a kind of its own.
    pub fn of(step: &'a str) -> Self {
        let filter = filter_of(step);
        let kind = match filter {
            "contrast" => "curve",
            "brightness" => "lightness",
            _ if LOOK_FILTERS.contains(&filter) => "look",
            _ => filter,
        };

        let place_of = |wanted: &str| ORDER.iter().position(|other| *other == wanted);
        let rank = if is_placed(step) { None } else { place_of(kind).or(place_of(OTHER_KINDS)) };
        Role { kind, rank }
    }
}

/// Which earlier steps of an edit make way for new ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Replacing {
    /// None: the new steps are appended. Scripts rely on these pixels.
    Nothing,
    /// Those of the same kinds.
    SameKinds,
    /// Also the look and the sliders that the new steps lack, because the new steps are the whole edit of another photo.
    LookAndSliders,
}

impl Replacing {
    /// The steps of an edit after the new ones have been applied to it. It keeps all that the earlier steps crop or hide.
    /// A step that [changes nothing](changes_nothing) only removes the earlier one of its kind, so no step may be left.
    pub fn apply<'a>(self, earlier: &[&'a str], new: &[&'a str]) -> Vec<&'a str> {
        if self == Replacing::Nothing {
            return [earlier, new].concat();
        }

        let mut steps = earlier.to_vec();
        steps.retain(|step| !self.replaces(step, new));

        // New steps that count pixels were fitted to the photo as it is shown, so its size has to stay.
        let has_placed_step = new.iter().any(|step| is_placed(step));
        if has_style(earlier) && !has_style(&steps) && !has_style(new) && !has_placed_step {
            restore_full_size(&mut steps);
        }

        // The new steps keep their own order, so each search begins after the one before.
        let mut start = steps.iter().rposition(|step| is_placed(step)).map_or(0, |position| position + 1);
        for &step in new.iter().filter(|step| !changes_nothing(step)) {
            let rank = Role::of(step).rank;
            let comes_later = |other: &&str| rank.is_some() && Role::of(other).rank > rank;
            let position =
                steps[start..].iter().position(comes_later).map_or(steps.len(), |later| start + later);

            steps.insert(position, step);
            start = position + 1;
        }

        // A look that the photo has already is not moved behind a crop, which would only give another file.
        let is_unchanged = !has_placed_step && without_placed(&steps) == without_placed(earlier);
        if is_unchanged { earlier.to_vec() } else { steps }
    }

    fn replaces(self, earlier: &str, new: &[&str]) -> bool {
        // A new background covers the earlier one anyway, and the album has to know that this part was cut out.
        if is_placed(earlier) || filter_of(earlier) == "background" {
            return false;
        }

        let kind = Role::of(earlier).kind;
        let has_successor = new.iter().any(|step| Role::of(step).kind == kind);
        has_successor
            || (self == Replacing::LookAndSliders && !CONCEALING_FILTERS.contains(&filter_of(earlier)))
    }
}

/// Whether a step moves pixels or names a part of the picture, and so fits only one photo.
pub fn is_placed(step: &str) -> bool {
    PLACED_FILTERS.contains(&filter_of(step))
}

/// Whether a stored step is a look at 0 %, or a slider at its neutral value.
pub fn changes_nothing(step: &str) -> bool {
    match step.split_once(':') {
        Some(("look", values)) => values.ends_with(",0"),
        Some((filter, "0")) => SLIDERS_FROM_ZERO.contains(&filter),
        _ => false,
    }
}

pub(super) fn filter_of(step: &str) -> &str {
    step.split(':').next().unwrap_or(step)
}

fn without_placed<'a>(steps: &[&'a str]) -> Vec<&'a str> {
    steps.iter().copied().filter(|step| !is_placed(step)).collect()
}

fn has_style(steps: &[&str]) -> bool {
    steps.iter().any(|step| step.trim_start_matches("backdrop:").starts_with("style:"))
}

/// Removes the step that made the photo small for a style, unless a later step counts its pixels or cuts something out.
fn restore_full_size(steps: &mut Vec<&str>) {
    let last_placed = steps.iter().rposition(|step| is_placed(step) || filter_of(step) == "background");

    if let Some(position) = last_placed
        && steps[position] == format!("resize:{STYLE_SIDE}")
    {
        steps.remove(position);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check_all(replacing: Replacing, rows: &[(&str, &str, &str)]) {
        for (earlier, new, expected) in rows {
            let earlier_steps: Vec<&str> = earlier.split_terminator('+').collect();
            let new_steps: Vec<&str> = new.split('+').collect();

            assert_eq!(
                replacing.apply(&earlier_steps, &new_steps).join("+"),
                *expected,
                "{earlier}, then {new}"
            );
        }
    }

    #[test]
    fn a_step_replaces_the_earlier_one_of_its_kind() {
        let rows = [
            ("look:classic", "look:vivid", "look:vivid"),
            ("sepia+oil:4+vignette:30", "look:soft,50", "look:soft,50+vignette:30"),
            ("look:vivid", "exposure:1+sharpen:1", "exposure:1+look:vivid+sharpen:1"),
            ("contrast:15+warmth:30", "curve:-10", "curve:-10+warmth:30"),
            ("", "vignette:30+sepia+oil:4", "vignette:30+sepia+oil:4"),
            ("look:vivid+crop:1,1,5,5", "look:vivid", "look:vivid+crop:1,1,5,5"),
            ("resize:1500+style:ink", "look:soft", "look:soft"),
            ("resize:1500+style:ink", "style:wave", "resize:1500+style:wave"),
        ];
        check_all(Replacing::SameKinds, &rows);
        check_all(Replacing::Nothing, &[("sepia", "sepia", "sepia+sepia")]);
    }

    #[test]
    fn a_step_that_changes_nothing_takes_the_earlier_one_off() {
        let rows = [
            ("crop:1,1,5,5+look:vivid", "look:classic,0", "crop:1,1,5,5"),
            ("sepia+hide:1,1,2,2+warmth:20", "look:soft,0+warmth:0", "hide:1,1,2,2"),
            ("resize:1500+style:ink", "look:soft,0", ""),
            ("exposure:1", "look:soft,0", "exposure:1"),
            ("look:vivid", "look:soft,10", "look:soft,10"),
        ];
        check_all(Replacing::SameKinds, &rows);
        check_all(Replacing::Nothing, &[("warmth:20", "warmth:0", "warmth:20+warmth:0")]);
    }

    #[test]
    fn each_slider_at_zero_leaves_all_pixels_as_they_are() {
        use crate::{Channels, Raster, Recipe, Samples};

        let samples = (0..16 * 16 * 3_u32).map(|index| (index * 7 % 200) as u8).collect();
        let picture = Raster::new(16, 16, Channels::Rgb, Samples::U8(samples)).unwrap();

        for filter in SLIDERS_FROM_ZERO {
            let recipe: Recipe = format!("{filter}:0").parse().unwrap();
            let result = recipe.apply(&picture, &mut |_| std::ops::ControlFlow::Continue(())).unwrap();

            assert!(changes_nothing(&recipe.to_string()), "{recipe}");
            assert_eq!(result.pixel_hash(), picture.pixel_hash(), "{recipe}");
        }
    }

    #[test]
    fn what_is_cropped_or_hidden_stays_at_its_place() {
        let rows = [
            ("sepia+hide:1,1,2,2+crop:1,1,5,5", "look:soft", "hide:1,1,2,2+crop:1,1,5,5+look:soft"),
            ("crop:1,1,5,5+vignette:9", "crop:0,0,2,2+vignette:5", "crop:1,1,5,5+crop:0,0,2,2+vignette:5"),
            ("resize:1500+style:ink+hide:1,1,2,2", "look:soft", "resize:1500+hide:1,1,2,2+look:soft"),
            ("resize:1500+style:ink", "look:soft+hide:1,1,2,2", "resize:1500+look:soft+hide:1,1,2,2"),
            ("pixelate:64+background:white", "look:soft", "pixelate:64+background:white+look:soft"),
            ("background:white", "background:blue", "background:white+background:blue"),
        ];
        check_all(Replacing::SameKinds, &rows);
        check_all(Replacing::LookAndSliders, &rows);
    }

    #[test]
    fn the_edit_of_another_photo_replaces_the_sliders_too() {
        let rows = [
            ("look:golden", "look:golden+vignette:50", "look:golden+vignette:50"),
            ("exposure:1+crop:1,1,5,5+look:golden", "warmth:20", "crop:1,1,5,5+warmth:20"),
        ];
        check_all(Replacing::LookAndSliders, &rows);
    }
}
