//! Decodes ordinary JPEGs on two processor cores: those with 8 bits, in gray or YCbCr, that are stored from top to bottom in one
//! pass. It gives the same pixels as the crate zune-jpeg 0.5.15, byte for byte, in less time. All other files, and all in which
//! anything is wrong, are left to zune-jpeg.
//!
//! [`decode`] returns the whole picture; [`RowDecoder`] hands on its rows as they come. Both work through the picture in rows of
//! *blocks*, squares of 8 × 8 samples:
//!
//! | module | what it does, in this order |
//! |---|---|
//! | `headers` | tells whether a file is of this kind, and reads what its headers say |
//! | `scan`, `coefficients`, `huffman` | turn the coded data into *coefficients*, the 64 numbers that the file stores for a block |
//! | `row_queue` | hands a row of coefficients from one thread to the other |
//! | `blocks`, `transform` | hold the coefficients of a row, and make samples of them |
//! | `pixels`, `colors` | make pixels of the samples |
//! | `quarter` | in place of the last two steps: makes a smaller picture for a preview |
//!
//! Codes have different lengths, so only one thread can read them. It is about as busy with that as another one is with all the
//! rest.

mod blocks;
mod coefficients;
mod colors;
mod headers;
mod huffman;
mod pixels;
mod quarter;
mod row_queue;
mod scan;
mod transform;

use std::io;
use std::thread;

use blocks::BlockRow;
use headers::Picture;
use pixels::PixelWriter;
pub(crate) use quarter::decode_quarter;
use row_queue::{CloseOnDrop, RowQueue};
use scan::ScanReader;

use crate::instruction_sets::for_several_instruction_sets;

/// Pictures with fewer pixels are decoded on one thread, as starting another one takes about as long as decoding this many.
const PIXELS_FOR_TWO_THREADS: usize = 1 << 17;
/// Rows of blocks that may be between the two threads. Some rows take longer to read than others; this evens it out.
const ROWS_BETWEEN: usize = 4;
/// Stack of the second thread in bytes. It needs a few KiB, and more in a debug build.
const STACK_BYTES: usize = 256 << 10;

/// Decodes a picture of this size: gray samples or RGB, row by row. `None` if the file is of another kind, or if anything is
/// wrong with it.
pub(crate) fn decode(bytes: &[u8], size: (u32, u32)) -> Option<Vec<u8>> {
    let picture = Picture::read(bytes).filter(|picture| picture.has_size(size))?;
    decode_picture(&picture, is_worth_two_threads(&picture))
}

fn decode_picture(picture: &Picture, is_parallel: bool) -> Option<Vec<u8>> {
    let mut samples = vec![0; picture.height * picture.row_bytes()];
    let mut rest = &mut samples[..];
    let is_whole = decode_rows(picture, is_parallel, |writer, row| {
        let written = writer.write_row(row, rest);
        // `take` moves the slice out, so that the shorter one can outlive this call.
        rest = &mut std::mem::take(&mut rest)[written..];
        true
    });
    is_whole.then_some(samples)
}

/// Decodes a picture and hands on its samples while later ones are still being decoded. So it is never whole in memory.
pub(crate) struct RowDecoder<'a>(Picture<'a>);

impl RowDecoder<'_> {
    /// `None` if the file is of another kind.
    pub(crate) fn new(bytes: &[u8], size: (u32, u32)) -> Option<RowDecoder<'_>> {
        Picture::read(bytes).filter(|picture| picture.has_size(size)).map(RowDecoder)
    }

    /// Gives all samples to `take`, several rows at a time. Returns `false` if the file turns out to be damaged or
    /// unusual; then the caller must discard what it got.
    ///
    /// `take` may be called by another thread, and should allocate no memory there: see [`decode_on_two_threads`].
    pub(crate) fn decode(&self, mut take: impl FnMut(&[u8]) -> io::Result<()> + Send) -> io::Result<bool> {
        let RowDecoder(picture) = self;
        let mut samples = vec![0; PixelWriter::rows_max(picture) * picture.row_bytes()];
        let mut result = Ok(());
        let is_whole = decode_rows(picture, is_worth_two_threads(picture), |writer, row| {
            let written = writer.write_row(row, &mut samples);
            result = take(&samples[..written]);
            result.is_ok()
        });
        result.map(|()| is_whole)
    }
}

fn is_worth_two_threads(picture: &Picture) -> bool {
    let has_second_core = || thread::available_parallelism().is_ok_and(|count| count.get() > 1);
    picture.width * picture.height >= PIXELS_FOR_TWO_THREADS && has_second_core()
}

/// Reads all rows of blocks, and has `write` make pixels of each. Returns `false` if the data is damaged or unusual, or as soon
/// as `write` returns `false`.
fn decode_rows(
    picture: &Picture,
    is_parallel: bool,
    mut write: impl FnMut(&mut PixelWriter, &mut BlockRow) -> bool + Send,
) -> bool {
    let mut reader = ScanReader::new(picture);
    let mut row = BlockRow::new(picture);
    let mut writer = PixelWriter::new(picture, &row);
    let mut write = |row: &mut BlockRow| write(&mut writer, row);
    let result = if is_parallel { decode_on_two_threads(picture, &mut reader, &mut write) } else { None };
    // Without a second thread, this one reads and writes in turn.
    let is_read = result
        .unwrap_or_else(|| (0..picture.mcu_rows()).all(|_| reader.read_row(&mut row) && write(&mut row)));
    is_read && reader.is_at_end()
}

/// Reads the rows on this thread, and runs `write` on another one. Returns whether all rows could be read, or `None` if the other
/// thread cannot be started.
///
/// `write` should allocate no memory. For each thread that does, glibc takes 64 MiB of address space, and a decoder process has
/// little of it. The start of a thread allocates a few bytes too, but if the space is refused, these come from elsewhere.
fn decode_on_two_threads(
    picture: &Picture,
    reader: &mut ScanReader,
    write: &mut (impl FnMut(&mut BlockRow) -> bool + Send),
) -> Option<bool> {
    let queue = RowQueue::new((0..ROWS_BETWEEN).map(|_| BlockRow::new(picture)).collect());
    thread::scope(|scope| {
        let write_rows = || {
            let _close = CloseOnDrop(&queue);
            while let Some(mut row) = queue.take_read() {
                if !write(&mut row) {
                    return;
                }
                queue.give_written(row);
            }
        };
        let thread = thread::Builder::new().stack_size(STACK_BYTES).spawn_scoped(scope, write_rows).ok()?;
        let is_read = (0..picture.mcu_rows()).all(|_| {
            let Some(mut row) = queue.take_written() else { return false };
            let is_read = reader.read_row(&mut row);
            if is_read {
                queue.give_read(row);
            }
            is_read
        });
        // Closes the queue: the other thread writes the rows that are left, and ends.
        drop(CloseOnDrop(&queue));
        Some(thread.join().is_ok() && is_read)
    })
}

#[cfg(test)]
mod tests;
