//! Simulates a controller, workers that die, freeze, answer twice and fail, and a database whose answers get lost. All
//! faults are drawn from a seed, and time is virtual.

use std::cell::RefCell;
use std::collections::BTreeSet;

use jobs::copies::{SLOW_MS, copy_slow_job};
use jobs::queue::{self, ATTEMPTS_MAX, FailureOutcome, Job, Lease, LeaseError, Needs, Stage, Worker};
use jobs::{Db, DbError, Sql};
use rand::{Rng as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;

use crate::TestDatabase;
use crate::rules::RETRY_LATER;

/// Tasks in a simulated world.
const TASKS: usize = 12;
/// Workers that are alive at the same time. A dead one is replaced.
const WORKERS: usize = 5;
/// Virtual time in which all tasks must end, in milliseconds. It is longer than all faults together can delay them.
const END_MS: i64 = 600_000;

/// What a worker does with a job.
enum Behaviour {
    Finish,
    FinishTwice,
    Fail,
    /// Its process ends, and the controller notices that the connection is lost.
    Die,
    /// It does not renew its lease, and answers after the lease has run out.
    Freeze,
}

struct Running {
    lease: Lease,
    at: i64,
    behaviour: Behaviour,
}

/// A database whose connection sometimes breaks, so that the same work is run again.
struct FlakyDatabase<'a> {
    db: &'a dyn Db,
    draw: RefCell<ChaCha8Rng>,
}

impl FlakyDatabase<'_> {
    fn run<T, E: From<DbError>>(&self, mut work: impl FnMut(&mut dyn Sql) -> Result<T, E>) -> Result<T, E> {
        match self.draw.borrow_mut().gen_range(0..20) {
            // The connection ended before the commit.
            0 => {
                let undone: Result<(), E> = self.db.run(|sql| {
                    work(sql)?;
                    Err(DbError::Away("drawn".into()).into())
                });
                assert!(undone.is_err());
            }
            // The connection ended after the commit, before the answer.
            1 => drop(self.db.run(&mut work)),
            _ => {}
        }
        self.db.run(work)
    }
}

fn stage(task: &str, number: i64) -> Stage<'_> {
    Stage { owner: &task[..1], workload: "w", task, number, rank: 1 }
}

/// The jobs of a stage. Of the three stages the second has several jobs, the others one.
fn jobs_of(task: &str, number: i64) -> Vec<Job> {
    let count = if number == 1 { 1 + task.len() + task.as_bytes()[task.len() - 1] as usize % 4 } else { 1 };
    let job = |nth| Job {
        id: format!("{task}/{number}/{nth}"),
        kind: "work".into(),
        input: String::new(),
        needs: Needs::default(),
    };
    (0..count).map(job).collect()
}

/// What the controller does with a result, in one transaction: it adds the next stage, or ends the task.
fn accept_result(sql: &mut dyn Sql, lease: &Lease) -> Result<(), LeaseError> {
    let Some(outputs) = queue::finish_job(sql, lease, &lease.id)? else { return Ok(()) };
    let expected: Vec<String> = jobs_of(&lease.task, lease.stage).into_iter().map(|job| job.id).collect();
    assert_eq!(outputs, expected, "all outputs of the stage, in order");
    if lease.stage < 2 {
        let next = lease.stage + 1;
        return Ok(queue::add_jobs(sql, &stage(&lease.task, next), &jobs_of(&lease.task, next))?);
    }
    record_end(sql, &lease.task, "done")?;
    Ok(queue::delete_task(sql, &lease.task)?)
}

/// Notes that a task ended, in the same transaction. To end it a second time would fail.
fn record_end(sql: &mut dyn Sql, task: &str, outcome: &str) -> Result<(), DbError> {
    sql.execute("INSERT INTO ended VALUES ($1, $2)", &[task.into(), outcome.into()]).map(drop)
}

