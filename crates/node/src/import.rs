//! Imports files: finds photos and videos in folders, reads and checks them, makes their previews and stores their bytes. The command
//! `add-image` then makes the album's entries.
//!
//! A file goes through these types: [`FoundPath`], [`ReadFile`], [`ImportedFile`].

use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};

use codec::{CodecError, Moment, Probe, UndecodedFile, UndecodedMedia};
use crdt::fact::{Image, Preview, Shape};
use crdt::id::{AlbumId, BlobHash};

use super::Node;
use super::blobs::blocking;
use super::run::{Handle, clock_ms};
use super::{poster, sidecar_files};
use decoder::explain::{self, ExplainedError as _};
use decoder::{DecodeError, Series};
use messages::{Code, Failure};

/// A file that did not become an entry, and why.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct FailedFile {
    pub path: String,
    pub code: Code,
    pub message: String,
    pub hint: String,
}

/// How many files are read and stored as one group. The disk is synced once for each group, so large groups take less
/// time.
pub const GROUP_FILES: usize = 256;
/// Bytes after which a group takes no further file. Three groups are in memory at the same time: one is being read, one checked, one
/// stored.
pub const GROUP_BYTES: usize = 24 << 20;

/// A file that was checked, with the entry that it will become.
pub struct CheckedFile {
    pub path: PathBuf,
    pub image: Image,
    /// The file and its preview, until they are stored.
    bytes: Vec<Vec<u8>>,
    /// When it was taken, in microseconds after the second that `image` states. The photos of a burst are ordered by it.
    pub micros: u32,
    /// Whether the location where it was taken was removed, so that the stored bytes differ from the file.
    pub stripped: bool,
    /// If the location was to be removed: the parts that were left in the file and may still tell it.
    pub unread: Vec<String>,
}

/// The result of an import for one file.
pub enum ImportedFile {
    New(Box<CheckedFile>),
    /// The album has its bytes already, and they are stored here undamaged. So the picture was not decoded.
    Known(KnownFile),
}

/// A file whose bytes the album has already.
pub struct KnownFile {
    pub path: PathBuf,
    pub hash: BlobHash,
    /// The entry's name.
    pub name: String,
}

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

/// Folders of thumbnails and deleted files, which NAS devices and Windows put beside the photos.
const IGNORED_FOLDERS: [&str; 8] = [
    "@eaDir", "@__thumb", "@Recycle", "@Recently-Snapshot", "#recycle", "#snapshot", "$RECYCLE.BIN",
    "System Volume Information",
];

/// Calls `on_found` for every path, and for every file in folders, sorted by name. A folder without photos and videos is a failure.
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

/// How many folders inside each other are searched.
const DEPTH_MAX: usize = 32;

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

/// What a file in a folder is, judged by its first bytes. A file that only its name calls an image is listed too: it fails later, and
/// the user hears of it.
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

/// File name endings of the supported photos and videos.
const IMAGE_ENDINGS: [&str; 22] = [
    "jpg", "jpeg", "png", "gif", "webp", "bmp", "tif", "tiff", "heic", "heif", "hif", "avif", "jxl", "dng",
    "cr2", "cr3", "nef", "arw", "raf", "mp4", "m4v", "mov",
];

/// Files on their way into one album.
pub struct Import {
    handle: Handle,
    album: AlbumId,
    /// The entry's name, if it is not to be the file's. Then an entry is made even if the album has the same bytes already.
    name: Option<String>,
    /// Whether to remove the location where photos were taken before anything is stored.
    strip_gps: bool,
    /// When they are added, milliseconds since 1970.
    added_ms: u64,
    decoders: Series,
}

/// A file that was read.
pub enum ReadFile {
    Known(KnownFile),
    New(Box<UncheckedFile>),
}

