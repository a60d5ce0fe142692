//! Reads clips that these writers wrote, unusual ones of other programs, and damaged ones.

use std::io::Cursor;

use ::gif::{DisposalMethod, Encoder, Frame, Repeat};

use super::*;

const SIZE: (u32, u32) = (17, 11);

/// A frame in few colours, with a transparent corner if `hole`. Frames with another `moved` differ in a few columns.
fn drawn(moved: u32, hole: bool) -> Raster {
    let pixel = |at: u32| {
        let (x, y) = (at % SIZE.0, at / SIZE.0);
        let shade = if (5..5 + moved).contains(&x) && y > 2 { 200 } else { (x * 8 + y) as u8 };
        if hole && x < 3 && y < 3 { [0; 4] } else { [shade, 90, 255 - shade, 255] }
    };
    frame(SIZE, (0..SIZE.0 * SIZE.1).flat_map(pixel).collect())
}

/// The clip that most tests use: a frame that repeats, changes in a few columns, and a hole that comes and goes.
fn shots() -> Vec<(Raster, u32)> {
    let all = [(0, false, 40), (0, false, 60), (3, false, 70), (3, true, 100), (6, false, 30), (6, true, 20)];
    all.map(|(moved, hole, ms)| (drawn(moved, hole), ms)).into()
}

fn written(is_gif: bool, plays: Option<u32>, shots: &[(Raster, u32)]) -> Vec<u8> {
    let mut file = Cursor::new(Vec::new());
    let mut writer: Box<dyn ClipWriter> = if is_gif {
        Box::new(GifWriter::new(&mut file, plays))
    } else {
        Box::new(WebpWriter::new(&mut file, plays, Metadata::default()))
    };
    for (frame, ms) in shots {
        writer.add(frame, *ms).unwrap();
    }
    writer.finish().unwrap();
    drop(writer);
    file.into_inner()
}

fn read(file: &[u8]) -> (ClipInfo, Vec<(Raster, u32)>, Option<String>) {
    let mut clip = Clip::open(file, &Limits::default(), &ClipLimits::default()).unwrap();
    let mut shots = Vec::new();
    let mut before = vec![0; clip.probe.width as usize * clip.probe.height as usize * RGBA];
    while let Some(ClipFrame { ms, rows }) = clip.next_frame().unwrap() {
        // Only the rows that the frame names may change.
        let len = clip.probe.width as usize * RGBA;
        let rows = rows.start as usize * len..rows.end as usize * len;
        before[rows.clone()].copy_from_slice(&clip.pixels()[rows]);
        assert_eq!(before, clip.pixels());
        shots.push((frame((clip.probe.width, clip.probe.height), before.clone()), ms));
    }
    (clip.info, shots, clip.damaged)
}

#[test]
fn what_is_written_is_read() {
    for is_gif in [true, false] {
        for plays in [None, Some(1), Some(3)] {
            let (info, found, damaged) = read(&written(is_gif, plays, &shots()));
            assert_eq!(info, ClipInfo { frames: 6, length_ms: 320, plays }, "{is_gif}");
            assert_eq!(damaged, None);
            for (n, (found, expected)) in found.iter().zip(shots()).enumerate() {
                assert_eq!(found, &expected, "{is_gif} {n}");
            }
        }
    }
}

#[test]
fn a_gif_has_no_frame_that_players_would_slow_down() {
    let times = |given: &[u32]| {
        let shots: Vec<_> = (0..).zip(given).map(|(n, ms)| (drawn(n, false), *ms)).collect();
        Vec::from_iter(read(&written(true, None, &shots)).1.into_iter().map(|(_, ms)| ms))
    };
    assert_eq!(times(&[16, 17, 17, 16, 17, 17]), [30, 30, 40]);
    assert_eq!(times(&[20, 11]), [20, 20]);
    // Such frames come from another animation, where they play for a tenth of a second.
    assert_eq!(times(&[0, 10]), [100, 100]);
}

/// A GIF counts in hundredths of a second, too coarse for 30 frames a second. Over the whole clip the rounding evens out.
#[test]
fn time_is_not_lost() {
    let shots: Vec<_> = (0..30).map(|n| (drawn(n % 5, false), 33 + u32::from(n % 3 == 0))).collect();
    let (info, found, _) = read(&written(true, None, &shots));
    assert_eq!(info.length_ms, 1000);
    assert!(found.iter().all(|(_, ms)| (30..=40).contains(ms)));
}

