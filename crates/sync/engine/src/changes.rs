//! Follows up on new *ops* (signed edits) in an album, this device's own or those of peers. The album reports which
//! *facts* (images, ratings …) came and went. From that the engine learns which image files (*blobs*) to fetch, whom to
//! talk to, and what to tell people.

use std::sync::Arc;

use crdt::id::{AlbumId, BlobHash};
use crdt::op::Op;
use crdt::{Album, Change};

use crate::transfer::{self, Transfer};
use crate::{Action, Engine};

/// Who made an edit.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum EditedBy {
    Me,
    Peer,
}

impl Engine {
    /// Acts on what `last_ops` have changed in an album. The actions are *fenced*: the shell gets them when the ops are
    /// on disk.
    pub(crate) fn follow_changes(
        &mut self,
        now: u64,
        id: AlbumId,
        last_ops: &[Arc<Op>],
        edited_by: EditedBy,
    ) {
        let Some(replica) = self.albums.get_mut(&id) else { return };
        let changes = replica.album.drain_changes();
        for change in &changes {
            update_wanted_blobs(&mut self.transfer, now, &replica.album, change, edited_by);
        }
        self.note_departures(id, last_ops);
        let may_change_members = last_ops.iter().any(|op| op.facts.iter().any(|fact| fact.fact.is_member()));
        // Such a record can revoke a device, or show which removals an heir has known.
        let has_succession_record = self.album(&id).is_some_and(|album| {
            let is_record = |it: &Change| matches!(it, Change::Live { id } if album.is_about_succession(id));
            album.knows_succession() && changes.iter().any(is_record)
        });
        let may_end_hand_over =
            self.album(&id).is_some_and(Album::knows_succession) && self.successors_of(id).next().is_some();
        if may_change_members || has_succession_record || may_end_hand_over {
            self.mark_late_ops(id, last_ops);
            self.judge_members(now, id);
            self.outbox.push_fenced(Action::access());
        }
        if !changes.is_empty() {
            let mine = edited_by == EditedBy::Me;
            self.outbox.push_fenced(Action::Changed { album: id, changes, mine });
        }
    }

    /// A blob was lost from this disk. It is fetched again for each album that has it, if it is kept.
    pub(crate) fn on_blob_gone(&mut self, blob: BlobHash) {
        self.transfer.note_gone(blob);
        self.want_again(blob);
        for (id, _) in self.albums.iter().filter(|(_, replica)| replica.album.names_blob(&blob)) {
            self.transfer.tell_of(*id, blob);
        }
    }
}

/// Wants the blobs of an image that came. Gives up those of one that went, unless another image of the album has them
/// too.
fn update_wanted_blobs(
    transfer: &mut Transfer,
    now: u64,
    album: &Album,
    change: &Change,
    edited_by: EditedBy,
) {
    let (Change::Live { id } | Change::Dead { id }) = change else { return };
    let Some(fact) = album.read_fact(id) else { return };
    let late = transfer::late_blobs_of_fact(album, &fact).into_iter();
    let (mut came, mut went): (Vec<_>, Vec<_>) = late.partition(|named| album.is_late_preview(&named.blob));
    match change {
        Change::Live { .. } => came.extend(transfer::blobs_of_fact(&fact)),
        _ => went.extend(transfer::blobs_of_fact(&fact)),
    }
    for named in came {
        // A peer may have asked for it before this edit was here, and was told no.
        if edited_by == EditedBy::Peer && transfer.is_here(&named.blob) {
            transfer.tell_of(album.id(), named.blob);
        }
        transfer.want_blobs(album.id(), [named]);
        transfer.ask_for_receipts(album.id(), named.blob);
    }
    for named in went.into_iter().filter(|named| !album.names_blob(&named.blob)) {
        transfer.drop_unnamed(now, album.id(), &named.blob);
        // A peer that had the removal first has not asked about it, and may still count a copy here.
        if !named.is_preview && !transfer.is_here(&named.blob) {
            transfer.tell_of(album.id(), named.blob);
        }
    }
}
