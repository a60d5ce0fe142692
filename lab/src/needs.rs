//! What a job can need of a worker besides memory. The queue knows all of it as tags:
//!
//! | tag | a worker has it |
//! |---|---|
//! | any word | by `--tags`; capitals do not matter |
//! | `gpu` | also by reporting a graphics processor |
//! | `algorithm:NAME` | by `--algorithm` |
//! | `separator:NAME` | by `--separator` |
//! | [`REQUIRED`], [`FFMPEG`] | by itself |

use jobs::queue::Needs;
use lab_client::AlgorithmCall;
use messages::Code;

use crate::error::{self, Result};
use crate::rpc::MachineLoad;
use crate::worker_list::WorkerInfo;

/// What every worker can do: the jobs for pieces of clips and films, and for several blocks of a song at once. A worker that does not
/// name both is refused. The jobs of a service of version 0.1.3 ask for them, also those that it has left in the queue.
pub(crate) const REQUIRED: [&str; 2] = ["can:frames", "can:sections"];
/// The worker can read and write films.
pub(crate) const FFMPEG: &str = "can:ffmpeg";
const GPU: &str = "gpu";
pub(crate) const ALGORITHM: &str = "algorithm:";
pub(crate) const SEPARATOR: &str = "separator:";
/// Most tags of a worker or a workload, and most algorithms of a worker.
pub(crate) const TAGS_MAX: usize = 32;
const TAG_BYTES_MAX: usize = 64;

pub(crate) fn algorithm_tag(name: &str) -> String {
    format!("{ALGORITHM}{name}")
}

pub(crate) fn separator_tag(name: &str) -> String {
    format!("{SEPARATOR}{name}")
}

/// Whether jobs with this tag are done by an outside program.
pub(crate) fn is_for_program(tag: &str) -> bool {
    tag.starts_with(ALGORITHM) || tag.starts_with(SEPARATOR)
}

/// The tag of the workers that know a recipe, if not all do. The recipe is in its usual spelling.
pub(crate) fn tag_for_recipe(recipe: &str) -> Option<String> {
    if !AlgorithmCall::is_in(recipe) {
        return None;
    }
    AlgorithmCall::parse(recipe).ok().map(|call| algorithm_tag(&call.name))
}

/// Whether a text can be a tag, or the name of a worker.
pub(crate) fn is_label(text: &str) -> bool {
    !text.is_empty() && text.len() <= TAG_BYTES_MAX && !text.contains(char::is_control)
}

/// Reads the tags that a workload asks for: `gpu,big`, or a JSON list.
pub(crate) fn parse_tags(text: &str) -> Result<Vec<String>> {
    let text =
        serde_json::from_str::<Vec<String>>(text).map_or_else(|_| text.to_owned(), |list| list.join(","));
    let mut tags: Vec<String> = text.split(',').map(in_one_spelling).filter(|tag| !tag.is_empty()).collect();
    tags.sort();
    tags.dedup();
    if tags.len() > TAGS_MAX || !tags.iter().all(|tag| is_label(tag)) {
        let why = format!("a workload may ask for {TAGS_MAX} tags of up to {TAG_BYTES_MAX} bytes each");
        return Err(error::new(Code::Usage, why, "for example tags=gpu,big"));
    }
    Ok(tags)
}

fn in_one_spelling(tag: &str) -> String {
    tag.trim().to_lowercase()
}

/// The tags that a worker was given, and `gpu` if it reports a graphics processor.
pub(crate) fn with_gpu_tag(given: &[String], load: &MachineLoad) -> Vec<String> {
    let mut tags = given.to_vec();
    if !load.gpus.is_empty() && !given.iter().any(|tag| in_one_spelling(tag) == GPU) {
        tags.push(GPU.to_owned());
    }
    tags
}

/// All tags that a worker has for the queue.
pub(crate) fn tags_of(worker: &WorkerInfo) -> Vec<String> {
    let given = worker.tags.iter().chain(&worker.abilities).map(|tag| in_one_spelling(tag));
    given.chain(worker.algorithms.iter().map(|name| algorithm_tag(name))).collect()
}

/// Describes the worker that is missing, if none of `workers` has all that a job needs.
pub(crate) fn missing_worker(Needs { memory, tags }: &Needs, workers: &[WorkerInfo]) -> Option<String> {
    let offers: Vec<Vec<String>> = workers.iter().map(tags_of).collect();
    let with_tags =
        offers.iter().zip(workers).filter(|(offer, _)| tags.iter().all(|tag| offer.contains(tag)));
    let most_memory = with_tags.map(|(_, worker)| worker.memory_for_jobs).max();
    if most_memory >= Some(*memory) {
        return None;
    }
    let describe = |tag: &String| match (tag.as_str(), tag.strip_prefix(ALGORITHM)) {
        (FFMPEG, _) => "ffmpeg".to_owned(),
        (_, Some(name)) => format!("the algorithm {name}"),
        _ => match tag.strip_prefix(SEPARATOR) {
            Some(name) => format!("the separator {name}"),
            None => format!("the tag {tag}"),
        },
    };
    let is_worth_naming = |tag: &&String| !REQUIRED.contains(&tag.as_str());
    let mut wanted: Vec<String> = tags.iter().filter(is_worth_naming).map(describe).collect();
    wanted.extend(most_memory.map(|_| format!("{} of memory for jobs", terminal::bytes(*memory))));
    Some(if wanted.is_empty() {
        "a worker".into()
    } else {
        format!("a worker with {}", wanted.join(" and "))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tags_are_read_as_people_write_them() {
        for text in ["gpu,big", " GPU , big,,gpu", r#"["Gpu", "big"]"#] {
            assert_eq!(parse_tags(text).unwrap(), ["big", "gpu"]);
        }
        let many = |count: usize| (0..count).map(|n| format!("{n:064},")).collect::<String>();
        assert!(parse_tags(&many(TAGS_MAX)).is_ok());
        assert!(
            parse_tags(&many(TAGS_MAX + 1)).is_err() && parse_tags(&"a".repeat(TAG_BYTES_MAX + 1)).is_err()
        );
    }
}
