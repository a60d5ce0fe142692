//! Carries the result of a closure, which runs elsewhere, to the task that waits for it.
//!
//! Commands have more than a thousand such closures, and nearly each has its own type of result. A channel or a lock would be
//! compiled anew for each of these types. With the type hidden, they are compiled once.

use std::any::Any;

/// A result whose type only the waiting task knows.
pub(crate) struct AnyResult(Box<dyn Any + Send>);

impl AnyResult {
    pub(crate) fn new<T: Send + 'static>(result: T) -> Self {
        Self(Box::new(result))
    }

    /// Panics unless `T` is the type that `new` was given.
    pub(crate) fn into_inner<T: 'static>(self) -> T {
        // Without `Send`, and without `expect`, less code is compiled for each type.
        let result: Box<dyn Any> = self.0;
        match result.downcast() {
            Ok(result) => *result,
            Err(_) => unreachable!("a result is taken out as the type that was put in"),
        }
    }
}
