//! Receives the *chunk list* of a download from a peer, page by page. It goes to a file, since that of a film has up to 8 MiB.

use std::io::Write as _;

use tempfile::NamedTempFile;

use super::{Part, write_error};
use crate::Hash;
use crate::blobs::chunk_list::{ChunkList, page_len};
use crate::blobs::list::verify_list;
use crate::blobs::{CHUNK_BYTES, ListError, PartError};

/// A chunk list that is arriving.
pub struct NewList {
    part: Part,
    temp: NamedTempFile,
    pages: usize,
}

impl Part {
    /// Takes the chunk list from any peer, if it is the true one, and stores it. Calling this again does nothing. The true
    /// list is refused too if the blob's size was stated falsely and makes another number of chunks.
    pub fn set_list(&self, list: &[Hash]) -> Result<(), PartError> {
        if !verify_list(&self.inner.hash, self.inner.size, list) {
            return Err(ListError { hash: self.inner.hash }.into());
        }
        if self.inner.lock_open()?.list.is_some() {
            return Ok(());
        }
        let mut new_list = self.new_list()?;
        list.as_flattened().chunks(CHUNK_BYTES).try_for_each(|page| new_list.add_page(page))
    }

    /// As [`Part::set_list`], for a list that comes in pages.
    pub fn new_list(&self) -> Result<NewList, PartError> {
        let paths = &self.inner.paths;
        let temp = paths.temp().map_err(write_error(&paths.part_list(&self.inner.hash), self.inner.size))?;
        Ok(NewList { part: self.clone(), temp, pages: 0 })
    }
}

impl NewList {
    /// Whether the last page has come.
    pub fn is_complete(&self) -> bool {
        page_len(self.part.size(), self.pages) == 0
    }

    /// Takes the next page. With the last one the list is verified, and the download has it.
    pub fn add_page(&mut self, page: &[u8]) -> Result<(), PartError> {
        let inner = &self.part.inner;
        let (path, wrong_list) = (inner.paths.part_list(&inner.hash), ListError { hash: inner.hash });
        let write_failed = write_error(&path, inner.size);
        if self.is_complete() || page.len() != page_len(inner.size, self.pages) {
            return Err(wrong_list.into());
        }
        self.temp.write_all(page).map_err(&write_failed)?;
        self.pages += 1;
        if !self.is_complete() {
            return Ok(());
        }
        let list = ChunkList::load(self.temp.path(), &inner.hash, inner.size).map_err(&write_failed)?;
        let list = list.ok_or(wrong_list)?;
        {
            let mut state = inner.lock_open()?;
            if state.list.is_none() {
                platform::disk::rename(self.temp.path(), &path).map_err(&write_failed)?;
                state.list = Some(list);
            }
        }
        // An earlier process may have left chunks and lost their list.
        inner.find_chunks_once()
    }
}
