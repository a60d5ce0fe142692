//! Matches jobs with the workers that can run them.
//!
//! Every job is stored with the name of its *lane*, which is made from its [`Needs`]. All jobs of a lane need the same, so
//! a worker can run either all of them or none. To find a worker's next job, the queue then looks only at the first job of
//! each lane, however many wait.
//!
//! The name has the memory as an exponent of two, a space, and the sorted tags. A job that needs 1,025 bytes and the tags
//! `gpu` and `big` is in the lane `11 big,gpu`, as 2¹¹ = 2,048.

use super::{Needs, Worker};

/// The lane for jobs with these needs. Rounding the memory up keeps the number of lanes small, however many different sizes
/// there are.
pub(super) fn lane_for(needs: &Needs) -> String {
    let mut tags = needs.tags.clone();
    tags.sort();
    tags.dedup();
    let power = needs.memory.max(1).next_power_of_two().trailing_zeros();
    format!("{power:02} {}", tags.join(","))
}

/// Bytes of memory that the jobs of a lane need at most.
pub(super) fn memory_of(lane: &str) -> u64 {
    let power: Option<u32> = lane.split(' ').next().and_then(|digits| digits.parse().ok());
    // A lane that cannot be read needs more memory than any worker has.
    power.and_then(|power| 1_u64.checked_shl(power)).unwrap_or(u64::MAX)
}

/// Whether a worker has what the jobs of a lane need.
pub(crate) fn can_run(worker: &Worker, lane: &str) -> bool {
    memory_of(lane) <= worker.memory
        && tags_of(lane).all(|tag| worker.tags.iter().any(|worker_tag| worker_tag == tag))
}

pub(super) fn tags_of(lane: &str) -> impl Iterator<Item = &str> {
    lane.split_once(' ').map_or("", |(_, tags)| tags).split(',').filter(|tag| !tag.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lane_says_who_may_run_it() {
        let needs = |memory, tags: &[&str]| Needs {
            memory,
            tags: tags.iter().map(|tag| (*tag).to_owned()).collect(),
        };
        assert_eq!(lane_for(&needs(0, &[])), "00 ");
        assert_eq!(lane_for(&needs(1025, &["gpu", "big", "gpu"])), "11 big,gpu");
        let worker =
            Worker { name: "w".into(), memory: 2048, tags: vec!["gpu".into()], machine: String::new() };
        assert!(can_run(&worker, &lane_for(&needs(2048, &["gpu"]))));
        assert!(can_run(&worker, &lane_for(&needs(0, &[]))));
        assert!(!can_run(&worker, &lane_for(&needs(2049, &[]))));
        assert!(!can_run(&worker, &lane_for(&needs(1, &["big", "gpu"]))));
    }
}
