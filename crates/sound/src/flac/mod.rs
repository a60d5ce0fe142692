//! Writes FLAC files (RFC 9639) of 16-bit stereo at 44,100 frames a second. The length need not be known beforehand. Section
//! numbers in comments are those of the RFC.
//!
//! Here a *frame* is the left and the right sample of one moment. A file consists of *pieces* of 4,096 frames, each encoded by
//! itself. The RFC calls a piece a frame.
//!
//! ```text
//! "fLaC" | header: sizes, rate, length, MD5 | tags | piece | piece | …    the header is filled in at the end
//! a piece: its own header, CRC-8 | first channel | second channel | CRC-16
//! ```
//!
//! This file writes the headers and chooses how to pair the channels; [`predict`] encodes each channel.

mod bits;
mod linear;
mod predict;
mod rice;

use std::io::{Seek, SeekFrom, Write};

use md5::{Digest as _, Md5};

use self::bits::BitWriter;
use self::predict::ChannelPlan;
use crate::{Frame, RATE, Result, Tags};

/// How many frames a piece of the file has; the last piece may have fewer.
const PIECE_FRAMES: usize = 4096;
/// Marks the last block of metadata (§8.1).
const LAST_BLOCK: u8 = 0x80;
/// The ways to store two channels, each with its number in the format (§9.1.3). Where left and right are alike, `Side` takes
/// few bits.
const CHANNEL_PAIRS: [(u64, [Channel; 2]); 4] = [
    (1, [Channel::Left, Channel::Right]),
    (8, [Channel::Left, Channel::Side]),
    (9, [Channel::Side, Channel::Right]),
    (10, [Channel::Mid, Channel::Side]),
];

#[derive(Clone, Copy, PartialEq)]
enum Channel {
    Left,
    Right,
    /// Half the sum of left and right.
    Mid,
    /// Left minus right.
    Side,
}

/// A FLAC file that is being written.
pub struct Flac<W: Write + Seek> {
    out: W,
    /// Frames that are too few for a piece.
    unwritten_frames: Vec<Frame>,
    frames_written: u64,
    pieces_written: u64,
    /// Of all samples, for the header.
    checksum: Md5,
    /// Sizes of the smallest and of the largest piece in bytes, for the header. `usize::MAX` and 0 until there is a piece.
    smallest_piece: usize,
    largest_piece: usize,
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
        // 4 bytes for the format's name, 4 for the header of the first block of metadata, and 34 for the block.
        out.write_all(&[0; 42])?;
        let blocks = tags.flac_blocks();
        for (index, (kind, block)) in blocks.iter().enumerate() {
            let kind = if index + 1 == blocks.len() { kind | LAST_BLOCK } else { *kind };
            out.write_all(&(u32::from(kind) << 24 | block.len() as u32).to_be_bytes())?;
            out.write_all(block)?;
        }
        Ok(Flac {
            out,
            unwritten_frames: Vec::new(),
            frames_written: 0,
            pieces_written: 0,
            checksum: Md5::new(),
            smallest_piece: usize::MAX,
            largest_piece: 0,
            has_tags: !blocks.is_empty(),
        })
    }

    /// Writes frames.
    pub fn push(&mut self, frames: &[Frame]) -> Result<()> {
        self.unwritten_frames.extend_from_slice(frames);
        let writable = self.unwritten_frames.len() / PIECE_FRAMES * PIECE_FRAMES;
        let rest = self.unwritten_frames.split_off(writable);
        let whole_pieces = std::mem::replace(&mut self.unwritten_frames, rest);
        whole_pieces.chunks_exact(PIECE_FRAMES).try_for_each(|piece| self.write_piece(piece))
    }

    /// Writes the last frames and the header, and returns the writer.
    pub fn finish(mut self) -> Result<W> {
        let last_frames = std::mem::take(&mut self.unwritten_frames);
        if !last_frames.is_empty() {
            self.write_piece(&last_frames)?;
        }
        let mut header = BitWriter::default();
        // The first block of metadata: STREAMINFO, 34 bytes (§8.2).
        header.put(u64::from(u32::from_be_bytes(*b"fLaC")), 32);
        header.put(if self.has_tags { 0 } else { LAST_BLOCK.into() }, 8);
        header.put(34, 24);
        // The least and the most frames in a piece. The last piece does not count.
        header.put(PIECE_FRAMES as u64, 16);
        header.put(PIECE_FRAMES as u64, 16);
        // Their least and most bytes. Both are 0 in a file without pieces.
        header.put(self.smallest_piece.min(self.largest_piece) as u64, 24);
        header.put(self.largest_piece as u64, 24);
        header.put(u64::from(RATE), 20);
        // The numbers of channels and of bits in a sample are stored minus 1.
        header.put(2 - 1, 3);
        header.put(16 - 1, 5);
        // The number of frames has 36 bits, more than `put` takes at once.
        header.put(self.frames_written >> 18, 18);
        header.put(self.frames_written & 0x3_ffff, 18);
        let mut header = header.into_bytes();
        header.extend(self.checksum.finalize());
        let end = self.out.stream_position()?;
        self.out.seek(SeekFrom::Start(0))?;
        self.out.write_all(&header)?;
        self.out.seek(SeekFrom::Start(end))?;
        self.out.flush()?;
        Ok(self.out)
    }

    fn write_piece(&mut self, frames: &[Frame]) -> Result<()> {
        let raw: Vec<u8> = frames.iter().flatten().flat_map(|sample| sample.to_le_bytes()).collect();
        self.checksum.update(&raw);
        let piece = encode_piece(frames, self.pieces_written);
        self.out.write_all(&piece)?;
        self.pieces_written += 1;
        self.frames_written += frames.len() as u64;
        self.smallest_piece = self.smallest_piece.min(piece.len());
        self.largest_piece = self.largest_piece.max(piece.len());
        Ok(())
    }
}

