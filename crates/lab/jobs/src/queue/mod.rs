//! The rules of the queue: which worker gets which job, for how long, and whose result counts.
//!
//! A *task* is what a person waits for, for example one picture to filter. It is done in stages, one after the other. A
//! stage has one or more jobs, which can run at the same time. [`finish_job`] returns the outputs of a stage's jobs
//! when the last of them is done. The caller then adds the next stage, or ends the task.
//!
//! A worker that takes a job gets a *lease*: until it runs out, no other worker gets the job. A living worker renews its
//! leases. The leases of a dead one run out, and its jobs are free again without any clean-up. A lease is known by the
//! job's id, the number of the attempt and the worker's name, so that a result under an older lease can be refused.
//! After [`ATTEMPTS_MAX`] lost leases a job is dead, and its task with it.
//!
//! A job goes through [`add_jobs`], [`take_jobs`] and [`renew_lease`], and ends with [`finish_job`] or [`fail_job_among`].
//! All of them work in the caller's transaction. A worker gets the job with the lowest [`Stage::rank`] that it can run. Within a
//! rank users take turns, so a user with one picture does not wait for a user with 100,000.
//!
//! A failed job goes to the other connected workers first (`rounds.rs`).

mod add;
mod lane;
mod leased;
mod rounds;
mod tables;
mod take;
mod tasks;

pub use add::add_jobs;
pub(crate) use lane::can_run;
pub use leased::{FailureOutcome, LeaseError, finish_job, give_back_job, release_worker, renew_lease};
pub use rounds::{ListWorkers, Retry, error_before_retry, fail_job_among, release_lost_worker};
pub use tables::prepare;
pub(crate) use tables::{OPEN_JOB_COLUMNS, OpenJob, lease_key};
pub use take::{DeadTask, TakeRules, TakenJobs, take_jobs, take_jobs_among};
pub use tasks::{JobCounts, cancel_workload, count_jobs, delete_task, forget_task, waiting_needs};

/// Leases that a job may lose. After that it counts as a job that kills its workers.
pub const ATTEMPTS_MAX: i64 = 3;
/// How long a lease lasts unless it is renewed, in milliseconds.
pub const LEASE_MS: i64 = 5_000;

/// What a worker must have to run a job.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Needs {
    /// Bytes of memory.
    pub memory: u64,
    /// Tags that it must have.
    pub tags: Vec<String>,
}

/// A worker that asks for jobs, and what it can offer them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Worker {
    /// Unique for each process, not for each machine: leases are told apart by it.
    pub name: String,
    /// Bytes of memory that are not reserved for its running jobs.
    pub memory: u64,
    /// Its tags.
    pub tags: Vec<String>,
    /// The machine it runs on. Workers of one machine do not copy each other's jobs, as both would only be slower.
    pub machine: String,
}

/// A job to be added.
#[derive(Clone, Debug)]
pub struct Job {
    /// Unique among all jobs. Adding a job whose id exists already changes nothing.
    pub id: String,
    /// What kind of work it is.
    pub kind: String,
    /// All that a worker must know to do it.
    pub input: String,
    /// What a worker must have to take it.
    pub needs: Needs,
}

/// A stage of a task: where its jobs belong, and how soon they are done.
#[derive(Clone, Debug)]
pub struct Stage<'a> {
    /// The user who waits for the task. Users take turns.
    pub owner: &'a str,
    /// The group of tasks that are cancelled together.
    pub workload: &'a str,
    /// The task.
    pub task: &'a str,
    /// The stage's number in its task.
    pub number: i64,
    /// Priority. Jobs of a lower rank come first: those that somebody watches before those that can wait.
    pub rank: i64,
}

/// A job that is leased to a worker.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Lease {
    /// The job.
    pub id: String,
    /// Number of the attempt: 1 for the first lease of the job.
    pub attempt: i64,
    /// The worker that has the lease.
    pub worker: String,
    /// [`Stage::workload`].
    pub workload: String,
    /// [`Stage::task`].
    pub task: String,
    /// [`Stage::number`].
    pub stage: i64,
    /// [`Job::kind`].
    pub kind: String,
    /// [`Job::input`].
    pub input: String,
    /// [`Needs::memory`], rounded up to a power of two.
    pub memory: u64,
}
