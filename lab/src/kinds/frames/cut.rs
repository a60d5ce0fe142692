//! The first job for a film or a clip: reads its frames one by one, stores each at the service, and groups them into pieces.
//!
//! The look of a painted frame depends on all frames before it. So this job follows the looks through the whole film, and each
//! piece gets the one that it begins with. For the same reason this job steadies the frames, before it stores them.

use std::collections::VecDeque;
use std::thread::ScopedJoinHandle;

use codec::Media;
use codec::clip::ClipInfo;
use deflicker::SteadyFrames;
use filters::{LookFollower, Recipe};
use serde_json::Value;
use versions::clip::{Frames, OpenedClip};

use super::{Cut, Frame, FrameStore, MP4, Piece, Source, fetch_film, on_thread};
use crate::error::{self, Result, explained, internal};
use crate::kinds::{JobContext, to_json};

/// About how many pixels a piece has, if its frames are large: seconds of painting.
const PIECE_PIXELS: u64 = 4_000_000;
/// Most frames of a piece, if they are small. A look changes at most once in as many.
const PIECE_FRAMES_MAX: u64 = 12;
/// About how many pieces a long film has. The queue reads all jobs of a stage whenever one ends.
const PIECES_MAX: u64 = 500;
/// How many frames are encoded and stored at once. All other workers wait for this job, and most of its time goes into that.
const UPLOADS_MAX: usize = 4;

pub(super) async fn cut_film(hash: &str, recipe: Recipe, context: &JobContext) -> Result<Value> {
    let (file, format) = fetch_film(hash, context).await?;
    let path = file.to_path_buf();
    let cut = on_thread(context, move |store| {
        let (mut frames, info) = video::VideoReader::open(&path, format).map_err(|failure| {
            let name = path.display();
            let why =
                failure.message.replace(&format!("file:{name}: "), "").replace(&format!("{name}: "), "");
            error::new(failure.code, format!("the video cannot be used: {why}"), "")
        })?;
        cut(&mut frames, info, MP4, recipe, store)
    });
    cut.await.map(to_json)
}

pub(in crate::kinds) async fn cut_clip(
    mut clip: OpenedClip,
    media: Media,
    recipe: Recipe,
    context: &JobContext,
) -> Result<Value> {
    on_thread(context, move |store| cut(&mut *clip.frames, clip.info, media.mime(), recipe, store))
        .await
        .map(to_json)
}

fn cut(
    frames: &mut dyn Frames,
    info: ClipInfo,
    media: &str,
    recipe: Recipe,
    store: &FrameStore,
) -> Result<Cut> {
    let mut frames = SteadyFrames::new(frames, &recipe);
    let mut follower = LookFollower::new(recipe);
    let (mut pieces, mut stored, mut pixels): (Vec<Piece>, Vec<Frame>, u64) = (Vec::new(), Vec::new(), 1);
    std::thread::scope(|threads| {
        let mut uploads = VecDeque::new();
        let finish = |upload: ScopedJoinHandle<'_, Result<Frame>>| {
            upload.join().map_err(|_| internal("the job crashed"))?
        };
        while let Some((frame, ms)) = frames.next().map_err(|error| explained(&error))? {
            follower.follow_frame(frame, &mut |_| store.go_on()).map_err(|error| explained(&error))?;
            pixels = pixels.max(u64::from(frame.width) * u64::from(frame.height));
            let number = (stored.len() + uploads.len()) as u64;
            // A film may not state its length.
            let piece_frames = (PIECE_PIXELS / pixels)
                .clamp(1, PIECE_FRAMES_MAX)
                .max(info.frames.max(number).div_ceil(PIECES_MAX));
            if pieces.last().is_none_or(|piece| number - piece.first as u64 >= piece_frames) {
                let looks = follower.looks();
                let looks = (!looks.is_empty()).then(|| store.store(to_json(looks).to_string().as_bytes()));
                pieces.push(Piece {
                    first: number as i64,
                    frames: Vec::new(),
                    looks: looks.transpose()?,
                    source: None,
                });
            }
            if uploads.len() == UPLOADS_MAX {
                stored.extend(uploads.pop_front().map(finish).transpose()?);
            }
            let frame = frame.clone();
            uploads.push_back(threads.spawn(move || Ok(Frame(store.store_frame(&frame)?, ms))));
        }
        uploads.into_iter().try_for_each(|upload| finish(upload).map(|frame| stored.push(frame)))
    })?;
    for piece in pieces.iter_mut().rev() {
        piece.frames = stored.split_off(piece.first as usize);
    }
    let first = pieces.first_mut().ok_or_else(|| internal("there is no frame in it"))?;
    first.source = Some(Source { media: media.into(), pixels, plays: info.plays, damaged: frames.damaged() });
    Ok(Cut { pieces })
}
