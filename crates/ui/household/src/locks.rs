//! The lock files in the household's folder. They are empty and are never deleted, since two processes could then each lock a
//! file of the same name.

use std::fs::{File, TryLockError};
use std::io;
use std::time::{Duration, Instant};

use cli::api::{Code, Failure, Result};
use node::household::Household;

use crate::file_failure;

/// How long to wait for another process that starts or changes a home.
const WAIT_MAX: Duration = Duration::from_secs(60);
const RETRY: Duration = Duration::from_millis(25);

fn open(household: &Household, file_name: &str) -> io::Result<File> {
    platform::private::file().read(true).create(true).truncate(false).open(household.folder().join(file_name))
}

/// Keeps other processes from starting, making or removing a person's home, until the file is dropped.
pub(crate) async fn lock_home(household: &Household, name: &str) -> Result<File> {
    let failure = |error: io::Error| file_failure(&household.folder(), &error);
    let file = open(household, &format!(".{name}.lock")).map_err(failure)?;
    let deadline = Instant::now() + WAIT_MAX;

    loop {
        match file.try_lock() {
            Ok(()) => return Ok(file),
            Err(TryLockError::Error(error)) => return Err(failure(error)),
            Err(TryLockError::WouldBlock) if Instant::now() < deadline => tokio::time::sleep(RETRY).await,
            Err(TryLockError::WouldBlock) => {
                let message = format!("another calotype is starting or changing the home of {name}");
                return Err(Failure::new(Code::Busy, message, "try again when it has finished"));
            }
        }
    }
}

/// Waits until no other process keeps the homes running. This one is their keeper until the file is dropped.
pub(crate) async fn become_keeper(household: &Household) -> io::Result<File> {
    let file = open(household, ".keeper")?;
    let (sender, receiver) = tokio::sync::oneshot::channel();

    // The wait may last for weeks, and must not hold up the end of the runtime. So it has a plain thread.
    std::thread::Builder::new().spawn(move || sender.send(file.lock().map(|()| file)).is_ok())?;
    receiver.await.map_err(io::Error::other)?
}
