//! Shows quickly what many recipes make of one photo. The photo is decoded and shrunk once. Each recipe is applied to a copy of the
//! size that it needs, with its lengths (crops, radii) scaled down as much as the copy is.

use std::borrow::Cow;
use std::ops::ControlFlow;
use std::sync::Arc;

use filters::{Crop, Progress, Raster, Recipe, RecipeError, Shape, Step};
use parking_lot::Mutex;

use cli::api::Result;
use decoder::explain::ExplainedError as _;

/// Longest side of the largest copy of an ordinary photo, in pixels. A photo of 12 megapixels is kept as it is.
const COPY_SIDE_MAX: u32 = 4096;
/// Number of smaller copies that are kept.
const COPIES_MAX: usize = 4;
/// Up to this side a picture is filtered at twice its size, as a radius of less than one pixel cannot be had. A larger one is
/// looked at closely, so it is made of the largest copy.
const SCALED_SIDE_MAX: u32 = 512;

type OnProgress<'a> = &'a mut dyn FnMut(Progress) -> ControlFlow<()>;

pub(crate) struct ShrunkPhoto {
    /// The shape of the photo itself.
    shape: Shape,
    pub icc: Option<Vec<u8>>,
    largest: Arc<Raster>,
    /// The one that was made last at the end.
    copies: Mutex<Vec<Arc<Raster>>>,
}

impl ShrunkPhoto {
    /// `size` is that of the photo, for which `raster` may be only a preview.
    pub(crate) fn new(raster: Raster, size: Option<(u32, u32)>, icc: Option<Vec<u8>>) -> Result<ShrunkPhoto> {
        let (width, height) =
            size.filter(|size| size.0 > 0 && size.1 > 0).unwrap_or((raster.width, raster.height));
        let shape = Shape { width, height, ..raster.shape() };
        let side_max = codec::long_side_for((raster.width, raster.height), COPY_SIDE_MAX);
        let is_small = long_side(raster.shape()) <= side_max;
        let largest = if is_small { raster } else { shrink(&raster, side_max)? };
        Ok(ShrunkPhoto { shape, icc, largest: Arc::new(largest), copies: Mutex::default() })
    }

    /// The result of the recipe, with enough pixels for a picture whose long side has `side`.
    pub(crate) fn filtered(&self, recipe: &Recipe, side: u32, on_progress: OnProgress<'_>) -> Result<Raster> {
        // The shape before each step and after the last, and how much the crops magnify.
        let (mut shapes, mut zoom) = (vec![self.shape], 1.0);
        for (index, step) in recipe.steps().iter().enumerate() {
            shapes.push(step.shape(shapes[index]).map_err(|error| error.failure())?);
            if matches!(step, Step::Crop(_) | Step::Straighten(_) | Step::Unskew(_)) {
                zoom *= f64::from(long_side(shapes[index])) / f64::from(long_side(shapes[index + 1]));
            }
        }
        let needed = (f64::from(side) * zoom).ceil() as u32;
        let copy = self.copy(match recipe.steps().first() {
            Some(Step::Resize(_)) => long_side(shapes[1]),
            _ if recipe.shows_small() => needed,
            _ if side > SCALED_SIDE_MAX => long_side(self.largest.shape()),
            // A style has no radius, and takes by far the longest.
            _ if recipe.to_string().contains("style:") => needed,
            _ => needed.saturating_mul(2),
        })?;
        let mut raster = Cow::Borrowed(&*copy);

        // The editor puts the boxes first. Together they take one pass over the picture.
        let mut boxes = Vec::new();
        for step in recipe.steps().iter().take_while(|step| matches!(step, Step::Hide(_))) {
            boxes.extend(scale(*step, self.shape, copy.shape())?.map(|step| step.to_string()));
        }
        if !boxes.is_empty() {
            raster = Cow::Owned(
                parse(&boxes.join("+"))?.apply(&copy, on_progress).map_err(|error| error.failure())?,
            );
        }

        for (single, shape) in recipe.single_steps().zip(shapes).skip(boxes.len()) {
            let step = single.steps()[0];
            let scaled = match scale(step, shape, raster.shape())? {
                None => continue,
                // Only this recipe has the picture that a background needs.
                Some(scaled) if scaled == step => single,
                Some(scaled) => parse(&scaled.to_string())?,
            };
            raster = Cow::Owned(scaled.apply(&raster, on_progress).map_err(|error| error.failure())?);
        }
        Ok(raster.into_owned())
    }

