//! Reads recipes as people type them, such as `black and white, then rotate left`. The prompt, `apply`, the stage, the job service
//! and the editor all use this.
//!
//! A recipe has three forms:
//!
//! | form | example | who has it |
//! |---|---|---|
//! | typed | `greyscale and blur, crop square` | people |
//! | open | `grayscale+blur:auto+crop:1:1` | requests, before the photo is known |
//! | stored | `grayscale+blur:8+crop:500,0,3000,3000` | albums; only this form is a [`Recipe`](crate::Recipe) |
//!
//! [`read`] makes a [`Wording`] of typed words: `tokens.rs` cuts them up, `words.rs` and `labels.rs` say what they mean, `parts.rs`
//! groups them by step, and `steps.rs` writes each step, unless `refusals.rs` objects. `open.rs` then completes the open form for a
//! photo's size. `gentle.rs` keeps words from clipping light and dark shades.

mod amounts;
mod gentle;
mod labels;
mod lengths;
mod open;
mod parts;
mod refusals;
mod sides;
mod steps;
#[cfg(test)]
mod tests;
mod tokens;
mod words;

pub use self::labels::{CHOICE_LABELS, FILTER_LABELS, LOOKS, Look};
pub use self::lengths::{EXAMPLE_SIDE, LENGTHS, Length, STYLE_SIDE};
pub use self::open::{OpenRecipe, PhotoSize, Stronger, complete, is_open, stronger, with_stand_ins};
pub use self::refusals::is_wish_for_original;
pub use self::sides::read_for_editor;
use self::steps::StepWording;
use self::tokens::Token;
use self::words::{Meaning, Name, Qualifier, meaning_of};
use crate::draft::Draft;
use crate::error::RecipeError;

/// Longest typed recipe, in bytes. It has room for the most boxes that a recipe can hide.
const TYPED_BYTES_MAX: usize = 4096;
/// Typing errors are corrected only in a recipe with at most this many words, since each is compared with the whole vocabulary.
const CORRECTED_TOKENS_MAX: usize = 40;

/// What becomes of a length that was left out, such as the radius of `blur`. It also decides what `sepia` means (`gentle.rs`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Lengths {
    /// It stays left out, so the text has to be read again.
    LeftOut,
    /// It is that of the filter's example. This is how the job service reads a recipe, and how a stored one is read again.
    Fixed,
    /// The same for a line that is typed for a job service, which takes one recipe for all photos. `sepia` is the look, as in any line.
    FixedInTypedLine,
    /// It is `auto`, which grows with the photo.
    Growing,
}

/// A typed recipe that was understood.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Wording {
    steps: Vec<StepWording>,
    is_joined: bool,
}

impl Wording {
    /// The recipe in the open form. Most recipes have no open step, and then this is the stored form, apart from names of pictures.
    pub fn text(&self, lengths: Lengths) -> String {
        let mut texts: Vec<String> = self.steps.iter().map(|step| step.text(lengths)).collect();

        if lengths == Lengths::Growing
            && let Some(position) = self.steps.iter().position(|step| step.wants_small_photo)
        {
            open::shrink_before(&mut texts, position);
        }
        texts.join("+")
    }

    /// Whether a `+`, `and` or `then` stands between all steps. Where several recipes can be typed, only such words are one recipe.
    pub fn is_joined(&self) -> bool {
        self.is_joined
    }
}

/// Why typed words are no recipe.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Misread {
    /// It names the step that is wrong.
    pub error: RecipeError,
    /// The known word that is nearest to a mistyped one.
    pub meant_word: Option<&'static str>,
    /// The whole recipe without its typing errors, if that is valid.
    pub meant_recipe: Option<String>,
    /// What to type instead of words that are known, but cannot be honoured.
    advice: Option<String>,
}

