//! Writes FLAC files (RFC 9639) of 16-bit stereo at 44,100 frames a second. The length need not be known beforehand.
//!
//! Here a *frame* is the left and the right sample of one moment. A file consists of *pieces* of 4,096 frames, each encoded by
//! itself. The RFC and the crate `flacenc` call a piece a frame.
//!
//! ```text
//! "fLaC" | header: sizes, rate, length, MD5 | tags | piece | piece | …    the header is filled in at the end
//! ```
//!
//! `flacenc` encodes the header and the pieces. This file puts them together, because its `Stream` keeps a whole song in memory.

use std::io::{self, Seek, SeekFrom, Write};

use flacenc::bitsink::ByteSink;
use flacenc::component::{BitRepr, StreamInfo};
use flacenc::config::Encoder;
use flacenc::error::{Verified, Verify as _};
use flacenc::source::{Context, Fill as _, FrameBuf};

use crate::{Frame, RATE, Result, Tags};

/// How many frames a piece of the file has; the last piece may have fewer.
const PIECE_FRAMES: usize = 4096;
const CHANNELS: usize = 2;
const SAMPLE_BITS: usize = 16;
/// The kind of the block of metadata that is the header (RFC 9639, 8.1).
const STREAM_INFO: u8 = 0;
/// Marks the last block of metadata.
const LAST_BLOCK: u8 = 0x80;

/// A FLAC file that is being written.
pub struct Flac<W: Write + Seek> {
    out: W,
    /// Frames that are too few for a piece.
    unwritten_frames: Vec<Frame>,
    settings: Verified<Encoder>,
    /// The samples of the piece that is being encoded.
    piece: FrameBuf,
    /// Counts the pieces, and computes the checksum of all samples.
    totals: Context,
    header: StreamInfo,
    /// Whether blocks with tags follow the header.
    has_tags: bool,
}

impl<W: Write + Seek> Flac<W> {
    /// Begins a file. The header is left empty until [`finish`](Flac::finish).
    pub fn new(out: W) -> Result<Flac<W>> {
        Flac::with_tags(out, &Tags::default())
    }

    /// Begins a file that has these tags.
    pub fn with_tags(mut out: W, tags: &Tags) -> Result<Flac<W>> {
        // 4 bytes for the format's name, 4 for the start of the first block of metadata, and 34 for the block.
        out.write_all(&[0; 42])?;

        let blocks = tags.flac_blocks();
        for (index, (kind, block)) in blocks.iter().enumerate() {
            let is_last = index + 1 == blocks.len();
            out.write_all(&metadata_block(*kind, block, is_last))?;
        }

        Ok(Flac {
            out,
            unwritten_frames: Vec::new(),
            settings: settings()?,
            piece: FrameBuf::with_size(CHANNELS, PIECE_FRAMES).map_err(to_io_error)?,
            totals: Context::new(SAMPLE_BITS, CHANNELS),
            header: StreamInfo::new(RATE as usize, CHANNELS, SAMPLE_BITS).map_err(to_io_error)?,
            has_tags: !blocks.is_empty(),
        })
    }

    /// Writes frames.
    pub fn push(&mut self, frames: &[Frame]) -> Result<()> {
        self.unwritten_frames.extend_from_slice(frames);
        let writable = self.unwritten_frames.len() / PIECE_FRAMES * PIECE_FRAMES;
        let rest = self.unwritten_frames.split_off(writable);
        let whole_pieces = std::mem::replace(&mut self.unwritten_frames, rest);
        whole_pieces.as_chunks::<PIECE_FRAMES>().0.iter().try_for_each(|piece| self.write_piece(piece))
    }

    /// Writes the last frames and the header, and returns the writer.
    pub fn finish(mut self) -> Result<W> {
        let last_frames = std::mem::take(&mut self.unwritten_frames);
        if !last_frames.is_empty() {
            self.write_piece(&last_frames)?;
        }

        // `flacenc` counts the last piece among the smallest, which the format forbids (RFC 9639, 8.2).
        self.header.set_block_sizes(PIECE_FRAMES, PIECE_FRAMES).map_err(to_io_error)?;
        if self.totals.total_samples() == 0 {
            self.header.set_frame_sizes(0, 0).map_err(to_io_error)?;
        }
        self.header.set_md5_digest(&self.totals.md5_digest());

        let mut start = b"fLaC".to_vec();
        start.extend(metadata_block(STREAM_INFO, &bytes_of(&self.header)?, !self.has_tags));

        let end = self.out.stream_position()?;
        self.out.seek(SeekFrom::Start(0))?;
        self.out.write_all(&start)?;
        self.out.seek(SeekFrom::Start(end))?;
        self.out.flush()?;
        Ok(self.out)
    }

