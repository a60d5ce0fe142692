//! Draws pictures as sixel, by chapter 14 of DEC's "VT330/VT340 Programmer Reference Manual".
//!
//! A picture is sent in bands of six rows. One character says which of the six pixels of a column get the present colour, so each
//! band is drawn over once for each of its colours.

use std::fmt::Write as _;

use crate::palette::{self, Indexed};
use crate::pixels::Pixels;

const BAND_ROWS: usize = 6;

/// The sequence that shows a picture at the cursor.
pub(crate) fn encode(picture: &Pixels, colors_max: usize) -> String {
    let Indexed { palette, indices } = palette::reduce(picture, colors_max);
    let width = picture.width();

    // `0;1`: pixels that get no colour stay as they are, as do those below the picture in its last band. `"1;1`: pixels are square.
    let mut out = format!("\x1bP0;1;0q\"1;1;{width};{}", picture.height());
    for (number, [red, green, blue]) in palette.iter().enumerate() {
        let _ = write!(out, "#{number};2;{red};{green};{blue}");
    }

    // For each colour: the columns of the band that have it, each with a bit for each of its pixels in that colour.
    let mut columns_by_color: Vec<Vec<(usize, u8)>> = vec![Vec::new(); palette.len()];
    for (band_number, band) in indices.chunks(width * BAND_ROWS).enumerate() {
        if band_number > 0 {
            out.push('-');
        }

        for x in 0..width {
            for (row, index) in band[x..].iter().step_by(width).enumerate() {
                let columns = &mut columns_by_color[usize::from(*index)];
                match columns.last_mut() {
                    Some((last_x, bits)) if *last_x == x => *bits |= 1 << row,
                    _ => columns.push((x, 1 << row)),
                }
            }
        }

        for (number, columns) in columns_by_color.iter_mut().enumerate() {
            if !columns.is_empty() {
                push_color(&mut out, number, columns);
                columns.clear();
            }
        }
    }
    out.push_str("\x1b\\");
    out
}

/// Draws one colour of a band, and goes back to the band's left edge.
fn push_color(out: &mut String, number: usize, columns: &[(usize, u8)]) {
    out.push('#');
    push_number(out, number);

    let mut next_x = 0;
    for run in columns.chunk_by(|(x, bits), (other_x, other_bits)| x + 1 == *other_x && bits == other_bits) {
        let (x, bits) = run[0];
        push_run(out, 0, x - next_x);
        push_run(out, bits, run.len());
        next_x = x + run.len();
    }
    out.push('$');
}

fn push_run(out: &mut String, bits: u8, length: usize) {
    let character = char::from(b'?' + bits);
    if length > 3 {
        out.push('!');
        push_number(out, length);
        out.push(character);
    } else {
        out.extend(std::iter::repeat_n(character, length));
    }
}

/// A photo has hundreds of thousands of numbers, for which `write!` is too slow.
fn push_number(out: &mut String, number: usize) {
    if number >= 10 {
        push_number(out, number / 10);
    }
    out.push(char::from(b'0' + (number % 10) as u8));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_plain_picture_is_one_run_in_each_band() {
        let red = Pixels::new(12, 7, [255, 0, 0].repeat(12 * 7));
        assert_eq!(encode(&red, 256), "\x1bP0;1;0q\"1;1;12;7#0;2;100;0;0#0!12~$-#0!12@$\x1b\\");
    }
}
