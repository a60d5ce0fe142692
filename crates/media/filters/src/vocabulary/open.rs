//! Completes the *open* steps of a recipe, whose numbers depend on the size of the picture that they get.
//!
//! | open step | meaning |
//! |---|---|
//! | `blur:auto`, `blur:50%` | the length that suits the picture, or a share of it (`lengths.rs`) |
//! | `crop:16:9`, `crop:800x600`, `crop:80%` | the middle of the picture |
//! | `crop:4by6` | the same for a print, which is wide or upright as the picture is |
//! | `resize:50%` | a share of its size |
//! | `resize:auto` | small enough for a style; the step is dropped if the picture is that already |
//!
//! `sepia:old` needs no size, but is completed here too. Its stored form `sepia` would mean the look if it were read again (`gentle.rs`).

use std::fmt;

use super::lengths::{AUTO, STYLE_SIDE, StepWithLength, percent_in};
use crate::error::RecipeError;
use crate::limits::LENGTH_MAX;
use crate::raster::{Channels, Shape};
use crate::recipe::Recipe;
use crate::step::Step;

/// Large enough that no open step is dropped.
const STAND_IN_SIZE: PhotoSize = PhotoSize::new(2 * STYLE_SIDE, 2 * STYLE_SIDE);
/// Up to this long side the strokes of a style can still be seen on a screen.
const STYLE_SIDE_VISIBLE: u32 = STYLE_SIDE * 3 / 2;

/// The size of a photo's file, in pixels.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct PhotoSize {
    width: u32,
    height: u32,
    /// Whether people see it turned by a quarter, so that their `16:9` is 9:16 in the file.
    is_sideways: bool,
}

impl PhotoSize {
    /// For a photo that is seen as its file has it.
    pub const fn new(width: u32, height: u32) -> PhotoSize {
        PhotoSize { width, height, is_sideways: false }
    }

    /// The same file, shown turned by these degrees.
    pub fn turned(self, degrees: u16) -> PhotoSize {
        PhotoSize { is_sideways: degrees % 180 == 90, ..self }
    }

    pub(super) fn is_sideways(self) -> bool {
        self.is_sideways
    }

    fn long_side(self) -> u32 {
        self.width.max(self.height)
    }

    /// A step that names a picture keeps the size. One that does not fit fails later, when it is applied.
    fn after(self, step: &str) -> PhotoSize {
        let source = Shape { width: self.width, height: self.height, channels: Channels::Rgb };
        let Some(step) = Step::parse(step).ok().filter(|_| source.check().is_ok()) else { return self };

        step.shape(source).map_or(self, |Shape { width, height, .. }| PhotoSize { width, height, ..self })
    }
}

/// Whether a recipe, or one step of it, needs the size of its photo.
pub fn is_open(text: &str) -> bool {
    text.split('+').any(|step| complete_step(step, STAND_IN_SIZE).is_some())
}

/// The recipe with some numbers in each open step, so that it can be checked before its photo is known.
pub fn with_stand_ins(text: &str) -> String {
    let stand_in = |step: &str| complete_step(step, STAND_IN_SIZE).unwrap_or_else(|| step.to_owned());
    text.split('+').map(stand_in).collect::<Vec<_>>().join("+")
}

/// The recipe for a photo of this size. All other steps stay as they are.
pub fn complete(text: &str, photo: PhotoSize) -> String {
    let mut size = photo;
    let mut steps = Vec::new();

    for step in text.split('+') {
        // Alone it stays, since a recipe needs a step.
        if step == shrink_step() && size.long_side() <= STYLE_SIDE && text.contains('+') {
            continue;
        }

        let step = complete_step(step, size).unwrap_or_else(|| step.to_owned());
        size = size.after(&step);
        steps.push(step);
    }
    steps.join("+")
}

/// `None` if the step is not open.
fn complete_step(step: &str, size: PhotoSize) -> Option<String> {
    let step = step.to_ascii_lowercase();
    let side = size.long_side();

    match step.split_once(':')? {
        ("sepia", "old") => Some("sepia".to_owned()),
        ("backdrop", "sepia:old") => Some("backdrop:sepia".to_owned()),
        ("resize", AUTO) => Some(format!("resize:{}", side.min(STYLE_SIDE))),
        ("resize", value) => Some(format!("resize:{}", share_of(side, percent_in(value)?, 100))),
        ("crop", value) => {
            let (width, height) = size_of_crop(value, size)?;
            let (x, y) = (size.width.saturating_sub(width) / 2, size.height.saturating_sub(height) / 2);
            Some(format!("crop:{x},{y},{width},{height}"))
        }
        _ => StepWithLength::read(&step)?.complete(side),
    }
}

