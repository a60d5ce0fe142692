//! Reads song files of all usual formats, as stereo with 44,100 frames a second. A *frame* is the left and the right sample of
//! one moment.
//!
//! A file consists of small *pieces*, which the library symphonia calls packets. Whenever [`Song::read`] has no frames left,
//! the next piece is decoded, mixed to stereo, and resampled if the file has another rate. A damaged piece is left out and
//! counted, and a file that was cut off just ends earlier.

use std::fs::File;
use std::io::Seek as _;
use std::ops::Range;

use symphonia::core::codecs::audio::AudioDecoder;
use symphonia::core::codecs::audio::well_known::CODEC_ID_AAC;
use symphonia::core::errors::Error as SymphoniaError;
use symphonia::core::formats::{FormatReader, Track, TrackType};
use symphonia::core::io::MediaSourceStream;

use crate::edit_list::{played_frames_by_itunes, played_ticks};
use crate::resample::Resampler;
use crate::stereo::mix_to_stereo;
use crate::untagged_file::UntaggedFile;
use crate::{Error, RATE, Result};

/// Longest song, in hours.
pub(crate) const HOURS_MAX: u64 = 12;
/// Sampling rates that are accepted, in frames a second.
const ACCEPTED_RATES: std::ops::RangeInclusive<u32> = 4000..=768_000;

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
    /// The frames of the file that are the song, at the file's own rate. Others are an encoder's padding.
    played_frames: Range<u64>,
    /// How many frames were decoded, at the file's own rate.
    frames_decoded: u64,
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

impl Song {
    /// Opens a file and decodes it up to its first sound.
    pub fn open(file: File) -> Result<Song> {
        let mut same_file = file.try_clone()?;
        let mut reader = open_reader(file)?;
        let played_frames = played_frames(&mut *reader, &mut same_file)?.unwrap_or(0..u64::MAX);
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
            played_frames,
            frames_decoded: 0,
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
                // A song that was cut out of a longer one may begin with pieces that need earlier ones to be decoded. These do
                // not count as lost.
                let has_decoded_a_piece = self.info.rate > 0;
                self.lost_pieces += u64::from(has_decoded_a_piece);
                self.frames_decoded = self.frames_decoded.saturating_add(packet.dur.get());
                return Ok(());
            }
        };
        let rate = sound.spec().rate();
        if sound.frames() == 0 || sound.num_planes() == 0 {
            return Ok(());
        }
        // The first piece sets the rate, and a later one may change it.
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
        let mut frames = mix_to_stereo(&sound);
        let [start, end] = [self.played_frames.start, self.played_frames.end]
            .map(|frame| frame.saturating_sub(self.frames_decoded).min(frames.len() as u64) as usize);
        self.frames_decoded = self.frames_decoded.saturating_add(frames.len() as u64);
        frames.truncate(end);
        frames.drain(..start.min(end));
        match &mut self.resampler {
            Some(resampler) => resampler.push(&frames, &mut self.unread),
            None => self.unread.extend(frames),
        }
        Ok(())
    }
}

/// Recognises the format of a file, and returns the reader for its pieces.
fn open_reader(file: File) -> Result<Box<dyn FormatReader>> {
    let mut file = UntaggedFile::new(file)?;
    let has_magic = file.has_magic()?;
    let stream = MediaSourceStream::new(Box::new(file), Default::default());
    let probe = symphonia::default::get_probe();
    probe.probe(&Default::default(), stream, Default::default(), Default::default()).map_err(|error| {
        match error {
            SymphoniaError::DecodeError(why) => Error::Damaged(why.into()),
            SymphoniaError::IoError(error) if error.kind() != std::io::ErrorKind::UnexpectedEof => {
                error.into()
            }
            _ if has_magic => Error::Damaged("only its header can be read".into()),
            _ => Error::NotAudio("this file is not a song".into()),
        }
    })
}

/// The frames of an M4A file that are its song, if it says so. symphonia removes the padding of other formats itself. `file` shares
/// its position with the reader's, and is left where it was.
fn played_frames(reader: &mut dyn FormatReader, file: &mut File) -> Result<Option<Range<u64>>> {
    if reader.format_info().short_name != "isomp4" {
        return Ok(None);
    }
    let position = file.stream_position()?;
    let by_edit_list = reader.default_track(TrackType::Audio).and_then(|track| {
        let rate = u128::from(track.codec_params.as_ref()?.audio()?.sample_rate?);
        let ticks_per_second = track.time_base?.denom.get();
        let ticks = played_ticks(file, track.id, track.duration.map(|it| it.get()), ticks_per_second)?;
        let in_frames = |ticks: u64| u64::try_from(u128::from(ticks) * rate / u128::from(ticks_per_second));
        Some(in_frames(ticks.start).ok()?..in_frames(ticks.end).unwrap_or(u64::MAX))
    });
    file.seek(std::io::SeekFrom::Start(position))?;
    let mut metadata = reader.metadata();
    let tags = metadata.skip_to_latest().map_or(&[][..], |set| &set.media.tags);
    let itunes = tags.iter().find(|tag| tag.raw.key.ends_with("iTunSMPB"));
    let by_itunes = itunes.and_then(|tag| played_frames_by_itunes(&tag.raw.value.to_string()));
    // A converter may copy the tag into a file that it does not fit. So an edit list that leaves something out comes first.
    Ok(by_edit_list.clone().filter(|frames| frames.start > 0).or(by_itunes).or(by_edit_list))
}

fn new_decoder(track: &Track) -> Result<Box<dyn AudioDecoder>> {
    let params = track.codec_params.as_ref().and_then(|params| params.audio());
    let params = params.ok_or_else(|| Error::NotAudio("there is no sound in this file".into()))?;
    let which = if params.codec == CODEC_ID_AAC { ": AAC in surround, or HE-AAC" } else { "" };
    symphonia::default::get_codecs()
        .make_audio_decoder(params, &Default::default())
        .map_err(|_| Error::NotAudio(format!("this song's encoding is not supported{which}")))
}
