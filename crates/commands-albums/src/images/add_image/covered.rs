//! Keeps a file out of a shared album while another album covers a part of it. The box would not come along, so the members would see
//! that part. Outsiders would not (`commands_core::outsiders::hidden_parts`), and whoever shares a private album later is asked then.

use node::code::own_codes;
use node::images::import::{FailedFile, ImportedFile, failed_file};
use node::vaults::{LinkState, links_of};

use super::FoundBy;
use commands_core::common::transfers::has_other_members;
use commands_core::outsiders::cuts::Lineage;
use commands_core::outsiders::hidden_parts::HiddenParts;
use commands_core::prelude::*;

/// Turns the outcomes of such files into failures.
pub(super) async fn leave_out(
    node: &Handle,
    id: AlbumId,
    found_by: &FoundBy,
    outcomes: &mut [Result<ImportedFile, FailedFile>],
) -> Result<()> {
    // The file is the sender's own, and a refusal would tell them about the user's other albums.
    if matches!(found_by, FoundBy::Guest { .. } | FoundBy::Visitor { .. }) {
        return Ok(());
    }

    let new_files = outcomes.iter().filter_map(|outcome| match outcome {
        Ok(ImportedFile::New(file)) => Some(file.image.hash),
        _ => None,
    });
    let covering = covering_albums(node, id, new_files.collect()).await?;

    for outcome in outcomes {
        if let Ok(ImportedFile::New(file)) = outcome
            && let Some(album) = covering.get(&file.image.hash)
        {
            let why =
                format!("the album {} hides a part of it, which the members here would see", clean(album));
            let hint = "\0/copyImage from that album brings its box along";
            *outcome = Err(failed_file(&file.path, Code::Usage, why, hint));
        }
    }
    Ok(())
}

/// For each of these files that is to stay out, the name of an album that covers a part of it.
async fn covering_albums(
    node: &Handle,
    id: AlbumId,
    files: Vec<BlobHash>,
) -> Result<BTreeMap<BlobHash, String>> {
    // Most new files are in no other album, and asking that is cheaper than loading all albums and taking a snapshot.
    let find_suspects = move |node: &mut Node| {
        let is_elsewhere = |file: &BlobHash| {
            node.is_covered_in_left_out(file)
                || node.engine.albums().any(|it| it.id() != id && it.has_file(file))
        };
        let suspects: Vec<BlobHash> = files.into_iter().filter(is_elsewhere).collect();
        let is_at_stake = !suspects.is_empty() && is_shared(node, album_here(node, id)?);
        Ok::<_, Failure>(is_at_stake.then_some(suspects))
    };
    let Some(suspects) = node.with(find_suspects).await?? else { return Ok(BTreeMap::new()) };
    node.load_whole_home().await?;

    let judge = move |node: &Snapshot| {
        let album = album_here(node, id)?;
        let hidden = HiddenParts::in_other_albums(node, album);
        let with_covering_album = |file: BlobHash| {
            let as_it_is = Lineage { original: file, steps: Vec::new() };
            Some((file, hidden.shown_by(file, Some(&as_it_is))?.album?))
        };
        Ok(suspects
            .into_iter()
            .filter(|file| !album.has_file(file))
            .filter_map(with_covering_album)
            .collect())
    };
    node.read_snapshot(judge).await?
}

/// Whoever holds an open invitation gets in without a further question.
fn is_shared(node: &Node, album: &Album) -> bool {
    has_other_members(node, album)
        || own_codes::all(node).iter().any(|code| code.album == album.id() && code.is_open())
        || links_of(album).iter().any(|link| link.state == LinkState::Open)
}
