//! Runs work that blocks, such as reading a file or hashing a password, on tokio's blocking pool. Unlike `spawn_blocking`,
//! [`blocking`] gives its callers no error to handle: a panic goes on in the caller, and at a shutdown it never returns.

use super::AnyResult;

/// Runs work that may block, such as reading a file, on the blocking pool.
pub async fn blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> T {
    run_blocking(Box::new(move || AnyResult::new(work()))).await.into_inner()
}

/// This is a function of its own because `blocking` is compiled anew for each kind of work.
async fn run_blocking(work: Box<dyn FnOnce() -> AnyResult + Send>) -> AnyResult {
    match tokio::task::spawn_blocking(work).await {
        Ok(result) => result,
        Err(error) if error.is_panic() => std::panic::resume_unwind(error.into_panic()),
        // The runtime is shutting down; nobody waits for the value.
        Err(_) => std::future::pending().await,
    }
}