/// A file that was read but not decoded yet.
pub struct UncheckedFile {
    path: PathBuf,
    name: String,
    hash: BlobHash,
    bytes: Vec<u8>,
    /// The file's state before it was read.
    state_before: FileState,
    stripped: bool,
    unread: Vec<String>,
}

impl Import {
    pub fn new(handle: &Handle, album: AlbumId, name: Option<String>, strip_gps: bool) -> Import {
        let decoders = handle.decoder.series();
        Import { handle: handle.clone(), album, name, strip_gps, added_ms: clock_ms(), decoders }
    }

    /// Reads a group of files, beginning with the one at position `first` of `paths`. It has at least one file.
    pub async fn read_group(
        self: Arc<Self>,
        paths: Arc<[PathBuf]>,
        first: usize,
    ) -> Vec<Result<ReadFile, FailedFile>> {
        let (import, paths_to_read) = (Arc::clone(&self), Arc::clone(&paths));
        let results = blocking(move || {
            let (mut results, mut group_bytes) = (Vec::new(), 0);
            for path in paths_to_read[first..].iter().take(GROUP_FILES) {
                let state = FileState::of(path);
                let result = import.read_file(path, state.clone());
                group_bytes += result.as_ref().map_or(0, |file| file.bytes.len());
                results.push((state, result));
                if group_bytes > GROUP_BYTES {
                    break;
                }
            }
            results
        });
        let mut files = Vec::new();
        for (path, (state, result)) in paths[first..].iter().zip(results.await) {
            files.push(match result {
                Ok(file) => Ok(file),
                Err(error) => {
                    let is_still_copied = error.may_be_copied && state.is_incomplete_copy(path).await;
                    Err(if is_still_copied { still_copied(path) } else { error.failed })
                }
            });
        }
        self.find_known_files(files).await
    }

    fn read_file(&self, path: &Path, state_before: FileState) -> Result<UncheckedFile, ReadError> {
        let name = self.name.clone().map_or_else(|| name_of(path), Ok)?;
        let limits = self.handle.decoder.limits().codec;
        let failed = |failure: Failure| failed_file(path, failure.code, failure.message, &failure.hint);
        let mut bytes = explain::read_file(path, limits.file_bytes_max).map_err(failed)?;
        let (mut stripped, mut unread) = (false, Vec::new());
        if self.strip_gps {
            let without_location = codec::strip_location(&bytes, &limits).map_err(|error| ReadError {
                may_be_copied: matches!(error, CodecError::Damaged { .. }),
                failed: failed(error.failure()),
            })?;
            stripped = without_location.bytes.is_some();
            bytes = without_location.bytes.unwrap_or(bytes);
            unread = [without_location.unread, without_location.texts].concat();
        }
        let hash = hash_of(&bytes);
        Ok(UncheckedFile { path: path.into(), name, hash, bytes, state_before, stripped, unread })
    }

    /// Finds out which files the album has already, with their bytes stored here. Damaged bytes do not count, so that adding the file
    /// again repairs them.
    async fn find_known_files(
        &self,
        files: Vec<Result<UncheckedFile, FailedFile>>,
    ) -> Vec<Result<ReadFile, FailedFile>> {
        let new_file = |file| ReadFile::New(Box::new(file));
        let hashes: Vec<BlobHash> = files.iter().flatten().map(|file| file.hash).collect();
        let album = self.album;
        let find_names = move |node: &mut Node| {
            let album = node.engine.album(&album)?;
            let name = |hash: BlobHash| Some((hash, album.images_of_blob(&hash).into_iter().next()?.name));
            Some(hashes.into_iter().filter_map(name).collect::<BTreeMap<_, _>>())
        };
        let names = match self.name {
            None => self.handle.with(find_names).await.ok().flatten().unwrap_or_default(),
            Some(_) => BTreeMap::new(),
        };
        if names.is_empty() {
            return files.into_iter().map(|file| file.map(new_file)).collect();
        }
        let blobs = self.handle.blobs.clone();
        let keep_undamaged =
            move || names.into_iter().filter(|(hash, _)| blobs.read(&hash.0).is_ok()).collect();
        let known_names: BTreeMap<BlobHash, String> = blocking(keep_undamaged).await;
        let blobs = known_names.keys().copied().collect();
        self.handle.enqueue(move |node| node.feed(engine::Event::BlobsHere { blobs }));
        let sort_file = |file: UncheckedFile| match known_names.get(&file.hash) {
            Some(name) => ReadFile::Known(KnownFile { path: file.path, hash: file.hash, name: name.clone() }),
            None => new_file(file),
        };
        files.into_iter().map(|file| file.map(sort_file)).collect()
    }

