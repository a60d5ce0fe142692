//! Keeps one costly thing for as long as requests keep asking for the same.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::{Instant, sleep_until};

/// How long it is kept after its last use.
const KEEP_TIME: Duration = Duration::from_secs(60);

pub(crate) struct Recent<T>(Arc<Mutex<Option<Kept<T>>>>);

struct Kept<T> {
    key: String,
    value: Arc<T>,
    until: Instant,
}

impl<T> Default for Recent<T> {
    fn default() -> Self {
        Recent(Arc::default())
    }
}

impl<T: Send + Sync + 'static> Recent<T> {
    /// What is kept, if it has this key. Otherwise `make` makes what is kept from now on.
    pub(crate) fn get(&self, key: &str, make: impl FnOnce() -> T) -> Arc<T> {
        let mut slot = self.0.lock();
        if slot.is_none() {
            platform::tasks::spawn(drop_when_unused(self.0.clone()));
        }
        let value =
            slot.take().filter(|kept| kept.key == key).map_or_else(|| Arc::new(make()), |kept| kept.value);
        *slot = Some(Kept { key: key.to_owned(), value: value.clone(), until: Instant::now() + KEEP_TIME });
        value
    }
}

async fn drop_when_unused<T>(slot: Arc<Mutex<Option<Kept<T>>>>) {
    let next_look = || {
        let mut slot = slot.lock();
        slot.take_if(|kept| kept.until <= Instant::now());
        slot.as_ref().map(|kept| kept.until)
    };
    while let Some(until) = next_look() {
        sleep_until(until).await;
    }
}
