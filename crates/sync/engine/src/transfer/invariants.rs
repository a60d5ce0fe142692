//! A self-check for tests. [`Transfer`] decides which *blobs* (the bytes of images) to fetch from whom. It keeps three
//! tables that speak of each other: the *wanted* blobs, which are missing here, the fetches under way, and a *holder*
//! for each peer. Each check panics where the tables contradict each other or a limit is passed.

use std::collections::BTreeSet;

use super::{Fetch, FetchCounts, Transfer};
use crate::limits::{FETCHES_MAX, FETCHES_PER_PEER, PARTS_MAX, SMALL_FETCHES_MAX, SMALL_FETCHES_PER_PEER};

impl Transfer {
    pub(crate) fn check_invariants(&self) {
        self.check_wants();
        self.check_fetches();
        self.check_holders();
    }

    fn check_wants(&self) {
        assert_eq!(self.pending_bytes, self.wants.values().map(|want| u128::from(want.size)).sum::<u128>());
        for (blob, want) in self.wants.iter() {
            assert_eq!(want.is_booked, self.booked_wants.contains(blob));
            assert!(!self.blobs_here.contains(blob), "a blob is wanted and here");
            assert!(!want.albums.is_empty(), "a blob is wanted for no album");
            assert!(want.fetch.is_none_or(|id| self.fetches.contains_key(&id)), "waits for no transfer");
        }
    }

    fn check_fetches(&self) {
        assert_eq!(self.fetch_counts, count_by_size(self.fetches.values(), self.chunk_fetches.len()));
        assert!(self.given.len() <= PARTS_MAX);
        assert!(self.fetch_counts.large <= FETCHES_MAX && self.fetch_counts.small <= SMALL_FETCHES_MAX);
        let mut coming = BTreeSet::new();
        for (id, fetch) in &self.fetches {
            assert!(
                fetch.is_link_lost || self.holders.contains_key(&fetch.peer),
                "{id:?} is from nobody linked"
            );
            assert!(coming.insert(fetch.blob), "a blob comes twice");
            // A fetch goes on if its blob is no longer wanted.
            let want = self.wants.get(&fetch.blob);
            assert!(want.is_none_or(|want| want.fetch == Some(*id)), "{id:?} is nobody's");
        }
    }

    fn check_holders(&self) {
        for (peer, holder) in &self.holders {
            let from_peer = self.fetches.values().filter(|fetch| fetch.peer == *peer && !fetch.is_link_lost);
            let of_chunks = self.chunk_fetches.values().filter(|it| it.peer == *peer && it.share.is_some());
            assert_eq!(holder.fetches, count_by_size(from_peer, of_chunks.count()));
            assert!(holder.fetches.large <= FETCHES_PER_PEER);
            assert!(holder.fetches.small <= SMALL_FETCHES_PER_PEER);
            holder.check_invariants(&self.wants);
        }
    }
}

fn count_by_size<'a>(fetches: impl Iterator<Item = &'a Fetch>, chunk_fetches: usize) -> FetchCounts {
    let mut counts = FetchCounts { large: chunk_fetches, small: 0 };
    fetches.for_each(|fetch| *counts.counter_for_size(fetch.size) += 1);
    counts
}
