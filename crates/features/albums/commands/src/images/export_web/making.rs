//! Makes the files of an exported page's images: two JPEGs of a picture, and an MP4 of a film.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use crdt::ImageView;
use decoder::explain::{self, ExplainedError as _};
use decoder::{Picture, Series};
use node::storage::blobs::discard_if_damaged;

use super::entry::Entry;
use super::folder::WebFolder;
use crate::images::turning::turned;
use commands_core::common::transfers;
use commands_core::outsiders::left_out::{LeftOut, has_large_picture, kind_for_ffmpeg, undecoded_kind};
use commands_core::prelude::*;
use commands_core::progress::report_progress;

/// Longest side of the picture in the timeline, and of that in the viewer, in pixels. [`codec::long_side_for`] gives long pictures
/// more.
pub const SMALL_SIDE: u32 = 512;
pub const LARGE_SIDE: u32 = 2048;
/// What FAT32, which most sticks have, takes as one file.
const FILM_BYTES_MAX: u64 = u32::MAX as u64;
/// After so many downloads in a row for which the home's limit had no room, no further ones begin.
const DOWNLOADS_WITHOUT_ROOM_MAX: u32 = 8;

pub(super) enum Outcome {
    Done,
    /// The name of an image, and its file, which is not on this machine.
    Missing(String, BlobHash),
    LeftOut(LeftOut),
}

/// Gets the files of an album for one use.
pub struct Fetcher {
    node: Handle,
    progress_sender: ProgressSender,
    downloads_without_room: AtomicU32,
}

impl Fetcher {
    pub fn new(node: Handle, progress_sender: ProgressSender) -> Self {
        Fetcher { node, progress_sender, downloads_without_room: AtomicU32::new(0) }
    }

    /// The path of a file, which is downloaded if need be. `None` if it cannot be had now.
    pub async fn fetch(&self, blob: BlobHash, name: &str) -> Result<Option<PathBuf>> {
        let node = &self.node;
        if node.blobs.has(&blob.0) && !discard_if_damaged(node, blob).await {
            return Ok(node.blobs.path(&blob.0));
        }
        let has_room = self.downloads_without_room.load(Ordering::Relaxed) < DOWNLOADS_WITHOUT_ROOM_MAX;
        if has_room && node.with(move |node| transfers::is_within_reach(node, &blob)).await? {
            match transfers::download(node, vec![blob], name, &self.progress_sender).await? {
                true => self.downloads_without_room.store(0, Ordering::Relaxed),
                false => _ = self.downloads_without_room.fetch_add(1, Ordering::Relaxed),
            }
        }
        Ok(node.blobs.path(&blob.0).filter(|_| node.blobs.has(&blob.0)))
    }
}

pub(super) struct Maker {
    node: Handle,
    decoders: Series,
    folder: Arc<WebFolder>,
    progress_sender: ProgressSender,
    fetcher: Fetcher,
}

impl Maker {
    pub(crate) fn new(node: Handle, folder: Arc<WebFolder>, progress_sender: ProgressSender) -> Self {
        let (decoders, fetcher) =
            (node.decoder.series(), Fetcher::new(node.clone(), progress_sender.clone()));
        Maker { node, decoders, folder, progress_sender, fetcher }
    }

    /// Of a film there is only the preview, which gives no large picture.
    pub(crate) fn lacks_pictures(&self, entry: &Entry) -> bool {
        let lacks_large = has_large_picture(&entry.view) && !self.folder.has(&entry.large_file());
        lacks_large || !self.folder.has(&entry.small_file())
    }

    /// Errors: only those of the folder, which all further pictures would meet too.
    pub(crate) async fn make_pictures(&self, entry: &Entry) -> Result<Outcome> {
        let (view, image) = (&entry.view, &entry.view.image);
        let missing = || Outcome::Missing(view.name.clone(), image.hash);
        // What is told if the preview stands in, and if there is not even that.
        let (with_preview, without) = match undecoded_kind(view).filter(|_| !has_large_picture(view)) {
            Some(_) if entry.is_film() => (Outcome::Done, Outcome::Done),
            Some(_) if image.preview.is_some() => (Outcome::Done, missing()),
            Some(_) => {
                (Outcome::Done, left_out(view, "calotype does not decode this type of file".to_owned()))
            }
            None => match self.decode_original(view).await? {
                Some(Ok(picture)) => return self.write_pictures(entry, picture, true).await,
                // As in the gallery, the preview is all that is shown of a picture with too many pixels.
                // So it is of a RAW whose picture only ffmpeg reads, and of a file that this ffmpeg cannot decode.
                Some(Err(failure))
                    if matches!(failure.code, Code::TooLarge | Code::NotAnImage)
                        || undecoded_kind(view).is_some() =>
                {
                    (Outcome::Done, left_out(view, failure.message))
                }
                Some(Err(failure)) => {
                    (left_out(view, failure.message.clone()), left_out(view, failure.message))
                }
                None => (missing(), missing()),
            },
        };
        if self.folder.has(&entry.small_file()) {
            return Ok(with_preview);
        }
        if let Some(picture) = self.decode_renewed_preview(image.hash).await {
            self.write_pictures(entry, picture, false).await?;
            return Ok(with_preview);
        }
        if let Some(preview) = image.preview
            && let Some(Ok(picture)) = self.decode(preview.hash, &view.name).await?
        {
            self.write_pictures(entry, picture, false).await?;
            return Ok(with_preview);
        }
        Ok(without)
    }

