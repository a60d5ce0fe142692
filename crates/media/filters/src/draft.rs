//! [`Draft`]: a recipe as people type it, in which a step may name another picture, as in `sepia+transfer:sunset.jpg`.
//!
//! A stored recipe must not depend on another picture, so the name is replaced by numbers that are measured in that picture:
//! `transfer:sunset.jpg` becomes something like `transfer:60,-2,5,20,3,5`. This crate reads no files, so the caller takes part:
//! 1. It parses the text into a [`Draft`].
//! 2. It calls [`Draft::complete`], with a function that loads each named picture and returns [`PictureFeature::step_from`] it.
//! 3. It gets a [`Recipe`], which it can apply and store.
//!
//! The exception is `background:beach.jpg`, which needs all pixels of the picture. Its name is replaced by hashes, so before step 2
//! the caller looks up [`Draft::background_name`] and calls [`Draft::set_background`].

use std::str::FromStr;
use std::sync::Arc;

use crate::backdrop::Backdrop;
use crate::background::Background;
use crate::error::{FilterError, RecipeError};
use crate::palette::Palette;
use crate::raster::Raster;
use crate::recipe::{Recipe, check_limits, parse_steps};
use crate::step::Step;
use crate::style::Style;

/// A recipe as people write it. Here `transfer` and `style` may name a picture whose colours or style they take. The name
/// cannot have a `+`, which would end the step.
///
/// In a [`Recipe`] these names are replaced by numbers, so that its result does not depend on these pictures. `background` may name
/// a picture too; a recipe has its hashes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Draft {
    steps: Vec<DraftStep>,
    background: Option<Arc<Raster>>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum DraftStep {
    /// A step that names no picture.
    Step(Step),
    /// A step that names a picture, as in `transfer:sunset.jpg`.
    Picture(PictureFeature, String),
    /// Such a step within `backdrop`, which filters only what is behind a person: `backdrop:transfer:sunset.jpg`.
    PictureInBackdrop(PictureFeature, String),
    /// `background:beach.jpg`.
    Background(String),
}

/// What a step takes of a picture that it names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PictureFeature {
    /// `transfer`: its [`Palette`].
    Colours,
    /// `style`: its [`StyleDescription`](painting::StyleDescription).
    Style,
}

impl PictureFeature {
    /// The step with the numbers of this picture in place of its name.
    ///
    /// # Errors
    /// The raster contradicts itself or is too large, as in [`Raster::new`].
    pub fn step_from(self, picture: &Raster) -> Result<Step, FilterError> {
        Ok(match self {
            PictureFeature::Colours => Step::Transfer(Palette::of(picture)?),
            PictureFeature::Style => Step::Style(Style::of(picture)?),
        })
    }
}

impl FromStr for Draft {
    type Err = RecipeError;

    fn from_str(text: &str) -> Result<Draft, RecipeError> {
        let parse_step = |text: &str| {
            if let Some((feature, name)) = named_picture(text) {
                return Ok(DraftStep::Picture(feature, name.to_owned()));
            }
            let (filter, parameters) = text.split_once(':').unwrap_or((text, ""));
            match named_picture(parameters) {
                Some((feature, name)) if filter.trim().eq_ignore_ascii_case("backdrop") => {
                    Ok(DraftStep::PictureInBackdrop(feature, name.to_owned()))
                }
                _ => Step::parse(text).map(DraftStep::Step).or_else(|error| match parameters.trim() {
                    name if !name.is_empty() && filter.trim().eq_ignore_ascii_case("background") => {
                        Ok(DraftStep::Background(name.to_owned()))
                    }
                    _ => Err(error),
                }),
            }
        };
        Ok(Draft { steps: parse_steps(text, parse_step)?, background: None })
    }
}

impl Draft {
    /// The pictures that are named, in order, and what is taken of them.
    pub fn pictures(&self) -> impl Iterator<Item = (PictureFeature, &str)> {
        self.steps.iter().filter_map(|step| match step {
            DraftStep::Step(_) | DraftStep::Background(_) => None,
            DraftStep::Picture(feature, name) | DraftStep::PictureInBackdrop(feature, name) => {
                Some((*feature, name.as_str()))
            }
        })
    }

