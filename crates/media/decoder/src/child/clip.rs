//! Runs in the decoder process: decodes a clip (an animation), and sends its frames one by one to the parent, the process that
//! started it. The pipe blocks when it is full, so the decoder is never far ahead of the parent, and memory does not grow with
//! the number of frames.

use std::io::{self, Read, Write};

use codec::clip::ClipInfo;
use codec::{ClipLimits, Metadata};

use super::confine::limit_memory;
use super::wait_for_go;
use crate::limits::{Limits, METADATA_BYTES_MAX};
use crate::wire::{ClipHeader, FrameHeader, SentHeader, bytes_of_rows, frame_bytes, send_error, send_frame};

/// Sends the header of the clip in `file`, waits until the parent has memory for it, then sends its metadata and its frames.
pub(super) fn send_clip(
    file: &[u8],
    limits: &Limits,
    stdin: &mut impl Read,
    stdout: &mut impl Write,
) -> io::Result<()> {
    let mut clip = match codec::Clip::open(file, &limits.codec, &ClipLimits::default()) {
        Ok(clip) => clip,
        Err(error) => return send_error(stdout, error),
    };
    let Metadata { exif, icc, xmp, iptc } = std::mem::take(&mut clip.metadata);
    let is_sent = |block: &Vec<u8>| block.len() as u64 <= METADATA_BYTES_MAX;
    let blocks = [exif, icc, xmp, iptc].map(|block| block.filter(is_sent));
    let ClipInfo { frames, length_ms, plays } = clip.info;
    let lengths = blocks.each_ref().map(|block| block.as_ref().map(|block| block.len() as u64));
    let header = ClipHeader { head: SentHeader::new(&clip.probe), frames, length_ms, plays, blocks: lengths };
    send_frame(stdout, Ok(header))?;
    wait_for_go(stdin)?;
    let memory = limits.for_clip(file.len() as u64, frame_bytes(&clip.probe));
    // The soft and the hard limit are the same, because this process reads no other file.
    limit_memory(memory, memory)?;
    for block in blocks.into_iter().flatten() {
        stdout.write_all(&block)?;
    }
    send_frames(clip, stdout)
}

/// Sends of each frame the rows that changed, until the clip ends or cannot be read.
fn send_frames(mut clip: codec::Clip<'_>, stdout: &mut impl Write) -> io::Result<()> {
    loop {
        match clip.next_frame() {
            Ok(Some(codec::ClipFrame { ms, rows })) => {
                send_frame(stdout, Ok(FrameHeader::Frame { ms, rows: rows.clone() }))?;
                stdout.write_all(&clip.pixels()[bytes_of_rows(&rows, clip.probe.width)])?;
            }
            Ok(None) => return send_frame(stdout, Ok(FrameHeader::End { damaged: clip.damaged })),
            Err(error) => return send_error(stdout, error),
        }
    }
}
