//! Scores how well a song with known stems is taken apart. The example `quality` and the test of real music use it.
//!
//! The measure is SI-SDR (Le Roux et al. 2019), in decibels: how much of a sound is the true stem, compared with all else in it.

use std::path::Path;
use std::process::Command;

use sound::{Joiner, Result, STEMS, Separator, block_count, input_range};

pub(crate) type Sound = Vec<[f32; 2]>;

/// Reads the true stems of a song, by ffmpeg: a `.stem.mp4` as in MUSDB18, or a folder with `vocals.wav`, `drums.wav` and so on.
pub(crate) fn read_stems(song: &Path) -> Result<Vec<Sound>> {
    let read_stem = |(stem, track): (&str, &str)| {
        let (file, track) =
            if song.is_dir() { (song.join(format!("{stem}.wav")), "0:0") } else { (song.into(), track) };
        let mut ffmpeg = Command::new("ffmpeg");
        ffmpeg
            .args(["-v", "error", "-i"])
            .arg(file)
            .args(["-map", track, "-ac", "2", "-ar", "44100", "-f", "f32le", "-"]);
        let output = ffmpeg.output()?;
        match output.status.success() {
            true => Ok(sound::frames_from_bytes(&output.stdout)),
            false => Err(sound::Error::NotAudio(String::from_utf8_lossy(&output.stderr).into())),
        }
    };
    STEMS.into_iter().zip(["0:4", "0:1", "0:2", "0:3"]).map(read_stem).collect()
}

/// Adds the stems up, changes the level by `decibels`, and takes that mix apart. Returns for each stem how much better than the
/// mix it scores.
pub(crate) fn gains(stems: &[Sound], decibels: f32, separator: &Separator) -> Result<[f64; 4]> {
    let length = stems.iter().map(Vec::len).min().unwrap_or(0);
    let sum_at = |frame: usize| [0, 1].map(|side| stems.iter().map(|stem| stem[frame][side]).sum::<f32>());
    let mut mix: Sound = (0..length).map(sum_at).collect();
    // A mix beyond full scale is lowered, as no file of 16 bits could hold it.
    let peak = mix.as_flattened().iter().fold(1.0, |peak: f32, sample| peak.max(sample.abs()));
    let factor = 10_f32.powf(decibels / 20.0) / peak;
    mix.as_flattened_mut().iter_mut().for_each(|sample| *sample *= factor);
    let frames = length as u64;
    let (mut joiner, mut found_stems) = (Joiner::new(frames), [(); 4].map(|()| Sound::new()));
    for block in 0..block_count(frames) {
        let input = input_range(block, frames);
        let stems = separator.separate(block, frames, &mix[input.start as usize..input.end as usize])?;
        for (found_stem, new_frames) in found_stems.iter_mut().zip(joiner.add(stems)?) {
            found_stem.extend(new_frames.iter().map(|frame| frame.map(f32::from)));
        }
    }
    Ok([0, 1, 2, 3].map(|stem| {
        let truth = &stems[stem][..length];
        si_sdr(&found_stems[stem], truth) - si_sdr(&mix, truth)
    }))
}

pub(crate) fn mean(gains: [f64; 4]) -> f64 {
    gains.iter().sum::<f64>() / 4.0
}

fn si_sdr(sound: &[[f32; 2]], truth: &[[f32; 2]]) -> f64 {
    let dot = |a: &[[f32; 2]], b: &[[f32; 2]]| -> f64 {
        a.iter().flatten().zip(b.iter().flatten()).map(|(&a, &b)| f64::from(a) * f64::from(b)).sum()
    };
    let true_energy = dot(sound, truth).powi(2) / dot(truth, truth);
    10.0 * (true_energy / (dot(sound, sound) - true_energy).max(1e-12)).log10()
}
