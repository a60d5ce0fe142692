//! Merges an edit that mirrors or turns a photo with a crop that somebody has made meanwhile.
//!
//! To [`Edit::merge`] all steps that move pixels are one value, so the two clash, and the mirrored picture would take the crop away.
//! But whoever mirrors means the picture as a whole. So the mirroring is taken out of the edit, and done after the merge.

use crdt::fact::Shape;
use filters::edit::{Edit, Merged, Replacing, filter_of, has_hide, steps_of};

use super::places::Places;

/// Every other way to lay a picture down.
const MIRRORINGS: [&str; 7] =
    ["flip:h", "flip:v", "rotate:90", "rotate:180", "rotate:270", "flip:h+rotate:90", "flip:v+rotate:90"];
const MIRRORING_FILTERS: [&str; 2] = ["flip", "rotate"];
const FRAMING_FILTERS: [&str; 5] = ["flip", "rotate", "straighten", "crop", "unskew"];

/// As [`Edit::merge`], for edits of an original with this shape.
pub(super) fn merge(original: &Shape, base: &Edit, new: &Edit, shown: &Edit) -> Merged {
    let merged = Edit::merge(base, new, shown);

    // If both sides have mirrored, one would take back what the other has done.
    let is_shown_upright = steps_with(shown, &MIRRORING_FILTERS) == steps_with(base, &MIRRORING_FILTERS);
    if !merged.has_clash || !is_shown_upright {
        return merged;
    }
    mirrored_last(original, base, new, shown).unwrap_or(merged)
}

/// `None` unless `new` shows the same part of the photo as `base` does, mirrored or turned.
fn mirrored_last(original: &Shape, base: &Edit, new: &Edit, shown: &Edit) -> Option<Merged> {
    let places_of = |recipe: &str| Places::of(original, &Vec::from_iter(steps_of(recipe).map(str::to_owned)));
    let recipe = new.to_string();
    let wanted = places_of(&recipe)?;

    // The editor mirrors before it crops, so the crop of `base` has other numbers in `new`.
    let others = steps_of(&recipe).filter(|step| !FRAMING_FILTERS.contains(&filter_of(step)));
    let (boxes, look): (Vec<String>, Vec<String>) =
        others.map(str::to_owned).partition(|step| has_hide(step));
    let unmirrored = [boxes, steps_with(base, &FRAMING_FILTERS), look].concat().join("+");

    let gives_new = |mirroring: &&str| {
        let places = places_of(format!("{unmirrored}+{mirroring}").trim_start_matches('+'));
        places.is_some_and(|places| places.has_corners_of(&wanted) && places.keeps_boxes_of(&wanted))
    };
    let mirroring = MIRRORINGS.into_iter().find(gives_new)?;

    let unmirrored = Edit::read((original.width, original.height), &unmirrored)?;
    let Merged { edit, has_clash } = Edit::merge(base, &unmirrored, shown);
    Some(Merged { edit: edit.changed(&mirroring.parse().ok()?, Replacing::Nothing), has_clash })
}

fn steps_with(edit: &Edit, filters: &[&str]) -> Vec<String> {
    let recipe = edit.to_string();
    steps_of(&recipe).filter(|step| filters.contains(&filter_of(step))).map(str::to_owned).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mirroring_keeps_the_crop_that_came_meanwhile() {
        let original = Shape { media: "image/png".to_owned(), width: 100, height: 60 };
        let edit = |recipe| Edit::read((100, 60), recipe).unwrap();

        // The last column is `None` for a clash.
        for (base, new, shown, expected) in [
            ("", "flip:h", "crop:0,0,30,30", Some("crop:0,0,30,30+flip:h")),
            ("", "rotate:90+invert", "crop:0,0,30,30", Some("crop:0,0,30,30+rotate:90+invert")),
            ("", "hide:1,1,5,5+flip:v", "straighten:3", Some("hide:1,1,5,5+straighten:3+flip:v")),
            ("crop:0,0,40,40", "flip:h+crop:60,0,40,40", "crop:5,5,20,20", Some("crop:5,5,20,20+flip:h")),
            ("crop:0,0,40,40", "flip:h+crop:0,0,40,40", "crop:5,5,20,20", None),
            ("", "flip:h", "flip:h+crop:0,0,30,30", None),
            ("", "flip:h+look:vivid", "crop:0,0,30,30+look:golden", None),
        ] {
            let merged = merge(&original, &edit(base), &edit(new), &edit(shown));
            let found = (!merged.has_clash).then(|| merged.edit.to_string());
            assert_eq!(found.as_deref(), expected, "{new} and {shown}");
        }
    }
}
