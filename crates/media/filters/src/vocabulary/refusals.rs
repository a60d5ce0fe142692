//! Refuses words that were understood, but whose step would give another picture than they ask for. Each refusal names words that
//! work.

use super::Misread;
use super::amounts;
use super::parts::{Head, Part};
use super::tokens::Token;
use super::words::{Name, Qualifier};
use crate::decimal;
use crate::error::RecipeError;

/// Whoever types `crop 10%` wants to cut that much off. From this percentage on, it may be what is to stay.
const KEPT_PERCENT_MIN: u32 = 25;
/// From here on, a look's number is a percentage even without the sign.
const BARE_PERCENT_MIN: u32 = 11;

/// The filters and styles that a photo may have too much of, each with the words that lessen it.
const OPPOSITES: [(&str, &str); 5] = [
    ("blur", "sharpen"),
    ("sharpen", "blur"),
    ("grayscale", "more saturation"),
    ("haze", "dehaze"),
    ("Vivid", "less saturation"),
];

/// Synonyms that count on another scale in other programs. Each row has the largest number that can be meant on the filter's own.
const OTHER_SCALES: [(&str, u32); 4] = [
    ("clarity, hdr", 0),
    ("sharpness, sharpening", 3),
    ("denoise, noise reduction, reduce noise, remove noise, less noise", 5),
    ("soften, softer, smooth", 10),
];

/// The functions of CSS that take a factor, so that 100% changes nothing. Each has the filter that takes the change instead.
const CSS_FACTORS: [(&str, &str); 3] =
    [("brightness(", "brightness"), ("contrast(", "contrast"), ("saturate(", "saturation")];
/// In brackets, a number up to this is a factor even without a percent sign.
const CSS_FACTOR_MAX: f32 = 3.0;

/// What people type to get a photo back as it was.
const WISHES_FOR_ORIGINAL: [&str; 5] = ["original", "none", "off", "no filter", "no look"];
/// Before the bare name of a filter, these are no step of their own: `auto rotate` asks to set a photo upright.
const VERBS: [&str; 5] = ["auto", "automatic", "fix", "improve", "restore"];
/// After one of these, `edges` means a part of the photo and not the filter that draws outlines.
const FILTERS_APPLIED_TO_EDGES: [&str; 6] = ["sharpen", "blur", "enhance", "exposure", "brightness", "crop"];

type Checked = Result<(), Box<Misread>>;

/// `filter` is the one that the part names, if that is no style and no look.
pub(super) fn check(part: &Part, filter: Option<&'static str>) -> Checked {
    check_direction(part, filter)?;
    check_strength(part, filter)?;

    match filter {
        // Read as pixels, these percentages would put a box beside the face that it is meant to hide.
        Some(filter @ ("hide" | "crop" | "unskew"))
            if part.numbers.len() >= 4 && part.has(Qualifier::Percent) =>
        {
            let advice = "count pixels from the upper left corner; \0/info NAME shows how many the photo has"
                .to_owned();
            Err(refusal(filter, "position", "in pixels", &format!("{}%", part.numbers[0]), advice))
        }
        Some("crop") => check_crop(part),
        Some("brightness") => check_brightness(part),
        Some(filter) => check_scale(part, filter),
        None => Ok(()),
    }
}

/// Fails for `contrast(80%)`, which is less contrast in CSS, and would be much more here.
pub(super) fn check_css_factors(typed_words: &[&str]) -> Checked {
    let text = typed_words.join(" ").to_ascii_lowercase();

    for (function, filter) in CSS_FACTORS {
        let Some((_, rest)) = text.split_once(function) else { continue };
        let value = rest.split(')').next().unwrap_or(rest).trim();

        let percent = match value.strip_suffix('%') {
            _ if value.starts_with(['+', '-']) => None,
            Some(percent) => percent.parse::<f32>().ok(),
            None => value
                .parse::<f32>()
                .ok()
                .filter(|factor| *factor <= CSS_FACTOR_MAX)
                .map(|factor| factor * 100.0),
        };
        if let Some(percent) = percent {
            let advice = format!("give the change, as in {filter} {:+.0}", (percent - 100.0).min(100.0));
            return Err(refusal(filter, "factor", "read as in CSS", value, advice));
        }
    }
    Ok(())
}

