//! Keeps long answers from filling the queue of a home's router, behind which chat, heartbeats and the rest of the household would
//! wait for seconds. TCP alone fills any queue.
//!
//! The receiver *reports* how many bytes it has got, and when by its own clock. From that follows how long bytes take one way, plus
//! the difference of the clocks. The shortest such time is that of an empty queue. A *window* limits the bytes that are on their
//! way; it grows while they wait less than [`TARGET_MS`] in queues, and shrinks while they wait longer (as LEDBAT, RFC 6817).
//! The round trip would not do: it also has the queue of the receiver's own uplink.

use std::collections::VecDeque;

/// Milliseconds that bytes should wait in queues. Less would leave the line idle at times.
const TARGET_MS: f64 = 150.0;
/// The receiver reports when it has got this many bytes more.
pub(crate) const REPORT_BYTES: u64 = 4 * 1024;
/// Smallest window: there is room for more than what may stay unreported.
const WINDOW_MIN: f64 = 1.5 * REPORT_BYTES as f64;
const WINDOW_MAX: f64 = 64.0 * 1024.0 * 1024.0;
/// Bytes by which each window grows in a round trip besides, so that the links of one line come to equal shares.
const SHARE_BYTES: f64 = 1024.0;
/// A piece fits into one of yamux's frames.
const PIECE_BYTES_MAX: u64 = 56 * 1024;
/// The shortest time is forgotten after once or twice this many milliseconds, since clocks drift and routes change.
const BASE_MS: u64 = 120_000;

/// The window of one link. Bytes are counted from the link's start, and times are milliseconds since then.
#[derive(Debug)]
pub(super) struct Pacer {
    window: f64,
    /// Whether the window has held a piece back since the last report. Only then it may grow.
    was_full: bool,
    /// The count at which the pieces so far end. It is ahead of the link's own count while they wait in yamux.
    admitted: u64,
    reported: u64,
    /// Where each unreported piece ends, and when it was admitted.
    pieces: VecDeque<(u64, u64)>,
    /// The shortest one-way times of the present period and the one before it, and the present one's number.
    base: ([i64; 2], u64),
}

impl Pacer {
    pub(super) fn new() -> Self {
        let base = ([i64::MAX; 2], 0);
        Pacer {
            window: 2.0 * WINDOW_MIN,
            was_full: false,
            admitted: 0,
            reported: 0,
            pieces: VecDeque::new(),
            base,
        }
    }

    /// How many of `length` bytes may be written now; `None` if a report has to come first. `sent` is the link's count. While
    /// `is_draining` the window is the smallest, so that the queue empties and the shortest time can be seen.
    pub(super) fn admit(&mut self, now: u64, sent: u64, length: usize, is_draining: bool) -> Option<usize> {
        let window = if is_draining { WINDOW_MIN } else { self.window } as u64;
        self.admitted = self.admitted.max(sent);
        if self.admitted.saturating_sub(self.reported) >= window {
            self.was_full |= !is_draining;
            return None;
        }
        let piece = (window / 4).clamp(REPORT_BYTES, PIECE_BYTES_MAX).min(length as u64);
        self.admitted += piece;
        self.pieces.push_back((self.admitted, now));
        Some(piece as usize)
    }

    /// No report has come for a while. If all that was sent has arrived, the other pieces were lost with their stream.
    pub(super) fn on_silence(&mut self, sent: u64) {
        if sent.saturating_sub(self.reported) < REPORT_BYTES {
            self.admitted = sent;
            self.pieces.clear();
        }
    }

    /// The peer says that it had `got` bytes at its time `at`. It may lie, which only changes what it is sent itself.
    pub(super) fn on_report(&mut self, now: u64, sent: u64, got: u64, at: u64) {
        let new_bytes = got.min(sent).saturating_sub(self.reported);
        self.reported += new_bytes;
        let arrived = self.pieces.partition_point(|(end, _)| *end <= self.reported);
        let Some((_, admitted_at)) = self.pieces.drain(..arrived).next_back() else { return };
        let one_way = i64::from(at as u32) - i64::from(admitted_at as u32);
        let (shortest, period) = &mut self.base;
        match now / BASE_MS - std::mem::replace(period, now / BASE_MS) {
            0 => shortest[0] = shortest[0].min(one_way),
            1 => *shortest = [one_way, shortest[0]],
            _ => *shortest = [one_way; 2],
        }
        let waited = (one_way - shortest[0].min(shortest[1])) as f64;
        // By half in a round trip at most: the effect shows only a round trip later.
        let share = ((TARGET_MS - waited) / TARGET_MS).max(-1.0) / 2.0 + SHARE_BYTES / self.window;
        if share < 0.0 || std::mem::take(&mut self.was_full) {
            let change = share * (new_bytes as f64).min(self.window);
            self.window = (self.window + change).clamp(WINDOW_MIN, WINDOW_MAX);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Links send for a minute through one queue of a line with this rate. Reports take `back_ms`. Returns the share of the line
    /// that was used, and the longest wait in the queue, both after the first ten seconds.
    fn run(links: usize, bytes_per_ms: u64, back_ms: u64) -> (f64, u64) {
        let mut pacers: Vec<_> = (0..links).map(|_| (Pacer::new(), 0)).collect();
        let mut reports: VecDeque<(u64, usize, u64)> = VecDeque::new();
        let (mut line_free_at, mut carried, mut longest_wait) = (0.0_f64, 0, 0);
        for now in 0..60_000 {
            while let Some((arrived, link, got)) = reports.pop_front_if(|(at, ..)| *at + back_ms <= now) {
                let (pacer, sent): &mut (Pacer, u64) = &mut pacers[link];
                // The peer's clock differs.
                pacer.on_report(now, *sent, got, arrived + 777_000);
            }
            for (link, (pacer, sent)) in pacers.iter_mut().enumerate() {
                while let Some(piece) = pacer.admit(now, *sent, usize::MAX, false) {
                    *sent += piece as u64;
                    line_free_at = line_free_at.max(now as f64) + piece as f64 / bytes_per_ms as f64;
                    reports.push_back((line_free_at as u64 + 20, link, *sent));
                    if now >= 10_000 {
                        carried += piece as u64;
                        longest_wait = longest_wait.max(line_free_at as u64 - now);
                    }
                }
            }
        }
        (carried as f64 / (50_000 * bytes_per_ms) as f64, longest_wait)
    }

    #[test]
    fn the_line_is_used_and_its_queue_stays_short() {
        // 5 Mbit/s with one link and with eleven; 300 kbit/s; 100 Mbit/s to a peer whose own uplink is full.
        for (links, bytes_per_ms, back_ms) in [(1, 625, 20), (11, 625, 170), (2, 37, 20), (1, 12_500, 400)] {
            let (used, longest_wait) = run(links, bytes_per_ms, back_ms);
            assert!(
                used > 0.85 && longest_wait < 1_000,
                "{links} × {bytes_per_ms}: {used}, {longest_wait} ms"
            );
        }
    }

    #[test]
    fn pieces_that_were_never_sent_and_false_reports_block_nothing() {
        let mut pacer = Pacer::new();
        while pacer.admit(0, 100, usize::MAX, false).is_some() {}
        pacer.on_silence(100);
        assert_eq!(pacer.admit(0, 100, 7, false), Some(7));
        pacer.on_report(u64::from(u32::MAX), 107, u64::MAX, u64::MAX);
        assert!(pacer.admit(u64::from(u32::MAX), 107, 7, false).is_some());
    }
}
