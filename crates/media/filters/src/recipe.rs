//! Recipes: steps joined by `+`, such as `grayscale+blur:2`. Reads them, writes their canonical text, and applies them.
//!
//! To apply a recipe, each step is first prepared for the picture (a [`Plan`]). The plans then run in *chains*: steps that pass
//! a few rows at a time (a *band*) on to each other. A step that needs its whole source first, such as `rotate:90` or
//! `equalize`, begins a new chain, so only there is a whole picture between two steps.

use std::fmt;
use std::ops::ControlFlow;
use std::str::FromStr;
use std::sync::Arc;

use crate::background::PictureId;
use crate::error::{FilterError, RecipeError};
use crate::limits::{HIDDEN_BOXES_MAX, RECIPE_BYTES_MAX, STEPS_MAX};
use crate::plan::Plan;
use crate::raster::{Raster, Shape};
use crate::step::Step;
use crate::{chain, survey_pass};

/// 1 to [`STEPS_MAX`] steps, each with its parameters in range. Up to 64 steps `hide` count towards no limit.
///
/// As text, the steps are `name[:p1[,p2…]]` joined by `+`, in at most [`RECIPE_BYTES_MAX`] bytes.
/// [`Display`](fmt::Display) writes the *canonical* text: two recipes are equal exactly if their canonical texts are,
/// and parsing a canonical text gives the same text again. It is never longer than the text that the recipe was read
/// from.
#[derive(Clone)]
pub struct Recipe {
    steps: Vec<Step>,
    /// The picture that a step `background` names, once the caller has given it.
    background: Option<Arc<Raster>>,
}

impl PartialEq for Recipe {
    fn eq(&self, other: &Recipe) -> bool {
        self.steps == other.steps
    }
}

impl Eq for Recipe {}

impl fmt::Debug for Recipe {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Recipe").field(&self.steps).finish()
    }
}

/// How far a recipe has come. It is reported on the caller's thread after each band.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Progress {
    /// Rows that are done, counted once for each step.
    pub done: u64,
    /// Rows to do, counted once for each step.
    pub total: u64,
}

impl FromStr for Recipe {
    type Err = RecipeError;

    fn from_str(text: &str) -> Result<Recipe, RecipeError> {
        Recipe::new(parse_steps(text, Step::parse)?, None)
    }
}

/// Cuts the text of a recipe at its `+`, and reads each step by `parse_step`.
pub(crate) fn parse_steps<T>(
    text: &str,
    parse_step: impl Fn(&str) -> Result<T, RecipeError>,
) -> Result<Vec<T>, RecipeError> {
    check_limits(text)?;
    if text.trim().is_empty() {
        return Err(RecipeError::Empty);
    }
    let mut steps = Vec::new();
    for (i, step_text) in text.split('+').enumerate() {
        if step_text.trim().is_empty() {
            return Err(RecipeError::EmptyStep { step: i + 1 });
        }
        steps.push(parse_step(step_text)?);
    }
    Ok(steps)
}

/// Checks the length of a recipe's text, and the number of its steps. Those of `hide` have a limit of their own, because a class
/// photo needs many.
pub(crate) fn check_limits(text: &str) -> Result<(), RecipeError> {
    /// No box needs more, even with spaces. A longer one counts like any other step, so the whole text is bounded.
    const BOX_BYTES_MAX: usize = 48;
    let is_box = |step: &&str| {
        let name = step.split(':').next().unwrap_or_default();
        step.len() <= BOX_BYTES_MAX && name.trim().eq_ignore_ascii_case("hide")
    };

    let bytes_of_boxes: usize = text.split('+').filter(is_box).map(|step| step.len() + 1).sum();
    let bytes = text.len().saturating_sub(bytes_of_boxes);
    if bytes > RECIPE_BYTES_MAX {
        return Err(RecipeError::TooLong { bytes });
    }

    let boxes = text.split('+').filter(is_box).count();
    let steps = text.split('+').count() - boxes;
    if steps > STEPS_MAX {
        return Err(RecipeError::TooManySteps { steps });
    }
    check_box_count(boxes)
}

