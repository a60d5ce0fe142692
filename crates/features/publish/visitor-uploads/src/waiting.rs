//! The files of which pieces lie in the storage: which piece is in which slot, and which files are complete.
//!
//! It only saves reading each head again. A slot has to be taken out of it, durably, before its piece is deleted: the slot may be
//! filled anew at once, and the new piece must not pass for the old one.

use std::collections::BTreeMap;

use crdt::name::{clean_for_display, image_name};
use serde::{Deserialize, Serialize};

use crate::retries::Retries;
use crate::{CONTENT_BYTES, Deed, FILE_BYTES_MAX, FILE_COST_MIN, Head, Outcome, Sender};

/// A slot that has a piece, as a listing shows it.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Stored {
    /// When it was written, in milliseconds since 1970 by the storage's clock.
    pub at: Option<u64>,
    /// The last part of its name.
    pub slot: String,
}

/// A file as its first piece has described it.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct WaitingFile {
    /// Who sends it.
    pub sender: Sender,
    /// A name that an image can have.
    pub name: String,
    /// From 1 to [`FILE_BYTES_MAX`].
    pub size: u64,
    /// By index. There may be several for one, since anybody can copy a head in front of other bytes.
    pub pieces: BTreeMap<u64, Vec<Stored>>,
    pub(crate) retries: Retries,
    /// The widest allowance since it has been complete. Narrower terms do not refuse a file that could not be added at once.
    pub(crate) allowed_bytes: u64,
}

impl WaitingFile {
    /// Whether there is a piece for each index.
    pub fn is_complete(&self) -> bool {
        self.pieces.len() as u64 == self.size.div_ceil(CONTENT_BYTES as u64)
    }

    /// What it counts against the allowance.
    pub(crate) fn cost(&self) -> u64 {
        self.size.max(FILE_COST_MIN)
    }

    /// Whether a head is that of this file's piece with this index.
    pub(crate) fn has_piece(&self, head: &Head, index: u64) -> bool {
        head.sender == self.sender
            && matches!(head.deed, Deed::File { size, index: stated, .. } if size == self.size && stated == index)
    }

    pub(crate) fn slots(&self) -> impl Iterator<Item = &Stored> {
        self.pieces.values().flatten()
    }
}

/// The files that wait in the storage, by the ids of their answers.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Waiting {
    files: BTreeMap<String, WaitingFile>,
}

impl Waiting {
    /// Notes a piece of a file. Returns whether it fits the file's other pieces; if it does not, it is of no use.
    ///
    /// Errors: why the whole file is refused.
    pub fn add(&mut self, stored: Stored, head: &Head) -> Result<bool, Outcome> {
        let Deed::File { name, size, index } = &head.deed else { return Ok(false) };
        if *size > FILE_BYTES_MAX {
            return Err(Outcome::TooLarge);
        }

        // An archive may unpack to far more than was sent.
        let name =
            image_name(name).or_else(|_| image_name(&repaired(name))).map_err(|_| Outcome::NoPicture)?;
        if *size == 0 || name.to_lowercase().ends_with(".zip") {
            return Err(Outcome::NoPicture);
        }

        if *index >= size.div_ceil(CONTENT_BYTES as u64) {
            return Ok(false);
        }

        let new_file = || WaitingFile {
            sender: head.sender.clone(),
            name,
            size: *size,
            pieces: BTreeMap::new(),
            retries: Retries::default(),
            allowed_bytes: 0,
        };
        let file = self.files.entry(head.id.clone()).or_insert_with(new_file);
        let fits = file.has_piece(head, *index);
        if fits {
            file.pieces.entry(*index).or_default().push(stored);
        }
        Ok(fits)
    }

    /// All of them, by id.
    pub fn files(&self) -> &BTreeMap<String, WaitingFile> {
        &self.files
    }

    pub(crate) fn slots(&self) -> impl Iterator<Item = &Stored> {
        self.files.values().flat_map(WaitingFile::slots)
    }

    pub(crate) fn unfinished_piece_count(&self) -> usize {
        self.files.values().filter(|file| !file.is_complete()).flat_map(WaitingFile::slots).count()
    }

    pub(crate) fn admit_complete_files(&mut self, allowed_bytes: u64) {
        for file in self.files.values_mut().filter(|file| file.is_complete()) {
            file.allowed_bytes = file.allowed_bytes.max(allowed_bytes);
        }
    }

    /// Notes that adding a file has failed for no known reason, and returns all its failures.
    pub(crate) fn note_failure(&mut self, id: &str, now_ms: u64) -> Retries {
        let Some(file) = self.files.get_mut(id) else { return Retries::default() };
        file.retries.note_failure(now_ms);
        file.retries
    }

    pub(crate) fn remove(&mut self, id: &str) -> Option<WaitingFile> {
        self.files.remove(id)
    }

    /// Forgets the other pieces, and the files that have none left.
    pub(crate) fn retain(&mut self, stays: impl Fn(&Stored) -> bool) {
        self.files.retain(|_, file| {
            file.pieces.retain(|_, copies| {
                copies.retain(&stays);
                !copies.is_empty()
            });
            !file.pieces.is_empty()
        });
    }

    /// The unfinished files, each with the time of its newest piece and its number of pieces. The longest silent comes first.
    pub(crate) fn unfinished(&self) -> Vec<(Option<u64>, usize, String)> {
        let mut unfinished = Vec::new();
        for (id, file) in self.files.iter().filter(|(_, file)| !file.is_complete()) {
            let newest = file.slots().filter_map(|stored| stored.at).max();
            unfinished.push((newest, file.slots().count(), id.clone()));
        }
        unfinished.sort();
        unfinished
    }
}

/// A sender cannot be asked for another name, so what an image's name must not have is left out. Phones put marks of the reading
/// direction into the names of screenshots.
fn repaired(name: &str) -> String {
    const STEM_BYTES_MAX: usize = 200;

    let visible = clean_for_display(name).replace('\u{fffd}', "").replace(['/', '\\'], "_");
    let (stem, ending) = visible.rsplit_once('.').unwrap_or((&visible, ""));

    let stem = stem.trim_start_matches('.').trim();
    let stem: String =
        stem.char_indices().take_while(|(at, _)| *at < STEM_BYTES_MAX).map(|(_, it)| it).collect();
    let stem = if stem.is_empty() { "photo" } else { &stem };

    match ending.trim() {
        "" => stem.trim().to_owned(),
        ending => format!("{stem}.{ending}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_that_no_image_can_have_is_repaired() {
        let long = format!("{}.jpg", "海".repeat(100));
        let shortened = format!("{}.jpg", "海".repeat(67));

        for (name, expected) in [
            ("\u{200f}צילום מסך\u{200e}.png", "צילום מסך.png"),
            (" cake.jpg ", "cake.jpg"),
            ("../..\\up.jpg", "_.._up.jpg"),
            ("..", "photo"),
            ("\u{1b}.heic", "photo.heic"),
            (&long, &shortened),
        ] {
            assert_eq!(image_name(&repaired(name)).as_deref(), Ok(expected));
        }
    }
}
