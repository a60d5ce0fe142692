//! A token bucket: limits how often something may happen. Each event takes a token, and tokens come back at a fixed rate.

use std::time::Duration;

use tokio::time::Instant;

/// Allows `burst` events at once, then `per_second`.
#[derive(Debug)]
pub(crate) struct Bucket {
    burst: u32,
    per_second: u32,
    tokens: u32,
    /// The time for which `tokens` is correct. It is in the future while a debt is being paid.
    counted_at: Instant,
}

impl Bucket {
    pub(crate) fn new(burst: u32, per_second: u32) -> Self {
        Self { burst, per_second, tokens: burst, counted_at: Instant::now() }
    }

    fn refill(&mut self) {
        let ms = Instant::now().saturating_duration_since(self.counted_at).as_millis();
        let earned = ms * u128::from(self.per_second) / 1000;
        if earned > 0 {
            let earned = u32::try_from(earned).unwrap_or(u32::MAX);
            self.tokens = self.tokens.saturating_add(earned).min(self.burst);
            // Moves on only by the time in which these tokens were earned. The rest counts towards the next token.
            let nanos = u64::from(earned) * 1_000_000_000 / u64::from(self.per_second);
            self.counted_at += Duration::from_nanos(nanos);
        }
    }

    /// Takes a token if there is one.
    pub(crate) fn take(&mut self) -> bool {
        self.refill();
        let has_token = self.tokens > 0;
        self.tokens -= u32::from(has_token);
        has_token
    }

    /// Takes `count` tokens, also if there are fewer. Then the bucket is in debt, and this returns when the debt will be paid.
    pub(crate) fn take_on_credit(&mut self, count: u32) -> Option<Instant> {
        self.refill();
        if let Some(left) = self.tokens.checked_sub(count) {
            self.tokens = left;
            return None;
        }
        let debt = count - self.tokens;
        self.tokens = 0;
        let wait = Duration::from_millis(u64::from(debt) * 1000 / u64::from(self.per_second.max(1)));
        self.counted_at = self.counted_at.max(Instant::now()) + wait;
        Some(self.counted_at)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_burst_then_a_rate() {
        let mut bucket = Bucket::new(3, 10);
        assert_eq!((0..5).filter(|_| bucket.take()).count(), 3);
        tokio::time::advance(Duration::from_millis(200)).await;
        assert_eq!((0..5).filter(|_| bucket.take()).count(), 2);
        tokio::time::advance(Duration::from_secs(3600)).await;
        assert_eq!((0..5).filter(|_| bucket.take()).count(), 3);
        assert_eq!(bucket.take_on_credit(5), Some(Instant::now() + Duration::from_millis(500)));
        assert_eq!(bucket.take_on_credit(1), Some(Instant::now() + Duration::from_millis(600)));
        tokio::time::advance(Duration::from_millis(700)).await;
        assert_eq!(bucket.take_on_credit(1), None);
    }

    /// A bucket that is asked more often than it gets tokens still gets them at its rate.
    #[tokio::test(start_paused = true)]
    async fn parts_of_a_token_are_not_lost() {
        let mut bucket = Bucket::new(4, 4);
        assert_eq!((0..9).filter(|_| bucket.take()).count(), 4);
        let mut taken = 0;
        for _ in 0..10 {
            tokio::time::advance(Duration::from_millis(300)).await;
            taken += usize::from(bucket.take()) + usize::from(bucket.take());
        }
        assert_eq!(taken, 12, "four a second for three seconds");
    }
}
