//! Finds damage in a baseline JPEG: checks that its coded data has exactly the blocks that its headers announce.
//!
//! After a flipped bit, a decoder misreads the Huffman codes for a while, then goes on as if nothing had happened. The picture
//! looks complete, but is wrong. Usually the blocks then end before or after the data does, and that is what is checked here. The
//! codes are only read, not turned into pixels (ITU-T T.81, annexes B, C and F.2.2). A flipped bit that changes a value but no
//! length is not found. Progressive files are not checked.
//!
//! The words of the standard: a *frame* is the picture; its *components* are luma and two of chroma. A *scan* is coded data of
//! one or more components. It consists of *MCUs*, small groups of blocks of 8 × 8 samples that cover the same pixels.
//!
//! This file walks through the *segments* of the JPEG, each a marker with its content, and works out from the headers what each
//! scan must contain. `scan_data` then reads the scan.

use super::huffman::{HuffmanTable, Tables, define_tables};
use super::scan_data::{Scan, ScanReader};
use crate::jpeg_markers as markers;

/// Whether the data of a file fits its headers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ScanCheck {
    /// The data has exactly what the headers announce.
    Whole,
    /// The data does not fit, for this reason. That includes a file that is cut off within a scan.
    Broken(&'static str),
    /// The file is of a kind that cannot be checked, its headers cannot be followed, or it ends before a scan that it needs.
    Unknown,
}

/// Compares the data of a file with its headers.
pub(crate) fn check(bytes: &[u8]) -> ScanCheck {
    let mut file = FileReader::new(bytes);
    match file.find_damage() {
        Some(reason) => ScanCheck::Broken(reason),
        // Each component comes in one scan. They are only counted, so one that comes twice hides one that is missing.
        None if file.frame.is_some_and(|frame| file.whole_components == frame.components.len()) => {
            ScanCheck::Whole
        }
        None => ScanCheck::Unknown,
    }
}

/// Whether the file codes each block in one piece. Then a decoder can turn a block into pixels at once, and needs little memory
/// for a smaller picture. Of a progressive file it must keep all blocks until the last scan.
pub(crate) fn is_sequential(bytes: &[u8]) -> bool {
    // The first frame header, or the first scan (0xda) if there is none. 0xc4 and 0xcc in that range begin tables.
    let kind =
        all_markers(bytes).find(|marker| matches!(marker, 0xc0..=0xc3 | 0xc5..=0xcb | 0xcd..=0xcf | 0xda));
    matches!(kind, Some(markers::BASELINE_FRAME | markers::EXTENDED_FRAME))
}

/// The markers of a file. The content of a segment is skipped, and the coded data behind it is searched for the next marker.
pub(super) fn all_markers(bytes: &[u8]) -> impl Iterator<Item = u8> {
    let mut file = FileReader::new(bytes);
    std::iter::from_fn(move || file.next_segment()).map(|(marker, _)| marker)
}

/// A component of the picture, such as its brightness, and how many of its blocks an MCU has across and down.
struct Component {
    id: u8,
    across: u32,
    down: u32,
}

struct Frame {
    width: u32,
    height: u32,
    components: Vec<Component>,
}

/// Reads a file segment by segment.
struct FileReader<'a> {
    bytes: &'a [u8],
    position: usize,
    frame: Option<Frame>,
    tables: Tables<HuffmanTable>,
    /// MCUs between restart markers; 0 if there are none.
    restart_interval: u32,
    /// Components whose data was found whole.
    whole_components: usize,
}

impl<'a> FileReader<'a> {
    fn new(bytes: &'a [u8]) -> FileReader<'a> {
        FileReader {
            bytes,
            // The marker that begins a picture has 2 bytes.
            position: 2,
            frame: None,
            tables: Default::default(),
            restart_interval: 0,
            whole_components: 0,
        }
    }

    /// Reads the file up to its end, and returns what is wrong with its coded data. `None` if nothing is, but also if the
    /// headers cannot be followed: `whole_components` tells these apart.
    fn find_damage(&mut self) -> Option<&'static str> {
        loop {
            let (marker, body) = self.next_segment()?;
            match marker {
                markers::END_OF_PICTURE => return None,
                markers::BASELINE_FRAME | markers::EXTENDED_FRAME => self.frame = Some(read_frame(body)?),
                // The other frames: progressive, lossless, arithmetic.
                0xc2 | 0xc3 | 0xc5..=0xc7 | 0xc9..=0xcb | 0xcd..=0xcf => {
                    self.frame = None;
                    return None;
                }
                markers::HUFFMAN_TABLES => define_tables(&mut self.tables, body, Some)?,
                markers::RESTART_INTERVAL => {
                    self.restart_interval = u16::from_be_bytes([*body.first()?, *body.get(1)?]).into()
                }
                markers::SCAN => {
                    let mut data = ScanReader::new(self.bytes, self.position);
                    if let Err(reason) = data.check_scan(&self.read_scan(body)?, self.restart_interval) {
                        return Some(reason);
                    }
                    self.position = data.position;
                    // The header begins with the number of components in the scan.
                    self.whole_components += usize::from(*body.first()?);
                }
                _ => {}
            }
        }
    }

