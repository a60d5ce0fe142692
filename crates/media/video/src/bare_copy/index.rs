//! What a bare copy keeps of a film's index, the box `moov` (ISO/IEC 14496-12, §8): a track of pictures, one of sound, and where
//! their *samples* are, the frames and the pieces of sound.

use containers::boxes::{boxes, find_box, find_box_by_path, make_box, read_number};

/// Most samples of a track: more than four hours at 60 frames a second.
const SAMPLES_MAX: u64 = 1 << 20;
/// Largest sample, in bytes.
const SAMPLE_BYTES_MAX: u64 = 32 << 20;
/// Bytes of the description of pictures before its boxes.
const PICTURE_FIELDS_BYTES: usize = 78;
/// The content of `dref` that says that the samples are in the same file. QuickTime's may name a path.
const IN_THIS_FILE: &[u8] = b"\0\0\0\0\0\0\0\x01\0\0\0\x0curl \0\0\0\x01";

pub(super) struct Index<'a> {
    header: &'a [u8],
    tracks: Vec<Track<'a>>,
}

struct Track<'a> {
    /// The contents of the boxes `trak`, `mdia`, `minf` and `stbl`, each of which holds the next.
    holders: [&'a [u8]; 4],
    /// For pictures: how many bytes state the length of each unit of a frame.
    length_bytes: Option<usize>,
    samples: Vec<Sample>,
}

pub(super) struct Sample {
    pub offset: u64,
    pub len: u32,
}

impl<'a> Index<'a> {
    /// `None` if the film is in fragments, or if browsers would not play its pictures or its sound.
    pub(crate) fn read(moov: &'a [u8]) -> Option<Index<'a>> {
        let first_track = |kind: &[u8]| {
            let handler = |trak| find_box_by_path(trak, &[b"mdia", b"hdlr"])?.get(8..12);
            boxes(moov).find(|it| it.kind == *b"trak" && handler(it.body) == Some(kind)).map(|it| it.body)
        };
        let mut tracks = vec![Track::read(first_track(b"vide")?).filter(|it| it.length_bytes.is_some())?];
        if let Some(sound) = first_track(b"soun") {
            tracks.push(Track::read(sound)?);
        }
        find_box(moov, b"mvex").is_none().then_some(Index { header: find_box(moov, b"mvhd")?, tracks })
    }

    /// Each with the `length_bytes` of its track.
    pub(crate) fn samples_mut(&mut self) -> impl Iterator<Item = (&mut Sample, Option<usize>)> {
        let tracks = self.tracks.iter_mut();
        tracks.flat_map(|track| track.samples.iter_mut().zip(std::iter::repeat(track.length_bytes)))
    }

    pub(crate) fn to_box(&self) -> Vec<u8> {
        let tracks: Vec<_> = self.tracks.iter().map(Track::to_box).collect();
        make_box(b"moov", &[make_box(b"mvhd", self.header), tracks.concat()].concat())
    }
}

impl<'a> Track<'a> {
    fn read(trak: &'a [u8]) -> Option<Track<'a>> {
        let mdia = find_box(trak, b"mdia")?;
        let minf = find_box(mdia, b"minf")?;
        let stbl = find_box(minf, b"stbl")?;
        let descriptions = find_box(stbl, b"stsd").filter(|it| read_number(it, 4, 4) == Some(1))?;
        let description = boxes(descriptions.get(8..)?).next()?;
        let length_bytes = match &description.kind {
            b"avc1" | b"avc3" => match find_box(description.body.get(PICTURE_FIELDS_BYTES..)?, b"avcC")? {
                // The profiles Baseline, Main and High: 8 bits, and colours at half the size.
                [_, 66 | 77 | 100, _, _, lengths, ..] => Some(usize::from(lengths & 3) + 1),
                _ => return None,
            },
            b"mp4a" | b"Opus" => None,
            _ => return None,
        };
        Some(Track { holders: [trak, mdia, minf, stbl], length_bytes, samples: read_samples(stbl)? })
    }

    /// In the copy each sample is a chunk of its own.
    fn to_box(&self) -> Vec<u8> {
        let [trak, mdia, minf, stbl] = self.holders;
        let count = self.samples.len() as u32;
        let table = |kind, head: &[u32], rows: Vec<u8>| {
            make_box(kind, &Vec::from_iter(head.iter().flat_map(|it| it.to_be_bytes()).chain(rows)))
        };
        let stbl = [
            kept(stbl, &[b"stsd", b"stts", b"ctts", b"cslg", b"stss", b"sgpd", b"sbgp"]),
            table(b"stsc", &[0, 1, 1, 1, 1], Vec::new()),
            table(b"stsz", &[0, 0, count], self.samples.iter().flat_map(|it| it.len.to_be_bytes()).collect()),
            table(b"co64", &[0, count], self.samples.iter().flat_map(|it| it.offset.to_be_bytes()).collect()),
        ];
        let references = make_box(b"dinf", &make_box(b"dref", IN_THIS_FILE));
        let minf = [kept(minf, &[b"vmhd", b"smhd"]), references, make_box(b"stbl", &stbl.concat())];
        let handler = [&[0; 8][..], if self.length_bytes.is_some() { b"vide" } else { b"soun" }, &[0; 13]];
        let mdia =
            [kept(mdia, &[b"mdhd"]), make_box(b"hdlr", &handler.concat()), make_box(b"minf", &minf.concat())];
        make_box(b"trak", &[kept(trak, &[b"tkhd", b"edts"]), make_box(b"mdia", &mdia.concat())].concat())
    }
}

fn kept(holder: &[u8], kinds: &[&[u8; 4]]) -> Vec<u8> {
    boxes(holder).filter(|it| kinds.contains(&&it.kind)).flat_map(|it| make_box(&it.kind, it.body)).collect()
}

/// Samples lie in *chunks*. One table has their lengths, one the chunks' offsets, and one how many samples the chunks have, in runs.
fn read_samples(stbl: &[u8]) -> Option<Vec<Sample>> {
    let rows = |kind, row_bytes| {
        let table = find_box(stbl, kind)?;
        Some(table.get(8..)?.chunks_exact(row_bytes).take(read_number(table, 4, 4)? as usize))
    };
    let lengths = find_box(stbl, b"stsz")?;
    let common_len = Some(read_number(lengths, 4, 4)?).filter(|len| *len > 0);
    let count = read_number(lengths, 8, 4).filter(|count| *count <= SAMPLES_MAX)? as usize;
    let (mut runs, mut per_chunk, mut samples) = (rows(b"stsc", 12)?.peekable(), 0, Vec::new());
    for (number, chunk) in (1..).zip(rows(b"stco", 4).or_else(|| rows(b"co64", 8))?) {
        if let Some(run) = runs.next_if(|run| read_number(run, 0, 4) <= Some(number)) {
            per_chunk = read_number(run, 4, 4)? as usize;
        }
        let mut offset = read_number(chunk, 0, chunk.len())?;
        for _ in 0..per_chunk.min(count - samples.len()) {
            let len = common_len.or_else(|| read_number(lengths, 12 + 4 * samples.len(), 4));
            let len = len.filter(|len| *len <= SAMPLE_BYTES_MAX)?;
            samples.push(Sample { offset, len: len as u32 });
            offset = offset.checked_add(len)?;
        }
    }
    (samples.len() == count).then_some(samples)
}
