//! Where the cuts of an edit lie in its original.
//!
//! `cuts.rs` compares steps by their text, so a tighter crop or a moved box counts as a lost cut. That is right where nobody looks.
//! A person who is asked about it would be asked in vain, so this file follows each cut back to the pixels of the original.

use filters::limits::{PIXELS_MAX, SIDE_MAX};
use filters::{Channels, Recipe, Shape, Step};

/// In pixels of the original. The editor rounds a box to whole pixels when it moves the box to the front of a recipe.
const TOLERANCE: f64 = 0.6;
/// The same for a crop that the editor has mirrored, whose place and size are both rounded.
const CORNER_TOLERANCE: f64 = 2.0;

type Point = [f64; 2];

/// The corners of a convex area, in their order around it.
#[derive(Clone, Copy)]
struct Area([Point; 4]);

impl Area {
    fn rectangle([left, top]: Point, [right, bottom]: Point) -> Self {
        Area([[left, top], [right, top], [right, bottom], [left, bottom]])
    }

    /// How far a point lies on the inner side of the edge that begins at this corner.
    fn depth(&self, corner: usize, [x, y]: Point) -> f64 {
        let [from_x, from_y] = self.0[corner];
        let [to_x, to_y] = self.0[(corner + 1) % 4];
        let (across, down) = (to_x - from_x, to_y - from_y);

        // A flip reverses the order of the corners, and with it the sign of each bend.
        let side = across * (y - from_y) - down * (x - from_x);
        side * bend_at(&self.0, corner).signum() / across.hypot(down)
    }

    fn contains(&self, other: &Area) -> bool {
        (0..4).all(|corner| other.0.iter().all(|point| self.depth(corner, *point) >= -TOLERANCE))
    }

    /// Whether one of its edges has all of the other area on its outer side.
    fn excludes(&self, other: &Area) -> bool {
        (0..4).any(|corner| other.0.iter().all(|point| self.depth(corner, *point) <= 0.0))
    }
}

/// The cross product of the edges that meet at a corner.
fn bend_at(corners: &[Point; 4], corner: usize) -> f64 {
    let [before, here, after] = [3, 0, 1].map(|offset| corners[(corner + offset) % 4]);
    (here[0] - before[0]) * (after[1] - here[1]) - (here[1] - before[1]) * (after[0] - here[0])
}

/// `None` for a size that no filter takes. The size in an entry is only its author's claim.
pub fn shape_for_filters(file: &crdt::fact::Shape) -> Option<Shape> {
    let (width, height) = (file.width, file.height);
    let pixels = u64::from(width) * u64::from(height);

    let fits = width.max(height) <= SIDE_MAX && (1..=PIXELS_MAX).contains(&pixels);
    fits.then_some(Shape { width, height, channels: Channels::Rgb })
}

fn size_of_shape(shape: Shape) -> Point {
    [f64::from(shape.width), f64::from(shape.height)]
}

/// One step, with the sizes of its source and its result.
struct SizedStep {
    step: Step,
    numbers: Vec<f64>,
    source: Point,
    result: Point,
}

impl SizedStep {
    fn new(step: Step, source: Shape, result: Shape) -> Self {
        let text = step.to_string();
        let numbers = text.split([':', ',']).filter_map(|part| part.parse().ok()).collect();
        SizedStep { step, numbers, source: size_of_shape(source), result: size_of_shape(result) }
    }

    fn number(&self, index: usize) -> f64 {
        self.numbers.get(index).copied().unwrap_or_default()
    }

    /// Where a point of the result lies in the source.
    fn point_before(&self, [x, y]: Point) -> Point {
        let [width, height] = self.source;
        let (share_across, share_down) = (x / self.result[0], y / self.result[1]);

        match self.step {
            Step::Crop(_) => [x + self.number(0), y + self.number(1)],
            Step::Flip(filters::Flip::Horizontal) => [width - x, y],
            Step::Flip(filters::Flip::Vertical) => [x, height - y],
            Step::Rotate(_) | Step::Straighten(_) => {
                let (sine, cosine) = self.number(0).to_radians().sin_cos();
                let (across, down) = (x - self.result[0] / 2.0, y - self.result[1] / 2.0);
                [width / 2.0 + across * cosine + down * sine, height / 2.0 + down * cosine - across * sine]
            }
            Step::Unskew(_) => self.point_before_unskew(share_across, share_down),
            _ => [share_across * width, share_down * height],
        }
    }

