//! Begins a vote, which starts from the result that the last one has kept.
//!
//! A stage has one picture from its opening to its end, and all releases rely on that. So the member who proposes closes the stage,
//! and opens it again with the result. That happens only then, and not when the result is kept, so that all members can see how
//! the last vote has ended.

use crdt::ImageView;
use node::stage::{MemberAct, Refusal};

use super::{act_on_stage, explain_refusal, image_on_stage, take_turn};
use crate::prelude::*;

/// The picture that proposals are for: that of the open vote, or else the one that the next vote will start from.
pub(super) fn image_of_vote(node: &Node, id: AlbumId) -> Result<ImageView> {
    match kept_result(node, id) {
        Some(result) => Ok(result),
        None => image_on_stage(node, id),
    }
}

/// `None` while a vote is open, and if the result was removed from the album.
fn kept_result(node: &Node, id: AlbumId) -> Option<ImageView> {
    let show = node.stages.of(&id)?.show()?;
    let is_voting = show.round.as_ref().is_some_and(|round| round.is_open);
    let (result, name) = show.kept.as_ref()?;
    if is_voting || *result == show.image {
        return None;
    }

    // The album may have the file under several names.
    let entries = node.engine.album(&id)?.images_of_blob(result);
    entries.iter().find(|entry| entry.image.name == *name).or(entries.first()).cloned()
}

/// The file of [`image_of_vote`]. `None` if no stage is open.
pub(super) fn picture_of_vote(node: &Node, id: AlbumId) -> Option<BlobHash> {
    let show = node.stages.of(&id)?.show()?;
    Some(kept_result(node, id).map_or(show.image, |result| result.image.hash))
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

    if let Some(result) = node.with(move |node| result_to_open(node, id, picture)).await?? {
        let open_result = MemberAct::Open { image: result.image.hash, name: result.image.name };
        act_on_stage(node, id, MemberAct::Close {}).await?;
        act_on_stage(node, id, open_result).await?;
        take_turn(node, id).await?;
    }

    act_on_stage(node, id, MemberAct::Propose { recipes, vote_ms }).await
}

/// The kept result, if it has to come onto the stage first. Fails if the proposals must not be made.
fn result_to_open(node: &Node, id: AlbumId, picture: Option<BlobHash>) -> Result<Option<ImageView>> {
    let show = node.stages.of(&id).and_then(|stage| stage.show());
    let show = show.ok_or_else(|| explain_refusal(Refusal::NoStage))?;

    if picture_of_vote(node, id) != picture {
        let message = "another image came onto the stage meanwhile, so nothing was proposed";
        return Err(Failure::new(Code::Exists, message, "/stage shows it"));
    }

    // Opening the stage again would take the turn away from the member who has it.
    let result = kept_result(node, id);
    if result.is_some() && show.performer != node.user() {
        return Err(explain_refusal(Refusal::Turn));
    }
    Ok(result)
}
