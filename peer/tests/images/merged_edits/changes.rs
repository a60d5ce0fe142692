//! The changes that the members make, and how the test reads the steps of a recipe.

use std::collections::BTreeSet;
use std::ops::ControlFlow;

use filters::edit::{Edit, Replacing};
use filters::{Channels, Raster, Recipe, Samples, Shape};

/// Wide enough to be made smaller for a style, and low enough that its pixels can be marked for each box.
const WIDTH: u32 = 2000;
const HEIGHT: u32 = 600;
/// A box of 9 pixels grows a little with each straightening.
const CONVERTED_SIDE_MAX: usize = 80;
/// It comes and goes with a style, and with the size of a crop.
pub(super) const STYLE_SIZE: &str = "resize:1500";

#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) enum Change {
    /// A look, or a style.
    Look,
    /// A crop, a quarter turn, or a straightening.
    Crop,
    Shadows,
    Warmth,
    Hide,
    NoLook,
    /// Takes all boxes away, as the editor can.
    Uncover,
    /// Takes all steps away that move pixels.
    Uncrop,
}

pub(super) fn is_box(step: &str) -> bool {
    step.starts_with("hide")
}

fn numbers_of_box(step: &str) -> [usize; 4] {
    let numbers: Vec<usize> = step.split([':', ',']).filter_map(|part| part.parse().ok()).collect();
    numbers.try_into().unwrap()
}

/// Whether one of these steps covers all that a box does.
pub(super) fn covers(steps: &[String], hidden: &str) -> bool {
    let [x, y, width, height] = numbers_of_box(hidden);
    let mut boxes = steps.iter().filter(|step| is_box(step)).map(|step| numbers_of_box(step));

    boxes.any(|[left, top, across, down]| {
        left <= x && top <= y && left + across >= x + width && top + down >= y + height
    })
}

pub(super) fn is_move(step: &str) -> bool {
    ["crop", "rotate", "straighten"].iter().any(|filter| step.starts_with(filter))
}

/// Each box, and each step that cuts with the moves before it.
pub(super) fn cuts_of(steps: &[String]) -> BTreeSet<String> {
    let mut cuts: BTreeSet<String> = steps.iter().filter(|step| is_box(step)).cloned().collect();
    let mut moves = String::new();

    for step in steps.iter().filter(|step| is_move(step)) {
        moves += step;
        if !step.starts_with("rotate") {
            cuts.insert(moves.clone());
        }
    }
    cuts
}

pub(super) fn steps_of(recipe: &impl ToString) -> Vec<String> {
    recipe.to_string().split_terminator('+').map(str::to_owned).collect()
}

pub(super) fn shape() -> Option<crdt::fact::Shape> {
    Some(crdt::fact::Shape { media: "image/jpeg".into(), width: WIDTH, height: HEIGHT })
}

/// The steps after a change. `number` differs from one change to the next.
pub(super) fn changed(earlier: &[String], change: Change, number: u32) -> Vec<String> {
    let mut size = Shape { width: WIDTH, height: HEIGHT, channels: Channels::Rgb };
    for step in earlier {
        size = step.parse::<Recipe>().unwrap().steps()[0].shape(size).unwrap();
    }

    let new_steps = match (change, number % 3) {
        (Change::Look, 0) => format!(
            "{STYLE_SIZE}+style:{}+oil:{},{}",
            ["ink", "wave"][number as usize % 2],
            number % 20 + 1,
            number / 2 + 2
        ),
        (Change::Look, _) => format!("look:vivid,{number}"),
        (Change::Crop, 0) => "rotate:90".to_owned(),
        (Change::Crop, 1) => format!("straighten:1.{number}1"),
        (Change::Crop, _) => {
            format!("crop:{},0,{},{}", number / 3, size.width * 9 / 10, size.height * 9 / 10)
        }
        (Change::Shadows, _) => format!("shadows:{number}"),
        (Change::Warmth, _) => format!("warmth:{number}"),
        (Change::Hide, _) => format!("hide:{},{},9,9", number * 4, size.height / 2),
        (Change::NoLook, _) => "look:vivid,0".to_owned(),
        (Change::Uncover, _) => return earlier.iter().filter(|step| !is_box(step)).cloned().collect(),
        (Change::Uncrop, _) => return earlier.iter().filter(|step| !is_move(step)).cloned().collect(),
    };

    // As `resize:auto` does, this leaves a small picture as it is.
    let is_small = size.width.max(size.height) <= 1500;
    let new_steps =
        if is_small { new_steps.trim_start_matches(STYLE_SIZE).trim_start_matches('+') } else { &new_steps };
    let edit = Edit::read((WIDTH, HEIGHT), &earlier.join("+")).unwrap();
    let later = steps_of(&edit.changed(&new_steps.parse().unwrap(), Replacing::SameKinds));

    let is_right = change != Change::Hide || is_covered(new_steps, earlier, &later);
    assert!(is_right, "{later:?} shows what {new_steps} covers on {earlier:?}");
    later
}

/// Whether the boxes of `later` cover what the member saw where they drew a box on the picture of `earlier`. It marks the pixels
/// of the original that are in no box, and lets the filters move them. So it does not rely on the conversion of boxes.
fn is_covered(drawn: &str, earlier: &[String], later: &[String]) -> bool {
    let mut marks = vec![u8::MAX; (WIDTH * HEIGHT) as usize];
    for step in later.iter().take_while(|step| is_box(step)) {
        let [x, y, width, height] = numbers_of_box(step);
        assert!(width.max(height) <= CONVERTED_SIDE_MAX, "{drawn} on {earlier:?} has grown to {step}");

        for row in marks.chunks_mut(WIDTH as usize).skip(y).take(height) {
            row[x..x + width].fill(0);
        }
    }
    let original = Raster::new(WIDTH, HEIGHT, Channels::Gray, Samples::U8(marks)).unwrap();

    let moves = earlier.iter().filter(|step| is_move(step) || *step == STYLE_SIZE).cloned();
    let steps: Vec<String> = moves.chain([drawn.replace("hide", "crop")]).collect();
    let recipe: Recipe = steps.join("+").parse().unwrap();
    let under_box = recipe.apply(&original, &mut |_| ControlFlow::Continue(())).unwrap();

    matches!(&under_box.samples, Samples::U8(marks) if marks.iter().all(|mark| *mark == 0))
}

#[test]
fn the_marks_show_a_box_that_was_not_converted() {
    let drawn = "hide:40,200,9,9";
    for moves in ["rotate:90", "crop:1,0,1800,540", "straighten:1.11", STYLE_SIZE] {
        assert!(!is_covered(drawn, &steps_of(&moves), &steps_of(&format!("{drawn}+{moves}"))), "{moves}");
    }
}

/// The steps that `later` has gained.
pub(super) fn gained(earlier: &[String], later: &[String]) -> Vec<String> {
    later.iter().filter(|step| !earlier.contains(step) && *step != STYLE_SIZE).cloned().collect()
}