    /// In a projection each corner weighs as much as the outline bends at the opposite one.
    fn point_before_unskew(&self, across: f64, down: f64) -> Point {
        let corners = [0, 2, 4, 6].map(|index| [self.number(index), self.number(index + 1)]);
        let shares =
            [(1.0 - across) * (1.0 - down), across * (1.0 - down), across * down, (1.0 - across) * down];
        let weights = [0, 1, 2, 3].map(|corner| shares[corner] * bend_at(&corners, corner + 2));
        let total: f64 = weights.iter().sum();

        [0, 1].map(|axis| {
            let weighted = corners.iter().zip(weights).map(|(corner, weight)| corner[axis] * weight);
            weighted.sum::<f64>() / total
        })
    }
}

/// What a picture shows of its original.
pub(super) struct Places {
    /// It shows only what lies in all of these.
    frames: Vec<Area>,
    /// What `hide` covers.
    boxes: Vec<Area>,
    has_other_background: bool,
}

impl Places {
    /// For these steps on an original of this size. `None` if a step is not known here, or does not fit the picture.
    pub(crate) fn of(file: &crdt::fact::Shape, steps: &[String]) -> Option<Self> {
        let mut shape = shape_for_filters(file)?;
        let whole = Area::rectangle([0.0, 0.0], size_of_shape(shape));
        let mut places = Places { frames: vec![whole], boxes: Vec::new(), has_other_background: false };
        let mut moves: Vec<SizedStep> = Vec::new();

        for text in steps {
            let step = *text.parse::<Recipe>().ok()?.steps().first()?;
            let result = step.shape(shape).ok()?;
            let sized = SizedStep::new(step, shape, result);
            shape = result;

            if step.is_geometry() {
                moves.push(sized);
                places.frames.push(in_original(&moves, Area::rectangle([0.0, 0.0], size_of_shape(shape))));
            } else if matches!(step, Step::Hide(_)) {
                // A box ends at the edge of the picture.
                let start = [sized.number(0), sized.number(1)];
                let end = [0, 1].map(|axis| (start[axis] + sized.number(axis + 2)).min(sized.source[axis]));
                places.boxes.push(in_original(&moves, Area::rectangle(start, end)));
            } else if matches!(step, Step::Background(_)) {
                places.has_other_background = true;
            }
        }
        Some(places)
    }

    /// Whether it shows nothing of what the boxes of `earlier` cover.
    pub(crate) fn keeps_boxes_of(&self, earlier: &Places) -> bool {
        earlier.boxes.iter().all(|hidden| {
            let is_covered = self.boxes.iter().any(|own| own.contains(hidden));
            is_covered || self.frames.iter().any(|frame| frame.excludes(hidden))
        })
    }

    /// Whether each of its corners shows the same point of the original as that corner of the other picture does.
    pub(super) fn has_corners_of(&self, other: &Places) -> bool {
        let is_near = |([x, y], [other_x, other_y]): (Point, Point)| {
            (x - other_x).hypot(y - other_y) <= CORNER_TOLERANCE
        };
        let frames = self.frames.last().zip(other.frames.last());
        frames.is_some_and(|(own, other)| own.0.into_iter().zip(other.0).all(is_near))
    }

    /// Whether it shows nothing of what `earlier` cuts off or replaces.
    pub(crate) fn stays_within(&self, earlier: &Places) -> bool {
        let is_kept = |frame: &Area| self.frames.iter().any(|own| frame.contains(own));
        earlier.frames.iter().all(is_kept) && (self.has_other_background || !earlier.has_other_background)
    }
}

fn in_original(moves: &[SizedStep], area: Area) -> Area {
    Area(area.0.map(|corner| moves.iter().rev().fold(corner, |point, step| step.point_before(point))))
}
