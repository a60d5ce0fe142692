//! Warns a user who has followed an heir, and then hears that the heir was removed, or that the owner has named another.
//!
//! Either may be older than the succession, or a former owner's answer to it. No computer can tell which, so nobody is moved
//! back: the user is warned until they go back or say that they stay.

use crdt::succession::Offer;

use super::succession_notes::{leaves_me_out, note, open_offers};
use super::succession_texts::{SuccessionKind, SuccessionNote};
use commands_core::common::heirs::{self, STAYING};
use commands_core::prelude::*;

/// An heir to warn of, who has continued `old`.
struct Doubt<'a> {
    heir: UserId,
    old: &'a Album,
    reason: Reason,
}

enum Reason {
    Removed,
    /// The owner has named the author of this offer. The user has never been in that album, so they cannot know whom it has removed.
    AnotherWasNamed(Offer),
}

fn reason_against(node: &Snapshot, old: &Album, heir: UserId) -> Option<Reason> {
    if heirs::was_removed(node, old, &heir) {
        return Some(Reason::Removed);
    }

    let named = old.heir().filter(|named| *named != heir)?;
    let (_, offer) =
        open_offers(node).into_iter().find(|(album, offer)| album.id() == old.id() && offer.by == named)?;
    let has_been_there = node.followed(offer.next) != offer.next;

    (!has_been_there && !leaves_me_out(node, &offer)).then_some(Reason::AnotherWasNamed(offer))
}

fn find<'a>(node: &'a Snapshot, album: &'a Album) -> Option<Doubt<'a>> {
    let mut heirs = heirs::unconfirmed(node, album).into_iter();
    heirs.find_map(|(heir, old)| Some(Doubt { heir, old, reason: reason_against(node, old, heir)? }))
}

/// The warning about an album that is in use.
pub fn warning(node: &Snapshot, album: &Album) -> Option<SuccessionNote> {
    let Doubt { heir, old, reason } = find(node, album)?;
    let heir = node.name_of(&heir);
    let (old_label, label) = (node.name_with_owner(old), node.name_with_owner(album));
    let staying = format!("\0/enterAlbum {} --yes stays", quote_if_needed(&label));

    let (way_out, warning) = match reason {
        Reason::Removed => {
            let text =
                format!("{heir} is no longer a member of {old_label}, but gets what you add to {label}");
            let fix = format!("\0/enterAlbum {} goes back, and {staying}", quote_if_needed(&old_label));
            (old.id(), note(SuccessionKind::HeirRemoved, album, heir, text, fix))
        }
        Reason::AnotherWasNamed(offer) => {
            let named = node.name_of(&offer.by);
            let text = format!(
                "{old_label} was handed over to {named}, not to {heir}, who gets what you add to {label}"
            );
            let fix = format!(
                "\0/enterAlbum {} follows {named}, and {staying}",
                human::short_id(&offer.next.hex())
            );
            (offer.next, note(SuccessionKind::OtherHeirNamed, album, named, text, fix))
        }
    };
    Some(SuccessionNote { next_id: Some(way_out.into()), ..warning })
}

/// The warning as a sentence, for the reply of a command in the album that `label` means.
pub async fn warning_for(node: &Handle, label: Option<AlbumLabel>) -> Result<Option<String>> {
    let read = move |node: &mut Node| {
        let album = node.album(label.as_deref()).ok()?;
        warning(node, album).map(|note| note.sentence())
    };
    node.with(read).await
}

/// The albums that have a warning, as they were before a command ran. A command may write to others than the one that it names.
pub struct WarningsBefore(Vec<AlbumBefore>);

struct AlbumBefore {
    id: AlbumId,
    op_count: usize,
    warning: String,
}

impl WarningsBefore {
    pub async fn read(node: &Handle) -> Result<Self> {
        let read = |node: &mut Node| {
            let mut albums = Vec::new();
            for album in node.engine.albums() {
                if let Some(note) = warning(node, album) {
                    let op_count = album.op_count();
                    albums.push(AlbumBefore { id: album.id(), op_count, warning: note.sentence() });
                }
            }
            WarningsBefore(albums)
        };
        node.with(read).await
    }

    /// The warning of an album to which the command has written. The command has succeeded, so this does not fail.
    pub async fn of_written_album(self, node: &Handle) -> Option<String> {
        if self.0.is_empty() {
            return None;
        }

        let find = move |node: &Snapshot| {
            let was_written_to = |before: &AlbumBefore| {
                let Some(album) = node.engine.album(&before.id) else { return false };
                album.op_views().skip(before.op_count).any(|op| node.engine.is_own_actor(&op.actor))
            };
            self.0.into_iter().find(was_written_to).map(|album| album.warning)
        };
        node.read_snapshot(find).await.ok().flatten()
    }
}

/// Ends the warning on this computer. Returns what it was about, so that the reply can say it a last time.
pub async fn stay(node: &Handle, id: AlbumId) -> Result<Option<String>> {
    let read = move |node: &mut Node| {
        let album = node.engine.album(&id)?;
        let heir = find(node, album)?.heir;
        Some(((id, heir), warning(node, album)?.text))
    };
    let Some((key, text)) = node.with(read).await? else { return Ok(None) };

    node.commit(STAYING.mark(&key)).await?;
    Ok(Some(format!("{text}; you stay, and this computer does not warn of it again")))
}

/// Shows the warnings at the prompt, except those in `told`. Returns all that hold now.
pub fn announce(node: &Node, told: &BTreeSet<String>) -> BTreeSet<String> {
    let albums = node.engine.albums().filter(|album| !node::albums::has_quit(node, &album.id()));

    let mut holding = BTreeSet::new();
    for note in albums.filter_map(|album| warning(node, album)) {
        let text = note.sentence();
        holding.insert(text.clone());

        if !told.contains(&text) {
            node::news::report(node, Some(note.album), messages::News::Warning { text });
        }
    }
    holding
}
