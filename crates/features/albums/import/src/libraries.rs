//! Knows the folders in which Apple's programs and Immich keep their photos. Both note only in a database, which is not read, what
//! their user has hidden or deleted.

use std::path::Path;

use crate::side_files::has_ending;

/// Those of Apple's Photos, iPhoto and Aperture.
const APPLE_ENDINGS: [&str; 5] =
    ["photoslibrary", "photolibrary", "migratedphotolibrary", "aplibrary", "migratedaplibrary"];
/// By these files a library of Apple is known whose name has no such ending.
const APPLE_DATABASES: [&str; 4] =
    ["database/Photos.sqlite", "database/photos.db", "Database/apdb/Library.apdb", "AlbumData.xml"];
/// Immich's folders of previews, converted films and users' portraits.
const IMMICH_COPIES: [&str; 3] = ["thumbs", "encoded-video", "profile"];
/// Immich's folders of originals.
const IMMICH_ORIGINALS: [&str; 2] = ["library", "upload"];
/// Immich puts this file into each of its folders.
const IMMICH_MARKER: &str = ".immich";

/// Why a library of Apple is not searched.
pub const APPLE_LIBRARY: &str = "a library of Apple's Photos";
/// What to do instead.
pub const APPLE_LIBRARY_HINT: &str = "it also holds your hidden and deleted photos; in Photos, select what you want, choose File > \
    Export > Export Unmodified Originals with \"Export IPTC as XMP\", and add that folder";

/// What is said when files are added from inside a library.
pub const LIBRARY_WARNING: &str =
    "its program's database is not read, so photos that are hidden or deleted there are added too";

pub(super) fn is_named_as_apple_library(folder: &Path) -> bool {
    has_ending(folder, &APPLE_ENDINGS)
}

pub(super) fn is_apple_library(folder: &Path) -> bool {
    is_named_as_apple_library(folder) || APPLE_DATABASES.iter().any(|file| folder.join(file).is_file())
}

/// Whether a link leads to a library of Apple, or into one.
pub(super) fn leads_into_apple_library(link: &Path) -> bool {
    link.canonicalize().is_ok_and(|target| target.ancestors().any(is_apple_library))
}

/// Whether Immich has marked this as one of its folders of copies.
pub(super) fn is_marked_as_immich_copies(folder: &Path) -> bool {
    is_marked(folder, &IMMICH_COPIES)
}

/// Whether this is a user's folder among Immich's copies. Older versions set no marker, and archives and uploads lose it.
pub(super) fn is_named_as_immich_copies(folder: &Path) -> bool {
    is_of_user(folder, &IMMICH_COPIES)
}

/// The library that a folder lies in, if its files may be hidden or deleted there.
pub(crate) fn library_around(folder: &Path) -> Option<&Path> {
    folder.ancestors().find(|above| {
        is_apple_library(above) || is_marked(above, &IMMICH_ORIGINALS) || is_of_user(above, &IMMICH_ORIGINALS)
    })
}

fn has_name(folder: &Path, names: &[&str]) -> bool {
    folder.file_name().is_some_and(|found| names.iter().any(|name| found.eq_ignore_ascii_case(name)))
}

fn is_marked(folder: &Path, names: &[&str]) -> bool {
    has_name(folder, names) && folder.join(IMMICH_MARKER).is_file()
}

/// Immich names each user's folder by a UUID.
fn is_of_user(folder: &Path, parent_names: &[&str]) -> bool {
    let name = folder.file_name().unwrap_or_default().to_string_lossy();
    let is_uuid = name.split('-').map(str::len).eq([8, 4, 4, 4, 12])
        && name.chars().all(|sign| sign == '-' || sign.is_ascii_hexdigit());

    is_uuid && folder.parent().is_some_and(|parent| has_name(parent, parent_names))
}
