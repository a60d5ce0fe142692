//! What this computer remembers about the past of an album, besides its ops (signed changes): when they arrived, and what each
//! member is known to have. `--at` and `diff` turn that into points of the album's history.
//!
//! ```text
//! arrivals:     album id | seconds since 1970 (8 bytes, big-endian)  →  the last op that arrived in that second
//! members-have: album id | user id                                   →  the last op that had arrived when the user had the same heads
//! ```

use crate::space::Plain as _;
use crate::space::{IfUnreadable, Space};
use crdt::Album;
use crdt::id::{AlbumId, HeaderHash, UserId};
use crdt::past::Point;
use messages::Failure;
use store::Write;

use super::{Node, Snapshot, clock_ms};

pub(crate) const ARRIVALS: Space<(AlbumId, u64), HeaderHash> =
    Space::plain("arrivals", IfUnreadable::Absent).per_album();
pub(crate) const MEMBERS_HAVE: Space<(AlbumId, UserId), HeaderHash> =
    Space::plain("members-have", IfUnreadable::Absent).per_album();

/// The write which notes that this op is the last one to have arrived.
pub(super) fn arrival_write(album: AlbumId, op: HeaderHash) -> Write {
    ARRIVALS.put(&arrival_key(album, clock_ms()), &op)
}

fn arrival_key(album: AlbumId, time_ms: u64) -> (AlbumId, u64) {
    (album, time_ms / 1000)
}

impl Snapshot {
    /// What this computer had of an album at the end of that second. `None` if no arrival was noted until then. Blocks.
    pub fn point_at_time(&self, album: &Album, time_ms: u64) -> Result<Option<Point>, Failure> {
        let last_key = arrival_key(album.id(), time_ms);
        let last_bytes = last_key.to_stored();

        // Each round reads a stretch of time that is 256 times as long, so a recent time is found without the older rows.
        for prefix_length in (AlbumId::LEN..last_bytes.len()).rev() {
            let rows = ARRIVALS
                .try_scan(self.db(), &last_bytes[..prefix_length].to_vec())
                .map_err(crate::explain_read_error)?;
            let mut earlier_rows = rows.iter().rev().filter(|(key, _)| *key <= last_key);
            if let Some(point) = earlier_rows.find_map(|(_, op)| album.point_of_arrival(op)) {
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
        MEMBERS_HAVE.get(self.db(), &(album, *user))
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
                self.queue(MEMBERS_HAVE.put(&(album, *user), &op));
            }
        }
    }
}
