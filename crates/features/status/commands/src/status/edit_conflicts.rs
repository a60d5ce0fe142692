//! The photos that exports and links leave out because their edits are in conflict. That concerns every member, whoever made them.

use commands_core::outsiders::cuts::Edits;
use commands_core::prelude::*;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct EditConflicts {
    pub album: String,
    /// The names of the photos.
    pub images: Vec<String>,
}

impl EditConflicts {
    /// One for each album that has such photos.
    pub(super) fn find(node: &Snapshot) -> Vec<Self> {
        let of_album = |album: &Album| {
            let edits = Edits::of(album);
            let withheld =
                album.photos_chosen_again().into_iter().filter(|photo| edits.lost_cut(photo).is_some());

            let mut images: Vec<String> =
                withheld.filter_map(|photo| Some(album.images_of_blob(&photo).pop()?.name)).collect();
            images.sort();
            (!images.is_empty()).then(|| EditConflicts { album: album.name().to_owned(), images })
        };
        node.engine.albums().filter_map(of_album).collect()
    }

    pub(super) fn text(&self) -> String {
        let (names, album) = (human::list_names(&self.images, 3), shorten(&self.album, IMAGE_NAME_COLUMNS));
        format!(
            "links and exported pages of {album} leave out {names} until somebody chooses an edit; see \0/info NAME"
        )
    }
}
