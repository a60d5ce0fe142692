//! Tells the gallery's server what the files of an album's images are ([`FindFiles`]), and where it can read some bytes of one
//! ([`ReadRange`]). The bytes themselves do not cross the socket.
//!
//! Effects of `FindFiles`, `ReadRange`: none.

use crdt::ImageView;
use decoder::explain::ExplainedError as _;
use node::custody::Custody;
use node::keep;
use store::CHUNK_BYTES;
use tokio::time::{Instant, sleep};

use commands_core::common::transfers::{POLL_INTERVAL, STALL_WAIT, is_expected, not_here};
use commands_core::outsiders::cuts::Edits;
use commands_core::prelude::*;
use commands_core::selection::image_choice::view_of_removed;

/// Most files of one size that are listed although they have other names. Uncompressed pictures of one camera all have one size.
const LOOKALIKES_MAX: usize = 8;
/// Most chunks in one answer: 2 MiB.
const RANGE_CHUNKS_MAX: u32 = 8;

/// Asks for the files of some images. Those that the album does not have are left out of the reply.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct FindFiles {
    /// They are also sought in the trash.
    pub hashes: Vec<Hex<BlobHash>>,
    /// Names and sizes of files from elsewhere. The album's files that may be the same are wanted too.
    pub like: Vec<(String, u64)>,
    /// Whether a file that lacks a box of its photo is replaced by the picture with the box.
    pub keeps_boxes: bool,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct StoredFiles {
    pub files: Vec<StoredFile>,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct StoredFile {
    pub name: String,
    pub hash: Hex<BlobHash>,
    /// As the album states it, unless the file is here.
    pub size: u64,
    /// The media type that the album states.
    pub media: Option<String>,
    /// The upright width and height that the album states.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sides: Option<(u32, u32)>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_version: bool,
    /// Whether it shows what a box of its photo covers.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub lacks_box: bool,
    /// Degrees by which it is shown turned.
    pub turn: u16,
    pub has_preview: bool,
    /// Whether this machine shows a preview of its own in place of an outdated one.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_preview_renewed: bool,
    /// Whether the image is in the trash.
    pub is_removed: bool,
    /// Whether this machine has it, or another is known to.
    pub is_held: bool,
    /// The file, if it is here. Its bytes are not checked.
    pub path: Option<String>,
    /// Where a copy for playing belongs, so that a purge deletes it.
    pub copy_path: String,
}

impl Command for FindFiles {
    const NAME: &str = "find-files";
    const ACCESS: Access = Access::Guest;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    type Scope = OfAlbum;
    type Reply = StoredFiles;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let find = move |node: &Snapshot| {
            let album = node.album(call.album.as_deref())?;
            let (mut views, mut absent) = (lookalikes(album, &self.like), BTreeSet::new());
            let edits = Edits::of(album);
            let with_boxes = |file: BlobHash| edits.with_boxes(&node::stacks::current(node, album), file);
            let wanted_for = |file: BlobHash| if self.keeps_boxes { with_boxes(file) } else { Some(file) };
            for hash in self.hashes.iter().filter_map(|hash| wanted_for(hash.0)) {
                match album.images_of_blob(&hash).into_iter().next() {
                    Some(view) => views.push(view),
                    None => _ = absent.insert(hash),
                }
            }
            let live_count = views.len();
            if !absent.is_empty() {
                views.extend(
                    node::photos::trash::entries(node, album)
                        .iter()
                        .filter(|it| absent.remove(&it.image.hash))
                        .map(view_of_removed),
                );
            }
            let custody = std::cell::LazyCell::new(|| Custody::of(node, album));
            let describe = |(index, ImageView { name, image, .. })| {
                let file = StoredFile {
                    name,
                    hash: image.hash.into(),
                    size: image.size,
                    sides: image.shape.as_ref().map(|shape| (shape.width, shape.height)),
                    media: image.shape.map(|shape| shape.media),
                    is_version: image.version.is_some(),
                    lacks_box: with_boxes(image.hash) != Some(image.hash),
                    turn: album.turn(&image.hash),
                    has_preview: image.preview.is_some(),
                    is_removed: index >= live_count,
                    is_held: node.engine.is_here(&image.hash)
                        || custody.verdict_of_homes(&image.hash).exists(),
                    ..StoredFile::default()
                };
                (image.hash, file)
            };
            Ok::<Vec<_>, Failure>(views.into_iter().enumerate().map(describe).collect())
        };
        let files = call.node.read_snapshot(find).await??.into_iter().map(|(hash, file)| StoredFile {
            size: call.node.blobs.size(&hash.0).unwrap_or(file.size),
            path: call.node.blobs.path(&hash.0).map(|path| path.display().to_string()),
            is_preview_renewed: search_index::index::renewed_preview(call.node, &hash).is_some(),
            copy_path: call.node.blobs.playing_copy_path(&hash.0).display().to_string(),
            ..file
        });
        Ok(StoredFiles { files: files.collect() })
    }
}

