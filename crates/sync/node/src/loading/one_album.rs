//! Decides whether one album is enough for a request, loads that album, and keeps peers from drawing conclusions about the others.

use std::sync::Arc;

use crate::ids::AlbumLabel;
use crdt::Album;
use crdt::fact::Fact;
use crdt::id::{AlbumId, BlobHash};
use crdt::op::Op;
use engine::{Event, Shelf};
use messages::Failure;

use super::Stubs;
use crate::common::Stage;
use crate::custody::Custody;
use crate::images::view::{NamedAlbum, pick_album};
use crate::invitations::own_codes;
use crate::invitations::own_codes::OwnCode;
use crate::run::{Node, Snapshot, StoredAlbum};

/// Albums with fewer ops and facts than this in all are loaded in a few milliseconds, so they are not left out.
const LEFT_OUT_HISTORY_MIN: usize = 4096;
/// With this variable, albums of any size are left out.
const ANY_SIZE_VARIABLE: &str = "CALOTYPE_TEST_LEAVE_OUT_SMALL_ALBUMS";

pub(super) fn left_out_history_min() -> usize {
    if platform::surroundings::variable(ANY_SIZE_VARIABLE).is_some() { 0 } else { LEFT_OUT_HISTORY_MIN }
}

/// What a request does with its album.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AlbumUse {
    ReadsFacts,
    ReadsFiles,
    /// It writes ops, or waits until they are sent.
    Edits,
}

/// Says of a request that it needs no album but this one.
#[derive(Debug, Clone)]
pub struct OneAlbum {
    /// What the user has typed for the album; `None` is the current one.
    pub label: Option<AlbumLabel>,
    pub usage: AlbumUse,
}

impl OneAlbum {
    /// The album that the label means among the loaded ones and these. Labels with an owner or a former name give `None`.
    fn album_among(&self, node: &Snapshot, stubs: &Stubs) -> Option<AlbumId> {
        let Some(label) = &self.label else { return node.current_album };
        if label.contains('@') || !unicode_normalization::is_nfc(label) {
            return None;
        }

        let loaded = node.engine.albums().map(|album| (album.id(), album.name()));
        let all = loaded.chain(stubs.iter().map(|(id, stub)| (id, stub.name.as_str())));
        let named = all.map(|(id, name)| NamedAlbum { id, name: name.to_owned(), owner: String::new() });
        pick_album(label, named.collect()).ok()
    }

    /// Whether the request gets the same answer from this node as from one with all albums.
    pub(super) fn is_met_by(&self, node: &Snapshot) -> bool {
        let Ok(album) = node.album(self.label.as_deref()) else { return false };
        if self.album_among(node, &node.left_out) != Some(album.id()) || !node.is_listed_in(album) {
            return false;
        }

        if is_tied_to_others(node, album) {
            return false;
        }

        // Vaults run only on the whole home, and an edit has to reach them.
        let couriers = node.handle.features.couriers();
        if self.usage == AlbumUse::Edits && couriers.iter().any(|courier| courier.may_carry(album)) {
            return false;
        }

        // The files may go to other people, who must not get what another album hides.
        let entries = album.entries().map(|(image, _)| image);
        if self.usage == AlbumUse::ReadsFiles && node.is_any_covered_in_left_out(entries) {
            return false;
        }
        self.are_files_accounted_for(node, album)
    }

    /// Whether the album itself says where each of its files is. Otherwise another album or a vault may know more.
    fn are_files_accounted_for(&self, node: &Snapshot, album: &Album) -> bool {
        let custody = Custody::of(node, album);

        album.entry_refs().all(|entry| {
            let crdt::Outline { file, media, .. } = entry.outline();
            let has_revoked_holder =
                custody.holders(&file).any(|home| node.is_device_revoked(&home.user, &home.device));
            let has_place = match self.usage {
                AlbumUse::ReadsFiles => node.engine.is_here(&file),
                // An entry without a media type was added without a file.
                AlbumUse::ReadsFacts | AlbumUse::Edits => {
                    media.is_none() || custody.verdict_of_homes(&file).exists()
                }
            };
            has_place && !has_revoked_holder
        })
    }
}

