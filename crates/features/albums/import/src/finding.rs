//! The first step of an import: turns the paths that the user named into a list of files. A named file is always taken. A folder
//! is searched, with the folders in it, for what looks like a photo or a video.

use std::collections::BTreeSet;
use std::fs::FileType;
use std::path::{Path, PathBuf};

use messages::Code;

use crate::libraries;
use crate::libraries::{APPLE_LIBRARY, APPLE_LIBRARY_HINT};
use crate::library::is_other_google_service;
use crate::own_folders::{ALBUM_TEXT, OWN_FOLDER, is_own_folder};
use crate::side_files::{
    CAMERA_COPY_ENDINGS, PROGRAM_COPY, UNFINISHED, has_ending, is_copy_or_deleted, is_side_file,
    is_unfinished, reason_to_pass_over,
};
use crate::{FailedFile, failed_file};

/// File name endings of the supported photos and videos, without those that other files have too.
pub const IMAGE_ENDINGS: [&str; 43] = [
    "jpg", "jpeg", "png", "gif", "webp", "bmp", "tif", "tiff", "heic", "heif", "hif", "avif", "jxl", "dng",
    "cr2", "cr3", "nef", "arw", "raf", "orf", "rw2", "pef", "srw", "crw", "nrw", "mrw", "x3f", "mp4", "m4v",
    "mov", "3gp", "avi", "mkv", "webm", "mts", "m2ts", "mpg", "mpeg", "vob", "wmv", "flv", "dv", "tod",
];
/// Sound in the formats of videos.
const SOUND_ENDINGS: [&str; 4] = ["wma", "mka", "weba", "m4a"];
/// Kinds of photos and videos that are not supported and known only by these endings.
const UNSUPPORTED_ENDINGS: [(&str, &[&str]); 3] = [
    (
        "video of a rare kind",
        &["mxf", "ogv", "ogm", "rm", "rmvb", "braw", "r3d", "m2v", "h264", "hevc", "mjpeg", "wtv"],
    ),
    ("camera RAW of a rare kind", &["kdc", "dcr", "k25", "bay", "iiq", "eip", "ari"]),
    (
        "picture of a rare kind",
        &[
            "tga", "pcx", "pcd", "pct", "pict", "exr", "jxr", "wdp", "j2k", "xcf", "qoi", "ppm", "pgm",
            "pbm", "pnm",
        ],
    ),
];

/// How many folders inside each other are searched.
pub(super) const DEPTH_MAX: usize = 32;

