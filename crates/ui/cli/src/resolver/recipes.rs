//! Explains a line whose recipe is wrong. The recipe begins at the first word that names no image, so the failure can name the step
//! that is wrong, whichever word came last.

use filters::RecipeError;
use filters::vocabulary::{self, Lengths};

use super::advice::with_correction;
use super::grammar::{Grammar, Slot, Thing};
use super::knowledge::Knowledge;
use super::line::Line;
use super::readings::Reader;
use commands_core::arguments::offered_line::{flag_with_value, offered_line};
use commands_core::arguments::recipe_words::{failure_of, first_filter, has_likely_correction};
use commands_core::arguments::spaced_names::{NAME_WORDS_MAX, file_extension};
use commands_core::prelude::*;
use commands_core::selection::image_choice::looks_like_pattern;
use commands_core::selection::select::SELECTING_FLAGS;
use editing_commands::editing::generated_background::BackgroundWish;
use status_commands::meanings::NamedKind;

/// `None` if the command takes no recipe, or if the fault seems to lie elsewhere.
pub(super) fn explain_wrong_recipe(
    line: &Line,
    grammar: &Grammar,
    knowledge: &Knowledge,
    failure: &Failure,
) -> Option<Failure> {
    let (Slot::One(Thing::Recipe), slots_before) = grammar.slots.split_last()? else { return None };

    let reader = Reader::new(line, knowledge);
    let read_until = |end: usize| {
        let reading = reader.best_readings(slots_before, &line.arguments[..end]).into_iter().next()?;
        reading.is_certain().then_some((end, reading))
    };
    let (start, reading) = (0..=line.arguments.len()).rev().take(NAME_WORDS_MAX + 1).find_map(read_until)?;

    let words = line.words_at(&line.arguments[start..]);
    let first_word = *words.first()?;
    let misread = vocabulary::read(&words).err()?;

    if vocabulary::is_wish_for_original(&words) {
        return offer_originals(line, &reading.values(), failure);
    }

    // Only a job service knows its algorithms.
    if line.has_flag("lab") && first_filter(first_word).is_none() {
        return None;
    }

    // The command has explained where the text for a generated background ends.
    if line.has_flag("lab") && words.iter().any(|word| BackgroundWish::parse(word).is_some()) {
        return None;
    }

    if let Some(offer) = with_name_of_version(line, &reading.values(), &words, knowledge) {
        let explained = Failure::new(failure.code, "the name of the new version needs --as", "");
        return Some(with_correction(&explained, "type", offer));
    }

    // Such a word may just as well be the mistyped name of another image, if the command has found a recipe after it.
    if let RecipeError::UnknownFilter { name, .. } = &misread.error {
        let looks_like_image = file_extension(name).is_some() || looks_like_pattern(name);
        let is_first_of_several = words.len() > 1 && first_word.contains(name.as_str());
        let is_missing_image =
            failure.code == Code::NotFound && (!has_likely_correction(&misread) || failure.suggests_name());

        if looks_like_image || (is_first_of_several && is_missing_image) {
            return None;
        }
    }

    let mut explained = Failure { code: failure.code, ..failure_of(&misread) };
    if let Some(recipe) = misread.meant_recipe.as_ref().filter(|_| has_likely_correction(&misread)) {
        let mut arguments = reading.values();
        arguments.push(recipe.as_str());
        let introduction = format!("{} Then type", explained.hint);
        explained = with_correction(&explained, &introduction, line.offer(&arguments, &[]));
    }
    Some(explained)
}

/// For `/filter a.jpg none`. `None` if a pattern or a flag chooses the images, since `/setTop` would take their versions too.
fn offer_originals(line: &Line, images: &[&str], failure: &Failure) -> Option<Failure> {
    let has_selection = SELECTING_FLAGS.iter().any(|flag| line.has_flag(flag));
    if line.name != "filter"
        || images.is_empty()
        || has_selection
        || images.iter().any(|name| looks_like_pattern(name))
    {
        return None;
    }

    let album = line.flag_value("album").map(|album| flag_with_value("album", album));
    let offer = offered_line("\0/setTop", images, album.as_slice());
    let explained = Failure::new(failure.code, "that is not a filter", "");
    Some(with_correction(&explained, "to show the original again, type", offer))
}

/// The line to offer for `/filter a.jpg sepia out.jpg`. `words` are those after the images.
fn with_name_of_version(
    line: &Line,
    images: &[&str],
    words: &[&str],
    knowledge: &Knowledge,
) -> Option<String> {
    let [image] = images else { return None };
    let (name, recipe_words) = words.split_last()?;

    let is_new_name = file_extension(name).is_some()
        && check::image_name(name).is_ok()
        && knowledge.meaning(name, NamedKind::Image).is_none();
    if !is_new_name || line.name != "filter" || line.has_flag("as") {
        return None;
    }

    let recipe = vocabulary::read(recipe_words).ok()?.text(Lengths::LeftOut);
    Some(line.offer(&[*image, recipe.as_str()], &[flag_with_value("as", name)]))
}
