//! Tests the rules of the queue one by one, and simulates workers that die, hang and answer twice. Both run in virtual
//! time, once with SQLite and once with a real PostgreSQL server.

#![allow(clippy::unwrap_used, reason = "tests")]

mod rounds;
mod rules;
#[path = "../server/mod.rs"]
mod server;
#[path = "../../../../../scripts/lib/skip.rs"]
mod skip;
mod world;

use std::sync::atomic::{AtomicI64, Ordering};
use std::sync::{Arc, Mutex};

use jobs::{Db, Postgres, Sqlite, queue};
use server::Server;

/// A database with the queue's tables, and the virtual time that it sees, in milliseconds.
struct TestDatabase {
    db: Arc<dyn Db>,
    now: Arc<AtomicI64>,
    _folder: tempfile::TempDir,
}

impl TestDatabase {
    fn new(open: impl FnOnce(&std::path::Path, jobs::db::Clock) -> Arc<dyn Db>) -> TestDatabase {
        let folder = tempfile::tempdir().unwrap();
        let now = Arc::new(AtomicI64::new(1_000_000));
        let clock = Arc::clone(&now);
        let db = open(folder.path(), Arc::new(move || clock.load(Ordering::Relaxed)));
        queue::prepare(&*db).unwrap();
        TestDatabase { db, now, _folder: folder }
    }

    fn sqlite() -> TestDatabase {
        TestDatabase::new(|folder, clock| {
            Arc::new(Sqlite::open(&folder.join("db"), clock, Arc::new(|_| ())).unwrap())
        })
    }

    fn postgres(server: &Server, name: &str) -> TestDatabase {
        let url = server.database(name);
        TestDatabase::new(|_, clock| Arc::new(Postgres::open(&url, Some(clock), Arc::new(|_| ())).unwrap()))
    }

    fn advance_clock(&self, ms: i64) {
        self.now.fetch_add(ms, Ordering::Relaxed);
    }
}

#[test]
fn the_rules_hold_in_sqlite() {
    for (name, rule) in rules::ALL.iter().chain(rounds::ALL) {
        println!("{name}");
        rule(&TestDatabase::sqlite());
    }
}

#[test]
fn the_rules_hold_in_postgresql() {
    let Some(server) = Server::start() else { return };
    for (name, rule) in rules::ALL.iter().chain(rounds::ALL) {
        println!("{name}");
        rule(&TestDatabase::postgres(&server, name));
    }
}

/// The environment variable `JOBS_SEEDS` sets the number of simulated worlds.
#[test]
fn each_task_ends_once_whatever_the_workers_do() {
    let seeds = std::env::var("JOBS_SEEDS").map_or(40, |count| count.parse().unwrap());
    for seed in 0..seeds {
        world::simulate(seed, &TestDatabase::sqlite());
    }
}

#[test]
fn each_task_ends_once_in_postgresql_too() {
    let Some(server) = Server::start() else { return };
    for seed in 0..4 {
        world::simulate(seed, &TestDatabase::postgres(&server, &format!("world_{seed}")));
    }
}

/// Four threads take and finish jobs while the server crashes. Nothing that was acknowledged is lost, and no job has
/// two results.
#[test]
fn a_crash_of_postgresql_loses_and_doubles_no_result() {
    let Some(server) = Server::start() else { return };
    let url = server.database("crashes");
    let open = || Postgres::open(&url, None, Arc::new(|_| ())).unwrap();
    let db: Arc<dyn Db> = Arc::new(open());
    queue::prepare(&*db).unwrap();
    const JOBS: usize = 400;
    rules::add_tasks(&*db, "ann", "w", JOBS);
    db.run(|sql| sql.execute("CREATE TABLE result (job TEXT PRIMARY KEY, output TEXT NOT NULL)", &[]))
        .unwrap();

    // A worker causes each crash in the middle of its own transaction, so there is always work to lose.
    let server = Mutex::new(server);
    let transactions = AtomicI64::new(0);
    let crash_twice = || {
        if matches!(transactions.fetch_add(1, Ordering::Relaxed), 100 | 250) {
            server.lock().unwrap().crash();
        }
    };

    std::thread::scope(|threads| {
        for number in 0..4 {
            let db = Arc::clone(&db);
            threads.spawn(move || {
                rules::work_until_all_done(&*db, &format!("worker {number}"), JOBS, crash_twice)
            });
        }
    });

    assert!(transactions.into_inner() >= JOBS as i64 + 2, "each crash has undone a transaction");
    let stored = db.run(|sql| sql.query("SELECT count(*) FROM result", &[])).unwrap();
    assert_eq!(stored[0].int(0).unwrap(), JOBS as i64);
}
