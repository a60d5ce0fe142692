//! What selections ask the search. The search implements it, so that no command depends on that feature for its flags.

use std::collections::HashSet;

use node::feature::{BoxFuture, Feature};
use node::photos::pool::Pool;

use super::all_albums::Meant;
use super::by_words::Matches;
use crate::prelude::*;

/// The methods that take a `progress_sender` first bring the index up to date.
pub trait FindsPhotos: Sync {
    /// Errors: `partial` if the user stops it, so that no command acts on a part of what matches.
    fn matching<'a>(
        &self,
        node: &'a Handle,
        meant: &'a Meant,
        search: &'a str,
        progress_sender: &'a ProgressSender,
    ) -> BoxFuture<'a, Result<Matches>>;

    fn matching_in_trash(&self, trash: &Pool<'_>, search: &str) -> Result<HashSet<BlobHash>>;

    /// Errors: `partial`, as for `matching`.
    fn taken_at<'a>(
        &self,
        node: &'a Handle,
        meant: &'a Meant,
        place: String,
        progress_sender: &'a ProgressSender,
    ) -> BoxFuture<'a, Result<BTreeSet<BlobHash>>>;

    /// For each of these photos of an album, whether it tells where it was taken.
    fn have_positions<'a>(
        &self,
        node: &'a Handle,
        album: AlbumId,
        photos: &'a [ImageEntry],
        progress_sender: &'a ProgressSender,
    ) -> BoxFuture<'a, Vec<bool>>;
}

/// Holds the search among the node's features.
pub struct Finder(pub &'static dyn FindsPhotos);

impl Finder {
    pub(crate) fn of(node: &Handle) -> &'static dyn FindsPhotos {
        node.feature::<Finder>().0
    }
}

impl Feature for Finder {
    fn name(&self) -> &'static str {
        "selections"
    }
}
