//! Finds and reads the files that a separator's program has written: one for each *stem*, such as `vocals.wav`.
//!
//! They are decoded in a child process, as carefully as an upload. A *frame* is the left and the right sample of one moment.

use std::fs::File;
use std::path::{Path, PathBuf};

use messages::Code;

use super::Sound;
use crate::error::{self, Error};
use crate::state::blocking;
use crate::studio::Studio;

/// How many levels of folders are searched below the output folder. Demucs writes `MODEL/TRACK/vocals.wav`.
const SUBFOLDER_LEVELS_MAX: usize = 3;
/// By how many frames a stem may be longer or shorter than its block. A program that works at another sample rate rounds the length.
const LENGTH_TOLERANCE: usize = 64;
const FRAME_BYTES: usize = size_of::<[f32; 2]>();

/// What is wrong with the file of a stem.
pub(super) enum Fault {
    Missing,
    Several,
    Unreadable(Error),
    TooShort { frames: usize, expected: usize },
    TooLong { expected: usize },
}

impl Fault {
    /// `last_message` is the program's last error message after a colon, or nothing.
    pub(crate) fn into_error(self, program: &str, stem: &str, last_message: &str) -> Error {
        let seconds = |frames: usize| format!("{:.3} s", frames as f64 / f64::from(sound::RATE));

        let why = match self {
            Fault::Missing => format!("{program} wrote no {stem}.wav{last_message}"),
            Fault::Several => format!("{program} wrote more than one file for the stem {stem}"),
            // The file may be fine. This code lets the same worker try again.
            Fault::Unreadable(error) if error.0.code != Code::Damaged => return error,
            Fault::Unreadable(Error(failure)) => {
                format!("{program} wrote a file for the stem {stem} that cannot be read: {}", failure.message)
            }
            Fault::TooShort { frames, expected } => {
                let (written, given) = (seconds(frames), seconds(expected));
                format!("{program} wrote only {written} of the stem {stem} for {given} of the song")
            }
            Fault::TooLong { expected } => {
                format!(
                    "{program} wrote more of the stem {stem} than the {} that it was given",
                    seconds(expected)
                )
            }
        };
        error::new(Code::Damaged, why, "")
    }
}

/// Reads the stem with this name from the program's output folder. The result has exactly `length` frames.
pub(super) async fn read_stem(
    studio: &Studio,
    folder: &Path,
    stem: &str,
    length: usize,
) -> Result<Sound, Fault> {
    let folder = folder.to_owned();
    let names = [format!("{stem}.wav"), format!("{stem}.flac")];
    let search = blocking(move || find_files(&folder, &names, SUBFOLDER_LEVELS_MAX));
    let files = search.await.map_err(Fault::Unreadable)?;

    let file = match files.as_slice() {
        [] => return Err(Fault::Missing),
        [file] => file,
        _ => return Err(Fault::Several),
    };

    let sound = decode(studio, file, length + LENGTH_TOLERANCE).await.map_err(Fault::Unreadable)?;
    fit_to_length(sound, length)
}

/// The files with one of these names, in a folder and in so many levels of folders below it.
fn find_files(folder: &Path, names: &[String], subfolder_levels: usize) -> Vec<PathBuf> {
    let mut files: Vec<PathBuf> = names.iter().map(|name| folder.join(name)).collect();
    files.retain(|path| path.is_file());

    if subfolder_levels > 0
        && let Ok(entries) = std::fs::read_dir(folder)
    {
        for entry in entries.flatten().filter(|entry| entry.file_type().is_ok_and(|kind| kind.is_dir())) {
            files.extend(find_files(&entry.path(), names, subfolder_levels - 1));
        }
    }
    files
}

/// Decodes a file, and stops as soon as it has more than `frames_max` frames.
async fn decode(studio: &Studio, file: &Path, frames_max: usize) -> Result<Sound, Error> {
    let mut reader = studio.open_song(File::open(file)?)?;

    let mut bytes = Vec::new();
    let mut has_more = true;
    while has_more && bytes.len() <= frames_max * FRAME_BYTES {
        has_more = reader.read(&mut bytes).await?;
    }

    blocking(move || sound::frames_from_bytes(&bytes)).await
}

fn fit_to_length(mut sound: Sound, expected: usize) -> Result<Sound, Fault> {
    if sound.len() + LENGTH_TOLERANCE < expected {
        return Err(Fault::TooShort { frames: sound.len(), expected });
    }
    if sound.len() > expected + LENGTH_TOLERANCE {
        return Err(Fault::TooLong { expected });
    }

    sound.resize(expected, [0.0; 2]);
    Ok(sound)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_length_may_be_rounded_but_not_wrong() {
        let fitted =
            |frames: usize| fit_to_length(vec![[1.0; 2]; frames], 1000).ok().map(|sound| sound.len());

        assert_eq!([1000 - LENGTH_TOLERANCE, 1000 + LENGTH_TOLERANCE].map(fitted), [Some(1000); 2]);
        assert_eq!([999 - LENGTH_TOLERANCE, 1001 + LENGTH_TOLERANCE].map(fitted), [None; 2]);
    }

    #[test]
    fn files_are_found_only_so_deep() {
        let folder = tempfile::tempdir().unwrap();
        let deepest = folder.path().join("a/".repeat(SUBFOLDER_LEVELS_MAX));
        std::fs::create_dir_all(deepest.join("deeper")).unwrap();
        std::fs::write(deepest.join("bass.wav"), "").unwrap();
        std::fs::write(deepest.join("deeper/bass.wav"), "").unwrap();

        let found = find_files(folder.path(), &["bass.wav".to_owned()], SUBFOLDER_LEVELS_MAX);
        assert_eq!(found, [deepest.join("bass.wav")]);
    }
}
