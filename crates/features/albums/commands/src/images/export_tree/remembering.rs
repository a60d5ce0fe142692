//! Tells the node which photos a tree has, so that `status` can count them and find a lost one there.

use std::path::Path;

use node::custody::further::{CopyKind, FolderContents, remember_folder};

use commands_core::common::export_ledger::{LEDGER_NAME, album_folders, originals_in};
use commands_core::prelude::*;

/// Most albums of which a later look checks one photo.
const SAMPLED_ALBUMS_MAX: usize = 32;
/// About how many further photos it checks.
const SAMPLED_PHOTOS: usize = 8;

/// Remembers a tree that was just written.
pub(super) async fn remember(node: &Handle, tree: &Path) {
    let dir = tree.to_owned();
    let version = blocking(move || version_of(&dir)).await;

    remember_folder(node, CopyKind::Tree, tree, Some(version), contents_of).await;
}

/// Changes when the list of files in an album's folder does. A star or a comment does not change it.
fn version_of(tree: &Path) -> String {
    let mut hasher = blake3::Hasher::new();

    for folder in album_folders(tree) {
        let about = folder.join(LEDGER_NAME).metadata().ok();
        let stamp = about.map(|about| (about.len(), about.modified().ok()));
        hasher.update(format!("{folder:?} {stamp:?}\n").as_bytes());
    }
    hasher.finalize().to_string()
}

fn contents_of(tree: &Path) -> Option<FolderContents> {
    let mut originals = Vec::new();
    let mut sample_paths = vec![tree.join(album_import::TREE_MARK)];

    for folder in album_folders(tree) {
        let mut in_folder = originals_in(&folder);
        // No export looks after the folder of an album that was quit, so its list may be out of date.
        in_folder.retain(|(_, path)| path.is_file());

        if sample_paths.len() <= SAMPLED_ALBUMS_MAX {
            sample_paths.extend(in_folder.last().map(|(_, path)| path.clone()));
        }
        originals.append(&mut in_folder);
    }

    let step = originals.len().div_ceil(SAMPLED_PHOTOS).max(1);
    sample_paths.extend(originals.iter().step_by(step).map(|(_, path)| path.clone()));

    let files = originals.iter().map(|(file, _)| *file).collect();
    Some(FolderContents { files, sample_paths, unchecked_paths: originals })
}
