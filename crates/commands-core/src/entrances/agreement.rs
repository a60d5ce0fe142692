//! Decides whether the files of a phone or a folder may go into their album. A yes covers those whom the user was told of, and nobody
//! who comes later: the album may also be shared from another computer, or by another member.

use node::vaults::open_seats;

use super::audience::{AlbumAudience, other_members};
use super::phone_notes::{has_invitation_elsewhere, may_be_shared_unasked};
use crate::prelude::*;

/// These stand for people of whom only another of the user's computers knows so far.
const SHARED_ELSEWHERE: &str = "shared elsewhere";
const INVITED_ELSEWHERE: &str = "invited elsewhere";

/// Who may see what a connection sends, by the ids of members, of links and TVs, and of the seats of invitations.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Agreement(BTreeSet<String>);

impl Agreement {
    /// To all who would get a photo that is added now. Whoever joins gets the earlier photos too, so open invitations count.
    pub fn to_everybody_in(node: &Node, album: &Album) -> Self {
        let members = other_members(album, node.user()).map(|user| user.hex());
        let links = AlbumAudience::of_new_photos(node, album).links.into_iter().map(|link| link.id);
        let seats = open_seats(node, album).into_iter().map(|seat| seat.hex());
        let mut everybody: BTreeSet<String> = members.chain(links).chain(seats).collect();

        if may_be_shared_unasked(node, album) {
            everybody.insert(SHARED_ELSEWHERE.to_owned());
        }
        if has_invitation_elsewhere(node, album) {
            everybody.insert(INVITED_ELSEWHERE.to_owned());
        }
        Agreement(everybody)
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether it covers all who would get a photo that is added now. A yes to an invitation covers who has joined by it.
    pub fn covers(&self, node: &Node, album: &Album) -> bool {
        let mut covered = self.0.clone();
        for (seat, users) in album.invited_by() {
            if self.0.contains(&seat.hex()) {
                covered.extend(users.iter().map(UserId::hex));
            }
        }
        Self::to_everybody_in(node, album).0.is_subset(&covered)
    }

    /// Adds those who are in `now` and were not in `before`.
    pub fn add_newcomers(&mut self, before: &Self, now: &Self) {
        self.0.extend(now.0.difference(&before.0).cloned());
    }
}
