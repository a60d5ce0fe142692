//! Reads song files of all usual formats, as stereo with 44,100 frames a second. A file consists of small pieces that are decoded one
//! after the other; symphonia, which does this, calls them packets.

use std::fs::File;
use std::io::{Read, Seek, SeekFrom};

use symphonia::core::audio::{Channels, GenericAudioBufferRef, Position};
use symphonia::core::codecs::audio::AudioDecoder;
use symphonia::core::errors::Error as SymphoniaError;
use symphonia::core::formats::{FormatReader, Track, TrackType};
use symphonia::core::io::{MediaSource, MediaSourceStream};

use crate::resample::Resampler;
use crate::{Error, RATE, Result};

/// Longest song, in hours.
pub(crate) const HOURS_MAX: u64 = 12;
/// Sampling rates that are accepted, in frames a second.
const ACCEPTED_RATES: std::ops::RangeInclusive<u32> = 4000..=768_000;

/// Each format's magic bytes and their position in the file. MP3 has none.
const MAGIC: [(usize, &[u8]); 5] = [(0, b"fLaC"), (0, b"OggS"), (0, b"RIFF"), (0, b"FORM"), (4, b"ftyp")];

/// What is known about a song file.
#[derive(Clone, Debug, PartialEq)]
pub struct SongInfo {
    /// The format's short name, such as `mp3`.
    pub format: &'static str,
    /// How many channels the file has.
    pub channels: usize,
    /// The file's own sampling rate, in frames a second. 0 until a piece is decoded, which [`Song::open`] does.
    pub rate: u32,
    /// The length, if the header has it. It may be wrong.
    pub seconds: Option<f64>,
}

/// A song file that is being read.
pub struct Song {
    reader: Box<dyn FormatReader>,
    decoder: Box<dyn AudioDecoder>,
    /// The id of the track that is read. A file may have others too.
    track_id: u32,
    info: SongInfo,
    /// Only if the file's rate is not 44,100.
    resampler: Option<Resampler>,
    /// Decoded frames that nobody has read yet.
    unread: Vec<[f32; 2]>,
    /// How many frames were read.
    frames_read: u64,
    /// How many pieces after the first sound could not be decoded.
    lost_pieces: u64,
    /// The whole file is decoded.
    is_at_end: bool,
}

/// Counts a song's frames at 44,100 a second. It decodes the whole song, as the length in a header may be wrong.
pub fn count_frames(file: File) -> Result<u64> {
    let mut song = Song::open(file)?;
    let mut frames = Vec::new();
    while song.read(&mut frames, usize::MAX)? > 0 {
        frames.clear();
    }
    Ok(song.frames_read)
}

/// Frames as they travel between processes: the left and the right sample, each a float of 32 bits with the low byte first.
pub fn frames_to_bytes(frames: &[[f32; 2]]) -> Vec<u8> {
    frames.as_flattened().iter().map(|sample| sample.to_le_bytes()).collect::<Vec<_>>().into_flattened()
}

/// Reads what [`frames_to_bytes`] wrote.
pub fn frames_from_bytes(bytes: &[u8]) -> Vec<[f32; 2]> {
    let parse_frame = |&[a, b, c, d, e, f, g, h]: &[u8; 8]| {
        [f32::from_le_bytes([a, b, c, d]), f32::from_le_bytes([e, f, g, h])]
    };
    bytes.as_chunks().0.iter().map(parse_frame).collect()
}

impl Song {
    /// Opens a file and decodes it up to its first sound.
    pub fn open(file: File) -> Result<Song> {
        let mut file = UntaggedFile::new(file)?;
        let has_magic = file.has_magic()?;
        let stream = MediaSourceStream::new(Box::new(file), Default::default());
        let probe = symphonia::default::get_probe();
        let reader = probe
            .probe(&Default::default(), stream, Default::default(), Default::default())
            .map_err(|error| match error {
                SymphoniaError::DecodeError(why) => Error::Damaged(why.into()),
                SymphoniaError::IoError(error) if error.kind() != std::io::ErrorKind::UnexpectedEof => {
                    error.into()
                }
                _ if has_magic => Error::Damaged("only its header can be read".into()),
                _ => Error::NotAudio("this file is not a song".into()),
            })?;
        let track = reader
            .default_track(TrackType::Audio)
            .ok_or_else(|| Error::NotAudio("there is no sound in this file".into()))?;
        let (track_id, decoder) = (track.id, new_decoder(track)?);
        let seconds = track.time_base.zip(track.num_frames).and_then(|(base, frames)| {
            let seconds = frames as f64 * f64::from(base.numer.get()) / f64::from(base.denom.get());
            (seconds > 0.0).then_some(seconds)
        });
        let info = SongInfo { format: reader.format_info().short_name, channels: 0, rate: 0, seconds };
        let mut song = Song {
            reader,
            decoder,
            track_id,
            info,
            resampler: None,
            unread: Vec::new(),
            frames_read: 0,
            lost_pieces: 0,
            is_at_end: false,
        };
        while song.unread.is_empty() && !song.is_at_end {
            song.decode_piece()?;
        }
        match song.unread.is_empty() {
            true => Err(Error::Damaged("there is no sound in it".into())),
            false => Ok(song),
        }
    }

