//! Notices when a copy of a home runs beside the original, with the same device key. A device has only one link with
//! each other device, so the two take it from each other about once a second. The user is told of the copy once, instead
//! of each time that the device comes and goes.

use std::collections::BTreeMap;

use crdt::id::PublicKey;

/// The reason that `net` gives when it ends a link because the same device has opened a newer one. At the other end the
/// reason is this text too, after a few words that say that it comes from the peer.
const REPLACED: &str = "replaced by another link";
/// How many links in a row have to be replaced before a copy is assumed. After a crash one or two are replaced, too.
const REPLACED_MIN: u32 = 3;
/// How long after a replaced link the next one still counts as part of the same series, in milliseconds.
const SERIES_GAP_MAX_MS: u64 = 10 * 60 * 1000;

/// What the end of a link means to people.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum LinkEnd {
    /// The device went offline.
    PeerLeft,
    /// The device is still here, with a newer link.
    Replaced,
    /// A copy of the other device's home is running.
    TheirHomeIsCopied,
    /// A copy of this home is running.
    OurHomeIsCopied,
}

/// For each device, the links that were replaced lately.
#[derive(Debug, Default)]
pub(crate) struct CopiedHomes(BTreeMap<PublicKey, Series>);

/// A series of links with one device, of which each replaced the one before.
#[derive(Debug, Default)]
struct Series {
    replaced_count: u32,
    /// When the last link was replaced.
    last_ms: u64,
    /// Whether the next link is the one that replaced the last, and so no news.
    expects_successor: bool,
}

impl CopiedHomes {
    /// Called when a link has begun. Returns whether the device was offline before, so that the link is news.
    pub(crate) fn is_link_news(&mut self, peer: &PublicKey) -> bool {
        let series = self.0.get_mut(peer);
        let is_successor = series.is_some_and(|series| std::mem::take(&mut series.expects_successor));
        !is_successor
    }

    /// Called when a link has ended. A copied home is reported once in each series.
    pub(crate) fn note_link_end(&mut self, peer: PublicKey, reason: &str, now_ms: u64) -> LinkEnd {
        if !reason.ends_with(REPLACED) {
            return LinkEnd::PeerLeft;
        }
        self.0.retain(|_, series| now_ms < series.last_ms + SERIES_GAP_MAX_MS);
        let series = self.0.entry(peer).or_default();
        let replaced_count = series.replaced_count + 1;
        *series = Series { replaced_count, last_ms: now_ms, expects_successor: true };
        // If this side has replaced the link, the newer one comes from another node with the other device's key.
        let was_replaced_here = reason == REPLACED;
        match (replaced_count == REPLACED_MIN, was_replaced_here) {
            (false, _) => LinkEnd::Replaced,
            (true, true) => LinkEnd::TheirHomeIsCopied,
            (true, false) => LinkEnd::OurHomeIsCopied,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_copied_home_is_reported_once() {
        use LinkEnd::{OurHomeIsCopied, PeerLeft, Replaced, TheirHomeIsCopied};
        let (mut copied_homes, peer) = (CopiedHomes::default(), PublicKey([1; 32]));
        assert!(copied_homes.is_link_news(&peer));
        let mut ends = Vec::new();
        for second in 0..100 {
            ends.push(copied_homes.note_link_end(peer, REPLACED, second * 1000));
            assert!(!copied_homes.is_link_news(&peer), "it was here all the time");
        }
        assert_eq!(ends[..4], [Replaced, Replaced, TheirHomeIsCopied, Replaced]);
        assert!(ends[4..].iter().all(|end| *end == Replaced));
        assert_eq!(copied_homes.note_link_end(peer, "the peer said: shutting down", 100_000), PeerLeft);
        assert!(copied_homes.is_link_news(&peer));
        // Much later a new series begins; this time the copy is one of this home.
        let reason = format!("the peer said: {REPLACED}");
        let later_ms = 100_000 + SERIES_GAP_MAX_MS;
        let ends = [0, 1, 2, 3].map(|n| copied_homes.note_link_end(peer, &reason, later_ms + n * 1000));
        assert_eq!(ends, [Replaced, Replaced, OurHomeIsCopied, Replaced]);
    }
}