fn check_box_count(found: usize) -> Result<(), RecipeError> {
    if found > HIDDEN_BOXES_MAX {
        return Err(RecipeError::Arity { filter: "hide", expects: "at most 64 boxes in a recipe", found });
    }
    Ok(())
}

impl fmt::Display for Recipe {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let steps: Vec<String> = self.steps.iter().map(Step::to_string).collect();
        f.write_str(&steps.join("+"))
    }
}

/// The pictures that these steps name as their background.
fn background_ids(steps: &[Step]) -> impl Iterator<Item = PictureId> {
    steps.iter().filter_map(|step| match step {
        Step::Background(background) => background.picture_id(),
        _ => None,
    })
}

impl Recipe {
    /// Fails for too many boxes, and if two steps have a picture as their background. The second would only replace the first.
    pub(crate) fn new(steps: Vec<Step>, background: Option<Arc<Raster>>) -> Result<Recipe, RecipeError> {
        check_box_count(steps.iter().filter(|step| matches!(step, Step::Hide(_))).count())?;

        match background_ids(&steps).count() {
            0 | 1 => Ok(Recipe { steps, background }),
            found => {
                Err(RecipeError::Arity { filter: "background", expects: "one image in a recipe", found })
            }
        }
    }

    /// The recipe with this text, which keeps the picture of the background.
    pub(crate) fn with_other_steps(&self, text: &str) -> Result<Recipe, RecipeError> {
        Recipe::new(parse_steps(text, Step::parse)?, self.background.clone())
    }

    /// The steps, in the order they are applied.
    pub fn steps(&self) -> &[Step] {
        &self.steps
    }

    /// Each step as a recipe of its own.
    pub fn single_steps(&self) -> impl Iterator<Item = Recipe> {
        self.steps.iter().map(|step| Recipe { steps: vec![*step], background: self.background.clone() })
    }

    /// The BLAKE3 of the file that a step `background` names, if one does.
    pub fn background_file(&self) -> Option<[u8; 32]> {
        background_ids(&self.steps).next().map(|id| id.file)
    }

    /// [`Recipe::background_file`], as long as the recipe cannot be applied because it lacks that picture.
    pub fn missing_background(&self) -> Option<[u8; 32]> {
        self.background_file().filter(|_| self.background.is_none())
    }

    /// Gives the recipe the decoded picture of [`Recipe::background_file`]. Clones of the recipe share it.
    ///
    /// # Errors
    /// [`FilterError::OtherBackground`].
    pub fn with_background(self, picture: Raster) -> Result<Recipe, FilterError> {
        if !background_ids(&self.steps).all(|id| id.fits(&picture)) {
            return Err(FilterError::OtherBackground);
        }
        Ok(Recipe { background: Some(Arc::new(picture)), ..self })
    }

    /// Whether a small copy of a picture shows what the recipe does. That is so if each step maps every pixel by
    /// itself, and similar colours to similar ones.
    pub fn shows_small(&self) -> bool {
        self.steps.iter().all(Step::shows_small)
    }

    /// Applies all steps to `source` and returns the result.
    ///
    /// The work is done by the threads of the rayon pool that this is called in. Their number does not change the
    /// result. Besides source and result, the memory holds a few rows for each step. Only before a step that needs its
    /// whole source, such as a rotation, there is a whole picture in between. `progress` is called after each band; if
    /// it returns `Break`, the work ends with [`FilterError::Cancelled`]. All sizes are computed and checked before the
    /// first pixel is made.
    ///
    /// # Errors
    /// [`FilterError`]: the raster contradicts itself or is too large, a crop reaches outside, a result
    /// would be too large, the background is missing, or the caller cancelled.
    pub fn apply(
        &self,
        source: &Raster,
        progress: &mut dyn FnMut(Progress) -> ControlFlow<()>,
    ) -> Result<Raster, FilterError> {
        self.run(source, None, progress)
    }

