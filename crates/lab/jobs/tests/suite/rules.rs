//! The rules of the queue. Each is a function that gets an empty queue.

use jobs::copies::{SLOW_MS, copy_slow_job};
use jobs::queue::{
    self, ATTEMPTS_MAX, FailureOutcome, Job, LEASE_MS, Lease, LeaseError, Needs, Retry, Stage, Worker,
};
use jobs::{Db, DbError};

use crate::TestDatabase;

pub(crate) type Rule = fn(&TestDatabase);

pub(crate) const ALL: &[(&str, Rule)] = &[
    ("first_come_first_served", first_come_first_served),
    ("a_newcomer_does_not_wait_for_a_large_order", a_newcomer_does_not_wait_for_a_large_order),
    ("watched_tasks_come_first", watched_tasks_come_first),
    ("a_job_goes_to_a_worker_that_has_what_it_needs", a_job_goes_to_a_worker_that_has_what_it_needs),
    ("the_jobs_of_a_worker_fit_into_its_memory_together", the_jobs_of_a_worker_fit_into_its_memory_together),
    ("a_lease_that_is_not_renewed_runs_out", a_lease_that_is_not_renewed_runs_out),
    ("a_dead_workers_jobs_are_free_at_once", a_dead_workers_jobs_are_free_at_once),
    ("a_failure_is_tried_three_times", a_failure_is_tried_three_times),
    ("a_job_that_kills_its_workers_dies", a_job_that_kills_its_workers_dies),
    (
        "only_a_released_lease_costs_a_watched_job_an_attempt",
        only_a_released_lease_costs_a_watched_job_an_attempt,
    ),
    ("a_stage_ends_with_its_last_job", a_stage_ends_with_its_last_job),
    ("results_of_cancelled_jobs_are_refused", results_of_cancelled_jobs_are_refused),
    ("adding_a_job_twice_adds_it_once", adding_a_job_twice_adds_it_once),
    ("a_job_that_is_given_back_keeps_its_attempts", a_job_that_is_given_back_keeps_its_attempts),
    ("an_idle_machine_helps_with_a_slow_job", an_idle_machine_helps_with_a_slow_job),
    ("a_job_with_a_copy_outlives_either_worker", a_job_with_a_copy_outlives_either_worker),
    ("a_job_left_to_the_second_worker_is_on_its_machine", a_job_left_to_the_second_worker_is_on_its_machine),
    (
        "a_job_that_a_worker_failed_or_died_at_is_not_copied_again",
        a_job_that_a_worker_failed_or_died_at_is_not_copied_again,
    ),
];

fn run<T>(db: &dyn Db, work: impl FnMut(&mut dyn jobs::Sql) -> Result<T, DbError>) -> T {
    db.run(work).unwrap()
}

fn job(id: &str, needs: Needs) -> Job {
    Job { id: id.into(), kind: "filter".into(), input: format!("input of {id}"), needs }
}

/// Adds `count` tasks with one job each. Tasks and jobs are called OWNER-NUMBER.
pub(crate) fn add_tasks(db: &dyn Db, owner: &str, workload: &str, count: usize) {
    run(db, |sql| {
        for number in 0..count {
            let task = format!("{owner}-{number}");
            let stage = Stage { owner, workload, task: &task, number: 0, rank: 1 };
            queue::add_jobs(sql, &stage, &[job(&task, Needs::default())])?;
        }
        Ok(())
    });
}

pub(crate) fn worker(name: &str) -> Worker {
    Worker { name: name.into(), memory: 1 << 30, tags: Vec::new(), machine: format!("machine of {name}") }
}

fn take_jobs(test_db: &TestDatabase, name: &str, most: usize) -> Vec<Lease> {
    run(&*test_db.db, |sql| queue::take_jobs(sql, &worker(name), most)).leases
}

fn job_ids(leases: &[Lease]) -> Vec<&str> {
    leases.iter().map(|lease| lease.id.as_str()).collect()
}

fn finish_job(
    test_db: &TestDatabase,
    lease: &Lease,
    output: &str,
) -> Result<Option<Vec<String>>, LeaseError> {
    test_db.db.run(|sql| queue::finish_job(sql, lease, output))
}

/// The pause after the first failure of a job that may succeed later. The second is three times as long.
const PAUSE_MS: i64 = 200;
pub(crate) const RETRY_LATER: Retry = Retry::Anywhere { within_ms: 4 * PAUSE_MS };