/// What was found at a path.
pub enum FoundPath {
    /// A file that the user named, or one in a folder that looks like a photo or a video.
    File(PathBuf),
    /// A photo or video in a folder, of a kind that is not supported, with the name of that kind.
    Unsupported(PathBuf, &'static str),
    /// A photo or video, or a folder with some, that is left out on purpose, with the reason.
    PassedOver(PathBuf, &'static str),
    /// A file in a folder that is neither a photo nor a video.
    OtherFile,
    /// Such a file that may say something about photos.
    SideFile(PathBuf),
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

        if let Some(refusal) = refusal_of_folder(path) {
            on_found(FoundPath::Failed(refusal));
            continue;
        }

        let mut image_count = 0;
        let depth = 0;
        let judge = |path: PathBuf| judge_file(path).found;
        search_folder(path, depth, &mut BTreeSet::new(), judge, &mut |found| {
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

/// Calls `on_file` for every file that [`find_files`] would open in this folder, but opens none.
pub fn list_unopened_files(folder: &Path, on_file: &mut dyn FnMut(PathBuf)) {
    let depth = 0;
    search_folder(folder, depth, &mut BTreeSet::new(), FoundPath::File, &mut |found| {
        if let FoundPath::File(path) = found {
            on_file(path);
        }
    });
}

/// Links are followed. `searched` has the true paths of the folders so far, so that none is searched twice.
fn search_folder(
    folder: &Path,
    depth: usize,
    searched: &mut BTreeSet<PathBuf>,
    judge: fn(PathBuf) -> FoundPath,
    on_found: &mut dyn FnMut(FoundPath),
) {
    let true_path = folder.canonicalize().unwrap_or_else(|_| folder.to_owned());
    if !searched.insert(true_path.clone()) {
        return;
    }
    let mut paths: Vec<_> = match std::fs::read_dir(folder) {
        Ok(entries) => entries.filter_map(Result::ok).map(|entry| entry.path()).collect(),
        Err(error) => {
            let (message, hint) = (format!("cannot be read: {error}"), "check the folder's permissions");
            return on_found(FoundPath::Failed(failed_file(folder, Code::NotFound, message, hint)));
        }
    };
    paths.sort_by(|one, other| terminal::order::compare_paths(one, other));
    for path in paths {
        let kind = path.metadata().ok().map(|metadata| metadata.file_type());
        match judge_entry(path, kind, &true_path, depth) {
            FolderEntry::Folder(path) => search_folder(&path, depth + 1, searched, judge, on_found),
            FolderEntry::File(path) => on_found(judge(path)),
            FolderEntry::Found(found) => on_found(found),
            FolderEntry::Ignored => {}
        }
    }
}

/// What a search makes of one name in a folder.
pub enum FolderEntry {
    /// A folder that is searched too.
    Folder(PathBuf),
    Found(FoundPath),
    /// A file of which only its first bytes can tell what it is; see [`judge_file`].
    File(PathBuf),
    Ignored,
}

/// Judges one name in a folder, without opening the file of that name. `kind` is what it leads to, if anything. `true_folder` is the
/// folder's path without links, and `depth` says how far that lies below the folder that was named.
pub fn judge_entry(path: PathBuf, kind: Option<FileType>, true_folder: &Path, depth: usize) -> FolderEntry {
    let Some(kind) = kind else {
        if path.is_symlink() && reason_to_pass_over(&path, false).is_none() {
            return FolderEntry::Found(FoundPath::PassedOver(path, "a link that leads nowhere"));
        }
        return FolderEntry::Ignored;
    };

    let leads_up =
        || path.is_symlink() && path.canonicalize().is_ok_and(|target| true_folder.starts_with(target));
    match reason_to_pass_over(&path, kind.is_dir())
        .or_else(|| kind.is_dir().then(|| reason_on_disk(&path))?)
    {
        Some(reason) if may_hold_pictures(&path, DEPTH_MAX) => {
            FolderEntry::Found(FoundPath::PassedOver(path, reason))
        }
        Some(_) => FolderEntry::Ignored,
        None if kind.is_file() => FolderEntry::File(path),
        None if !kind.is_dir() => FolderEntry::Ignored,
        None if is_own_folder(&path) => FolderEntry::Found(FoundPath::PassedOver(path, OWN_FOLDER)),
        // It would bring all that lies beside the folder, too.
        None if leads_up() => FolderEntry::Found(FoundPath::PassedOver(path, "a link to a folder above it")),
        None if depth < DEPTH_MAX => FolderEntry::Folder(path),
        None => {
            let message = format!("it lies more than {DEPTH_MAX} folders deep");
            let failed = failed_file(&path, Code::TooLarge, message, "add this folder separately");
            FolderEntry::Found(FoundPath::Failed(failed))
        }
    }
}

/// What a file in a folder is.
pub struct JudgedFile {
    pub found: FoundPath,
    /// Whether its first bytes could be read. If not, only its name has counted.
    pub was_read: bool,
}

/// Opens a file that was found in a folder, and judges it by its first bytes.
pub fn judge_file(path: PathBuf) -> JudgedFile {
    // Something else may have taken its place since it was found, and opening a named pipe would block.
    let head = if path.is_file() { decoder::explain::read_head(&path).ok() } else { None };
    JudgedFile { found: classify_file(path, head.as_deref().unwrap_or_default()), was_read: head.is_some() }
}

/// How many photos and videos a file or folder stands for that a search has left out. It goes by names, and follows no links in a
/// folder. Thumbnails and deleted files do not count, since nobody expects them in an album.
pub fn count_left_out_pictures(path: &Path) -> u64 {
    count_pictures(path, DEPTH_MAX)
}

fn count_pictures(path: &Path, depth_left: usize) -> u64 {
    let is_folder = path.is_dir();
    if is_copy_or_deleted(path, is_folder) {
        return 0;
    }
    if !is_folder {
        return u64::from(is_named_as_picture(path));
    }
    if depth_left == 0 {
        return 0;
    }

    let entries = std::fs::read_dir(path).into_iter().flatten().flatten();
    let paths = entries.map(|entry| entry.path()).filter(|path| !path.is_symlink());
    paths.map(|path| count_pictures(&path, depth_left - 1)).sum()
}

/// Why a folder is not searched even if the user names it.
pub fn refusal_of_folder(path: &Path) -> Option<FailedFile> {
    // A pattern such as `~/Pictures/*` names a library too, so its name is no wish to share all of it.
    let is_library = libraries::is_apple_library(&path.canonicalize().unwrap_or_else(|_| path.to_owned()));
    is_library.then(|| failed_file(path, Code::Denied, format!("it is {APPLE_LIBRARY}"), APPLE_LIBRARY_HINT))
}

/// Why a search leaves out a folder whose name does not tell.
fn reason_on_disk(folder: &Path) -> Option<&'static str> {
    let leads_into_library = folder.is_symlink() && libraries::leads_into_apple_library(folder);
    if leads_into_library || libraries::is_apple_library(folder) {
        return Some(APPLE_LIBRARY);
    }
    libraries::is_marked_as_immich_copies(folder).then_some(PROGRAM_COPY)
}

/// Whether a file is a photo or video by its name, or a folder has one. Links in it are not followed.
fn may_hold_pictures(path: &Path, depth_left: usize) -> bool {
    match std::fs::read_dir(path) {
        Ok(entries) => {
            let mut paths = entries.flatten().map(|entry| entry.path()).filter(|path| !path.is_symlink());
            depth_left > 0 && paths.any(|path| may_hold_pictures(&path, depth_left - 1))
        }
        Err(_) => is_named_as_picture(path),
    }
}

fn is_named_as_picture(path: &Path) -> bool {
    // macOS writes the attributes of `a.jpg` into `._a.jpg`.
    let is_attributes = path.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(b"._"));
    !is_attributes && (has_ending(path, &IMAGE_ENDINGS) || has_ending(path, &CAMERA_COPY_ENDINGS))
}

/// What a file in an archive counts as, if a search would leave it or one of its folders out.
pub(crate) fn judge_by_name(archive: &Path, inside: &Path) -> Option<FoundPath> {
    // Unpacked, it would make the search leave out its folder, which has been judged already.
    if inside.ends_with(ALBUM_TEXT) {
        return Some(FoundPath::OtherFile);
    }

    let judge = |path| Some((path, reason_to_pass_over(path, path != inside)?));
    let (left_out, reason) = inside.ancestors().find_map(judge)?;
    // `Drive` says more than the names of its thousand pictures.
    let named = if is_other_google_service(left_out) { left_out } else { inside };
    Some(match is_named_as_picture(inside) {
        true => FoundPath::PassedOver(archive.join(named), reason),
        false => FoundPath::OtherFile,
    })
}

/// What a file in a folder is, judged by its first bytes. A file that only its name calls an image is listed too: it fails
/// later, and the user hears of it.
fn classify_file(path: PathBuf, head: &[u8]) -> FoundPath {
    if let Some(kind) = codec::refused_media_name(head) {
        return FoundPath::Unsupported(path, kind);
    }
    let has_image_head = codec::file_name_endings(head).is_some() && !has_ending(&path, &SOUND_ENDINGS);
    // TypeScript has the ending `mts` too.
    let is_text = !head.is_empty() && !head.contains(&0);
    if has_image_head || has_ending(&path, &IMAGE_ENDINGS) && !(is_text && has_ending(&path, &["mts"])) {
        return if is_unfinished(&path) {
            FoundPath::PassedOver(path, UNFINISHED)
        } else {
            FoundPath::File(path)
        };
    }
    match UNSUPPORTED_ENDINGS.iter().find(|(_, endings)| has_ending(&path, endings)) {
        Some((kind, _)) => FoundPath::Unsupported(path, kind),
        None if has_ending(&path, &["zip"]) => {
            FoundPath::PassedOver(path, "an archive, which is added if you name it")
        }
        None if has_ending(&path, &["tgz"]) => {
            FoundPath::PassedOver(path, "an archive that has to be unpacked first")
        }
        None if is_side_file(&path) => FoundPath::SideFile(path),
        None => FoundPath::OtherFile,
    }
}
