//! Makes anew, in spare time, the previews that earlier releases got wrong: those of HDR films and photos, whose skies are burnt
//! out, those that lack the colour space of their photo, those of AVIF and JPEG XL, and those of DNGs that show a mask, a thumbnail
//! or nothing.
//!
//! A preview in an album is never replaced, so that nobody can put another picture in front of a member's photo. So each machine
//! makes its own, of the originals that it has, and shows them in place of the album's. They lie in the index
//! (`find/index/renewed_previews.rs`), and are not shared.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::Read as _;
use std::path::Path;

use codec::{JpegXlPreview, Media, UndecodedMedia};
use crdt::Album;
use crdt::fact::Image;
use crdt::id::BlobHash;
use decoder::explain::ExplainedError as _;
use messages::{Code, Failure};

use super::still::preview_of_still;
use super::{Turn, make_poster, preview_of_raw};
use node::common::blocking;
use node::run::{Handle, Node, Snapshot};
use search_index::index;

/// A segment of a JPEG: the marker of a comment, the length, and the text. A preview that has it is not outdated, so the film
/// need not be looked at.
const CURRENT_MARK: &[u8] = b"\xff\xfe\x00\x0ccalotype 2";
/// The same for AVIF and JPEG XL, whose previews may have the first mark and still lack their colour space or their turn.
const CURRENT_STILL_MARK: &[u8] = b"\xff\xfe\x00\x0ccalotype 3";
/// How the segment of a JPEG with its colour profile begins.
const PROFILE_MARK: &[u8] = b"ICC_PROFILE\0";
/// So much of a preview is searched for the mark, and of a photo for its colours.
const START_BYTES: u64 = 64 << 10;

/// The preview with [`CURRENT_MARK`] and [`CURRENT_STILL_MARK`] behind its first segment, which must stay the first.
pub(crate) fn marked_as_current(preview: Vec<u8>) -> Vec<u8> {
    let [_, _, _, _, high, low, ..] = preview[..] else { return preview };
    let first_segment_end = 4 + usize::from(u16::from_be_bytes([high, low]));
    match preview.split_at_checked(first_segment_end) {
        Some((start, rest)) => [start, CURRENT_MARK, CURRENT_STILL_MARK, rest].concat(),
        None => preview,
    }
}

/// The types of files whose previews may be outdated.
#[derive(Clone, Copy)]
enum Kind {
    Undecoded(UndecodedMedia),
    /// Any other file that may be HDR or state a colour space.
    Photo,
    Dng,
}

/// An original that is here, as is its preview.
#[derive(Clone, Copy)]
struct Job {
    file: BlobHash,
    preview: Option<BlobHash>,
    kind: Kind,
}

impl Job {
    fn new(node: &Snapshot, image: &Image) -> Option<Job> {
        let media = &image.shape.as_ref()?.media;
        let preview = image.preview.map(|preview| preview.hash);
        let kind = match Media::from_mime(media) {
            Some(Media::Dng) => Kind::Dng,
            // A small photo needs no preview, and `late` makes the one that a film lacks.
            _ if preview.is_none() => return None,
            Some(Media::Gif | Media::Bmp) => return None,
            Some(_) => Kind::Photo,
            None => Kind::Undecoded(UndecodedMedia::from_mime(media)?),
        };

        let is_here = preview.iter().chain([&image.hash]).all(|blob| node.engine.is_here(blob));
        // A version is never HDR, but one that is a JPEG has the EXIF of its original, which may name Adobe RGB.
        let may_be_outdated = image.version.is_none() || Media::from_mime(media) == Some(Media::Jpeg);
        (is_here && may_be_outdated).then_some(Job { file: image.hash, preview, kind })
    }

    /// The new preview. `None` if the album's is right.
    async fn renew(self, handle: &Handle) -> Result<Option<Vec<u8>>, Failure> {
        let old_preview = match self.preview {
            Some(preview) => read_start(handle, preview).await?,
            None => Vec::new(),
        };
        let is_still = matches!(self.kind, Kind::Undecoded(kind) if !kind.is_film());
        if has_mark(&old_preview, if is_still { CURRENT_STILL_MARK } else { CURRENT_MARK }) {
            return Ok(None);
        }

        match self.kind {
            Kind::Undecoded(kind) => {
                let path = handle.blobs.path(&self.file.0).ok_or_else(not_readable)?;
                if is_still {
                    return Box::pin(preview_of_still(&handle.decoder, &path, kind)).await.map(Some);
                }
                preview_if_hdr(handle, &path, kind).await
            }
            Kind::Photo => {
                let start = read_start(handle, self.file).await?;
                let lacks_profile = !has_mark(&old_preview, PROFILE_MARK);
                let examine = move || {
                    (codec::has_hdr_mark(&start), lacks_profile && codec::has_colour_space_mark(&start))
                };
                let (is_hdr, may_need_profile) = blocking(examine).await;
                if !is_hdr && !may_need_profile {
                    return Ok(None);
                }

                let preview = preview_by_decoder(handle, &read_whole(handle, self.file).await?).await?;
                Ok(preview.filter(|preview| is_hdr || has_mark(preview, PROFILE_MARK)))
            }
            Kind::Dng => {
                let raw = read_whole(handle, self.file).await?;
                let examine = move || (codec::is_raw_shown_otherwise(&raw), JpegXlPreview::find(&raw), raw);
                match blocking(examine).await {
                    (_, Some(found), raw) => preview_of_raw(&handle.decoder, &raw, &found).await,
                    (true, None, raw) => preview_by_decoder(handle, &raw).await,
                    (false, None, _) => Ok(None),
                }
            }
        }
    }
}

