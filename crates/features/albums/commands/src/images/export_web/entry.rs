//! An image of an exported page, and the names of its files.

use std::ops::Deref;

use commands_core::outsiders::OutgoingPhoto;

/// Hex digits of an id.
const ID_DIGITS: usize = 16;

pub struct Entry {
    photo: OutgoingPhoto,
    /// Names it in the page's addresses and files.
    pub id: String,
}

impl Deref for Entry {
    type Target = OutgoingPhoto;

    fn deref(&self) -> &OutgoingPhoto {
        &self.photo
    }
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

impl Entry {
    pub fn new(photo: OutgoingPhoto) -> Self {
        Entry { id: public_id(&photo.view.image.hash.hex()), photo }
    }

    /// The oldest is the least, and those without a date are before it.
    pub fn order(&self) -> (Option<&str>, &str) {
        (self.view.image.taken.as_deref(), &self.view.name)
    }

    pub(crate) fn small_file(&self) -> String {
        picture_file(&self.id, self.turn, "small")
    }

    pub(crate) fn large_file(&self) -> String {
        picture_file(&self.id, self.turn, "large")
    }

    /// A film is written as it was taken, and the page turns it.
    pub(crate) fn film_file(&self) -> Option<String> {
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