/// Reports a failure while no other worker is connected.
fn fail_job(
    test_db: &TestDatabase,
    lease: &Lease,
    error: &str,
    retry: Retry,
) -> Result<FailureOutcome, LeaseError> {
    test_db.db.run(|sql| queue::fail_job_among(sql, lease, error, retry, &|_| Ok(Vec::new())))
}

fn is_late<T>(done: Result<T, LeaseError>) -> bool {
    matches!(done, Err(LeaseError::Late))
}

/// Takes and finishes jobs, and stores their results, until there are `all` results.
pub(crate) fn work_until_all_done(db: &dyn Db, name: &str, all: usize, amid_transaction: impl Fn()) {
    loop {
        let taken = run(db, |sql| queue::take_jobs(sql, &worker(name), 1));
        assert_eq!(taken.dead_tasks, []);
        for lease in &taken.leases {
            let done = db.run(|sql| {
                queue::finish_job(sql, lease, "done")?;
                amid_transaction();
                // A second row for one job would fail.
                let insert = "INSERT INTO result VALUES ($1, $2)";
                Ok::<_, LeaseError>(sql.execute(insert, &[(&lease.id).into(), name.into()])?)
            });
            // A result is late if the crash swallowed the answer to the commit, and the transaction was tried again.
            assert!(done.is_ok() || is_late(done));
        }
        let stored = run(db, |sql| sql.query("SELECT count(*) FROM result", &[]));
        if stored[0].int(0).unwrap() == all as i64 {
            return;
        }
        if taken.leases.is_empty() {
            std::thread::sleep(std::time::Duration::from_millis(20));
        }
    }
}

fn first_come_first_served(test_db: &TestDatabase) {
    add_tasks(&*test_db.db, "ann", "w", 5);
    assert_eq!(job_ids(&take_jobs(test_db, "a", 2)), ["ann-0", "ann-1"]);
    assert_eq!(job_ids(&take_jobs(test_db, "b", 9)), ["ann-2", "ann-3", "ann-4"]);
    assert_eq!(take_jobs(test_db, "c", 1), []);
    let counts = run(&*test_db.db, |sql| queue::count_jobs(sql, "w"));
    assert_eq!((counts.waiting, counts.running), (0, 5));
}

fn a_newcomer_does_not_wait_for_a_large_order(test_db: &TestDatabase) {
    add_tasks(&*test_db.db, "ann", "w", 50);
    take_jobs(test_db, "a", 10);
    add_tasks(&*test_db.db, "ben", "w", 3);
    let next = take_jobs(test_db, "a", 8);
    let of_ben = next.iter().filter(|lease| lease.id.starts_with("ben")).count();
    assert_eq!(of_ben, 3, "{:?}", job_ids(&next));
    // From here on the two users take turns.
    add_tasks(&*test_db.db, "ben", "w", 20);
    let next = take_jobs(test_db, "a", 10);
    let of_ben = next.iter().filter(|lease| lease.id.starts_with("ben")).count();
    assert!((3..=6).contains(&of_ben), "{:?}", job_ids(&next));
}

fn watched_tasks_come_first(test_db: &TestDatabase) {
    add_tasks(&*test_db.db, "ann", "w", 3);
    run(&*test_db.db, |sql| {
        let stage = Stage { owner: "ann", workload: "w", task: "preview", number: 0, rank: 0 };
        queue::add_jobs(sql, &stage, &[job("preview", Needs::default())])
    });
    assert_eq!(job_ids(&take_jobs(test_db, "a", 2)), ["preview", "ann-0"]);
}

fn a_job_goes_to_a_worker_that_has_what_it_needs(test_db: &TestDatabase) {
    run(&*test_db.db, |sql| {
        let stage = Stage { owner: "ann", workload: "w", task: "t", number: 0, rank: 1 };
        let gpu = Needs { memory: 0, tags: vec!["gpu".into()] };
        let large = Needs { memory: 5 << 30, tags: Vec::new() };
        queue::add_jobs(sql, &stage, &[job("gpu", gpu), job("large", large), job("small", Needs::default())])
    });
    let with = |memory, tags: &[&str]| {
        let tags = tags.iter().map(|tag| (*tag).to_owned()).collect();
        run(&*test_db.db, |sql| {
            queue::take_jobs(sql, &Worker { memory, tags: Vec::clone(&tags), ..worker("a") }, 9)
        })
        .leases
    };
    assert_eq!(job_ids(&with(1 << 30, &[])), ["small"]);
    assert_eq!(job_ids(&with(1 << 30, &["big", "gpu"])), ["gpu"]);
    assert_eq!(job_ids(&with(8 << 30, &[])), ["large"]);
}

