//! The kind of work that takes a song apart into four *stems*: vocals, drums, bass and the rest.
//!
//! In stage 0 one job reads the file and cuts its sound into *blocks* of some twelve seconds (`cut_song.rs`). In stage 1
//! each block is a job, which runs neural networks (*models*) or an outside program on it. The service calls [`plan`] for the
//! jobs of each stage, and workers call [`run_job`].
//!
//! An outside program may take seconds to start. So its jobs are *sections*: consecutive blocks that last about a minute together.
//!
//! No last job joins the blocks: where two of them overlap they are faded already, so they are only added up when somebody
//! listens (`listening`).

use std::time::Instant;

use jobs::queue::{Job, Needs};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use sound::{block_count, input_range};

use super::cut_song::cut_song;
use super::{JobContext, Kind, NextStage, SongTask, from_json, new_job, to_json};
use crate::error::{Result, internal};
use crate::needs::separator_tag;
use crate::separator_choice::SeparatorChoice;
use crate::studio::ModelChoice;

pub(crate) const KIND: Kind<SongTask, ()> = Kind {
    name: "separate",
    stages: 2,
    can_do: |_| true,
    plan,
    run_job: |input, context| Box::pin(run_job(input, context)),
};

/// Memory that reading a song takes, in bytes.
const CUT_MEMORY: u64 = 64 << 20;
/// Memory that taking a block or a section apart takes, in bytes. What an outside program takes is not known.
const BLOCK_MEMORY: u64 = 512 << 20;
/// Most blocks of a section. These last 65 seconds, of which the next section repeats three.
const SECTION_BLOCKS: usize = 7;
/// Size of a frame of sound, in bytes: the left and the right sample of one moment, 32 bits each.
pub(super) const FRAME_BYTES: usize = 8;

/// The input of a job.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
enum JobInput {
    /// Reads the file, whose pieces have these hashes, and cuts its sound. The output is a [`CutSong`].
    Cut { pieces: Vec<String> },
    /// Takes a block apart. `sound` is the hash of its sound, and `frames` the length of the song. The output is its
    /// [`BlockResult`].
    Separate {
        block: u64,
        frames: u64,
        sound: String,
        /// Set if the worker is to use the models of its user's own.
        #[serde(rename = "models")]
        models_tag: Option<String>,
        /// The name of the outside program that the worker is to use in place of any models.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        program: Option<String>,
    },
    /// Has an outside program take consecutive blocks apart in one run. The output is a list with the [`BlockResult`] of each.
    Section { first_block: u64, frames: u64, sounds: Vec<String>, program: String },
}

/// The sound of a song, cut into blocks.
#[derive(Serialize, Deserialize)]
pub(crate) struct CutSong {
    /// The song's length.
    pub frames: u64,
    /// The hash of each block's sound.
    pub blocks: Vec<String>,
    /// Set if the worker that cut the song has models of its user's own. All workers with the same models have this tag.
    #[serde(rename = "models")]
    pub models_tag: Option<String>,
    /// A remark for the user: that parts of the file could not be read.
    pub note: Option<String>,
}

/// The result of a block.
#[derive(Serialize, Deserialize)]
pub(crate) struct BlockResult {
    pub block: u64,
    /// The hash of [`sound::Stems`] as bytes.
    pub stems: String,
    /// How long the work took.
    pub seconds: u64,
}

impl CutSong {
    /// The size of each block's sound, in bytes.
    pub(crate) fn block_sizes(&self) -> impl Iterator<Item = i64> {
        let frames = self.frames;
        (0..self.blocks.len() as u64).map(move |block| {
            let input = input_range(block, frames);
            (input.end - input.start) as i64 * FRAME_BYTES as i64
        })
    }
}

/// Reads a worker's output and checks that its numbers fit together.
pub(crate) fn parse_cut_song(output: &Value) -> Result<CutSong> {
    let cut: CutSong = from_json(output)?;
    match cut.blocks.len() as u64 == block_count(cut.frames) && cut.frames > 0 {
        true => Ok(cut),
        false => {
            Err(internal(format!("a song of {} frames cannot have {} blocks", cut.frames, cut.blocks.len())))
        }
    }
}

/// Reads the output of the job for a block or for a section.
pub(crate) fn parse_block_results(output: &Value) -> Result<Vec<BlockResult>> {
    if output.is_array() { from_json(output) } else { Ok(vec![from_json(output)?]) }
}

