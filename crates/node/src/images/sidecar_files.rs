//! Finds out when a photo was taken from files beside it, if the photo itself does not say it: `x.jpg.xmp` and `x.xmp`, which
//! photo programs write, and the JSON files of Google's export (Takeout).

use std::path::{Path, PathBuf};

use crate::blobs::blocking;
use decoder::{Decoder, explain};

/// Largest size of such a file, in bytes.
const SIDECAR_BYTES_MAX: u64 = 1 << 20;
/// After this many characters Google's export cuts a name, the ending not counted.
const GOOGLE_NAME_CHARS_MAX: usize = 46;

/// When a photo or film was taken, according to the first file beside it that says so.
pub async fn find_time_taken(decoder: &Decoder, photo: &Path) -> Option<codec::Moment> {
    let paths = possible_paths(photo);
    let existing =
        blocking(move || paths.into_iter().filter(|path| path.is_file()).collect::<Vec<_>>()).await;
    for path in existing {
        let bytes = blocking(move || explain::read_file(&path, SIDECAR_BYTES_MAX).ok()).await;
        let Some(bytes) = bytes else { continue };
        if let Ok(Some(taken)) = decoder.capture_time(&bytes).await {
            return Some(taken);
        }
    }
    None
}

/// The paths of files that may belong to a photo, the most specific first.
fn possible_paths(photo: &Path) -> Vec<PathBuf> {
    let Some(name) = photo.file_name().and_then(|name| name.to_str()) else { return Vec::new() };
    let stem = name.rsplit_once('.').map_or(name, |(stem, _)| stem);
    let mut names: Vec<String> = [name, stem]
        .iter()
        .flat_map(|base| ["xmp", "XMP"].map(|ending| format!("{base}.{ending}")))
        .collect();
    // If two photos have the same name, Google's export calls the second one `a(1).jpg`, and the file that belongs to it
    // `a.jpg(1).json`.
    let (plain_name, number) = split_number(name);
    // A picture that was edited in Google Photos shares the file of its original.
    let plain_name = plain_name.replacen("-edited.", ".", 1);
    for suffix in [".supplemental-metadata", ""] {
        let cut_name: String = format!("{plain_name}{suffix}").chars().take(GOOGLE_NAME_CHARS_MAX).collect();
        names.push(format!("{cut_name}{number}.json"));
    }
    names.into_iter().map(|name| photo.with_file_name(name)).collect()
}

/// Splits `a(1).jpg` into `a.jpg` and `(1)`.
fn split_number(name: &str) -> (String, &str) {
    let parts = name.rsplit_once('.').and_then(|(stem, ending)| {
        let (plain_stem, number) = stem.split_at(stem.rfind('(')?);
        let digits = number.strip_prefix('(')?.strip_suffix(')')?;
        let is_number = !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit());
        is_number.then(|| (format!("{plain_stem}.{ending}"), number))
    });
    parts.unwrap_or_else(|| (name.to_owned(), ""))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_photo_is_found_together_with_the_file_beside_it() {
        let check = |photo: &str, beside: &str| {
            let paths = possible_paths(&Path::new("/photos").join(photo));
            assert!(paths.contains(&Path::new("/photos").join(beside)), "{photo}: {paths:?}");
        };
        check("IMG_1.jpg", "IMG_1.jpg.xmp");
        check("IMG_1.jpg", "IMG_1.xmp");
        check("IMG_1.HEIC", "IMG_1.HEIC.supplemental-metadata.json");
        check("IMG_1.jpg", "IMG_1.jpg.json");
        check("IMG_1(2).jpg", "IMG_1.jpg.supplemental-metadata(2).json");
        check("IMG_1(2).jpg", "IMG_1.jpg(2).json");
        check("IMG_1-edited.jpg", "IMG_1.jpg.supplemental-metadata.json");
        check("PXL_20240714_163005123.MP.jpg", "PXL_20240714_163005123.MP.jpg.supplemental-met.json");
        check("noending", "noending.json");
        check("IMG (a).jpg", "IMG (a).jpg.json");
    }
}
