//! Remembers what large commands did, so that `log` does not count their facts each time. "Rated 150,000 images" is one line, but
//! finding that out means reading 150,000 ratings.
//!
//! A *summary* has the effects of a command as a brief log shows them. It is stored when this computer writes such a command, and
//! when `log` meets one that has none. Summaries may be lost at any time, and go with their album:
//!
//! ```text
//! key:   album id (32 bytes) | id of the command (32 bytes)
//! value: the summary as JSON
//! ```

use crdt::FactId;
use crdt::history::{Command, Deed};
use crdt::id::{ActorId, HeaderHash};
use crdt::note::Field;
use crdt::story::HistoryNames;
use node::space::{IfUnreadable, Space};

use crate::changes::effects::Effect;
use crate::changes::history_reader::HistoryReader;
use crate::prelude::*;

/// What each large command did.
pub const SUMMARIES: Space<(AlbumId, CommandId), Summary> =
    Space::json("summaries", IfUnreadable::Remade).per_album();

/// A command with fewer ops (signed edits of up to 256 facts) is read in less than a millisecond.
const OPS_MIN: usize = 8;

#[derive(Serialize, Deserialize)]
pub struct Summary {
    /// How many ops the command had. Those of another member's command arrive one by one.
    op_count: usize,
    /// A stored summary without this is made again.
    #[serde(default)]
    counts_photos: bool,
    effects: Vec<Effect>,
    /// The ids of the images that `effects` name, in their order. They may have been renamed since.
    images: Vec<(ActorId, u64, HeaderHash)>,
}

impl Summary {
    /// `None` if the command is small, or its effects may read differently later. `effects` are the `deeds` with names.
    pub(super) fn of(command: &Command, deeds: &[Deed], effects: &[Effect]) -> Option<Summary> {
        if command.op_count() < OPS_MIN {
            return None;
        }

        let mut ids = Vec::new();
        for deed in deeds {
            match deed {
                Deed::Added { images, .. } | Deed::Restored { images, .. } | Deed::Removed { images, .. } => {
                    ids.extend(images.iter().map(|image| (image.id.actor, image.id.seq, image.id.header)));
                }
                Deed::Rated { .. }
                | Deed::RatedMany { .. }
                | Deed::Purged { .. }
                | Deed::CalledBack { .. } => {}
                // What a person is called depends on other commands.
                Deed::Noted { field, .. } if *field != Field::Person && !field.is_of_person() => {}
                _ => return None,
            }
        }
        Some(Summary {
            op_count: command.op_count(),
            counts_photos: true,
            effects: effects.to_vec(),
            images: ids,
        })
    }
}

/// The effects of a command, if it has a summary that still holds.
pub(super) fn read_effects(
    node: &Snapshot,
    album: &Album,
    image_names: &HistoryNames<'_>,
    command: &Command,
) -> Option<Vec<Effect>> {
    if command.op_count() < OPS_MIN {
        return None;
    }
    let mut summary = SUMMARIES.get(node.db(), &(album.id(), command.id))?;
    if summary.op_count != command.op_count()
        || !summary.counts_photos
        || has_purged_notes(album, &summary.effects)
    {
        return None;
    }

    let mut ids = summary.images.into_iter();
    for effect in &mut summary.effects {
        let (Effect::Added(names) | Effect::Restored(names) | Effect::Removed(names)) = effect else {
            continue;
        };
        for image in &mut names.images {
            let (actor, seq, header) = ids.next()?;
            image.name = image_names.name(&FactId { actor, seq, header })?;
        }
    }
    Some(summary.effects)
}

/// What the notes about a purged photo say changes with the purge, and again if that is cancelled. So no summary stands for them.
pub(super) fn has_purged_notes(album: &Album, effects: &[Effect]) -> bool {
    effects.iter().any(|effect| match effect {
        Effect::Noted(notes) | Effect::Unnoted(notes) => {
            let mut files = notes.notes.iter().filter_map(|note| note.hash);
            files.any(|file| album.is_file_purged(&file))
        }
        _ => false,
    })
}

/// Stores summaries, each with the id of its command. This does not wait for the disk.
pub async fn store(node: &Handle, album: AlbumId, summaries: Vec<(CommandId, Summary)>) -> Result<()> {
    if summaries.is_empty() {
        return Ok(());
    }

    node.with(move |node| {
        if node::albums::has_quit(node, &album) {
            return;
        }
        for (command, summary) in summaries {
            if let Some(write) = SUMMARIES.put_if_it_fits(&(album, command), &summary) {
                node.queue(write);
            }
        }
    })
    .await
}

/// Stores the summary of a command that was just written, if it needs one.
pub(crate) async fn summarise(node: &Handle, id: AlbumId, command_id: CommandId) -> Result<()> {
    let read_summaries = move |node: &Snapshot| {
        let album = node.engine.album(&id)?;
        let command = album.history().find(|command| command.id == command_id)?;
        let mut reader = HistoryReader::new(node, album);
        reader.is_brief = true;
        reader.entry(&command);
        Some(reader.take_new_summaries())
    };
    let summaries = node.read_snapshot(read_summaries).await?;
    store(node, id, summaries.unwrap_or_default()).await
}
