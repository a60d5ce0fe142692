//! Brings lost and damaged originals back into the home from a folder that follows their album.
//!
//! An export with nothing new reads no photo. So it looks only at the originals that the home is known to lack, and at those whose
//! files it is about to move.

use std::fs::File;

use node::custody::Custody;
use store::{BlobError, Blobs, StagedBlob};

use super::FollowedFolder;
use crate::images::writing::ImageToWrite;
use commands_core::prelude::*;

/// The album's originals that this computer should have and lacks, or that it has freed and no other place has any more.
pub(crate) async fn lost_originals(node: &Handle, album: AlbumId) -> Result<BTreeSet<BlobHash>> {
    let sort = move |node: &Snapshot| {
        let album = album_here(node, album)?;
        let custody = Custody::of(node, album);
        let mut lost = BTreeSet::new();
        let mut stored = Vec::new();

        for entry in album.entry_refs() {
            let image = entry.outline();
            if node.engine.is_here(&image.file) {
                stored.push((image.file, image.size));
            } else if !node.engine.is_left_out(&image.file) || !custody.verdict(&image.file).exists() {
                lost.insert(image.file);
            }
        }
        Ok::<_, Failure>((lost, stored))
    };
    let (mut lost, stored) = node.read_snapshot(sort).await??;

    // The node has not noticed a file that was deleted or cut short while it runs.
    let blobs = node.blobs.clone();
    let add_unnoticed = move || {
        let unnoticed = stored.into_iter().filter(|(file, size)| blobs.size(&file.0) != Some(*size));
        lost.extend(unnoticed.map(|(file, _)| file));
        lost
    };
    Ok(blocking(add_unnoticed).await)
}

/// An original that may be lost or damaged.
struct Suspect {
    hash: BlobHash,
    size: u64,
    /// The files of the folder that should have its bytes.
    names: BTreeSet<String>,
}

/// Copies the originals into the home that are `lost`, or that turn out to be damaged. Returns the names of the files that had them.
/// A failure here does not stop the export, and leaves the files where they are.
pub(crate) async fn recover_originals(
    node: &Handle,
    album: AlbumId,
    folder: &mut FollowedFolder,
    wanted: &[ImageToWrite],
    lost: &BTreeSet<BlobHash>,
    progress_sender: &ProgressSender,
) -> Result<Vec<String>> {
    let mut recovered = Vec::new();
    for suspect in folder.suspects(wanted, lost) {
        if progress_sender.is_closed() {
            break;
        }

        let (hash, is_lost) = (suspect.hash, lost.contains(&suspect.hash));
        let (blobs, dir) = (node.blobs.clone(), folder.dir.clone());
        let search = blocking(move || search_for(&blobs, &dir, suspect, is_lost)).await;

        // Without its stamp a file no longer counts as written well, so the export reports it.
        for name in &search.bad_names {
            if let Some(entry) = folder.ledger.files.get_mut(name) {
                entry.stamp = None;
            }
        }

        if let Some((name, staged)) = search.found
            && keep(node, album, hash, staged).await?
        {
            recovered.push(name);
        }
    }
    Ok(recovered)
}

impl FollowedFolder {
    fn suspects(&self, wanted: &[ImageToWrite], lost: &BTreeSet<BlobHash>) -> Vec<Suspect> {
        let mut names_by_hash: BTreeMap<BlobHash, BTreeSet<String>> = BTreeMap::new();
        let files = self.ledger.files.iter().map(|(name, entry)| (name, &entry.hash));
        for (name, hash) in files.chain(&self.ledger.removed) {
            names_by_hash.entry(hash.0).or_default().insert(name.clone());
        }

        let mut suspects: BTreeMap<BlobHash, Suspect> = BTreeMap::new();
        for image in wanted {
            let known_names = names_by_hash.get(&image.hash);
            let will_move = known_names.is_some() && self.entry_of(image).is_none();
            if !will_move && !lost.contains(&image.hash) {
                continue;
            }

            // A copy of the folder may have lost its ledger, so the wanted name is tried in any case.
            let names = known_names.cloned().unwrap_or_default();
            let suspect =
                suspects.entry(image.hash).or_insert(Suspect { hash: image.hash, size: image.size, names });
            suspect.names.insert(image.file.name.clone());
        }
        suspects.into_values().collect()
    }
}

#[derive(Default)]
struct Search {
    /// A good file, and its copy in the home.
    found: Option<(String, StagedBlob)>,
    /// The files that have other bytes.
    bad_names: Vec<String>,
}

fn search_for(blobs: &Blobs, dir: &std::path::Path, suspect: Suspect, is_lost: bool) -> Search {
    let mut search = Search::default();

    // An original that was freed on purpose stays away.
    let is_needed = match blobs.read_in_pieces(&suspect.hash.0, &mut |_| Ok(())) {
        Ok(()) => false,
        Err(BlobError::Missing { .. }) => is_lost,
        Err(_) => true,
    };
    if !is_needed {
        return search;
    }

    for name in suspect.names {
        let path = dir.join(&name);
        if !path.metadata().is_ok_and(|about| about.is_file() && about.len() == suspect.size) {
            continue;
        }

        let file = File::open(&path).map_err(|source| BlobError::Io { path: path.clone(), source });
        match file.and_then(|mut file| blobs.stage(&mut file, &path, suspect.size)) {
            Ok(staged) if staged.blob().hash == suspect.hash.0 => {
                search.found = Some((name, staged));
                break;
            }
            Ok(_) => search.bad_names.push(name),
            Err(error) => tracing::warn!("cannot bring an original back from {}: {error}", path.display()),
        }
    }
    search
}

/// Stores a good copy as the original. Returns false if that fails, or if the photo was purged meanwhile.
async fn keep(node: &Handle, album: AlbumId, hash: BlobHash, staged: StagedBlob) -> Result<bool> {
    let is_in_album = move |node: &mut Node| {
        node.engine.album(&album).is_some_and(|album| album.glances_of(&hash).next().is_some())
    };
    if !node.with(is_in_album).await? {
        return Ok(false);
    }

    let blobs = node.blobs.clone();
    if let Err(error) = blocking(move || blobs.store_staged(staged)).await {
        tracing::warn!("cannot store an original from an exported folder: {error}");
        return Ok(false);
    }

    let note = move |node: &mut Node| crate::images::adding::note_stored(node, BTreeSet::from([hash]));
    Ok(node.with(note).await?.is_ok())
}
