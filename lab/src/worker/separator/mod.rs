//! The program that a worker offers by `--separator NAME=COMMAND`, such as Demucs, and how it takes *blocks* of a song apart.
//!
//! The program gets a few consecutive blocks as one WAV file, and writes a file for each *stem*: vocals, drums, bass and the rest
//! (`stem_files.rs`). It knows nothing of the rest of the song. Its stems are cut into blocks again, and faded like those of the
//! built-in networks, so the service joins both kinds in the same way. A *frame* is the left and the right sample of one moment.

mod stem_files;

use std::ops::Range;

use lab_client::AlgorithmCall;
use messages::Code;
use sound::{Stems, input_range};

use super::program::{INPUT, OUTPUT, Program, temporary_folder};
use crate::error::{self, Result, internal};
use crate::listening::wav_header;
use crate::separator_choice::SeparatorChoice;
use crate::state::blocking;
use crate::studio::Studio;
use crate::time_limit::TimeLimit;

/// The stems count as silent if together they have less than this share of the block's energy. That is 40 dB below the block.
const SILENT_SHARE: f64 = 1e-4;
/// The stems of a block whose mean square is below this may be silent. That is 60 dB below full scale, where a program that
/// writes 16 bits may round its stems to nothing.
const QUIET_BLOCK_POWER: f64 = 1e-6;

type Sound = Vec<[f32; 2]>;

#[derive(Clone, Debug)]
pub(crate) struct Separator {
    program: Program,
}

impl Separator {
    /// Reads `NAME=COMMAND`.
    pub(crate) fn parse(option: &str) -> std::result::Result<Separator, String> {
        let (name, command) = option
            .split_once('=')
            .filter(|(name, _)| !name.contains([':', ' ']))
            .ok_or("write it as NAME=COMMAND, for example 'demucs=demucs -o {output} {input}'")?;

        // The same names are allowed as for algorithms.
        let name = AlgorithmCall::parse(name).map_err(|wrong| wrong.hint)?.name;
        if !matches!(SeparatorChoice::from_name(&name), SeparatorChoice::Program { .. }) {
            return Err(format!("{name} is a name for the worker's networks; choose another one"));
        }

        let program = Program::parse(name, command, &[INPUT, OUTPUT])?;
        if !program.has(INPUT) {
            return Err(format!("the command must name the file that it reads as {INPUT}"));
        }
        Ok(Separator { program })
    }

    pub(crate) fn name(&self) -> &str {
        &self.program.name
    }

    /// As [`Studio::separate`], for the blocks from `first_block` on, each with its sound. Returns the stems of each block. If this
    /// is dropped, the program is killed.
    pub(crate) async fn separate(
        &self,
        studio: &Studio,
        time_limit: TimeLimit,
        first_block: u64,
        frames: u64,
        sounds: Vec<Vec<u8>>,
    ) -> Result<Vec<Vec<u8>>> {
        let blocks = first_block..first_block + sounds.len() as u64;
        let input = blocking(move || join_sounds(first_block, frames, &sounds)).await??;

        // Programs divide the sound by its loudness, which some cannot do for silence. The stems of silence are known anyway.
        let is_silence = input.iter().all(|frame| *frame == [0.0; 2]);
        let stems = if is_silence {
            vec![input.clone(); sound::STEMS.len()]
        } else {
            self.run_program(studio, time_limit, input.clone()).await?
        };

        let name = self.name().to_owned();
        let fade = move || {
            if is_wrongly_silent(&input, &stems) {
                let why = format!("{name} wrote only silence for a part of the song that is not silent");
                return Err(error::new(Code::Damaged, why, ""));
            }

            let mut stems_of_blocks = Vec::new();
            for block in blocks {
                // The fourth stem becomes whatever the first three leave of the song, so that the four add up to it.
                let range = range_in_section(first_block, block, frames);
                let first_three = [0, 1, 2].map(|stem| &stems[stem][range.clone()]);
                stems_of_blocks
                    .push(Stems::from_separated(block, frames, &input[range], first_three)?.to_bytes());
            }
            Ok(stems_of_blocks)
        };
        blocking(fade).await?
    }

