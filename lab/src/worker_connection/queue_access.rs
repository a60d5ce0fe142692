//! What the service does in the job queue for one connected worker: records its results and failures, gives it new jobs,
//! and keeps its leases alive. The loop in `mod.rs` calls these methods.
//!
//! A *lease* is a worker's right to a job for a few seconds. A *task* is all jobs for one picture or song. After a change
//! the service rings a *bell*, a notice to all services on the database. Its topic is [`NEW_JOBS`], or the id of a task
//! that has ended.

use std::time::Instant;

use jobs::copies::copy_slow_job;
use jobs::queue::{self, FailureOutcome, Lease, Retry, TakeRules, TakenJobs};
use jobs::{DbError, Sql};
use messages::Code;

use super::usage::{Busy, better_workers};
use super::{TOKEN_VALIDITY_MS, WorkerConnection};
use crate::accounts::renew_token;
use crate::error::{Error, Result};
use crate::rpc::{ErrorData, Message, RunParams};
use crate::state::NEW_JOBS;
use crate::worker_list::{self, WorkerInfo};
use crate::{kinds, needs, tasks};

/// What a worker can take on at the moment.
struct FreeCapacity {
    /// The worker as the queue sees it, with the memory that its running jobs leave free.
    worker: queue::Worker,
    jobs_max: usize,
    /// It runs no job at all.
    is_idle: bool,
    /// It has failed several times in a row, a short while ago.
    is_resting: bool,
    busy: Busy,
}

impl WorkerConnection {
    /// Gives the worker as many new jobs as it has room for.
    pub(super) async fn give_jobs(&mut self) -> Result<()> {
        let capacity = self.free_capacity();
        if capacity.jobs_max == 0 {
            return Ok(());
        }
        let taken = self.lab.run(move |sql| take_jobs(sql, &capacity)).await?;
        self.hand_out(taken).await
    }

    /// Records the output of a job, and gives the worker new jobs. Both happen in one transaction.
    pub(super) async fn record_output(&mut self, lease: Lease, output: serde_json::Value) -> Result<()> {
        let capacity = FreeCapacity { is_resting: false, ..self.free_capacity() };
        let finished_lease = lease.clone();
        let recorded = self.lab.run(move |sql| {
            let has_task_ended = tasks::accept_output(sql, &finished_lease, &output)?;
            Ok::<_, Error>((has_task_ended, take_jobs(sql, &capacity)?))
        });
        match recorded.await {
            Ok((has_task_ended, taken)) => {
                self.health.count_result();
                // If the task has ended, tell those who wait for it. Otherwise the next stage may have begun: tell the workers.
                self.lab.ring_bell(if has_task_ended { lease.task } else { NEW_JOBS.to_owned() });
                self.hand_out(taken).await
            }
            // The lease is over: the job was cancelled, or another worker has it by now. The output is dropped.
            Err(error) if error.0.code == Code::Exists => self.give_jobs().await,
            // The database does not answer.
            Err(error) if matches!(error.0.code, Code::Busy | Code::Unreachable) => Err(error),
            // The output was refused: the worker has not stored the bytes that it names, for example.
            Err(error) => self.record_failure(&lease, error.0.message, ErrorData::TEMPORARY).await,
        }
    }

    /// Records that a job has failed. The queue decides whether it gets another attempt.
    pub(super) async fn record_failure(
        &mut self,
        lease: &Lease,
        mut why: String,
        data: ErrorData,
    ) -> Result<()> {
        let retry = if data.may_succeed_later {
            Retry::Anywhere { within_ms: i64::try_from(self.lab.retry_time.as_millis()).unwrap_or(i64::MAX) }
        } else if kinds::depends_on_worker(&lease.kind) {
            Retry::Elsewhere
        } else {
            Retry::Never
        };

        if retry == Retry::Never || data.is_refusal {
            self.health.count_bad_job();
        } else {
            self.health.count_failure(Instant::now());
        }
        if retry != Retry::Never {
            why = format!("{why} (worker {})", self.hello.name);
        }

        let task = lease.task.clone();
        let lease = lease.clone();
        let is_task_dead = self.lab.run(move |sql| {
            let outcome = match queue::fail_job_among(sql, &lease, &why, retry, &worker_list::list_for_queue)
            {
                Err(queue::LeaseError::Late) => return Ok(false),
                outcome => outcome?,
            };
            if outcome == FailureOutcome::Dead {
                tasks::record_failure(sql, &lease.task, &why)?;
            }
            Ok::<_, Error>(outcome == FailureOutcome::Dead)
        });
        self.lab.ring_bell(if is_task_dead.await? { task } else { NEW_JOBS.to_owned() });
        Ok(())
    }

    /// Refreshes the worker's entry in the list of workers, renews its token and its leases, and tells it to stop jobs that are no
    /// longer its own. Then looks for new jobs, as a bell can get lost.
    pub(super) async fn renew_leases(&mut self) -> Result<()> {
        let (info, busy, memory) = (self.info(), self.usage.busy().in_all, self.memory_left());
        let (worker_id, token) = (self.id.clone(), self.token.clone());
        let leases: Vec<(String, Lease)> =
            self.running.iter().map(|(id, lease)| (id.clone(), lease.clone())).collect();
        let lost_requests = self.lab.run(move |sql| {
            worker_list::refresh(sql, &worker_id, &info, busy, memory)?;
            renew_token(sql, &token, TOKEN_VALIDITY_MS)?;
            let mut lost_requests = Vec::new();
            for (request_id, lease) in &leases {
                let is_renewed = queue::renew_lease(sql, lease)?;
                if !is_renewed {
                    lost_requests.push(request_id.clone());
                }
            }
            Ok::<_, DbError>(lost_requests)
        });
        for request_id in lost_requests.await? {
            self.usage.count_time(true);
            self.running.remove(&request_id);
            self.send_message(&Message::notification("stop", &request_id)).await?;
        }
        self.give_jobs().await
    }

