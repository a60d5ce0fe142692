//! The pictures that are ready to be shown: those that the screen wants, and a few that it wanted last.

use std::collections::HashMap;
use std::sync::Arc;

use terminal_images::{Cells, Fit, Sprite};

/// Memory for pictures that are no longer wanted, in bytes. It lets a step back, or back to the grid, be instant.
const SPARE_BYTES_MAX: usize = 6 << 20;
/// What an entry counts at least, so that their number is bounded too.
const ENTRY_BYTES_MIN: usize = 16 << 10;

/// Says exactly what is to be drawn.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct PictureWish {
    /// The hash of the image's file.
    pub hash: String,
    /// Degrees, clockwise.
    pub turn: u16,
    /// Which of its files is read.
    pub source: Source,
    /// A filter to try on it.
    pub recipe: Option<String>,
    /// The room that it has.
    pub frame: Cells,
    /// How it is brought into that room.
    pub fit: Fit,
}

/// Which file of an image is read.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Source {
    /// The small preview.
    Preview,
    /// The original.
    Original,
    /// The original, which has to come from another computer first; the preview if that fails.
    DistantOriginal,
}

/// Why a picture cannot be shown.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum NoPicture {
    /// Its file may still come.
    NotHere,
    /// For this reason.
    Failed(String),
}

struct Entry {
    picture: Result<Arc<Sprite>, NoPicture>,
    /// The number of the last frame that wanted it.
    last_wanted: u64,
    is_due_for_retry: bool,
}

/// The pictures that were made, and those that could not be.
#[derive(Default)]
pub struct Pictures {
    entries: HashMap<PictureWish, Entry>,
    frame_number: u64,
}

impl Pictures {
    /// `None` while it is being made.
    pub(crate) fn get(&self, wish: &PictureWish) -> Option<&Result<Arc<Sprite>, NoPicture>> {
        self.entries.get(wish).map(|entry| &entry.picture)
    }

    /// Whether this picture has to be made.
    pub fn lacks(&self, wish: &PictureWish) -> bool {
        self.entries.get(wish).is_none_or(|entry| entry.is_due_for_retry)
    }

    /// Takes what has come of a wish.
    pub fn insert(&mut self, wish: PictureWish, picture: Result<Sprite, NoPicture>) {
        let entry =
            Entry { picture: picture.map(Arc::new), last_wanted: self.frame_number, is_due_for_retry: false };
        self.entries.insert(wish, entry);
    }

    /// Has the pictures tried again whose files were not here.
    pub fn retry_absent(&mut self) {
        for entry in self.entries.values_mut() {
            entry.is_due_for_retry = matches!(entry.picture, Err(NoPicture::NotHere));
        }
    }

    /// Keeps the pictures that a frame wants, and forgets the oldest of the others.
    pub fn keep(&mut self, wanted: &[PictureWish]) {
        self.frame_number += 1;
        for wish in wanted {
            if let Some(entry) = self.entries.get_mut(wish) {
                entry.last_wanted = self.frame_number;
            }
        }

        let mut spare: Vec<(&PictureWish, &Entry)> =
            self.entries.iter().filter(|(_, entry)| entry.last_wanted < self.frame_number).collect();
        spare.sort_unstable_by_key(|(_, entry)| std::cmp::Reverse(entry.last_wanted));

        let mut spare_bytes = 0;
        let mut forgotten = Vec::new();
        for (wish, entry) in spare {
            spare_bytes += entry.picture.as_ref().map_or(0, |sprite| sprite.bytes()).max(ENTRY_BYTES_MIN);
            if spare_bytes > SPARE_BYTES_MAX {
                forgotten.push(wish.clone());
            }
        }
        for wish in forgotten {
            self.entries.remove(&wish);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn scrolling_leaves_a_bounded_number_of_pictures() {
        let wish = |number: usize| PictureWish {
            hash: number.to_string(),
            turn: 0,
            source: Source::Preview,
            recipe: None,
            frame: Cells::default(),
            fit: Fit::Fill,
        };
        let spare_max = SPARE_BYTES_MAX / ENTRY_BYTES_MIN;

        let mut pictures = Pictures::default();
        for number in 0..=spare_max + 1 {
            pictures.insert(wish(number), Err(NoPicture::NotHere));
            pictures.keep(&[wish(number)]);
        }
        assert_eq!(pictures.entries.len(), spare_max + 1);
        assert!(pictures.lacks(&wish(0)) && !pictures.lacks(&wish(1)));

        pictures.retry_absent();
        assert!(pictures.lacks(&wish(1)));
    }
}
