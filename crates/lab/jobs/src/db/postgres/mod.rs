//! The job queue's database on a PostgreSQL server, for many machines.
//!
//! [`Db::transact`] borrows a connection from a small pool, and runs the caller's work between `BEGIN` and `COMMIT`. If the
//! server is away or breaks the transaction off, it tries again for some seconds. [`Db::wake`] sends a `NOTIFY`, which a
//! thread in each program receives (`listen.rs`).

mod connect;
mod errors;
mod listen;
mod settings;
mod statements;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use parking_lot::{Condvar, Mutex};

use super::{Bell, Clock, Db, DbError, Sql, Value};
use connect::Connector;
use errors::failure;
use listen::{CHANNEL, listen_for_notifications};
use settings::Settings;
use statements::{Connection, Transaction};

/// Connections that this program opens at once. By default a server takes 100 from all programs together.
const CONNECTIONS_MAX: usize = 8;
/// How long the server may be unreachable, for example during a restart, before a call fails.
const RETRY_TIMEOUT: Duration = Duration::from_secs(15);
/// Pause before the next attempt to reach the server.
const RETRY_PAUSE: Duration = Duration::from_millis(100);

/// Defines the SQL function `now_ms()`. The setting `calotype.now_ms` is there for tests, which have a clock of their
/// own.
const NOW_MS: &str = "CREATE OR REPLACE FUNCTION now_ms() RETURNS BIGINT LANGUAGE SQL STABLE AS $$
    SELECT COALESCE(NULLIF(current_setting('calotype.now_ms', true), '')::BIGINT,
                    (extract(epoch FROM statement_timestamp()) * 1000)::BIGINT) $$";

/// A database on a PostgreSQL server, for many programs at a time. It may be dropped on any thread.
pub struct Postgres {
    connector: Connector,
    /// Behind a pooler nothing lasts longer than a transaction: no prepared statement, and no `LISTEN`. Wake-ups then reach
    /// only this program.
    are_sessions_shared: bool,
    bell: Bell,
    clock: Option<Clock>,
    pool: Mutex<Pool>,
    connection_given_back: Condvar,
    /// Tells the thread that listens for wake-ups to end.
    ended: Arc<AtomicBool>,
}

#[derive(Default)]
struct Pool {
    idle: Vec<Connection>,
    /// Number of connections that are lent out or being opened.
    in_use: usize,
}

impl Postgres {
    /// Connects to `postgres://USER:PASSWORD@HOST/DATABASE`; `settings.rs` says where else it finds these. Without `clock`, which
    /// is for tests, the server's time counts. `bell` is called for each wake-up that any program on this database sends.
    pub fn open(url: &str, clock: Option<Clock>, bell: Bell) -> Result<Postgres, DbError> {
        let connector = Connector::new(&Settings::read(url, |name| std::env::var(name).ok())?)?;
        let are_sessions_shared = retry(|| connector.are_sessions_shared())?;
        let ended = Arc::new(AtomicBool::new(false));
        let db = Postgres {
            connector: connector.clone(),
            are_sessions_shared,
            bell: Arc::clone(&bell),
            clock,
            pool: Mutex::default(),
            connection_given_back: Condvar::new(),
            ended: Arc::clone(&ended),
        };
        (&db as &dyn Db).run(|sql| {
            sql.lock_exclusively()?;
            sql.execute(NOW_MS, &[]).map(drop)
        })?;
        if !are_sessions_shared {
            let listener = std::thread::Builder::new().name("database bell".into());
            let listening = listener.spawn(move || listen_for_notifications(&connector, &bell, &ended));
            listening.map_err(|error| DbError::Failed(format!("cannot start a thread: {error}")))?;
        }
        Ok(db)
    }
}

/// Calls `attempt` again while the server is away, for [`RETRY_TIMEOUT`].
fn retry<T>(mut attempt: impl FnMut() -> Result<T, DbError>) -> Result<T, DbError> {
    let started = Instant::now();
    loop {
        match attempt() {
            Err(DbError::Away(_)) if started.elapsed() < RETRY_TIMEOUT => std::thread::sleep(RETRY_PAUSE),
            result => return result,
        }
    }
}

