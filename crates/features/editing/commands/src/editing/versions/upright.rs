//! Writes the turn of a photo into a recipe.
//!
//! A recipe works on the file, and its result is shown turned as the photo is. That is wrong for a step that depends on which way
//! is up. So such a step is put between two rotations: `background:white` becomes `rotate:90+background:white+rotate:270`. That is
//! an ordinary recipe, which every release can verify.
//!
//! Typed positions count the pixels of the picture as it is shown. They are converted into those of the file.

use decoder::explain::ExplainedError as _;
use filters::edit::filter_of;
use filters::{Recipe, Shape, Step};
use lab_client::AlgorithmCall;

use commands_core::outsiders::places::shape_for_filters;
use commands_core::prelude::*;

/// Who has worded a recipe.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Wording {
    /// A person, who means the sides and the pixels of the photo as they see it.
    #[default]
    Typed,
    /// The gallery's editor, whose flips, sizes and positions count the sides of the file already.
    Editor,
    /// Members have voted on this very text.
    Final,
}

/// Whether what a recipe of the editor makes of a photo depends on how its album has turned it.
pub fn depends_on_turn(recipe: &str) -> bool {
    ["rotate", "background", "backdrop"].iter().any(|filter| filters::edit::has_filter(recipe, filter))
}

/// The recipe that does to this picture what its author sees.
pub fn upright(album: &Album, picture: &BlobHash, recipe: &Recipe, wording: Wording) -> Result<Recipe> {
    if wording == Wording::Final {
        return Ok(recipe.clone());
    }

    let steps = recipe.steps();
    let degrees = degrees_of_steps(album, picture, recipe, wording);
    let in_file = match wording {
        Wording::Typed => with_positions_in_file(album, picture, steps)?,
        Wording::Editor | Wording::Final => steps.iter().map(Step::to_string).collect(),
    };
    let mut texts = Vec::new();
    let mut start = 0;

    for run in degrees.chunk_by(|one, next| one == next) {
        let end = start + run.len();
        let (there, back) = (format!("rotate:{}", run[0]), format!("rotate:{}", 360 - run[0]));
        let own_texts = in_file[start..end].iter().cloned();

        let is_rotation = |step: &&Step| matches!(step, Step::Rotate(_));
        let before = steps[..start].iter().rfind(is_rotation).map(Step::to_string);
        let after = steps[end..].iter().find(is_rotation).map(Step::to_string);
        let is_upright_already = before.as_ref() == Some(&there) && after.as_ref() == Some(&back);

        if run[0] == 0 || is_upright_already {
            texts.extend(own_texts);
        } else {
            texts.push(there);
            texts.extend(own_texts);
            texts.push(back);
        }
        start = end;
    }

    let text = texts.join("+");
    if text == recipe.to_string() {
        return Ok(recipe.clone());
    }
    text.parse().map_err(|_| {
        let message = "the photo is turned, and the recipe is too long to add the steps that set it upright";
        Failure::new(Code::TooLarge, message, "apply the recipe in two parts")
    })
}

/// By how much the picture has to be rotated for each step.
fn degrees_of_steps(album: &Album, picture: &BlobHash, recipe: &Recipe, wording: Wording) -> Vec<u16> {
    let turn = album.turn(picture);
    let are_sides_swapped = wording == Wording::Typed && matches!(turn, 90 | 270);

    let degrees_of = |step: &Step| match step {
        Step::Background(_) => (turn + 360 - turn_of_background(album, step)) % 360,
        Step::Backdrop(_) => turn,
        Step::Flip(_) if are_sides_swapped => turn,
        Step::Resize(fit) if are_sides_swapped && fit.width != fit.height => turn,
        _ => 0,
    };
    recipe.steps().iter().map(degrees_of).collect()
}

/// The texts of typed steps, with their positions in the pixels of the file. Fails if a position lies outside the picture.
fn with_positions_in_file(album: &Album, picture: &BlobHash, steps: &[Step]) -> Result<Vec<String>> {
    let quarters = album.turn(picture) / 90;
    let file = album.images_of_blob(picture).pop().and_then(|view| view.image.shape);
    let Some(file) = file.as_ref().and_then(shape_for_filters).filter(|_| quarters > 0) else {
        return Ok(steps.iter().map(Step::to_string).collect());
    };

    let mut seen = if quarters % 2 == 1 { sideways(file) } else { file };
    let mut texts = Vec::new();
    for step in steps {
        let result = step.shape(seen).map_err(|error| error.failure())?;

        let (mut text, mut shape) = (step.to_string(), seen);
        for _ in 0..quarters {
            text = before_quarter_turn(text, shape);
            shape = sideways(shape);
        }
        texts.push(text);
        seen = result;
    }
    Ok(texts)
}

fn sideways(shape: Shape) -> Shape {
    Shape { width: shape.height, height: shape.width, ..shape }
}

/// The step with the same positions in the picture before it was turned clockwise by a quarter. It has to fit the `turned` picture.
fn before_quarter_turn(step: String, turned: Shape) -> String {
    let filter = filter_of(&step);
    let numbers: Vec<u32> = step.split([':', ',']).filter_map(|part| part.parse().ok()).collect();
    let point_before = |x: u32, y: u32| format!("{y},{}", turned.width - x);

    // What is seen at the upper right was at the upper left before the turn.
    match (filter, &numbers[..]) {
        ("crop" | "hide", &[x, y, width, height]) => {
            // A box may reach over the edge.
            let (width, height) = (width.min(turned.width - x), height.min(turned.height - y));
            format!("{filter}:{},{height},{width}", point_before(x + width, y))
        }
        ("unskew", _) => {
            let mut corners =
                Vec::from_iter(numbers.chunks(2).map(|corner| point_before(corner[0], corner[1])));
            corners.rotate_left(1);
            format!("unskew:{}", corners.join(","))
        }
        _ => step,
    }
}

/// A recipe cannot rotate its background, so the photo is rotated until both lie the same way.
fn turn_of_background(album: &Album, step: &Step) -> u16 {
    let file = step.to_string().parse::<Recipe>().ok().and_then(|recipe| recipe.background_file());
    let Some(background) = file.and_then(|file| album.images_of_blob(&BlobHash(file)).pop()) else {
        return 0;
    };

    // A generated picture stands upright in its file, even if it was turned along with the photo that it was made for.
    let version = background.image.version.as_ref();
    if version.is_some_and(|version| AlgorithmCall::is_in(&version.recipe)) {
        return 0;
    }
    album.turn(&background.image.hash)
}
