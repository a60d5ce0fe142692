//! Rate limits, for example for logins to each account: a number of attempts at once, and then one more after each
//! interval.
//!
//! Each key has a bucket of tokens, and an attempt takes one token. A bucket is stored as the time at which it will be
//! full again (the generic cell rate algorithm, GCRA). The number of stored buckets is limited.

use std::collections::BTreeMap;

/// How often something may happen.
#[derive(Debug, Clone, Copy)]
pub struct Rate {
    /// How many times at once.
    pub burst: u64,
    /// After how many milliseconds once more.
    pub interval_ms: u64,
}

/// One bucket for each key. Full buckets are not stored.
#[derive(Debug)]
pub(crate) struct Buckets<K> {
    rate: Rate,
    keys_max: usize,
    /// For each key, the time in milliseconds at which its bucket will be full again.
    full_at_ms: BTreeMap<K, u64>,
}

impl<K: Ord> Buckets<K> {
    /// Starts with all buckets full. `keys_max` limits the number of buckets that are not full.
    pub(crate) fn new(rate: Rate, keys_max: usize) -> Self {
        Self { rate, keys_max, full_at_ms: BTreeMap::new() }
    }

    /// Takes a token. If there is none, returns after how many milliseconds there will be one.
    pub(crate) fn take(&mut self, key: K, now_ms: u64) -> Result<(), u64> {
        let full_at_ms = self.full_at_ms.get(&key).map_or(now_ms, |&at_ms| at_ms.max(now_ms));
        // How long the bucket needs to become full again if a token is taken now, and how long an empty one needs.
        let refill_ms = full_at_ms.saturating_add(self.rate.interval_ms) - now_ms;
        let refill_ms_max = self.rate.burst * self.rate.interval_ms;
        if refill_ms > refill_ms_max {
            return Err(refill_ms - refill_ms_max);
        }
        if !self.full_at_ms.contains_key(&key) && self.full_at_ms.len() >= self.keys_max {
            // Makes room by forgetting the buckets that are full by now.
            self.full_at_ms.retain(|_, &mut at_ms| at_ms > now_ms);
            if self.full_at_ms.len() >= self.keys_max {
                // Too many other keys are being limited. After an interval, some of their buckets may be full again.
                return Err(self.rate.interval_ms);
            }
        }
        self.full_at_ms.insert(key, now_ms + refill_ms);
        Ok(())
    }

    /// Puts a token back.
    pub(crate) fn give_back(&mut self, key: &K, now_ms: u64) {
        if let Some(at_ms) = self.full_at_ms.get_mut(key) {
            *at_ms = at_ms.saturating_sub(self.rate.interval_ms);
            if *at_ms <= now_ms {
                self.full_at_ms.remove(key);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const RATE: Rate = Rate { burst: 3, interval_ms: 1_000 };

    #[test]
    fn a_bucket_allows_a_burst_and_then_the_rate() {
        let mut buckets = Buckets::new(RATE, 8);
        for _ in 0..3 {
            assert_eq!(buckets.take("a", 5), Ok(()));
        }
        assert_eq!(buckets.take("a", 5), Err(1_000));
        assert_eq!(buckets.take("a", 1_004), Err(1));
        assert_eq!(buckets.take("b", 1_004), Ok(()));
        assert_eq!(buckets.take("a", 1_005), Ok(()));
        assert_eq!(buckets.take("a", 1_005), Err(1_000));
        for _ in 0..3 {
            assert_eq!(buckets.take("a", 1_000_000), Ok(()));
        }
        assert_eq!(buckets.take("a", 1_000_000), Err(1_000));
    }

    #[test]
    fn a_token_that_is_given_back_does_not_count() {
        let mut buckets = Buckets::new(RATE, 8);
        for _ in 0..100 {
            assert_eq!(buckets.take("a", 7), Ok(()));
            buckets.give_back(&"a", 7);
        }
        assert!(buckets.full_at_ms.is_empty());
        buckets.give_back(&"b", 7);
        assert!(buckets.full_at_ms.is_empty());
    }

    #[test]
    fn the_number_of_stored_buckets_is_limited() {
        let mut buckets = Buckets::new(RATE, 4);
        for key in 0..4 {
            assert_eq!(buckets.take(key, 0), Ok(()));
        }
        assert_eq!(buckets.take(4, 0), Err(1_000));
        assert_eq!(buckets.take(3, 0), Ok(()));
        // Buckets that are full again make room.
        assert_eq!(buckets.take(4, 1_000), Ok(()));
        assert_eq!(buckets.full_at_ms.len(), 2);
    }
}
