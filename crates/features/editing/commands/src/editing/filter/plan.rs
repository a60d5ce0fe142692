//! The first step of `filter --all`: sorts the selected images into those that have to be filtered, those that have this *version*
//! (the result of this recipe) already, and those that are not downloaded.

use crdt::ImageView;
use crdt::fact::Image;
use filters::vocabulary::OpenRecipe;
use lab_client::AlgorithmCall;

use super::making::NamedImages;
use super::{FailedVersion, FilteredImages, KnownVersion};
use crate::editing::lab::{Order, names_algorithm};
use crate::editing::lab_hints::ask_for_text;
use crate::editing::versions::read_open_recipe;
use crate::editing::versions::sizing::{advise_stronger, recipe_for, size_of_photo, text_for_report};
use crate::editing::versions::upright::Wording;
use commands_core::prelude::*;
use commands_core::selection::select::SelectFlags;

/// Images that get the same order. Photos of another size or with another turn may need different ones.
type Batch = (Order, NamedImages);

/// What is to be done with all images, before it is fitted to each.
pub(super) enum Wanted {
    Filters(OpenRecipe),
    Algorithm(AlgorithmCall),
}

impl Wanted {
    pub(super) async fn read(
        node: &Handle,
        album: Option<&str>,
        text: &str,
        has_lab: bool,
    ) -> Result<Wanted> {
        if has_lab && names_algorithm(text) {
            return AlgorithmCall::parse(text).map(Wanted::Algorithm);
        }

        let recipe = read_open_recipe(node, album, text).await;
        recipe
            .map(Wanted::Filters)
            .map_err(|failure| if has_lab { ask_for_text(failure, text) } else { failure })
    }

    fn order_for(&self, album: &Album, image: &Image, wording: Wording) -> Result<Order> {
        match self {
            Wanted::Filters(recipe) => recipe_for(album, image, recipe, wording).map(Order::Filters),
            Wanted::Algorithm(call) => Ok(Order::Algorithm(call.clone())),
        }
    }
}

pub(super) struct Planned {
    pub report: FilteredImages,
    pub batches: Vec<Batch>,
    /// Offers a stronger recipe, if this one hardly shows.
    pub hint: Option<String>,
}

/// Finds the images that the command means, and returns those that are still to be filtered. The report has the others.
pub(super) fn plan(
    node: &Snapshot,
    album: &Album,
    select: &SelectFlags,
    wanted: &Wanted,
    wording: Wording,
) -> Result<Planned> {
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
    let (recipe, hint) = match wanted {
        Wanted::Algorithm(call) => (call.to_string(), None),
        Wanted::Filters(recipe) => {
            let images = || selected.iter().map(|view| &view.image);
            let hint = advise_stronger(
                &recipe.to_string(),
                images().map(|image| size_of_photo(album, image, wording)),
            );
            (text_for_report(album, images(), recipe, wording), hint)
        }
    };
    let mut report = FilteredImages { album: name, recipe, total, ..FilteredImages::default() };
    let mut hashes = BTreeSet::new();
    let mut batches: BTreeMap<String, Batch> = BTreeMap::new();
    for view in selected {
        let order = wanted.order_for(album, &view.image, wording);
        let own_order = match order.and_then(|order| order.fitted(node, album, &view.image, wording)) {
            Ok(own_order) => own_order,
            Err(failure) => {
                report.failed.push(FailedVersion::new(view.name, failure));
                continue;
            }
        };

        let own_recipe = own_order.to_string();
        if let Some((name, hash)) = known_versions.get(&(view.image.hash, own_recipe.clone())) {
            report.already.push(KnownVersion { source: view.name, name: name.clone(), hash: hash.into() });
        } else if !commands_core::common::transfers::is_within_reach(node, &view.image.hash) {
            let is_only_entry = commands_core::common::holders::was_never_brought(node, &view.image.hash);
            let message = if is_only_entry { "nobody has brought its file" } else { "not downloaded yet" };
            report.failed.push(FailedVersion {
                source: view.name,
                code: Code::NotFound,
                message: message.to_owned(),
                hint: commands_core::common::holders::holders_hint(node, &view.image.hash),
            });
        } else if hashes.insert(view.image.hash) {
            let (_, images) = batches.entry(own_recipe).or_insert((own_order, Vec::new()));
            images.push((view.name, view.image));
        } else {
            // The same file under two names has one version.
            report.total -= 1;
        }
    }
    Ok(Planned { report, batches: batches.into_values().collect(), hint })
}
