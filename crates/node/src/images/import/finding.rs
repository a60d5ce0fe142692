//! The first step of an import: turns the paths that the user named into a list of files. A named file is always taken. A folder
//! is searched, with the folders in it, for what looks like a photo or a video.

use std::path::{Path, PathBuf};

use messages::Code;

use super::{FailedFile, failed_file};

/// Folders of thumbnails and deleted files, which NAS devices and Windows put beside the photos.
const IGNORED_FOLDERS: [&str; 8] = [
    "@eaDir", "@__thumb", "@Recycle", "@Recently-Snapshot", "#recycle", "#snapshot", "$RECYCLE.BIN",
    "System Volume Information",
];

/// File name endings of the supported photos and videos.
const IMAGE_ENDINGS: [&str; 22] = [
    "jpg", "jpeg", "png", "gif", "webp", "bmp", "tif", "tiff", "heic", "heif", "hif", "avif", "jxl", "dng",
    "cr2", "cr3", "nef", "arw", "raf", "mp4", "m4v", "mov",
];

/// How many folders inside each other are searched.
const DEPTH_MAX: usize = 32;

/// What was found at a path.
pub enum FoundPath {
    /// A file that the user named, or one in a folder that looks like a photo or a video.
    File(PathBuf),
    /// A photo or video in a folder, of a kind that is not supported, with the name of that kind.
    Unsupported(PathBuf, &'static str),
    /// A file in a folder that is neither a photo nor a video.
    OtherFile,
    Failed(FailedFile),
}

/// Calls `on_found` for every path, and for every file in folders, sorted by name. A folder without photos and videos is a
/// failure.
pub fn find_files(paths: &[PathBuf], on_found: &mut dyn FnMut(FoundPath)) {
    for path in paths {
        if !path.is_dir() {
            on_found(FoundPath::File(path.clone()));
            continue;
        }
        let mut image_count = 0;
        let depth = 0;
        search_folder(path, depth, &mut |found| {
            image_count += usize::from(matches!(found, FoundPath::File(_) | FoundPath::Unsupported(..)));
            on_found(found);
        });
        if image_count == 0 {
            let message = "no image in this folder".to_owned();
            let hint = "JPEG, HEIC, PNG, TIFF, RAW, MP4 and MOV are taken, among others";
            on_found(FoundPath::Failed(failed_file(path, Code::NotFound, message, hint)));
        }
    }
}

fn search_folder(folder: &Path, depth: usize, on_found: &mut dyn FnMut(FoundPath)) {
    let mut paths: Vec<_> = match std::fs::read_dir(folder) {
        Ok(entries) => entries.filter_map(Result::ok).map(|entry| entry.path()).collect(),
        Err(error) => {
            let (message, hint) = (format!("cannot be read: {error}"), "check the folder's permissions");
            return on_found(FoundPath::Failed(failed_file(folder, Code::NotFound, message, hint)));
        }
    };
    paths.sort();
    for path in paths {
        let Ok(kind) = std::fs::symlink_metadata(&path).map(|metadata| metadata.file_type()) else {
            continue;
        };
        let is_hidden = path.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(b"."));
        if is_hidden {
            continue;
        }
        // Links are not followed: a folder may link to itself.
        if kind.is_dir() && depth < DEPTH_MAX {
            let is_ignored =
                path.file_name().is_some_and(|name| IGNORED_FOLDERS.iter().any(|ignored| name == *ignored));
            if !is_ignored {
                search_folder(&path, depth + 1, on_found);
            }
        } else if kind.is_file() {
            on_found(classify_file(path));
        }
    }
}

/// What a file in a folder is, judged by its first bytes. A file that only its name calls an image is listed too: it fails
/// later, and the user hears of it.
fn classify_file(path: PathBuf) -> FoundPath {
    use std::io::Read as _;
    /// Bytes from which a file's kind is told.
    const HEAD_BYTES: u64 = 64;
    let mut head = Vec::new();
    let read = std::fs::File::open(&path).and_then(|file| file.take(HEAD_BYTES).read_to_end(&mut head));
    if read.is_ok()
        && let Some(kind) = codec::refused_media_name(&head)
    {
        return FoundPath::Unsupported(path, kind);
    }
    let ending = path.extension().and_then(|ending| ending.to_str()).map(str::to_ascii_lowercase);
    let has_image_ending = ending.is_some_and(|ending| IMAGE_ENDINGS.contains(&ending.as_str()));
    let has_image_head = read.is_ok() && codec::file_name_endings(&head).is_some();
    if has_image_ending || has_image_head { FoundPath::File(path) } else { FoundPath::OtherFile }
}
