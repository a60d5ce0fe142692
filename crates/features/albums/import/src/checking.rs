//! The third step of an import: decodes one file that `reading` has read. That shows whether it is a picture at all, and gives its
//! size in pixels, the time when it was taken, and a preview. The result is the entry that the album will get, with the bytes that
//! `store_files` stores next.

use std::path::{Path, PathBuf};

use codec::{
    BareRaw, CodecError, JpegXlPreview, Moment, Probe, UndecodedFile, UndecodedHeader, UndecodedMedia,
};
use crdt::fact::{Image, Preview, Shape};
use decoder::DecodeError;
use decoder::explain::ExplainedError as _;
use store::StagedBlob;

use crate::dating;
use crate::file_state::still_copied;
use crate::poster;
use crate::reading::{Content, UncheckedFile};
use crate::{FailedFile, Import, ImportedFile, KnownFile, file_failure, hash_of};

/// A picture in a RAW is a thumbnail if its long side has at most so many pixels, and at most half of those of the photo.
const THUMBNAIL_SIDE_MAX: u32 = 640;
const ONLY_THUMBNAIL: &str =
    "only a thumbnail can be shown: the RAW has no larger picture that calotype reads";

impl Import {
    /// Decodes a file, to check it and to make its preview.
    pub async fn check_file(&self, file: UncheckedFile) -> Result<ImportedFile, FailedFile> {
        let UncheckedFile { path, name, bytes, content, state_before, stripped } = file;
        let _turn = match content {
            Content::Film(_) => Some(self.films.wait_for_turn().await),
            Content::Whole(_) => None,
        };
        let file_bytes = match &content {
            Content::Film(film) => film.size,
            Content::Whole(_) => bytes.len() as u64,
        };
        let decoded = self.decode(&bytes, file_bytes, &path).await;
        // An empty or damaged file may be one that another program is still copying here.
        let is_whole = match &decoded {
            Ok(decoded) => !decoded.damaged,
            Err(error) => {
                !bytes.is_empty() && !matches!(error, DecodeError::File(CodecError::Damaged { .. }))
            }
        };
        let is_still_copied = match is_whole {
            true => state_before.has_changed(&path),
            // A file that cannot be decoded at all fails below, and the watcher tries it again when it has changed.
            false if self.awaits_paused_copies && decoded.is_ok() && state_before.may_be_paused_copy() => {
                true
            }
            false => state_before.is_incomplete_copy(&path).await,
        };
        if is_still_copied {
            return Err(still_copied(&path));
        }
        let decoded = decoded.map_err(|error| file_failure(&path, error.failure()))?;
        let (hash, size, whole, film) = match content {
            Content::Whole(hash) => (hash, bytes.len() as u64, Some(bytes), None),
            Content::Film(film) => {
                let (size, copied) = (
                    film.size,
                    self.films.copy(&self.handle.blobs, film, &path, &name, self.is_dry_run).await,
                );
                if state_before.has_changed(&path) {
                    return Err(still_copied(&path));
                }
                let (hash, copy) = copied.map_err(|failure| file_failure(&path, failure))?;
                match self.names_in_album(vec![hash]).await.remove(&hash) {
                    // A dry run makes no copy, so it has not learned whether the bytes are here.
                    Some(name) if self.is_dry_run => {
                        return Ok(ImportedFile::Known(KnownFile { path, hash, name }));
                    }
                    Some(name) if copy.is_none() => {
                        self.handle
                            .enqueue(move |node| node.feed(engine::Event::BlobsHere { blobs: vec![hash] }));
                        return Ok(ImportedFile::Known(KnownFile { path, hash, name }));
                    }
                    None if self.is_unwanted(&hash, &path) => return Ok(ImportedFile::Unwanted(path, hash)),
                    _ => (hash, size, None, copy),
                }
            }
        };
        let taken = self
            .words
            .own_date(&path, decoded.taken)
            .or_else(|| self.words.date_entry(&path, decoded.changed));
        let preview = |bytes: &Vec<u8>| Preview { hash: hash_of(bytes), size: bytes.len() as u64 };
        let image = Image {
            name,
            hash,
            size,
            at: self.added_ms,
            shape: Some(decoded.shape),
            taken: taken.as_ref().map(|taken| taken.second.clone()),
            damaged: decoded.damaged,
            preview: decoded.preview.as_ref().map(preview),
            version: None,
        };
        let micros = taken.map_or(0, |taken| taken.micros);
        let no_preview = decoded.no_preview;
        let shown_poorly = decoded.shown_poorly;
        let bytes = whole.into_iter().chain(decoded.preview).filter(|_| !self.is_dry_run).collect();
        Ok(ImportedFile::New(Box::new(CheckedFile {
            path,
            image,
            bytes,
            film,
            micros,
            stripped,
            no_preview,
            shown_poorly,
        })))
    }

