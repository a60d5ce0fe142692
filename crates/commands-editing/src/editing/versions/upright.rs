//! Writes the turn of a photo into a recipe.
//!
//! A recipe works on the file, and its result is shown turned as the photo is. That is wrong for a step that depends on which way
//! is up. So such a step is put between two rotations: `background:white` becomes `rotate:90+background:white+rotate:270`. That is
//! an ordinary recipe, which every release can verify.

use filters::{Recipe, Step};
use lab_client::AlgorithmCall;

use commands_core::outsiders::places::shape_for_filters;
use commands_core::prelude::*;

/// Who has worded a recipe.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Wording {
    /// A person, who means the sides of the photo as they see it.
    #[default]
    Typed,
    /// The gallery's editor, whose flips and sizes count the sides of the file already.
    Editor,
    /// Members have voted on this very text.
    Final,
}

/// Whether what a recipe of the editor makes of a photo depends on how its album has turned it.
pub fn depends_on_turn(recipe: &str) -> bool {
    ["rotate", "background", "backdrop"].iter().any(|filter| filters::edit::has_filter(recipe, filter))
}

/// The recipe that does to this picture what its author sees. Doing this twice changes nothing more.
pub fn upright(album: &Album, picture: &BlobHash, recipe: &Recipe, wording: Wording) -> Result<Recipe> {
    if wording == Wording::Final {
        return Ok(recipe.clone());
    }

    let steps = recipe.steps();
    let degrees = degrees_of_steps(album, picture, recipe, wording);
    let mut texts = Vec::new();
    let mut start = 0;

    for run in degrees.chunk_by(|one, next| one == next) {
        let end = start + run.len();
        let (there, back) = (format!("rotate:{}", run[0]), format!("rotate:{}", 360 - run[0]));
        let own_texts = steps[start..end].iter().map(Step::to_string);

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

    if texts.len() == steps.len() {
        return Ok(recipe.clone());
    }
    texts.join("+").parse().map_err(|_| {
        let message = "the photo is turned, and the recipe is too long to add the steps that set it upright";
        Failure::new(Code::TooLarge, message, "apply the recipe in two parts")
    })
}

/// By how much the picture has to be rotated for each step.
fn degrees_of_steps(album: &Album, picture: &BlobHash, recipe: &Recipe, wording: Wording) -> Vec<u16> {
    let turn = album.turn(picture);
    let steps = recipe.steps();

    // Positions count the pixels of the file. Changing a step before them would move a box off the face that it hides.
    let has_position = |step: &Step| matches!(step, Step::Crop(_) | Step::Hide(_) | Step::Unskew(_));
    let centred_crops = centred_crops(album, picture, steps);
    let are_sides_swapped = wording == Wording::Typed && matches!(turn, 90 | 270);

    let degrees_of = |(index, step): (usize, &Step)| {
        let mut positions = (index..steps.len()).filter(|later| has_position(&steps[*later]));
        match step {
            Step::Background(_) => (turn + 360 - turn_of_background(album, step)) % 360,
            Step::Backdrop(_) => turn,
            Step::Flip(_) if are_sides_swapped => {
                let is_free = positions.all(|later| centred_crops.contains(&later));
                if is_free { turn } else { 0 }
            }
            Step::Resize(fit)
                if are_sides_swapped && fit.width != fit.height && positions.next().is_none() =>
            {
                turn
            }
            _ => 0,
        }
    };
    steps.iter().enumerate().map(degrees_of).collect()
}

/// Which of the steps crop to the middle, as `crop square` does. They keep the same part however the picture was flipped.
fn centred_crops(album: &Album, picture: &BlobHash, steps: &[Step]) -> BTreeSet<usize> {
    let mut centred = BTreeSet::new();
    if !steps.iter().any(|step| matches!(step, Step::Flip(_))) {
        return centred;
    }
    let file = album.images_of_blob(picture).pop().and_then(|view| view.image.shape);
    let Some(mut shape) = file.as_ref().and_then(shape_for_filters) else { return centred };

    let is_centred = |start: u32, length: u32, side: u32| (2 * start + length).abs_diff(side) <= 1;
    for (index, step) in steps.iter().enumerate() {
        if let Step::Crop(crop) = step
            && is_centred(crop.x, crop.width, shape.width)
            && is_centred(crop.y, crop.height, shape.height)
        {
            centred.insert(index);
        }

        // A step that does not fit fails later.
        let Ok(result) = step.shape(shape) else { break };
        shape = result;
    }
    centred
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
