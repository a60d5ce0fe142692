//! A file of which only the first and the last bytes are at hand, for reading its tags while the rest is stored elsewhere.

use std::io::{ErrorKind, Read, Result, Seek, SeekFrom};

use symphonia::core::io::MediaSource;

/// Reading between `start` and `end` gives nothing, as at the end of a file.
pub(super) struct FileEnds {
    start: Vec<u8>,
    end: Vec<u8>,
    size: u64,
    position: u64,
}

impl FileEnds {
    pub(super) fn new(start: Vec<u8>, end: Vec<u8>, size: u64) -> FileEnds {
        FileEnds { start, end, size, position: 0 }
    }
}

impl Read for FileEnds {
    fn read(&mut self, buffer: &mut [u8]) -> Result<usize> {
        let (part, offset) = match self.position.checked_sub(self.size.saturating_sub(self.end.len() as u64))
        {
            Some(offset) => (&self.end, offset),
            None => (&self.start, self.position),
        };
        let mut rest = usize::try_from(offset).ok().and_then(|offset| part.get(offset..)).unwrap_or_default();
        let count = rest.read(buffer)?;
        self.position += count as u64;
        Ok(count)
    }
}

impl Seek for FileEnds {
    fn seek(&mut self, to: SeekFrom) -> Result<u64> {
        let position = match to {
            SeekFrom::Start(position) => Some(position),
            SeekFrom::End(offset) => self.size.checked_add_signed(offset),
            SeekFrom::Current(offset) => self.position.checked_add_signed(offset),
        };
        self.position = position.ok_or(ErrorKind::InvalidInput)?;
        Ok(self.position)
    }
}

impl MediaSource for FileEnds {
    fn is_seekable(&self) -> bool {
        true
    }

    fn byte_len(&self) -> Option<u64> {
        Some(self.size)
    }
}
