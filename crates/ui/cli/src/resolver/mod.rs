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
//! | `/getImages trip`, `/rateImage 4 a.jpg` | the line that was probably meant is offered |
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

use self::advice::Adviser;
use self::grammar::{Grammar, Slot, Thing};
use self::knowledge::Knowledge;
use self::line::Line;
use self::readings::{Reader, Reading};
use crate::cli::names::Spelling;
use commands_core::control::Control;
use commands_core::prelude::*;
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
    /// These words say the same with quotes.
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
        let with_hint = |hint| Verdict::Refuse(Failure { hint, ..failure.clone() });
        if let Some(hint) = adviser.pattern_for_one_image() {
            return Some(with_hint(hint));
        }

        let wrong_recipe =
            || recipes::explain_wrong_recipe(line, &self.grammar, knowledge, failure).map(Verdict::Refuse);

        if let Some(best) = best.filter(|reading| reading.is_certain()) {
            let rival = readings.get(1).filter(|other| best.is_rivalled_by(other));
            let is_as_typed = !best.joins_words() && rival.is_none();
            return if is_as_typed {
                wrong_recipe()
            } else {
                Some(self.judge_readings(line, best, rival, failure))
            };
        }

        // If the value of a flag names nothing, the failure is probably about that, and advice about the arguments would not fit it.
        if self.has_unknown_flag_value(knowledge) {
            return None;
        }
        wrong_recipe().or_else(|| adviser.hint(best).map(with_hint))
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
            let hint = format!("put the name in quotes: {}", joined_line.offer_as_it_is());
            return Some(Verdict::Refuse(Failure { hint, ..failure.clone() }));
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

        let (message, hint) = match rival {
            None if !self.grammar.deletes => return Verdict::Run(line.with_reading(best)),
            None => (
                "this command removes something, so a name with spaces needs quotes",
                format!("nothing was done; type {offer}"),
            ),
            Some(rival) => (
                "these words can be read in two ways",
                format!("nothing was done; type {offer}, or {}", line.offer(&rival.values(), &[])),
            ),
        };
        Verdict::Refuse(Failure::new(failure.code, message, hint))
    }
}

/// The failure for a reading that has a removed image in the place of an image of the album.
fn removal_failure(reading: &Reading, knowledge: &Knowledge, failure: &Failure) -> Option<Failure> {
    let meaning = knowledge.meaning(reading.removed_image()?, NamedKind::Removed)?;

    let no_image = format!("no image {:?} in {}", meaning.name(), knowledge.album.as_deref()?);
    let message = format!("{no_image}: {} removed it", meaning.removed_by.as_deref()?);
    Some(Failure::new(failure.code, message, meaning.hint.clone()?))
}
