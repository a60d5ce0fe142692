//! Keeps what a search has loaded for the next one, but not for good.

use std::sync::{Arc, Weak};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

/// How long a value stays after its last use.
const IDLE_TIME: Duration = Duration::from_secs(120);

/// One value, with the key for which it holds.
pub struct Kept<K, V>(Arc<Mutex<Option<Used<K, V>>>>);

struct Used<K, V> {
    key: K,
    value: Arc<V>,
    at: Instant,
}

impl<K, V> Default for Kept<K, V> {
    fn default() -> Self {
        Kept(Arc::default())
    }
}

impl<K: PartialEq + Send + 'static, V: Send + Sync + 'static> Kept<K, V> {
    pub fn get(&self, key: &K) -> Option<Arc<V>> {
        let mut kept = self.0.lock();
        let used = kept.as_mut().filter(|used| used.key == *key)?;
        used.at = Instant::now();
        Some(used.value.clone())
    }

    pub fn get_or(&self, key: K, make: impl FnOnce() -> V) -> Arc<V> {
        self.get(&key).unwrap_or_else(|| {
            let value = Arc::new(make());
            self.set(key, value.clone());
            value
        })
    }

    pub fn set(&self, key: K, value: Arc<V>) {
        if self.0.lock().replace(Used { key, value, at: Instant::now() }).is_none() {
            platform::tasks::spawn(drop_when_idle(Arc::downgrade(&self.0)));
        }
    }
}

async fn drop_when_idle<K, V>(kept: Weak<Mutex<Option<Used<K, V>>>>) {
    let end_if_still_kept = || {
        let kept = kept.upgrade()?;
        let mut kept = kept.lock();
        kept.take_if(|used| used.at.elapsed() >= IDLE_TIME);
        kept.as_ref().map(|used| used.at + IDLE_TIME)
    };
    while let Some(end) = end_if_still_kept() {
        tokio::time::sleep_until(end).await;
    }
}