fn the_jobs_of_a_worker_fit_into_its_memory_together(test_db: &TestDatabase) {
    run(&*test_db.db, |sql| {
        let stage = Stage { owner: "ann", workload: "w", task: "t", number: 0, rank: 1 };
        let half = || Needs { memory: 1 << 29, tags: Vec::new() };
        queue::add_jobs(sql, &stage, &[job("a", half()), job("b", half()), job("c", half())])
    });
    assert_eq!(job_ids(&take_jobs(test_db, "w", 9)), ["a", "b"]);
}

fn a_lease_that_is_not_renewed_runs_out(test_db: &TestDatabase) {
    add_tasks(&*test_db.db, "ann", "w", 1);
    let first = take_jobs(test_db, "a", 1).remove(0);
    test_db.advance_clock(LEASE_MS - 1);
    assert!(run(&*test_db.db, |sql| queue::renew_lease(sql, &first)));
    test_db.advance_clock(LEASE_MS - 1);
    assert_eq!(take_jobs(test_db, "b", 1), []);
    test_db.advance_clock(1);
    let second = take_jobs(test_db, "b", 1).remove(0);
    assert_eq!((second.attempt, second.worker.as_str()), (2, "b"));
    assert!(!run(&*test_db.db, |sql| queue::renew_lease(sql, &first)));
    assert!(is_late(finish_job(test_db, &first, "late")));
    assert_eq!(finish_job(test_db, &second, "in time").unwrap(), Some(vec!["in time".to_owned()]));
    assert!(is_late(finish_job(test_db, &second, "twice")));
}

fn a_dead_workers_jobs_are_free_at_once(test_db: &TestDatabase) {
    add_tasks(&*test_db.db, "ann", "w", 3);
    let had = take_jobs(test_db, "a", 2);
    assert_eq!(run(&*test_db.db, |sql| queue::release_worker(sql, "a")), 2);
    // Only the connection was lost. The worker is back before another one has taken its jobs.
    assert!(finish_job(test_db, &had[0], "done").is_ok());
    assert_eq!(job_ids(&take_jobs(test_db, "b", 9)), ["ann-1", "ann-2"]);
    assert!(is_late(finish_job(test_db, &had[1], "done")));
}

fn a_failure_is_tried_three_times(test_db: &TestDatabase) {
    add_tasks(&*test_db.db, "ann", "w", 1);
    for attempt in 1..=ATTEMPTS_MAX {
        let lease = take_jobs(test_db, "a", 1).remove(0);
        assert_eq!(lease.attempt, attempt);
        let failed = fail_job(test_db, &lease, "no room", RETRY_LATER).unwrap();
        assert_eq!(
            failed,
            if attempt < ATTEMPTS_MAX { FailureOutcome::WillRetry } else { FailureOutcome::Dead }
        );
        assert_eq!(take_jobs(test_db, "a", 1), [], "not at once");
        test_db.advance_clock(PAUSE_MS << attempt);
    }
    assert_eq!(take_jobs(test_db, "a", 1), []);
    let dead = run(&*test_db.db, |sql| sql.query("SELECT task, kind, error FROM job WHERE state = 2", &[]));
    assert_eq!(dead, [jobs::Row(vec!["ann-0".into(), "filter".into(), "no room".into()])]);
    // A job that can never succeed is not tried again.
    add_tasks(&*test_db.db, "ben", "w", 1);
    let lease = take_jobs(test_db, "a", 1).remove(0);
    assert_eq!(fail_job(test_db, &lease, "no picture", Retry::Never).unwrap(), FailureOutcome::Dead);
}

fn a_job_that_kills_its_workers_dies(test_db: &TestDatabase) {
    add_tasks(&*test_db.db, "ann", "w", 1);
    for _ in 0..ATTEMPTS_MAX {
        assert_eq!(take_jobs(test_db, "a", 1).len(), 1);
        run(&*test_db.db, |sql| queue::release_worker(sql, "a"));
    }
    let taken = run(&*test_db.db, |sql| queue::take_jobs(sql, &worker("b"), 1));
    assert_eq!(taken.leases, []);
    assert_eq!(taken.dead_tasks[0].task, "ann-0");
}

