//! The other homes of a household. They share each file with this one by a hard link, so they prove no copy. When one of them is
//! removed, this home takes over the files that its albums show.

use std::collections::BTreeSet;
use std::path::PathBuf;

use messages::Failure;

use super::aside;
use crate::account::device_of_home;
use crate::common::blocking;
use crate::run::{Handle, Node};

/// Tells the engine who they are. It is called for each new link, since somebody who moves out takes their device's key along.
pub(crate) fn look_up(node: &mut Node) {
    // A home that is being removed hands its files to those that stay, and a proof is how they show that they have one.
    let devices =
        if node.keep.is_being_removed { BTreeSet::new() } else { node.housemates.current(node).devices() };
    node.engine.set_housemates(devices);
}

/// Notes that this home is about to be deleted.
pub(crate) fn begin_removal(node: &mut Node) {
    node.keep.is_being_removed = true;
    look_up(node);
}

/// For a home that has been emptied and closed: stops counting its copies, and stores those of its set-aside files that an album
/// here shows. Returns the paths of these.
pub async fn take_over(handle: &Handle, home: PathBuf) -> Result<Vec<PathBuf>, Failure> {
    let (device, files) = blocking(move || (device_of_home(&home), aside::files_of(&home))).await;

    let drop_receipts = move |node: &mut Node| {
        if let Some(device) = device {
            node.engine.drop_receipts_of(&device);
        }
        super::store_receipts(node, false);
        node.db().clone()
    };
    let db = handle.with(drop_receipts).await?;

    // Writes are stored in order, so this waits for the receipts. After an error they are stored again by themselves.
    let _ = blocking(move || db.commit_wait(Vec::new())).await;

    let mut stored = Vec::new();
    for file in files {
        if aside::copy_to_store(handle, file.clone()).await? {
            stored.push(file.path);
        }
    }
    Ok(stored)
}
