//! For the tests that have other people's programs read what we write: seeds, content like photos and music, and the programs.
//! The tests of several crates include this file by its path, and `scripts/lib/skip.rs` beside it.
//!
//! `READ_BACK_TIMES=100` runs a hundred times as many seeds, and `READ_BACK_SEED=7` only that one.

#![allow(dead_code, reason = "each test program uses a part of it")]

use std::ops::RangeInclusive;
use std::path::Path;
use std::process::Command;

/// Random numbers from a seed (SplitMix64).
pub(crate) struct Random(pub u64);

impl Random {
    pub(crate) fn bits(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ (mixed >> 31)
    }

    pub(crate) fn within(&mut self, range: RangeInclusive<u32>) -> u32 {
        range.start() + (self.bits() % (u64::from(range.end() - range.start()) + 1)) as u32
    }

    pub(crate) fn choose<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.bits() as usize % choices.len()]
    }

    /// From -1 to 1, more often near 0.
    fn noise(&mut self) -> f32 {
        let bits = self.bits();
        (f32::from(bits as u16) + f32::from((bits >> 16) as u16)) / 65_535.0 - 1.0
    }
}

/// The generators for `count` cases. Each prints its seed when its turn comes, so the last line before a failure names it.
pub(crate) fn cases(count: u64) -> impl Iterator<Item = Random> {
    let number = |name: &str| std::env::var(name).ok().map(|text| text.parse::<u64>().expect("a number"));
    let all = 0..count * number("READ_BACK_TIMES").unwrap_or(1);
    number("READ_BACK_SEED").map_or(all, |seed| seed..seed + 1).map(|seed| {
        println!("READ_BACK_SEED={seed}");
        Random(seed)
    })
}

/// Strengths of grain, in steps of a sample of 8 bits: from a drawing, over photos, to noise that cannot be compressed.
pub(crate) const GRAINS: [f32; 8] = [0.0, 1.0, 2.0, 4.0, 8.0, 16.0, 40.0, 255.0];

/// Samples of 16 bits of a picture like a photo: soft light, things with sharp edges, blown highlights, and grain, which grows
/// from top to bottom up to `grain`.
pub(crate) fn photo(
    random: &mut Random,
    (width, height): (u32, u32),
    channels: usize,
    grain: f32,
) -> Vec<u16> {
    let mut light = |len: u32| -> Vec<f32> {
        let mut samples = Vec::new();
        let periods: Vec<u32> = (0..channels).map(|_| random.within(15..=200)).collect();
        let (mut thing, mut thing_end) = (0.0, 0);
        for at in 0..len {
            if at == thing_end {
                (thing, thing_end) = (random.noise() * 70.0, at + random.within(1..=120));
            }
            samples.extend(
                periods.iter().map(|period| 64.0 + thing + 45.0 * (at as f32 / *period as f32).sin()),
            );
        }
        samples
    };
    let (across, down) = (light(width), light(height));
    let mut samples = Vec::with_capacity(across.len() * height as usize);
    for (y, row) in down.chunks(channels).enumerate() {
        let grain = grain * (0.5 + 0.5 * y as f32 / height as f32);
        for (a, b) in across.iter().zip(row.iter().cycle()) {
            samples.push(((a + b + random.noise() * grain) * 257.0) as u16);
        }
    }
    samples
}

pub(crate) fn high_bytes(samples: &[u16]) -> Vec<u8> {
    samples.iter().map(|sample| (sample >> 8) as u8).collect()
}

/// Stereo like music, at 44,100 frames a second: notes that fade, pauses, hiss, and passages so loud that they clip.
pub(crate) fn music(random: &mut Random, len: usize) -> Vec<[i16; 2]> {
    let mut frames = Vec::new();
    while frames.len() < len {
        let loudness = random.choose(&[0.0, 30.0, 3_000.0, 20_000.0, 90_000.0]);
        let hiss = random.choose(&[0.0, 0.0, 2.0, 100.0, 3_000.0, 60_000.0]);
        let (pitch, right) = (random.within(4..=900) as f32 / 1_000.0, random.choose(&[1.0, -1.0, 0.7, 0.0]));
        for at in 0..random.within(1..=15_000) {
            let at = at as f32;
            let note =
                loudness * (-at / 9_000.0).exp() * ((at * pitch).sin() + 0.4 * (at * pitch * 3.0).sin());
            frames.push([note, note * right].map(|side| (side + random.noise() * hiss) as i16));
        }
    }
    frames.truncate(len);
    frames
}

/// The root of the mean squared difference between the samples.
pub(crate) fn mean_error(a: &[u8], b: &[u8]) -> f64 {
    assert_eq!(a.len(), b.len());
    let sum: u64 = a.iter().zip(b).map(|(a, b)| u64::from(a.abs_diff(*b)).pow(2)).sum();
    (sum as f64 / a.len() as f64).sqrt()
}