fn only_a_released_lease_costs_a_watched_job_an_attempt(test_db: &TestDatabase) {
    add_tasks(&*test_db.db, "ann", "w", 1);
    let rules = queue::TakeRules { spare_expired_leases: true, ..Default::default() };
    let take =
        || run(&*test_db.db, |sql| queue::take_jobs_among(sql, &worker("a"), 1, &rules, &|_| Ok(Vec::new())));
    for _ in 0..2 * ATTEMPTS_MAX {
        assert_eq!(take().leases.len(), 1);
        test_db.advance_clock(LEASE_MS);
    }
    let lease = take().leases.remove(0);
    let failed = fail_job(test_db, &lease, "no luck", RETRY_LATER);
    assert_eq!(failed.unwrap(), FailureOutcome::WillRetry);
    test_db.advance_clock(PAUSE_MS << 8);
    for _ in 0..ATTEMPTS_MAX {
        assert_eq!(take().leases.len(), 1);
        run(&*test_db.db, |sql| queue::release_worker(sql, "a"));
    }
    assert_eq!(take().dead_tasks.len(), 1);
}

fn a_stage_ends_with_its_last_job(test_db: &TestDatabase) {
    run(&*test_db.db, |sql| {
        let stage = Stage { owner: "ann", workload: "w", task: "t", number: 0, rank: 1 };
        queue::add_jobs(sql, &stage, &["x", "y", "z"].map(|id| job(id, Needs::default())))
    });
    let leases = take_jobs(test_db, "a", 3);
    assert_eq!(finish_job(test_db, &leases[2], "3").unwrap(), None);
    assert_eq!(finish_job(test_db, &leases[0], "1").unwrap(), None);
    let outputs = finish_job(test_db, &leases[1], "2").unwrap().unwrap();
    assert_eq!(outputs, ["1", "2", "3"]);
    run(&*test_db.db, |sql| queue::delete_task(sql, "t"));
    assert!(is_late(finish_job(test_db, &leases[1], "2")));
}

fn results_of_cancelled_jobs_are_refused(test_db: &TestDatabase) {
    add_tasks(&*test_db.db, "ann", "mine", 3);
    add_tasks(&*test_db.db, "ben", "other", 1);
    let lease = take_jobs(test_db, "a", 1).remove(0);
    assert_eq!(run(&*test_db.db, |sql| queue::cancel_workload(sql, "mine")), 3);
    assert!(!run(&*test_db.db, |sql| queue::renew_lease(sql, &lease)));
    assert!(is_late(finish_job(test_db, &lease, "late")));
    assert!(is_late(fail_job(test_db, &lease, "late", RETRY_LATER)));
    assert_eq!(job_ids(&take_jobs(test_db, "a", 9)), ["ben-0"]);
}

fn adding_a_job_twice_adds_it_once(test_db: &TestDatabase) {
    add_tasks(&*test_db.db, "ann", "w", 2);
    add_tasks(&*test_db.db, "ann", "w", 2);
    assert_eq!(take_jobs(test_db, "a", 9).len(), 2);
}

fn a_job_that_is_given_back_keeps_its_attempts(test_db: &TestDatabase) {
    add_tasks(&*test_db.db, "ann", "w", 1);
    for _ in 0..2 * ATTEMPTS_MAX {
        let lease = take_jobs(test_db, "a", 1).remove(0);
        assert_eq!(lease.attempt, 1);
        run(&*test_db.db, |sql| queue::give_back_job(sql, &lease));
    }
}