fn has_mark(preview: &[u8], mark: &[u8]) -> bool {
    preview.windows(mark.len()).any(|bytes| bytes == mark)
}

async fn preview_if_hdr(
    handle: &Handle,
    path: &Path,
    kind: UndecodedMedia,
) -> Result<Option<Vec<u8>>, Failure> {
    let track = Turn::wait().await.probe(path, video::format_name(kind)).await;
    if track.size().is_none() {
        return Err(Failure::new(Code::NotAnImage, "ffprobe does not tell whether it is HDR", ""));
    }
    if !track.is_hdr() {
        return Ok(None);
    }

    let poster = Box::pin(make_poster(&handle.decoder, path, kind)).await;
    poster.failure.map_or(Ok(poster.preview), Err)
}

async fn preview_by_decoder(handle: &Handle, file: &[u8]) -> Result<Option<Vec<u8>>, Failure> {
    Ok(handle.decoder.check_with_preview(file).await.map_err(|error| error.failure())?.preview)
}

async fn read_start(handle: &Handle, blob: BlobHash) -> Result<Vec<u8>, Failure> {
    let path = handle.blobs.path(&blob.0).ok_or_else(not_readable)?;
    let read = move || {
        let mut start = Vec::new();
        File::open(path)?.take(START_BYTES).read_to_end(&mut start).map(|_| start)
    };
    blocking(read).await.map_err(|_| not_readable())
}

async fn read_whole(handle: &Handle, blob: BlobHash) -> Result<Vec<u8>, Failure> {
    let blobs = handle.blobs.clone();
    if blobs.size(&blob.0) > Some(handle.decoder.limits().codec.file_bytes_max) {
        return Err(not_readable());
    }
    blocking(move || blobs.read(&blob.0)).await.map_err(|error| error.failure())
}

fn not_readable() -> Failure {
    Failure::new(Code::NotFound, "its file cannot be read", "")
}

/// Works in spare time, until the node ends. A file that fails is tried again at the next start.
pub(crate) async fn run(handle: Handle) {
    let mut failed = BTreeSet::new();
    let mut last_stamp = None;
    loop {
        node::run::rest::sleep_in_step(handle.periods.spare_work).await;
        handle.running_commands.wait_for_pause().await;

        let Ok(stamp) = handle.with(|node| stamp_of(node)).await else { return };
        if last_stamp.replace(stamp) == Some(stamp) {
            continue;
        }
        if let Err(failure) = renew_all(&handle, &mut failed).await {
            tracing::info!("outdated previews are not made again: {failure}");
        }
    }
}

/// Changes when there may be new jobs: the marks of the albums' entries, and the number of blobs.
fn stamp_of(node: &Node) -> (u64, usize) {
    let marks = node.engine.albums().map(Album::entries_mark);
    (marks.fold(0, u64::wrapping_add), node.engine.blob_count())
}

async fn renew_all(handle: &Handle, failed: &mut BTreeSet<BlobHash>) -> Result<(), Failure> {
    let index = index::of(handle);
    let list_jobs = move |node: &Snapshot| {
        let albums = || node.engine.albums().filter(|album| !node::common::has_quit(node, &album.id()));
        // Nothing stays of a photo that has left the albums, by whatever way.
        let tidied = index.previews.retain(|file| albums().any(|album| album.has_file(file)));

        let done = index.previews.examined_files();
        let images = albums().flat_map(Album::entries).filter(|(image, _)| !done.contains(&image.hash));
        let jobs = images.filter_map(|(image, _)| Job::new(node, &image)).map(|job| (job.file, job));
        tidied.map(|()| BTreeMap::from_iter(jobs))
    };
    let jobs = handle.read_snapshot(list_jobs).await?.map_err(index::write_failure)?;

    let has_ffmpeg = video::is_installed();
    for job in jobs.into_values() {
        if failed.contains(&job.file) || (matches!(job.kind, Kind::Undecoded(_)) && !has_ffmpeg) {
            continue;
        }
        handle.running_commands.wait_for_pause().await;
        match Box::pin(job.renew(handle)).await {
            Ok(preview) => index::keep_renewed_preview(handle, job.file, preview).await?,
            Err(failure) => {
                tracing::info!("the preview of {} is not made again: {failure}", job.file.hex());
                failed.insert(job.file);
            }
        }
    }
    Ok(())
}
