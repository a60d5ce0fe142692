//! Finds out what somebody meant by a line that was refused.
//!
//! Every line is first carried out as it was typed, so a line in which each word names something means just that, and costs nothing
//! here. If the line is refused and nothing was done, the door gives it to [`RefusedLine::resolve`]. That looks up what the words
//! name, alone and with their neighbours, and comes to the first of these results that applies:
//!
//! | typed | result |
//! |---|---|
//! | `/info gone.jpg` | the failure says who removed the image, and offers `/restore` |
//! | `/rateImage my photo.jpg 4` | the words `rateImage`, `my photo.jpg` and `4`, which the door then carries out |
//! | `/removeImage my photo.jpg` | the line with quotes is offered, because the command deletes or the words have two readings |
//! | `/rateImage 4 a.jpg`, `/tag a.jpg best` | the words in the right order, which the door then carries out |
//! | `/getImages trip`, `/removeImage lake` | the line that was probably meant is offered |
//! | `/filter a.jpg sepai and blur` | the failure names the step that is wrong, and offers the corrected line |
//! | anything else | the failure stays as it is |
//!
//! A failure keeps its code in all cases. The few commands that would do something wrong with a line, instead of refusing it, ask
//! `arguments/spaced_names.rs` first.
//!
//! `line.rs` tells the arguments from the flags, `grammar.rs` says what the arguments of each command are, `knowledge.rs` looks the
//! words up, `readings.rs` fits them to the grammar, and `advice.rs` writes the hints for words that do not fit.
//! `recipes.rs` explains a recipe that is wrong.

mod advice;
mod grammar;
mod knowledge;
mod line;
mod readings;
mod recipes;

use self::advice::{Adviser, with_correction, with_hint};
use self::grammar::{Grammar, Slot, Thing};
use self::knowledge::Knowledge;
use self::line::Line;
use self::readings::{Fit, Group, Reader, Reading};
use crate::cli::names::Spelling;
use commands_core::arguments::spaced_names::file_extension;
use commands_core::control::Control;
use commands_core::prelude::*;
use commands_core::selection::image_choice::looks_like_pattern;
use commands_core::selection::typed_dates::parse_date;
use status_commands::meanings::NamedKind;

/// A line that was refused because of its words.
pub struct RefusedLine {
    line: Line,
    grammar: Grammar,
    /// Whether it was the node that refused the line.
    was_sent: bool,
}

/// What the words have turned out to mean.
enum Verdict {
    /// These words say the same with quotes, or in the right order.
    Run(Vec<String>),
    Refuse(Failure),
}

impl RefusedLine {
    /// `words` are those after the program's name, or after the slash. `None` if they cannot be the cause of the failure.
    pub fn new(words: &[String], spelling: Spelling, failure: &Failure) -> Option<Self> {
        let has_done_nothing = matches!(failure.code, Code::Usage | Code::NotFound) && !failure.has_reply();
        // The node asks only about a line that it has understood.
        if !has_done_nothing || failure.question.is_some() {
            return None;
        }

        let line = Line::read(words, spelling)?;
        let grammar = Grammar::of(&line)?;
        Some(RefusedLine { line, grammar, was_sent: false })
    }

    /// For a line that has reached the node. The door is prepared for that line's album, so no other album is tried.
    pub fn after_sending(self) -> Self {
        RefusedLine { was_sent: true, ..self }
    }

    /// The words of the flags that do not belong to the command itself, such as `--home DIR`.
    pub fn general_flags(&self) -> Vec<String> {
        self.line.general_flags()
    }

    /// Whether the words may name something that only the node knows.
    pub fn needs_node(&self) -> bool {
        self.line.is_command_of_prompt()
    }

    /// Returns the words to carry out instead. Without a `control`, only paths and filters are known.
    /// Errors: the line's own failure, with a better hint if there is one.
    pub async fn resolve(
        self,
        failure: Failure,
        control: Option<&Control>,
        context: &Context<'_>,
        scope: &crate::ui::offers::LineScope,
    ) -> Result<Vec<String>> {
        // The prompt takes a caption as one word, but the beginning of that may belong to the image's name.
        let split_line =
            if self.grammar.takes(Thing::Text) { self.line.with_split_text() } else { self.line.clone() };
        let knowledge = Knowledge::gather(&split_line, &self.grammar, control, context).await;

        match self.judge(&split_line, &knowledge, &failure) {
            Some(Verdict::Run(words)) => Ok(words),
            Some(Verdict::Refuse(better_failure)) => {
                // The door has not noted the album of a line that it could not parse, and has taken the `bob` of `/invite bob` for one.
                scope.set_album(self.line.flag_value("album").map(AlbumLabel::from));
                Err(better_failure)
            }
            None => Err(failure),
        }
    }