    fn write_piece(&mut self, frames: &[Frame]) -> Result<()> {
        let number = self.totals.total_samples() / PIECE_FRAMES;
        let samples: Vec<u8> = frames.as_flattened().iter().flat_map(|sample| sample.to_le_bytes()).collect();
        self.piece.fill_le_bytes(&samples, SAMPLE_BITS / 8).map_err(to_io_error)?;
        self.totals.fill_le_bytes(&samples, SAMPLE_BITS / 8).map_err(to_io_error)?;

        let encoded = flacenc::encode_fixed_size_frame(&self.settings, &self.piece, number, &self.header)
            .map_err(to_io_error)?;
        self.header.update_frame_info(&encoded);
        self.out.write_all(&bytes_of(&encoded)?)?;
        Ok(())
    }
}

/// Predicts each sample from the four before it, and tries no other way. With the defaults of `flacenc` the files are 8 % smaller,
/// but encoding takes twice as long, and separating a song a quarter longer.
fn settings() -> io::Result<Verified<Encoder>> {
    let mut settings = Encoder::default();
    settings.subframe_coding.use_fixed = false;
    settings.subframe_coding.qlpc.lpc_order = 4;
    settings.into_verified().map_err(|(_, error)| to_io_error(error))
}

/// A block of metadata, after one byte for its kind and three for its length (RFC 9639, 8.1).
fn metadata_block(kind: u8, content: &[u8], is_last: bool) -> Vec<u8> {
    let kind = if is_last { kind | LAST_BLOCK } else { kind };
    let start = u32::from(kind) << 24 | content.len() as u32;
    [&start.to_be_bytes(), content].concat()
}

fn bytes_of(part: &impl BitRepr) -> io::Result<Vec<u8>> {
    let mut sink = ByteSink::new();
    part.write(&mut sink).map_err(to_io_error)?;
    Ok(sink.into_inner())
}

/// Keeps only the words of an error of `flacenc`, because some of those cannot be sent to another thread.
fn to_io_error(error: impl std::fmt::Display) -> io::Error {
    io::Error::other(format!("cannot encode FLAC: {error}"))
}

#[cfg(test)]
mod tests {
    use std::io::Cursor;

    use rand_like::Noise;

    use super::*;

    /// Numbers that look random and are the same each time.
    mod rand_like {
        pub(crate) struct Noise(pub u64);
        impl Noise {
            pub(crate) fn next(&mut self) -> i16 {
                self.0 =
                    self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
                (self.0 >> 48) as u16 as i16
            }
        }
    }

    /// Reads a file with symphonia, an independent decoder, which also compares the checksum.
    fn read(file: Vec<u8>) -> Vec<Frame> {
        use symphonia::core::codecs::audio::AudioDecoderOptions;
        use symphonia::core::io::MediaSourceStream;
        let stream = MediaSourceStream::new(Box::new(Cursor::new(file)), Default::default());
        let probe = symphonia::default::get_probe();
        let mut reader =
            probe.probe(&Default::default(), stream, Default::default(), Default::default()).unwrap();
        let params = reader.tracks()[0].codec_params.clone().unwrap();
        let options = AudioDecoderOptions::default().verify(true);
        let codecs = symphonia::default::get_codecs();
        let mut decoder = codecs.make_audio_decoder(params.audio().unwrap(), &options).unwrap();
        let mut frames = Vec::new();
        while let Some(packet) = reader.next_packet().unwrap() {
            let mut samples: Vec<i16> = Vec::new();
            decoder.decode(&packet).unwrap().copy_to_vec_interleaved(&mut samples);
            frames.extend_from_slice(samples.as_chunks::<2>().0);
        }
        assert_eq!(decoder.finalize().verify_ok, Some(true));
        frames
    }

    #[test]
    fn a_written_flac_file_decodes_to_the_same_samples() {
        let mut noise = Noise(7);
        let tone = |at: usize, pitch: f32| ((at as f32 * pitch).sin() * 20_000.0) as i16;
        let sounds: [Vec<Frame>; 8] = [
            Vec::new(),
            vec![[5, -5]],
            vec![[0, 0]; 10_000],
            (0..20_000).map(|at| [tone(at, 0.05), tone(at, 0.051)]).collect(),
            (0..20_000).map(|at| [tone(at, 0.05); 2]).collect(),
            (0..20_000).map(|_| [noise.next(), noise.next()]).collect(),
            (0..9_000)
                .map(|at| if at % 2 == 0 { [i16::MIN, i16::MAX] } else { [i16::MAX, i16::MIN] })
                .collect(),
            (0..9_000).map(|at| if at % 3000 == 2999 { [i16::MIN, i16::MAX] } else { [0, 1] }).collect(),
        ];
        for (at, sound) in sounds.iter().enumerate() {
            let mut flac = Flac::new(Cursor::new(Vec::new())).unwrap();
            for piece in sound.chunks(5000) {
                flac.push(piece).unwrap();
            }
            let file = flac.finish().unwrap().into_inner();
            if !sound.is_empty() {
                assert!(read(file.clone()) == *sound, "sound {at}");
            }
            assert!(file.len() < 42 + sound.len() * 4 + 20 * (sound.len() / PIECE_FRAMES + 1), "sound {at}");
            if at == 4 {
                assert!(file.len() < sound.len(), "a tone takes {} bytes", file.len());
            }
        }
    }
}
