//! The rules for a failed job among workers that the caller knows. Each is a function that gets an empty queue.

use jobs::queue::FailureOutcome::{Dead, WillRetry};
use jobs::queue::{self, FailureOutcome, Lease, Retry, TakeRules, Worker};

use crate::TestDatabase;
use crate::rules::{Rule, add_tasks, worker};

pub(crate) const ALL: &[(&str, Rule)] = &[
    ("a_job_waits_for_the_one_sound_worker", a_job_waits_for_the_one_sound_worker),
    ("three_rounds_take_a_minute", three_rounds_take_a_minute),
    ("a_job_waits_only_for_workers_that_can_run_it", a_job_waits_only_for_workers_that_can_run_it),
    ("a_lasting_failure_is_tried_by_eight_workers", a_lasting_failure_is_tried_by_eight_workers),
    ("a_worker_that_crashed_is_known_by_its_name", a_worker_that_crashed_is_known_by_its_name),
    ("a_job_is_not_left_to_the_worker_that_failed", a_job_is_not_left_to_the_worker_that_failed),
];

const FOR_A_MINUTE: Retry = Retry::Anywhere { within_ms: 60_000 };

/// A queue with one job, and the connected workers.
struct Crew<'a> {
    test_db: &'a TestDatabase,
    connected: Vec<Worker>,
    less_busy: Vec<Worker>,
}

impl<'a> Crew<'a> {
    fn new(test_db: &'a TestDatabase, names: &[&str]) -> Crew<'a> {
        add_tasks(&*test_db.db, "ann", "w", 1);
        Crew { test_db, connected: names.iter().copied().map(worker).collect(), less_busy: Vec::new() }
    }

    fn take(&self, name: &str) -> Option<Lease> {
        let rules = TakeRules { leave_to: &self.less_busy, spare_expired_leases: true };
        let taken = self.test_db.db.run(|sql| {
            queue::take_jobs_among(sql, &worker(name), 1, &rules, &|_| Ok(self.connected.clone()))
        });
        taken.unwrap().leases.pop()
    }

    fn take_and_fail(&self, name: &str, retry: Retry) -> FailureOutcome {
        let lease = self.take(name).unwrap();
        let outcome = self
            .test_db
            .db
            .run(|sql| queue::fail_job_among(sql, &lease, "no luck", retry, &|_| Ok(self.connected.clone())));
        outcome.unwrap()
    }
}

fn a_job_waits_for_the_one_sound_worker(test_db: &TestDatabase) {
    let crew = Crew::new(test_db, &["a#1", "a#2", "b#3", "c#4", "sound#5"]);

    for broken in ["a#1", "a#2", "b#3", "c#4"] {
        assert_eq!(crew.take_and_fail(broken, FOR_A_MINUTE), WillRetry);
        test_db.advance_clock(3_600_000);
        assert_eq!(crew.take(broken), None);
    }

    let error_of = |workload| test_db.db.run(|sql| queue::error_before_retry(sql, workload)).unwrap();
    assert_eq!((error_of("w").as_deref(), error_of("other")), (Some("no luck"), None));
    assert!(crew.take("sound#5").is_some());
    assert_eq!(error_of("w"), None);
}

fn three_rounds_take_a_minute(test_db: &TestDatabase) {
    let crew = Crew::new(test_db, &["a", "b"]);

    for pause_ms in [15_000, 45_000] {
        assert_eq!(crew.take_and_fail("a", FOR_A_MINUTE), WillRetry);
        assert_eq!(crew.take_and_fail("b", Retry::Elsewhere), WillRetry);

        test_db.advance_clock(pause_ms - 1);
        assert_eq!((crew.take("a"), crew.take("b")), (None, None));
        test_db.advance_clock(1);
    }

    assert_eq!(crew.take_and_fail("b", FOR_A_MINUTE), WillRetry);
    assert_eq!(crew.take_and_fail("a", FOR_A_MINUTE), Dead);
}

fn a_job_waits_only_for_workers_that_can_run_it(test_db: &TestDatabase) {
    let mut crew = Crew::new(test_db, &["a", "small", "leaving"]);
    crew.connected[1].memory = 0;

    crew.take_and_fail("a", FOR_A_MINUTE);
    test_db.advance_clock(15_000);
    assert_eq!(crew.take("a"), None);

    crew.connected.pop();
    assert_eq!(crew.take_and_fail("a", FOR_A_MINUTE), WillRetry);

    // A new worker need not wait for the end of the pause.
    assert_eq!(crew.take_and_fail("new", Retry::Never), Dead);
}

fn a_lasting_failure_is_tried_by_eight_workers(test_db: &TestDatabase) {
    let names = ["1", "2", "3", "4", "5", "6", "7", "8", "9"];
    let crew = Crew::new(test_db, &names);

    for name in &names[..7] {
        assert_eq!(crew.take_and_fail(name, Retry::Elsewhere), WillRetry);
    }
    assert_eq!(crew.take_and_fail("8", Retry::Elsewhere), Dead);
}

fn a_worker_that_crashed_is_known_by_its_name(test_db: &TestDatabase) {
    let mut crew = Crew::new(test_db, &["shaky#2", "sound#3"]);

    assert!(crew.take("shaky#1").is_some());
    test_db.db.run(|sql| queue::release_lost_worker(sql, "shaky#1", "it crashed")).unwrap();
    assert_eq!(crew.take("shaky#2"), None);

    crew.connected.pop();
    assert!(crew.take("shaky#2").is_some());
}

fn a_job_is_not_left_to_the_worker_that_failed(test_db: &TestDatabase) {
    let mut crew = Crew::new(test_db, &["idle", "busy"]);
    crew.take_and_fail("idle", FOR_A_MINUTE);

    crew.less_busy.push(worker("idle"));
    assert!(crew.take("busy").is_some());
}
