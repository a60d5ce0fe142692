//! A song's *tags*: its title, artist, album, cover and so on. symphonia reads them from each format, and they are kept under the
//! names that FLAC files use. A tag that is damaged counts as missing.

mod file_ends;
mod names;

use std::fs::File;
use std::io::{Cursor, Read, Seek, SeekFrom};

use symphonia::core::io::{MediaSource, MediaSourceStream, ReadOnlySource};
use symphonia::core::meta::{
    MetadataBuilder, MetadataReader as _, MetadataRevision, StandardVisualKey, Visual,
};
use symphonia::default::meta::{Id3v2Reader, embedded};

use self::file_ends::FileEnds;
use self::names::flac_comments;

/// Most bytes that are read of an ID3 or WAV tag, and that a cover or all texts may have. A block of a FLAC file holds 16 MiB.
const BYTES_MAX: usize = 8 << 20;
/// Most chunks of a WAV file that are looked at.
const CHUNKS_MAX: usize = 1000;

/// The tags of a song.
#[derive(Default)]
pub struct Tags {
    /// Name and text. A name may come several times.
    comments: Vec<(String, String)>,
    cover: Option<Visual>,
}

impl Tags {
    /// Reads the tags of a song file.
    pub fn of_file(file: File) -> Tags {
        Tags::read(file)
    }

    /// Reads the tags of a file of `size` bytes of which only the first and the last are at hand. That is where tags stand.
    /// `end` must begin 64 KiB before them, as symphonia reads so much of what it skips.
    pub fn of_file_ends(start: Vec<u8>, end: Vec<u8>, size: u64) -> Tags {
        Tags::read(FileEnds::new(start, end, size))
    }

    /// The first text of this name, such as `TITLE` or `ARTIST`.
    pub fn get(&self, name: &str) -> Option<&str> {
        self.comments.iter().find(|comment| comment.0 == name).map(|comment| comment.1.as_str())
    }

    /// Whether there is neither a text nor a cover.
    pub fn is_empty(&self) -> bool {
        self.comments.is_empty() && self.cover.is_none()
    }

    fn read(mut file: impl MediaSource + 'static) -> Tags {
        let mut start = Vec::new();
        let _ = (&mut file).take(12).read_to_end(&mut start).and_then(|_| file.rewind());
        let sets = match &start[..] {
            [b'I', b'D', b'3', ..] => read_id3(&mut file).map(|set| vec![set]),
            [b'R', b'I', b'F', b'F', _, _, _, _, b'W', b'A', b'V', b'E'] => Some(read_wav(&mut file)),
            // If symphonia can seek, it also searches the file for its length.
            [b'O', b'g', b'g', b'S', ..] => read_by_format(ReadOnlySource::new(file)),
            _ => read_by_format(file),
        };
        let mut tags = Tags::default();
        sets.into_iter().flatten().rev().for_each(|set| tags.add_missing(set));
        tags
    }

    /// Adds what the sets before did not have. A file may have its title twice, in an old and a new kind of tag.
    fn add_missing(&mut self, set: MetadataRevision) {
        let known: std::collections::BTreeSet<String> = self.comments.iter().map(|it| it.0.clone()).collect();
        let mut bytes: usize = self.comments.iter().map(|(name, text)| name.len() + text.len() + 5).sum();
        let has_flac_names = matches!(set.info.short_name, "flac" | "vorbis");
        for part in [set.media].into_iter().chain(set.per_track.into_iter().map(|track| track.metadata)) {
            for (name, text) in part.tags.iter().flat_map(|tag| flac_comments(tag, has_flac_names)) {
                bytes += name.len() + text.len() + 5;
                if !known.contains(&name) && bytes <= BYTES_MAX {
                    self.comments.push((name, text));
                }
            }
            let pictures = part.visuals.into_iter().filter(|picture| picture.data.len() <= BYTES_MAX);
            let cover = pictures.min_by_key(|picture| picture.usage != Some(StandardVisualKey::FrontCover));
            self.cover = self.cover.take().or(cover);
        }
    }