/// Fails for `too dark` and `not so bright`. They describe the photo, and correcting them as typing errors would give bad advice.
pub(super) fn check_complaints(tokens: &[Token]) -> Checked {
    let is_complaint = |word: &str| ["too", "not"].iter().any(|other| other.eq_ignore_ascii_case(word));

    match tokens.first() {
        Some(Token::Word(word)) if is_complaint(word) => {
            let advice = "say what should change, as in brighter, darker or less saturation".to_owned();
            Err(refusal("recipe", "the word", "a change", word, advice))
        }
        _ => Ok(()),
    }
}

/// Whether the words ask for the photo as it was, as `none` does.
pub fn is_wish_for_original(typed_words: &[&str]) -> bool {
    let text = typed_words.join(" ");
    WISHES_FOR_ORIGINAL.iter().any(|wish| wish.eq_ignore_ascii_case(text.trim()))
}

/// Fails for `no filter`, which is no step.
pub(super) fn check_wish_for_original(typed_words: &[&str]) -> Checked {
    if !is_wish_for_original(typed_words) {
        return Ok(());
    }

    let advice =
        "\0/setTop NAME shows the original again; the recipe classic 0% with --show takes only the look off";
    Err(refusal("recipe", "the wish", "a filter", &typed_words.join(" "), advice.to_owned()))
}

/// Fails for `auto rotate` and `sharpen edges`. As two steps they would lay the photo on its side, or leave only its outlines.
pub(super) fn check_objects(parts: &[Part]) -> Checked {
    let bare_filter = |part: &Part| match part.head {
        Some(Head::Name(Name::Filter(filter) | Name::Directed(filter, _))) if part.has_no_values() => {
            Some(filter)
        }
        _ => None,
    };

    for (first, second) in parts.iter().zip(parts.iter().skip(1)) {
        let Some((first_filter, second_filter)) = bare_filter(first).zip(bare_filter(second)) else {
            continue;
        };

        let is_verb = VERBS.iter().any(|verb| verb.eq_ignore_ascii_case(&first.name));
        let is_about_edges = second_filter == "edges" && FILTERS_APPLIED_TO_EDGES.contains(&first_filter);
        if !second.is_separated && (is_verb || is_about_edges) {
            let advice = format!("if you mean two steps, type {} + {}", first.name, second.name);
            return Err(refusal(first_filter, "the object", "one that it takes", &second.name, advice));
        }
    }
    Ok(())
}

/// Fails for `darken the background`. As a step of its own, `background` would make it white.
pub(super) fn check_background(parts: &[Part]) -> Checked {
    for (first, second) in parts.iter().zip(parts.iter().skip(1)) {
        let effect = match (first.is_only("background"), second.is_only("background")) {
            _ if second.is_separated => continue,
            (true, false) => second,
            (false, true) => first,
            _ => continue,
        };

        let advice = format!(
            "for only the background, type {} behind; for another one, background white",
            effect.name
        );
        return Err(refusal("background", "the effect", "a colour or a photo", &effect.name, advice));
    }
    Ok(())
}

/// The error reads `FILTER: PARAMETER "FOUND" is not WANTED`.
fn refusal(
    filter: &'static str,
    parameter: &'static str,
    wanted: &'static str,
    found: &str,
    advice: String,
) -> Box<Misread> {
    let error = RecipeError::NotANumber { filter, parameter, wanted, found: found.to_owned() };
    Box::new(Misread { advice: Some(advice), ..Misread::from(error) })
}

/// What errors call the part's filter, style or look.
fn name_of(part: &Part) -> &'static str {
    match part.head {
        Some(Head::Name(Name::Filter(name) | Name::Directed(name, _) | Name::Style(name))) => name,
        Some(Head::Name(Name::Look(look))) => look.label,
        Some(Head::Step(_)) | None => "this step",
    }
}

/// Fails for `reduce blur` and `less vivid`, since even a weak effect would do the opposite of what they say.
fn check_direction(part: &Part, filter: Option<&'static str>) -> Checked {
    let has_directions = |filter: &str| {
        amounts::goes_both_ways(filter)
            || matches!(filter, "rotate" | "straighten" | "flip" | "resize" | "crop")
    };
    if filter.is_some_and(has_directions) {
        return Ok(());
    }

    for (qualifier, word) in &part.qualifiers {
        // `low blur` asks for a weak blur, and in `blur - sepia` the dash only separates two steps.
        let is_harmless = word.eq_ignore_ascii_case("low") || word == "-";

        if matches!(qualifier, Qualifier::Less | Qualifier::Down) && !is_harmless {
            let name = name_of(part);
            let wanted = "possible, because this filter can only add its effect";
            let advice = if part.is_look() {
                format!("for a weaker look, type {} 50%; \0/undo takes an edit back", part.name)
            } else {
                "\0/undo takes an edit back".to_owned()
            };
            let mut misread = refusal(name, "direction", wanted, word, advice);

            misread.meant_word = OPPOSITES.iter().find(|(other, _)| *other == name).map(|(_, words)| *words);
            return Err(misread);
        }
    }
    Ok(())
}

