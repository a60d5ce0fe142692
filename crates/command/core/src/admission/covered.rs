//! Finds the files of which another album covers a part. The box would not come along, so the members would see that part. Outsiders
//! would not (`outsiders/hidden_parts.rs`), and whoever shares a private album later is asked then.

use crdt::fact::Image;

use crate::arrivals::Arrival;
use crate::outsiders::hidden_parts::HiddenParts;
use crate::prelude::*;
use crate::reveals::Doubt;

/// For each of these files of which another album covers a part, the name of that album.
pub(super) async fn covering_albums(
    node: &Handle,
    id: AlbumId,
    arrivals: &[Arrival],
) -> Result<BTreeMap<BlobHash, String>> {
    // An edit that comes with its source shows no more than that does.
    let files: BTreeSet<BlobHash> = arrivals.iter().map(|arrival| arrival.image.hash).collect();
    let mut entries: Vec<Image> = arrivals.iter().map(|arrival| arrival.image.clone()).collect();
    entries.retain(|entry| entry.version.as_ref().is_none_or(|version| !files.contains(&version.source)));
    if entries.is_empty() {
        return Ok(BTreeMap::new());
    }

    // A shell command may have loaded only this album.
    let suspects = entries.clone();
    if node.with(move |node| node.is_any_covered_in_left_out(suspects.into_iter())).await? {
        node.load_whole_home().await?;
    }

    let judge = move |node: &Snapshot| {
        let hidden = HiddenParts::in_other_albums(node, album_here(node, id)?);
        let with_covering_album = |entry: &Image| {
            let tells_its_picture = entry.version.is_none() && entry.shape.is_some();
            let uncovered =
                if tells_its_picture { hidden.shown_by_new(entry) } else { hidden.shown_by_file(entry.hash) };
            Some((entry.hash, uncovered?.album?))
        };
        Ok(entries.iter().filter_map(with_covering_album).collect())
    };
    node.read_snapshot(judge).await?
}

pub(super) async fn doubts(node: &Handle, id: AlbumId, arrivals: &[Arrival]) -> Result<Vec<Doubt>> {
    let covering = covering_albums(node, id, arrivals).await?;
    let doubt_about = |Arrival { image, .. }: &Arrival| {
        Some(Doubt::Covered { photo: image.name.clone(), album: covering.get(&image.hash)?.clone() })
    };
    Ok(arrivals.iter().filter_map(doubt_about).collect())
}

pub(super) fn refusal(covering_album: &str) -> Failure {
    let why =
        format!("the album {} hides a part of it, which the members here would see", clean(covering_album));
    let hint = "add it to a private album and copy it from there, which asks; a copy from an album that has the box brings that along";
    Failure::new(Code::Usage, why, hint)
}