    /// The file's format, channels, rate and length.
    pub fn info(&self) -> &SongInfo {
        &self.info
    }

    /// How many pieces after the first sound could not be decoded so far. They are left out.
    pub fn lost_pieces(&self) -> u64 {
        self.lost_pieces
    }

    /// Appends up to `frames_max` frames and returns how many. 0 is the end of the song.
    pub fn read(&mut self, frames: &mut Vec<[f32; 2]>, frames_max: usize) -> Result<usize> {
        while self.unread.is_empty() && !self.is_at_end {
            self.decode_piece()?;
        }
        let count = frames_max.min(self.unread.len());
        frames.extend(self.unread.drain(..count));
        self.frames_read += count as u64;
        if self.frames_read > HOURS_MAX * 3600 * u64::from(RATE) {
            return Err(Error::TooLong(HOURS_MAX));
        }
        Ok(count)
    }

    /// Decodes the next piece of the file, and appends its sound to `unread`.
    fn decode_piece(&mut self) -> Result<()> {
        let packet = match self.reader.next_packet() {
            Ok(Some(packet)) => packet,
            // An OGG file may be a chain of several songs. This is where the next one begins.
            Err(SymphoniaError::ResetRequired) => {
                let track = self.reader.default_track(TrackType::Audio);
                let track =
                    track.ok_or_else(|| Error::Damaged("a later part of the file has no sound".into()))?;
                self.track_id = track.id;
                self.decoder = new_decoder(track)?;
                return Ok(());
            }
            Err(SymphoniaError::IoError(error)) if error.kind() != std::io::ErrorKind::UnexpectedEof => {
                return Err(error.into());
            }
            // If the file was cut off, the song just ends earlier.
            Ok(None) | Err(_) => {
                self.is_at_end = true;
                if let Some(resampler) = &mut self.resampler {
                    resampler.finish(&mut self.unread);
                }
                return Ok(());
            }
        };
        if packet.track_id != self.track_id {
            return Ok(());
        }
        let sound = match self.decoder.decode(&packet) {
            Ok(sound) => sound,
            Err(SymphoniaError::IoError(error)) if error.kind() != std::io::ErrorKind::UnexpectedEof => {
                return Err(error.into());
            }
            Err(_) => {
                // A song that was cut out of a longer one may begin with pieces that need earlier ones to be decoded. These do not count as
                // lost.
                let has_decoded_a_piece = self.info.rate > 0;
                self.lost_pieces += u64::from(has_decoded_a_piece);
                return Ok(());
            }
        };
        let rate = sound.spec().rate();
        if sound.frames() == 0 || sound.num_planes() == 0 {
            return Ok(());
        }
        if rate != self.info.rate {
            if !ACCEPTED_RATES.contains(&rate) {
                return Err(Error::Damaged(format!("it says that it has {rate} samples a second")));
            }
            if let Some(mut resampler) = self.resampler.take() {
                resampler.finish(&mut self.unread);
            }
            self.resampler = (rate != RATE).then(|| Resampler::new(rate));
            self.info.rate = rate;
        }
        self.info.channels = sound.num_planes();
        let frames = mix_to_stereo(&sound);
        match &mut self.resampler {
            Some(resampler) => resampler.push(&frames, &mut self.unread),
            None => self.unread.extend(frames),
        }
        Ok(())
    }
}

fn new_decoder(track: &Track) -> Result<Box<dyn AudioDecoder>> {
    let params = track.codec_params.as_ref().and_then(|params| params.audio());
    let params = params.ok_or_else(|| Error::NotAudio("there is no sound in this file".into()))?;
    symphonia::default::get_codecs()
        .make_audio_decoder(params, &Default::default())
        .map_err(|_| Error::NotAudio("this song's encoding is not supported".into()))
}

/// Mixes any number of channels to stereo. Mono goes to both sides. Surround channels go to their side and the centre to both, all
/// 3 dB lower (ITU-R BS.775); the subwoofer is left out. Samples that are infinite or not a number become silence; others are limited
/// to 8 times the full scale.
fn mix_to_stereo(sound: &GenericAudioBufferRef<'_>) -> Vec<[f32; 2]> {
    let channel_count = sound.num_planes();
    let mut samples: Vec<f32> = Vec::new();
    sound.copy_to_vec_interleaved(&mut samples);
    let clean = |sample: f32| if sample.is_finite() { sample.clamp(-8.0, 8.0) } else { 0.0 };
    match channel_count {
        1 => samples.iter().map(|&sample| [clean(sample); 2]).collect(),
        2 => samples.as_chunks::<2>().0.iter().map(|frame| frame.map(clean)).collect(),
        _ => {
            let weights = stereo_weights(sound.spec().channels(), channel_count);
            let mix_side = |frame: &[f32], side: usize| {
                frame.iter().zip(&weights).map(|(&sample, weight)| clean(sample) * weight[side]).sum()
            };
            let frames = samples.chunks_exact(channel_count);
            frames.map(|frame| [mix_side(frame, 0), mix_side(frame, 1)]).collect()
        }
    }
}