/// Fails for `slightly invert` and `rotate a bit`, which would give the whole effect.
fn check_strength(part: &Part, filter: Option<&'static str>) -> Checked {
    if part.is_look() {
        return check_percentage(part);
    }
    let Some(word) = part.word_for_little() else { return Ok(()) };

    // A number says exactly what `slightly` means.
    if !part.numbers.is_empty() || filter.is_some_and(amounts::has_strengths) {
        return Ok(());
    }

    let advice = match name_of(part) {
        "rotate" | "straighten" => "give the degrees, as in straighten 2".to_owned(),
        "resize" => "give the size, as in resize 80%".to_owned(),
        _ => format!("leave out {word}"),
    };
    Err(refusal(name_of(part), "strength", "possible, because it has only one", word, advice))
}

/// Fails for `sepia 1`, which is the whole effect in CSS and would hardly show here.
fn check_percentage(part: &Part) -> Checked {
    let Some(number) = part.numbers.first() else { return Ok(()) };

    let smallest = if part.has(Qualifier::Percent) { 0 } else { BARE_PERCENT_MIN };
    if part.numbers.len() == 1 && number.parse().is_ok_and(|percent| (smallest..=100).contains(&percent)) {
        return Ok(());
    }

    let advice = format!("give up to 100%, as in {} 50%", part.name);
    Err(refusal(name_of(part), "strength", "a percentage", number, advice))
}

/// Fails for `clarity +20`, where 20 is a little in other programs and far too much here.
fn check_scale(part: &Part, filter: &'static str) -> Checked {
    let has_name = |list: &str| list.split(", ").any(|name| name.eq_ignore_ascii_case(&part.name));
    let Some(&(_, number_max)) = OTHER_SCALES.iter().find(|(names, _)| has_name(names)) else {
        return Ok(());
    };
    let Some(number) = part.numbers.first() else { return Ok(()) };

    // A percentage is a share of the usual strength.
    let is_share = part.has(Qualifier::Percent) && amounts::has_strengths(filter);
    let is_small = decimal::parse(number).is_ok_and(|thousandths| thousandths <= number_max * 1000);
    if is_share || is_small {
        return Ok(());
    }

    let advice = format!("type {} without a number; \0/filters -v shows the scale of {filter}", part.name);
    Err(refusal(filter, "value", "on the scale of this filter", number, advice))
}

/// Fails for `brightness 110%`, which is a little brighter in CSS and in ImageMagick, and would wash the photo out here.
fn check_brightness(part: &Part) -> Checked {
    let Some(number) = part.numbers.first().filter(|_| part.has(Qualifier::Percent)) else {
        return Ok(());
    };
    let Some(percent) = number.parse::<u32>().ok().filter(|percent| *percent > 100) else {
        return Ok(());
    };

    let advice = format!("give the change, as in brightness +{}", (percent - 100).min(100));
    Err(refusal("brightness", "change", "at most 100%", &format!("{number}%"), advice))
}

fn check_crop(part: &Part) -> Checked {
    match &part.numbers[..] {
        [share] if part.has(Qualifier::Percent) => {
            let Some(percent) = share.parse::<u32>().ok().filter(|percent| (1..100).contains(percent)) else {
                return Ok(());
            };

            let names_what_goes = ["trim", "cut"].iter().any(|name| name.eq_ignore_ascii_case(&part.name));
            if percent >= KEPT_PERCENT_MIN && !names_what_goes {
                return Ok(());
            }

            let advice =
                format!("crop {}% cuts {percent}% off, and crop:{percent}% keeps only that", 100 - percent);
            Err(refusal("crop", "share", "clearly what is to stay", &format!("{share}%"), advice))
        }

        // ImageMagick writes the size before the corner: `800x600+100+50`.
        [width, height, x, y] => {
            let is_size_first = |(qualifier, word): &(Qualifier, String)| {
                *qualifier == Qualifier::Size && !word.eq_ignore_ascii_case(&format!("{x}x{y}"))
            };
            if !part.qualifiers.iter().any(is_size_first) {
                return Ok(());
            }

            let advice = format!("the corner comes first: crop:{x},{y},{width},{height}");
            Err(refusal("crop", "size", "in its place", &format!("{width}x{height}"), advice))
        }
        _ => Ok(()),
    }
}