#[test]
fn one_frame_and_one_pixel() {
    let dot = frame((1, 1), vec![9, 8, 7, 255]);
    for is_gif in [true, false] {
        let file = written(is_gif, Some(1), &[(dot.clone(), 0)]);
        // The GIF writer states the 100 ms that players give a frame without a time. A WebP keeps the 0.
        let ms = if is_gif { 100 } else { 0 };
        assert_eq!(read(&file).1, [(dot.clone(), ms)]);
        assert_eq!(crate::probe(&file, &Limits::default()).unwrap().width, 1);
    }
    // A picture of another kind is a clip of one frame.
    let png = crate::encode_file(Media::Png, &drawn(2, true), &Metadata::default()).unwrap().bytes;
    assert_eq!(read(&png), (STILL_INFO, vec![(drawn(2, true), 0)], None));
}

/// Frames of other programs: smaller than the picture, half outside of it, and with each kind of disposal.
#[test]
fn odd_frames_of_others() {
    let mut file = Vec::new();
    let mut encoder = Encoder::new(&mut file, 4, 2, &[0, 0, 0, 255, 0, 0, 0, 255, 0]).unwrap();
    encoder.set_repeat(Repeat::Finite(2)).unwrap();
    let mut add = |left: u16, [width, height]: [u16; 2], place: u8, dispose| {
        let buffer = vec![place; usize::from(width) * usize::from(height)].into();
        let frame = Frame { left, width, height, buffer, dispose, delay: 0, ..Frame::default() };
        encoder.write_frame(&frame).unwrap();
    };
    add(0, [4, 2], 1, DisposalMethod::Keep);
    add(1, [2, 1], 2, DisposalMethod::Previous);
    add(3, [2, 1], 2, DisposalMethod::Background);
    add(0, [1, 1], 2, DisposalMethod::Any);
    drop(encoder);
    let (info, shots, damaged) = read(&file);
    assert_eq!((info, damaged), (ClipInfo { frames: 4, length_ms: 0, plays: Some(3) }, None));
    let seen = |raster: &Raster| {
        let letter = |pixel: &[u8]| match pixel {
            [255, 0, 0, 255] => 'r',
            [0, 255, 0, 255] => 'g',
            _ => '.',
        };
        rgba(raster).chunks(4).map(letter).collect::<String>()
    };
    let seen: Vec<String> = shots.iter().map(|(frame, _)| seen(frame)).collect();
    assert_eq!(seen, ["rrrrrrrr", "rggrrrrr", "rrrgrrrr", "grr.rrrr"]);
}

/// A file is cut off at each of its bytes: the whole frames are read, and the clip is reported as damaged.
#[test]
fn cut_off_anywhere() {
    for is_gif in [true, false] {
        let file = written(is_gif, None, &shots());
        let mut some = 0;
        for len in 0..file.len() {
            let Ok(mut clip) = Clip::open(&file[..len], &Limits::default(), &ClipLimits::default()) else {
                continue;
            };
            let mut count = 0;
            while let Ok(Some(_)) = clip.next_frame() {
                count += 1;
            }
            assert!(count <= 6);
            some += usize::from((1..6).contains(&count) && clip.damaged.is_some());
        }
        assert!(some > 100, "{is_gif} {some}");
    }
}

/// Each byte of a small clip is changed: nothing panics, and no frame is larger than the picture.
#[test]
fn changed_anywhere() {
    for is_gif in [true, false] {
        let file = written(is_gif, None, &shots()[..3]);
        for at in 0..file.len() {
            for flipped in [1, 0x80, 0xff] {
                let mut file = file.clone();
                file[at] ^= flipped;
                let limits = ClipLimits { frame_pixels_max: 100_000, ..ClipLimits::default() };
                let Ok(mut clip) = Clip::open(&file, &Limits::default(), &limits) else { continue };
                let pixels = clip.probe.width as usize * clip.probe.height as usize;
                while let Ok(Some(shot)) = clip.next_frame() {
                    assert_eq!(clip.pixels().len(), pixels * RGBA);
                    assert!(shot.rows.end <= clip.probe.height);
                }
            }
        }
    }
}

#[test]
fn each_limit_at_it_and_one_past_it() {
    let limits = ClipLimits { frames_max: 6, frame_pixels_max: 187, pixels_max: 1122, length_ms_max: 320 };
    let file = written(true, None, &shots());
    let open = |limits| Clip::open(&file, &Limits::default(), &limits).map(|clip| clip.info.frames);
    assert_eq!(open(limits), Ok(6));
    let said = |limits| open(limits).unwrap_err().to_string();
    assert_eq!(
        said(ClipLimits { frames_max: 5, ..limits }),
        "the clip has 6 frames: above the limit of 5 frames"
    );
    assert_eq!(
        said(ClipLimits { pixels_max: 1121, ..limits }),
        "the clip has 6 frames of 17x11, 1122 pixels: above the limit of 1121 pixels"
    );
    assert_eq!(
        said(ClipLimits { frame_pixels_max: 186, ..limits }),
        "the image is 17x11, 748 bytes once decoded: above the limit of 186 pixels a frame"
    );
    assert!(said(ClipLimits { length_ms_max: 319, ..limits }).starts_with("the clip has 1 seconds"));
}
