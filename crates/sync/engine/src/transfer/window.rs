//! How many bytes are asked of one peer at a time: about as many as it delivers in [`WINDOW_MS`]. More would not come sooner, and
//! would keep a blob that somebody opens waiting, and be taken from one peer although others have them by then.

use crate::limits::{CHUNK_BYTES, CHUNKS_PER_FETCH_MAX, WINDOW_BYTES_MIN, WINDOW_MS};

#[derive(Clone)]
pub(crate) struct Window {
    bytes: u64,
    /// Bytes that were asked for and have not come.
    asked: u64,
}

/// One fetch's part of a [`Window`].
#[derive(Clone, Copy)]
pub(crate) struct Share {
    bytes: u64,
    /// These bytes and those that were asked for before them.
    queued: u64,
}

impl Default for Window {
    fn default() -> Self {
        Window { bytes: WINDOW_BYTES_MIN, asked: 0 }
    }
}

impl Window {
    pub(crate) fn bytes(&self) -> u64 {
        self.bytes
    }

    pub(crate) fn asked(&self) -> u64 {
        self.asked
    }

    pub(crate) fn is_full(&self) -> bool {
        self.asked >= self.bytes
    }

    /// A third of the window, so that the peer has the next request before it has answered the last.
    pub(crate) fn chunks_per_fetch(&self) -> usize {
        (self.bytes / 3 / CHUNK_BYTES).clamp(1, CHUNKS_PER_FETCH_MAX) as usize
    }

    pub(crate) fn take(&mut self, bytes: u64) -> Share {
        // An album may state any size.
        let bytes = bytes.min(CHUNKS_PER_FETCH_MAX * CHUNK_BYTES);
        self.asked += bytes;
        Share { bytes, queued: self.asked }
    }

    /// `took_ms` is `None` if the bytes did not come.
    pub(crate) fn give_back(&mut self, share: Share, took_ms: Option<u64>) {
        self.asked -= share.bytes;
        let bytes = took_ms.map_or(0, |ms| (share.queued * WINDOW_MS / ms.max(1)).min(8 * share.queued));
        self.bytes = bytes.max(WINDOW_BYTES_MIN);
    }
}