pub(crate) fn simulate(seed: u64, test_db: &TestDatabase) {
    let mut draw = ChaCha8Rng::seed_from_u64(seed);
    let db = FlakyDatabase { db: &*test_db.db, draw: RefCell::new(ChaCha8Rng::seed_from_u64(!seed)) };
    let started = test_db.now.load(std::sync::atomic::Ordering::Relaxed);
    let now = || test_db.now.load(std::sync::atomic::Ordering::Relaxed) - started;
    test_db
        .db
        .run(|sql| sql.execute("CREATE TABLE ended (task TEXT PRIMARY KEY, how TEXT NOT NULL)", &[]))
        .unwrap();
    let tasks: Vec<String> = (0..TASKS).map(|n| format!("{}-{n}", ["ann", "ben", "cleo"][n % 3])).collect();
    // The first job of this task kills every worker that runs it.
    let poison = &tasks[draw.gen_range(0..TASKS)];
    for task in &tasks {
        db.run(|sql| queue::add_jobs(sql, &stage(task, 0), &jobs_of(task, 0))).unwrap();
    }

    let mut running: Vec<Running> = Vec::new();
    // The jobs that `fail_job_among` has called dead.
    let mut given_up: BTreeSet<String> = BTreeSet::new();
    let mut born = 0;
    let mut workers: Vec<String> = Vec::new();
    let ended = || test_db.db.run(|sql| sql.query("SELECT task, how FROM ended", &[])).unwrap();
    while ended().len() < TASKS {
        assert!(now() < END_MS, "seed {seed}: ended are only {:?}", ended());
        while workers.len() < WORKERS {
            born += 1;
            workers.push(format!("worker {born}"));
        }

        for worker in &workers {
            if running.iter().any(|it| &it.lease.worker == worker) {
                continue;
            }
            let able =
                Worker { name: worker.clone(), memory: 1 << 30, tags: Vec::new(), machine: worker.clone() };
            let taken = db.run(|sql| {
                let mut taken = queue::take_jobs(sql, &able, 1)?;
                taken.dead_tasks.iter().try_for_each(|dead| record_end(sql, &dead.task, &dead.error))?;
                if taken.leases.is_empty() {
                    taken.leases.extend(copy_slow_job(sql, &able)?);
                }
                Ok::<_, DbError>(taken.leases)
            });
            for lease in taken.unwrap() {
                let behaviour = match draw.gen_range(0..100) {
                    _ if &lease.task == poison => Behaviour::Die,
                    0..5 => Behaviour::Die,
                    5..10 => Behaviour::Freeze,
                    10..15 => Behaviour::Fail,
                    15..25 => Behaviour::FinishTwice,
                    _ => Behaviour::Finish,
                };
                // Some jobs take over a hundred times as long as others. The slowest are copied.
                let takes = if draw.gen_bool(0.04) { 2 * SLOW_MS } else { 10 << draw.gen_range(0..8) };
                let takes =
                    if matches!(behaviour, Behaviour::Freeze) { takes + 2 * queue::LEASE_MS } else { takes };
                running.push(Running { lease, at: now() + takes, behaviour });
            }
        }

        test_db.advance_clock(50);
        let (due, still): (Vec<_>, Vec<_>) = running.drain(..).partition(|it| it.at <= now());
        running = still;
        for it in &running {
            if !matches!(it.behaviour, Behaviour::Freeze) {
                db.run(|sql| queue::renew_lease(sql, &it.lease)).unwrap();
            }
        }
        for Running { lease, behaviour, .. } in due {
            let finish = || match db.run(|sql| accept_result(sql, &lease)) {
                Ok(()) | Err(LeaseError::Late) => {}
                Err(LeaseError::Db(error)) => panic!("seed {seed}: {error}"),
            };
            match behaviour {
                Behaviour::Finish | Behaviour::Freeze => finish(),
                Behaviour::FinishTwice => {
                    finish();
                    let second_result = test_db.db.run(|sql| accept_result(sql, &lease));
                    assert!(
                        matches!(second_result, Err(LeaseError::Late)),
                        "seed {seed}: a second result was taken"
                    );
                }
                Behaviour::Fail => {
                    // The answer of a committed run may get lost, so the outcome is noted inside. A run that is undone is
                    // repeated at once, with the same outcome.
                    let failed = db.run(|sql| {
                        let failed =
                            queue::fail_job_among(sql, &lease, "drawn", RETRY_LATER, &|_| Ok(Vec::new()))?;
                        if failed == FailureOutcome::Dead {
                            record_end(sql, &lease.task, "drawn")?;
                            given_up.insert(lease.id.clone());
                        }
                        Ok(())
                    });
                    assert!(!matches!(failed, Err(LeaseError::Db(_))), "seed {seed}: {failed:?}");
                }
                Behaviour::Die => {
                    workers.retain(|worker| *worker != lease.worker);
                    db.run(|sql| queue::release_worker(sql, &lease.worker)).unwrap();
                }
            }
        }
    }

    let end_of =
        |task: &str| ended().iter().find(|row| row.text(0).unwrap() == task).unwrap().text(1).unwrap();
    assert_ne!(end_of(poison), "done", "seed {seed}: {poison} ends whoever runs it");
    let select_dead = "SELECT id, attempt - spared, rounds_done FROM job WHERE state = 2";
    let dead = test_db.db.run(|sql| sql.query(select_dead, &[])).unwrap();
    for job in &dead {
        let id = job.text(0).unwrap();
        if given_up.contains(&id) {
            assert_eq!(job.int(2).unwrap(), 2, "seed {seed}: {id} died before its third round");
        } else {
            assert_eq!(job.int(1).unwrap(), ATTEMPTS_MAX, "seed {seed}: {id} died with leases left");
        }
    }
    let failed = ended().iter().filter(|row| row.text(1).unwrap() != "done").count();
    assert_eq!(failed, dead.len(), "seed {seed}: each dead task has its dead letter");
    let open = test_db.db.run(|sql| queue::count_jobs(sql, "w")).unwrap();
    assert_eq!((open.waiting, open.running), (0, 0), "seed {seed}");
}
