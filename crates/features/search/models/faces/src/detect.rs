//! Finds faces with YuNet. It lays three grids over a picture, and says for each cell whether a face is there.

use std::io;

use crate::Area;
use crate::network::{Network, Tensor};
use crate::picture::Picture;

/// The long side of what the network sees. Faces narrower than 2 % of it are missed.
const SIDE_MAX: u32 = 640;
/// Of faces that are wider there it misses many, so those are also looked for in a copy with the second side.
const CLOSE_UP_WIDTH_MIN: f32 = 300.0;
const CLOSE_UP_SIDE: u32 = 160;
/// The side of a cell in each grid.
const STRIDES: [usize; 3] = [8, 16, 32];
const SCORE_MIN: f32 = 0.7;
/// Faces that are too small for the network get a low score. From this one on, they are a reason for a closer look.
const HINT_SCORE_MIN: f32 = 0.3;
/// A face is *small* if it is narrower than this part of the picture's long side.
const SMALL_WIDTH: f32 = 0.025;
/// Of two detections that overlap more, only the better one counts.
const OVERLAP_MAX: f32 = 0.3;

/// The eyes, the tip of the nose and the corners of the mouth; each has x and y.
pub(crate) type Points = [[f32; 2]; 5];

/// A face, in pixels of the picture. It may reach over the edge.
pub(crate) struct Detection {
    pub score: f32,
    pub area: Area,
    pub points: Points,
}

impl Detection {
    /// Whether it counts as a face. The others are only hints.
    pub(crate) fn is_likely(&self) -> bool {
        self.score >= SCORE_MIN
    }
}

pub(crate) fn is_small(detection: &Detection, picture: &Picture) -> bool {
    detection.area.width < SMALL_WIDTH * picture.width.max(picture.height) as f32
}

/// The faces, the likeliest first, and after them the hints of faces.
pub(crate) fn detect(network: &Network, picture: &Picture) -> io::Result<Vec<Detection>> {
    let small = picture.shrunk(SIDE_MAX).ok_or(io::ErrorKind::InvalidInput)?;
    let tiny = small.shrunk(CLOSE_UP_SIDE).ok_or(io::ErrorKind::InvalidInput)?;
    let mut detections = look(network, picture, &tiny);
    detections.retain(|it| it.area.width * small.width as f32 / picture.width as f32 >= CLOSE_UP_WIDTH_MIN);
    detections.extend(look(network, picture, &small));
    detections.sort_by(|a, b| b.score.total_cmp(&a.score));
    let mut best: Vec<Detection> = Vec::new();
    for detection in detections {
        if best.iter().all(|better| better.area.overlap(detection.area) <= OVERLAP_MAX) {
            best.push(detection);
        }
    }
    Ok(best)
}

/// All that the network sees in a small copy of the picture.
fn look(network: &Network, picture: &Picture, small: &Picture) -> Vec<Detection> {
    let zoom = [picture.width as f32 / small.width as f32, picture.height as f32 / small.height as f32];
    let (outputs, mut detections) = (network.run(input(small)), Vec::new());
    for (grid, stride) in STRIDES.into_iter().enumerate() {
        let outputs = [0, 1, 2, 3].map(|kind| &outputs[kind * STRIDES.len() + grid]);
        let (cells, cell_size) = (outputs[0].numbers.len(), zoom.map(|zoom| zoom * stride as f32));
        detections.extend((0..cells).filter_map(|cell| read_cell(outputs, cell, cell_size)));
    }
    detections
}

/// Blue, green and red from 0 to 255, filled up with black to whole cells.
fn input(picture: &Picture) -> Tensor {
    let [width, height] = [picture.width, picture.height].map(|side| side.next_multiple_of(STRIDES[2]));
    let mut input = Tensor::zeros(width, height, 3);
    for (row, pixels) in input.numbers.chunks_mut(3 * width).zip(picture.rgb.chunks(3 * picture.width)) {
        for (numbers, &[red, green, blue]) in row.as_chunks_mut().0.iter_mut().zip(pixels.as_chunks().0) {
            *numbers = [blue, green, red].map(f32::from);
        }
    }
    input
}

fn read_cell(outputs: [&Tensor; 4], cell: usize, [cell_width, cell_height]: [f32; 2]) -> Option<Detection> {
    let (x, y) = (cell % outputs[0].width, cell / outputs[0].width);
    let [class, object, frame, points] = outputs.map(|output| output.at(x, y));
    let score = Some((class[0] * object[0]).sqrt()).filter(|score| *score >= HINT_SCORE_MIN)?;
    let point = |offset: &[f32]| [(x as f32 + offset[0]) * cell_width, (y as f32 + offset[1]) * cell_height];
    let (centre, width, height) = (point(frame), frame[2].exp() * cell_width, frame[3].exp() * cell_height);
    let area = Area { x: centre[0] - width / 2.0, y: centre[1] - height / 2.0, width, height };
    Some(Detection { score, area, points: std::array::from_fn(|index| point(&points[2 * index..])) })
}
