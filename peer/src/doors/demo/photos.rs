//! `calotype demo --photos DIR`: chooses some of the user's own photos for the demo's album, in place of painted pictures.

use std::path::{Path, PathBuf};

use codec::Media;

use cli::api::{Code, Failure, Result};
use cli::ui::bytes;

/// How many of the user's photos the demo uses. The rest of a large folder is left out to keep the demo short.
const PHOTOS_MAX: usize = 24;
/// How many bytes the user's photos may have together.
const PHOTOS_BYTES_MAX: u64 = 64 * 1024 * 1024;
/// How many levels of folders below the given one are searched for photos.
const DEPTH_MAX: usize = 8;

/// Names that the steps give to painted pictures. The user's photos with one of these names are left out, because the steps
/// look for their pictures by name.
const PAINTED_NAMES: [&str; 10] = [
    "lake.jpg", "harbour.jpg", "pier.jpg", "island.jpg", "meadow.jpg", "panorama.bmp", "camp.jpg",
    "late.jpg", "after.jpg", "raft.jpg",
];

/// Finds the user's photos: the images in `dir` and the folders below it, sorted by path, up to the demo's limits. Also
/// returns how many images were left out.
///
/// Fails with `not_found` if the folder does not exist or has no image, with `exists` if all images have names of
/// painted pictures, and with `too_large` if the first of the others is too large.
pub(crate) fn photos_in(dir: &Path) -> Result<(Vec<PathBuf>, usize)> {
    let dir_name = dir.display();
    let mut images = Vec::new();
    let levels_above = 0;
    find_images(dir, levels_above, &mut images).map_err(|e| {
        let hint = "name a folder with photos: calotype demo --photos ~/Pictures/trip";
        Failure::new(Code::NotFound, format!("cannot read the folder {dir_name}: {e}"), hint)
    })?;
    if images.is_empty() {
        return Err(Failure::new(
            Code::NotFound,
            format!("no image in {dir_name}"),
            "JPEG, PNG, GIF, WebP, BMP and TIFF are images here; without --photos the demo paints its own",
        ));
    }
    let image_count = images.len();
    images.retain(|(path, _)| {
        path.file_name().and_then(|name| name.to_str()).is_some_and(|name| !PAINTED_NAMES.contains(&name))
    });
    if images.is_empty() {
        let why = format!("all images in {dir_name} have names that the demo gives to its own pictures");
        return Err(Failure::new(Code::Exists, why, "rename one of them, or name another folder"));
    }
    let mut photos = Vec::new();
    let mut bytes_left = PHOTOS_BYTES_MAX;
    for (path, size) in images.into_iter().take(PHOTOS_MAX) {
        if size > bytes_left {
            break;
        }
        bytes_left -= size;
        photos.push(path);
    }
    if photos.is_empty() {
        let why = format!("the first image in {dir_name} is larger than {}", bytes(PHOTOS_BYTES_MAX));
        return Err(Failure::new(Code::TooLarge, why, "name a folder with smaller photos"));
    }
    let left_out = image_count - photos.len();
    Ok((photos, left_out))
}

/// Adds the path and size of each image in `dir` and the folders below it to `images`. `dir` is `depth` levels below the folder
/// that the user has named.
fn find_images(dir: &Path, depth: usize, images: &mut Vec<(PathBuf, u64)>) -> std::io::Result<()> {
    use std::io::Read as _;
    let mut paths: Vec<PathBuf> =
        std::fs::read_dir(dir)?.filter_map(Result::ok).map(|entry| entry.path()).collect();
    paths.sort();
    for path in paths {
        let Ok(metadata) = std::fs::symlink_metadata(&path) else { continue };
        if metadata.is_dir() && depth < DEPTH_MAX {
            // Folders below that cannot be read are skipped: the user did not name them.
            let _ = find_images(&path, depth + 1, images);
        } else if metadata.is_file() {
            let mut head = Vec::new();
            let read = std::fs::File::open(&path).and_then(|file| file.take(64).read_to_end(&mut head));
            if read.is_ok() && Media::sniff(&head).is_ok() {
                images.push((path, metadata.len()));
            }
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::super::pictures::{self, Seed};
    use super::*;

    #[test]
    fn photos_are_found_by_content() {
        let dir = tempfile::tempdir().unwrap();
        let none = photos_in(dir.path()).unwrap_err();
        assert_eq!(none.code, Code::NotFound);
        std::fs::write(dir.path().join("a.jpg"), "no picture at all").unwrap();
        assert_eq!(photos_in(dir.path()).unwrap_err().code, Code::NotFound);
        std::fs::create_dir(dir.path().join("below")).unwrap();
        pictures::paint_one(&dir.path().join("below/b"), Seed(1)).unwrap();
        let (photos, left_out) = photos_in(dir.path()).unwrap();
        assert_eq!((photos, left_out), (vec![dir.path().join("below/b")], 0));
        assert_eq!(photos_in(&dir.path().join("nowhere")).unwrap_err().code, Code::NotFound);
    }

    #[test]
    fn photos_with_the_names_of_painted_pictures_are_left_out() {
        let dir = tempfile::tempdir().unwrap();
        pictures::paint_one(&dir.path().join("lake.jpg"), Seed(1)).unwrap();
        assert_eq!(photos_in(dir.path()).unwrap_err().code, Code::Exists);
        pictures::paint_one(&dir.path().join("sea.jpg"), Seed(2)).unwrap();
        assert_eq!(photos_in(dir.path()).unwrap(), (vec![dir.path().join("sea.jpg")], 1));
    }
}
