//! Decides whether the files of a phone or a folder may go into their album. A yes covers those whom the user was told of, and nobody
//! who comes later: the album may also be shared from another computer, or by another member.

use node::vaults::{LinkState, links_of, open_seats, seats_of_own_codes};

use super::ConnectionKind;
use super::audience::{AlbumAudience, NAMED_MAX, other_members};
use super::phone_notes::{agreed_ids, may_be_shared_elsewhere, may_be_shared_unasked, seats_elsewhere};
use crate::prelude::*;

/// Stands for whomever another of the user's computers may have let in without asking.
const SHARED_ELSEWHERE: &str = "shared elsewhere";

/// The ids of the other members. A removal ends the yes to a member, so one who has come back has an id that counts the removals.
fn member_ids(node: &Node, album: &Album) -> Vec<String> {
    let removals: Vec<_> = album.role_changes().filter(|change| change.is_removal()).collect();

    let id_of = |user: UserId| match removals.iter().filter(|removal| removal.user == user).count() {
        0 => user.hex(),
        count => format!("{}+{count}", user.hex()),
    };
    other_members(album, node.user()).map(id_of).collect()
}

/// A link that shows the whole album has a second id, so that the yes to a selection ends if the link is widened.
fn link_ids(node: &Node, album: &Album) -> Vec<String> {
    let mut ids = Vec::new();
    for link in AlbumAudience::of_new_photos(node, album).links {
        if !link.is_selection {
            ids.push(format!("{}+all", link.id));
        }
        ids.push(link.id);
    }
    ids
}

/// The ids of the open seats of all invitations to an album that are known here.
fn invited_ids(node: &Node, album: &Album) -> Vec<String> {
    let known_here = open_seats(node, album).into_iter().map(|seat| seat.hex());
    known_here.chain(seats_elsewhere(node, album)).collect()
}

/// The names of those who have made these invitations, sorted.
fn inviters(node: &Node, album: &Album) -> Vec<String> {
    let open_links = links_of(album).into_iter().filter(|link| link.state == LinkState::Open);
    let mut users: Vec<UserId> = open_links.map(|link| link.stated.author.user()).collect();

    let has_own_code =
        !seats_of_own_codes(node, album).is_empty() || !seats_elsewhere(node, album).is_empty();
    users.extend(node.user().filter(|_| has_own_code));

    let names: BTreeSet<String> = users.iter().map(|user| node.name_of(user)).collect();
    names.into_iter().collect()
}

/// Those who may get what a connection sends, although the album's audience cannot name them.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FurtherAudience {
    /// The names of those who have an open invitation out, by which more people may come.
    pub inviters: Vec<String>,
    /// Whether another of the user's computers may have shared the album without this one knowing yet.
    pub may_be_shared: bool,
}

impl FurtherAudience {
    pub fn of(kind: ConnectionKind, node: &Node, album: &Album) -> Self {
        FurtherAudience {
            inviters: inviters(node, album),
            may_be_shared: kind == ConnectionKind::Phone && may_be_shared_elsewhere(node, album),
        }
    }

    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// `bob, and whoever has an invitation from alice`. It is `None` if nobody but the user sees the files.
    pub fn text_after(&self, known: &AlbumAudience) -> Option<String> {
        let mut parts = Vec::new();
        if !known.is_empty() {
            parts.push(known.text());
        }
        if !self.inviters.is_empty() {
            let inviters = human::list_names(&self.inviters, NAMED_MAX);
            parts.push(format!("whoever has an invitation from {inviters}"));
        }
        if self.may_be_shared {
            parts.push("anybody whom another of your computers may have let in".to_owned());
        }
        (!parts.is_empty()).then(|| parts.join(", and "))
    }
}

/// All who would see a photo that a connection adds now, in words. It is `None` only if the album is private.
pub fn upload_audience_text(kind: ConnectionKind, node: &Node, album: &Album) -> Option<String> {
    let further = FurtherAudience::of(kind, node, album);
    further.text_after(&AlbumAudience::of_new_photos(node, album))
}

/// Who may see what a connection sends, by the ids of members, of links and TVs, and of the seats of invitations.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Agreement(BTreeSet<String>);

impl Agreement {
    /// To all who would get a photo that is added now. Whoever joins gets the earlier photos too, so open invitations count.
    pub fn to_everybody_in(node: &Node, album: &Album) -> Self {
        let members = member_ids(node, album).into_iter();
        let links = link_ids(node, album);
        let seats = invited_ids(node, album);
        let mut everybody: BTreeSet<String> = members.chain(links).chain(seats).collect();

        if may_be_shared_unasked(node, album) {
            everybody.insert(SHARED_ELSEWHERE.to_owned());
        }
        Agreement(everybody)
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether the user has agreed to all who would get a photo that is added now, by this yes or by one on another computer. A yes to an
    /// invitation covers who has joined by it, unless they were ever removed.
    pub fn covers(&self, kind: ConnectionKind, node: &Node, album: &Album) -> bool {
        let mut covered = self.0.clone();
        covered.extend(agreed_ids(node, album));

        for (seat, users) in album.invited_by() {
            if covered.contains(&seat.hex()) {
                covered.extend(users.iter().map(UserId::hex));
            }
        }
        // Each file is put into a folder on purpose, so a mere doubt does not hold it back.
        if kind == ConnectionKind::Folder {
            covered.insert(SHARED_ELSEWHERE.to_owned());
        }
        Self::to_everybody_in(node, album).0.is_subset(&covered)
    }

    /// The ids that `before` lacks.
    pub fn newcomers_since(&self, before: &Self) -> Vec<String> {
        self.0.difference(&before.0).filter(|id| *id != SHARED_ELSEWHERE).cloned().collect()
    }

    pub fn add(&mut self, ids: &[String]) {
        self.0.extend(ids.iter().cloned());
    }
}
