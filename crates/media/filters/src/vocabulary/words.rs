//! What each word or phrase of a typed recipe means.
//!
//! Phrases are compared by their letters alone, in American spelling. So `Black-and-White`, `grey scale` and `equalise` need no rows.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use super::labels::{CHOICE_LABELS, FILTER_LABELS, LOOKS, Look};
use crate::step::{self, CATALOG};

/// Longest word for which a similar one is suggested, in bytes.
const SUGGESTED_BYTES_MAX: usize = 30;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Meaning {
    /// It begins a step.
    Name(Name),
    /// A word that `background` takes.
    Color(&'static str),
    /// A value, as it could be typed with digits.
    Value(&'static str),
    Qualifier(Qualifier),
    /// It stands between two steps.
    Join,
    /// It only makes the recipe a sentence.
    Filler,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Name {
    Filter(&'static str),
    /// A filter with a direction, such as `darker`. The direction is [`Qualifier::Up`] or [`Qualifier::Down`].
    ///
    /// `resize` has two more, for words after which a percentage is the new size and not the difference: [`Qualifier::Less`] for
    /// `shrink`, and [`Qualifier::Times`] for `scale`, which goes either way.
    Directed(&'static str, Qualifier),
    Style(&'static str),
    Look(&'static Look),
}

/// A word that says how a filter is applied.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Qualifier {
    More,
    Less,
    Weak,
    Strong,
    /// Like `More` and `Less`, but these follow their filter: `contrast up`.
    Up,
    Down,
    Left,
    Right,
    Horizontal,
    Vertical,
    UpsideDown,
    Behind,
    Percent,
    /// The number is a factor: `2x`.
    Times,
    Width,
    Height,
    /// The two numbers are a width and a height: `800x600`.
    Size,
    /// The two numbers are proportions: `16:9`.
    Ratio,
}

/// Other names of filters. The editor's labels are in `labels.rs`.
const SYNONYMS: &[(&str, &str)] = &[
    (
        "enhance",
        "improve, fix, auto enhance, auto fix, auto correct, enhanced, enhancement, optimize, dehaze",
    ),
    (
        "balance",
        "wb, awb, auto white balance, fix white balance, color balance, fix colors, color correction",
    ),
    ("enhance", "fix lighting, fix exposure, auto exposure, auto brightness, auto tone"),
    ("auto", "auto color, auto colors, auto adjust, automatic"),
    ("exposure", "expose"),
    ("unfade", "restore, restore colors"),
    ("straighten", "level horizon, horizon, tilt, deskew"),
    ("unskew", "keystone"),
    ("hide", "redact, censor, cover"),
    ("saturation", "sat, vibrance, color, colors"),
    ("warmth", "temperature, color temperature"),
    ("shadows", "shadow"),
    ("highlights", "highlight"),
    ("equalize", "equalization, histogram equalization, equalize histogram"),
    ("autolevels", "auto level, auto contrast, normalize, stretch contrast"),
    ("clahe", "clarity, hdr"),
    ("vignette", "vignetting, dark corners, darken corners, darken edges"),
    ("sharpen", "sharp, sharper, sharpness, sharpening, unsharp, unsharp mask, crisp, crisper"),
    (
        "blur",
        "blurry, blurred, blurrier, gaussian, gaussian blur, soften, softer, smooth, soft focus, defocus",
    ),
    ("median", "despeckle"),
    ("sepia", "sepia tone, sepia toned, vintage, retro, antique, old photo"),
    (
        "grayscale",
        "bw, bnw, b and w, black white, mono, monochrome, noir, no color, remove color, remove colors",
    ),
    ("invert", "inverted, inverse, negate, invert colors"),
    ("cartoon", "cartoonize, cartoonify, comic, comic book, toon"),
    ("pencil", "sketch, pencil sketch, drawing, pencil drawing, line drawing"),
    ("oil", "oil painting, painting, paint, oilify"),
    ("edges", "edge, edge detect, edge detection, detect edges, find edges, outline, outlines, sobel"),
    ("pixelate", "pixelated, pixellate, pixelize, pixel art, blocky"),
    ("posterize", "posterized"),
    ("threshold", "binarize"),
    ("transfer", "colors of, colors from, colors like, color transfer, match colors"),
    ("flip", "flipped, mirrored, mirror image, flop, reflect"),
    ("rotate", "rotated, rotation, rot"),
    ("crop", "cropped, trim, cut"),
    ("resize", "size, fit, thumbnail"),
    ("background", "bg, replace background, change background"),
    ("like", "like, same as"),
];

/// Words for more and for less of a filter.
const DIRECTED: &[(&str, &str, &str)] = &[
    ("exposure", "brighter, brighten, bright, lighter, lighten", ""),
    // Less exposure would turn white into gray.
    ("brightness", "", "darker, darken, dark, dim, dimmer"),
    ("contrast", "contrasty, punchy", "flat, flatter, soft contrast, softer contrast"),
    (
        "saturation",
        "saturate, saturated, colorful, vibrant, pop",
        "desaturate, desaturated, muted, pale, paler, faded, fade",
    ),
    ("warmth", "warm, warmer", "cool, cooler, cold, colder"),
    ("shadows", "recover shadows, open shadows", ""),
    ("highlights", "", "recover highlights"),
    ("median", "denoise, noise reduction, reduce noise, remove noise, less noise", ""),
    ("backdrop", "bokeh, portrait mode", ""),
    ("resize", "bigger, larger, enlarge, upscale, scale up", "smaller"),
];

const OTHER_WORDS: &[(Meaning, &str)] = &[
    (Meaning::Name(Name::Directed("resize", Qualifier::Times)), "scale, rescale"),
    (Meaning::Name(Name::Directed("resize", Qualifier::Less)), "shrink, downscale, downsize, scale down"),
    (Meaning::Name(Name::Style("starry")), "starry night, van gogh"),
    (Meaning::Name(Name::Style("glass")), "stained glass"),
    (Meaning::Name(Name::Style("watercolor")), "watercolor painting, aquarelle"),
    (Meaning::Color("none"), "transparent, no, remove, removal, removed, without"),
    (Meaning::Value("1:1"), "square"),
    (Meaning::Value("16:9"), "widescreen"),
    (Meaning::Value("50%"), "half, half size, half turn"),
    (Meaning::Value("25%"), "quarter, quarter size, quarter turn"),
    (Meaning::Value("200%"), "double, twice, double size"),
    (Meaning::Qualifier(Qualifier::More), "more, increase, boost, raise, lift, high, higher, plus, turn up"),
    (Meaning::Qualifier(Qualifier::Less), "less, decrease, reduce, low, lower, minus, turn down, tone down"),
    (
        Meaning::Qualifier(Qualifier::Weak),
        "slight, slightly, light, lightly, gentle, gently, subtle, mild, weak",
    ),
    (Meaning::Qualifier(Qualifier::Weak), "bit, little, touch"),
    (
        Meaning::Qualifier(Qualifier::Strong),
        "strong, stronger, strongly, heavy, heavily, very, much, lot, lots",
    ),
    (Meaning::Qualifier(Qualifier::Up), "up"),
    (Meaning::Qualifier(Qualifier::Down), "down"),
    (Meaning::Qualifier(Qualifier::Left), "left, ccw, counterclockwise, anticlockwise"),
    (Meaning::Qualifier(Qualifier::Right), "right, cw, clockwise"),
    (Meaning::Qualifier(Qualifier::Horizontal), "h, horizontal, horizontally"),
    (Meaning::Qualifier(Qualifier::Vertical), "v, vertical, vertically, top to bottom, top bottom, up down"),
    (Meaning::Qualifier(Qualifier::UpsideDown), "upside down"),
    (Meaning::Qualifier(Qualifier::Behind), "behind, behind people, only behind people"),
    (Meaning::Qualifier(Qualifier::Percent), "percent"),
    (Meaning::Qualifier(Qualifier::Width), "width, wide"),
    (Meaning::Qualifier(Qualifier::Height), "height, tall"),
    (Meaning::Join, "and, then, with, also, followed by, |"),
    (Meaning::Filler, "a, an, it, make, add, apply, convert, set, please, some, to, into, by, of, in, at"),
    (
        Meaning::Filler,
        "photo, picture, image, filter, effect, look, amount, radius, strength, ratio, aspect, max",
    ),
    (Meaning::Filler, "my, as, for, on, use, give, just, center, centre, centered, centred, middle"),
    (Meaning::Filler, "sigma, angle, tone, tones, toned, tint"),
    (Meaning::Filler, "px, pixel, pixels, deg, degree, degrees, ev, stop, stops"),
];

/// Every phrase with its meaning. The names of the filters come first, so they win where two rows have the same letters.
static PHRASES: LazyLock<Vec<(&'static str, Meaning)>> = LazyLock::new(|| {
    let mut phrases = Vec::new();
    let mut add = |list: &'static str, meaning: Meaning| {
        phrases.extend(list.split(", ").filter(|phrase| !phrase.is_empty()).map(|phrase| (phrase, meaning)));
    };

    // In `a soft look`, that word names no second step.
    for filter in CATALOG.iter().filter(|filter| filter.name != "look") {
        add(filter.name, Meaning::Name(Name::Filter(filter.name)));
    }
    for style in step::choices("style") {
        add(style.name, Meaning::Name(Name::Style(style.name)));
    }
    for color in step::choices("background") {
        add(color.name, Meaning::Color(color.name));
    }

    // A gentle step has the label of the one that it replaces, and `gentle.rs` chooses between the two.
    let is_free = |label: &str| !CATALOG.iter().any(|filter| filter.name.eq_ignore_ascii_case(label));
    for look in LOOKS.iter().filter(|look| is_free(look.label)) {
        add(look.label, Meaning::Name(Name::Look(look)));
    }
    for &(filter, label) in FILTER_LABELS.iter().filter(|(_, label)| is_free(label)) {
        add(label.split('|').next().unwrap_or(label), Meaning::Name(Name::Filter(filter)));
    }
    for &(choice, label) in CHOICE_LABELS {
        let is_style = step::choices("style").iter().any(|style| style.name == choice);
        add(label, if is_style { Meaning::Name(Name::Style(choice)) } else { Meaning::Color(choice) });
    }

    for &(filter, list) in SYNONYMS {
        add(list, Meaning::Name(Name::Filter(filter)));
    }
    for &(filter, more, less) in DIRECTED {
        add(more, Meaning::Name(Name::Directed(filter, Qualifier::Up)));
        add(less, Meaning::Name(Name::Directed(filter, Qualifier::Down)));
    }
    for &(meaning, list) in OTHER_WORDS {
        add(list, meaning);
    }
    phrases
});

static BY_LETTERS: LazyLock<BTreeMap<String, Meaning>> = LazyLock::new(|| {
    let mut meanings = BTreeMap::new();
    for (phrase, meaning) in PHRASES.iter() {
        meanings.entry(letters_of(phrase)).or_insert(*meaning);
    }
    meanings
});

fn letters_of(phrase: &str) -> String {
    let letters: String = phrase.chars().filter(|c| !" -_/".contains(*c)).collect();
    let letters = letters.to_ascii_lowercase();
    letters.replace("colour", "color").replace("grey", "gray").replace("ise", "ize").replace("isat", "izat")
}

pub(super) fn meaning_of(phrase: &str) -> Option<Meaning> {
    match phrase {
        "%" => Some(Meaning::Qualifier(Qualifier::Percent)),
        "-" => Some(Meaning::Qualifier(Qualifier::Less)),
        "°" => Some(Meaning::Filler),
        _ => BY_LETTERS.get(&letters_of(phrase)).copied(),
    }
}

/// The known phrase that a word is probably a typing error for.
pub(super) fn nearest_phrase(word: &str) -> Option<&'static str> {
    if word.len() > SUGGESTED_BYTES_MAX {
        return None;
    }

    let word = word.to_ascii_lowercase();
    let is_candidate = |(phrase, meaning): &&(&str, Meaning)| phrase.len() > 3 && *meaning != Meaning::Filler;
    let others = PHRASES.iter().filter(is_candidate).map(|(phrase, _)| *phrase);

    step::nearest(&word, CATALOG.iter().map(|filter| filter.name)).or_else(|| step::nearest(&word, others))
}

#[cfg(test)]
mod tests {
    use std::ops::ControlFlow;

    use super::*;
    use crate::vocabulary::{Lengths, read};
    use crate::{Channels, Raster, Recipe, Samples};

    /// These are chosen for an effect that gives up shades, stretch the picture to black and white, or are a standard formula.
    const CLIPPING_ON_PURPOSE: [&str; 11] = [
        "gamma", "threshold", "posterize", "pencil", "edges", "cartoon", "levels", "autolevels", "auto",
        "equalize", "unfade",
    ];

    #[test]
    fn no_look_or_word_clips_a_gray_ramp() {
        let ramp = Raster::new(256, 1, Channels::Gray, Samples::U8((0..=255).collect())).unwrap();
        let mut tried_count = 0;

        for (phrase, _) in PHRASES.iter() {
            for typed in [
                (*phrase).to_owned(),
                format!("more {phrase}"),
                format!("less {phrase}"),
                format!("{phrase} 20%"),
            ] {
                let Ok(wording) = read(&[&typed]) else { continue };
                let Ok(recipe) = wording.text(Lengths::Growing).parse::<Recipe>() else { continue };

                let text = recipe.to_string();
                let filter = text.split(':').next().unwrap();
                let is_about_tones = recipe.shows_small() || filter == "enhance";
                if !is_about_tones || CLIPPING_ON_PURPOSE.contains(&filter) {
                    continue;
                }

                let result = recipe.apply(&ramp, &mut |_| ControlFlow::Continue(())).unwrap();
                let Samples::U8(samples) = &result.samples else { panic!("the depth has changed") };
                let is_pure =
                    |pixel: &&[u8]| [0, 255].iter().any(|end| pixel.iter().all(|sample| sample == end));
                let pure_count = samples.chunks(result.channels.count()).filter(is_pure).count();

                // The ramp has one black and one white pixel, and 1 % of it is two more.
                assert!(
                    pure_count <= 4,
                    "{typed} is {text}, which leaves {pure_count} pixels black or white"
                );
                tried_count += 1;
            }
        }
        assert!(tried_count > 200, "only {tried_count} recipes were tried");
    }

    #[test]
    fn no_phrase_has_two_meanings() {
        for (phrase, meaning) in PHRASES.iter() {
            assert_eq!(meaning_of(phrase), Some(*meaning), "{phrase}");
        }
    }
}
