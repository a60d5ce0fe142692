//! Translates between the names and the files of images, also of those that are no longer in the album. People ask for
//! the story of an image by its name, and the history names files that were removed long ago.
//!
//! An *entry* is the statement by which an edit adds an image. It is *live* while it is in the album. It may also be
//! removed, or *held*: without effect, since its author lacked the right. Everything here may read all entries that
//! were ever received.

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};

use crate::album::{Album, FactId};
use crate::graph::FactPosition;
use crate::id::BlobHash;
use crate::note::Field;

impl Album {
    /// The files that ever had this name: in the album, in the trash, or held. A name counts also if it was replaced, or has lost
    /// against one that was given at the same time.
    pub fn files_named(&self, name: &str) -> BTreeSet<BlobHash> {
        let renamings = self.all_facts().filter_map(|fact| self.graph.packed(fact).note_keys());
        let renamings = renamings.filter(|keys| keys.field == Field::Name && keys.value == Some(name));
        let renamed_files: BTreeSet<BlobHash> = renamings.map(|keys| keys.file).collect();

        // A note can be about any hash, so only the entries say which files there are.
        let entries = self.all_facts().filter_map(|fact| self.graph.packed(fact).image_keys());
        let named = entries.filter(|keys| keys.name == name || renamed_files.contains(&keys.hash));
        named.map(|keys| keys.hash).collect()
    }

    /// A name for each of these files that ever had an entry: from the newest live one, or else from the newest of the
    /// others. It is as [`HistoryNames`] gives it.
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

        let names = HistoryNames::of(self);
        entries.into_iter().map(|(file, entry)| (file, names.name_of(entry))).collect()
    }
}

/// What the history and the news call images. Two files never get the same name, even if both have left the album.
pub struct HistoryNames<'a> {
    album: &'a Album,
    /// The names that several files have outside the album. They are looked for when the first such image is named.
    shared_names: OnceCell<BTreeSet<&'a str>>,
}

impl<'a> HistoryNames<'a> {
    /// Reads nothing yet. Keep the value for as long as there are images to name.
    pub fn of(album: &'a Album) -> Self {
        HistoryNames { album, shared_names: OnceCell::new() }
    }

    /// As [`Album::shown_name`], but an image that is not in the album also has its digits if another such image has its name.
    pub fn name(&self, id: &FactId) -> Option<String> {
        let entry = self.album.find_fact(id)?;
        self.album.graph.packed(entry).image_keys()?;

        Some(self.name_of(entry))
    }

    fn name_of(&self, entry: FactPosition) -> String {
        let album = self.album;
        let name = album.name_now(entry);

        // If the album has an image of this name, its own naming already tells all others from that one.
        let is_name_in_album = !album.live.images.named(&album.graph, name).is_empty();
        if !is_name_in_album && self.shared_names().contains(name) {
            return crate::name_with_digits(name, &album.graph.packed(entry).file());
        }
        album.shown_name_of(entry)
    }

    fn shared_names(&self) -> &BTreeSet<&'a str> {
        let album = self.album;

        self.shared_names.get_or_init(|| {
            let mut first_files: BTreeMap<&str, BlobHash> = BTreeMap::new();
            let mut shared_names = BTreeSet::new();

            for fact in album.all_facts().filter(|fact| !album.is_live(*fact)) {
                let Some(keys) = album.graph.packed(fact).image_keys() else { continue };
                let name = album.name_now(fact);
                if *first_files.entry(name).or_insert(keys.hash) != keys.hash {
                    shared_names.insert(name);
                }
            }
            shared_names
        })
    }
}