/// Whether what an album shows, or whether it is still in use, depends on another album.
fn is_tied_to_others(node: &Snapshot, album: &Album) -> bool {
    let id = album.id();
    let has_shelf = node.engine.shelves().any(|(shelved, shelf)| {
        shelved == id || shelf == Shelf::Archive { followed: id } || shelf == Shelf::Offered { from: id }
    });
    let others = node.left_out.iter().map(|(other, _)| other);

    has_shelf || album.knows_succession() || crate::carried::has_open_claims(node, album, others)
}

impl Node {
    /// At a start: loads the album of a request, and leaves the others out. Returns `false` if they have to be loaded too.
    pub(crate) fn try_one_album(&mut self, need: &OneAlbum) -> Result<bool, Failure> {
        let Some((id, others)) = self.choose_album(need) else { return Ok(false) };
        let stored = StoredAlbum::read(&self.home, self.db(), id)?;

        let outlines = stored.album().entry_refs().map(|entry| entry.outline());
        let files = outlines.flat_map(|image| [Some(image.file), image.preview.map(|preview| preview.hash)]);
        let late_previews = stored.album().late_previews().map(|preview| preview.hash);
        self.look_for_files(files.flatten().chain(late_previews).collect())?;

        self.left_out = others;
        self.adopt_album(stored);
        if !need.is_met_by(self) {
            self.left_out = Stubs::default();
            return Ok(false);
        }

        let left_out = self.left_out.iter().map(|(other, _)| other).collect();
        self.engine.note_albums_left_out(left_out);

        tracing::debug!(album = id.hex(), "only one album is loaded");
        self.handle.loading.stage.send_replace(Stage::Partial);
        Ok(true)
    }

    /// The album to load and the stubs of the others, if it is possible and worthwhile to leave these out.
    fn choose_album(&self, need: &OneAlbum) -> Option<(AlbumId, Stubs)> {
        let mut stubs = Stubs::read(self)?;
        let has_unfinished_work = self.entered_albums.iter().any(|id| !stubs.contains(id))
            || crate::albums::is_any_quit_unfinished(self.db())
            || self.engine.has_suspended_receipts()
            || crate::account::returning::is_searching(self)
            || own_codes::all(self).iter().any(OwnCode::is_open);
        if has_unfinished_work {
            return None;
        }

        let id = need.album_among(self, &stubs)?;
        let own_size = stubs.remove(&id)?.history_size;
        let others_size: usize = stubs.iter().map(|(_, stub)| stub.history_size).sum();

        // An album that is most of the home gains nothing, since its files would be looked for one by one.
        let size_min = left_out_history_min();
        let is_worthwhile = size_min == 0 || others_size >= size_min.max(own_size);
        (is_worthwhile && !stubs.is_empty()).then_some((id, stubs))
    }

    /// Tells the engine which of these files are here, and who else has them. Listing all files would cost more than loading all albums.
    fn look_for_files(&mut self, files: Vec<BlobHash>) -> Result<(), Failure> {
        self.read_receipts_of(&files)?;

        let is_found = |file: &BlobHash| !self.engine.is_here(file) && self.handle.blobs.has(&file.0);
        let blobs = files.into_iter().filter(is_found).collect();

        let now = self.now();
        self.engine.handle(now, Event::BlobsHere { blobs });
        Ok(())
    }

    /// Called with new ops. They may name files that are here for an album that is left out.
    pub(crate) fn look_for_files_of(&mut self, ops: &[Arc<Op>]) {
        if self.whole_home().is_some() {
            return;
        }

        let mut files = Vec::new();
        for text in ops.iter().flat_map(|op| op.facts.iter()) {
            if let Fact::Image(image) = &text.fact {
                files.push(image.hash);
                files.extend(image.preview.map(|preview| preview.hash));
            }
        }
        if let Err(failure) = self.look_for_files(files) {
            self.end_with(failure);
        }
    }

    /// Whether to answer a peer's request. One that gets no answer is sent again later. After a refusal the peer would believe that
    /// this device lacks the album, and would stop counting its copies.
    pub(crate) fn can_answer(&self, request: &[u8]) -> bool {
        self.whole_home().is_some()
            || engine::wire::decode_call(request).is_ok_and(|call| !self.left_out.contains(&call.album()))
    }
}
