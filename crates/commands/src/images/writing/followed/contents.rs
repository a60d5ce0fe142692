//! Reads from the ledger of a followed folder which originals it has.

use std::path::Path;

use super::ledger::{Ledger, Origin};
use crate::prelude::*;

/// The originals with their paths, as the last export has left them. A ledger that cannot be read lists none.
pub fn originals_in(dir: &Path) -> Vec<(BlobHash, PathBuf)> {
    let Ok(Some(ledger)) = Ledger::read(dir) else { return Vec::new() };

    let mut originals = Vec::new();
    for (name, entry) in &ledger.files {
        // An entry without a stamp was only announced.
        if entry.origin != Origin::Foreign
            && entry.stamp.is_some()
            && let Some(file) = BlobHash::from_hex(&entry.hash)
        {
            originals.push((file, dir.join(name)));
        }
    }
    originals
}
