//! The stars that members gave to the images of an album. A rating is for a file (*blob*), known by its hash, whatever
//! its name.
//!
//! A rating is *live* if its author had the right to give it and nobody has removed it. A user's new rating removes
//! their earlier ones. Still a user has several live ones if two of their devices rated without knowing of each other;
//! then all devices count the same one.

use crate::album::{Album, FactId};
use crate::fact::Fact;
use crate::graph::FactPosition;
use crate::id::{BlobHash, UserId};

/// The votes for an image.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct RatingView {
    /// Sum of the stars.
    pub stars: u64,
    /// Number of votes.
    pub count: u64,
}

impl RatingView {
    /// Mean of the stars; none without a vote.
    pub fn mean(&self) -> Option<f64> {
        (self.count > 0).then(|| self.stars as f64 / self.count as f64)
    }
}

impl Album {
    /// The votes for a file; `None` unless the file is in the album.
    pub fn rating(&self, blob: &BlobHash) -> Option<RatingView> {
        self.live.images.has_file(&self.graph, blob).then(|| {
            self.ratings(blob).fold(RatingView::default(), |votes, (_, stars)| RatingView {
                stars: votes.stars + u64::from(stars),
                count: votes.count + 1,
            })
        })
    }

    /// Each user's stars for a file, whether or not the file is in the album. Of a user's live ratings the last one
    /// counts.
    pub fn ratings(&self, blob: &BlobHash) -> impl Iterator<Item = (UserId, u8)> + '_ {
        self.counting_ratings(*blob).filter_map(|rating| match self.said(rating) {
            Fact::Rating { stars, .. } => Some((self.user_of(rating), stars)),
            _ => None,
        })
    }

    pub(crate) fn counting_ratings(&self, file: BlobHash) -> impl Iterator<Item = FactPosition> + '_ {
        let mut ratings = self.live.ratings.of_file(&self.graph, file).peekable();
        let last_of_users = std::iter::from_fn(move || {
            let first = ratings.next()?;
            let is_of_user =
                |other: &FactPosition| self.graph.user_of(other.op) == self.graph.user_of(first.op);
            std::iter::from_fn(|| ratings.next_if(is_of_user)).last().or(Some(first))
        });
        let carried = if self.has_carried_facts() { self.carried_ratings(file) } else { Vec::new() };
        last_of_users.chain(carried)
    }

    /// A user's live ratings of a file. The user's next rating removes them all.
    pub fn rating_ids(&self, user: &UserId, blob: &BlobHash) -> Vec<FactId> {
        let carried = self.live.others_stars.of_file(&self.graph, *blob);
        let ratings = self.live.ratings.of_file(&self.graph, *blob).chain(carried);
        ratings.filter(|rating| self.user_of(*rating) == *user).map(|rating| self.fact_id(rating)).collect()
    }

    /// The files that a user has rated, whether or not they are in the album. A file may come several times.
    pub fn files_rated_by(&self, user: &UserId) -> impl Iterator<Item = BlobHash> + use<'_> {
        let user = *user;
        let ratings = self.live.ratings.index.iter().chain(self.live.others_stars.index.iter());
        let own = ratings.filter(move |rating| self.user_of(*rating) == user);
        own.filter_map(|rating| self.graph.packed(rating).rated())
    }
}
