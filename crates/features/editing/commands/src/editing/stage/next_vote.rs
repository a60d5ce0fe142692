//! Begins a vote, which starts from the newest decision about the photo: the result that the last vote has kept, or the picture
//! that somebody has chosen for the album since.
//!
//! A stage has one picture from its opening to its end, and all releases rely on that. So the member who proposes closes the stage,
//! and opens it again with the new picture. That happens only then, and not when the result is kept, so that all members can see
//! how the last vote has ended.

use crdt::ImageView;
use crdt::note::Field;
use node::stage::{MemberAct, Refusal};
use stage::EventKind;

use super::{act_on_stage, explain_refusal, image_on_stage, open_show, take_turn};
use crate::editing::stage_video::is_video;
use commands_core::outsiders::cuts::Edits;
use commands_core::prelude::*;

/// What the stage has decided about its photo. The times are by the coordinator's clock.
struct Decisions {
    image: BlobHash,
    opened_at: u64,
    /// The result's file, and its name.
    kept: Option<(BlobHash, String)>,
    kept_at: u64,
    is_voting: bool,
}

impl Decisions {
    /// `None` if no stage is open.
    fn of(node: &Node, id: AlbumId) -> Option<Self> {
        let stage = node.stages.of(&id)?;
        let show = stage.show()?;

        let last_time_of = |is_wanted: fn(&MemberAct) -> bool| {
            let mut events = stage.events().rev();
            let event =
                events.find(|event| matches!(&event.kind, EventKind::MemberActed(_, act) if is_wanted(act)));
            event.map_or(0, |event| event.at)
        };
        Some(Decisions {
            image: show.image,
            opened_at: last_time_of(|act| matches!(act, MemberAct::Open { .. })),
            kept: show.kept.clone(),
            kept_at: last_time_of(|act| matches!(act, MemberAct::Keep { .. })),
            is_voting: show.round.as_ref().is_some_and(|round| round.is_open),
        })
    }

    /// `None` if the result was removed from the album.
    fn kept_result(&self, album: &Album) -> Option<ImageView> {
        let (result, name) = self.kept.as_ref()?;

        // The album may have the file under several names.
        let entries = album.images_of_blob(result);
        entries.iter().find(|entry| entry.image.name == *name).or(entries.first()).cloned()
    }

    /// The picture that the album shows of the photo, if that goes before what the stage has decided.
    fn newer_picture(&self, node: &Snapshot, album: &Album) -> Option<ImageView> {
        let stacks = node::stacks::current(node, album);
        let edits = Edits::of(album);
        let original = edits.lineage(self.image)?.original;
        let photo = stacks.top_above(&original).unwrap_or(original);
        let chosen_at = album.noted_at(&photo, Field::Top).unwrap_or(0);

        // The photo itself comes onto the stage only while the album shows no edit of it, so that case needs no clock.
        let has_changed = self.image == photo || chosen_at > self.opened_at || !album.has_file(&self.image);
        let is_newer = match self.kept_result(album) {
            None => has_changed,
            Some(result) => {
                // Somebody may have hidden a part while the others were voting on the picture without the box.
                let lacks_cut = || edits.uncovered_by_file(&stacks, result.image.hash).is_some();
                chosen_at > self.kept_at || (has_changed && lacks_cut())
            }
        };

        let shown =
            stacks.shown(album, &photo).or_else(|| album.images_of_blob(&photo).into_iter().next())?;
        (is_newer && !is_video(&shown.image)).then_some(shown)
    }
}

/// The picture that has to come onto the stage before the next vote, if that is not there already. The picture of an open vote
/// cannot change.
pub(super) async fn next_picture(node: &Handle, id: AlbumId) -> Result<Option<ImageView>> {
    let decisions = node.with(move |node| Decisions::of(node, id)).await?;
    picture_after(node, id, decisions.filter(|decisions| !decisions.is_voting)).await
}

/// As [`next_picture`], but also while a vote is open.
pub(super) async fn newest_picture(node: &Handle, id: AlbumId) -> Result<Option<ImageView>> {
    let decisions = node.with(move |node| Decisions::of(node, id)).await?;
    picture_after(node, id, decisions).await
}

async fn picture_after(
    node: &Handle,
    id: AlbumId,
    decisions: Option<Decisions>,
) -> Result<Option<ImageView>> {
    let Some(decisions) = decisions else { return Ok(None) };

    let find_picture = move |node: &Snapshot| {
        let album = node.engine.album(&id)?;
        let picture = decisions.newer_picture(node, album).or_else(|| decisions.kept_result(album))?;
        (picture.image.hash != decisions.image).then_some(picture)
    };
    node.read_snapshot(find_picture).await
}

/// Whether the kept result is in the trash. One that has not arrived yet is in neither the album nor its trash.
pub(super) async fn is_result_removed(node: &Handle, id: AlbumId) -> Result<bool> {
    let kept = node.with(move |node| node.stages.of(&id)?.show()?.kept.clone()).await?;
    let Some((file, _)) = kept else { return Ok(false) };

    let is_in_trash = move |album: &Album| !album.has_file(&file) && Edits::of(album).lineage(file).is_some();
    node.read_snapshot(move |node| node.engine.album(&id).is_some_and(is_in_trash)).await
}

/// The picture that proposals are for: that of the open vote, or else the one that the next vote will start from.
pub(super) async fn image_of_vote(node: &Handle, id: AlbumId) -> Result<ImageView> {
    match next_picture(node, id).await? {
        Some(picture) => Ok(picture),
        None => node.with(move |node| image_on_stage(node, id)).await?,
    }
}

/// The file of [`image_of_vote`]. `None` if no stage is open.
pub(super) async fn picture_of_vote(node: &Handle, id: AlbumId) -> Result<Option<BlobHash>> {
    match next_picture(node, id).await? {
        Some(picture) => Ok(Some(picture.image.hash)),
        None => node.with(move |node| Some(node.stages.of(&id)?.show()?.image)).await,
    }
}

/// Proposes recipes. `picture` is what [`picture_of_vote`] gave before they were read.
pub(super) async fn propose(
    node: &Handle,
    id: AlbumId,
    picture: Option<BlobHash>,
    recipes: Vec<String>,
    vote_ms: u64,
) -> Result<()> {
    take_turn(node, id).await?;

    let next = next_picture(node, id).await?;
    let next_file = next.as_ref().map(|view| view.image.hash);
    node.with(move |node| check_proposal(node, id, picture, next_file)).await??;

    if let Some(ImageView { image, .. }) = next {
        act_on_stage(node, id, MemberAct::Close {}).await?;
        act_on_stage(node, id, MemberAct::Open { image: image.hash, name: image.name }).await?;
        take_turn(node, id).await?;
    }

    act_on_stage(node, id, MemberAct::Propose { recipes, vote_ms }).await
}

/// Fails if proposals that were read for `picture` must not be made. `next` has to come onto the stage first.
fn check_proposal(node: &Node, id: AlbumId, picture: Option<BlobHash>, next: Option<BlobHash>) -> Result<()> {
    let show = open_show(node, id)?;

    if Some(next.unwrap_or(show.image)) != picture {
        let message = "another image came onto the stage meanwhile, so nothing was proposed";
        return Err(Failure::new(Code::Exists, message, "\0/stage shows it"));
    }

    // Opening the stage again would take the turn away from the member who has it.
    if next.is_some() && show.performer != node.user() {
        return Err(explain_refusal(Refusal::Turn));
    }
    Ok(())
}
