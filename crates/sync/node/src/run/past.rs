//! What this computer remembers about the past of an album, besides its ops (signed changes): when they arrived, and what each
//! member is known to have. `--at` and `diff` turn that into points of the album's history.
//!
//! ```text
//! arrivals:     album id | seconds since 1970 (8 bytes, big-endian)  →  the last op that arrived in that second
//! members-have: album id | user id                                   →  the last op that had arrived when the user had the same heads
//! ```

use crdt::Album;
use crdt::id::{AlbumId, HeaderHash, UserId};
use crdt::past::Point;
use messages::Failure;
use store::Write;

use super::{Node, Snapshot, clock_ms};

pub(crate) const ARRIVALS_SPACE: &str = "arrivals";
pub(crate) const MEMBERS_HAVE_SPACE: &str = "members-have";

/// The write which notes that this op is the last one to have arrived.
pub(super) fn arrival_write(album: AlbumId, op: HeaderHash) -> Write {
    Write::Put { space: ARRIVALS_SPACE, key: arrival_key(album, clock_ms()), value: op.0.to_vec() }
}

fn arrival_key(album: AlbumId, time_ms: u64) -> Vec<u8> {
    [&album.0[..], &(time_ms / 1000).to_be_bytes()].concat()
}

fn read_hash(value: &[u8]) -> Option<HeaderHash> {
    value.try_into().ok().map(HeaderHash)
}

impl Snapshot {
    /// What this computer had of an album at the end of that second. `None` if no arrival was noted until then. Blocks.
    pub fn point_at_time(&self, album: &Album, time_ms: u64) -> Result<Option<Point>, Failure> {
        let last_key = arrival_key(album.id(), time_ms);

        // Each round reads a stretch of time that is 256 times as long, so a recent time is found without the older rows.
        for prefix_length in (AlbumId::LEN..last_key.len()).rev() {
            let rows = self
                .db()
                .scan(ARRIVALS_SPACE, &last_key[..prefix_length])
                .map_err(crate::explain_read_error)?;
            let mut earlier_rows = rows.iter().rev().filter(|(key, _)| *key <= last_key);
            if let Some(point) = earlier_rows.find_map(|(_, op)| album.point_of_arrival(&read_hash(op)?)) {
                return Ok(Some(point));
            }
        }
        Ok(None)
    }

    /// What a user is known to have of an album: all that their changes build on, and what their computers had when they last
    /// agreed with this one. They may have more. Blocks.
    pub fn point_of_member(&self, album: &Album, user: &UserId) -> Point {
        if self.user() == Some(*user) {
            return album.point_now();
        }

        let shared_ops = [
            self.engine.last_shared_arrival(&album.id(), user),
            self.stored_shared_arrival(album.id(), user),
        ];
        let mut points = vec![album.point_of_user(user)];
        points.extend(shared_ops.iter().flatten().filter_map(|op| album.point_of_arrival(op)));
        album.join(&points)
    }

    fn stored_shared_arrival(&self, album: AlbumId, user: &UserId) -> Option<HeaderHash> {
        read_hash(&self.db().get(MEMBERS_HAVE_SPACE, &[album.0, user.0].concat()).ok()??)
    }

    /// Lets this copy of the node show an earlier state of an album. What is worked out from that must not reach the node's caches.
    pub fn show_instead(&mut self, earlier: Album) {
        self.engine.show_instead(earlier);
        self.last_stacks = Default::default();
        self.timelines = Default::default();
    }
}

impl Node {
    /// Stores what a user is known to have. That is done only when their link ends, since it changes with every message.
    pub(super) fn remember_what_user_has(&self, user: &UserId) {
        for album in self.engine.albums().map(Album::id) {
            if let Some(op) = self.engine.last_shared_arrival(&album, user)
                && self.stored_shared_arrival(album, user) != Some(op)
            {
                self.put(MEMBERS_HAVE_SPACE, &[album.0, user.0].concat(), op.0.to_vec());
            }
        }
    }
}