    /// `bytes` may be the outline of a film, which has `file_bytes`.
    async fn decode(&self, bytes: &[u8], file_bytes: u64, path: &Path) -> Result<DecodedFile, DecodeError> {
        let decoder = &self.handle.decoder;
        // calotype does not decode films, AVIF and JPEG XL. It reads their headers, and leaves the preview to ffmpeg.
        if let Some(media) = UndecodedMedia::sniff(bytes) {
            let UndecodedHeader { file, is_utc, stated_bytes } = decoder.probe_undecoded(bytes).await?;
            let UndecodedFile { kind, width, height, taken, damaged } = file;
            let mut poster = Box::pin(poster::make_poster(decoder, path, media)).await;
            if let (None, Some(frame)) = (&poster.preview, self.frames.get(path)) {
                poster.preview = poster::preview_of_frame(decoder, frame).await.ok().flatten();
            }
            // The header of a stream may lack the size, and does not tell the shape of its pixels.
            let (width, height) = poster.size.filter(|_| kind.is_stream()).unwrap_or((width, height));
            return Ok(DecodedFile {
                shape: Shape { media: kind.mime().into(), width, height },
                taken: if is_utc { taken.map(|utc| dating::clock_of_film(utc, path)) } else { taken },
                changed: None,
                damaged: damaged.is_some() || stated_bytes.is_some_and(|stated| stated > file_bytes),
                no_preview: poster
                    .failure
                    .filter(|_| poster.preview.is_none())
                    .map(|failure| failure.message),
                preview: poster.preview,
                shown_poorly: None,
            });
        }
        let checked = match self.decoders.check(bytes).await {
            Err(error @ DecodeError::File(CodecError::OnlyKept { .. })) => {
                let raw = codec::probe_bare_raw(bytes).ok_or(error)?;
                return Ok(Box::pin(self.look_at_bare_raw(bytes, raw)).await);
            }
            checked => checked?,
        };
        let preview = match checked.probe.is_hdr() {
            true => checked.preview.map(poster::renewing::marked_as_current),
            false => checked.preview,
        };
        let Probe { media, width, height, taken, taken_micros, .. } = checked.probe;
        let date = taken.map(|second| Moment { second, micros: taken_micros });
        let (taken, changed) = if checked.is_dated_by_last_change { (None, date) } else { (date, None) };
        Ok(DecodedFile {
            shape: Shape { media: media.mime().into(), width, height },
            taken,
            changed,
            damaged: checked.damaged.is_some(),
            preview,
            no_preview: None,
            shown_poorly: is_thumbnail(bytes, width.max(height)).then(|| ONLY_THUMBNAIL.to_owned()),
        })
    }

    /// For a RAW of which the decoder makes no picture. ffmpeg may still make a preview.
    async fn look_at_bare_raw(&self, bytes: &[u8], raw: BareRaw) -> DecodedFile {
        let BareRaw { media, size: (width, height), taken } = raw;
        let (preview, shown_poorly) = match JpegXlPreview::find(bytes) {
            None => {
                (None, Some("nothing can be shown: the RAW has no picture that calotype reads".to_owned()))
            }
            Some(found) => match poster::preview_of_raw(&self.handle.decoder, bytes, &found).await {
                Ok(preview) => (preview, None),
                Err(failure) => {
                    let thumbnail = self.decoders.check(&found.removed_from(bytes)).await;
                    let thumbnail = thumbnail.ok().and_then(|checked| checked.preview);
                    let what = if thumbnail.is_some() { "only a thumbnail" } else { "nothing" };
                    let why = format!(
                        "{what} can be shown: the RAW's picture is in JPEG XL, and {}",
                        failure.message
                    );
                    (thumbnail, Some(why))
                }
            },
        };

        let shape = Shape { media: media.mime().into(), width, height };
        DecodedFile { shape, taken, changed: None, damaged: false, preview, no_preview: None, shown_poorly }
    }
}

/// Whether a file is a RAW whose picture with this long side is a mere thumbnail.
fn is_thumbnail(file: &[u8], side: u32) -> bool {
    let is_twice_as_large = |raw: BareRaw| raw.size.0.max(raw.size.1) >= 2 * side;
    side <= THUMBNAIL_SIDE_MAX && codec::probe_bare_raw(file).is_some_and(is_twice_as_large)
}

/// What the decoder found out about a file.
struct DecodedFile {
    shape: Shape,
    taken: Option<Moment>,
    /// When the file was last changed, if it has no other date.
    changed: Option<Moment>,
    damaged: bool,
    /// `None` for a small picture, which needs no preview, and for a video or RAW of which no picture could be made.
    preview: Option<Vec<u8>>,
    no_preview: Option<String>,
    shown_poorly: Option<String>,
}

/// A file that was checked, with the entry that it will become.
pub struct CheckedFile {
    pub path: PathBuf,
    pub image: Image,
    /// The file and its preview, until they are stored.
    pub(super) bytes: Vec<Vec<u8>>,
    /// The copy of a film, which is not among `bytes`, until it is stored.
    pub(super) film: Option<StagedBlob>,
    /// When it was taken, in microseconds after the second that `image` states. The photos of a burst are ordered by it.
    pub micros: u32,
    /// Whether the location where it was taken was removed, so that the stored bytes differ from the file.
    pub stripped: bool,
    /// Why a file that needs ffmpeg for its preview has none.
    pub no_preview: Option<String>,
    /// For a RAW of which only a thumbnail or nothing can be shown: which of the two, and why.
    pub shown_poorly: Option<String>,
}

impl CheckedFile {
    /// The size of the file and its preview, until they are stored.
    pub fn unstored_bytes(&self) -> u64 {
        let film_bytes = self.film.as_ref().map_or(0, |film| film.blob().size);
        self.bytes.iter().map(|bytes| bytes.len() as u64).sum::<u64>() + film_bytes
    }
}