    /// The name of the picture that `background` puts behind a person. It is not among [`Draft::pictures`].
    pub fn background_name(&self) -> Option<&str> {
        self.steps.iter().find_map(|step| match step {
            DraftStep::Background(name) => Some(name.as_str()),
            _ => None,
        })
    }

    /// Says which picture [`Draft::background_name`] stands for. `file` is the BLAKE3 of its file. Without `picture`, its pixels,
    /// the recipe needs [`Recipe::with_background`] before it is applied.
    pub fn set_background(&mut self, file: [u8; 32], picture: Option<Raster>) {
        let background = Step::Background(Background::picture(file, picture.as_ref()));
        for step in self.steps.iter_mut().filter(|step| matches!(step, DraftStep::Background(_))) {
            *step = DraftStep::Step(background);
        }
        self.background = picture.map(Arc::new);
    }

    /// The names of the pictures whose colours `transfer` takes. Despite its name, this leaves out those of the filter `style`.
    pub fn styles(&self) -> impl Iterator<Item = &str> {
        self.pictures().filter(|(feature, _)| *feature == PictureFeature::Colours).map(|(_, name)| name)
    }

    /// Whether a small copy of a picture shows what the recipe does, whatever the named pictures are ([`Recipe::shows_small`]).
    pub fn shows_small(&self) -> bool {
        self.steps.iter().all(|step| match step {
            DraftStep::Step(step) => step.shows_small(),
            DraftStep::Picture(feature, _) => *feature == PictureFeature::Colours,
            DraftStep::PictureInBackdrop(..) | DraftStep::Background(_) => false,
        })
    }

    /// Turns the draft into a recipe. `step_from_picture` is called for each step that names a picture, in their order. It returns
    /// [`PictureFeature::step_from`] of that picture.
    ///
    /// # Errors
    /// The first error of `step_from_picture`, or [`RecipeError::TooLong`] if the numbers take too much room. Another
    /// [`RecipeError`] if [`Draft::set_background`] was needed and not called.
    pub fn complete<E: From<RecipeError>>(
        self,
        mut step_from_picture: impl FnMut(PictureFeature, &str) -> Result<Step, E>,
    ) -> Result<Recipe, E> {
        let complete_step = |draft_step| match draft_step {
            DraftStep::Step(step) => Ok(step),
            DraftStep::Picture(feature, name) => step_from_picture(feature, &name),
            // Fails, since no colour has this name.
            DraftStep::Background(name) => Ok(Step::parse(&format!("background:{name}"))?),
            DraftStep::PictureInBackdrop(feature, name) => {
                let inner_step = step_from_picture(feature, &name)?;
                // `Backdrop::new` accepts both `transfer` and `style`, so the fallback is not used.
                Ok(Backdrop::new(inner_step).map_or(inner_step, Step::Backdrop))
            }
        };
        let steps = self.steps.into_iter().map(complete_step).collect::<Result<_, E>>()?;
        let recipe = Recipe::new(steps, self.background)?;
        check_limits(&recipe.to_string())?;
        Ok(recipe)
    }

    /// [`Draft::complete`] for callers that can look up colours only. A draft that takes another picture's style is an
    /// error.
    ///
    /// # Errors
    /// Those of [`Draft::complete`], and a [`RecipeError`] for a style that is a picture's name.
    pub fn finish<E: From<RecipeError>>(
        self,
        mut palette_of: impl FnMut(&str) -> Result<Palette, E>,
    ) -> Result<Recipe, E> {
        self.complete(|feature, name| match feature {
            PictureFeature::Colours => palette_of(name).map(Step::Transfer),
            // Fails, since no style has this name.
            PictureFeature::Style => Ok(Step::parse(&format!("style:{name}"))?),
        })
    }
}