    fn judge(&self, line: &Line, knowledge: &Knowledge, failure: &Failure) -> Option<Verdict> {
        if let Some(words) = with_whole_date(line) {
            return Some(Verdict::Run(words));
        }
        if let Some(verdict) = self.join_value_of_flag(line, knowledge, failure) {
            return Some(verdict);
        }

        // Without an album, every name of an image would look wrong.
        if self.grammar.needs_album() && knowledge.album.is_none() {
            return None;
        }

        if let Some(reading) = self.images_before_text(knowledge) {
            return Some(self.judge_readings(&self.line, &reading, None, failure));
        }

        let reader = Reader::new(line, knowledge);
        let readings = reader.best_readings(&self.grammar.slots, &line.arguments);
        let best = readings.first();

        if let Some(removal) = best.and_then(|reading| removal_failure(reading, knowledge, failure)) {
            return Some(Verdict::Refuse(removal));
        }

        let adviser = Adviser { line, grammar: &self.grammar, knowledge, failure };
        if let Some(hint) = adviser.pattern_for_one_image() {
            return Some(Verdict::Refuse(with_hint(failure, hint)));
        }

        let wrong_recipe =
            || recipes::explain_wrong_recipe(line, &self.grammar, knowledge, failure).map(Verdict::Refuse);

        if let Some(best) = best.filter(|reading| reading.is_certain()) {
            let rival = readings.get(1).filter(|other| best.is_rivalled_by(other));
            let is_as_typed = !best.joins_words() && rival.is_none();
            return if is_as_typed {
                self.missing_extension(best, failure).map(Verdict::Refuse).or_else(wrong_recipe)
            } else {
                Some(self.judge_readings(line, best, rival, failure))
            };
        }

        // If the value of a flag names nothing, the failure is probably about that, and advice about the arguments would not fit it.
        if self.has_unknown_flag_value(knowledge) {
            return None;
        }
        if let Some(words) = self.in_right_order(best, knowledge, failure) {
            return Some(Verdict::Run(words));
        }
        wrong_recipe().or_else(|| adviser.better_failure(best).map(Verdict::Refuse))
    }

    /// The words of `/rateImage 4 a.jpg` or `/tag a.jpg best` in the right order. `typed` is their best reading in the order in
    /// which they stand.
    fn in_right_order(
        &self,
        typed: Option<&Reading>,
        knowledge: &Knowledge,
        failure: &Failure,
    ) -> Option<Vec<String>> {
        // Free text, a path or a new name of an image could as well be a misspelt image.
        let is_value = |group: &&Group| {
            matches!(group.thing, Thing::Stars | Thing::Degrees | Thing::Recipe | Thing::Tag | Thing::NewTag)
        };
        let [first, second] = self.grammar.slots[..] else { return None };
        let typed_value = typed.and_then(|reading| reading.groups.iter().find(is_value));
        if self.grammar.deletes || typed_value.is_some_and(|group| group.fit != Fit::Unknown) {
            return None;
        }

        let readings =
            Reader::new(&self.line, knowledge).best_readings(&[second, first], &self.line.arguments);
        let best = readings.first().filter(|best| best.is_certain() && best.removed_image().is_none())?;
        let has_rival = readings.get(1).is_some_and(|other| best.is_rivalled_by(other));

        // Beside an image `sepia.jpg`, the first word of `/filter sepia a.jpg` has a second meaning. Any word can be a new tag, and
        // so can the misspelt name of an image, such as `IMG_004`.
        let value = best.groups.iter().find(is_value)?;
        let word = &self.line.words[*value.positions.first()?];
        let looks_like_image = file_extension(word).is_some()
            || looks_like_pattern(word)
            || word.contains(char::is_numeric)
            || failure.suggests_name();
        let may_be_image = knowledge.meaning(word, NamedKind::Image).is_some()
            || (value.thing == Thing::NewTag && looks_like_image);
        if best.groups.len() < 2 || may_be_image || has_rival {
            return None;
        }

        // The arguments change places, and the flags stay where they are.
        let mut sorted_groups = best.groups.clone();
        sorted_groups.sort_by_key(|group| group.thing != first.thing());
        let mut reading = best.clone();
        for (group, sorted_group) in reading.groups.iter_mut().zip(sorted_groups) {
            group.value = sorted_group.value;
        }
        Some(self.line.with_reading(&reading))
    }