    /// Errors: as above.
    pub(crate) async fn make_film(&self, entry: &Entry) -> Result<Outcome> {
        let (Some(film), Some(file)) = (&entry.film, entry.film_file()) else { return Ok(Outcome::Done) };
        let Some(kind) = undecoded_kind(film).filter(|_| !self.folder.has(&file)) else {
            return Ok(Outcome::Done);
        };
        if !video::is_installed() {
            return Ok(left_out(film, "a video is written only if ffmpeg is installed".to_owned()));
        }
        // A film that cannot fit is refused before it fills the disk. The size of its copy is not known yet, so its own stands in.
        let (folder, name) = (self.folder.clone(), film.name.clone());
        let bytes = film.image.size.min(FILM_BYTES_MAX);
        blocking(move || folder.require_room(&name, bytes)).await?;
        let hash = film.image.hash;
        let Some(path) = self.fetcher.fetch(hash, &film.name).await? else {
            return Ok(Outcome::Missing(film.name.clone(), hash));
        };
        let (folder, progress_sender) = (self.folder.clone(), self.progress_sender.clone());
        let activity = format!("exporting {}", film.name);
        let _turn = album_import::poster::Turn::wait().await;
        let written = blocking(move || {
            let temp = folder.new_file()?;
            let report = &mut |done_ms: u64, total_ms: u64| {
                let total = total_ms.max(done_ms).div_ceil(1000);
                report_progress(&progress_sender, &activity, done_ms / 1000, total, "seconds")
            };
            match video::make_playing_copy(
                &path,
                video::format_name(kind),
                temp.path(),
                FILM_BYTES_MAX,
                report,
            ) {
                Ok(()) => folder.keep(temp, file).map(Ok),
                Err(failure) => Ok(Err(failure)),
            }
        })
        .await;
        transfers::end_use(&self.node, vec![hash]);
        Ok(match written? {
            Err(failure) if !self.progress_sender.is_closed() => left_out(film, failure.message),
            _ => Outcome::Done,
        })
    }

    /// As [`Maker::decode`], also for the files that only ffmpeg decodes.
    async fn decode_original(&self, view: &ImageView) -> Result<Option<Result<Picture>>> {
        let file = view.image.hash;
        let Some(kind) = kind_for_ffmpeg(view) else { return self.decode(file, &view.name).await };
        let Some(path) = self.fetcher.fetch(file, &view.name).await? else { return Ok(None) };

        let picture =
            Box::pin(album_import::poster::decode_still(&self.node.decoder, &path, kind, LARGE_SIDE)).await;
        transfers::end_use(&self.node, vec![file]);
        Ok(Some(picture))
    }

    /// `None` if the file cannot be had now. The inner failure is the file's own.
    async fn decode(&self, blob: BlobHash, name: &str) -> Result<Option<Result<Picture>>> {
        let Some(path) = self.fetcher.fetch(blob, name).await? else { return Ok(None) };
        let bytes_max = self.node.decoder.limits().codec.file_bytes_max;
        let bytes = blocking(move || explain::read_picture_file(Path::new(&path), bytes_max)).await;
        transfers::end_use(&self.node, vec![blob]);
        Ok(Some(match bytes {
            Ok(bytes) => self.decoders.decode(&bytes).await.map_err(|error| error.failure()),
            Err(failure) => Err(failure),
        }))
    }

    /// The preview that this machine has made in place of an outdated one, if it has.
    async fn decode_renewed_preview(&self, file: BlobHash) -> Option<Picture> {
        let path = search_index::index::renewed_preview(&self.node, &file)?;
        let bytes = blocking(move || std::fs::read(path)).await.ok()?;
        self.decoders.decode(&bytes).await.ok()
    }

    async fn write_pictures(&self, entry: &Entry, picture: Picture, with_large: bool) -> Result<Outcome> {
        let large = with_large.then(|| (entry.large_file(), LARGE_SIDE));
        let files = [(entry.small_file(), SMALL_SIDE)].into_iter().chain(large);
        let (folder, turn) = (self.folder.clone(), entry.turn);
        blocking(move || {
            // The whole of it moves here, with the memory that is reserved for it.
            let picture = picture;
            let raster = turned(&picture.decoded.raster, turn)?;
            for (file, usual_side) in files {
                let side = codec::long_side_for((raster.width, raster.height), usual_side);
                let jpeg =
                    codec::preview_with_profile(&raster, side, picture.decoded.metadata.icc.as_deref());
                folder.write(file, &jpeg.map_err(|error| error.failure())?)?;
            }
            Ok(Outcome::Done)
        })
        .await
    }
}

fn left_out(view: &ImageView, why: String) -> Outcome {
    Outcome::LeftOut(LeftOut { name: view.name.clone(), why })
}