fn plan(task: &SongTask, stage: i64, outputs: &[Value]) -> Result<NextStage<()>> {
    match (stage, outputs) {
        (0, _) => {
            let input = JobInput::Cut { pieces: task.pieces.clone() };
            let needs = Needs { memory: CUT_MEMORY, tags: Vec::new() };

            Ok(NextStage::Jobs(vec![new_job(&task.id, KIND.name, stage, 0, needs, &input)]))
        }
        (1, [output]) => {
            let CutSong { frames, blocks, .. } = parse_cut_song(output)?;
            let separator = task.separator.as_ref().ok_or_else(|| internal("the song has no separator"))?;
            let models_tag = match separator {
                SeparatorChoice::BuiltIn => None,
                SeparatorChoice::OwnModels { tag } => Some(tag),
                SeparatorChoice::Program { name } => {
                    return Ok(NextStage::Jobs(section_jobs(task, stage, frames, &blocks, name)));
                }
            };

            let jobs = (0..).zip(blocks).map(|(block, sound)| {
                let input = JobInput::Separate {
                    block,
                    frames,
                    sound,
                    models_tag: models_tag.cloned(),
                    program: None,
                };
                let needs = Needs { memory: BLOCK_MEMORY, tags: separator.tag().into_iter().collect() };

                new_job(&task.id, KIND.name, stage, block as usize, needs, &input)
            });
            Ok(NextStage::Jobs(jobs.collect()))
        }
        (2, _) => Ok(NextStage::Done(())),
        _ => Err(internal(format!("stage {stage} of separate has {} outputs", outputs.len()))),
    }
}

/// `blocks` has the hash of each block's sound.
fn section_jobs(task: &SongTask, stage: i64, frames: u64, blocks: &[String], program: &str) -> Vec<Job> {
    let job_for = |(index, sounds): (usize, &[String])| {
        let first_block = (index * SECTION_BLOCKS) as u64;
        let input =
            JobInput::Section { first_block, frames, sounds: sounds.to_vec(), program: program.to_owned() };
        let needs = Needs { memory: BLOCK_MEMORY, tags: vec![separator_tag(program)] };

        new_job(&task.id, KIND.name, stage, index, needs, &input)
    };
    blocks.chunks(SECTION_BLOCKS).enumerate().map(job_for).collect()
}

async fn run_job(input: Value, context: JobContext) -> Result<Value> {
    match from_json(&input)? {
        JobInput::Cut { pieces } => cut_song(&pieces, &context).await.map(to_json),
        JobInput::Section { first_block, frames, sounds, program } => {
            run_program(&program, first_block, frames, &sounds, &context).await.map(to_json)
        }
        // A queue of version 0.1.3 may still have such a job.
        JobInput::Separate { block, frames, sound, program: Some(program), .. } => {
            let results = run_program(&program, block, frames, &[sound], &context).await?;
            Ok(to_json(results.first()))
        }
        JobInput::Separate { block, frames, sound, models_tag, program: None } => {
            let started = Instant::now();
            let sound = context.load(&sound).await?;

            let models = if models_tag.is_some() { ModelChoice::Own } else { ModelChoice::BuiltIn };
            let stems_bytes = context.studio.separate(models, block, frames, &sound).await?;
            drop(sound);

            let stems = context.store(&stems_bytes).await?;
            Ok(to_json(BlockResult { block, stems, seconds: started.elapsed().as_secs_f64().ceil() as u64 }))
        }
    }
}

/// Takes consecutive blocks apart with one run of the worker's program. `hashes` are those of their sounds.
async fn run_program(
    name: &str,
    first_block: u64,
    frames: u64,
    hashes: &[String],
    context: &JobContext,
) -> Result<Vec<BlockResult>> {
    let separator = context.separator.as_ref().filter(|separator| separator.name() == name);
    let separator = separator.ok_or_else(|| internal(format!("this worker does not offer {name}")))?;

    let started = Instant::now();
    let mut sounds = Vec::new();
    for hash in hashes {
        sounds.push(context.load(hash).await?);
    }

    let time_limit = context.program_time_limit.times(hashes.len() as u32);
    let stems_of_blocks =
        separator.separate(&context.studio, time_limit, first_block, frames, sounds).await?;
    let seconds = (started.elapsed().as_secs_f64() / hashes.len() as f64).ceil() as u64;

    let mut results = Vec::new();
    for (block, stems_bytes) in (first_block..).zip(stems_of_blocks) {
        results.push(BlockResult { block, stems: context.store(&stems_bytes).await?, seconds });
    }
    Ok(results)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_song_is_done_only_after_its_blocks() {
        let task = SongTask { id: "song".into(), pieces: Vec::new(), separator: None };
        assert!(plan(&task, 1, &[]).is_err());
        assert!(matches!(plan(&task, 2, &[]), Ok(NextStage::Done(()))));
    }
}
