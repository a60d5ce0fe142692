//! Reads a clip (an animation) frame by frame from a decoder process. [`Decoder::open_clip`] starts the decoder and reads what
//! comes before the frames; each [`Clip::next`] reads one frame. Only the latest frame is kept, so memory does not grow with
//! their number.
//!
//! A hostile file may have taken over the decoder, so all that it says is checked. A check fails with a text that says what the
//! decoder sent; `?` and `into` turn that into an [`AnswerFailure`]. The protocol is in `wire/clip.rs`.

use codec::clip::{ClipInfo, frame};
use codec::{ClipLimits, Metadata, Probe};
use filters::{Raster, Samples};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::sync::OwnedSemaphorePermit;

use crate::Decoder;
use crate::error::{AnswerFailure, DecodeError};
use crate::limits::{ADMITTED_TIMES_CLIP, CLIP_TIMES, METADATA_BYTES_MAX};
use crate::process::{DecoderProcess, Lifetime, within};
use crate::receive::{read_answer, read_metadata};
use crate::wire::{ClipHeader, FrameHeader, GO, Question, bytes_of_rows, clean_text, frame_bytes};

/// A clip that is being read. Dropping it ends the decoder.
#[derive(Debug)]
pub struct Clip {
    pub probe: Probe,
    pub info: ClipInfo,
    pub metadata: Metadata,
    /// How many frames are missing, if some are: `it ends after 3 of 10 frames`. Known only after the last one.
    pub damaged: Option<String>,
    /// The latest frame. The decoder sends only the rows that changed, which are written into it.
    frame: Raster,
    frames_read: u64,
    /// How long to wait for a frame.
    patience: std::time::Duration,
    process: DecoderProcess,
    /// The permit for an open clip, and the memory for its frames.
    _permits: [OwnedSemaphorePermit; 2],
}

/// What is known about a clip before its first frame.
struct ClipStart {
    probe: Probe,
    info: ClipInfo,
    metadata: Metadata,
    reserved_memory: OwnedSemaphorePermit,
}

impl Decoder {
    /// Starts to read a clip. A still picture is a clip of one frame. The memory for its frames stays reserved until the [`Clip`]
    /// is dropped. Dropping the future ends the decoder.
    pub async fn open_clip(&self, file: &[u8]) -> Result<Clip, DecodeError> {
        self.check_file_size(file)?;
        let clip_permit = self.clip_permits.clone().acquire_owned().await.expect("never closed");
        let mut decoder = self.clone();
        decoder.limits.cpu_seconds *= CLIP_TIMES;
        let mut process = decoder.start(Lifetime::OneFile)?;
        let ClipStart { probe, info, metadata, reserved_memory } =
            match self.read_clip_start(file, &mut process).await {
                Ok(start) => start,
                Err(failure) => return Err(process.end_after(failure).await),
            };
        let frame = frame((probe.width, probe.height), vec![0; frame_bytes(&probe) as usize]);
        Ok(Clip {
            probe,
            info,
            metadata,
            damaged: None,
            frame,
            frames_read: 0,
            patience: self.limits.patience,
            process,
            _permits: [clip_permit, reserved_memory],
        })
    }

    /// Sends the file, checks the header of its clip, reserves the memory for it, and reads its metadata.
    async fn read_clip_start(
        &self,
        file: &[u8],
        process: &mut DecoderProcess,
    ) -> Result<ClipStart, AnswerFailure> {
        let header: ClipHeader = self.ask_for_frame(file, Question::Clip, process).await?;
        // Checked like the header of a picture whose pixels are wanted: one that can only be decoded small is refused.
        let probe = header.head.check(&self.limits, Question::Pixels)?;
        let info = ClipInfo { frames: header.frames, length_ms: header.length_ms, plays: header.plays };
        let size = (probe.width, probe.height);
        ClipLimits::default().check(size, &info).map_err(|_| "a clip beyond the limits")?;
        if header.blocks.iter().flatten().any(|len| *len > METADATA_BYTES_MAX) {
            return Err("metadata beyond the limit".into());
        }
        let reserved_memory = self.reserve_memory(frame_bytes(&probe) * ADMITTED_TIMES_CLIP).await;
        let metadata = async {
            process.stdin.write_all(&[GO]).await?;
            read_metadata(&mut process.stdout, header.blocks).await
        };
        let metadata = within(self.limits.patience, metadata).await??;
        Ok(ClipStart { probe, info, metadata, reserved_memory })
    }
}

impl Clip {
    /// Reads the next frame. Returns how long it is shown in milliseconds (0 if the file does not say), or `None` after the last
    /// frame.
    pub async fn next(&mut self) -> Result<Option<u32>, DecodeError> {
        let frame = async {
            let (ms, rows) = match read_answer::<FrameHeader>(&mut self.process.stdout).await? {
                FrameHeader::Frame { ms, rows } => (ms, rows),
                FrameHeader::End { damaged } => {
                    self.damaged = damaged.as_deref().map(clean_text);
                    return Ok(None);
                }
            };
            let is_within = rows.start <= rows.end && rows.end <= self.probe.height;
            if !is_within || self.frames_read >= self.info.frames {
                return Err("a frame that cannot be".into());
            }
            self.frames_read += 1;
            // It always has samples of 8 bits: `codec::clip::frame` made it.
            if let Samples::U8(samples) = &mut self.frame.samples {
                let changed_pixels = &mut samples[bytes_of_rows(&rows, self.probe.width)];
                self.process.stdout.read_exact(changed_pixels).await?;
            }
            Ok(Some(ms))
        };
        match within(self.patience, frame).await.flatten() {
            Ok(ms) => Ok(ms),
            Err(failure) => Err(self.process.end_after(failure).await),
        }
    }

    /// The frame that was read last: red, green, blue and alpha with 8 bits each.
    pub fn frame(&self) -> &Raster {
        &self.frame
    }
}