/// The name of the picture in a step such as `transfer:sunset.jpg`, and what the step takes of it. `None` if the step has
/// numbers, or a word that the filter knows.
fn named_picture(step: &str) -> Option<(PictureFeature, &str)> {
    let (filter, name) = step.split_once(':')?;
    let (filter, name) = (filter.trim(), name.trim());
    let is_number = |c: char| c.is_ascii_digit() || "-., ".contains(c);
    if filter.eq_ignore_ascii_case("transfer") {
        (!name.chars().all(is_number)).then_some((PictureFeature::Colours, name))
    } else if filter.eq_ignore_ascii_case("style") {
        (!name.is_empty() && Step::parse(step).is_err()).then_some((PictureFeature::Style, name))
    } else {
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The name of a picture is replaced by its palette. Numbers stay as they are, and errors are those of a recipe.
    #[test]
    fn a_draft_may_name_pictures() {
        let draft = |text: &str| text.parse::<Draft>();
        let named = draft("sepia+Transfer: sunset at 5,30.jpg +blur:2").unwrap();
        assert_eq!(named.styles().collect::<Vec<_>>(), ["sunset at 5,30.jpg"]);
        let palette = Palette { mean: [60_500, -2000, 0], deviation: [3125, 0, 1] };
        let palette_of =
            |name: &str| (name == "sunset at 5,30.jpg").then_some(palette).ok_or(RecipeError::Empty);
        let recipe = named.finish(palette_of).unwrap().to_string();
        assert_eq!(recipe, "sepia+transfer:60.5,-2,0,3.125,0,0.001+blur:2");
        assert_eq!(draft("transfer:nobody").unwrap().finish(palette_of), Err(RecipeError::Empty));
        let many = draft(&["transfer:a"; 8].join("+")).unwrap();
        let long = many.finish(|_| Ok::<_, RecipeError>(palette));
        assert_eq!(long, Err(RecipeError::TooLong { bytes: 8 * 32 + 7 }));
        for text in [&recipe, "sepia", "flip:h"] {
            let draft = draft(text).unwrap();
            assert_eq!(draft.styles().count(), 0);
            assert_eq!(draft.finish(palette_of), Ok(text.parse().unwrap()));
        }
        for text in ["", "sepai", "transfer:1,2", "blur:x", "transfer", "transfer: "] {
            assert_eq!(draft(text).unwrap_err(), text.parse::<Recipe>().unwrap_err());
        }
        let error = "transfer:a".parse::<Recipe>().unwrap_err();
        assert_eq!(error.to_string(), "transfer takes six parameters, L,A,B,DL,DA,DB, not 1 of them");
    }

    #[test]
    fn a_draft_may_want_the_style_of_a_picture() {
        let draft = |text: &str| text.parse::<Draft>().unwrap();
        let named = draft("Style: sunset.jpg +transfer:a.jpg+style:Starry");
        assert_eq!(
            named.pictures().collect::<Vec<_>>(),
            [(PictureFeature::Style, "sunset.jpg"), (PictureFeature::Colours, "a.jpg")]
        );
        assert!(!named.shows_small());
        let samples = crate::raster::Samples::U8((0..9 * 7 * 3_u32).map(|n| (n * n) as u8).collect());
        let picture = Raster::new(9, 7, crate::raster::Channels::Rgb, samples).unwrap();
        let recipe =
            named.complete(|feature, _| feature.step_from(&picture).map_err(|_| RecipeError::Empty)).unwrap();
        let text = recipe.to_string();
        assert!(text.starts_with("style:") && text.ends_with("+style:starry") && text.len() < 200, "{text}");
        assert_eq!(text.parse(), Ok(recipe.clone()));
        assert_eq!(draft(&text).pictures().count(), 0);
        // A caller that can look up colours only gets an error for the style of a picture.
        let other = draft("style:sunset.jpg").finish(|_| Err(RecipeError::Empty)).unwrap_err();
        assert_eq!(other.to_string(), "style: there is no \"sunset.jpg\"");
    }
}
