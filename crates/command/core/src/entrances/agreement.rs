//! Reads from an album who would get the files of a phone or a folder, and holds these files back until the user has agreed to them
//! all. `recipient.rs` has the rule.

use node::invitations::links::{LinkState, links_of, open_seats, seats_of_own_codes};

use super::audience::{AlbumAudience, NAMED_MAX, other_members};
use super::phone_notes::{
    AlbumPast, agreed_in_notes, may_be_shared_elsewhere, may_be_shared_unasked, seats_elsewhere,
    set_up_for_phones,
};
use super::recipient::{Feed, Recipient, are_covered};
use crate::prelude::*;

/// The problem of files that were held back. It is outdated as soon as the user agrees.
pub const NOT_AGREED: &str = "others could see its album";

fn recipients_of(node: &Node, album: &Album) -> BTreeSet<Recipient> {
    let mut recipients = BTreeSet::new();

    let removed: Vec<_> = album.role_changes().filter(|change| change.is_removal()).collect();
    for user in other_members(album, node.user()) {
        let removals = removed.iter().filter(|removal| removal.user == user).count();
        recipients.insert(Recipient::Member { user, removals });
    }

    for link in AlbumAudience::of_new_photos(node, album).links {
        if !link.is_selection {
            recipients.insert(Recipient::LinkToAll(link.id.clone()));
        }
        recipients.insert(Recipient::Link(link.id));
    }

    let seats = open_seats(node, album).into_iter().chain(seats_elsewhere(node, album));
    recipients.extend(seats.map(Recipient::Seat));

    if may_be_shared_unasked(node, album) {
        recipients.insert(Recipient::SharedElsewhere);
    }
    recipients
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
    pub fn of(feed: Feed, node: &Node, album: &Album) -> Self {
        FurtherAudience {
            inviters: inviters(node, album),
            may_be_shared: feed == Feed::Automatic && may_be_shared_elsewhere(node, album),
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
pub fn upload_audience_text(feed: Feed, node: &Node, album: &Album) -> Option<String> {
    let further = FurtherAudience::of(feed, node, album);
    further.text_after(&AlbumAudience::of_new_photos(node, album))
}

/// Those who may see what a feed sends.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "Vec<String>", into = "Vec<String>")]
pub struct Agreement(BTreeSet<Recipient>);

impl From<Vec<String>> for Agreement {
    fn from(texts: Vec<String>) -> Self {
        Agreement(texts.iter().map(|text| Recipient::read(text)).collect())
    }
}

impl From<Agreement> for Vec<String> {
    fn from(agreement: Agreement) -> Self {
        agreement.0.iter().filter_map(Recipient::to_text).collect()
    }
}

impl Agreement {
    /// To all who would get a photo that is added now.
    pub fn to_everybody_in(node: &Node, album: &Album) -> Self {
        Agreement(recipients_of(node, album))
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether the user has agreed to all who would get a photo that is added now, by this yes or by one on another computer.
    pub fn covers(&self, feed: Feed, node: &Node, album: &Album) -> bool {
        let mut agreed = self.0.clone();
        agreed.extend(agreed_in_notes(node, album).0);

        let mut joined = Vec::new();
        for (seat, users) in album.invited_by() {
            joined.extend(users.iter().map(|user| (seat, *user)));
        }
        are_covered(feed, &recipients_of(node, album), &agreed, &joined)
    }

    /// Errors: `busy`, as the files wait until [`Agreement::covers`] holds.
    pub async fn require(&self, feed: Feed, node: &Handle, id: AlbumId) -> Result<()> {
        let agreement = self.clone();
        let check = move |node: &mut Node| {
            let album = album_here(node, id)?;
            if !agreement.covers(feed, node, album) {
                return Err(Failure::new(Code::Busy, NOT_AGREED, ""));
            }
            Ok(may_be_shared_unasked(node, album))
        };
        let is_unsure = node.with(check).await??;

        // The feed may be older than these notes, or its album may continue another one. An unsure album gets its note only with a yes.
        if feed == Feed::Automatic && !is_unsure {
            set_up_for_phones(node, id.into(), AlbumPast::Unknown).await?;
        }
        Ok(())
    }

    /// The same without whom the user's other computers may let in. No yes is ever stored for those.
    pub(super) fn without_doubt(&self) -> Self {
        self.newcomers_since(&Agreement::default())
    }

    /// Those whom `before` lacks.
    pub fn newcomers_since(&self, before: &Self) -> Self {
        let newcomers = self.0.difference(&before.0);
        Agreement(newcomers.filter(|recipient| **recipient != Recipient::SharedElsewhere).cloned().collect())
    }

    pub fn add(&mut self, others: &Self) {
        self.0.extend(others.0.iter().cloned());
    }
}
