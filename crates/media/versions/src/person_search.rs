//! Decides whether `background` or `backdrop` finds a person in a picture.
//!
//! A recipe only gives pixels. So the person is looked for once more here, on a small copy: it is what `background:none` leaves.

use std::ops::ControlFlow;

use filters::{Raster, Recipe, Samples, Step};

/// The network sees 256 pixels a side, so a larger copy would tell no more.
const CUT_OUT: &str = "resize:512+background:none";
/// In landscapes the network often takes a few percent for a person. Less than one pixel in so many counts as nobody.
const PIXELS_PER_SPECK: usize = 20;

/// How many steps come before the first that looks for a person. `None` if none does.
pub fn steps_before_search(recipe: &Recipe) -> Option<usize> {
    recipe.steps().iter().position(|step| matches!(step, Step::Background(_) | Step::Backdrop(_)))
}

/// Whether the recipe looks for a person in this picture, and finds none.
pub fn finds_nobody(recipe: &Recipe, picture: &Raster) -> bool {
    let Some(cut_out) = cut_out_person(recipe, picture) else { return false };

    let person_pixels = match &cut_out.samples {
        Samples::U8(samples) => count_opaque(samples, u8::MAX / 2),
        Samples::U16(samples) => count_opaque(samples, u16::MAX / 2),
    };
    person_pixels * PIXELS_PER_SPECK < cut_out.width as usize * cut_out.height as usize
}

fn cut_out_person(recipe: &Recipe, picture: &Raster) -> Option<Raster> {
    // An earlier step may have cropped the person away, or painted over them.
    let earlier_steps = &recipe.steps()[..steps_before_search(recipe)?];
    let mut steps: Vec<String> = earlier_steps.iter().map(Step::to_string).collect();
    steps.push(CUT_OUT.to_owned());

    let search: Recipe = steps.join("+").parse().ok()?;
    search.apply(picture, &mut |_| ControlFlow::Continue(())).ok()
}

fn count_opaque<T: PartialOrd + Copy>(rgba: &[T], half: T) -> usize {
    rgba.iter().skip(3).step_by(4).filter(|alpha| **alpha > half).count()
}
