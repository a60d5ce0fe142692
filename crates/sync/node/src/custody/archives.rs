//! What the archives of a continued album know of its files. Their places never count for the album, since members who have stayed
//! behind obey the purges of the old one. But they can give a file, so people are told of them.
//!
//! On a device that never had the old album, a member whom the heir brought along does not count until they have chosen. That errs
//! on the safe side.

use std::collections::BTreeSet;

use crdt::Album;
use crdt::id::{AlbumId, BlobHash};

use super::{Custody, HomePlace, Place, Verdict};
use crate::run::Snapshot;

/// The places in one album's archives, at one moment.
pub struct Archives<'a>(Vec<Custody<'a>>);

impl<'a> Archives<'a> {
    pub fn of(node: &'a Snapshot, album: AlbumId) -> Self {
        let archives = node.archives_of(album).into_iter().filter_map(|id| node.engine.album(&id));
        Archives(archives.map(|archive| Custody::of(node, archive)).collect())
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// For a file that is not safe by the album's `verdict`: an archive in which it has more places.
    pub fn with_more_places(&self, file: &BlobHash, verdict: &Verdict) -> Option<AlbumId> {
        if verdict.is_safe() {
            return None;
        }

        let has_more = |archive: &&Custody<'a>| {
            // A receipt does not say for which album a computer has a file.
            let gives_it = |place: &Place| place.holder().is_none() || archive.album.names_blob(file);
            archive.verdict_of(file, gives_it).places() > verdict.places()
        };
        self.0.iter().find(has_more).map(|archive| archive.album.id())
    }
}

/// Keeps the homes of members who use another album from counting for this one, since a purge there deletes their copies. They have
/// gone on, gone back, or only looked at it. All of them have its ops, and so give receipts in it.
pub(super) fn cut_off_those_elsewhere(node: &Snapshot, album: &Album, homes: &mut [(u128, HomePlace)]) {
    if !album.knows_succession() || node.engine.shelf(&album.id()).is_some() {
        return;
    }
    let followers = album.followers();
    let newcomers = album.devices_of_newcomers();

    let may_use_old_album = |home: &HomePlace| {
        let Some(old) = album.continues() else { return false };

        match node.engine.album(&old).filter(|_| node.followed(old) == album.id()) {
            Some(archive) if archive.lists(&home.user) => true,
            Some(archive) if archive.admission(&home.user).is_none() => false,
            // A removed member may have only looked, and without the archive anybody may. So it takes the home's own word.
            _ => !newcomers.contains(&(home.user, home.device)),
        }
    };

    for (_, home) in homes {
        home.contact.is_cut_off |= match followers.get(&home.user) {
            Some(chosen) => *chosen != album.id(),
            // A newcomer has nothing to choose.
            None => album.owner() != Some(home.user) && may_use_old_album(home),
        };
    }
}

/// Of these files of an album, those that no later album has taken over, not even to remove or purge them. If the album is in
/// use, that is all of them.
pub fn not_taken_over(node: &Snapshot, album: AlbumId, mut files: BTreeSet<BlobHash>) -> BTreeSet<BlobHash> {
    let followed = node.followed(album);
    if followed == album {
        return files;
    }

    let mut later_albums = node.archives_of(followed);
    later_albums.retain(|id| node.engine.forerunners(*id).any(|earlier| earlier == album));
    later_albums.push(followed);

    for later in later_albums.iter().filter_map(|id| node.engine.album(id)) {
        later.keep_named(&mut files, &[]);
    }
    files
}
