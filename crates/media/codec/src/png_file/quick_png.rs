//! Writes a PNG with the quick setting of the crate `png`, some rows at a time. It is used for files that leave the album, whose
//! bytes no other peer has to make again.

use std::io::{self, Write};
use std::sync::Arc;

use parking_lot::Mutex;

/// Bytes in each chunk `IDAT` of the file.
const CHUNK_BYTES: usize = 1 << 16;

/// A PNG that is being written. Its bytes do not depend on how many rows come at once.
pub(crate) struct QuickPng {
    stream: png::StreamWriter<'static, Buffer>,
    written: Buffer,
}

/// Where the crate `png` writes. It cannot be given the file itself: its stream takes no borrowed writer, never gives its writer
/// back, and ignores an error in the file's last bytes.
#[derive(Clone, Default)]
struct Buffer(Arc<Mutex<Vec<u8>>>);

impl Buffer {
    fn take(&self) -> Vec<u8> {
        std::mem::take(&mut self.0.lock())
    }
}

impl Write for Buffer {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.lock().write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl QuickPng {
    pub(crate) fn new(info: png::Info<'static>) -> io::Result<QuickPng> {
        let written = Buffer::default();
        let mut encoder = png::Encoder::with_info(written.clone(), info)?;
        encoder.set_compression(png::Compression::Fast);

        let stream = encoder.write_header()?.into_stream_writer_with_size(CHUNK_BYTES)?;
        Ok(QuickPng { stream, written })
    }

    /// Takes the next samples, as bytes in the order of the PNG.
    pub(crate) fn add_rows(&mut self, samples: &[u8]) -> io::Result<()> {
        self.stream.write_all(samples)
    }

    /// Returns the bytes of the file that are ready, and were not taken before.
    pub(crate) fn take_bytes(&mut self) -> Vec<u8> {
        self.written.take()
    }

    /// Returns the rest of the file. It fails if rows are missing.
    pub(crate) fn finish(self) -> io::Result<Vec<u8>> {
        self.stream.finish()?;
        Ok(self.written.take())
    }
}