    /// Decodes a file, to check it and to make its preview.
    pub async fn check_file(&self, file: UncheckedFile) -> Result<ImportedFile, FailedFile> {
        let UncheckedFile { path, name, hash, bytes, state_before, stripped, unread } = file;
        let decoder = &self.handle.decoder;
        let decoded = self.decode(&bytes, &path).await;
        let is_whole = match &decoded {
            Ok(decoded) => !decoded.damaged,
            Err(error) => {
                !bytes.is_empty() && !matches!(error, DecodeError::File(CodecError::Damaged { .. }))
            }
        };
        let is_still_copied = match is_whole {
            true => state_before.has_changed(&path),
            false => state_before.is_incomplete_copy(&path).await,
        };
        if is_still_copied {
            return Err(still_copied(&path));
        }
        let decoded = decoded.map_err(|error| {
            let failure = error.failure();
            failed_file(&path, failure.code, failure.message, &failure.hint)
        })?;
        let taken = match decoded.taken {
            Some(taken) => Some(taken),
            None => sidecar_files::find_time_taken(decoder, &path).await,
        };
        let preview = |bytes: &Vec<u8>| Preview { hash: hash_of(bytes), size: bytes.len() as u64 };
        let image = Image {
            name,
            hash,
            size: bytes.len() as u64,
            at: self.added_ms,
            shape: Some(decoded.shape),
            taken: taken.as_ref().map(|taken| taken.second.clone()),
            damaged: decoded.damaged,
            preview: decoded.preview.as_ref().map(preview),
            version: None,
        };
        let micros = taken.map_or(0, |taken| taken.micros);
        let bytes = std::iter::once(bytes).chain(decoded.preview).collect();
        Ok(ImportedFile::New(Box::new(CheckedFile { path, image, bytes, micros, stripped, unread })))
    }

    async fn decode(&self, bytes: &[u8], path: &Path) -> Result<DecodedFile, DecodeError> {
        let decoder = &self.handle.decoder;
        if let Some(media) = UndecodedMedia::sniff(bytes) {
            let UndecodedFile { kind, width, height, taken, damaged } =
                decoder.probe_undecoded(bytes).await?;
            let shape = Shape { media: kind.mime().into(), width, height };
            let preview = poster::make_preview(decoder, path, media).await;
            return Ok(DecodedFile { shape, taken, damaged: damaged.is_some(), preview });
        }
        let checked = self.decoders.check(bytes).await?;
        let Probe { media, width, height, taken, taken_micros, .. } = checked.probe;
        Ok(DecodedFile {
            shape: Shape { media: media.mime().into(), width, height },
            taken: taken.map(|second| Moment { second, micros: taken_micros }),
            damaged: checked.damaged.is_some(),
            preview: checked.preview,
        })
    }
}

/// What the decoder found out about a file.
struct DecodedFile {
    shape: Shape,
    taken: Option<Moment>,
    damaged: bool,
    /// `None` for a small picture, which needs no preview, and for a video of which no picture could be made.
    preview: Option<Vec<u8>>,
}

/// Why a file was not read.
struct ReadError {
    failed: FailedFile,
    /// Whether the file may still be being copied, and so be complete later.
    may_be_copied: bool,
}