fn an_idle_machine_helps_with_a_slow_job(test_db: &TestDatabase) {
    let copy = |worker: &Worker| run(&*test_db.db, |sql| copy_slow_job(sql, worker));
    add_tasks(&*test_db.db, "ann", "w", 1);
    let slow = take_jobs(test_db, "a", 1).remove(0);
    test_db.advance_clock(SLOW_MS - 1);
    assert_eq!(copy(&worker("b")), None, "it is not slow yet");
    test_db.advance_clock(1);
    let neighbour = Worker { machine: worker("a").machine, ..worker("c") };
    assert_eq!(copy(&neighbour), None, "the same machine would only be slower");
    let copied = copy(&worker("b")).unwrap();
    assert_eq!(copied, Lease { worker: "b".into(), ..slow.clone() });
    assert_eq!(copy(&worker("d")), None, "one copy is enough");
    for lease in [&slow, &copied] {
        assert!(run(&*test_db.db, |sql| queue::renew_lease(sql, lease)));
    }
    assert_eq!(finish_job(test_db, &copied, "done").unwrap(), Some(vec!["done".to_owned()]));
    assert!(!run(&*test_db.db, |sql| queue::renew_lease(sql, &slow)), "the slow worker is told to stop");
    assert!(is_late(finish_job(test_db, &slow, "late")));
}

fn a_job_with_a_copy_outlives_either_worker(test_db: &TestDatabase) {
    for first_to_die in ["a", "b"] {
        add_tasks(&*test_db.db, first_to_die, "w", 1);
        let slow = take_jobs(test_db, "a", 1).remove(0);
        test_db.advance_clock(SLOW_MS);
        let copied = run(&*test_db.db, |sql| copy_slow_job(sql, &worker("b"))).unwrap();
        run(&*test_db.db, |sql| queue::release_worker(sql, first_to_die));
        assert_eq!(take_jobs(test_db, "c", 1), [], "the other one still has it");
        let (dead, alive) = if first_to_die == "a" { (slow, copied) } else { (copied, slow) };
        assert!(is_late(finish_job(test_db, &dead, "late")));
        // The last of the two fails, and the job gets its second attempt.
        let failed = fail_job(test_db, &alive, "no room", RETRY_LATER).unwrap();
        assert_eq!(failed, FailureOutcome::WillRetry);
        test_db.advance_clock(PAUSE_MS);
        let again = take_jobs(test_db, "c", 1).remove(0);
        assert_eq!(again.attempt, 2);
        assert!(finish_job(test_db, &again, "done").is_ok());
    }
}

fn a_job_left_to_the_second_worker_is_on_its_machine(test_db: &TestDatabase) {
    let copy = |worker: &Worker| run(&*test_db.db, |sql| copy_slow_job(sql, worker));
    add_tasks(&*test_db.db, "ann", "w", 1);
    let slow = take_jobs(test_db, "a", 1).remove(0);
    test_db.advance_clock(SLOW_MS);
    let copied = copy(&worker("b")).unwrap();
    run(&*test_db.db, |sql| queue::give_back_job(sql, &slow));
    assert_eq!(copy(&worker("a")), None, "it has just given it back");
    assert!(run(&*test_db.db, |sql| queue::renew_lease(sql, &copied)));
    test_db.advance_clock(SLOW_MS);
    let neighbour = Worker { machine: worker("b").machine, ..worker("c") };
    assert_eq!(copy(&neighbour), None, "its machine has the job already");
    assert_eq!(copy(&worker("a")), Some(Lease { worker: "a".into(), ..copied.clone() }));
    assert!(finish_job(test_db, &copied, "done").is_ok());
}

fn a_job_that_a_worker_failed_or_died_at_is_not_copied_again(test_db: &TestDatabase) {
    let copy = |name: &str| run(&*test_db.db, |sql| copy_slow_job(sql, &worker(name)));
    for (first, fails) in [("a", true), ("b", true), ("a", false), ("b", false)] {
        add_tasks(&*test_db.db, &format!("{first}-{fails}"), "w", 1);
        let slow = take_jobs(test_db, "a", 1).remove(0);
        test_db.advance_clock(SLOW_MS);
        let copied = copy("b").unwrap();
        let (lost, left) = if first == "a" { (slow, copied) } else { (copied, slow) };
        if fails {
            let failed = fail_job(test_db, &lost, "too slow", Retry::Never).unwrap();
            assert_eq!(failed, FailureOutcome::WillRetry);
        } else {
            run(&*test_db.db, |sql| queue::release_worker(sql, first));
        }
        assert!(run(&*test_db.db, |sql| queue::renew_lease(sql, &left)));
        test_db.advance_clock(SLOW_MS);
        assert_eq!(copy(first), None, "{first}, {fails}");
        let failed = fail_job(test_db, &left, "too slow", Retry::Never).unwrap();
        assert_eq!(failed, FailureOutcome::Dead);
    }
}
