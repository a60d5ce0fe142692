//! Albums that this device has, but that its user does not use: successors that are only offered, and the archives that are left
//! after following one (`crdt::succession`). Their ops travel like any others. [`Engine::albums`] leaves them out.
//!
//! | | offered | archive |
//! |---|---|---|
//! | fetches files | no | as the album that is followed would, unless that has purged them |
//! | sends files | yes | yes |
//! | proves copies, or needs proofs before a file is freed | no | no |
//! | keeps a file from a purge or a quit | not from one in the album that is used | the same |
//!
//! So a file that only an archive names is never freed. An archive proves nothing, because the members who stay in it would not
//! hear of a purge in the successor.

use std::collections::BTreeSet;

use crdt::Album;
use crdt::id::{AlbumId, BlobHash};
use serde::{Deserialize, Serialize};

use crate::transfer::passes::Job;
use crate::{Action, Engine};

/// Why an album is hidden.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Shelf {
    /// The user has not followed it so far.
    Offered {
        /// The album that it would replace.
        from: AlbumId,
    },
    /// The user has left it for another album.
    Archive {
        /// That album, which is on no shelf.
        followed: AlbumId,
    },
}

impl Shelf {
    /// The album that the user uses instead.
    pub fn in_use(self) -> AlbumId {
        match self {
            Shelf::Offered { from } => from,
            Shelf::Archive { followed } => followed,
        }
    }
}

impl Engine {
    /// Hides an album, or with `None` shows it. It need not be here. The shell says so again at each start, before the albums.
    pub fn shelve(&mut self, now: u64, album: AlbumId, shelf: Option<Shelf>) {
        let shelves = &mut self.transfer.selection.shelves;
        let before = match shelf {
            Some(shelf) => shelves.insert(album, shelf),
            None => shelves.remove(&album),
        };

        if before != shelf {
            for handed_over in self.albums_handed_over(|_| true) {
                self.judge_members(now, handed_over);
                self.outbox.push(Action::access());
            }
        }

        if before != shelf && self.albums.contains_key(&album) {
            self.renew_paused_members(now);
            self.outbox.push(Action::access());

            self.begin_pass(now, Job::Select);
            self.fetch_due(now);
        }
    }

    /// Why an album is hidden, if it is.
    pub fn shelf(&self, album: &AlbumId) -> Option<Shelf> {
        self.transfer.selection.shelves.get(album).copied()
    }

    /// All hidden albums, here or not.
    pub fn shelves(&self) -> impl Iterator<Item = (AlbumId, Shelf)> {
        self.transfer.selection.shelves.iter().map(|(album, shelf)| (*album, *shelf))
    }

    /// As [`Engine::albums`], with the hidden ones.
    pub fn all_albums(&self) -> impl Iterator<Item = &Album> {
        self.albums.values().map(|replica| &*replica.album)
    }

    /// As [`Engine::albums`], with the archives.
    pub fn albums_and_archives(&self) -> impl Iterator<Item = &Album> {
        self.all_albums().filter(|album| !matches!(self.shelf(&album.id()), Some(Shelf::Offered { .. })))
    }

    /// The album that this one continues, the one before that, and so on, as far as they are known here.
    pub fn forerunners(&self, album: AlbumId) -> impl Iterator<Item = AlbumId> {
        std::iter::successors(Some(album), |id| self.album(id)?.continues()).skip(1)
    }

    /// The albums whose purges a hidden one gives way to: the one in use, and the archives that came between the two.
    pub(crate) fn albums_after(&self, hidden: AlbumId) -> Vec<AlbumId> {
        let Some(followed) = self.shelf(&hidden).map(Shelf::in_use) else { return Vec::new() };

        let earlier = |album: &AlbumId| {
            let earlier = self.album(album)?.continues()?;
            (earlier != hidden && self.shelf(&earlier) == Some(Shelf::Archive { followed }))
                .then_some(earlier)
        };
        std::iter::successors(Some(followed), earlier).collect()
    }

    /// Says which files are purged here. The archives still name some of them, and must not fetch them again.
    pub(crate) fn keep_from_archives(&mut self, now: u64, purged: &BTreeSet<BlobHash>) {
        let selection = &mut self.transfer.selection;
        if !selection.shelves.is_empty() && *selection.purged != *purged {
            selection.purged = purged.clone().into();
            self.begin_pass(now, Job::Select);
        }
    }
}
