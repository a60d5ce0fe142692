//! Writes the step that a part of a typed recipe stands for.

use super::parts::{Head, Part};
use super::tokens::NAMING_FILTERS;
use super::words::{Meaning, Name, Qualifier, meaning_of, nearest_phrase};
use super::{Lengths, Misread, amounts, gentle, lengths, refusals};
use crate::decimal;
use crate::error::RecipeError;
use crate::limits::LENGTH_MAX;
use crate::step::{CATALOG, Step};

/// Their examples fit no particular photo, so they have no default.
const WITHOUT_DEFAULT: [&str; 5] = ["crop", "hide", "straighten", "transfer", "unskew"];
/// In `crop 4x6` the numbers are proportions. Larger ones are pixels.
const RATIO_MAX: u32 = 32;
/// The usual sizes of prints, in inches and in centimetres. People say `4x6` for a wide print too.
const PRINT_SIZES: [&str; 12] =
    ["4x6", "5x7", "6x8", "8x10", "8x12", "11x14", "16x20", "9x13", "10x15", "13x18", "15x20", "20x30"];
/// In `scale 2` the number is a factor. From this many thousandths on, it counts pixels.
const FACTOR_LIMIT: u32 = 10_000;
/// The strength of `slightly vivid`, in percent.
const WEAK_LOOK: &str = "50";

/// One step.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct StepWording {
    /// Without the values that were left out, and without `backdrop:`.
    short_text: String,
    /// What people get in its place, if programs get a step that clips.
    gentle_text: Option<String>,
    is_behind: bool,
    /// Whether it is a style that was called by its name in the editor, and so gets the smaller photo that the editor gives it.
    pub wants_small_photo: bool,
}

impl StepWording {
    pub(super) fn text(&self, lengths: Lengths) -> String {
        let prefix = if self.is_behind { "backdrop:" } else { "" };
        let step = self.short_text.as_str();

        let step = match (lengths, &self.gentle_text) {
            // This text is read again, and with a colon it would then be taken for the stored step.
            (Lengths::LeftOut, Some(_)) => step.replace(':', "="),
            (Lengths::LeftOut, None) if self.wants_small_photo => {
                step.trim_start_matches("style:").to_owned()
            }
            (Lengths::LeftOut, None) => step.to_owned(),
            (Lengths::Fixed, _) | (Lengths::FixedInTypedLine, None) => with_default(step),
            (Lengths::Growing | Lengths::FixedInTypedLine, Some(gentle)) => with_default(gentle),
            (Lengths::Growing, None) => lengths::with_auto(step).unwrap_or_else(|| with_default(step)),
        };
        format!("{prefix}{step}")
    }
}

/// The filter's example, for a name that is no step by itself.
fn with_default(step: &str) -> String {
    match CATALOG.iter().find(|filter| filter.name == step) {
        Some(filter) if !WITHOUT_DEFAULT.contains(&step) && Step::parse(step).is_err() => {
            filter.example.to_owned()
        }
        _ => step.to_owned(),
    }
}

pub(super) fn write(part: Part) -> Result<StepWording, Box<Misread>> {
    let filter = match &part.head {
        Some(Head::Name(Name::Filter(filter) | Name::Directed(filter, _))) => Some(*filter),
        _ => None,
    };
    check_words(&part, filter)?;
    refusals::check(&part, filter)?;

    let short_text = match &part.head {
        Some(Head::Name(Name::Filter(filter))) => filter_step(filter, None, &part),
        Some(Head::Name(Name::Directed(filter, direction))) => filter_step(filter, Some(*direction), &part),
        Some(Head::Name(Name::Style(style))) => format!("style:{style}"),
        Some(Head::Name(Name::Look(look))) => look_step(look.recipe, &part),
        Some(Head::Step(step)) => step.clone(),
        None => return Err(Box::new(RecipeError::Empty.into())),
    };

    let (short_text, gentle_text) = match filter.and_then(|_| gentle::counterpart(&short_text)) {
        Some(gentle) if gentle::spells_step(&part, &short_text) => (short_text, Some(gentle)),
        Some(gentle) => (gentle, None),
        None => (short_text, None),
    };
    Ok(StepWording {
        short_text,
        gentle_text,
        is_behind: part.has(Qualifier::Behind),
        wants_small_photo: matches!(part.head, Some(Head::Name(Name::Style(_)))),
    })
}

