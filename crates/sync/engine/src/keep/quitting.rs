//! Decides what becomes of each file when this device quits an album (docs/internals/protocol.md §23).
//!
//! Originals go by marks and proofs, as in `freeing`. One that nobody proves is *set aside*: the shell puts it among ordinary files.
//! The proofs come before the quit line, as members do not answer somebody who has left.

use std::collections::{BTreeMap, BTreeSet};
use std::marker::PhantomData;

use crdt::Album;
use crdt::fact::{Fact, Image};
use crdt::id::{AlbumId, BlobHash};

use super::{Freeing, Permit};
use crate::Engine;
use crate::purge::Purger;
use crate::transfer::passes::Job;

/// The file of an image that was not purged.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Original {
    /// The file.
    pub blob: BlobHash,
    /// The name of its image, or of one of several.
    pub name: String,
    /// Whether it is only in the trash.
    pub is_removed: bool,
}

/// What the other albums on this device have of a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OtherUse {
    /// Nothing, so it leaves the store.
    None,
    /// An entry that may be deleted without a word: in a trash, on hold, or purged with the delay still running.
    Hidden,
    /// A live entry.
    Shown,
}

/// An original of which too few members have proved a copy.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Unproven {
    /// Which.
    pub original: Original,
    /// Unless another album shows it, it is to be set aside.
    pub other_use: OtherUse,
}

/// The files of an album that is being quit.
pub struct Quitting {
    album: AlbumId,
    originals: BTreeMap<BlobHash, Original>,
    /// All files, here or not, with their stated sizes. Those that are no originals are previews or purged.
    sizes: BTreeMap<BlobHash, u64>,
    /// Those that no other album names.
    unshared: BTreeSet<BlobHash>,
    /// The other albums, with their numbers of ops when `unshared` was worked out.
    others: Option<Vec<(AlbumId, usize)>>,
    /// For an archive: the files that were purged in a later one. That one is quit afterwards, and decides about them.
    purged_later: BTreeSet<BlobHash>,
}

impl Quitting {
    /// Lists the files of an album, and changes nothing.
    pub fn plan(engine: &Engine, purger: &Purger, album: &Album) -> Self {
        let (originals, sizes, unshared) = Default::default();
        let purged_later = engine.purged_in_later_archives(album.id());
        let mut plan = Quitting { album: album.id(), originals, sizes, unshared, others: None, purged_later };
        album.images().for_each(|view| plan.add(&view.image, false));
        album.gone().iter().for_each(|view| plan.add(&view.image, true));
        // Entries that are on hold or purged are only in the ops, which take long to read.
        let unknown: BTreeSet<BlobHash> =
            engine.transfer.blobs_on_disk().filter(|blob| !plan.sizes.contains_key(blob)).collect();
        let mut foreign = unknown.clone();
        album.keep_named(&mut foreign, &[]);
        if foreign != unknown || album.knows_purges() {
            for op in album.ops_after(0) {
                for text in op.facts.iter() {
                    if let Fact::Image(image) = &text.fact {
                        plan.add(image, false);
                        plan.sizes.extend(album.late_previews_of(&image.hash).map(|it| (it.hash, it.size)));
                    }
                }
            }
            let mut purged = plan.originals.keys().copied().collect();
            album.keep_named(&mut purged, &album.purges());
            for photo in purger.user(engine).iter().flat_map(|user| album.purged_unasked(user)) {
                if !purger.has_set_aside(&photo) {
                    purged.remove(&photo.image.hash);
                }
            }
            plan.originals.retain(|blob, _| !purged.contains(blob));
        }
        plan.read_other_albums(engine, purger);
        plan
    }

    /// Treats a purged photo like one in the trash, so that it is not deleted without a proof.
    pub fn spare_purged(&mut self, image: &Image) {
        self.add(image, true);
    }

    fn add(&mut self, image: &Image, is_removed: bool) {
        let original = || Original { blob: image.hash, name: image.name.clone(), is_removed };
        self.originals.entry(image.hash).or_insert_with(original);
        self.sizes.insert(image.hash, image.size);
        self.sizes.extend(image.preview.map(|preview| (preview.hash, preview.size)));
    }

    fn read_other_albums(&mut self, engine: &Engine, purger: &Purger) {
        let is_emptied = |id| engine.transfer.selection.quitting.get(&id) == Some(&true);
        let mut albums: Vec<&Album> =
            engine.all_albums().filter(|it| it.id() != self.album && !is_emptied(it.id())).collect();
        // The album's own archives are quit after it.
        albums.retain(|it| engine.shelf(&it.id()).is_none_or(|shelf| shelf.in_use() != self.album));
        let others = Some(albums.iter().map(|album| (album.id(), album.op_count())).collect());
        if others != self.others {
            (self.others, self.unshared) = (others, self.sizes.keys().copied().collect());
            albums.iter().for_each(|album| album.keep_named(&mut self.unshared, &purger.due_in(album)));
        }
    }

