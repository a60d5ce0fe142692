//! Draws pictures with characters, for terminals that cannot show real pixels.
//!
//! A character is about twice as high as wide, so each stands for two pixels, one above the other. With colours it is the
//! half block `▀`: its foreground shows the upper pixel, and its background the lower one. Without colours it is a character
//! that is as bright as the two.

use crate::inline::{GAP_COLUMNS, columns_for_each};
use crate::method::Method;
use crate::pixels::Pixels;

/// Characters from dark to bright.
const SHADES: &[u8; 10] = b" .:-=+*#%@";

struct DrawnPicture {
    /// In columns.
    width: usize,
    lines: Vec<String>,
}

/// Draws pictures side by side, within this many columns and rows. Each takes at least `place_columns`.
pub(crate) fn draw_characters(
    pictures: &[Pixels],
    place_columns: usize,
    columns: usize,
    rows: usize,
    method: Method,
) -> String {
    let columns_each = columns_for_each(columns, pictures.len());
    let drawn: Vec<DrawnPicture> =
        pictures.iter().map(|picture| draw_one(picture, columns_each, rows, method)).collect();
    side_by_side(&drawn, place_columns)
}

fn draw_one(picture: &Pixels, columns: usize, rows: usize, method: Method) -> DrawnPicture {
    let (width, height) = picture.fit_within(columns, rows.saturating_mul(2));
    let scaled = picture.scale_to(width, height.next_multiple_of(2));
    DrawnPicture { width, lines: character_lines(&scaled, method) }
}

/// A line of characters for every two rows of pixels.
pub(crate) fn character_lines(picture: &Pixels, method: Method) -> Vec<String> {
    let lines = (0..picture.height().div_ceil(2)).map(|row| {
        let lower_row = (2 * row + 1).min(picture.height() - 1);
        let cells =
            (0..picture.width()).map(|x| (picture.pixel_at(x, 2 * row), picture.pixel_at(x, lower_row)));
        match method {
            Method::TrueColor => half_block_line(cells, &|[r, g, b]| format!("2;{r};{g};{b}")),
            Method::Colors => half_block_line(cells, &|rgb| format!("5;{}", nearest_color(rgb))),
            _ => cells.map(|(upper, lower)| shade_character(upper, lower)).collect(),
        }
    });
    lines.collect()
}

fn side_by_side(drawn_pictures: &[DrawnPicture], place_columns: usize) -> String {
    let row_count = drawn_pictures.iter().map(|drawn| drawn.lines.len()).max().unwrap_or(0);
    let mut out = String::new();
    for row in 0..row_count {
        let mut line = String::new();
        for (index, drawn) in drawn_pictures.iter().enumerate() {
            if index > 0 {
                line.push_str(&" ".repeat(GAP_COLUMNS));
            }
            match drawn.lines.get(row) {
                Some(text) => line.push_str(text),
                // This picture has fewer rows than its neighbour.
                None => line.push_str(&" ".repeat(drawn.width)),
            }
            line.push_str(&" ".repeat(place_columns.saturating_sub(drawn.width)));
        }
        out.push_str(line.trim_end_matches(' '));
        out.push('\n');
    }
    out
}

/// Draws each upper pixel in the foreground colour and each lower one in the background colour. A colour code is
/// written only when the colour changes. In the escape sequence, `38` sets the foreground and `48` the background; `color_code`
/// gives what follows: `2;R;G;B`, or `5;N` for one of 256 colours.
fn half_block_line(
    cells: impl Iterator<Item = ([u8; 3], [u8; 3])>,
    color_code: &dyn Fn([u8; 3]) -> String,
) -> String {
    let mut line = String::new();
    let mut last_codes = None;
    for (upper, lower) in cells {
        let codes = (color_code(upper), color_code(lower));
        if last_codes.as_ref() != Some(&codes) {
            line.push_str(&format!("\x1b[38;{};48;{}m", codes.0, codes.1));
            last_codes = Some(codes);
        }
        line.push('▀');
    }
    line.push_str("\x1b[0m");
    line
}

