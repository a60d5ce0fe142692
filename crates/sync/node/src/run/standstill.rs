//! Remembers when the loop last stood still, because the machine slept or the process was stopped. A link that has ended
//! meanwhile is reported only afterwards, and its peer must not count as seen then.

/// A link ends after so many milliseconds without a byte. An idle loop turns more often than that.
const LINK_SILENCE_MS: u64 = 30_000;

/// All times are milliseconds since 1970.
#[derive(Debug, Clone, Default)]
pub(crate) struct Standstill {
    last_turn: u64,
    began: u64,
    ended: u64,
}

impl Standstill {
    pub(super) fn note_turn(&mut self, now: u64) {
        if now.saturating_sub(self.last_turn) > LINK_SILENCE_MS {
            self.began = self.last_turn;
            self.ended = now;
        }
        self.last_turn = now;
    }

    /// When a peer was last seen whose link was made at `linked_at`, and is found to have ended `now`.
    pub(crate) fn last_seen(&self, linked_at: u64, now: u64) -> u64 {
        let is_just_over = now.abs_diff(self.ended) <= 2 * LINK_SILENCE_MS;
        if is_just_over && linked_at < self.ended { self.began.max(linked_at) } else { now }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_peer_that_left_during_a_standstill_was_last_seen_before_it() {
        let mut standstill = Standstill::default();
        standstill.note_turn(100_000);
        standstill.note_turn(112_000);
        assert_eq!(standstill.last_seen(100_000, 112_001), 112_001);

        standstill.note_turn(900_000);
        assert_eq!(standstill.last_seen(100_000, 900_001), 112_000);
        assert_eq!(standstill.last_seen(901_000, 902_000), 902_000, "it was linked again");
        assert_eq!(standstill.last_seen(100_000, 999_000), 999_000, "the link has lasted");
    }
}
