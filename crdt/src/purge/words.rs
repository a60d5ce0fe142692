//! Takes the words about a purged photo out of sight. Its notes stay in their signed ops, which every member needs to check the
//! history. So the album hands them out with [`PURGED_WORDS`] in the place of what they say.

use std::collections::BTreeSet;

use crate::album::Album;
use crate::id::BlobHash;
use crate::note::{Field, Note};

/// What people read in the place of a purged photo's caption, tag, comment, place or person.
pub const PURGED_WORDS: &str = "(purged)";

impl Album {
    /// Whether a purge has left nothing of a file in the album or in its trash.
    pub fn is_file_purged(&self, file: &BlobHash) -> bool {
        if self.purges.elsewhere.contains(file) {
            return true;
        }
        let Some(all_entries) = &self.purges.entries else { return false };

        // Anybody can purge an entry of their own that names another's file. That must not silence the other's photo.
        let entries = all_entries.of_file(&self.graph, file);
        entries.iter().any(|entry| self.purges.covers(*entry))
            && entries.iter().all(|entry| self.purges.covers(*entry) || !self.graph.node(entry.op).valid)
    }

    /// Also hides the words about the files that are purged in `later`: this album at a later time, or one that continues it.
    /// This is for a copy that is only read.
    pub fn hide_words_purged_in(&mut self, later: &Album) {
        let covered_files: BTreeSet<BlobHash> =
            later.purges.covered().map(|entry| later.graph.packed(entry).file()).collect();
        self.purges.elsewhere.extend(covered_files.into_iter().filter(|file| later.is_file_purged(file)));
    }

    /// The note as people may read it.
    pub(crate) fn without_purged_words(&self, mut note: Note) -> Note {
        if !note.image.is_some_and(|file| self.is_file_purged(&file)) {
            return note;
        }

        match note.field {
            Field::Tag | Field::Person => note.key = PURGED_WORDS.to_owned(),
            Field::Caption | Field::Comment | Field::Place => {
                note.value = note.value.map(|_| PURGED_WORDS.to_owned());
            }
            // Like the entry itself, these say only what the file was called, when it was taken and how it was shown.
            Field::Name | Field::Taken | Field::Source | Field::Turn | Field::Top | Field::Position => {}
            // These are about no file.
            Field::Description | Field::Cover | Field::Deleted | Field::Published | Field::Faces => {}
            Field::Alias | Field::Same | Field::Listed | Field::Chapter | Field::Intro | Field::Rank => {}
        }
        note
    }
}
