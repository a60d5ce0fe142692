//! Decodes AVIF and JPEG XL with ffmpeg, for their previews and their large pictures. ffmpeg writes a PNG, which is trusted no more
//! than any other file, and so goes through a decoder process.

use std::path::Path;

use codec::UndecodedMedia;
use decoder::explain::{self, ExplainedError as _};
use decoder::{Decoder, Picture};
use messages::{Code, Failure};
use video::{AvifGrid, Track};

use super::running::{Turn, ffmpeg_reading};
use super::{CPU_SECONDS_MAX, renewing};
use node::common::blocking;

/// The PNG is not compressed, and has up to four bytes a pixel. The rest is room for its other chunks and for rounding.
const PNG_BYTES_PER_PIXEL_MAX: u64 = 6;

/// A picture as ffmpeg has written it.
struct Frame {
    png: Vec<u8>,
    track: Track,
}

/// The upright picture of an AVIF or a JPEG XL with its colour profile, and no other metadata. It is scaled down as
/// [`codec::long_side_for`] says for `usual_side`.
pub async fn decode_still(
    decoder: &Decoder,
    path: &Path,
    kind: UndecodedMedia,
    usual_side: u32,
) -> Result<Picture, Failure> {
    let Frame { png, track } = Box::pin(find_frame(path, kind, usual_side)).await?;
    let mut picture = decoder.decode(&png).await.map_err(|error| error.failure())?;
    drop(png);

    let embedded = std::mem::take(&mut picture.decoded.metadata).icc;
    // HDR has been converted to sRGB, so the file's profile no longer applies.
    if track.is_hdr() {
        return Ok(picture);
    }

    let (path, bytes_max) = (path.to_owned(), decoder.limits().codec.file_bytes_max);
    let find_profile = move || {
        let file = explain::read_file(&path, bytes_max).unwrap_or_default();
        codec::profile_of_undecoded(&file, embedded.as_deref(), track.colour_codes())
    };
    picture.decoded.metadata.icc = blocking(find_profile).await;
    Ok(picture)
}

pub(super) async fn preview_of_still(
    decoder: &Decoder,
    path: &Path,
    kind: UndecodedMedia,
) -> Result<Vec<u8>, Failure> {
    let picture = decode_still(decoder, path, kind, codec::PREVIEW_SIDE_MAX).await?;

    let encode = move || {
        let codec::Decoded { raster, metadata, .. } = &picture.decoded;
        codec::preview_with_profile(raster, codec::PREVIEW_SIDE_MAX, metadata.icc.as_deref())
    };
    let preview = blocking(encode).await.map_err(|error| error.failure())?;
    Ok(renewing::marked_as_current(preview))
}

/// Gives ffmpeg the file itself, or the coded pictures that we take out of an AVIF.
async fn find_frame(path: &Path, kind: UndecodedMedia, usual_side: u32) -> Result<Frame, Failure> {
    let turn = Turn::wait().await;
    let mut grid = None;
    if kind == UndecodedMedia::Avif && video::is_installed() {
        let file = path.to_owned();
        grid = blocking(move || AvifGrid::read_any(&file)).await;
    }

    // ffmpeg 5.1 does not join tiles, and neither crops nor turns a picture.
    if let Some(grid) = grid.as_ref().filter(|grid| grid.needs_filter()) {
        return frame_of_grid(&turn, grid, usual_side).await;
    }

    match (frame_of_file(&turn, path, kind, usual_side).await, grid) {
        // It also refuses the boxes of many valid files, although it can decode their pictures.
        (Err(failure), Some(grid)) if failure.code == Code::NotAnImage => {
            frame_of_grid(&turn, &grid, usual_side).await.or(Err(failure))
        }
        (result, _) => result,
    }
}

async fn frame_of_file(
    turn: &Turn,
    path: &Path,
    kind: UndecodedMedia,
    usual_side: u32,
) -> Result<Frame, Failure> {
    let format = video::format_name(kind);
    let track = turn.probe(path, format).await;

    let side = codec::long_side_for(track.size().unwrap_or_default(), usual_side);
    let filters = track.filters("null", Some(side));
    run_ffmpeg(turn, (path, format), track, &filters, usual_side).await
}

async fn frame_of_grid(turn: &Turn, grid: &AvifGrid, usual_side: u32) -> Result<Frame, Failure> {
    let track = turn.probe(grid.stream(), AvifGrid::FORMAT).await;
    let Some(join) = grid.filter(&track) else {
        return Err(Failure::new(Code::Damaged, "ffmpeg cannot join its tiles", ""));
    };

    let side = codec::long_side_for(grid.size(), usual_side);
    let filters = track.filters(&join, Some(side));
    run_ffmpeg(turn, (grid.stream(), AvifGrid::FORMAT), track, &filters, usual_side).await
}

async fn run_ffmpeg(
    turn: &Turn,
    (path, format): (&Path, &str),
    track: Track,
    filters: &str,
    usual_side: u32,
) -> Result<Frame, Failure> {
    let mut ffmpeg = ffmpeg_reading(path, format);
    ffmpeg.args(["-timelimit", CPU_SECONDS_MAX, "-frames:v", "1", "-vf", filters]);
    ffmpeg.args(["-f", "image2pipe", "-c:v", "png", "-compression_level", "0", "-"]);

    let bytes_max = u64::from(usual_side).pow(2).saturating_mul(PNG_BYTES_PER_PIXEL_MAX);
    match turn.output_within(&mut ffmpeg, bytes_max).await? {
        Some(png) if !png.is_empty() => Ok(Frame { png, track }),
        _ => Err(turn.explain(&track, "ffmpeg gets no picture out of it").await),
    }
}