    /// All files, here or not, with their stated sizes.
    pub fn files(&self) -> impl Iterator<Item = (BlobHash, u64)> {
        self.sizes.iter().map(|(blob, size)| (*blob, *size))
    }

    /// The originals among them.
    pub fn originals(&self) -> impl Iterator<Item = &Original> {
        self.originals.values()
    }

    /// What the other albums have of one of the files.
    pub fn other_use(&self, engine: &Engine, blob: &BlobHash) -> OtherUse {
        let mut staying = engine.albums().filter(|it| it.id() != self.album && !engine.is_quitting(&it.id()));
        match self.unshared.contains(blob) {
            true => OtherUse::None,
            false if staying.any(|album| album.names_blob(blob)) => OtherUse::Shown,
            false => OtherUse::Hidden,
        }
    }

    /// Marks the originals among these files, so that proofs of `copies` devices can be asked for.
    pub fn begin_freeing(&self, engine: &mut Engine, blobs: &[BlobHash], copies: usize) -> Freeing {
        let mut marked = blobs.to_vec();
        marked.retain(|it| {
            self.originals.contains_key(it) && engine.is_here(it) && engine.being_freed.insert(*it)
        });
        Freeing::for_quit(self.album, marked, copies)
    }

    /// Which of these files may be deleted now, and which are unproven. `None` if the user has come back, or while an album is
    /// being read again, which may name any file.
    pub fn decide<'a>(
        &mut self,
        engine: &'a Engine,
        purger: &Purger,
        blobs: &[BlobHash],
        freeing: &Freeing,
    ) -> Option<(Permit<'a>, Vec<Unproven>)> {
        if !engine.is_quitting(&self.album) || !engine.failed_albums.is_empty() {
            return None;
        }
        self.read_other_albums(engine, purger);
        let (mut going, mut unproven) = (Vec::new(), Vec::new());
        for blob in blobs {
            // A purge may have been called back meanwhile.
            for view in engine.album(&self.album).into_iter().flat_map(|album| album.images_of_blob(blob)) {
                self.add(&view.image, false);
            }
            let other_use = self.other_use(engine, blob);
            match self.originals.get(blob) {
                _ if other_use == OtherUse::Hidden && self.purged_later.contains(blob) => {}
                Some(original) if engine.is_here(blob) && !freeing.has_proofs(&self.album, blob) => {
                    unproven.push(Unproven { original: original.clone(), other_use });
                }
                _ if other_use == OtherUse::None => going.push(*blob),
                _ => {}
            }
        }
        Some((Permit { blobs: going, is_chosen: false, takes_copies: true, engine: PhantomData }, unproven))
    }
}

impl Engine {
    /// From now on this device fetches nothing of an album, and proves nothing in it. The shell says so again at each start.
    pub fn begin_quitting(&mut self, now: u64, album: AlbumId) {
        self.transfer.selection.quitting.insert(album, false);
        if self.albums.contains_key(&album) {
            self.begin_pass(now, Job::Drop(album));
        }
    }

    /// Notes that each file of the album has been dealt with, so that it holds none back from another quit.
    pub fn note_emptied(&mut self, album: AlbumId) {
        self.transfer.selection.quitting.entry(album).and_modify(|is_emptied| *is_emptied = true);
    }

    /// The user has entered the album again.
    pub fn end_quitting(&mut self, now: u64, album: AlbumId) {
        self.transfer.selection.quitting.remove(&album);
        self.begin_pass(now, Job::Select);
        self.fetch_due(now);
    }

    /// An album that stays on this device, and has a live entry of a file.
    pub fn album_showing(&self, blob: &BlobHash) -> Option<&Album> {
        self.albums().find(|album| !album.images_of_blob(blob).is_empty() && !self.is_quitting(&album.id()))
    }

    fn purged_in_later_archives(&self, archive: AlbumId) -> BTreeSet<BlobHash> {
        let mut files = BTreeSet::new();
        let Some(shelf) = self.shelf(&archive) else { return files };
        let is_later = |id: AlbumId| {
            self.shelf(&id) == Some(shelf)
                && !self.is_quitting(&id)
                && self.forerunners(id).any(|earlier| earlier == archive)
        };

        for later in self.all_albums().filter(|album| is_later(album.id())) {
            let purges = later.purges();
            let mut purged = later.blobs_purged_by(&purges);
            later.keep_named(&mut purged, &purges);
            files.extend(purged);
        }
        files
    }

    pub(super) fn is_quitting(&self, album: &AlbumId) -> bool {
        self.transfer.selection.quitting.contains_key(album)
    }
}