    /// [`Recipe::apply`] in bands of `rows` rows of the result, at least 1, instead of as many as suit the caches. The
    /// number changes only time and memory, not the result.
    pub fn apply_in_bands(
        &self,
        source: &Raster,
        rows: u32,
        progress: &mut dyn FnMut(Progress) -> ControlFlow<()>,
    ) -> Result<Raster, FilterError> {
        self.run(source, Some(rows), progress)
    }

    /// Prepares each step for the shape that the one before it gives. After this, all sizes are known.
    pub(crate) fn plans(&self, mut shape: Shape, bits: u8) -> Result<Vec<Plan>, FilterError> {
        if self.missing_background().is_some() {
            return Err(FilterError::BackgroundMissing);
        }
        self.background.as_deref().map_or(Ok(()), Raster::check)?;
        let mut plans: Vec<Plan> = Vec::new();
        for step in &self.steps {
            let mut plan = Plan::new(*step, shape, bits)?;
            if let Some(picture) = &self.background {
                plan.set_background(picture);
            }
            shape = plan.result_shape();
            let is_joined = plans.last_mut().is_some_and(|last| last.join(&plan));
            if !is_joined {
                plans.push(plan);
            }
        }
        Ok(plans)
    }

    /// Applies the steps in bands of `band_rows` rows; if that is `None`, of as many as suit the caches.
    fn run(
        &self,
        source: &Raster,
        band_rows: Option<u32>,
        progress: &mut dyn FnMut(Progress) -> ControlFlow<()>,
    ) -> Result<Raster, FilterError> {
        source.check()?;
        let mut plans = self.plans(source.shape(), source.samples.bits())?;
        // For the progress, each row of a chain's result counts once for each of its steps.
        let work = |chain: &[Plan]| chain.len() as u64 * u64::from(chain::result_shape(chain).height);
        // A step that does not stream begins a new chain, because it needs its whole source first.
        let total = plans.chunk_by(|_, next| next.can_stream()).map(work).sum();
        let mut work_before = 0;
        let mut result: Option<Raster> = None;
        for chain in plans.chunk_by_mut(|_, next| next.can_stream()) {
            let (steps, input) = (chain.len() as u64, result.as_ref().unwrap_or(source));
            let mut report_rows =
                |rows_done| progress(Progress { done: work_before + steps * u64::from(rows_done), total });
            // Only the first step of a chain may need a pass over all pixels beforehand, for a histogram for example.
            survey_pass::complete_tables(&mut chain[0], input, &mut report_rows)?;
            result = Some(chain::run(chain, input, band_rows, &mut report_rows)?);
            work_before += work(chain);
        }
        Ok(result.expect("a recipe has at least one step"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(text: &str, expect: Result<&str, &str>) {
        let found = text.parse::<Recipe>();
        match (&found, expect) {
            (Ok(recipe), Ok(canonical)) => assert_eq!(recipe.to_string(), canonical),
            (Err(error), Err(message)) => assert_eq!(error.to_string(), message),
            _ => panic!("{text}: {found:?}"),
        }
    }

    #[test]
    fn every_recipe_has_one_canonical_text() {
        check("grayscale+blur:2", Ok("grayscale+blur:2"));
        check(" GrayScale + blur: 2.0 ", Ok("grayscale+blur:2"));
        check("blur:2.50+blur:007", Ok("blur:2.5+blur:7"));
        check("sharpen:1", Ok("sharpen"));
        check("sharpen:1.0,1.000", Ok("sharpen"));
        check("sharpen:0.5,1", Ok("sharpen:0.5"));
        check("sharpen:1,2", Ok("sharpen:1,2"));
        check("oil:4,20", Ok("oil:4"));
        check("oil:4,020", Ok("oil:4"));
        check("rotate:90.0+rotate:-90+rotate:-180.00", Ok("rotate:90+rotate:270+rotate:180"));
        check("rotate:1.50+rotate:358.5+rotate:-0", Ok("rotate:1.5+rotate:-1.5+rotate:0"));
        check("cartoon:05+pencil:5.0+pencil:2.50", Ok("cartoon+pencil+pencil:2.5"));
        check("brightness:-0", Ok("brightness:0"));
        check("brightness:-010", Ok("brightness:-10"));
        check("resize:800X600", Ok("resize:800x600"));
        check("resize:800x800", Ok("resize:800"));
        check("crop:01,2,3,4", Ok("crop:1,2,3,4"));
        check("gamma:2.20", Ok("gamma:2.2"));
        check("levels: 010 , 200", Ok("levels:10,200"));
        check("levels:10,200,1.0", Ok("levels:10,200"));
        check("levels:10,200,1.5", Ok("levels:10,200,1.5"));
        check(
            "transfer: 60.50,-2.0,5,20,3.125,0 + transfer:0,-0,0,0,0,0",
            Ok("transfer:60.5,-2,5,20,3.125,0+transfer:0,0,0,0,0,0"),
        );
        check("enhance:100+enhance:050", Ok("enhance+enhance:50"));
        check("posterize:04", Ok("posterize:4"));
        check("autolevels:0.5+autolevels:0.50", Ok("autolevels+autolevels"));
        check("AutoLevels:1.50", Ok("autolevels:1.5"));
        check("clahe:2,8+clahe:2.0", Ok("clahe+clahe"));
        check("clahe:3,8+clahe:2,04", Ok("clahe:3+clahe:2,4"));
        check("Flip: H +flip:V", Ok("flip:h+flip:v"));
    }

    #[test]
    fn errors_name_the_thing_and_the_value() {
        check("", Err("the recipe is empty"));
        check("sepia++invert", Err("step 2 of the recipe is empty"));
        check("greyscale", Err("unknown filter \"greyscale\""));
        check("watercolour", Err("unknown filter \"watercolour\""));
        check("\u{1b}[31m", Err("unknown filter \"\\u{1b}[31m\""));
        check("sepia:1", Err("sepia takes no parameters, not 1 of them"));
        check("blur", Err("blur takes one parameter, SIGMA, not 0 of them"));
        check("blur:x", Err("blur: sigma \"x\" is not a number like 2 or 0.5"));
        check("blur:2.1234", Err("blur: sigma 2.1234 has more than 3 decimals"));
        check("rotate:x", Err("rotate: angle \"x\" is not a number like 2 or 0.5"));
        check("rotate:--1", Err("rotate: angle \"--1\" is not a number like 2 or 0.5"));
        check("rotate:-1.2345", Err("rotate: angle -1.2345 has more than 3 decimals"));
        check("flip:x", Err("flip: \"x\" is not h (left and right) or v (top and bottom)"));
        check("levels:20", Err("levels takes two or three parameters, BLACK,WHITE and GAMMA, not 1 of them"));
        check("levels:200,100", Err("levels: white 100 is out of range 201-255"));
        check("equalize:1", Err("equalize takes no parameters, not 1 of them"));
        check("clahe:1,2,3", Err("clahe takes at most two parameters, CLIP and TILES, not 3 of them"));
        check("threshold:50%", Err("threshold: t \"50%\" is not a whole number"));
        check("crop:1,2,0,4", Err("crop: width 0 is out of range 1-1000000"));
        check("resize:0", Err("resize: size 0 is out of range 1-1000000"));
        check("resize:1x", Err("resize: size \"\" is not a whole number of pixels"));
        let near = "invert+sepai".parse::<Recipe>().unwrap_err();
        assert_eq!(near.hint(), "did you mean sepia?");
        let unknown = "watercolour".parse::<Recipe>().unwrap_err();
        assert!(unknown.hint().contains("grayscale, sepia"));
        assert_eq!("blur:999".parse::<Recipe>().unwrap_err().hint(), "for example blur:2");
    }

    #[test]
    fn every_limit_at_it_and_one_past_it() {
        check("brightness:255+brightness:-255", Ok("brightness:255+brightness:-255"));
        check("brightness:256", Err("brightness: n 256 is out of range -255 to 255"));
        check("brightness:-256", Err("brightness: n -256 is out of range -255 to 255"));
        check("contrast:100+contrast:-100", Ok("contrast:100+contrast:-100"));
        check("contrast:101", Err("contrast: n 101 is out of range -100 to 100"));
        check("contrast:-101", Err("contrast: n -101 is out of range -100 to 100"));
        check("blur:0.1+blur:250", Ok("blur:0.1+blur:250"));
        check("blur:0.099", Err("blur: sigma 0.099 is out of range 0.1-250"));
        check("blur:250.001", Err("blur: sigma 250.001 is out of range 0.1-250"));
        check("sharpen:10,250+sharpen:0,0.1", Ok("sharpen:10,250+sharpen:0,0.1"));
        check("sharpen:10.001", Err("sharpen: amount 10.001 is out of range 0-10"));
        check("sharpen:1,250.001", Err("sharpen: sigma 250.001 is out of range 0.1-250"));
        check("box:1+box:0500", Ok("box:1+box:500"));
        check("box:0", Err("box: r 0 is out of range 1-500"));
        check("box:501", Err("box: r 501 is out of range 1-500"));
        check("box:-1", Err("box: r \"-1\" is not a whole number"));
        check("median:1+median:50", Ok("median:1+median:50"));
        check("median:0", Err("median: r 0 is out of range 1-50"));
        check("median:51", Err("median: r 51 is out of range 1-50"));
        check("oil:1,2+oil:20,64", Ok("oil:1,2+oil:20,64"));
        check("oil:0", Err("oil: r 0 is out of range 1-20"));
        check("oil:21", Err("oil: r 21 is out of range 1-20"));
        check("oil:4,1", Err("oil: levels 1 is out of range 2-64"));
        check("oil:4,65", Err("oil: levels 65 is out of range 2-64"));
        check("kuwahara:1+kuwahara:20", Ok("kuwahara:1+kuwahara:20"));
        check("kuwahara:0", Err("kuwahara: r 0 is out of range 1-20"));
        check("kuwahara:21", Err("kuwahara: r 21 is out of range 1-20"));
        check("gamma:0.1+gamma:10", Ok("gamma:0.1+gamma:10"));
        check("gamma:0.099", Err("gamma: g 0.099 is out of range 0.1-10"));
        check("gamma:10.001", Err("gamma: g 10.001 is out of range 0.1-10"));
        check("levels:0,1,0.1+levels:254,255,10", Ok("levels:0,1,0.1+levels:254,255,10"));
        check("levels:255,255", Err("levels: black 255 is out of range 0-254"));
        check("levels:7,7", Err("levels: white 7 is out of range 8-255"));
        check("levels:0,256", Err("levels: white 256 is out of range 1-255"));
        check("levels:0,9,0.099", Err("levels: gamma 0.099 is out of range 0.1-10"));
        check("levels:0,9,10.001", Err("levels: gamma 10.001 is out of range 0.1-10"));
        check("autolevels:0+autolevels:10", Ok("autolevels:0+autolevels:10"));
        check("autolevels:10.001", Err("autolevels: clip 10.001 is out of range 0-10"));
        check("clahe:0.1,1+clahe:40,16", Ok("clahe:0.1,1+clahe:40,16"));
        check("clahe:0.099", Err("clahe: clip 0.099 is out of range 0.1-40"));
        check("clahe:40.001", Err("clahe: clip 40.001 is out of range 0.1-40"));
        check("clahe:2,0", Err("clahe: tiles 0 is out of range 1-16"));
        check("clahe:2,17", Err("clahe: tiles 17 is out of range 1-16"));
        check(
            "transfer:100,50,-50,50,50,50+transfer:0,-50,50,0,0,0",
            Ok("transfer:100,50,-50,50,50,50+transfer:0,-50,50,0,0,0"),
        );
        check("transfer:100.001,0,0,0,0,0", Err("transfer: l 100.001 is out of range 0-100"));
        check("transfer:0,50.001,0,0,0,0", Err("transfer: a 50.001 is out of range -50 to 50"));
        check("transfer:0,0,-50.001,0,0,0", Err("transfer: b -50.001 is out of range -50 to 50"));
        check("transfer:0,0,0,50.001,0,0", Err("transfer: dl 50.001 is out of range 0-50"));
        check("transfer:0,0,0,0,51,0", Err("transfer: da 51 is out of range 0-50"));
        check("transfer:0,0,0,0,0,51", Err("transfer: db 51 is out of range 0-50"));
        check("posterize:2+posterize:64", Ok("posterize:2+posterize:64"));
        check("posterize:1", Err("posterize: n 1 is out of range 2-64"));
        check("posterize:65", Err("posterize: n 65 is out of range 2-64"));
        check("threshold:0+threshold:255", Ok("threshold:0+threshold:255"));
        check("threshold:256", Err("threshold: t 256 is out of range 0-255"));
        check("vignette:0+vignette:100", Ok("vignette:0+vignette:100"));
        check("enhance:101", Err("enhance: n 101 is out of range 0-100"));
        check("vignette:101", Err("vignette: amount 101 is out of range 0-100"));
        check("pixelate:2+pixelate:1000", Ok("pixelate:2+pixelate:1000"));
        check("pixelate:1", Err("pixelate: n 1 is out of range 2-1000"));
        check("pixelate:1001", Err("pixelate: n 1001 is out of range 2-1000"));
        check("rotate:360+rotate:-360", Ok("rotate:0+rotate:0"));
        check("rotate:360.001", Err("rotate: angle 360.001 is out of range -360 to 360"));
        check("rotate:-361", Err("rotate: angle -361 is out of range -360 to 360"));
        check("cartoon:1+cartoon:20", Ok("cartoon:1+cartoon:20"));
        check("cartoon:0", Err("cartoon: r 0 is out of range 1-20"));
        check("cartoon:21", Err("cartoon: r 21 is out of range 1-20"));
        check("pencil:0.1+pencil:250", Ok("pencil:0.1+pencil:250"));
        check("pencil:0", Err("pencil: sigma 0 is out of range 0.1-250"));
        check("pencil:250.001", Err("pencil: sigma 250.001 is out of range 0.1-250"));
        check("resize:1000000", Ok("resize:1000000"));
        check("resize:1000001", Err("resize: size 1000001 is out of range 1-1000000"));
        check("crop:1000000,0,1,1", Ok("crop:1000000,0,1,1"));
        check("crop:0,1000001,1,1", Err("crop: y 1000001 is out of range 0-1000000"));
        check(
            "brightness:99999999999999999999",
            Err("brightness: n 99999999999999999999 is out of range -255 to 255"),
        );

        let steps = |n: usize| vec!["sepia"; n].join("+");
        check(&steps(STEPS_MAX), Ok(&steps(STEPS_MAX)));
        check(&steps(STEPS_MAX + 1), Err("the recipe has 17 steps; at most 16 are allowed"));
        let padded = |len: usize| format!("{:len$}", "sepia");
        check(&padded(RECIPE_BYTES_MAX), Ok("sepia"));
        check(&padded(RECIPE_BYTES_MAX + 1), Err("the recipe has 257 bytes; at most 256 are allowed"));
    }
}