/// Fails for a word that has no place in this step, since ignoring it could give another picture than was meant.
fn check_words(part: &Part, filter: Option<&'static str>) -> Result<(), Box<Misread>> {
    let takes_name = filter.is_some_and(|filter| NAMING_FILTERS.contains(&filter));
    if let Some(word) = part.words.first().filter(|_| !takes_name) {
        return Err(Box::new(unknown_word(word, part, filter)));
    }

    let is_misplaced = |qualifier: Qualifier| match qualifier {
        _ if part.head.is_none() => true,
        Qualifier::Left | Qualifier::Right => !matches!(filter, Some("rotate" | "straighten" | "flip")),
        Qualifier::Horizontal | Qualifier::Vertical => filter != Some("flip"),
        Qualifier::UpsideDown => !matches!(filter, Some("rotate" | "flip")),
        Qualifier::Size | Qualifier::Times => !matches!(filter, Some("resize" | "crop" | "pixelate")),
        Qualifier::Width | Qualifier::Height => filter != Some("resize"),
        Qualifier::Ratio => filter != Some("crop"),
        _ => false,
    };
    let qualifier =
        part.qualifiers.iter().find(|(qualifier, _)| is_misplaced(*qualifier)).map(|(_, word)| word);
    let takes_numbers = filter.is_some() || part.is_look();
    let Some(word) = qualifier.or(part.numbers.first().filter(|_| !takes_numbers)) else {
        return Ok(());
    };

    let error = match (filter, &part.head) {
        (Some(filter), _) => misplaced_value(filter, word),
        (None, Some(Head::Name(Name::Style(_)))) => misplaced_value("style", word),
        (None, _) => RecipeError::UnknownFilter { name: word.clone(), suggestion: None },
    };
    Err(Box::new(error.into()))
}

fn misplaced_value(filter: &'static str, word: &str) -> RecipeError {
    RecipeError::NotANumber {
        filter,
        parameter: "value",
        wanted: "one that it takes",
        found: word.to_owned(),
    }
}

/// An unknown word is a mistyped filter or a wrong value of the filter before it.
fn unknown_word(word: &str, part: &Part, filter: Option<&'static str>) -> Misread {
    let meant_word = nearest_phrase(word).filter(|_| meaning_of(word).is_none());
    let means_name = matches!(meant_word.and_then(meaning_of), Some(Meaning::Name(_)));

    let lacks_value = |filter: &&str| {
        part.numbers.is_empty()
            && CATALOG.iter().any(|info| info.name == *filter && !info.parameters.is_empty())
    };
    let error = match filter.filter(lacks_value) {
        Some(filter) if !means_name => {
            Step::parse(&format!("{filter}:{word}")).err().unwrap_or_else(|| misplaced_value(filter, word))
        }
        _ => RecipeError::UnknownFilter { name: word.to_owned(), suggestion: meant_word },
    };
    Misread { meant_word, ..Misread::from(error) }
}

/// `direction` is that of a name such as `darker`.
fn filter_step(filter: &str, direction: Option<Qualifier>, part: &Part) -> String {
    let values = match filter {
        _ if !part.words.is_empty() => part.words.join(" ").trim_start_matches('#').to_owned(),
        "backdrop" => return backdrop_step(part),
        "sepia" if strength_of_look(part).is_some() => return look_step("look:sepia", part),
        "grayscale" => return grayscale_step(part),
        "rotate" | "straighten" => angle(filter, part),
        "flip" => flip_direction(part),
        "crop" => crop_values(part),
        "resize" => resize_value(direction, part),
        _ => return step_with_amount(filter, direction, part),
    };
    step_text(filter, &values)
}

