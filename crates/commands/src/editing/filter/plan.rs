//! The first step of `filter --all`: sorts the selected images into those that have to be filtered, those that have this *version*
//! (the result of this recipe) already, and those that are not downloaded.

use crdt::ImageView;

use super::making::NamedImages;
use super::{FailedVersion, FilteredImages, KnownVersion};
use crate::editing::lab::Order;
use crate::editing::versions::upright::Wording;
use crate::prelude::*;
use crate::selection::select::SelectFlags;

/// Images that get the same order. Photos that are turned differently may need different ones.
type Batch = (Order, NamedImages);

/// Finds the images that the command means, and returns those that are still to be filtered. The report has the others.
pub(super) fn plan(
    node: &Snapshot,
    album: &Album,
    select: &SelectFlags,
    order: &Order,
    wording: Wording,
) -> Result<(FilteredImages, Vec<Batch>)> {
    let selected = select.find(node, album)?.views;
    // The source and the recipe of a version, with its name and hash. A version that was found to be wrong does not count.
    let known_version = |view: ImageView| {
        let version = view.image.version.as_ref()?;
        let is_honest = node.findings.get(version, &view.image.hash) != Some(false);
        is_honest.then(|| ((version.source, version.recipe.clone()), (view.name.clone(), view.image.hash)))
    };
    let known_versions: BTreeMap<(BlobHash, String), (String, BlobHash)> =
        album.images().filter_map(known_version).collect();
    let (name, total) = (album.name().to_owned(), selected.len() as u64);
    let recipe = order.to_string();
    let mut report = FilteredImages { album: name, recipe, total, ..FilteredImages::default() };
    let mut hashes = BTreeSet::new();
    let mut batches: BTreeMap<String, Batch> = BTreeMap::new();
    for view in selected {
        let own_order = match order.upright(album, &view.image.hash, wording) {
            Ok(own_order) => own_order,
            Err(Failure { code, message, hint, .. }) => {
                report.failed.push(FailedVersion { source: view.name, code, message, hint });
                continue;
            }
        };

        let own_recipe = own_order.to_string();
        if let Some((name, hash)) = known_versions.get(&(view.image.hash, own_recipe.clone())) {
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
            let (_, images) = batches.entry(own_recipe).or_insert((own_order, Vec::new()));
            images.push((view.name, view.image));
        } else {
            // The same file under two names has one version.
            report.total -= 1;
        }
    }
    Ok((report, batches.into_values().collect()))
}