/// The nearest of xterm's 256 colours: a cube of 6×6×6 colours, and 24 grays.
fn nearest_color(rgb: [u8; 3]) -> u8 {
    let squared_distance =
        |other: [u8; 3]| -> u32 { (0..3).map(|c| u32::from(other[c].abs_diff(rgb[c])).pow(2)).sum() };
    // The cube's colours have the numbers from 16 on. Each of red, green and blue has one of six levels: 0, 95, 135, 175,
    // 215 or 255.
    let level = |index: u8| if index == 0 { 0 } else { 55 + 40 * index };
    let nearest_level = |value: u8| (0..6u8).min_by_key(|index| level(*index).abs_diff(value)).unwrap_or(0);
    let [red, green, blue] = rgb.map(nearest_level);
    let cube_color = [red, green, blue].map(level);
    // The grays have the numbers from 232 on, and the levels 8, 18, … 238.
    let mean = rgb.iter().map(|value| u32::from(*value)).sum::<u32>() / 3;
    let gray = (mean.saturating_sub(3) / 10).min(23) as u8;
    if squared_distance([8 + 10 * gray; 3]) < squared_distance(cube_color) {
        232 + gray
    } else {
        16 + 36 * red + 6 * green + blue
    }
}

/// The character that is as bright as two pixels, one above the other.
fn shade_character(upper: [u8; 3], lower: [u8; 3]) -> char {
    // Brightness with the weights of ITU-R BT.601, in thousandths.
    let luma = |[r, g, b]: [u8; 3]| 299 * usize::from(r) + 587 * usize::from(g) + 114 * usize::from(b);
    // The mean of the two, from 0 to 255.
    let mean = (luma(upper) + luma(lower)) / 2000;
    char::from(SHADES[mean.min(255) * SHADES.len() / 256])
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::pixels::gradient;

    #[test]
    fn characters_keep_proportions_and_their_frame() {
        let lines = |picture: &[Pixels], columns, rows| -> Vec<String> {
            let text = draw_characters(picture, 0, columns, rows, Method::Shades);
            text.lines().map(str::to_owned).collect()
        };
        assert_eq!(lines(&[gradient(100, 50)], 10, usize::MAX), [" .:-=+*#%@"; 3]);
        assert_eq!(lines(&[gradient(100, 100)], 80, 4).len(), 4);
        assert_eq!(lines(&[gradient(100, 100)], 80, 4)[0].len(), 8);
        assert_eq!(lines(&[gradient(1, 500)], 20, 3), ["", "", ""]);
        assert_eq!(lines(&[gradient(500, 1)], 20, 3).len(), 1);
        // Side by side, the picture with fewer rows ends first.
        let both = lines(&[gradient(100, 50), gradient(100, 100)], 22, usize::MAX);
        assert_eq!(both[0], " .:-=+*#%@   .:-=+*#%@");
        assert_eq!((both.len(), both[4].as_str()), (5, "             .:-=+*#%@"));
        assert_eq!(
            draw_characters(&[gradient(3, 3), gradient(3, 3)], 0, 1, 1, Method::Shades).lines().count(),
            1
        );
    }

    #[test]
    fn colours_are_the_nearest_there_are() {
        assert_eq!(nearest_color([0, 0, 0]), 16);
        assert_eq!(nearest_color([255, 255, 255]), 231);
        assert_eq!(nearest_color([255, 0, 0]), 196);
        assert_eq!(nearest_color([128, 128, 128]), 244);
        let two = Pixels::new(2, 2, vec![255, 0, 0, 255, 0, 0, 0, 0, 255, 0, 0, 255]);
        assert_eq!(
            draw_characters(&[two], 0, 2, 9, Method::TrueColor),
            "\x1b[38;2;255;0;0;48;2;0;0;255m▀▀\x1b[0m\n"
        );
    }
}
