//! `filter` with several names or with a pattern.
//!
//! It is a request of its own, since an older node would ignore names in a [`FilterMany`], and filter all images.

use crdt::ImageView;

use super::{Filter, FilterAtLab, FilterMany};
use crate::prelude::*;
use crate::selection::image_choice::{ImageChoice, means_one_image};
use crate::selection::select::SelectFlags;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct FilterNamed {
    /// Names of images, or patterns.
    pub names: Vec<String>,
    pub filter: FilterMany,
}

impl Command for FilterNamed {
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const IS_AWAITED_AFTER_STOP: bool = true;
    takes_flags!();

    fn typed_names(&mut self) -> Option<TypedNames<'_>> {
        Some(TypedNames::new(&self.filter.album, &mut self.names))
    }

    fn changes(&self) -> bool {
        true
    }

    fn album(&self) -> Option<&str> {
        self.filter.album.as_deref()
    }

    fn selection(&mut self) -> Option<(Option<&str>, &mut SelectFlags)> {
        self.filter.selection()
    }

    async fn run(self, node: &Handle, progress_sender: &ProgressSender) -> Result<Reply> {
        let Self { names, mut filter } = self;

        // `a[1].jpg` looks like a pattern. If an image has that name, the reply is that for one image.
        if let [name] = &names[..]
            && !filter.select.narrows()
            && means_one_image(node, filter.album.as_deref(), name).await?
        {
            let FilterMany { album, recipe, lab, together, .. } = filter;
            let name = name.clone();
            let request: Request = match lab {
                Some(lab) => FilterAtLab { album, name, recipe, new_name: None, lab }.into(),
                None => Filter { album, name, recipe, new_name: None, together }.into(),
            };
            return request.carry_out_boxed(node.clone(), progress_sender.clone()).await;
        }

        let album_id = crate::images::adding::require_right_to_add(node, filter.album.clone()).await?;
        let choice = ImageChoice { names, select: filter.select };
        let find_images = move |node: &Snapshot| images_to_filter(node, album_here(node, album_id)?, &choice);
        let views = node.read_snapshot(find_images).await??;

        // The current album may change while this command runs.
        filter.album = Some(album_id.hex());
        filter.select = SelectFlags::of_entries(views);
        filter.run(node, progress_sender).await
    }
}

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
