//! The one list of all that a computer keeps. `status`, export, backup and the commands about vaults go by it, so that "all albums"
//! means the same for each of them.

use std::collections::BTreeSet;
use std::io;
use std::path::Path;

use crdt::Album;
use crdt::id::AlbumId;

use super::own::{self, Note};
use crate::common::has_quit;
use crate::household::{Household, PersonsHome};
use crate::run::Snapshot;

/// What a home keeps: its albums, the user's albums that it still lacks, and the other people of its household.
#[derive(Clone, Copy)]
pub struct Inventory<'a>(&'a Snapshot);

/// An album of the user's that this computer lacks, or a reason why it may lack one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Gap {
    /// It was entered, and its history has not arrived.
    Awaited { album: AlbumId, name: Option<String> },
    /// It could not be entered automatically. For example, only the central server has named it.
    NotEntered { album: AlbumId, name: Option<String> },
    /// Its history cannot be read in the vault for all albums.
    Unread { album: AlbumId },
    /// A vault for all albums that only this user writes to has albums which the key of this computer does not open.
    Closed { vault: String, place: String, albums: usize },
    /// The home was restored or moved, and this vault for all albums has not been searched since.
    NotSearched { vault: String },
}

impl<'a> Inventory<'a> {
    pub fn of(node: &'a Snapshot) -> Self {
        Inventory(node)
    }

    /// The albums that are here. One that its owner has deleted is among them, since its photos stay until it is quit.
    pub fn albums(self) -> impl Iterator<Item = &'a Album> + use<'a> {
        self.0.engine.albums().filter(move |album| self.has(album))
    }

    /// Whether an album of the engine is one of [`Inventory::albums`].
    pub fn has(self, album: &Album) -> bool {
        album.has_genesis() && !has_quit(self.0, &album.id())
    }

    /// The ids of those albums, and of the ones that were entered and have not arrived.
    pub fn album_ids(self) -> Vec<AlbumId> {
        self.0.engine.albums().map(Album::id).filter(|id| !has_quit(self.0, id)).collect()
    }

    /// All that keeps this computer from saying that it has all of the user's albums.
    pub fn gaps(self) -> Vec<Gap> {
        let node = self.0;
        let listed = &node.central.listed_albums;

        // The central server's word is enough for a warning, but not for a download.
        let owned = listed.iter().filter(|listed| Some(listed.owner_id) == node.user());
        let mut candidates: BTreeSet<AlbumId> = owned.map(|listed| listed.album).collect();
        candidates.extend(&node.entered_albums);
        candidates.extend(node.album_states.notes.keys());

        let mut gaps = Vec::new();
        for album in candidates.into_iter().filter(|album| own::is_lacking(node, album)) {
            let note = node.album_states.notes.get(&album);
            let name = match note {
                Some(Note::Kept { name, .. }) => Some(name.clone()),
                _ => listed.iter().find(|listed| listed.album == album).map(|listed| listed.name.clone()),
            };

            if node.entered_albums.contains(&album) {
                gaps.push(Gap::Awaited { album, name });
            } else if note == Some(&Note::Unread) {
                gaps.push(Gap::Unread { album });
            } else {
                gaps.push(Gap::NotEntered { album, name });
            }
        }

        for courier in node.handle.features.couriers() {
            gaps.extend(courier.gaps(node.incarnation));
        }
        gaps
    }

    /// The other people whom a home speaks for. Only the first home of a household has any. Those whose homes have vanished are
    /// among them, so that each command fails for them and names them. It takes a path, since `fsck` has no node. Blocks.
    pub fn people(home: &Path) -> io::Result<Vec<PersonsHome>> {
        if Household::person_of(home).is_some() {
            return Ok(Vec::new());
        }

        let household = Household::of(home);
        let mut people = household.people()?;
        people.extend(household.missing_people());
        Ok(people)
    }
}