fn step_text(filter: &str, values: &str) -> String {
    if values.is_empty() { filter.to_owned() } else { format!("{filter}:{values}") }
}

/// In percent. `None` if the part asks for the whole look.
fn strength_of_look(part: &Part) -> Option<String> {
    if part.numbers.is_empty() {
        return part.word_for_little().map(|_| WEAK_LOOK.to_owned());
    }
    Some(part.numbers.join(","))
}

fn look_step(whole_look: &str, part: &Part) -> String {
    match strength_of_look(part) {
        Some(percent) => format!("{whole_look},{percent}"),
        None => whole_look.to_owned(),
    }
}

/// A part of `grayscale` takes that much of the colour away.
fn grayscale_step(part: &Part) -> String {
    match strength_of_look(part) {
        Some(percent) => format!("saturation:-{percent}"),
        None => "grayscale".to_owned(),
    }
}

/// `backdrop` without another filter blurs.
fn backdrop_step(part: &Part) -> String {
    match step_with_amount("blur", None, part) {
        step if step == "blur" => "backdrop".to_owned(),
        step => format!("backdrop:{step}"),
    }
}

fn angle(filter: &str, part: &Part) -> String {
    // `rotate minus 90` goes left too.
    let is_negative = part.has(Qualifier::Less) && !part.has(Qualifier::Right) && !part.numbers.is_empty();
    let is_left = part.has(Qualifier::Left) || is_negative;

    match &part.numbers[..] {
        // `quarter turn`
        [share] if part.has(Qualifier::Percent) => {
            let sign = if is_left { "-" } else { "" };
            match share.parse::<u16>() {
                Ok(percent) if filter == "rotate" => {
                    format!("{sign}{}", decimal::Thousandths(u32::from(percent) * 3600))
                }
                _ => format!("{share}%"),
            }
        }
        [degrees] if is_left => format!("-{}", degrees.trim_start_matches('-')),
        [] if filter == "rotate" && is_left => "270".to_owned(),
        [] if part.has(Qualifier::UpsideDown) => "180".to_owned(),
        numbers => numbers.join(","),
    }
}

fn flip_direction(part: &Part) -> String {
    let is_vertical = [Qualifier::Vertical, Qualifier::UpsideDown, Qualifier::Up, Qualifier::Down]
        .into_iter()
        .any(|qualifier| part.has(qualifier));

    match &part.numbers[..] {
        [] if is_vertical => "v".to_owned(),
        [] => "h".to_owned(),
        numbers => numbers.join(","),
    }
}

fn crop_values(part: &Part) -> String {
    let is_small = |number: &String| number.parse::<u32>().is_ok_and(|number| number <= RATIO_MAX);
    let is_print = |one: &str, other: &str| PRINT_SIZES.contains(&format!("{one}x{other}").as_str());

    match &part.numbers[..] {
        [one, other] if part.has(Qualifier::Size) && (is_print(one, other) || is_print(other, one)) => {
            format!("{one}by{other}")
        }
        [width, height] if part.has(Qualifier::Ratio) || part.numbers.iter().all(is_small) => {
            format!("{width}:{height}")
        }
        [width, height] => format!("{width}x{height}"),
        [share] if part.has(Qualifier::Percent) => format!("{share}%"),
        numbers => numbers.join(","),
    }
}