    /// The next marker with the bytes of its segment. `None` if the file ends; `jpeg::damage` reports that.
    fn next_segment(&mut self) -> Option<(u8, &'a [u8])> {
        let rest = self.bytes.get(self.position..)?;
        // A marker is a byte after one or more of 0xff.
        let fill_start = rest.iter().position(|byte| *byte == 0xff)?;
        let marker_position = fill_start + rest[fill_start..].iter().position(|byte| *byte != 0xff)?;
        let (marker, body_start) = (rest[marker_position], self.position + marker_position + 1);
        // These have no length and no content: 0x00 makes the 0xff a byte of data, 0x01 is for private use, 0xd0 to 0xd7 are
        // restart markers, and 0xd8 and 0xd9 begin and end the picture.
        if matches!(marker, 0x00 | 0x01 | 0xd0..=0xd9) {
            self.position = body_start;
            return Some((marker, &[]));
        }
        let len = u16::from_be_bytes(self.bytes.get(body_start..body_start + 2)?.try_into().ok()?);
        self.position = body_start + usize::from(len).max(2);
        Some((marker, self.bytes.get(body_start + 2..self.position)?))
    }

    /// Reads the header of a scan: its components, each with the numbers of its tables.
    fn read_scan(&self, body: &[u8]) -> Option<Scan<'_>> {
        let frame = self.frame.as_ref()?;
        // Their number, then two bytes for each: its id, and its tables for DC (high digit) and AC (low digit).
        let scan_components = body.get(1..1 + 2 * usize::from(*body.first()?))?;
        let is_single = scan_components.len() == 2;
        let (across_max, down_max) = frame.mcu_size();
        let mut blocks = Vec::new();
        let mut mcus = 0;
        for pair in scan_components.as_chunks::<2>().0 {
            let component = frame.components.iter().find(|component| component.id == pair[0])?;
            let dc = self.tables[0].get(usize::from(pair[1] >> 4))?.as_ref()?;
            let ac = self.tables[1].get(usize::from(pair[1] & 15))?.as_ref()?;
            let tables = [dc, ac];
            if is_single {
                // A component alone is coded block by block, without the padding to whole MCUs.
                // `side` is the width or height in pixels. Along it, the component has `share` samples for every `max` pixels.
                let block_count =
                    |side: u32, share: u32, max: u32| u64::from((side * share).div_ceil(max).div_ceil(8));
                mcus = block_count(frame.width, component.across, across_max)
                    * block_count(frame.height, component.down, down_max);
                blocks.push(tables);
            } else {
                // The number of MCUs depends only on the frame, so it is the same for each component.
                let mcu_count = |side: u32, max: u32| u64::from(side.div_ceil(8 * max));
                mcus = mcu_count(frame.width, across_max) * mcu_count(frame.height, down_max);
                blocks.extend((0..component.across * component.down).map(|_| tables));
            }
        }
        Some(Scan { blocks, mcus })
    }
}

impl Frame {
    /// How many blocks an MCU has across and down, of the component that has most.
    fn mcu_size(&self) -> (u32, u32) {
        let max = |blocks: fn(&Component) -> u32| self.components.iter().map(blocks).max().unwrap_or(1);
        (max(|component| component.across), max(|component| component.down))
    }
}

/// Reads a frame header. `None` if samples are not of 8 bits, the width or height is 0, or the header is malformed.
fn read_frame(body: &[u8]) -> Option<Frame> {
    // Each component has 3 bytes: its id, its blocks across and down (a digit each), and a table that is not needed here.
    let [8, h1, h0, w1, w0, count, components @ ..] = body else { return None };
    let components: Vec<Component> = components
        .as_chunks::<3>()
        .0
        .iter()
        .map(|c| Component { id: c[0], across: u32::from(c[1] >> 4), down: u32::from(c[1] & 15) })
        .collect();
    let is_valid = |c: &Component| (1..=4).contains(&c.across) && (1..=4).contains(&c.down);
    let height = u32::from(u16::from_be_bytes([*h1, *h0]));
    let width = u32::from(u16::from_be_bytes([*w1, *w0]));
    let fits = components.len() == usize::from(*count) && components.iter().all(is_valid);
    (fits && height > 0 && width > 0).then_some(Frame { width, height, components })
}

