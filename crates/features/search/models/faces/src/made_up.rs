//! A model for tests, which `CALOTYPE_TEST_MODEL` chooses. It is fetched, checked and asked by the same code as the real one, but
//! has no networks. It cuts a picture into squares, and takes each for a face whose middle has some red or green. These two say
//! whose face it is, and blue makes the faces of one person differ.

use crate::detect::Detection;
use crate::edition::{DETECTOR, RECOGNISER};
use crate::picture::Picture;
use crate::{Area, Vector};

/// The side of a square, in pixels.
pub const SIDE: usize = 48;

/// The names and contents of the model's files. Each holds its own name.
pub fn files() -> [(&'static str, Vec<u8>); 2] {
    [DETECTOR, RECOGNISER].map(|name| (name, name.into()))
}

/// Two of one person have a cosine of about 0.67, and others of 0 ± 0.09, much as SFace's have.
pub fn vector(person: u32, variant: u32) -> Vector {
    let (own, noise) = (random(person.into()), random((u64::from(variant) + 1) << 32 | u64::from(person)));
    let floats: Vec<f32> = own.zip(noise).map(|(own, noise)| own + 0.7 * noise).collect();
    Vector::from_floats(&floats).expect("not all are zero")
}

/// By SplitMix64.
fn random(seed: u64) -> impl Iterator<Item = f32> {
    (1..=Vector::LENGTH as u64).map(move |step| {
        let bits = seed.wrapping_add(step.wrapping_mul(0x9e37_79b9_7f4a_7c15));
        let bits = (bits ^ bits >> 30).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        (bits ^ bits >> 27).wrapping_mul(0x94d0_49bb_1331_11eb).cast_signed() as f32
    })
}

pub(crate) fn detect(picture: &Picture) -> Vec<Detection> {
    let (columns, side) = (picture.width / SIDE, SIDE as f32);
    let squares = (0..columns * (picture.height / SIDE)).map(|index| {
        let [x, y] = [index % columns, index / columns].map(|it| it as f32 * side);
        Detection {
            score: 1.0,
            area: Area { x, y, width: side, height: side },
            points: [[x + side / 2.0, y + side / 2.0]; 5],
        }
    });
    squares.filter(|square| colour(picture, square)[..2] != [0, 0]).collect()
}

pub(crate) fn recognise(picture: &Picture, square: &Detection) -> Vector {
    let [red, green, blue] = colour(picture, square).map(u32::from);
    vector(red << 8 | green, blue)
}

fn colour(picture: &Picture, square: &Detection) -> [u8; 3] {
    picture.pixel(square.points[0][0] as isize, square.points[0][1] as isize)
}
