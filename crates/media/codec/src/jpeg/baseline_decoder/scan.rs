//! Reads the coded pixels of a JPEG (its *scan*), one row of MCUs at a time (ITU-T T.81, annex F.2). The result is the
//! *coefficients* of each block of 8 × 8 samples, from which `transform` makes the samples.
//!
//! An *MCU* is the smallest set of blocks that covers the same pixels in all *components* (brightness and two for colour): 1, 2
//! or 4 blocks of brightness, and one of each other component.
//!
//! Restart markers may cut the data into *intervals*, each with the same number of MCUs; without them it is a single interval:
//!
//! ```text
//! interval | 0xff 0xd0 | interval | 0xff 0xd1 | … | interval | 0xff 0xd9 (end of the picture)
//! ```
//!
//! Within an interval a zero follows each 0xff, so that it begins no marker. Each interval is first copied without these zeros;
//! then its bits can be read without any test.

use super::blocks::BlockRow;
use super::coefficients::{Bits, read_block};
use super::for_several_instruction_sets;
use super::headers::Picture;
use crate::jpeg_markers::END_OF_PICTURE;

/// Reads the data of a scan row by row.
pub(super) struct ScanReader<'a> {
    picture: &'a Picture<'a>,
    /// What comes after `interval`, beginning with a marker.
    rest: &'a [u8],
    /// The data up to the next marker, without the zeros that follow each 0xff. Eight zeros are appended.
    interval: Vec<u8>,
    bits: Bits,
    /// MCUs until the next restart marker.
    mcus_left: usize,
    /// The last digit of the next restart marker. It counts from 0 to 7, again and again.
    next_restart: u8,
    /// For each component the mean of the last block.
    last_means: [i32; 3],
}

/// Zeros after the data of an interval, so that the last bytes can be read as the others are.
const ZEROS_AFTER_INTERVAL: usize = 8;

impl<'a> ScanReader<'a> {
    pub(crate) fn new(picture: &'a Picture<'a>) -> ScanReader<'a> {
        // Without restart markers the whole scan is copied at once, so room is made for it. Much may follow it in the file, such as
        // a film; but a scan is hardly ever longer than its pixels.
        let scan_bytes = picture.data.len().min(picture.height * picture.row_bytes());
        let interval_bytes =
            if picture.restart_interval == 0 { scan_bytes + ZEROS_AFTER_INTERVAL } else { 0 };
        let mut reader = ScanReader {
            picture,
            rest: picture.data,
            interval: Vec::with_capacity(interval_bytes),
            bits: Bits::default(),
            mcus_left: 0,
            next_restart: 0,
            last_means: [0; 3],
        };
        reader.begin_interval();
        reader
    }

    /// Reads the coefficients of a row of MCUs. `row` must have only zeros. Returns `false` if the data is damaged or unusual.
    pub(crate) fn read_row(&mut self, row: &mut BlockRow) -> bool {
        read_row(self, row).is_some() && self.bits_left().is_some()
    }

    /// Whether the picture ends where its data does.
    pub(crate) fn is_at_end(&self) -> bool {
        self.is_interval_complete() && self.rest.starts_with(&[0xff, END_OF_PICTURE])
    }

    /// Whether only the padding of the last byte is left of an interval.
    fn is_interval_complete(&self) -> bool {
        self.bits_left().is_some_and(|bits_left| bits_left < 8)
    }

    /// What is left of this interval. `None` if more was read than there is.
    fn bits_left(&self) -> Option<usize> {
        let bits = 8 * (self.interval.len() - ZEROS_AFTER_INTERVAL);
        bits.checked_sub(self.bits.bits_read())
    }

    /// Goes on behind a restart marker.
    #[cold]
    fn restart(&mut self) -> Option<()> {
        let rest = self.rest.strip_prefix(&[0xff, 0xd0 | self.next_restart])?;
        if !self.is_interval_complete() {
            return None;
        }
        self.rest = rest;
        self.next_restart = (self.next_restart + 1) % 8;
        self.begin_interval();
        Some(())
    }

    /// Copies the data up to the next marker.
    fn begin_interval(&mut self) {
        self.interval.clear();
        loop {
            // Most data is copied in pieces that have no 0xff. Unlike `any`, `fold` lets the compiler test all 16 bytes at once.
            if let Some((piece, after_piece)) = self.rest.split_first_chunk::<16>()
                && !piece.iter().fold(false, |is_found, byte| is_found | (*byte == 0xff))
            {
                self.interval.extend_from_slice(piece);
                self.rest = after_piece;
                continue;
            }
            let (byte, rest) = match self.rest {
                [0xff, 0, rest @ ..] => (0xff, rest),
                [] | [0xff, ..] => break,
                [byte, rest @ ..] => (*byte, rest),
            };
            self.interval.push(byte);
            self.rest = rest;
        }
        self.interval.extend([0; ZEROS_AFTER_INTERVAL]);
        self.bits = Bits::default();
        self.mcus_left = self.picture.restart_interval;
        self.last_means = [0; 3];
    }
}

for_several_instruction_sets! {
    /// The loop of [`ScanReader::read_row`]. It is a free function so that it can be compiled for several processors.
    fn read_row(reader: &mut ScanReader, row: &mut BlockRow) -> Option<()> {
        let picture = reader.picture;
        for mcu in 0..picture.mcus_across() {
            if picture.restart_interval > 0 {
                if reader.mcus_left == 0 {
                    reader.restart()?;
                }
                reader.mcus_left -= 1;
            }
            let components = picture.components.iter().zip(&mut row.components).zip(&mut reader.last_means);
            for ((component, component_row), last_mean) in components {
                for y in 0..component_row.blocks_down {
                    for x in 0..component_row.blocks_across {
                        let (blocks, lane, end) = component_row.block(mcu * component_row.blocks_across + x, y);
                        let block_end = read_block(&reader.interval, &mut reader.bits, component, last_mean, blocks, lane)?;
                        // Blocks are transformed in groups, and the one with most coefficients decides how.
                        *end = block_end.max(*end);
                    }
                }
            }
        }
        Some(())
    }
}
