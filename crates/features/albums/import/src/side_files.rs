//! Knows the files and folders that hold pictures, but not those that people mean when they add a folder: small copies that cameras and
//! programs make for themselves, deleted files, hidden ones, and those of other services in Google's export. It goes by names alone.

use std::path::Path;

use crate::libraries::{APPLE_LIBRARY, is_named_as_apple_library, is_named_as_immich_copies};
use crate::library::{NOT_OF_PHOTOS, is_other_google_service};

/// Folders of thumbnails and deleted files, which NAS devices and Windows put beside the photos.
const STORAGE_FOLDERS: [&str; 8] = [
    "@eadir", "@__thumb", "@recycle", "@recently-snapshot", "#recycle", "#snapshot", "$recycle.bin",
    "system volume information",
];
/// GoPro's and DJI's films for the phone, and the first picture of a film.
pub(super) const CAMERA_COPY_ENDINGS: [&str; 3] = ["lrv", "lrf", "thm"];
/// Files in which cameras and programs keep what they know of photos: sidecars, the edits of Apple, RawTherapee, ART, DxO, ON1,
/// Capture One and Nikon, notes of Sony's films and of PhotoPrism, subtitles, tracks and the dates of camcorders' films.
const SIDE_ENDINGS: [&str; 15] = [
    "xmp", "json", "csv", "aae", "pp3", "arp", "dop", "on1", "cos", "nksc", "xml", "yml", "srt", "gpx", "moi",
];
pub(super) const UNFINISHED: &str = "a temporary file, until it is renamed";
const STORAGE_FILES: &str = "thumbnails or deleted files";
const CAMERA_COPY: &str = "the camera's small copy";
pub(super) const PROGRAM_COPY: &str = "a photo program's own copies";

pub(super) fn has_ending(path: &Path, endings: &[&str]) -> bool {
    path.extension().is_some_and(|found| endings.iter().any(|ending| found.eq_ignore_ascii_case(ending)))
}

pub(super) fn is_side_file(file: &Path) -> bool {
    has_ending(file, &SIDE_ENDINGS) || is_picasas(file)
}

/// Picasa keeps the stars and faces of a folder in it.
fn is_picasas(file: &Path) -> bool {
    file.file_name()
        .is_some_and(|name| [".picasa.ini", "picasa.ini"].iter().any(|it| name.eq_ignore_ascii_case(it)))
}

pub(super) fn is_unfinished(file: &Path) -> bool {
    has_ending(file, &platform::scratch::TEMPORARY_ENDINGS)
}

/// Why a search leaves out this file or folder, if it does.
pub(super) fn reason_to_pass_over(path: &Path, is_folder: bool) -> Option<&'static str> {
    let lower = |path: Option<&Path>| Some(path?.file_name()?.to_string_lossy().to_ascii_lowercase());
    let (name, parent) = (lower(Some(path))?, lower(path.parent()).unwrap_or_default());
    match &name[..] {
        _ if name.starts_with('.') && !is_picasas(path) => Some("hidden"),
        _ if !is_folder => has_ending(path, &CAMERA_COPY_ENDINGS).then_some(CAMERA_COPY),
        // Sony's and Panasonic's.
        "thmbnl" | "avchdtn" => Some(CAMERA_COPY),
        "sub" if matches!(&parent[..], "m4root" | "xdroot") => Some(CAMERA_COPY),
        // Safari keeps `a.jpg` in the folder `a.jpg.download`.
        _ if name.ends_with(".download") => Some(UNFINISHED),
        _ if is_named_as_apple_library(path) => Some(APPLE_LIBRARY),
        _ if is_named_as_immich_copies(path) || name.ends_with(".lrdata") => Some(PROGRAM_COPY),
        _ if STORAGE_FOLDERS.contains(&&name[..]) => Some(STORAGE_FILES),
        _ => is_other_google_service(path).then_some(NOT_OF_PHOTOS),
    }
}

/// Whether a search leaves this file or folder out because it has only small copies of other pictures, or deleted ones.
pub(super) fn is_copy_or_deleted(path: &Path, is_folder: bool) -> bool {
    // Android keeps its thumbnails and deleted photos under these hidden names, and Linux and macOS their trash on a USB drive.
    let name = path.file_name().unwrap_or_default().to_string_lossy().to_ascii_lowercase();
    if name == ".thumbnails" || name.starts_with(".trash") {
        return true;
    }

    matches!(reason_to_pass_over(path, is_folder), Some(CAMERA_COPY | PROGRAM_COPY | STORAGE_FILES))
}
