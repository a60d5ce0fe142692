//! An image of an exported page, and the names of its files.

use codec::UndecodedMedia;
use crdt::ImageView;
use node::stacks::{Part, Reach, Stacks};

use crate::prelude::*;

/// Hex digits of an id.
const ID_DIGITS: usize = 16;

pub(crate) struct Entry {
    pub view: ImageView,
    /// Names it in the page's addresses and files.
    pub id: String,
    /// Degrees by which it is shown turned.
    pub turn: u16,
    pub caption: Option<String>,
    /// What plays: the image itself, or the film of its Live Photo.
    pub film: Option<ImageView>,
}

/// Stands for a file or an album in public. It is the same in each export, and does not tell the hash by which members know it.
pub(super) fn public_id(hash_in_hex: &str) -> String {
    let key = blake3::derive_key("calotype export --web id", hash_in_hex.as_bytes());
    blake3::Hash::from(key).to_hex()[..ID_DIGITS].to_owned()
}

/// Whether a file of this name is one that an export writes for an image.
pub(super) fn is_file_of_an_entry(name: &str) -> bool {
    let has_id = name.bytes().take_while(u8::is_ascii_hexdigit).count() == ID_DIGITS;
    has_id && ["-small.jpg", "-large.jpg", "-film.mp4"].iter().any(|ending| name.ends_with(ending))
}

/// Its type, if calotype does not decode it.
pub(crate) fn undecoded_kind(view: &ImageView) -> Option<UndecodedMedia> {
    UndecodedMedia::from_mime(&view.image.shape.as_ref()?.media)
}

impl Entry {
    pub fn new(album: &Album, stacks: &Stacks, mut view: ImageView) -> Self {
        let hash = view.image.hash;
        let is_live_film = |file: &BlobHash| stacks.place(file).is_some_and(|place| place.part == Part::Film);
        let film = match undecoded_kind(&view).is_some_and(UndecodedMedia::is_film) {
            true => Some(view.clone()),
            false => {
                let film = stacks.others([hash], Reach::PairBeneath).into_iter().find(is_live_film);
                film.and_then(|film| album.images_of_blob(&film).into_iter().next())
            }
        };
        let caption = album.caption(&hash).map(str::to_owned);
        if let Some(version) = stacks.shown(album, &hash) {
            view.image = crdt::fact::Image { taken: view.image.taken, ..version.image };
        }
        let hash = view.image.hash;
        Entry { id: public_id(&hash.hex()), turn: album.turn(&hash), caption, film, view }
    }

    pub fn is_film(&self) -> bool {
        self.film.as_ref().is_some_and(|film| film.image.hash == self.view.image.hash)
    }

    /// The oldest is the least, and those without a date are before it.
    pub fn order(&self) -> (Option<&str>, &str) {
        (self.view.image.taken.as_deref(), &self.view.name)
    }

    pub fn small_file(&self) -> String {
        picture_file(&self.id, self.turn, "small")
    }

    pub fn large_file(&self) -> String {
        picture_file(&self.id, self.turn, "large")
    }

    /// A film is written as it was taken, and the page turns it.
    pub fn film_file(&self) -> Option<String> {
        let id = public_id(&self.film.as_ref()?.image.hash.hex());
        Some(format!("{}/{id}-film.mp4", &id[..1]))
    }

    /// All files that it may have.
    pub fn files(&self) -> impl Iterator<Item = String> + use<> {
        [self.small_file(), self.large_file()].into_iter().chain(self.film_file())
    }
}

/// The files are spread over sixteen folders, since one folder of a stick with FAT32 holds only about 16,000 such names.
fn picture_file(id: &str, turn: u16, size: &str) -> String {
    format!("{}/{id}-{turn}-{size}.jpg", &id[..1])
}