    /// Returns the program's stems in the order of [`sound::STEMS`], each as long as `input`.
    async fn run_program(&self, studio: &Studio, time_limit: TimeLimit, input: Sound) -> Result<Vec<Sound>> {
        let length = input.len();
        let folder = temporary_folder()?;
        let input_file = folder.path().join("block.wav");
        let output_folder = folder.path().join("stems");

        tokio::fs::write(&input_file, blocking(move || wav_file(&input)).await?).await?;
        tokio::fs::create_dir(&output_folder).await?;

        let values = [(INPUT, input_file.as_os_str()), (OUTPUT, output_folder.as_os_str())];
        let finished = self.program.run(folder.path(), &values, time_limit).await?;

        let mut stems = Vec::new();
        for stem in sound::STEMS {
            let sound = stem_files::read_stem(studio, &output_folder, stem, length).await;
            stems.push(sound.map_err(|fault| fault.into_error(self.name(), stem, &finished.message))?);
        }
        Ok(stems)
    }
}

/// Joins the sounds of consecutive blocks, which overlap.
fn join_sounds(first_block: u64, frames: u64, sounds: &[Vec<u8>]) -> Result<Sound> {
    let mut joined = Sound::new();

    for (block, bytes) in (first_block..).zip(sounds) {
        let sound = sound::frames_from_bytes(bytes);
        let range = range_in_section(first_block, block, frames);
        if sound.len() != range.len() {
            return Err(internal(format!("the sound of block {block} has the wrong length")));
        }

        joined.truncate(range.start);
        joined.extend(sound);
    }
    Ok(joined)
}

/// Where a block's input lies in the joined sound of the blocks from `first_block` on.
fn range_in_section(first_block: u64, block: u64, frames: u64) -> Range<usize> {
    let section_start = input_range(first_block, frames).start;
    let input = input_range(block, frames);

    (input.start - section_start) as usize..(input.end - section_start) as usize
}

/// A WAV file with 16 bits, which is the kind that every program can read.
fn wav_file(sound: &[[f32; 2]]) -> Vec<u8> {
    let mut file = wav_header(sound.len() as u64).to_vec();
    for sample in sound.as_flattened() {
        // The conversion clips a sample that is too loud.
        file.extend_from_slice(&((sample * 32_768.0).round() as i16).to_le_bytes());
    }
    file
}

/// Single stems may well be silent: not every song has drums.
fn is_wrongly_silent(input: &[[f32; 2]], stems: &[Sound]) -> bool {
    let input_power = mean_square(input);
    let stems_power: f64 = stems.iter().map(|stem| mean_square(stem)).sum();

    input_power >= QUIET_BLOCK_POWER && stems_power < input_power * SILENT_SHARE
}

fn mean_square(sound: &[[f32; 2]]) -> f64 {
    let samples = sound.as_flattened();
    let sum: f64 = samples.iter().map(|&sample| f64::from(sample * sample)).sum();
    sum / samples.len().max(1) as f64
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_command_that_cannot_work_is_refused() {
        for (option, expected) in [
            ("sh -o {output} {input}", "NAME=COMMAND"),
            ("sh --out={output} {input}", "NAME=COMMAND"),
            ("a/b=sh", "a name has"),
            ("Built-In=sh", "choose another"),
            ("models-1=sh", "choose another"),
            ("a=sh {input}", "{output}"),
            ("a=sh {output}", "{input}"),
            ("a=no-such-program", "no program"),
        ] {
            assert!(Separator::parse(option).unwrap_err().contains(expected), "{option}");
        }
        assert_eq!(Separator::parse("Demucs=sh").unwrap().name(), "demucs");
    }

    #[test]
    fn stems_are_silent_if_all_are_far_below_an_audible_block() {
        let is_refused = |input: f32, one_stem: f32| {
            is_wrongly_silent(&[[input; 2]], &[vec![[0.0; 2]], vec![[one_stem; 2]]])
        };

        assert!(is_refused(0.5, 0.0049) && !is_refused(0.5, 0.0051));
        assert!(is_refused(0.0011, 0.0) && !is_refused(0.0009, 0.0));
    }
}