    fn copy(&self, side: u32) -> Result<Arc<Raster>> {
        if side >= long_side(self.largest.shape()) {
            return Ok(self.largest.clone());
        }
        // Held while a copy is made, as the next requests want the same one.
        let mut copies = self.copies.lock();
        if let Some(copy) = copies.iter().find(|copy| long_side(copy.shape()) == side) {
            return Ok(copy.clone());
        }
        if copies.len() == COPIES_MAX {
            copies.remove(0);
        }
        let copy = Arc::new(shrink(&self.largest, side)?);
        copies.push(copy.clone());
        Ok(copy)
    }
}

/// The step that does to a copy of the shape `copy` what `step` does to the photo of the shape `full`. `None` if the copy is too
/// small to show it.
fn scale(mut step: Step, full: Shape, copy: Shape) -> Result<Option<Step>> {
    if (full.width, full.height) == (copy.width, copy.height) {
        return Ok(Some(step));
    }
    let factor = (f64::from(long_side(copy)) / f64::from(long_side(full))).min(1.0);
    let scaled = |length: u32| (f64::from(length) * factor).round() as u32;
    let scale_box = |area: &mut Crop| {
        (area.x, area.y) = (scaled(area.x).min(copy.width - 1), scaled(area.y).min(copy.height - 1));
        area.width = scaled(area.width).clamp(1, copy.width - area.x);
        area.height = scaled(area.height).clamp(1, copy.height - area.y);
    };
    // Sigmas are in thousandths of a pixel. What paints or draws keeps its least size, so that it can be told from the photo.
    let (length, least) = match &mut step {
        Step::Blur(blur) => (&mut blur.sigma, 100),
        Step::Sharpen(sharpen) => (&mut sharpen.sigma, 100),
        Step::Pencil(pencil) => (&mut pencil.sigma, 500),
        Step::Oil(oil) => (&mut oil.radius, 1),
        Step::Kuwahara(kuwahara) => (&mut kuwahara.radius, 1),
        Step::Cartoon(cartoon) => (&mut cartoon.radius, 1),
        Step::Box(mean) if scaled(mean.radius) == 0 => return Ok(None),
        Step::Box(mean) => (&mut mean.radius, 1),
        Step::Median(median) if scaled(median.radius) == 0 => return Ok(None),
        Step::Median(median) => (&mut median.radius, 1),
        Step::Pixelate(block) if scaled(block.0) < 2 => return Ok(None),
        Step::Pixelate(block) => (&mut block.0, 2),
        Step::Crop(crop) => {
            scale_box(crop);
            return Ok(Some(step));
        }
        Step::Hide(hide) => {
            scale_box(&mut hide.0);
            return Ok(Some(step));
        }
        Step::Unskew(unskew) => return Ok(unskew.scaled(full, copy).map(Step::Unskew)),
        Step::Resize(_) => {
            return Ok(step
                .shape(full)
                .is_ok_and(|result| long_side(result) < long_side(copy))
                .then_some(step));
        }
        Step::Backdrop(_) => {
            let inner = parse(step.to_string().trim_start_matches("backdrop:"))?.steps()[0];
            return Ok(scale(inner, full, copy)?.and_then(filters::Backdrop::new).map(Step::Backdrop));
        }
        _ => return Ok(Some(step)),
    };
    *length = scaled(*length).max(least.min(*length));
    Ok(Some(step))
}

fn shrink(raster: &Raster, side: u32) -> Result<Raster> {
    let resize = parse(&format!("resize:{side}"))?;
    resize.apply(raster, &mut |_| ControlFlow::Continue(())).map_err(|error| error.failure())
}

fn parse(text: &str) -> Result<Recipe> {
    text.parse().map_err(|error: RecipeError| error.failure())
}

fn long_side(shape: Shape) -> u32 {
    shape.width.max(shape.height)
}
