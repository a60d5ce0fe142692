//! Applies the setting `strip_gps` to files that are stored already. A file without its place has another hash, and is called the
//! *twin* of the file that it was made of.

use node::images::stripping::StrippedFile;

use crate::arrivals::Arrival;
use crate::prelude::*;
use crate::reveals::Doubt;

/// A stored file without its place.
#[derive(Debug, Clone, Copy)]
pub struct Twin {
    pub hash: BlobHash,
    pub size: u64,
}

/// Stores a twin of each file that has a place.
/// Errors: `partial` if the place of one cannot be removed; `not_found` if one is not here; `disk_full`.
pub(super) async fn store_twins(node: &Handle, arrivals: &[Arrival]) -> Result<BTreeMap<BlobHash, Twin>> {
    let mut twins = BTreeMap::new();

    for Arrival { image, .. } in arrivals {
        let (handle, file) = (node.clone(), image.hash);
        let store_twin = move || {
            let stripped = StrippedFile::of_stored(&handle, file)?;
            stripped.map(|stripped| stripped.store(&handle)).transpose()
        };
        let stored = blocking(store_twin).await.map_err(|failure| with_name(&image.name, failure))?;
        twins.extend(stored.map(|blob| (file, Twin { hash: BlobHash(blob.hash), size: blob.size })));
    }

    let blobs = twins.values().map(|twin| twin.hash).collect();
    node.with(move |node| node.feed(engine::Event::BlobsHere { blobs })).await?;
    Ok(twins)
}

fn with_name(name: &str, failure: Failure) -> Failure {
    let message = format!("{}: {}; nothing was changed", shorten(name, IMAGE_NAME_COLUMNS), failure.message);
    let hint = match failure.code {
        Code::Partial => "leave it out, or turn the setting strip_gps off".to_owned(),
        _ => failure.hint,
    };
    Failure::new(failure.code, message, hint)
}

/// Names the user's own files that tell their place. One that cannot be checked may do so too.
pub(super) async fn doubts(node: &Handle, arrivals: &[Arrival]) -> Vec<Doubt> {
    let mut doubts = Vec::new();

    for Arrival { image, .. } in arrivals.iter().filter(|arrival| arrival.is_own_original) {
        let (handle, file) = (node.clone(), image.hash);
        let has_no_place = blocking(move || matches!(StrippedFile::of_stored(&handle, file), Ok(None))).await;
        if !has_no_place {
            doubts.push(Doubt::Place { photo: image.name.clone() });
        }
    }
    doubts
}