fn size_of_crop(value: &str, size: PhotoSize) -> Option<(u32, u32)> {
    if let Some(percent) = percent_in(value).filter(|percent| *percent <= 100) {
        return Some((share_of(size.width, percent, 100), share_of(size.height, percent, 100)));
    }

    let number = |text: &str| text.parse::<u32>().ok().filter(|number| (1..=LENGTH_MAX).contains(number));
    let (across, down) = value.split_once("by").or(value.split_once([':', 'x']))?;
    let (across, down) = (number(across)?, number(down)?);

    let has_other_shape = (across > down) != (size.width > size.height);
    let is_swapped = if value.contains("by") { has_other_shape } else { size.is_sideways };
    let (across, down) = if is_swapped { (down, across) } else { (across, down) };

    if value.contains('x') {
        return Some((across, down));
    }
    Some((
        share_of(size.height, across, down).min(size.width),
        share_of(size.width, down, across).min(size.height),
    ))
}

/// `length × numerator / denominator`, rounded, and at least one pixel.
fn share_of(length: u32, numerator: u32, denominator: u32) -> u32 {
    let denominator = u64::from(denominator);
    let share = (u64::from(length) * u64::from(numerator) + denominator / 2) / denominator;
    share.clamp(1, u64::from(LENGTH_MAX)) as u32
}

fn shrink_step() -> String {
    format!("resize:{AUTO}")
}

fn filter_of(step: &str) -> &str {
    step.trim_start_matches("backdrop:").split(':').next().unwrap_or_default()
}

/// Puts `resize:auto` before a step, and says whether it did. It does not if a size was chosen, or if a later step names a place in
/// the picture: a box would then hide something else.
pub(super) fn shrink_before(steps: &mut Vec<String>, position: usize) -> bool {
    let names_place = |step: &String| {
        matches!(filter_of(step), "hide" | "unskew")
            || (filter_of(step) == "crop" && step.contains([',', 'x']))
    };
    if steps.iter().any(|step| filter_of(step) == "resize") || steps[position..].iter().any(names_place) {
        return false;
    }

    steps.insert(position, shrink_step());
    true
}

/// A recipe whose effect can be seen, in place of one whose effect can hardly be seen.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Stronger {
    /// The name of the first filter that hardly shows.
    pub filter: String,
    /// In the open form.
    pub recipe: String,
}

/// `None` if all steps of the recipe show on a photo of this size.
pub fn stronger(text: &str, photo: PhotoSize) -> Option<Stronger> {
    let mut steps: Vec<String> = text.split('+').map(str::to_owned).collect();
    let mut size = photo;
    let mut faint_filter = None;
    let mut first_style = None;

    for (position, step) in steps.iter_mut().enumerate() {
        let side = size.long_side();
        let filter = filter_of(step).to_owned();
        size = size.after(&complete(step, size));

        let faint_step = StepWithLength::read(step).filter(|step| step.is_faint(side));
        if let Some(grown) = faint_step.map(|step| step.with_length(AUTO)) {
            *step = grown;
            faint_filter.get_or_insert(filter);
        } else if filter == "style" && side > STYLE_SIDE_VISIBLE {
            first_style.get_or_insert((position, filter));
        }
    }

    if let Some((position, filter)) = first_style
        && shrink_before(&mut steps, position)
    {
        faint_filter.get_or_insert(filter);
    }
    Some(Stronger { filter: faint_filter?, recipe: steps.join("+") })
}

/// A recipe in which the named pictures are looked up, so that only the size of a photo is missing.
#[derive(Clone, Debug)]
pub struct OpenRecipe {
    text: String,
    /// It has stand-ins for the open steps, and the picture of the background.
    recipe: Recipe,
}

impl OpenRecipe {
    /// `recipe` is what has become of [`with_stand_ins`] of `text`.
    pub fn new(text: &str, recipe: Recipe) -> OpenRecipe {
        let choose =
            |(typed, step): (&str, &Step)| if is_open(typed) { typed.to_owned() } else { step.to_string() };
        let steps: Vec<String> = text.split('+').zip(recipe.steps()).map(choose).collect();

        OpenRecipe { text: steps.join("+"), recipe }
    }

    /// The recipe, if it is the same for every photo.
    pub fn for_any_photo(&self) -> Option<Recipe> {
        (!is_open(&self.text)).then(|| self.recipe.clone())
    }

    /// The recipe for a photo of this size.
    ///
    /// # Errors
    /// The numbers make it too long.
    pub fn for_photo(&self, photo: PhotoSize) -> Result<Recipe, RecipeError> {
        self.recipe.with_other_steps(&complete(&self.text, photo))
    }
}

impl From<Recipe> for OpenRecipe {
    fn from(recipe: Recipe) -> OpenRecipe {
        OpenRecipe { text: recipe.to_string(), recipe }
    }
}

impl fmt::Display for OpenRecipe {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}
