//! A *pool*: the files among which photos are looked for, which are those of an album or those of its trash.
//!
//! A search and the selection flags both ask their pool for ratings and people, so `unrated` and `--rating none` cannot disagree.
//!
//! People rate only the top of a stack. So the RAW file or the original of a good photo must not count as unrated or poor: these
//! rules look at the whole stack of a file.

use std::cell::OnceCell;
use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use crdt::fact::Image;
use crdt::id::{BlobHash, UserId};
use crdt::{Album, ImageView, RatingView};

use super::stars::MergedRatings;
use crate::run::Snapshot;
use crate::stacks::{self, PhotoPeople, Stacks};

pub struct Pool<'a> {
    pub node: &'a Snapshot,
    pub album: &'a Album,
    /// `None` stands for the entries that are in the album.
    pub removed: Option<&'a [ImageView]>,
    merged: Option<&'a MergedRatings>,
    stacks: OnceCell<Arc<Stacks>>,
}

impl<'a> Pool<'a> {
    pub fn of_album(node: &'a Snapshot, album: &'a Album) -> Self {
        Pool { node, album, removed: None, merged: None, stacks: OnceCell::new() }
    }

    /// Removed entries have stacks of their own.
    pub fn of_removed(node: &'a Snapshot, album: &'a Album, removed: &'a [ImageView]) -> Self {
        Pool { removed: Some(removed), ..Self::of_album(node, album) }
    }

    /// Among all photos, a file has the stars of all its albums.
    pub fn with_ratings(self, merged: Option<&'a MergedRatings>) -> Self {
        Pool { merged, ..self }
    }

    pub fn stacks(&self) -> &Arc<Stacks> {
        self.stacks.get_or_init(|| match self.removed {
            None => stacks::current(self.node, self.album),
            Some(views) => Arc::new(Stacks::within(self.album, views)),
        })
    }

    pub fn people(&self) -> PhotoPeople<'a> {
        let has_people = !self.album.people().all().is_empty();
        PhotoPeople::in_stacks(self.album, if has_people { self.stacks().clone() } else { Arc::default() })
    }

    pub fn files(&self) -> Vec<BlobHash> {
        match self.removed {
            None => self.album.files().collect(),
            Some(_) => self.files_where(&|_| true),
        }
    }

    /// This reads every entry.
    pub fn files_where(&self, has: &dyn Fn(&Image) -> bool) -> Vec<BlobHash> {
        match self.removed {
            None => {
                self.album.entries().filter(|(image, _)| has(image)).map(|(image, _)| image.hash).collect()
            }
            Some(views) => views.iter().filter(|view| has(&view.image)).map(|view| view.image.hash).collect(),
        }
    }

    /// The files in whose stack one of the users who `count` has rated something.
    pub fn rated_files(&self, counts: &dyn Fn(&UserId) -> bool) -> HashSet<BlobHash> {
        let mut rated = self.files();
        rated.retain(|file| self.ratings(file).iter().any(|(user, _)| counts(user)));

        let of_their_stacks = self.stacks().others(rated.iter().copied(), stacks::Reach::Whole);
        rated.into_iter().chain(of_their_stacks).collect()
    }

    /// The files with an average of at least `lowest` stars, in whose stack nothing has more than `highest`.
    pub fn files_rated_between(&self, lowest: f64, highest: f64) -> HashSet<BlobHash> {
        let top_of = |file: &BlobHash| self.stacks().top_above(file).unwrap_or(*file);
        let with_stars = |file: BlobHash| Some((file, self.sum_ratings(&file).mean()?));
        let rated: Vec<(BlobHash, f64)> = self.files().into_iter().filter_map(with_stars).collect();

        let mut best_by_top: HashMap<BlobHash, f64> = HashMap::new();
        for (file, stars) in &rated {
            let best = best_by_top.entry(top_of(file)).or_default();
            *best = best.max(*stars);
        }

        let fits =
            |(file, stars): &(BlobHash, f64)| *stars >= lowest && best_by_top[&top_of(file)] <= highest;
        rated.into_iter().filter(fits).map(|(file, _)| file).collect()
    }

    /// Whether the average rating of a file is at least this.
    pub fn has_stars(&self, file: &BlobHash, lowest: f64) -> bool {
        self.sum_ratings(file).mean().is_some_and(|mean| mean >= lowest)
    }

    /// The stars that a member has given a file.
    pub fn stars_of(&self, user: UserId, file: &BlobHash) -> Option<u8> {
        self.ratings(file).into_iter().find(|(rater, _)| *rater == user).map(|(_, stars)| stars)
    }

    /// The files of the photos that have a caption.
    pub fn captioned_files(&self) -> HashSet<BlobHash> {
        let mut captioned = self.files();
        captioned.retain(|file| self.album.caption(file).is_some());

        let beneath = self.stacks().others(captioned.iter().copied(), stacks::Reach::Beneath);
        captioned.into_iter().chain(beneath).collect()
    }

    pub fn sum_ratings(&self, file: &BlobHash) -> RatingView {
        let mut sum = RatingView::default();
        for (_, stars) in self.ratings(file) {
            sum.stars += u64::from(stars);
            sum.count += 1;
        }
        sum
    }

    /// The ratings of a file, also of one that is in the trash.
    fn ratings(&self, file: &BlobHash) -> Vec<(UserId, u8)> {
        match self.merged.and_then(|merged| merged.0.get(file)) {
            Some(by_user) => by_user.clone().into_iter().collect(),
            None => self.album.ratings(file).collect(),
        }
    }
}