/// Whether all these programs are in PATH. If not, the test is skipped and says so; in CI it fails.
pub(crate) fn are_installed(programs: &[&str]) -> bool {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let is_missing = |name: &&&str| !std::env::split_paths(&path).any(|folder| folder.join(name).is_file());
    programs.iter().find(is_missing).inspect(|name| skip(name)).is_none()
}

fn skip(missing: &str) {
    crate::skip::skip(&format!("{missing} is not installed"));
}

/// A program that comes with the system, such as `cp`, also where PATH leaves it out. In a script, `command -p` does the same.
pub(crate) fn system_program(name: &str) -> Command {
    let places = ["/usr/bin", "/bin"].map(|folder| Path::new(folder).join(name));
    Command::new(places.into_iter().find(|place| place.is_file()).unwrap_or_else(|| name.into()))
}

/// The output of a program that must succeed without a warning.
pub(crate) fn output_of(command: &mut Command) -> Vec<u8> {
    let output = command.output().expect("it is installed");
    let warnings = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success() && warnings.is_empty(), "{command:?}: {}\n{warnings}", output.status);
    output.stdout
}

/// Python with Pillow, which reads GIF by itself and animated WebP with libwebp.
pub(crate) struct Pillow(&'static str);

/// A clip as a player shows it.
pub(crate) struct PlayedClip {
    pub size: (u32, u32),
    /// 0 is for ever.
    pub plays: u32,
    /// How long each frame is shown.
    pub ms: Vec<u32>,
    /// Red, green, blue and alpha of each whole frame.
    pub frames: Vec<Vec<u8>>,
}

impl Pillow {
    /// The first Python in PATH may be one that does not see the system's packages. Skips as [`are_installed`] does.
    pub(crate) fn find() -> Option<Pillow> {
        let has_pillow = |python: &&str| {
            Command::new(python).args(["-c", "import PIL"]).output().is_ok_and(|run| run.status.success())
        };
        let python = ["/usr/bin/python3", "python3"].into_iter().find(has_pillow);
        if python.is_none() {
            skip("Pillow for Python");
        }
        python.map(Pillow)
    }

    pub(crate) fn play(&self, file: &Path) -> PlayedClip {
        let output = output_of(Command::new(self.0).args(["-c", include_str!("play.py")]).arg(file));
        let (line, pixels) =
            output.split_at(output.iter().position(|byte| *byte == b'\n').expect("a line") + 1);
        let numbers: Vec<u32> = String::from_utf8_lossy(line)
            .split_whitespace()
            .map(|word| word.parse().expect("a number"))
            .collect();
        let frames = pixels.chunks((numbers[0] * numbers[1] * 4) as usize).map(<[u8]>::to_vec).collect();
        PlayedClip { size: (numbers[0], numbers[1]), plays: numbers[2], ms: numbers[3..].to_vec(), frames }
    }
}

/// The samples of a FLAC file, as the reference decoder reads them. It checks all checksums.
pub(crate) fn flac_samples(file: &Path) -> Vec<u8> {
    let raw = ["--force-raw-format", "--endian=little", "--sign=signed"];
    output_of(Command::new("flac").args(["--decode", "--stdout", "--totally-silent"]).args(raw).arg(file))
}

/// Checks with Info-ZIP's `unzip` that an archive has exactly these files, by name and content. It unpacks beside the archive.
pub(crate) fn assert_unzips_to(archive: &Path, files: &[(String, Vec<u8>)]) {
    let folder = archive.with_extension("unzipped");
    output_of(Command::new("unzip").env("LC_ALL", "C.UTF-8").arg("-q").arg(archive).arg("-d").arg(&folder));
    assert_eq!(std::fs::read_dir(&folder).expect("unzip made it").count(), files.len());
    for (name, bytes) in files {
        assert!(std::fs::read(folder.join(name)).is_ok_and(|found| found == *bytes), "{name}");
    }
    #[allow(clippy::disallowed_methods, reason = "tests delete their own files")]
    std::fs::remove_dir_all(folder).expect("it is ours");
}

/// Some pictures for an archive, as BMP files, whose names begin with words of several scripts. They have up to a megabyte, which
/// is more than the buffers of those who write archives.
pub(crate) fn photo_files(random: &mut Random) -> Vec<(String, Vec<u8>)> {
    let file = |number: u32| {
        let side = random.choose(&[4, 60, 600]);
        // Rows of a BMP are padded to four bytes.
        let (width, height) = (random.within(1..=side).next_multiple_of(4), random.within(1..=side));
        let grain = random.choose(&GRAINS);
        let pixels = high_bytes(&photo(random, (width, height), 3, grain));
        let one_plane_of_24_bits = 24 << 16 | 1;
        let header =
            [54 + pixels.len() as u32, 0, 54, 40, width, height, one_plane_of_24_bits, 0, 0, 0, 0, 0, 0];
        let name = format!("{}-{number}.bmp", random.choose(&["IMG", "at the lake", "Grüße", "写真"]));
        (name, [b"BM".as_slice(), header.map(u32::to_le_bytes).as_flattened(), &pixels].concat())
    };
    (0..5).map(file).collect()
}
