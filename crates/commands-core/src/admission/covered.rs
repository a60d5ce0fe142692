//! Finds the files of which another album covers a part. The box would not come along, so the members would see that part. Outsiders
//! would not (`outsiders/hidden_parts.rs`), and whoever shares a private album later is asked then.

use crate::arrivals::Arrival;
use crate::outsiders::hidden_parts::HiddenParts;
use crate::prelude::*;

/// For each of these files of which another album covers a part, the name of that album.
pub(super) async fn covering_albums(
    node: &Handle,
    id: AlbumId,
    arrivals: &[Arrival],
) -> Result<BTreeMap<BlobHash, String>> {
    // Most new files are in no other album, and asking that is cheaper than loading all albums and taking a snapshot.
    let mut suspects: Vec<BlobHash> = arrivals.iter().map(|arrival| arrival.file).collect();
    let find_suspects = move |node: &mut Node| {
        suspects.retain(|file| {
            node.is_covered_in_left_out(file)
                || node.engine.albums().any(|other| other.id() != id && other.has_file(file))
        });
        suspects
    };
    let suspects = node.with(find_suspects).await?;
    if suspects.is_empty() {
        return Ok(BTreeMap::new());
    }
    node.load_whole_home().await?;

    let judge = move |node: &Snapshot| {
        let hidden = HiddenParts::in_other_albums(node, album_here(node, id)?);
        let with_covering_album = |file: BlobHash| Some((file, hidden.shown_by_file(file)?.album?));
        Ok(suspects.into_iter().filter_map(with_covering_album).collect())
    };
    node.read_snapshot(judge).await?
}

pub(super) fn refusal(covering_album: &str) -> Failure {
    let why =
        format!("the album {} hides a part of it, which the members here would see", clean(covering_album));
    Failure::new(Code::Usage, why, "\0/copyImage from that album brings its box along")
}
