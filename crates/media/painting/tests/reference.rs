//! Compares the integer networks with the results of the original networks in floats. They may differ only by rounding.

#![allow(clippy::unwrap_used)]

use painting::{PersonMask, Sketch, Style, StyleDescription, to_network_sample};

const SIZE: [u32; 2] = [61, 45];
/// Bytes of a picture.
const LEN: usize = 61 * 45 * 3;

/// A pixel of the test picture. `scripts/assets/painting_weights.py` makes the same one for the reference.
fn color(x: u32, y: u32) -> [u16; 3] {
    let disc = if x.abs_diff(20).pow(2) + y.abs_diff(25).pow(2) < 200 { 120 } else { 0 };
    [x * 4, y * 5, disc + (x ^ y) % 100].map(|it| it as u16 * 257)
}

fn row(y: u32) -> impl Iterator<Item = [u16; 3]> {
    (0..SIZE[0]).map(move |x| color(x, y))
}

/// Paints only the rows `rows`, with a painter of their own.
fn painted(style: Style, rows: std::ops::Range<u32>) -> Vec<[u16; 3]> {
    let mut sketch = Sketch::new(SIZE);
    (0..SIZE[1]).for_each(|y| sketch.add_row(y, row(y)));
    let look = style.look(&sketch);
    let mut painter = style.painter(SIZE);
    let needs = style.source_rows(SIZE[1], rows.clone());
    let mut read = |y: u32, to: &mut [i16]| {
        assert!(needs.contains(&y), "row {y} is none of {needs:?}");
        to.copy_from_slice(row(y).flatten().map(to_network_sample).collect::<Vec<_>>().as_slice());
    };
    let mut out = vec![[0; 3]; rows.len() * SIZE[0] as usize];
    for (y, out) in rows.zip(out.as_chunks_mut::<{ SIZE[0] as usize }>().0) {
        painter.paint_row(&look, y, &mut read, out);
    }
    out
}

/// Compares a painting with reference `number` in `reference.bin`.
fn assert_near(name: &str, found: &[[u16; 3]], number: usize) {
    let reference = &include_bytes!("reference.bin")[number * LEN..][..LEN];
    let away = found.as_flattened().iter().zip(reference);
    let away: Vec<f64> = away.map(|(a, b)| (f64::from(*a) / 257.0 - f64::from(*b)).abs()).collect();
    let (mean, most) = (away.iter().sum::<f64>() / LEN as f64, away.iter().copied().fold(0.0, f64::max));
    // In steps of 8 bits, of which full brightness has 255.
    assert!(mean < 1.0 && most < 12.0, "{name}: {mean} in the mean, {most} at most");
}

#[test]
fn integers_paint_what_floats_do() {
    for (number, name) in ["starry", "glass", "haze"].into_iter().enumerate() {
        assert_near(name, &painted(Style::named(name).unwrap(), 0..SIZE[1]), number);
    }
}

#[test]
fn any_rows_are_those_of_the_whole() {
    let style = Style::named("ink").unwrap();
    let whole = painted(style, 0..SIZE[1]);
    for rows in [0..1, 0..7, 7..8, 13..44, 44..45, 20..30] {
        let found = painted(style, rows.clone());
        let width = SIZE[0] as usize;
        assert!(found == whole[rows.start as usize * width..rows.end as usize * width], "{rows:?}");
    }
}

/// Adds the whole test picture to an empty sketch.
fn sketched(mut sketch: Sketch) -> Sketch {
    (0..SIZE[1]).for_each(|y| sketch.add_row(y, row(y)));
    sketch
}

#[test]
fn a_picture_is_described_as_by_floats_and_its_style_painted() {
    let found = StyleDescription::of(&sketched(StyleDescription::new_sketch(SIZE)));
    let reference = StyleDescription::parse(include_str!("description.txt")).unwrap();
    // A number halfway between two steps may be rounded up or down.
    let differ = found.to_string().bytes().zip(reference.to_string().bytes()).filter(|(a, b)| a != b).count();
    assert!(differ <= 3, "{found} {reference}");
    let painted = painted(Style::described(reference), 0..SIZE[1]);
    assert_near("its own style", &painted, 3);
}

/// Eileen Collins, a photo by NASA that is in the public domain, of 64×64 pixels.
#[test]
fn a_person_is_found_where_floats_find_her() {
    let photo = include_bytes!("astronaut.rgb").as_chunks::<3>().0;
    let mut sketch = PersonMask::new_sketch([64, 64]);
    for (y, row) in (0..).zip(photo.as_chunks::<64>().0) {
        sketch.add_row(y, row.iter().map(|color| color.map(|it| u16::from(it) * 257)));
    }
    let person = PersonMask::find(&sketch);
    // The reference has every sixteenth row and column of the 256 of the mask; those are every fourth of this photo.
    let references = &include_bytes!("reference.bin")[4 * LEN..];
    let mut away = 0;
    for (y, references) in (0..).zip(references.as_chunks::<16>().0) {
        let row: Vec<u32> = person.row(4 * y).collect();
        away += references
            .iter()
            .zip(row.iter().step_by(4))
            .map(|(a, b)| (b / 257).abs_diff(u32::from(*a)))
            .sum::<u32>();
    }
    let all: u32 = references.iter().map(|it| u32::from(*it)).sum();
    assert!(all > 255 * 60 && away < 255 * 8, "{away} away of {all}");
}
