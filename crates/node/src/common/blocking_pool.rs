//! Runs work that blocks, such as reading a file or hashing a password, on tokio's blocking pool. Unlike `spawn_blocking`,
//! [`blocking`] gives its callers no error to handle: a panic goes on in the caller, and at a shutdown it never returns.

use crate::slot::slot;

/// Runs work that may block, such as reading a file, on the blocking pool.
pub async fn blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> T {
    let (slot_to_fill, result) = slot();
    run_blocking(Box::new(move || slot_to_fill.fill(work()))).await;
    match result.take() {
        Some(value) => value,
        // The runtime is shutting down; nobody waits for the value.
        None => std::future::pending().await,
    }
}

/// This is a function of its own because `blocking` is compiled anew for each kind of work.
async fn run_blocking(work: Box<dyn FnOnce() + Send>) {
    if let Err(error) = tokio::task::spawn_blocking(work).await
        && error.is_panic()
    {
        std::panic::resume_unwind(error.into_panic());
    }
}