/// The images with one of these names and its size, and a few more of each size.
fn lookalikes(album: &Album, like: &[(String, u64)]) -> Vec<ImageView> {
    if like.is_empty() {
        return Vec::new();
    }
    let mut places_left: BTreeMap<u64, usize> =
        like.iter().map(|(_, size)| (*size, LOOKALIKES_MAX)).collect();
    let is_alike = |view: &ImageView| {
        places_left.get_mut(&view.image.size).is_some_and(|left| {
            let has_name =
                like.iter().any(|(name, size)| (name, *size) == (&view.image.name, view.image.size));
            has_name || left.checked_sub(1).map(|fewer| *left = fewer).is_some()
        })
    };
    album.images().filter(is_alike).collect()
}

/// Asks for some bytes of an image's file. If the first of them are not here, they are fetched before all others and waited for.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ReadRange {
    pub hash: Hex<BlobHash>,
    pub offset: u64,
    /// Most bytes that are wanted.
    pub len: u64,
}

/// Bytes from the offset on that were verified just now; at least one.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct CheckedRange {
    /// The file in which they lie at that offset. It may be a download under way, which is renamed when it is complete.
    pub path: String,
    pub len: u64,
    /// Their BLAKE3, by which the reader knows that it has read the same.
    pub checksum: String,
}

impl Command for ReadRange {
    const NAME: &str = "read-range";
    const ACCESS: Access = Access::Guest;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    type Scope = OfAlbum;
    type Reply = CheckedRange;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let ReadRange { hash, offset, len } = self;
        let album = call.album;
        let find = move |node: &Snapshot| {
            let album = node.album(album.as_deref())?;
            let view = album.images_of_blob(&hash).into_iter().next();
            let gone = || {
                Failure::new(Code::NotFound, "this image is not in the album any more", "")
                    .because(Reason::ImageRemoved)
            };
            view.map(|view| (view.image.hash, view.name)).ok_or_else(gone)
        };
        let (blob, name) = call.node.read_snapshot(find).await??;
        let first = u32::try_from(offset / CHUNK_BYTES as u64).unwrap_or(u32::MAX);
        let (mut chunk, path) = wait_for_chunk(call.node, blob, first, name).await?;
        let (mut hasher, mut skipped) = (blake3::Hasher::new(), (offset % CHUNK_BYTES as u64) as usize);
        for next in (1..=RANGE_CHUNKS_MAX).map(|count| first.saturating_add(count)) {
            let bytes = chunk.get(std::mem::take(&mut skipped)..).unwrap_or_default();
            hasher.update(&bytes[..(len - hasher.count()).min(bytes.len() as u64) as usize]);
            if hasher.count() == len || next - first == RANGE_CHUNKS_MAX {
                break;
            }
            let Ok(Some((bytes, _))) = node::storage::blobs::read_chunk(call.node, blob, next).await else {
                break;
            };
            chunk = bytes;
        }
        let (len, checksum) = (hasher.count(), hasher.finalize().to_hex().to_string());
        if len == 0 {
            return Err(Failure::new(
                Code::Damaged,
                "the file is shorter than the album says",
                "add it again",
            ));
        }
        Ok(CheckedRange { path: path.display().to_string(), len, checksum })
    }
}

/// Fails with `not_found` if the chunk cannot come now.
async fn wait_for_chunk(
    node: &Handle,
    blob: BlobHash,
    index: u32,
    name: String,
) -> Result<(Vec<u8>, PathBuf)> {
    if node.with(move |node| node.engine.is_here(&blob)).await? && !node.blobs.has(&blob.0) {
        node::storage::blobs::discard_if_damaged(node, blob).await;
    }
    let is_unwanted = move |node: &mut Node| {
        // Before the download begins, which would else begin anywhere.
        node.engine.note_read(blob, index);
        !node.engine.is_here(&blob) && node.engine.missing_bytes(&blob) == 0
    };
    if node.with(is_unwanted).await? {
        Box::pin(keep::borrow(node, vec![blob])).await?;
    }
    let began = Instant::now();
    // The bytes of the file that are missing, if they may come. It runs for a chunk that is here too, so that the next ones come.
    let hurry = move |node: &mut Node| {
        node.engine.note_read(blob, index);
        let now = node.now();
        node.engine.hurry(now, blob);
        (node.engine.is_here(&blob) || is_expected(node, &blob, began))
            .then(|| node.engine.missing_bytes(&blob))
    };
    let (mut last_missing, mut changed_at) = (None, began);
    loop {
        let missing = node.with(hurry).await?;
        if let Some(chunk) =
            node::storage::blobs::read_chunk(node, blob, index).await.map_err(|error| error.failure())?
        {
            return Ok(chunk);
        }
        if missing != last_missing {
            (last_missing, changed_at) = (missing, Instant::now());
        }
        if missing.is_none() || changed_at.elapsed() > STALL_WAIT {
            return Err(node.with(move |node| not_here(node, &blob, &name)).await?);
        }
        sleep(POLL_INTERVAL).await;
    }
}

impl Show for StoredFiles {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let line = |file: &StoredFile| format!("{}\n", clean(&file.name));
        self.files.iter().map(line).collect::<String>().into()
    }
}

impl Show for CheckedRange {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        format!("{}\n", human::bytes(self.len)).into()
    }
}
