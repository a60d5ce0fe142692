//! The first step of `filter --all`: sorts the selected images into those that have to be filtered, those that have this *version*
//! (the result of this recipe) already, and those that are not downloaded.

use crdt::ImageView;

use super::making::NamedImages;
use super::{FailedVersion, FilteredImages, KnownVersion};
use crate::prelude::*;
use crate::selection::select::SelectFlags;

/// Finds the images that the command means, and returns those that are still to be filtered. The report has the others.
pub(super) fn plan(
    node: &Snapshot,
    album: &Album,
    select: &SelectFlags,
    recipe: String,
) -> Result<(FilteredImages, NamedImages)> {
    let selected = select.find(node, album)?.views;
    // The source of a version by this recipe, with the version's name and hash. A version that was found to be wrong does
    // not count.
    let known_version = |view: ImageView| {
        let version = view.image.version.as_ref()?;
        let is_honest = node.findings.get(version, &view.image.hash) != Some(false);
        (is_honest && version.recipe == recipe)
            .then(|| (version.source, (view.name.clone(), view.image.hash)))
    };
    let known_versions: BTreeMap<BlobHash, (String, BlobHash)> =
        album.images().filter_map(known_version).collect();
    let (name, total) = (album.name().to_owned(), selected.len() as u64);
    let mut report = FilteredImages { album: name, recipe, total, ..FilteredImages::default() };
    let (mut hashes, mut images) = (BTreeSet::new(), Vec::new());
    for view in selected {
        if let Some((name, hash)) = known_versions.get(&view.image.hash) {
            report.already.push(KnownVersion { source: view.name, name: name.clone(), hash: hash.hex() });
        } else if !crate::common::transfers::is_within_reach(node, &view.image.hash) {
            let is_only_entry = crate::common::holders::was_never_brought(node, &view.image.hash);
            let message = if is_only_entry { "nobody has brought its file" } else { "not downloaded yet" };
            report.failed.push(FailedVersion {
                source: view.name,
                code: Code::NotFound,
                message: message.to_owned(),
                hint: crate::common::holders::holders_hint(node, &view.image.hash),
            });
        } else if hashes.insert(view.image.hash) {
            images.push((view.name, view.image));
        } else {
            // The same file under two names has one version.
            report.total -= 1;
        }
    }
    Ok((report, images))
}