    fn info(&self) -> WorkerInfo {
        WorkerInfo {
            name: self.hello.name.clone(),
            tags: needs::with_gpu_tag(&self.hello.tags, self.usage.load()),
            jobs_max: self.hello.jobs_max,
            running_jobs: self.running.values().map(|lease| lease.id.clone()).collect(),
            load: self.usage.load().clone(),
            algorithms: self.hello.algorithms.clone(),
            abilities: self.hello.abilities.clone(),
            memory_for_jobs: self.usage.memory_when_idle(self.reserved_memory()),
            tally: self.health.tally().clone(),
        }
    }

    fn memory_left(&self) -> u64 {
        self.usage.memory_left(self.reserved_memory())
    }

    fn reserved_memory(&self) -> u64 {
        self.running.values().map(|lease| lease.memory).sum()
    }

    fn free_capacity(&self) -> FreeCapacity {
        FreeCapacity {
            worker: queue::Worker {
                name: self.id.clone(),
                memory: self.memory_left(),
                tags: needs::tags_of(&self.info()),
                machine: self.hello.machine_name.clone(),
            },
            jobs_max: self.hello.jobs_max.saturating_sub(self.running.len()),
            is_idle: self.running.is_empty(),
            is_resting: self.health.is_resting(Instant::now()),
            busy: self.usage.busy(),
        }
    }

    /// Sends the worker a `run` request for each job that was taken for it. Announces the tasks that have failed for good.
    async fn hand_out(&mut self, taken: TakenJobs) -> Result<()> {
        self.usage.count_time(!self.running.is_empty());
        for dead_task in taken.dead_tasks {
            self.lab.ring_bell(dead_task.task);
        }
        for lease in taken.leases {
            let input = serde_json::from_str(&lease.input).unwrap_or_default();
            let request_id = format!("{}#{}", lease.id, lease.attempt);
            let params = RunParams { kind: lease.kind.clone(), input };
            let request = Message::request(request_id.as_str(), "run", params);
            self.running.insert(request_id, lease);
            self.send_message(&request).await?;
        }
        Ok(())
    }
}

/// Leases jobs to a worker, and notes in the records that their tasks have begun. On the way the queue may come across jobs
/// that have no attempt left; their tasks are recorded as failed.
fn take_jobs(sql: &mut dyn Sql, capacity: &FreeCapacity) -> Result<TakenJobs> {
    let leave_to = if capacity.is_resting {
        let however_busy = 100;
        let healthy = worker_list::less_busy(sql, &capacity.worker.name, however_busy)?;
        healthy.into_iter().map(|other| other.worker).collect()
    } else {
        better_workers(sql, &capacity.worker.name, capacity.busy)?
    };

    let rules = TakeRules { leave_to: &leave_to, spare_expired_leases: true };
    let mut taken = queue::take_jobs_among(
        sql,
        &capacity.worker,
        capacity.jobs_max,
        &rules,
        &worker_list::list_for_queue,
    )?;
    for queue::DeadTask { task, error } in &taken.dead_tasks {
        tasks::record_failure(sql, task, error)?;
    }
    for lease in &taken.leases {
        tasks::record_start(sql, &lease.task)?;
    }
    if capacity.is_idle && taken.leases.is_empty() && leave_to.is_empty() {
        // With nothing else to do, the worker also runs a job that is slow on another machine. The first result counts.
        // An outside program is slow everywhere, and each run may cost its owner money.
        let mut worker = capacity.worker.clone();
        worker.tags.retain(|tag| !needs::is_for_program(tag));
        taken.leases.extend(copy_slow_job(sql, &worker)?);
    }
    Ok(taken)
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::super::Usage;
    use super::*;

    #[test]
    fn a_slow_job_is_copied_unless_an_outside_program_does_it() {
        let folder = tempfile::tempdir().unwrap();
        let db = jobs::Sqlite::open(&folder.path().join("db"), Arc::new(|| 0), Arc::new(|_| ())).unwrap();
        let db: &dyn jobs::Db = &db;
        queue::prepare(db).unwrap();
        let tags = vec![needs::algorithm_tag("dream"), needs::separator_tag("demucs"), "gpu".to_owned()];
        let worker = |name: &str| queue::Worker {
            name: name.into(),
            memory: 9,
            tags: tags.clone(),
            machine: name.into(),
        };
        let busy = Usage::new(Default::default(), 0).busy();
        let idle =
            FreeCapacity { worker: worker("idle"), jobs_max: 1, is_idle: true, is_resting: false, busy };
        for (tag, copies) in tags.iter().zip([0, 0, 1]) {
            let taken = db.run(|sql| {
                let needs = queue::Needs { memory: 0, tags: vec![tag.clone()] };
                let job = queue::Job { id: tag.clone(), kind: String::new(), input: String::new(), needs };
                let stage = queue::Stage { owner: "ann", workload: "w", task: tag, number: 0, rank: 0 };
                queue::add_jobs(sql, &stage, &[job])?;
                queue::take_jobs(sql, &worker("slow"), 1)?;
                sql.execute("UPDATE job SET begun = begun - $1", &[jobs::copies::SLOW_MS.into()])?;
                take_jobs(sql, &idle)
            });
            assert_eq!(taken.unwrap().leases.len(), copies, "{tag}");
        }
    }
}
