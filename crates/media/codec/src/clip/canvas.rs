//! The canvas of a clip: the picture on which each frame is drawn. A frame has its own area of the canvas, which may be cleared or
//! restored before the next frame.

use std::ops::Range;

use super::RGBA;

/// A rectangle on the canvas, in pixels. It may reach beyond the canvas.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Area {
    pub left: u32,
    pub top: u32,
    pub width: u32,
    pub height: u32,
}

/// How the pixels of a frame come onto the canvas.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Mode {
    /// Over the pixels that are there, which show through where the frame is transparent.
    Blend,
    /// In place of the pixels that are there.
    Replace,
}

/// What happens to the area of a frame before the next frame is drawn.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Disposal {
    Keep,
    /// It becomes transparent. The file may name a background colour, but players ignore it.
    Clear,
    /// It gets the pixels back that it had before the frame.
    Restore,
}

/// The picture on which frames are drawn.
pub(crate) struct Canvas {
    pub width: u32,
    pub height: u32,
    /// Row by row: red, green, blue and alpha.
    pub pixels: Vec<u8>,
    /// The area to clear before the next frame, or to restore if its old pixels are here.
    to_dispose: Option<(Area, Option<Vec<u8>>)>,
}

impl Canvas {
    /// An empty canvas. Its memory is allocated with the first frame.
    pub(crate) fn new((width, height): (u32, u32)) -> Canvas {
        Canvas { width, height, pixels: Vec::new(), to_dispose: None }
    }

    /// Cuts `area` to the canvas.
    fn clip_area(&self, area: Area) -> Area {
        let (left, top) = (area.left.min(self.width), area.top.min(self.height));
        let (width, height) = (area.width.min(self.width - left), area.height.min(self.height - top));
        Area { left, top, width, height }
    }

    /// Where `Canvas::pixels` has row `y` of an area.
    fn row_range(&self, area: Area, y: u32) -> Range<usize> {
        let start = ((area.top + y) as usize * self.width as usize + area.left as usize) * RGBA;
        start..start + area.width as usize * RGBA
    }

    /// Draws a frame. `pixels` must be all pixels of `area` as RGBA, also those outside of the canvas. Returns the rows that may
    /// have changed since the frame before.
    pub(crate) fn draw(&mut self, area: Area, pixels: &[u8], mode: Mode, disposal: Disposal) -> Range<u32> {
        self.pixels.resize(self.width as usize * self.height as usize * RGBA, 0);
        let visible_area = self.clip_area(area);
        let frame_rows = visible_area.top..visible_area.top + visible_area.height;
        let changed_rows = match self.dispose_of_last_frame() {
            Some(rows) => frame_rows.start.min(rows.start)..frame_rows.end.max(rows.end),
            None => frame_rows,
        };
        self.to_dispose = match disposal {
            Disposal::Keep => None,
            Disposal::Clear => Some((visible_area, None)),
            Disposal::Restore => {
                let rows = (0..visible_area.height).map(|y| &self.pixels[self.row_range(visible_area, y)]);
                Some((visible_area, Some(rows.flatten().copied().collect())))
            }
        };
        let row_len = area.width as usize * RGBA;
        // Chunks cannot have a length of 0. A frame without a width changes nothing.
        for (y, frame_row) in (0..visible_area.height).zip(pixels.chunks_exact(row_len.max(1))) {
            let row = self.row_range(visible_area, y);
            let canvas_row = &mut self.pixels[row];
            let frame_row = &frame_row[..canvas_row.len()];
            if mode == Mode::Replace {
                canvas_row.copy_from_slice(frame_row);
                continue;
            }
            let canvas_pixels = canvas_row.as_chunks_mut::<RGBA>().0.iter_mut();
            for (canvas_pixel, frame_pixel) in canvas_pixels.zip(frame_row.as_chunks::<RGBA>().0) {
                match frame_pixel[3] {
                    0 => {}
                    255 => *canvas_pixel = *frame_pixel,
                    _ => *canvas_pixel = blend(*frame_pixel, *canvas_pixel),
                }
            }
        }
        changed_rows
    }

