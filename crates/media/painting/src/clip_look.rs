//! Keeps a painted clip from flickering, by letting its frames share one *look*.
//!
//! A [`Look`] is what the network measures in a picture before it paints it; it comes from a small copy, the [`Sketch`]. If each
//! frame had its own, each would be painted a little stronger or weaker than the last, and computing the looks would take a third
//! of the time. So the clip starts with the look of its first frame, and for each further frame:
//! - if it differs much from the last frame, a new scene begins, and the look is computed anew;
//! - if it has drifted away from the frame that the look belongs to, the look moves a quarter of the way to this frame's, but at
//!   most every [`FRAMES_BETWEEN_CHANGES`] frames;
//! - else the look stays.
//!
//! All this depends on the frames alone, so every machine gets the same result.

use crate::look::Look;
use crate::{SAMPLE_MAX, Sketch, Style};

/// Frames are compared by the mean colours of a grid of 4 by 4 cells.
const CELLS_PER_SIDE: usize = 4;
/// Fewest frames between two changes of the look within a scene.
const FRAMES_BETWEEN_CHANGES: u32 = 12;
/// How far a change goes, as a shift: 1/2², a quarter of the way.
const STEP_SHIFT: u32 = 2;
/// A new scene begins where a frame differs from the last one by this much: 1/16 of full brightness, in the mean of all cells.
const NEW_SCENE_DISTANCE: i32 = SAMPLE_MAX as i32 / 16;
/// The look stays as it is while the frames differ by less than this from the frame of the look: 1/128 of full brightness.
const DRIFT_DISTANCE: i32 = SAMPLE_MAX as i32 / 128;

/// Mean red, green and blue of each cell.
type Cells = [[i32; 3]; CELLS_PER_SIDE * CELLS_PER_SIDE];

/// The look of a clip, which changes slowly from frame to frame.
#[derive(Clone, Debug)]
pub struct ClipLook {
    look: Look,
    /// The cells that the look belongs to. They move together with the look.
    look_cells: Cells,
    last_frame_cells: Cells,
    frames_since_change: u32,
}

impl ClipLook {
    /// Starts with the look of the first frame.
    pub fn new(style: Style, first: &Sketch) -> ClipLook {
        let cells = cells(first);
        ClipLook {
            look: style.look(first),
            look_cells: cells,
            last_frame_cells: cells,
            frames_since_change: 0,
        }
    }

    /// The look for the frame that [`ClipLook::follow_frame`] got last.
    pub fn look(&self) -> &Look {
        &self.look
    }

    /// Replaces each number of its state by what `change` makes of it, always in the same order. So one machine can read the
    /// numbers, and another one write them into a look of the same style and go on from there.
    pub fn change_numbers(&mut self, change: &mut dyn FnMut(i64) -> i64) {
        self.look.0.iter_mut().for_each(|norm| norm.change_numbers(change));
        let cells = self.look_cells.iter_mut().chain(&mut self.last_frame_cells).flatten();
        cells.for_each(|color| *color = change(i64::from(*color)) as i32);
        self.frames_since_change = change(self.frames_since_change.into()) as u32;
    }

    /// Takes the next frame into account. Returns whether the look changed.
    pub fn follow_frame(&mut self, style: Style, frame: &Sketch) -> bool {
        let frame_cells = cells(frame);
        let cells_before = std::mem::replace(&mut self.last_frame_cells, frame_cells);
        if distance(&cells_before, &frame_cells) >= NEW_SCENE_DISTANCE {
            *self = ClipLook::new(style, frame);
            return true;
        }
        self.frames_since_change += 1;
        if self.frames_since_change < FRAMES_BETWEEN_CHANGES
            || distance(&self.look_cells, &frame_cells) < DRIFT_DISTANCE
        {
            return false;
        }
        self.frames_since_change = 0;
        self.look.approach(&style.look(frame), STEP_SHIFT);
        let colors = self.look_cells.as_flattened_mut().iter_mut().zip(frame_cells.as_flattened());
        for (look_color, frame_color) in colors {
            *look_color += (frame_color - *look_color) >> STEP_SHIFT;
        }
        true
    }
}

/// The mean colours of a picture's cells.
fn cells(sketch: &Sketch) -> Cells {
    const CELLS: usize = CELLS_PER_SIDE * CELLS_PER_SIDE;
    let [width, height] = sketch.size().map(|side| side as usize);
    let (samples, mut sums, mut counts) = (sketch.samples(), [[0_i64; 3]; CELLS], [0_i64; CELLS]);
    for (i, color) in samples.as_chunks::<3>().0.iter().enumerate() {
        let (x, y) = (i % width, i / width);
        let (cell_x, cell_y) = (x * CELLS_PER_SIDE / width, y * CELLS_PER_SIDE / height);
        let cell = cell_y * CELLS_PER_SIDE + cell_x;
        counts[cell] += 1;
        sums[cell].iter_mut().zip(color).for_each(|(sum, sample)| *sum += i64::from(*sample));
    }
    // A picture with fewer pixels than cells leaves some cells empty; their colours are 0.
    std::array::from_fn(|cell| sums[cell].map(|sum| (sum / counts[cell].max(1)) as i32))
}

/// How much two pictures differ, in the mean of all cells and colours.
fn distance(a: &Cells, b: &Cells) -> i32 {
    let (a, b) = (a.as_flattened(), b.as_flattened());
    a.iter().zip(b).map(|(a, b)| (a - b).abs()).sum::<i32>() / a.len() as i32
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sketch(brightness: u16) -> Sketch {
        let mut sketch = Sketch::new([20, 12]);
        (0..12).for_each(|y| sketch.add_row(y, (0..20).map(|x| [brightness, brightness + x * 900, 9000])));
        sketch
    }

    /// The look stays in an unchanged scene, moves every [`FRAMES_BETWEEN_CHANGES`] frames in a slow change, and is replaced at
    /// once by a new scene.
    #[test]
    fn the_look_lasts_through_a_scene_and_follows_slow_changes() {
        let style = Style::named("starry").unwrap();
        let first = sketch(10_000);
        let mut look = ClipLook::new(style, &first);
        assert_eq!(look.look(), &style.look(&first));
        assert!((0..40).all(|_| !look.follow_frame(style, &sketch(10_100))));

        let dusk = sketch(13_000);
        let moved: Vec<u32> =
            (1..=3 * FRAMES_BETWEEN_CHANGES).filter(|_| look.follow_frame(style, &dusk)).collect();
        assert_eq!(moved, [1, 1 + FRAMES_BETWEEN_CHANGES, 1 + 2 * FRAMES_BETWEEN_CHANGES]);
        assert!(look.look() != &style.look(&first) && look.look() != &style.look(&dusk));

        assert!(look.follow_frame(style, &sketch(30_000)));
        assert_eq!(look.look(), &style.look(&sketch(30_000)));
    }

    #[test]
    fn a_picture_of_one_pixel_has_empty_cells() {
        let mut one = Sketch::new([1, 1]);
        one.add_row(0, [[7, 8, 65_535]].into_iter());
        assert_eq!(cells(&one)[0], [3, 4, 32_767]);
        assert_eq!(cells(&one)[1], [0; 3]);
    }
}
