//! The reference decoder of FLAC reads what we write, and finds the same samples.

use crate::readers::{are_installed, cases, flac_samples, music};

#[test]
fn flac_is_read_back() {
    if !are_installed(&["flac"]) {
        return;
    }
    for mut random in cases(30) {
        let len = match random.within(0..=9) {
            0 | 1 => random.within(1..=40),
            // Around the end of a piece.
            2 | 3 => 4_096 * random.within(1..=3) + random.within(0..=4) - 2,
            // From the 128th piece on, its number takes two bytes.
            4 => random.within(530_000..=600_000),
            _ => random.within(1..=100_000),
        };
        let frames = music(&mut random, len as usize);
        let file = tempfile::NamedTempFile::new().unwrap();
        let mut flac = sound::Flac::new(file.as_file()).unwrap();
        frames.chunks(random.within(1..=20_000) as usize).for_each(|frames| flac.push(frames).unwrap());
        flac.finish().unwrap();
        let expected: Vec<u8> = frames.iter().flatten().flat_map(|sample| sample.to_le_bytes()).collect();
        assert!(flac_samples(file.path()) == expected, "{len} frames");
    }
}
