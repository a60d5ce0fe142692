//! The last job for a film or a clip: writes the painted frames into a file. A film becomes an MP4 with the sound, date and place
//! of its source, a GIF stays a GIF, and a WebP a WebP.

use codec::clip::{GifWriter, WebpWriter};
use codec::{ClipWriter, Media, Metadata};
use messages::Code;
use versions::clip::BoundedFile;
use video::{FilmOrigin, SoundSource, VideoWriter};

use super::{Frame, FrameStore, MP4, Source, fetch_film, on_thread, temporary_file};
use crate::error::{self, Result, explained};
use crate::kinds::filter::damage_note;
use crate::kinds::{JobContext, PictureResult};

/// A file, and the width and the height of its frames.
type Written = (Vec<u8>, (u32, u32));

/// `hash` is that of the source's file.
pub(super) async fn join(
    hash: &str,
    source: Source,
    frames: Vec<Frame>,
    context: &JobContext,
) -> Result<PictureResult> {
    let (bytes, (width, height)) = match source.media.as_str() {
        MP4 => join_film(hash, frames, context).await?,
        _ => join_clip(hash, &source, frames, context).await?,
    };
    Ok(PictureResult {
        hash: context.store(&bytes).await?,
        size: bytes.len() as i64,
        media: source.media,
        width,
        height,
        note: source.damaged.as_deref().map(damage_note),
        version: None,
    })
}

async fn join_film(hash: &str, frames: Vec<Frame>, context: &JobContext) -> Result<Written> {
    let ((film, format), result) = (fetch_film(hash, context).await?, temporary_file()?);
    let (path, sound) = (result.to_path_buf(), SoundSource { video: film.to_path_buf(), format });
    let size = on_thread(context, move |store| {
        let origin = FilmOrigin::read(&sound.video);
        write(&frames, &mut VideoWriter::with_origin(&path, Some(sound), &origin)?, store)
    })
    .await?;
    if tokio::fs::metadata(&result).await?.len() > store::BLOB_BYTES_MAX {
        let why = format!(
            "the result has more than {} MiB; use a shorter video, or add +resize:1280",
            store::BLOB_BYTES_MAX >> 20
        );
        return Err(error::new(Code::TooLarge, why, ""));
    }
    Ok((tokio::fs::read(&result).await?, size))
}

async fn join_clip(hash: &str, source: &Source, frames: Vec<Frame>, context: &JobContext) -> Result<Written> {
    let (plays, is_gif) = (source.plays, source.media == Media::Gif.mime());
    let mut metadata = Metadata::default();
    if !is_gif {
        let file = context.load(hash).await?;
        metadata =
            context.decoder.open_clip(&file).await.map_err(|error| explained(&error))?.metadata.clone();
    }
    on_thread(context, move |store| {
        let mut file = BoundedFile::default();
        let size = match is_gif {
            true => write(&frames, &mut GifWriter::new(&mut file, plays), store)?,
            false => write(&frames, &mut WebpWriter::new(&mut file, plays, metadata), store)?,
        };
        Ok((file.into_bytes(), size))
    })
    .await
}

/// Writes all frames, and returns their width and height.
fn write(frames: &[Frame], writer: &mut dyn ClipWriter, store: &FrameStore) -> Result<(u32, u32)> {
    let mut size = (0, 0);
    for Frame(hash, ms) in frames {
        let frame = store.load_frame(hash)?;
        size = (frame.width, frame.height);
        writer.add(&frame, *ms).map_err(|error| explained(&error))?;
    }
    writer.finish().map_err(|error| explained(&error))?;
    Ok(size)
}
