//! Measures how well songs with known stems are taken apart: `quality MODELS SONG…`. MODELS may be empty. A song is a `.stem.mp4`, or
//! a folder with `vocals.wav`, `drums.wav`, `bass.wav` and `other.wav`. It needs ffmpeg.
//!
//! Prints the table of docs/lab/sound.md: the gain of each stem over the mix, and the mean gain at three levels of the song.

#[path = "../tests/suite/scores.rs"]
mod scores;

use std::path::{Path, PathBuf};

use scores::{gains, mean, read_stems};
use sound::{Result, STEMS, Separator};

fn main() -> Result<()> {
    let models = std::env::args().nth(1).filter(|models| !models.is_empty());
    let separator = Separator::load(models.as_deref().map(Path::new))?;
    let songs: Vec<PathBuf> = std::env::args_os().skip(2).map(PathBuf::from).collect();
    println!(
        "| song | {} | mean | 20 dB quieter | 40 dB quieter |\n|{}",
        STEMS.join(" | "),
        "---|".repeat(8)
    );
    let print_row =
        |name: &str, row: [f64; 7]| println!("| {name} | {} |", row.map(|it| format!("{it:.1}")).join(" | "));
    let mut means = [0.0; 7];
    for song in &songs {
        let stems = read_stems(song)?;
        let as_mixed @ [vocals, drums, bass, other] = gains(&stems, 0.0, &separator)?;
        let (quiet, very_quiet) = (gains(&stems, -20.0, &separator)?, gains(&stems, -40.0, &separator)?);
        let row = [vocals, drums, bass, other, mean(as_mixed), mean(quiet), mean(very_quiet)];
        print_row(song.file_name().unwrap_or_default().to_string_lossy().trim_end_matches(".stem.mp4"), row);
        means.iter_mut().zip(row).for_each(|(mean, gain)| *mean += gain / songs.len() as f64);
    }
    print_row("mean", means);
    Ok(())
}
