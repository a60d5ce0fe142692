//! [`Lab`]: what all requests to the service share, such as the database and the stored bytes. Also the clock and
//! the ids of new records.
//!
//! A *bell* is a short notice that goes to all services on the same database, so that nobody has to ask the database again and
//! again. Bells can get lost.

use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use data_encoding::HEXLOWER;
use jobs::{Db, DbError, Sql};
use messages::Secret;
use rand::RngCore as _;
use tokio::sync::{Semaphore, broadcast};
use tokio_util::sync::CancellationToken;

use crate::error::{Error, Result, internal};
use crate::folders::{self, Folders};
use crate::storage::Storage;
use crate::{accounts, records, songs, storage, worker_list};

/// How many bells wait for a slow listener. If there are more, it is told that it has missed some.
const PENDING_BELLS_MAX: usize = 256;

/// The topic of a bell: there may be new jobs. Besides this and [`JOBS_CANCELLED`], a topic is the id of a task that has ended, or
/// empty. An empty one says that some bells may have been missed.
pub(crate) const NEW_JOBS: &str = "work";
/// The topic of a bell: jobs were cancelled.
pub(crate) const JOBS_CANCELLED: &str = "cancel";
/// Memory that all running uploads may take together, in MiB.
const UPLOAD_MEMORY_MIB: usize = 1_024;
/// How many passwords are checked at once. Their hash is slow on purpose, and must not keep all processors busy.
const PASSWORD_CHECKS_MAX: usize = 2;

/// The running service. Clones share it. Other modules add their methods to it: `accounts` and `storage`, for example.
#[derive(Clone)]
pub(crate) struct Lab {
    pub db: Arc<dyn Db>,
    pub storage: Storage,
    bells: broadcast::Sender<Arc<str>>,
    /// Has a permit for each password that may be checked now.
    pub password_checks: Arc<Semaphore>,
    /// Has a permit for each free MiB of the memory for uploads.
    pub upload_memory: Arc<Semaphore>,
    /// The token of the workers that this service starts itself. It is in no database, so it ends with the service.
    pub own_workers_token: Secret,
    /// Cancelled when the service is told to end.
    pub stopping: CancellationToken,
    /// Only with the option `--images`.
    pub folders: Option<Arc<Folders>>,
    /// The time over which the attempts at a failing job are spread. `serve` sets it.
    pub retry_time: Duration,
}

/// Makes the channel for bells. The second value is for the database, which calls it with the topic of each bell.
pub(crate) fn new_bells() -> (broadcast::Sender<Arc<str>>, jobs::db::Bell) {
    let (bells, _) = broadcast::channel(PENDING_BELLS_MAX);
    let sender = bells.clone();
    // An error only says that nobody listens.
    (bells, Arc::new(move |topic: &str| drop(sender.send(topic.into()))))
}

impl Lab {
    /// Brings the tables up to date.
    pub(crate) async fn new(
        db: Arc<dyn Db>,
        storage: Storage,
        bells: broadcast::Sender<Arc<str>>,
    ) -> Result<Lab> {
        let db_to_migrate = Arc::clone(&db);
        blocking(move || migrate(&*db_to_migrate)).await??;
        Ok(Lab {
            db,
            storage,
            bells,
            password_checks: Arc::new(Semaphore::new(PASSWORD_CHECKS_MAX)),
            upload_memory: Arc::new(Semaphore::new(UPLOAD_MEMORY_MIB)),
            own_workers_token: accounts::random_token(),
            stopping: CancellationToken::new(),
            folders: None,
            retry_time: Duration::ZERO,
        })
    }

    /// Runs a transaction. `work` may be called twice: see [`Db::transact`].
    pub(crate) async fn run<T, E>(
        &self,
        work: impl FnMut(&mut dyn Sql) -> Result<T, E> + Send + 'static,
    ) -> Result<T>
    where
        T: Send + 'static,
        E: From<DbError> + Into<Error> + Send + 'static,
    {
        let db = Arc::clone(&self.db);
        blocking(move || db.run(work)).await?.map_err(Into::into)
    }

    /// Rings a bell at every service on this database.
    pub(crate) fn ring_bell(&self, topic: impl Into<String>) {
        let (db, topic) = (Arc::clone(&self.db), topic.into());
        tokio::task::spawn_blocking(move || db.wake(&topic));
    }

    pub(crate) fn listen_to_bells(&self) -> broadcast::Receiver<Arc<str>> {
        self.bells.subscribe()
    }
}

/// The database knows each group of tables by its name here, so no name may change.
fn migrate(db: &dyn Db) -> Result<(), DbError> {
    jobs::queue::prepare(db)?;
    db.migrate("accounts", accounts::MIGRATIONS)?;
    db.migrate("workers", worker_list::MIGRATIONS)?;
    db.migrate("records", records::MIGRATIONS)?;
    db.migrate("songs", songs::MIGRATIONS)?;
    db.migrate("folders", folders::MIGRATIONS)?;
    db.migrate("bytes", storage::MIGRATIONS)
}

/// Runs something slow on a thread that may block.
pub(crate) async fn blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Result<T> {
    tokio::task::spawn_blocking(work).await.map_err(|error| internal(format!("a task failed: {error}")))
}

/// Milliseconds since 1970, by this machine's clock.
pub(crate) fn now_ms() -> i64 {
    SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_millis() as i64)
}

/// Makes an id of 27 hexadecimal digits. Ids sort by time, and cannot be guessed.
pub(crate) fn new_id() -> String {
    let mut random = [0; 8];
    rand::rngs::OsRng.fill_bytes(&mut random);
    let random = u64::from_be_bytes(random);
    format!("{:011x}{random:016x}", now_ms())
}

/// The id for a request that has an Idempotency-Key header. It is always the same for the same key and account, so a
/// request that is sent twice creates only one thing. Unlike other ids it does not sort by time.
pub(crate) fn id_of_key(account: &str, key: &str) -> String {
    let hash = blake3::derive_key("calotype-lab idempotency", format!("{account}\n{key}").as_bytes());
    HEXLOWER.encode(&hash[..13])
}
