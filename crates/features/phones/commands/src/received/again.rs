//! Decides what becomes of a file that the albums have met before in another form.
//!
//! | the file | what happens |
//! |---|---|
//! | begins with all of the file that it overwrites | it is added, and the cut one goes to the trash |
//! | is the photo or film that it overwrites, now with its place | that one gets the place; if it was removed, it stays out |
//! | was removed from the album of an earlier phone | it stays out |

use crdt::note::{self, Field, Note};
use crdt::story::Undos;
use dav::{EarlierFile, Fate, StagedFile};

use super::identity;
use commands_core::prelude::*;

/// A file, and the earlier ones that are the same photo with its place hidden.
pub(crate) type PlaceComers = BTreeMap<PathBuf, EarlierFile>;

/// Finds the files that bring only the place of a photo that came before. Blocks.
pub(crate) fn find_place_comers(files: &[StagedFile]) -> PlaceComers {
    let mut found = PlaceComers::new();
    for file in files.iter().filter(|file| !file.overwritten.of_same_size.is_empty()) {
        let hashes = identity::hashes_with_hidden_place(&file.path);
        let is_same = |earlier: &&EarlierFile| hashes.iter().any(|hash| hash.hex() == earlier.hash);
        if let Some(earlier) = file.overwritten.of_same_size.iter().find(is_same) {
            found.insert(file.path.clone(), earlier.clone());
        }
    }
    found
}

/// Gives a photo the place that has come later, so that it keeps its stars, comments and copies. Returns the fate of the file at
/// `path`, or `None` if that has to be added like any other.
pub(crate) async fn bring_place(
    node: &Handle,
    album: AlbumId,
    path: &std::path::Path,
    earlier: &EarlierFile,
    strip_gps: bool,
) -> Result<Option<Fate>> {
    let photo = match &earlier.fate {
        Some(Fate::Removed) => return Ok(Some(Fate::Removed)),
        Some(Fate::Added(hash)) => BlobHash::from_hex(hash),
        _ => None,
    };
    let Some(photo) = photo else { return Ok(None) };
    if node::purge::removed_files(node, album, Undos::Count).await?.contains(&photo) {
        return Ok(Some(Fate::Removed));
    }

    let degrees = match node.decoder.series().shot(path).await {
        Ok(Ok(shot)) => shot.degrees.filter(|_| !strip_gps),
        _ => return Ok(None),
    };
    let write = move |node: &mut Node| {
        let here = album_here(node, album)?;
        if here.images_of_blob(&photo).is_empty() {
            return Ok((None, None));
        }

        // A place that a member has set stays.
        let degrees = degrees.filter(|_| here.noted(&photo, Field::Place).is_none());
        let note =
            degrees.map(|degrees| Note::of_file(photo, Field::Place, Some(note::place(degrees)), clock_ms()));
        let durable =
            edit_by(node, Origin::Background, album, note.map(Fact::from).into_iter().collect(), Vec::new())?;
        Ok::<_, Failure>((Some(Fate::Added(photo.hex())), durable))
    };
    let (fate, durable) = node.with(write).await??;
    wait_until_stored(durable).await?;
    Ok(fate)
}

/// The files that were removed from one of the `former` albums, and that `album` does not have.
pub(crate) async fn removed_before(
    node: &Handle,
    album: AlbumId,
    former: &[Hex<AlbumId>],
    files: &[StagedFile],
    strip_gps: bool,
) -> Result<Vec<PathBuf>> {
    let mut removed = BTreeSet::new();
    for id in former.iter().map(|id| id.0) {
        removed.extend(node::purge::removed_files(node, id, Undos::Count).await?.iter().copied());
    }
    if removed.is_empty() {
        return Ok(Vec::new());
    }

    let files = files.to_vec();
    let handle = node.clone();
    let compare = move || {
        let removed_as = |file: StagedFile| {
            let stripped = if strip_gps { identity::stripped_hash(&file.path, &handle) } else { None };
            let hash = BlobHash::from_hex(&file.hash)
                .into_iter()
                .chain(stripped)
                .find(|hash| removed.contains(hash));
            Some((file.path, hash?))
        };
        files.into_iter().filter_map(removed_as).collect::<Vec<_>>()
    };
    let found = blocking(compare).await;

    let leave_out_live = move |node: &Snapshot| {
        let album = album_here(node, album)?;
        let absent = found.into_iter().filter(|(_, hash)| album.images_of_blob(hash).is_empty());
        Ok(absent.map(|(path, _)| path).collect())
    };
    node.read_snapshot(leave_out_live).await?
}

/// Puts into the trash what the added files have taken the place of.
pub(crate) async fn trash_replaced(
    node: &Handle,
    album: AlbumId,
    files: &[StagedFile],
    place_comers: &PlaceComers,
    fates: &BTreeMap<PathBuf, Fate>,
) -> Result<()> {
    let added_as = |fate: Option<&Fate>| match fate {
        Some(Fate::Added(hash)) => BlobHash::from_hex(hash),
        _ => None,
    };
    let in_batch = |earlier: &EarlierFile| {
        let file = files.iter().find(|file| file.hash == earlier.hash)?;
        fates.get(&file.path)
    };

    let mut replaced = BTreeSet::new();
    for file in files {
        let Some(own) = added_as(fates.get(&file.path)) else { continue };
        for earlier in file.overwritten.beginnings.iter().chain(place_comers.get(&file.path)) {
            // With `strip_gps`, both may have become the same file.
            let hash = added_as(earlier.fate.as_ref().or_else(|| in_batch(earlier)));
            replaced.extend(hash.filter(|hash| *hash != own));
        }
    }
    if replaced.is_empty() {
        return Ok(());
    }

    let remove = move |node: &mut Node| {
        let here = album_here(node, album)?;
        let views = replaced.iter().flat_map(|hash| here.images_of_blob(hash));
        let entries = views.filter(|view| Some(view.user) == node.user()).map(|view| view.id).collect();
        edit_by(node, Origin::Background, album, Vec::new(), entries)
    };
    wait_until_stored(node.with(remove).await??).await
}
