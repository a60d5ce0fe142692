//! Short GIFs, and their frames.

use std::io::Cursor;

use codec::ClipWriter as _;
use codec::clip::{ClipInfo, GifWriter, frame};
use codec::{Clip, ClipLimits, Limits};
use filters::Raster;

/// A square that moves over a background in few colours.
pub fn drawn(size: (u32, u32), at: u32) -> Raster {
    let pixel = |n: u32| {
        let (x, y) = (n % size.0, n / size.0);
        if (at..at + 4).contains(&x) && y % 9 < 4 {
            [250, 200, 0, 255]
        } else {
            [(x % 32 * 8) as u8, 60, 90, 255]
        }
    };
    frame(size, (0..size.0 * size.1).flat_map(pixel).collect())
}

pub fn gif(size: (u32, u32), frames: u32, ms: u32) -> Vec<u8> {
    let mut file = Cursor::new(Vec::new());
    let mut writer = GifWriter::new(&mut file, Some(2));
    (0..frames).for_each(|at| writer.add(&drawn(size, at), ms).unwrap());
    writer.finish().unwrap();
    drop(writer);
    file.into_inner()
}

pub fn read(file: &[u8]) -> (ClipInfo, Vec<Vec<u8>>) {
    let mut clip = Clip::open(file, &Limits::default(), &ClipLimits::default()).unwrap();
    let mut frames = Vec::new();
    while clip.next_frame().unwrap().is_some() {
        frames.push(clip.pixels().to_vec());
    }
    assert_eq!(clip.damaged, None);
    (clip.info, frames)
}
