//! Schedules by use: what a worker reports about its machine decides how much memory its jobs may take, and which jobs it leaves
//! to others.
//!
//! A worker leaves a job to another one that can run it and is clearly less busy, if that one has room for it now. If the machine
//! is busy with other programs than its jobs, the worker also leaves the job to one that will have room in a moment. So a worker is
//! never held back by its own work, and no job waits long for a better worker.

use std::time::{Duration, Instant};

use jobs::{DbError, Sql, queue};

use crate::rpc::MachineLoad;
use crate::worker_list;

/// By how many percent a machine must be less busy than another to be preferred. Less is noise.
const MARGIN: i64 = 30;
/// A worker without room counts as having some soon if it got its last job less than this long ago, in milliseconds.
const SOON_MS: i64 = 2_000;
/// Memory counts as busy only when more than this is used, in percent.
const MEMORY_AT_EASE: u64 = 80;

/// What a worker's reports say about its machine.
pub(super) struct Usage {
    load: MachineLoad,
    /// Memory for jobs and free memory, as the worker stated them when it connected.
    first_memory: (u64, Option<u64>),
    /// Memory that its jobs may take together, in bytes.
    memory_for_jobs: u64,
    busy: Busy,
    reported_at: Instant,
    /// How long the worker has had jobs since then, counted until `counted_at`.
    time_with_jobs: Duration,
    counted_at: Instant,
}

/// How busy a machine is, in percent.
#[derive(Clone, Copy)]
pub(super) struct Busy {
    pub in_all: u8,
    /// Without all that the worker's jobs may have caused.
    by_others: u8,
}

impl Usage {
    pub(crate) fn new(load: MachineLoad, memory_for_jobs: u64) -> Usage {
        let (now, in_all) = (Instant::now(), percent_busy(&load));
        Usage {
            first_memory: (memory_for_jobs, load.free_memory()),
            load,
            memory_for_jobs,
            busy: Busy { in_all, by_others: in_all },
            reported_at: now,
            time_with_jobs: Duration::ZERO,
            counted_at: now,
        }
    }

    pub(crate) fn load(&self) -> &MachineLoad {
        &self.load
    }

    pub(crate) fn busy(&self) -> Busy {
        self.busy
    }

    /// Notes whether the worker has had jobs since the last call.
    pub(crate) fn count_time(&mut self, had_jobs: bool) {
        if had_jobs {
            self.time_with_jobs += self.counted_at.elapsed();
        }
        self.counted_at = Instant::now();
    }

    /// Takes a new report. Returns whether it differs so much from the last one that other workers should know at once.
    pub(crate) fn report(&mut self, load: MachineLoad) -> bool {
        let time_with_jobs = std::mem::take(&mut self.time_with_jobs);
        let passed = std::mem::replace(&mut self.reported_at, Instant::now()).elapsed();
        let own_percent = (100 * time_with_jobs.as_micros() / passed.as_micros().max(1)).min(100) as u8;
        if let ((for_jobs, Some(first_free)), Some(free), true) =
            (self.first_memory, load.free_memory(), time_with_jobs.is_zero())
        {
            // Workers offer three quarters of what is free.
            self.memory_for_jobs = for_jobs.saturating_add(free / 4 * 3).saturating_sub(first_free / 4 * 3);
        }
        let (before, in_all) = (self.busy.in_all, percent_busy(&load));
        self.busy = Busy { in_all, by_others: in_all.saturating_sub(own_percent) };
        self.load = load;
        i64::from(before.abs_diff(in_all)) >= MARGIN
    }

    /// Bytes of memory for further jobs, if the running ones have reserved `reserved`.
    pub(crate) fn memory_left(&self, reserved: u64) -> u64 {
        self.memory_for_jobs.saturating_sub(reserved).min(self.load.free_memory().unwrap_or(u64::MAX))
    }

    /// The same once these jobs have ended.
    pub(crate) fn memory_when_idle(&self, reserved: u64) -> u64 {
        self.memory_left(reserved).saturating_add(reserved).min(self.memory_for_jobs)
    }
}

/// That of processors, memory and graphics processors which is the scarcest.
fn percent_busy(load: &MachineLoad) -> u8 {
    let memory_used = u128::from(load.memory_used_bytes) * 100 / u128::from(load.memory_bytes.max(1));
    let memory = (memory_used.min(100) as u64).saturating_sub(MEMORY_AT_EASE) * 100 / (100 - MEMORY_AT_EASE);
    let graphics = load.gpus.iter().map(|gpu| gpu.busy).min().unwrap_or(0);
    load.cpu.max(memory as u8).max(graphics).min(100)
}

/// The workers to which the one with this id leaves all jobs that they can run.
pub(super) fn better_workers(sql: &mut dyn Sql, id: &str, busy: Busy) -> Result<Vec<queue::Worker>, DbError> {
    let busy_max = i64::from(busy.in_all) - MARGIN;
    if busy_max < 0 {
        return Ok(Vec::new());
    }
    let others = worker_list::less_busy(sql, id, busy_max)?.into_iter();
    let better = others.filter(|other| {
        other.has_room || other.last_job_ms < SOON_MS && other.busy <= i64::from(busy.by_others) - MARGIN
    });
    Ok(better.map(|other| other.worker).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn memory_for_jobs_follows_what_is_free() {
        let with_free = |free: u64| MachineLoad {
            memory_bytes: 8_000,
            memory_used_bytes: 8_000 - free,
            ..Default::default()
        };
        let mut usage = Usage::new(with_free(400), 300);
        assert_eq!((usage.memory_left(100), usage.busy().in_all), (200, 75));
        assert!(usage.report(with_free(4_000)));
        assert_eq!((usage.memory_left(0), usage.busy().in_all), (3_000, 0));
        // What its own jobs use is reserved already, and must not count twice.
        usage.time_with_jobs = Duration::from_secs(1);
        usage.report(with_free(3_000));
        assert_eq!(usage.memory_left(1_000), 2_000);
        usage.time_with_jobs = Duration::from_secs(1);
        usage.report(with_free(10));
        assert_eq!(usage.memory_left(1_000), 10);
    }
}
