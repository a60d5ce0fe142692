//! Reads a file piece by piece, as it is needed. A film may have gigabytes, of which its metadata are kilobytes.

use std::borrow::Cow;
use std::cell::RefCell;
use std::collections::VecDeque;
use std::io::{self, Read, Seek, SeekFrom};
use std::ops::Range;

use crate::{Source, in_memory};

/// How many pieces are kept, the newest ones.
const KEPT_MAX: usize = 32;

/// How much work one file may cause.
#[derive(Clone, Copy, Debug)]
pub struct Budget {
    /// Most reads: one to three for each segment, chunk, box or entry.
    pub reads: u64,
    /// Most bytes of these reads together.
    pub bytes: u64,
    /// Most pieces that are fetched for them.
    pub pieces: u64,
    /// Fewest bytes of a piece, unless the file ends before. What is needed next mostly lies right behind.
    pub piece_bytes_min: u64,
    /// Most bytes of a piece, and so of a read.
    pub piece_bytes_max: u64,
}

impl Budget {
    /// Enough for the metadata of a file on this machine.
    pub const METADATA: Budget = Budget {
        reads: 200_000,
        bytes: 16 << 20,
        pieces: 200_000,
        piece_bytes_min: 4 << 10,
        piece_bytes_max: 8 << 20,
    };
}

type Fetch<'a> = Box<dyn FnMut(u64, usize) -> io::Result<Vec<u8>> + 'a>;

/// A file as a [`Source`].
pub struct Pieces<'a> {
    size: u64,
    state: RefCell<State<'a>>,
}

struct State<'a> {
    fetch: Fetch<'a>,
    left: Budget,
    /// Each with its position, the newest first.
    kept: VecDeque<(u64, Vec<u8>)>,
    is_over_budget: bool,
    error: Option<io::Error>,
}

impl<'a> Pieces<'a> {
    /// A file of `size` bytes. `fetch` gives so many bytes from a position; they always lie within the file.
    pub fn new(size: u64, budget: Budget, fetch: impl FnMut(u64, usize) -> io::Result<Vec<u8>> + 'a) -> Self {
        let (fetch, kept) = (Box::new(fetch), VecDeque::new());
        let state = State { fetch, left: budget, kept, is_over_budget: false, error: None };
        // No file is that long, and so no sum of a position and a length overflows.
        Pieces { size: size.min(1 << 60), state: RefCell::new(state) }
    }

    /// Reads an open file, whose position is anywhere afterwards.
    pub fn of_file(mut file: impl Read + Seek + 'a, budget: Budget) -> io::Result<Self> {
        let size = file.seek(SeekFrom::End(0))?;
        Ok(Pieces::new(size, budget, move |start, len| {
            let mut piece = vec![0; len];
            file.seek(SeekFrom::Start(start))?;
            file.read_exact(&mut piece).map(|()| piece)
        }))
    }

    /// Whether the budget has refused a read.
    pub fn is_over_budget(&self) -> bool {
        self.state.borrow().is_over_budget
    }

    /// Fails if a piece could not be fetched. To a reader that looked like the end of the file.
    pub fn finish(self) -> io::Result<()> {
        self.state.into_inner().error.map_or(Ok(()), Err)
    }
}

impl Source for Pieces<'_> {
    fn size(&self) -> u64 {
        self.size
    }

    fn position(&self) -> Option<u64> {
        Some(0)
    }

    fn bytes_at(&self, range: Range<u64>) -> Option<Cow<'_, [u8]>> {
        let len = range.end.checked_sub(range.start).filter(|_| range.end <= self.size)?;
        if len == 0 {
            return Some(Cow::Borrowed(&[]));
        }
        let State { fetch, left, kept, is_over_budget, error } = &mut *self.state.borrow_mut();
        let has_it =
            |(start, piece): &(u64, Vec<u8>)| *start <= range.start && range.end <= start + piece.size();
        let index = kept.iter().position(has_it);
        if left.reads == 0
            || len > left.bytes.min(left.piece_bytes_max)
            || (index.is_none() && left.pieces == 0)
        {
            *is_over_budget = true;
            return None;
        }
        left.reads -= 1;
        left.bytes -= len;
        if index.is_none() {
            left.pieces -= 1;
            let piece_len = len.max(left.piece_bytes_min).min(self.size - range.start);
            let piece = fetch(range.start, piece_len as usize).map_err(|why| *error = Some(why)).ok()?;
            // A long piece is one block of metadata, which nobody reads twice.
            if len > left.piece_bytes_min {
                return (piece.size() == len).then_some(Cow::Owned(piece));
            }
            kept.truncate(KEPT_MAX - 1);
            kept.push_front((range.start, piece));
        }
        let (start, piece) = &kept[index.unwrap_or(0)];
        Some(Cow::Owned(piece.get(in_memory(&(range.start - start..range.end - start)))?.to_vec()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_limit_of_a_budget_holds_at_its_value_and_refuses_one_more() {
        let bytes: Vec<u8> = (0..100).collect();
        let fits = |budget| {
            let file = Pieces::of_file(io::Cursor::new(&bytes), budget).unwrap();
            assert_eq!(file.bytes_at(0..101), None);
            let are_read =
                [0..2, 50..70, 4..8].into_iter().all(|it| file.bytes_at(it.clone()) == bytes.bytes_at(it));
            assert_eq!(file.is_over_budget(), !are_read);
            are_read
        };
        let just = Budget { reads: 3, bytes: 26, pieces: 2, piece_bytes_min: 8, piece_bytes_max: 20 };
        assert!(fits(just));
        assert!(!fits(Budget { reads: 2, ..just }));
        assert!(!fits(Budget { bytes: 25, ..just }));
        assert!(!fits(Budget { pieces: 1, ..just }));
        assert!(!fits(Budget { piece_bytes_min: 7, ..just }));
        assert!(!fits(Budget { piece_bytes_max: 19, ..just }));
    }

    #[test]
    fn a_failing_disk_is_not_taken_for_the_end() {
        let file = Pieces::new(9, Budget::METADATA, |_, _| Err(io::Error::other("bad sector")));
        assert_eq!(file.whole(), None);
        assert_eq!(file.finish().unwrap_err().to_string(), "bad sector");
    }
}