impl From<FailedFile> for ReadError {
    fn from(failed: FailedFile) -> ReadError {
        ReadError { failed, may_be_copied: false }
    }
}

fn still_copied(path: &Path) -> FailedFile {
    let (message, hint) = ("it is still being copied", "add it again when all of it is there");
    failed_file(path, Code::Busy, message.into(), hint)
}

impl CheckedFile {
    /// The size of the file and its preview, until they are stored.
    pub fn unstored_bytes(&self) -> usize {
        self.bytes.iter().map(Vec::len).sum()
    }
}

/// Stores the bytes of all checked files, and returns once they are on the disk. If one fails, the others are still stored.
pub async fn store_files(handle: &Handle, results: &mut [Result<ImportedFile, FailedFile>]) {
    // For each blob to store, the position of the file in `results` to which it belongs.
    let mut positions = Vec::new();
    let mut new_blobs = Vec::new();
    for (position, result) in results.iter_mut().enumerate() {
        if let Ok(ImportedFile::New(file)) = result {
            positions.extend(file.bytes.iter().map(|_| position));
            new_blobs.append(&mut file.bytes);
        }
    }
    let blobs = handle.blobs.clone();
    let stored = blocking(move || blobs.import_many(new_blobs)).await;
    for (position, stored) in positions.into_iter().zip(stored) {
        if let (Err(error), Ok(ImportedFile::New(file))) = (stored, &results[position]) {
            let failure = error.failure();
            results[position] = Err(failed_file(&file.path, failure.code, failure.message, &failure.hint));
        }
    }
}

fn hash_of(bytes: &[u8]) -> BlobHash {
    BlobHash(*blake3::hash(bytes).as_bytes())
}

/// A file's length and the time of the last write to it; `None` if it could not be read.
#[derive(Clone, PartialEq)]
struct FileState(Option<(u64, SystemTime)>);

impl FileState {
    fn of(path: &Path) -> FileState {
        FileState(std::fs::metadata(path).and_then(|meta| Ok((meta.len(), meta.modified()?))).ok())
    }

    /// Whether another program has written to the file since it had this state.
    fn has_changed(&self, path: &Path) -> bool {
        FileState::of(path) != *self
    }

    /// Whether an incomplete file is still being copied here. If it was written to a few seconds ago, this waits a second for the
    /// next write.
    async fn is_incomplete_copy(&self, path: &Path) -> bool {
        /// Longest time between two writes of a program that copies a file over a slow network.
        const WRITE_INTERVAL_MAX: Duration = Duration::from_secs(1);
        /// A file that nobody has written to for this long is not being copied.
        const SILENCE_MIN: Duration = Duration::from_secs(10);
        const CHECK_INTERVAL: Duration = Duration::from_millis(50);
        let last_write = self.0.map(|(_, time)| time);
        let began = Instant::now();
        loop {
            if self.has_changed(path) {
                return true;
            }
            let since_last_write = last_write.and_then(|time| time.elapsed().ok());
            let was_just_written = since_last_write.is_some_and(|since| since < SILENCE_MIN);
            if !was_just_written || began.elapsed() > WRITE_INTERVAL_MAX {
                return false;
            }
            tokio::time::sleep(CHECK_INTERVAL).await;
        }
    }
}

fn name_of(path: &Path) -> Result<String, FailedFile> {
    let message = match path.file_name().and_then(|name| name.to_str()).map(crdt::name::image_name) {
        Some(Ok(name)) => return Ok(name),
        Some(Err(error)) => format!("cannot be an image's name: {error}"),
        None => "the file's name is not text".to_owned(),
    };
    Err(failed_file(path, Code::Usage, message, "give it another name: /addImage FILE --as NAME"))
}

/// The message does not name the file, as the path is shown beside it.
pub fn failed_file(path: &Path, code: Code, message: String, hint: &str) -> FailedFile {
    FailedFile { path: path.display().to_string(), code, message, hint: hint.into() }
}
