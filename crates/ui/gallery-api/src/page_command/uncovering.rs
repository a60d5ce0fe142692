//! What the gallery's editor would show although a crop or a `hide` leaves it out. All other commands of the page
//! declare that themselves (`Command::REVEALS`).

use node::stacks;

use super::change::{FilterPurpose, FilterWish};
use commands_core::entrances::worth_asking::worth_asking;
use commands_core::outsiders::cuts::{Edits, Lineage};
use commands_core::outsiders::hidden_parts::HiddenParts;
use commands_core::prelude::*;
use editing_commands::editing::versions::read_open_recipe;
use editing_commands::editing::versions::sizing::recipe_for;
use editing_commands::editing::versions::upright::Wording;

/// Only the editor's whole recipe for one image can uncover something. Added steps never do.
pub(super) async fn by_editor(
    node: &Handle,
    album_label: Option<AlbumLabel>,
    wish: FilterWish,
) -> Result<Vec<UncoveredPhoto>> {
    let FilterWish { images, recipe, purpose, began_from, .. } = wish;
    let is_separate = match purpose {
        FilterPurpose::ReplaceEdit => false,
        FilterPurpose::Separate => true,
        FilterPurpose::AddVersion | FilterPurpose::AddSteps => return Ok(Vec::new()),
    };
    let [image] = &images[..] else { return Ok(Vec::new()) };
    let source = image.hash.0;

    // Reading a recipe may decode other photos. No further step uncovers what the source itself does not.
    let label = album_label.clone();
    let find_source = move |node: &Snapshot| {
        let album = node.album(label.as_deref()).ok()?;
        let own = Edits::of(album).uncovered_by_file(&stacks::current(node, album), source);
        // No album knows later what a separate photo was made of, so this is the last chance to ask the other albums.
        own.or_else(|| {
            HiddenParts::in_other_albums(node, album).shown_by_file(source).filter(|_| is_separate)
        })
    };
    if node.read_snapshot(find_source).await?.is_none() {
        return Ok(Vec::new());
    }

    let Ok(recipe) = read_open_recipe(node, album_label.as_deref(), &recipe).await else {
        return Ok(Vec::new());
    };
    let judge = move |node: &Snapshot| {
        let album = node.album(album_label.as_deref()).ok()?;
        let steps =
            recipe_for(album, &album.images_of_blob(&source).pop()?.image, &recipe, Wording::Editor).ok()?;
        let stacks = stacks::current(node, album);
        let edits = Edits::of(album);

        let picture = edits.lineage(source).map(|lineage| lineage.followed_by(&steps.to_string()));
        let photo = stacks.top_above(&source).unwrap_or(source);

        // What others have cropped or hidden since the editor was opened stays.
        let merged = began_from.zip(picture.as_ref()).and_then(|(base, new)| {
            let merged = edits.merge_with_shown(&stacks, photo, base, new)?;
            Some(Lineage::new(new.original, &merged.edit.to_string()))
        });
        let picture = merged.or(picture);
        let own = edits.uncovered_by(&stacks, photo, picture.as_ref());
        if !is_separate {
            return own;
        }

        // Only boxes count, because whoever crops the next print out of a scan wants another part of it.
        let own_box = own.filter(|photo| photo.hides);
        own_box.or_else(|| HiddenParts::in_other_albums(node, album).shown_by(source, picture.as_ref()))
    };
    node.read_snapshot(move |node| worth_asking(node, Vec::from_iter(judge(node)))).await
}