    /// For `/removeImage lake`. Only commands that delete nothing add the extension themselves.
    fn missing_extension(&self, reading: &Reading, failure: &Failure) -> Option<Failure> {
        let is_short = reading.groups.iter().any(|group| group.fit == Fit::Short);
        if !self.grammar.deletes || !is_short || failure.code != Code::NotFound {
            return None;
        }

        let message = "this command removes something, so a name needs its extension";
        let explained = Failure::new(failure.code, message, "\0/getImages lists the whole names");

        // A name that fits several images has stayed short.
        let names = reading.values();
        if names == self.line.words_at(&self.line.arguments) {
            return Some(explained);
        }
        Some(with_correction(&explained, "nothing was done; type", self.line.offer(&names, &[])))
    }

    fn has_unknown_flag_value(&self, knowledge: &Knowledge) -> bool {
        self.line.flags.iter().any(|flag| match (self.grammar.kind_of_flag(&flag.name), &flag.value) {
            _ if flag.name == "album" => knowledge.album.is_none(),
            (Some(kind), Some(value)) => knowledge.meaning(value, kind).is_none(),
            _ => false,
        })
    }

    /// For `--album Summer 2026`, where the value of a flag goes on in the first arguments.
    fn join_value_of_flag(&self, line: &Line, knowledge: &Knowledge, failure: &Failure) -> Option<Verdict> {
        let (flag, joined_line) = line.flags.iter().find_map(|flag| {
            let kind = self.grammar.kind_of_flag(&flag.name)?;
            let joined_line = line.with_longer_value(flag, |text| knowledge.meaning(text, kind).is_some())?;
            Some((flag, joined_line))
        })?;

        // If the value names something as it stands, the arguments may be wrong for another reason.
        let kind = self.grammar.kind_of_flag(&flag.name)?;
        let is_ambiguous = knowledge.meaning(flag.value.as_deref()?, kind).is_some() && self.was_sent;
        let changes_album = kind == NamedKind::Album && self.was_sent;

        if self.grammar.deletes || is_ambiguous || changes_album {
            let offer = joined_line.offer_as_it_is();
            return Some(Verdict::Refuse(with_correction(failure, "put the name in quotes:", offer)));
        }
        Some(Verdict::Run(joined_line.words))
    }

    /// `/caption` takes several images if all words but the last are whole names of images.
    fn images_before_text(&self, knowledge: &Knowledge) -> Option<Reading> {
        if !self.grammar.takes(Thing::Text) {
            return None;
        }

        let slots = [Slot::Many(Thing::Image), Slot::One(Thing::Word)];
        let readings = Reader::new(&self.line, knowledge).best_readings(&slots, &self.line.arguments);
        let best = readings.into_iter().next()?;
        (best.is_exact() && best.joins_words() && best.removed_image().is_none()).then_some(best)
    }

    fn judge_readings(
        &self,
        line: &Line,
        best: &Reading,
        rival: Option<&Reading>,
        failure: &Failure,
    ) -> Verdict {
        let offer = line.offer(&best.values(), &[]);

        match rival {
            None if !self.grammar.deletes => Verdict::Run(line.with_reading(best)),
            None => {
                let message = "this command removes something, so a name with spaces needs quotes";
                let explained = Failure::new(failure.code, message, "");
                Verdict::Refuse(with_correction(&explained, "nothing was done; type", offer))
            }
            Some(rival) => {
                let hint = format!("nothing was done; type {offer}, or {}", line.offer(&rival.values(), &[]));
                Verdict::Refuse(Failure::new(failure.code, "these words can be read in two ways", hint))
            }
        }
    }
}

/// The words of `/setDate a.jpg --to 3 March 2019`, with the date as one word.
fn with_whole_date(line: &Line) -> Option<Vec<String>> {
    let flag = line.flags.iter().find(|flag| line.name == "set-date" && flag.name == "to")?;
    let joined_line = line.with_longer_value(flag, |text| parse_date(text).is_ok())?;
    Some(joined_line.words)
}

/// The failure for a reading that has a removed image in the place of an image of the album.
fn removal_failure(reading: &Reading, knowledge: &Knowledge, failure: &Failure) -> Option<Failure> {
    let meaning = knowledge.meaning(reading.removed_image()?, NamedKind::Removed)?;

    let no_image = format!("no image {:?} in {}", meaning.name(), knowledge.album.as_deref()?);
    let message = format!("{no_image}: {} removed it", meaning.removed_by.as_deref()?);
    Some(Failure::new(failure.code, message, meaning.hint.clone()?))
}