#[cfg(test)]
mod tests {
    use filters::{Channels, Raster, Samples};

    use super::*;

    fn damage_in(bytes: &[u8]) -> Option<&'static str> {
        match check(bytes) {
            ScanCheck::Broken(why) => Some(why),
            _ => None,
        }
    }

    fn noise(i: usize) -> u8 {
        (i.wrapping_mul(2_654_435_761) >> 20) as u8 & 0x7f
    }

    fn jpeg(configure: impl FnOnce(&mut jpeg_encoder::Encoder<&mut Vec<u8>>)) -> Vec<u8> {
        let samples: Vec<u8> = (0..75 * 53 * 3).map(noise).collect();
        let mut bytes = Vec::new();
        let mut encoder = jpeg_encoder::Encoder::new(&mut bytes, 90);
        configure(&mut encoder);
        encoder.encode(&samples, 75, 53, jpeg_encoder::ColorType::Rgb).unwrap();
        bytes
    }

    #[test]
    fn sound_files_fit() {
        use jpeg_encoder::SamplingFactor::{R_4_1_1, R_4_2_0, R_4_2_2, R_4_4_0, R_4_4_4};
        for sampling in [R_4_4_4, R_4_2_2, R_4_2_0, R_4_4_0, R_4_1_1] {
            assert_eq!(
                check(&jpeg(|encoder| encoder.set_sampling_factor(sampling))),
                ScanCheck::Whole,
                "{sampling:?}"
            );
        }
        assert_eq!(check(&jpeg(|encoder| encoder.set_restart_interval(3))), ScanCheck::Whole);
        assert_eq!(check(&jpeg(|encoder| encoder.set_optimized_huffman_tables(true))), ScanCheck::Whole);
        let progressive = jpeg(|encoder| {
            encoder.set_progressive(true);
        });
        assert_eq!(check(&progressive), ScanCheck::Unknown);
        assert!(!is_sequential(&progressive) && is_sequential(&jpeg(|_| ())));
        let gray = Raster::new(9, 17, Channels::Gray, Samples::U8((0..153).map(noise).collect())).unwrap();
        let version = crate::encode_version(&gray, crate::Media::Jpeg, &crate::Metadata::default()).unwrap();
        assert_eq!(check(&version.bytes), ScanCheck::Whole);
    }

    /// A missing end marker and stray bytes between the segments do not harm the picture.
    #[test]
    fn a_missing_end_marker_and_stray_bytes_are_no_damage() {
        let sound = jpeg(|_| ());
        assert_eq!(check(&sound[..sound.len() - 2]), ScanCheck::Whole);
        let scan = sound.windows(2).position(|pair| pair == [0xff, 0xda]).unwrap();
        for strays in [&[0; 7][..], b"strays"] {
            assert_eq!(check(&[&sound[..scan], strays, &sound[scan..]].concat()), ScanCheck::Whole);
        }
        assert_eq!(check(&sound[..scan]), ScanCheck::Unknown);
        assert_ne!(check(&sound[..sound.len() - 20]), ScanCheck::Whole);
    }

    #[test]
    fn more_than_half_of_the_flips_are_noticed() {
        for restart in [0, 5] {
            let sound = jpeg(|encoder| encoder.set_restart_interval(restart));
            // The data begins after the marker (2 bytes) and the header of a scan with three components (12 bytes).
            let start = sound.windows(2).position(|pair| pair == [0xff, 0xda]).unwrap() + 14;
            let places: Vec<usize> = (start..sound.len() - 40).step_by(7).collect();
            let noticed = places.iter().filter(|at| {
                let mut flipped = sound.clone();
                // Flips all 8 bits of one byte.
                flipped[**at] ^= 0xff;
                damage_in(&flipped).is_some()
            });
            let share = noticed.count() * 100 / places.len();
            assert!(share >= 50, "{share} % of {}", places.len());
        }
    }

    #[test]
    fn no_bytes_cause_a_panic() {
        let sound = jpeg(|encoder| encoder.set_restart_interval(4));
        for cut in 0..sound.len() {
            damage_in(&sound[..cut]);
        }
        for at in 0..sound.len().min(700) {
            for byte in [0, 1, 0x11, 0x7f, 0xff] {
                let mut flipped = sound.clone();
                flipped[at] = byte;
                damage_in(&flipped);
            }
        }
    }
}
