//! Where a recipe moves the box around a face.

use filters::{Flip, Recipe, Rotate, Step};

/// Where a box of a picture with this width and height is in its version. A box is left, top, width and height, as fractions of
/// the sides; after a crop it may lie outside. `None` after a turn by another angle than a right one, after `unskew`, and if
/// the face is hidden.
pub fn moved(recipe: &Recipe, (width, height): (u32, u32), mut area: [f64; 4]) -> Option<[f64; 4]> {
    let mut size = [width, height].map(f64::from);

    for step in recipe.steps() {
        let [x, y, width, height] = area;
        match step {
            Step::Flip(Flip::Horizontal) => area[0] = 1.0 - x - width,
            Step::Flip(Flip::Vertical) => area[1] = 1.0 - y - height,
            Step::Rotate(Rotate::By(_)) | Step::Straighten(_) | Step::Unskew(_) => return None,
            Step::Hide(hide) => {
                let covers = |start: u32, length: u32, centre: f64| {
                    (f64::from(start)..f64::from(start + length)).contains(&centre)
                };
                let centre = [(x + width / 2.0) * size[0], (y + height / 2.0) * size[1]];
                if covers(hide.0.x, hide.0.width, centre[0]) && covers(hide.0.y, hide.0.height, centre[1]) {
                    return None;
                }
            }
            Step::Rotate(Rotate::Turn(turn)) => {
                for _ in 0..turn.degrees() / 90 {
                    let [x, y, width, height] = area;
                    area = [1.0 - y - height, x, height, width];
                    size.reverse();
                }
            }
            Step::Crop(crop) => {
                let [left, top, across, down] = [crop.x, crop.y, crop.width, crop.height].map(f64::from);
                area = [
                    (x * size[0] - left) / across,
                    (y * size[1] - top) / down,
                    width * size[0] / across,
                    height * size[1] / down,
                ];
                size = [across, down];
            }
            Step::Resize(fit) => {
                let scale = (f64::from(fit.width) / size[0]).min(f64::from(fit.height) / size[1]);
                size = size.map(|side| side * scale);
            }
            _ => {}
        }
    }
    Some(area)
}