impl Misread {
    /// What to do about it: one line.
    pub fn hint(&self) -> String {
        match (self.meant_word, &self.error) {
            (Some(word), _) => format!("did you mean {word}?"),
            (None, RecipeError::Arity { filter: "crop", .. }) => {
                format!("{}, or crop square, or crop 16:9", self.error.hint())
            }
            (None, error) => self.advice.clone().unwrap_or_else(|| error.hint()),
        }
    }
}

impl From<RecipeError> for Misread {
    fn from(error: RecipeError) -> Misread {
        Misread { error, meant_word: None, meant_recipe: None, advice: None }
    }
}

/// Reads the words of one recipe. The name of a picture, as in `transfer:NAME`, ends with its word at the latest.
///
/// # Errors
/// The first step that is wrong.
pub fn read(typed_words: &[&str]) -> Result<Wording, Box<Misread>> {
    let bytes: usize = typed_words.iter().map(|word| word.len()).sum();
    if bytes > TYPED_BYTES_MAX {
        return Err(Box::new(RecipeError::TooLong { bytes }.into()));
    }

    let tokens = tokens::split(typed_words);
    refusals::check_css_factors(typed_words)?;
    refusals::check_complaints(&tokens)?;
    refusals::check_wish_for_original(typed_words)?;

    let mut misread = match read_tokens(&tokens) {
        Ok(wording) => return Ok(wording),
        Err(misread) => misread,
    };

    if misread.meant_word.is_some() && tokens.len() <= CORRECTED_TOKENS_MAX {
        let corrected = read_tokens(&parts::without_typing_errors(&tokens));
        misread.meant_recipe = corrected.ok().map(|wording| wording.text(Lengths::LeftOut));
    }
    Err(misread)
}

/// Whether a word is the name of a filter, or one of its synonyms.
pub fn names_filter(word: &str) -> bool {
    matches!(meaning_of(word), Some(Meaning::Name(Name::Filter(_) | Name::Directed(..))))
}

/// Whether a word, such as `brighter` or `less`, asks for a change of the picture as it is, and not for a value.
pub fn is_comparative(word: &str) -> bool {
    matches!(
        meaning_of(word),
        Some(Meaning::Name(Name::Directed(..)) | Meaning::Qualifier(Qualifier::More | Qualifier::Less))
    )
}

/// The name in a step `like:NAME`, which is empty if it was left out. `None` for any other step.
pub fn liked_name(step: &str) -> Option<&str> {
    let (filter, name) = step.split_once(':').unwrap_or((step, ""));
    filter.trim().eq_ignore_ascii_case("like").then(|| name.trim())
}

/// Whether the open form of a recipe has a step `like:NAME`.
pub fn has_like(text: &str) -> bool {
    text.split('+').any(|step| liked_name(step).is_some())
}

/// Checks the open form of a recipe without its photo and its album. Only an album knows the steps of `like:NAME`, so one that needs
/// the whole picture stands in for them.
///
/// # Errors
/// The first step that is wrong.
pub fn outline(text: &str) -> Result<Draft, RecipeError> {
    let steps = text.split('+').map(|step| if liked_name(step).is_some() { "blur:1" } else { step });
    with_stand_ins(&steps.collect::<Vec<_>>().join("+")).parse()
}

fn read_tokens(tokens: &[Token]) -> Result<Wording, Box<Misread>> {
    let to_misread = |error: RecipeError| Box::new(Misread::from(error));
    tokens::check_plus_signs(tokens).map_err(to_misread)?;

    let parts = parts::group(tokens);
    refusals::check_background(&parts)?;
    refusals::check_objects(&parts)?;
    let is_joined = parts.iter().skip(1).all(|part| part.is_joined);

    let mut steps = Vec::new();
    for part in parts {
        let step = steps::write(part)?;
        // Each step is checked at once, so that the error is that of the first one that is wrong.
        outline(&step.text(Lengths::Fixed)).map_err(to_misread)?;
        steps.push(step);
    }

    let wording = Wording { steps, is_joined };
    outline(&wording.text(Lengths::Fixed)).map_err(to_misread)?;
    Ok(wording)
}