fn resize_value(direction: Option<Qualifier>, part: &Part) -> String {
    let [number] = &part.numbers[..] else {
        return match direction {
            Some(Qualifier::Up) if part.numbers.is_empty() => "200%".to_owned(),
            Some(Qualifier::Down | Qualifier::Less) if part.numbers.is_empty() => "50%".to_owned(),
            _ => part.numbers.join("x"),
        };
    };

    // `resize:2` is a stored recipe and counts pixels, but nobody who types `enlarge 2` wants two pixels.
    let is_small = decimal::parse(number).is_ok_and(|thousandths| thousandths < FACTOR_LIMIT);
    let is_factor =
        part.has(Qualifier::Times) || number.starts_with("0.") || (is_small && direction.is_some());
    let is_percent = part.has(Qualifier::Percent);

    match (decimal::parse(number), direction) {
        // `25% smaller` and `25% larger`
        (Ok(share @ ..100_000), Some(Qualifier::Down)) if is_percent => format!("{}%", 100 - share / 1000),
        (Ok(share @ ..=100_000), Some(Qualifier::Up)) if is_percent => format!("{}%", 100 + share / 1000),
        _ if is_percent => format!("{number}%"),
        (Ok(factor @ 1000..), Some(Qualifier::Down | Qualifier::Less)) if is_factor => {
            format!("{}%", 100_000 / factor)
        }
        (Ok(factor), _) if is_factor => format!("{}%", factor / 10),
        _ if part.has(Qualifier::Width) => format!("{number}x{LENGTH_MAX}"),
        _ if part.has(Qualifier::Height) => format!("{LENGTH_MAX}x{number}"),
        _ => number.clone(),
    }
}

/// For the filters that can be stronger or weaker.
fn step_with_amount(filter: &str, direction: Option<Qualifier>, part: &Part) -> String {
    // `less dark` is lighter, but in `cool down` the second word only repeats the direction of the first.
    let is_named_down = direction == Some(Qualifier::Down);
    let is_less = part.has(Qualifier::Less) || (part.has(Qualifier::Down) && !is_named_down);
    let goes_down = is_less != is_named_down;

    match &part.numbers[..] {
        [] => step_text(filter, amount_in_words(filter, direction, goes_down, part)),
        [number] => step_with_number(filter, direction, goes_down, number, part),
        [block, _] if part.has(Qualifier::Size) => step_text(filter, block),
        numbers => step_text(filter, &numbers.join(",")),
    }
}

/// Empty if the words say nothing about the amount.
fn amount_in_words(filter: &str, direction: Option<Qualifier>, goes_down: bool, part: &Part) -> &'static str {
    let is_more = part.has(Qualifier::More) || part.has(Qualifier::Up);
    let strength = match (part.has(Qualifier::Weak), part.has(Qualifier::Strong)) {
        (true, _) => 0,
        (false, false) => 1,
        (false, true) => 2,
    };

    let Some((more, less)) = amounts::of(filter) else { return "" };
    match less {
        Some(less) if goes_down => less[strength],
        Some(_) if is_more || direction.is_some() => more[strength],
        // A filter that goes only one way can only be made weaker or stronger.
        None if goes_down => more[0],
        None if is_more && strength == 1 => more[2],
        _ if strength == 1 && direction.is_none() => "",
        _ => more[strength],
    }
}

fn step_with_number(
    filter: &str,
    direction: Option<Qualifier>,
    goes_down: bool,
    number: &str,
    part: &Part,
) -> String {
    let is_percent = part.has(Qualifier::Percent);
    let thousandths = decimal::parse(number.trim_start_matches('-')).unwrap_or_default();

    // `darker 20%` counts levels, and `darker 1` counts stops.
    let filter = match filter {
        "brightness" | "exposure" if direction.is_some() && (is_percent || thousandths > 3000) => {
            "brightness"
        }
        "brightness" if direction.is_some() => "exposure",
        "exposure" if is_percent => "brightness",
        _ => filter,
    };
    let is_signed = filter != "gamma" && amounts::goes_both_ways(filter);

    let value = match filter {
        _ if is_signed && goes_down => format!("-{}", number.trim_start_matches('-')),
        _ if !is_percent || number.starts_with('-') => number.to_owned(),
        "threshold" => ((u64::from(thousandths) * 255 + 50_000) / 100_000).to_string(),
        "sharpen" => decimal::Thousandths(thousandths / 100).to_string(),
        _ if is_signed || matches!(filter, "vignette" | "enhance" | "autolevels") => number.to_owned(),
        _ => format!("{number}%"),
    };
    step_text(filter, &value)
}
