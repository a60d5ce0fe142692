//! The files of an album that were purged, and the names that they had.

use std::borrow::Cow;

use crate::prelude::*;

type PurgedFiles = BTreeMap<BlobHash, PurgedFile>;

/// A file that is neither in the album nor in its trash because of a purge.
pub struct PurgedFile {
    /// The names of its entries, the oldest first; at least one.
    pub names: Vec<String>,
    /// Who purged it, or else the image that it is a version of.
    pub by: UserId,
}

pub fn purged_images(album: &Album) -> PurgedFiles {
    let mut files = PurgedFiles::new();
    for purge in album.purges() {
        for entry in album.purged_by(std::slice::from_ref(&purge)) {
            let file =
                files.entry(entry.image.hash).or_insert(PurgedFile { names: Vec::new(), by: purge.user });
            file.names.push(entry.image.name);
            if entry.image.hash == purge.file {
                file.by = purge.user;
            }
        }
    }
    if !files.is_empty() {
        let trash: BTreeSet<BlobHash> = album.gone().iter().map(|gone| gone.image.hash).collect();
        files.retain(|file, _| album.images_of_blob(file).is_empty() && !trash.contains(file));
    }
    files
}

/// The purged files that a name or the first digits of a hash may mean, with their names.
pub fn purged_named(files: &PurgedFiles, typed: &str) -> Vec<(BlobHash, String)> {
    let digits = typed.to_ascii_lowercase();
    let is_meant = |file: &BlobHash, name: &str| {
        name == typed
            || terminal::reads_as(name, typed)
            || (digits.len() >= DIGITS_MIN && file.hex().starts_with(&digits))
    };
    let meant = |(file, purged): (&BlobHash, &PurgedFile)| {
        Some((*file, purged.names.iter().find(|name| is_meant(file, name))?.clone()))
    };
    files.iter().filter_map(meant).collect()
}

/// An album for reading its history. If another album continues it, the words about the photos that are purged there are hidden too.
pub fn with_later_purges<'a>(node: &Snapshot, album: &'a Album) -> Cow<'a, Album> {
    let newest = node.followed(album.id());
    let successors =
        [newest].into_iter().chain(node.predecessors_of(newest)).take_while(|id| *id != album.id());

    let mut album = Cow::Borrowed(album);
    for successor in successors.filter_map(|id| node.engine.album(&id)) {
        album.to_mut().hide_words_purged_in(successor);
    }
    album
}
