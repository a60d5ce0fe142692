//! Which images `filter` means by several names or by a pattern.

use crdt::ImageView;

use commands_core::prelude::*;
use commands_core::selection::image_choice::ImageChoice;

/// The chosen images. As with `--all`, a pattern means originals: otherwise `/filter '*' sepia`, typed twice, would filter its
/// own results. It means versions if `--filter` asks for them, or if it matches nothing else.
pub(super) fn images_to_filter(
    node: &Snapshot,
    album: &Album,
    choice: &ImageChoice,
) -> Result<Vec<ImageView>> {
    let mut views = choice.find(node, album)?;
    if choice.select.filter.is_some() {
        return Ok(views);
    }

    let is_named = |view: &ImageView| {
        let means_view =
            |name: &String| matches!(album.image_named(name), crdt::Found::One(named) if named.id == view.id);
        choice.names.iter().any(means_view)
    };
    let is_wanted = |view: &ImageView| view.image.version.is_none() || is_named(view);
    if views.iter().any(is_wanted) {
        views.retain(is_wanted);
    }
    Ok(views)
}