/// How much of each channel goes to the left and to the right.
fn stereo_weights(channels: &Channels, channel_count: usize) -> Vec<[f32; 2]> {
    const LEFT: Position = Position::FRONT_LEFT.union(Position::FRONT_LEFT_CENTER);
    const RIGHT: Position = Position::FRONT_RIGHT.union(Position::FRONT_RIGHT_CENTER);
    const SURROUND_LEFT: Position = Position::REAR_LEFT.union(Position::SIDE_LEFT);
    const SURROUND_RIGHT: Position = Position::REAR_RIGHT.union(Position::SIDE_RIGHT);
    const SUBWOOFER: Position = Position::LFE1.union(Position::LFE2);
    // 3 dB lower.
    let lower = std::f32::consts::FRAC_1_SQRT_2;
    let weight_of = |position: Position| match position {
        _ if LEFT.contains(position) => [1.0, 0.0],
        _ if RIGHT.contains(position) => [0.0, 1.0],
        _ if SURROUND_LEFT.contains(position) => [lower, 0.0],
        _ if SURROUND_RIGHT.contains(position) => [0.0, lower],
        _ if SUBWOOFER.contains(position) => [0.0, 0.0],
        _ => [lower, lower],
    };
    let mut weights: Vec<[f32; 2]> = match channels {
        Channels::Positioned(positions) => positions.iter().map(weight_of).collect(),
        _ => Vec::new(),
    };
    // Channels whose position is unknown go to both sides.
    weights.resize(channel_count, [0.5, 0.5]);
    // Even if all channels are at their loudest, their sum must not clip.
    let sums = [0, 1].map(|side| weights.iter().map(|weight| weight[side]).sum::<f32>());
    let scale = 1.0 / sums[0].max(sums[1]).max(1.0);
    weights.iter().map(|weight| weight.map(|side| side * scale)).collect()
}

/// A file that skips the ID3 tags at its beginning. The decoder would read them into memory, with all their pictures.
struct UntaggedFile {
    file: File,
    /// Where the tags end, in bytes.
    start: u64,
    /// The size of what follows, in bytes. Known only for regular files.
    size: Option<u64>,
}

impl UntaggedFile {
    fn new(mut file: File) -> Result<UntaggedFile> {
        let mut start = 0;
        loop {
            let mut header = [0; 10];
            file.seek(SeekFrom::Start(start))?;
            let bytes_read = file.read(&mut header)?;
            let [b'I', b'D', b'3', _, _, flags, size @ ..] = header else { break };
            if bytes_read < header.len() || size.iter().any(|byte| *byte > 127) {
                break;
            }
            // The size has seven bits in each byte. It counts neither this header nor the footer that a flag announces (id3.org,
            // ID3v2.4.0 §3.1).
            let size = size.iter().fold(0, |size, byte| size << 7 | u64::from(*byte));
            start += 10 + size + if flags & 16 != 0 { 10 } else { 0 };
        }
        file.seek(SeekFrom::Start(start))?;
        let metadata = file.metadata()?;
        let size = metadata.is_file().then(|| metadata.len().saturating_sub(start));
        Ok(UntaggedFile { file, start, size })
    }

    /// Whether the file begins with the magic bytes of a song format.
    fn has_magic(&mut self) -> Result<bool> {
        let mut first_bytes = Vec::new();
        (&mut self.file).take(8).read_to_end(&mut first_bytes)?;
        self.file.seek(SeekFrom::Start(self.start))?;
        let has = |(position, magic): &(usize, &[u8])| {
            first_bytes.get(*position..).is_some_and(|rest| rest.starts_with(magic))
        };
        Ok(MAGIC.iter().any(has))
    }
}

impl Read for UntaggedFile {
    fn read(&mut self, buffer: &mut [u8]) -> std::io::Result<usize> {
        self.file.read(buffer)
    }
}

impl Seek for UntaggedFile {
    fn seek(&mut self, to: SeekFrom) -> std::io::Result<u64> {
        let to = match to {
            SeekFrom::Start(position) => SeekFrom::Start(position.saturating_add(self.start)),
            other => other,
        };
        let position = self.file.seek(to)?;
        position.checked_sub(self.start).ok_or_else(|| std::io::ErrorKind::InvalidInput.into())
    }
}

impl MediaSource for UntaggedFile {
    fn is_seekable(&self) -> bool {
        self.size.is_some()
    }

    fn byte_len(&self) -> Option<u64> {
        self.size
    }
}
