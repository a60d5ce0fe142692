//! Translates between the names and the files of images, also of those that are no longer in the album. People ask for
//! the story of an image by its name, and the history names files that were removed long ago.
//!
//! An *entry* is the statement by which an edit adds an image. It is *live* while it is in the album. It may also be
//! removed, or *held*: without effect, since its author lacked the right. Both functions may read all entries that were
//! ever received.

use std::collections::{BTreeMap, BTreeSet};

use crate::album::Album;
use crate::graph::FactPosition;
use crate::id::BlobHash;
use crate::live;
use crate::packed::Class;

impl Album {
    /// The files whose entries ever had this name: in the album, in the trash, or held.
    pub fn files_named(&self, name: &str) -> BTreeSet<BlobHash> {
        let images = self.all_facts().filter(|fact| self.graph.packed(*fact).class() == Class::Image);
        let keys = images.map(|image| (self.name_now(image), live::image_keys(&self.graph, image)));
        keys.filter(|(name_now, keys)| *name_now == name || keys.name == name)
            .map(|(_, keys)| keys.hash)
            .collect()
    }

    /// A name for each of these files that ever had an entry: from the newest live one, or else from the newest of the
    /// others. It is as [`Album::shown_name`] gives it.
    pub fn names_of(&self, files: &BTreeSet<BlobHash>) -> BTreeMap<BlobHash, String> {
        // A purged entry is live too, but in no index.
        let unpurged = files.iter().filter(|file| self.purges.of_file(file).next().is_none());
        let live =
            unpurged.filter_map(|file| Some((*file, self.live.images.of_file(&self.graph, file).pop()?)));
        let mut entries: BTreeMap<BlobHash, FactPosition> = live.collect();
        let are_all_found = entries.len() == files.len();
        for fact in self.all_facts().take_while(|_| !are_all_found) {
            let file = self.graph.packed(fact).image_keys().map(|keys| keys.hash);
            let Some(file) = file.filter(|file| files.contains(file)) else { continue };
            let newest = entries.entry(file).or_insert(fact);
            // Live entries go before removed and held ones.
            let rank = |entry: FactPosition| (self.is_live(entry), self.graph.order(entry));
            if rank(*newest) < rank(fact) {
                *newest = fact;
            }
        }
        entries.into_iter().map(|(file, entry)| (file, self.shown_name_of(entry))).collect()
    }
}
