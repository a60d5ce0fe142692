//! Hides the ID3 tags at the beginning of a song file from the decoder, which would read them into memory with all their pictures.
//!
//! [`Song::open`](crate::Song::open) passes an [`UntaggedFile`] to the decoding library, symphonia. It behaves like a file that
//! begins where the tags end.

use std::fs::File;
use std::io::{Read, Seek, SeekFrom};

use symphonia::core::io::MediaSource;

use crate::Result;

/// Each format's magic bytes and their position in the file. MP3 has none.
const MAGIC: [(usize, &[u8]); 5] = [(0, b"fLaC"), (0, b"OggS"), (0, b"RIFF"), (0, b"FORM"), (4, b"ftyp")];

/// A file that skips the ID3 tags at its beginning.
pub(crate) struct UntaggedFile {
    file: File,
    /// Where the tags end, in bytes.
    start: u64,
    /// The size of what follows, in bytes. Known only for regular files.
    size: Option<u64>,
}

impl UntaggedFile {
    /// Skips all tags; a file may have several in a row.
    pub(crate) fn new(mut file: File) -> Result<UntaggedFile> {
        let mut start = 0;
        loop {
            let mut header = [0; 10];
            file.seek(SeekFrom::Start(start))?;
            let bytes_read = file.read(&mut header)?;
            // The two bytes after "ID3" are the version.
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

    /// Whether the file begins with the magic bytes of a song format. If so and it cannot be read, it is a damaged song.
    pub(crate) fn has_magic(&mut self) -> Result<bool> {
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
