//! A buffer for gossip bytes that wait to be written to a peer or to a local socket.
//!
//! The loops in `follow.rs` and `serve.rs` append to [`Outbox::buffer`], write [`Outbox::unsent`] when the other side takes
//! bytes, and report how many it took by [`Outbox::on_sent`]. The outbox tells them when a peer reads too slowly: too much
//! waits ([`Outbox::check`]), or nothing has moved since `last_progress`.
//!
//! ```text
//! bytes:  | sent already | unsent |  <- appended here
//!         0              sent     bytes.len()
//! ```

use tokio::time::Instant;

use super::GossipEnd;

/// Memory that an empty outbox keeps for the next bytes.
const OUTBOX_KEEP_BYTES: usize = 64 * 1024;
/// While unsent bytes remain, sent ones are dropped only when there are at least this many.
const DROP_SENT_BYTES_MIN: usize = 64 * 1024;

/// Bytes on their way to one side.
#[derive(Debug)]
pub(super) struct Outbox {
    /// The bytes to send. The first `sent` of them are sent already.
    bytes: Vec<u8>,
    sent: usize,
    /// Bytes sent since the outbox was made, including those that are no longer in `bytes`.
    pub(super) total_sent: u64,
    /// Last time something was sent, or there was nothing to send.
    pub(super) last_progress: Instant,
    /// How many unsent bytes are allowed.
    unsent_max: usize,
}

impl Outbox {
    pub(super) fn new(unsent_max: usize) -> Self {
        Self { bytes: Vec::new(), sent: 0, total_sent: 0, last_progress: Instant::now(), unsent_max }
    }

    /// Fails if there are more unsent bytes than allowed.
    pub(super) fn check(&self) -> Result<(), GossipEnd> {
        if self.len() > self.unsent_max { Err(GossipEnd::Slow(self.unsent_max)) } else { Ok(()) }
    }

    pub(super) fn unsent(&self) -> &[u8] {
        &self.bytes[self.sent..]
    }

    pub(super) fn is_empty(&self) -> bool {
        self.sent == self.bytes.len()
    }

    /// Number of unsent bytes.
    pub(super) fn len(&self) -> usize {
        self.bytes.len() - self.sent
    }

    /// The whole buffer. Callers may only append to it. If nothing waits in it yet, the time since `last_progress` begins anew.
    pub(super) fn buffer(&mut self) -> &mut Vec<u8> {
        if self.is_empty() {
            self.last_progress = Instant::now();
        }
        &mut self.bytes
    }

    /// What `total_sent` will be once `bytes` is sent up to this length. By it `serve.rs` later tells whether a certain place in
    /// the buffer has been sent.
    pub(super) fn total_sent_at(&self, length: usize) -> u64 {
        self.total_sent + (length - self.sent) as u64
    }

    /// Notes that the next `n` bytes were sent. `n` is never 0: the loops take a write of nothing as an error.
    pub(super) fn on_sent(&mut self, n: usize) {
        self.sent += n;
        self.total_sent += n as u64;
        self.last_progress = Instant::now();
        if self.is_empty() {
            self.bytes.clear();
            self.bytes.shrink_to(OUTBOX_KEEP_BYTES);
            self.sent = 0;
        } else if self.sent >= DROP_SENT_BYTES_MIN && self.sent * 2 >= self.bytes.len() {
            // This moves the unsent bytes to the front. They are at most as many as were sent, so it stays cheap.
            self.bytes.drain(..self.sent);
            self.sent = 0;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::limits;

    #[tokio::test]
    async fn what_waits_for_a_link_has_a_limit() {
        for most in [limits::GOSSIP_WAITING_BYTES_MAX, limits::UPSTREAM_WAITING_BYTES_MAX] {
            let mut outbox = Outbox::new(most);
            // What was sent does not wait.
            outbox.buffer().extend([0; 100]);
            outbox.on_sent(100);
            outbox.buffer().resize(most, 0);
            assert!(outbox.check().is_ok());
            outbox.buffer().push(0);
            assert!(matches!(outbox.check(), Err(GossipEnd::Slow(n)) if n == most));
            outbox.on_sent(1);
            assert!(outbox.check().is_ok());
        }
    }

    #[tokio::test]
    async fn an_outbox_knows_how_far_it_is() {
        let mut outbox = Outbox::new(usize::MAX);
        outbox.buffer().extend([1; 10]);
        assert_eq!((outbox.len(), outbox.total_sent_at(10)), (10, 10));
        outbox.on_sent(4);
        assert_eq!((outbox.len(), outbox.total_sent_at(10), outbox.total_sent), (6, 10, 4));
        outbox.on_sent(6);
        assert!(outbox.is_empty() && outbox.total_sent_at(0) == 10);
        // Sent bytes are dropped before all are sent, and memory is given back when they are.
        outbox.buffer().resize(4 * OUTBOX_KEEP_BYTES, 2);
        outbox.on_sent(2 * OUTBOX_KEEP_BYTES);
        assert_eq!((outbox.bytes.len(), outbox.sent), (2 * OUTBOX_KEEP_BYTES, 0));
        assert_eq!(outbox.total_sent_at(outbox.bytes.len()), 10 + 4 * OUTBOX_KEEP_BYTES as u64);
        outbox.on_sent(2 * OUTBOX_KEEP_BYTES);
        assert!(outbox.is_empty() && outbox.bytes.capacity() <= OUTBOX_KEEP_BYTES);
    }
}