impl Db for Postgres {
    fn transact(&self, work: &mut dyn FnMut(&mut dyn Sql) -> bool) -> Result<(), DbError> {
        retry(|| self.try_transaction(work))
    }

    fn wake(&self, topic: &str) {
        if self.are_sessions_shared {
            return (self.bell)(topic);
        }
        let Ok(mut lent) = self.lend_connection() else { return };
        let connection = lent.connection.as_mut().expect("it was just taken");
        let notified = connection.client.execute("SELECT pg_notify($1, $2)", &[&CHANNEL, &topic]);
        if notified.is_err() {
            // The wake-up may get lost, since programs also look for work by themselves. The broken connection is
            // closed.
            lent.connection = None;
        }
    }
}

impl Postgres {
    /// Runs the transaction once. After [`DbError::Away`] its connection is closed, not used again.
    fn try_transaction(&self, work: &mut dyn FnMut(&mut dyn Sql) -> bool) -> Result<(), DbError> {
        let mut lent = self.lend_connection()?;
        let connection = lent.connection.as_mut().expect("it was just taken");
        let result = self.run_transaction(connection, work);
        if matches!(result, Err(DbError::Away(_))) {
            // The idle ones are most likely lost too, and each would take its time to find that out.
            let idle = std::mem::take(&mut self.pool.lock().idle);
            drop((idle, lent.connection.take()));
        }
        result
    }

    fn run_transaction(
        &self,
        connection: &mut Connection,
        work: &mut dyn FnMut(&mut dyn Sql) -> bool,
    ) -> Result<(), DbError> {
        connection.client.batch_execute("BEGIN").map_err(|error| failure(&error))?;
        let mut transaction = Transaction { connection, retry_reason: None };
        if let Some(clock) = &self.clock {
            let set_time = "SELECT set_config('calotype.now_ms', $1, true)";
            transaction.query(set_time, &[Value::Text(clock().to_string())])?;
        }
        let should_commit = work(&mut transaction);
        // Such a transaction is tried again, whatever `work` returned.
        if let Some(why) = transaction.retry_reason {
            return Err(DbError::Away(why));
        }
        let end = if should_commit { "COMMIT" } else { "ROLLBACK" };
        connection.client.batch_execute(end).map_err(|error| failure(&error))
    }

    /// Takes an idle connection from the pool, or opens a new one. Waits while [`CONNECTIONS_MAX`] are in use.
    fn lend_connection(&self) -> Result<LentConnection<'_>, DbError> {
        let mut pool = self.pool.lock();
        let all_in_use = |pool: &mut Pool| pool.in_use >= CONNECTIONS_MAX;
        self.connection_given_back.wait_while_for(&mut pool, all_in_use, RETRY_TIMEOUT);
        if all_in_use(&mut pool) {
            return Err(DbError::Away("all connections to it are waiting".into()));
        }
        pool.in_use += 1;
        let mut lent = LentConnection { db: self, connection: pool.idle.pop() };
        drop(pool);

        if lent.connection.is_none() {
            lent.connection = Some(Connection::new(self.connector.connect()?, self.are_sessions_shared));
        }
        Ok(lent)
    }
}

/// Returns a connection to its pool when dropped. After a panic in `work` the connection is in the middle of a
/// transaction, so it is closed instead.
struct LentConnection<'a> {
    db: &'a Postgres,
    /// `None` if it was lost or could not be opened. Then only its place in the pool becomes free.
    connection: Option<Connection>,
}

impl Drop for LentConnection<'_> {
    fn drop(&mut self) {
        let connection = self.connection.take().filter(|_| !std::thread::panicking());
        let mut pool = self.db.pool.lock();
        pool.in_use -= 1;
        pool.idle.extend(connection);
        self.db.connection_given_back.notify_one();
    }
}

impl Drop for Postgres {
    fn drop(&mut self) {
        self.ended.store(true, Ordering::Relaxed);
        // Closing a connection blocks on a runtime of the client's own, which panics on a thread that runs async code.
        let idle = std::mem::take(&mut self.pool.get_mut().idle);
        if let Ok(closing) = std::thread::Builder::new().spawn(move || drop(idle)) {
            let _ = closing.join();
        }
    }
}
