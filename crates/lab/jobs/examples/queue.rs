//! Measures how long it takes to take a job and to finish one while many are waiting.
//!
//! `cargo run --release -p jobs --example queue FOLDER [JOBS]` for SQLite, or `postgres://…` instead of the folder.

#![allow(clippy::unwrap_used, reason = "a measurement")]

use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use jobs::queue::{self, Job, Needs, Stage, Worker};
use jobs::{Db, DbError, Postgres, Sqlite};

/// Number of jobs that are taken and finished.
const MEASURED_JOBS: usize = 1_000;

/// The median and the 99th percentile, in milliseconds.
fn percentiles(mut times: Vec<Duration>) -> [f64; 2] {
    times.sort();
    [times[times.len() / 2], times[times.len() * 99 / 100]].map(|time| time.as_secs_f64() * 1e3)
}

fn main() {
    let mut words = std::env::args().skip(1);
    let folder_or_url = words.next().expect("a folder or postgres://…");
    let count: usize = words.next().map_or(100_000, |count| count.parse().unwrap());
    let now = || SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_millis() as i64;
    let bell = Arc::new(|_: &str| ());
    let db: Arc<dyn Db> = if folder_or_url.starts_with("postgres:") {
        Arc::new(Postgres::open(&folder_or_url, None, bell).unwrap())
    } else {
        Arc::new(
            Sqlite::open(&std::path::Path::new(&folder_or_url).join("measure.db"), Arc::new(now), bell)
                .unwrap(),
        )
    };
    queue::prepare(&*db).unwrap();
    let started = Instant::now();
    // A thousand jobs in each transaction.
    for numbers in (0..count).collect::<Vec<_>>().chunks(1_000) {
        db.run(|sql| {
            for number in numbers {
                let (owner, task) = (format!("user {}", number % 10), format!("{number:08}"));
                let stage = Stage { owner: &owner, workload: &owner, task: &task, number: 0, rank: 1 };
                let job = Job {
                    id: task.clone(),
                    kind: "filter".into(),
                    input: "{}".into(),
                    needs: Needs::default(),
                };
                queue::add_jobs(sql, &stage, &[job])?;
            }
            Ok::<_, DbError>(())
        })
        .unwrap();
    }
    println!("{count} jobs added in {:.1} s", started.elapsed().as_secs_f64());
    let worker = Worker { name: "w".into(), memory: 1 << 30, tags: Vec::new(), machine: String::new() };
    let (mut taking, mut finishing) = (Vec::new(), Vec::new());
    for _ in 0..MEASURED_JOBS {
        let started = Instant::now();
        let taken = db.run(|sql| queue::take_jobs(sql, &worker, 1)).unwrap();
        taking.push(started.elapsed());
        let started = Instant::now();
        db.run(|sql| queue::finish_job(sql, &taken.leases[0], "{}").map(drop)).unwrap();
        finishing.push(started.elapsed());
    }
    for (what, times) in [("taking one", taking), ("finishing one", finishing)] {
        let [median, p99] = percentiles(times);
        println!("{what}: {median:.2} ms at the median, {p99:.2} at the 99th hundredth");
    }
}
