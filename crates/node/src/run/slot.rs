//! Passes the result of a closure, which runs elsewhere, to the task that waits for it.
//!
//! A channel would do the same. But all of a channel's code is compiled anew for each type of result, and with about a
//! hundred closures of commands that made up a tenth of the crate `commands`.

use std::sync::{Arc, Mutex, PoisonError};

pub struct Slot<T>(Arc<Mutex<Option<T>>>);

/// Makes both ends of a slot: the closure fills one, and the task that waited takes the result from the other.
pub fn slot<T>() -> (Slot<T>, Slot<T>) {
    let value = Arc::default();
    (Slot(Arc::clone(&value)), Slot(value))
}

impl<T> Slot<T> {
    pub fn fill(self, result: T) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = Some(result);
    }

    /// The result; `None` if the closure never ran or did not end.
    pub fn take(self) -> Option<T> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).take()
    }
}