    /// Clears or restores the area of the last frame, if it has to be. Returns its rows.
    fn dispose_of_last_frame(&mut self) -> Option<Range<u32>> {
        let (area, old_pixels) = self.to_dispose.take()?;
        for y in 0..area.height {
            let row = self.row_range(area, y);
            match &old_pixels {
                Some(old_pixels) => {
                    let len = row.len();
                    self.pixels[row].copy_from_slice(&old_pixels[y as usize * len..][..len]);
                }
                None => self.pixels[row].fill(0),
            }
        }
        Some(area.top..area.top + area.height)
    }
}

/// Blends one pixel over another by the formula in the specification of the WebP container ("Alpha-blending"), rounded half up.
fn blend(upper: [u8; RGBA], lower: [u8; RGBA]) -> [u8; RGBA] {
    let [upper_alpha, lower_alpha] = [upper[3], lower[3]].map(u32::from);
    // How much each pixel counts, in units of 1/(255 × 255). The sum is never 0, because fully transparent pixels are not blended.
    let (upper_weight, lower_weight) = (upper_alpha * 255, lower_alpha * (255 - upper_alpha));
    let alpha = upper_weight + lower_weight;
    let color = |channel: usize| {
        let sum = u32::from(upper[channel]) * upper_weight + u32::from(lower[channel]) * lower_weight;
        ((sum + alpha / 2) / alpha) as u8
    };
    [color(0), color(1), color(2), ((alpha + 127) / 255) as u8]
}

#[cfg(test)]
mod tests {
    use super::*;

    fn area(left: u32, width: u32) -> Area {
        Area { left, top: 0, width, height: 1 }
    }

    fn seen(canvas: &Canvas) -> Vec<u8> {
        canvas.pixels.as_chunks::<RGBA>().0.iter().map(|pixel| pixel[0]).collect()
    }

    #[test]
    fn each_way_to_dispose_of_a_frame() {
        let opaque = |colors: &[u8]| colors.iter().flat_map(|it| [*it, 0, 0, 255]).collect::<Vec<u8>>();
        let mut canvas = Canvas::new((4, 1));
        canvas.draw(area(0, 4), &opaque(&[1, 2, 3, 4]), Mode::Blend, Disposal::Keep);
        canvas.draw(area(1, 2), &opaque(&[7, 8]), Mode::Blend, Disposal::Restore);
        assert_eq!(seen(&canvas), [1, 7, 8, 4]);
        canvas.draw(area(3, 1), &opaque(&[9]), Mode::Blend, Disposal::Clear);
        assert_eq!(seen(&canvas), [1, 2, 3, 9]);
        // The last frame is cleared first. Transparent pixels change nothing, and pixels outside the canvas are ignored.
        canvas.draw(area(2, 9), &[[5, 0, 0, 0]; 9].concat(), Mode::Blend, Disposal::Keep);
        assert_eq!(seen(&canvas), [1, 2, 3, 0]);
        canvas.draw(area(2, 1), &[5, 0, 0, 0], Mode::Replace, Disposal::Keep);
        assert_eq!(canvas.pixels[8..12], [5, 0, 0, 0]);
        canvas.draw(Area { left: 9, top: 9, width: 1, height: 1 }, &[5; 4], Mode::Replace, Disposal::Restore);
        canvas.draw(Area { left: 0, top: 0, width: 0, height: 0 }, &[], Mode::Blend, Disposal::Keep);
        assert_eq!(seen(&canvas), [1, 2, 5, 0]);
    }

    #[test]
    fn half_of_one_over_another() {
        assert_eq!(blend([200, 0, 100, 128], [100, 0, 100, 255]), [150, 0, 100, 255]);
        assert_eq!(blend([200, 10, 0, 51], [7, 7, 7, 0]), [200, 10, 0, 51]);
        assert_eq!(blend([255, 0, 0, 128], [0, 255, 0, 128]), [170, 85, 0, 192]);
    }
}
