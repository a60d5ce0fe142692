//! Decides when a burst of changes is over, so that one notice tells of all of it. Time is counted in looks at the album.

/// A burst ends after so many looks without a change.
const QUIET: u64 = 10;
/// The same for [`LONGEST`] after a notice, since an upload over a slow line has long pauses.
const QUIET_AFTER_NOTICE: u64 = 60;
/// A burst that does not end is told after so many looks.
const LONGEST: u64 = 300;

#[derive(Default)]
pub(super) struct Bursts {
    now: u64,
    op_count: u64,
    last_change: u64,
    last_notice: Option<u64>,
    /// When the present burst began, and how many ops the album had before it.
    open: Option<(u64, u64)>,
}

impl Bursts {
    pub(crate) fn after(op_count: u64) -> Self {
        Bursts { op_count, ..Bursts::default() }
    }

    /// Notes how many ops the album has now. If a burst is over, returns how many it had before that.
    pub(crate) fn look(&mut self, op_count: u64) -> Option<u64> {
        self.now += 1;
        if op_count != self.op_count {
            self.open.get_or_insert((self.now, self.op_count));
            (self.op_count, self.last_change) = (op_count, self.now);
        }
        let is_quiet =
            self.now - self.last_change >= if self.has_just_told() { QUIET_AFTER_NOTICE } else { QUIET };
        self.open.take_if(|(began, _)| is_quiet || self.now - *began >= LONGEST).map(|(_, before)| before)
    }

    /// Whether further looks make no difference until the album changes.
    pub(crate) fn is_settled(&self) -> bool {
        self.open.is_none() && !self.has_just_told()
    }

    fn has_just_told(&self) -> bool {
        self.last_notice.is_some_and(|at| self.now - at < LONGEST)
    }

    pub(crate) fn note_notice(&mut self) {
        self.last_notice = Some(self.now);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// When notices come, and after how many ops each begins, if an op arrives at each of these looks.
    fn notices(arrivals: &[u64]) -> Vec<(u64, u64)> {
        let mut bursts = Bursts::after(0);
        let look = |now: u64| {
            let before = bursts.look(arrivals.iter().filter(|at| **at <= now).count() as u64)?;
            bursts.note_notice();
            Some((now, before))
        };
        (1..1000).filter_map(look).collect()
    }

    #[test]
    fn a_burst_is_told_once_when_it_ends_or_has_gone_on_for_long() {
        assert_eq!(notices(&[1, 11, 21, 500]), [(31, 0), (510, 3)]);
        assert_eq!(notices(&[1, 12, 50, 100]), [(11, 0), (160, 1)]);
        assert_eq!(notices(&Vec::from_iter(1..=400)), [(301, 0), (460, 301)]);
    }
}
