//! The photos that were picked for one link, which then shows no others of its album.

use std::sync::Arc;

use crdt::ImageView;

use crate::prelude::*;
use crate::selection::image_choice::ImageChoice;
use crate::selection::select::SelectFlags;

/// The list goes along with each request of a guest, so it has to stay small.
const CHOSEN_PHOTOS_MAX: usize = 1000;

/// Each photo is known by the file at the top of its stack, which stays the same when it is renamed or edited.
/// The default is no photo.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub struct ChosenPhotos(Arc<BTreeSet<BlobHash>>);

impl ChosenPhotos {
    /// The photos to which these entries belong. Errors: `too_large`; `usage` for a version that the album does not show.
    pub fn of_entries(node: &Snapshot, album: &Album, entries: &[ImageView]) -> Result<Self> {
        let stacks = node::stacks::current(node, album);

        let mut tops = BTreeSet::new();
        for entry in entries {
            let file = entry.image.hash;
            let top = stacks.top_above(&file).unwrap_or(file);

            // Whoever looks at a crop and shares it does not mean the whole photo, which is what the link would show.
            let shown = stacks.shown(album, &top).map_or(top, |edit| edit.image.hash);
            if entry.image.version.is_some() && file != top && file != shown {
                let name = shorten(&entry.name, IMAGE_NAME_COLUMNS);
                let why =
                    format!("a link shows the picture that the album shows, and {name} is another version");
                return Err(Failure::new(Code::Usage, why, "let the album show this version first"));
            }
            tops.insert(top);
        }

        if tops.len() > CHOSEN_PHOTOS_MAX {
            let why = format!("a link can have at most {CHOSEN_PHOTOS_MAX} chosen photos");
            return Err(Failure::new(Code::TooLarge, why, "put them into an album, and share that"));
        }
        Ok(ChosenPhotos(Arc::new(tops)))
    }

    /// The photos that typed names and flags select now. Errors: `not_found` if there is none; those of `of_entries`.
    pub fn selected_by(node: &Snapshot, album: &Album, mut select: SelectFlags) -> Result<Self> {
        let names = std::mem::take(&mut select.typed_names);
        let entries = ImageChoice { names, select }.with_stacks(true).find(node, album)?;
        Self::of_entries(node, album, &entries)
    }

    /// These and some more, which are the tops of their stacks.
    pub fn with(&self, tops: impl Iterator<Item = BlobHash>) -> Self {
        ChosenPhotos(Arc::new(self.0.iter().copied().chain(tops).collect()))
    }

    pub fn count(&self) -> u64 {
        self.0.len() as u64
    }

    pub(crate) fn contains(&self, top: &BlobHash) -> bool {
        self.0.contains(top)
    }
}

/// The hashes in hex, with blanks between them.
impl From<ChosenPhotos> for String {
    fn from(chosen: ChosenPhotos) -> String {
        chosen.0.iter().map(BlobHash::hex).collect::<Vec<_>>().join(" ")
    }
}

impl TryFrom<String> for ChosenPhotos {
    type Error = &'static str;

    fn try_from(text: String) -> std::result::Result<Self, Self::Error> {
        let files: Option<BTreeSet<BlobHash>> = text.split_whitespace().map(BlobHash::from_hex).collect();
        let files = files.ok_or("a chosen photo is not named by a hash")?;
        Ok(ChosenPhotos(Arc::new(files)))
    }
}