    /// The blocks of a FLAC file that hold the tags, each with its kind (RFC 9639, 8.6 and 8.8).
    pub(crate) fn flac_blocks(&self) -> Vec<(u8, Vec<u8>)> {
        let mut blocks = Vec::new();
        if !self.comments.is_empty() {
            let counted = |text: &str| [&(text.len() as u32).to_le_bytes(), text.as_bytes()].concat();
            let mut block = counted("calotype");
            block.extend((self.comments.len() as u32).to_le_bytes());
            block.extend(self.comments.iter().flat_map(|(name, text)| counted(&format!("{name}={text}"))));
            blocks.push((4, block));
        }
        if let Some(cover) = &self.cover {
            let media =
                cover.media_type.as_deref().filter(|it| it.len() < 100 && it.is_ascii()).unwrap_or("image/");
            let (width, height) = cover.dimensions.map_or((0, 0), |size| (size.width, size.height));
            // A front cover (3) and its media type; no description; its size; unknown depth and colours; its bytes.
            let mut block = [3, media.len() as u32].map(u32::to_be_bytes).concat();
            block.extend(media.as_bytes());
            block.extend([0, width, height, 0, 0, cover.data.len() as u32].map(u32::to_be_bytes).concat());
            block.extend(&cover.data[..]);
            blocks.push((6, block));
        }
        blocks
    }
}

/// The sets of tags that symphonia finds when it opens a file, the least exact one first.
fn read_by_format(file: impl MediaSource + 'static) -> Option<Vec<MetadataRevision>> {
    let stream = MediaSourceStream::new(Box::new(file), Default::default());
    let probe = symphonia::default::get_probe();
    let mut reader = probe.probe(&Default::default(), stream, Default::default(), Default::default()).ok()?;
    let mut log = reader.metadata();
    let mut sets: Vec<_> = std::iter::from_fn(|| log.pop()).collect();
    sets.extend(log.current().cloned());
    Some(sets)
}

/// Reads an ID3v2 tag as far as [`BYTES_MAX`] and the file go.
fn read_id3(file: &mut impl Read) -> Option<MetadataRevision> {
    let mut tag = vec![0; 10];
    file.read_exact(&mut tag).ok()?;
    // The size has seven bits in each of its bytes.
    let size = tag[6..].iter().fold(0, |size, byte| size << 7 | u64::from(byte & 127));
    let size = file.take(size.min(BYTES_MAX as u64)).read_to_end(&mut tag).ok()?;
    // symphonia gives up a tag that is shorter than its header says.
    tag[6..10].copy_from_slice(&[21, 14, 7, 0].map(|shift| (size >> shift & 127) as u8));
    let stream = MediaSourceStream::new(Box::new(Cursor::new(tag)), Default::default());
    Some(Id3v2Reader::try_new(stream, Default::default()).ok()?.read_all().ok()?.revision)
}

/// Passes the chunks of a WAV file that hold tags to symphonia's parsers. Its own reader of WAV files (0.6.1) drops them.
fn read_wav(file: &mut (impl Read + Seek)) -> Vec<MetadataRevision> {
    let info = symphonia::core::meta::MetadataInfo {
        metadata: symphonia::core::meta::METADATA_ID_NULL,
        short_name: "wave",
        long_name: "RIFF INFO",
    };
    let (mut texts, mut id3) = (MetadataBuilder::new(info), None);
    let (mut position, mut info_end) = (12, 0);
    for _ in 0..CHUNKS_MAX {
        let mut header = [0; 8];
        if file.seek(SeekFrom::Start(position)).and_then(|_| file.read_exact(&mut header)).is_err() {
            break;
        }
        let [kind @ .., a, b, c, d] = header;
        let size = u64::from(u32::from_le_bytes([a, b, c, d]));
        let mut read = |size: u64| {
            let mut bytes = Vec::new();
            file.by_ref().take(size).read_to_end(&mut bytes).map_or(Vec::new(), |_| bytes)
        };
        let mut next = position + 8 + size.next_multiple_of(2);
        if position < info_end {
            let bytes = read(size.min(8192));
            let text = bytes.split(|byte| *byte == 0).next().unwrap_or_default();
            let _ = embedded::riff::parse_riff_info_chunk(kind, text, &mut texts);
        } else if &kind == b"LIST" && read(4) == b"INFO" {
            // The texts are the chunks within this one.
            (info_end, next) = (next, position + 12);
        } else if kind.eq_ignore_ascii_case(b"id3 ") && id3.is_none() {
            id3 = Some(read_id3(file));
        }
        position = next;
    }
    [texts.build()].into_iter().chain(id3.flatten()).collect()
}
