//! What each filter is in an edit, and the questions that are asked of stored recipes. Steps are told by their names, so that all this
//! also works for a recipe with a filter of a later release. The gallery's editor gets the same [`Role`]s as a table.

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
/// The filters that take a part of the picture away for good.
const CUTTING_FILTERS: [&str; 5] = ["crop", "unskew", "straighten", "hide", "background"];
/// These correct the light in which one photo was taken, so they belong to no look.
pub(super) const OWN_KINDS: [&str; 2] = ["exposure", "warmth"];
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
    /// A step comes before those with a higher rank, and within a rank the kinds run from A to Z.
    /// `None` if it moves pixels or names a part of the picture.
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

/// Whether a step moves pixels or names a part of the picture, and so fits only one photo.
pub fn is_placed(step: &str) -> bool {
    PLACED_FILTERS.contains(&filter_of(step))
}

/// Whether a stored recipe, or one step of it, has a *cut*: a step that takes something away for good.
pub fn has_cut(recipe: &str) -> bool {
    steps_of(recipe).any(|step| CUTTING_FILTERS.contains(&filter_of(step)))
}

/// Whether a stored recipe, or one step of it, covers a part of the picture.
pub fn has_hide(recipe: &str) -> bool {
    has_filter(recipe, "hide")
}

/// Whether a stored recipe gives a photo a look, and does nothing else.
pub fn is_only_look(recipe: &str) -> bool {
    !recipe.is_empty() && steps_of(recipe).all(|step| Role::of(step).kind == "look")
}

/// Whether a stored recipe has the filter or the look of this name. So `sepia` finds `look:sepia,50` too.
pub fn has_filter(recipe: &str, name: &str) -> bool {
    steps_of(recipe)
        .any(|step| filter_of(step) == name || (filter_of(step) == "look" && choice_of(step) == name))
}

/// The first parameter of a step, or nothing.
fn choice_of(step: &str) -> &str {
    step.split([':', ',']).nth(1).unwrap_or_default()
}

/// Whether a stored recipe leaves the picture turned by a right angle. Two rotations that cancel are none.
pub fn rotates(recipe: &str) -> bool {
    let degrees_of = |step: &str| match step {
        "rotate:90" => 90_u64,
        "rotate:180" => 180,
        "rotate:270" => 270,
        _ => 0,
    };
    !steps_of(recipe).map(degrees_of).sum::<u64>().is_multiple_of(360)
}

/// What an edit does, in a few words: `golden, cropped, 1 box`. The sliders are mentioned only if it has no look.
pub fn summary(recipe: &str) -> String {
    let has = |filters: &[&str]| steps_of(recipe).any(|step| filters.contains(&filter_of(step)));
    let mut words: Vec<String> = Vec::new();

    for step in steps_of(recipe).filter(|step| Role::of(step).kind == "look") {
        // A style that was taken from a picture has a long code in the place of a name.
        let (filter, choice) = (filter_of(step), choice_of(step));
        let is_named = crate::step::choices(filter).iter().any(|known| known.name == choice);
        words.push(if is_named { choice } else { filter }.to_owned());
    }

    let is_slider = |step: &str| !is_placed(step) && !CONCEALING_FILTERS.contains(&filter_of(step));
    let changes = [
        (words.is_empty() && steps_of(recipe).any(is_slider), "adjusted"),
        (has(&["blur", "box", "pixelate"]), "blurred"),
        (has(&["backdrop", "background"]), "other background"),
        (has(&["crop", "unskew"]), "cropped"),
        (has(&["straighten"]), "straightened"),
        (rotates(recipe), "turned"),
        (has(&["flip"]), "mirrored"),
        (has(&["resize"]) && !has(&["style"]), "resized"),
    ];
    words.extend(changes.into_iter().filter(|(is_made, _)| *is_made).map(|(_, word)| word.to_owned()));

    match steps_of(recipe).filter(|step| has_hide(step)).count() {
        0 if words.is_empty() => words.push("edited".to_owned()),
        0 => {}
        1 => words.push("1 box".to_owned()),
        count => words.push(format!("{count} boxes")),
    }
    words.join(", ")
}

/// The steps of a stored recipe, known or not.
pub fn steps_of(recipe: &str) -> impl Iterator<Item = &str> + Clone {
    recipe.split_terminator('+')
}

/// The name of a step's filter.
pub fn filter_of(step: &str) -> &str {
    step.split(':').next().unwrap_or(step)
}

/// Whether a stored step is a look at 0 %, or a slider at its neutral value.
pub(super) fn changes_nothing(step: &str) -> bool {
    match step.split_once(':') {
        Some(("look", values)) => values.ends_with(",0"),
        Some((filter, "0")) => SLIDERS_FROM_ZERO.contains(&filter),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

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
    fn a_summary_names_the_look_and_the_cuts() {
        for (recipe, expected) in [
            ("hide:1,1,2,2+crop:1,1,5,5+curve:15+look:golden,70+vignette:30", "golden, cropped, 1 box"),
            ("resize:1500+style:ink", "ink"),
            ("hide:1,1,2,2+hide:3,3,2,2+warmth:20", "adjusted, 2 boxes"),
            ("rotate:90+backdrop:blur:8+rotate:270+oil:4", "oil, other background"),
            ("rotate:3", "edited"),
        ] {
            assert_eq!(summary(recipe), expected);
        }
    }
}
