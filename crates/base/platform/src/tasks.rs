//! Starts asynchronous tasks in a way that is quick to compile.
//!
//! tokio compiles its code for a task once for each type of future, and every `async` block has a type of its own. A boxed
//! future has the same type as all others with the same output, so that code is compiled only a few times. The cost is one more
//! allocation for each task.

use std::any::Any;
use std::pin::Pin;

use tokio::task::{JoinError, JoinHandle};

/// A future whose own type is hidden.
pub type BoxedFuture<T> = Pin<Box<dyn Future<Output = T> + Send>>;

/// Boxes a future, for example before it is given to a [`tokio::task::JoinSet`].
pub fn boxed<T>(future: impl Future<Output = T> + Send + 'static) -> BoxedFuture<T> {
    Box::pin(future)
}

/// Does what [`tokio::spawn`] does, with a boxed future.
#[track_caller]
pub fn spawn<T: Send + 'static>(future: impl Future<Output = T> + Send + 'static) -> JoinHandle<T> {
    tokio::spawn(boxed(future))
}

/// Runs `work` on tokio's pool of threads for blocking work, and waits for its result. Fails if the work panics.
pub async fn run_blocking<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, JoinError> {
    // Nearly every caller has its own type of result, so the result is boxed too.
    type BoxedWork = Box<dyn FnOnce() -> Box<dyn Any + Send> + Send>;
    let boxed_work: BoxedWork = Box::new(move || Box::new(work()));

    let result = tokio::task::spawn_blocking(boxed_work).await?;
    Ok(*result.downcast().expect("the box holds what `work` returned"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_task_and_blocking_work_return_their_results() {
        assert_eq!(spawn(async { "from a task" }).await.unwrap(), "from a task");
        assert_eq!(run_blocking(|| vec![1_u8, 2]).await.unwrap(), [1, 2]);
    }

    #[tokio::test]
    async fn a_panic_of_blocking_work_is_reported() {
        let outcome = run_blocking(|| -> u8 { panic!("on purpose") }).await;
        assert!(outcome.unwrap_err().is_panic());
    }
}
