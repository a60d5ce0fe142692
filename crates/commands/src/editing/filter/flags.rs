//! The flags `--show` and `--separate`, for which the released structs of `filter` have no field. With either of them, a request
//! is carried out by `edit/`.

use super::{EditPhotos, Filter, FilterMany, FilterNamed};
use crate::arguments::recipe_words::has_comparative;
use crate::command::run_boxed;
use crate::prelude::*;
use crate::selection::image_choice::ImageChoice;

// The flags as they are typed.
#[derive(Args)]
pub(super) struct EditSwitches {
    /// Apply the recipe to each photo's current edit, and show the result in the album
    #[arg(long, conflicts_with_all = ["lab", "together"])]
    show: bool,
    /// Add the result as a separate photo
    #[arg(long, conflicts_with_all = ["show", "lab", "together"])]
    separate: bool,
}

/// What becomes of a filtered picture, if it is not just added as a version.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum EditKind {
    /// The steps are added to the edit that the photo shows, and it shows the result.
    Show,
    /// The result is a photo of its own.
    Separate,
}

/// The flags as they are sent.
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct FilterFlags {
    #[serde(skip_serializing_if = "Option::is_none")]
    edit: Option<EditKind>,
    /// As in [`EditPhotos`].
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    replaces: bool,
}

impl FilterFlags {
    fn typed(line: &ParsedLine) -> Option<Self> {
        let edit = match line.read("filter")? {
            EditSwitches { show: true, .. } => Some(EditKind::Show),
            EditSwitches { separate: true, .. } => Some(EditKind::Separate),
            EditSwitches { .. } => None,
        };

        // `a bit brighter` after `brighter` must not replace the larger value by the smaller one.
        let builds_on_picture = has_comparative(line.typed_words().iter().map(String::as_str));

        let replaces = edit == Some(EditKind::Show) && line.is_interactive() && !builds_on_picture;
        Some(FilterFlags { edit, replaces })
    }
}

impl TakesFlags for Filter {
    type Flags = FilterFlags;

    fn typed_flags(line: &ParsedLine) -> Option<FilterFlags> {
        FilterFlags::typed(line)
    }

    async fn run_with_flags(
        self,
        flags: FilterFlags,
        node: &Handle,
        progress_sender: &ProgressSender,
    ) -> Result<Reply> {
        let Some(kind) = flags.edit else { return run_boxed(self, node, progress_sender).await };

        let Filter { album, name, recipe, new_name, .. } = self;
        let which = ImageChoice::from_names(vec![name]);
        let edit = EditPhotos { album, which, recipe, new_name, kind, replaces: flags.replaces };
        run_boxed(edit, node, progress_sender).await
    }
}

impl TakesFlags for FilterNamed {
    type Flags = FilterFlags;

    fn typed_flags(line: &ParsedLine) -> Option<FilterFlags> {
        FilterFlags::typed(line)
    }

    async fn run_with_flags(
        self,
        flags: FilterFlags,
        node: &Handle,
        progress_sender: &ProgressSender,
    ) -> Result<Reply> {
        match flags.edit {
            Some(kind) => {
                run_boxed(edit_many(self.names, self.filter, kind, flags.replaces), node, progress_sender)
                    .await
            }
            None => run_boxed(self, node, progress_sender).await,
        }
    }
}

impl TakesFlags for FilterMany {
    type Flags = FilterFlags;

    fn typed_flags(line: &ParsedLine) -> Option<FilterFlags> {
        FilterFlags::typed(line)
    }

    async fn run_with_flags(
        self,
        flags: FilterFlags,
        node: &Handle,
        progress_sender: &ProgressSender,
    ) -> Result<Reply> {
        match flags.edit {
            Some(kind) => {
                run_boxed(edit_many(Vec::new(), self, kind, flags.replaces), node, progress_sender).await
            }
            None => run_boxed(self, node, progress_sender).await,
        }
    }
}

fn edit_many(names: Vec<String>, filter: FilterMany, kind: EditKind, replaces: bool) -> EditPhotos {
    let FilterMany { album, recipe, select, .. } = filter;
    EditPhotos { album, which: ImageChoice { names, select }, recipe, new_name: None, kind, replaces }
}