/// Encodes piece `number` of the file (§9).
fn encode_piece(frames: &[Frame], number: u64) -> Vec<u8> {
    let samples_of = |channel: Channel| -> Vec<i32> {
        let sample_of = |&[left, right]: &Frame| match channel {
            Channel::Left => left.into(),
            Channel::Right => right.into(),
            Channel::Mid => (i32::from(left) + i32::from(right)) >> 1,
            Channel::Side => i32::from(left) - i32::from(right),
        };
        frames.iter().map(sample_of).collect()
    };
    // In the order of the enum, whose values are the indices.
    let all_channels = [Channel::Left, Channel::Right, Channel::Mid, Channel::Side].map(samples_of);
    let samples_in = |channel: &Channel| all_channels[*channel as usize].as_slice();
    let estimated_cost = |channel: &Channel| predict::roughness(samples_in(channel));
    let cheapest = CHANNEL_PAIRS.iter().min_by_key(|(_, pair)| pair.iter().map(estimated_cost).sum::<u64>());
    let (code, channel_pair) = cheapest.unwrap_or(&CHANNEL_PAIRS[0]);

    let mut bits = piece_header(frames.len(), number, *code);
    for channel in channel_pair {
        let samples = samples_in(channel);
        // The difference of two samples of 16 bits can have 17.
        let depth = if *channel == Channel::Side { 17 } else { 16 };
        ChannelPlan::choose(samples, depth).write(samples, depth, &mut bits);
    }
    bits.put_checksum();
    bits.into_bytes()
}

/// Begins piece `number` with its header (§9.1). `channels_code` is from [`CHANNEL_PAIRS`].
fn piece_header(frame_count: usize, number: u64, channels_code: u64) -> BitWriter {
    let mut bits = BitWriter::default();
    // The sync code, and a 0 for "all pieces have the same size".
    bits.put(0xfff8, 16);
    // 12 stands for 4,096 frames. 7 says that their number follows below, minus 1.
    bits.put(if frame_count == PIECE_FRAMES { 12 } else { 7 }, 4);
    // 9 stands for 44.1 kHz.
    bits.put(9, 4);
    bits.put(channels_code, 4);
    // 4 stands for 16 bits a sample. The bit after it is reserved.
    bits.put(4 << 1, 4);
    bits.put_utf8_number(number);
    if frame_count != PIECE_FRAMES {
        bits.put(frame_count as u64 - 1, 16);
    }
    bits.put_header_checksum();
    bits
}

#[cfg(test)]
mod tests {
    use std::io::Cursor;

    use rand_like::Noise;

    use super::*;

    /// Numbers that look random and are the same each time.
    mod rand_like {
        pub struct Noise(pub u64);
        impl Noise {
            pub fn next(&mut self) -> i16 {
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
