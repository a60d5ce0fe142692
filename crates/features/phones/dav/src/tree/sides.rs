//! The width and height of a tree's pictures, in a file beside the ledger. Each line is JSON: a hash in the album, and two numbers.
//!
//! They have a file of their own, beside the ledger. That file is not synced: what a crash takes from it is asked of the album again.

use std::collections::HashMap;
use std::fs::File;
use std::io::{BufRead as _, BufReader, Write as _};

use platform::private;

use super::state::{State, Upload};
use super::{Tree, TreeFolder};
use crate::Result;

const SIDES: &str = "sides";
/// Stands for the sides of a file that the album does not tell, so that it is not asked again.
const UNKNOWN_SIDES: (u32, u32) = (0, 0);

impl Upload {
    pub(super) fn known_sides(&self) -> Option<(u32, u32)> {
        self.sides.filter(|sides| *sides != UNKNOWN_SIDES)
    }
}

impl State {
    /// Gives the uploads the sides that were noted for them.
    pub(super) fn read_sides(&mut self, folder: &TreeFolder) {
        let Ok(file) = File::open(folder.0.join(SIDES)) else { return };

        let mut sides_by_hash = HashMap::new();
        for line in BufReader::new(file).split(b'\n').map_while(std::io::Result::ok) {
            let Ok((hash, width, height)) = serde_json::from_slice::<(String, u32, u32)>(&line) else {
                continue;
            };

            // A purged photo may come again, and then the album no longer knows its sides.
            let sides = sides_by_hash.entry(hash).or_insert(UNKNOWN_SIDES);
            if *sides == UNKNOWN_SIDES {
                *sides = (width, height);
            }
        }

        for upload in self.uploads.values_mut() {
            upload.sides = upload.album_hash().and_then(|hash| sides_by_hash.get(hash)).copied();
        }
    }
}

impl Tree {
    /// Up to `count` files whose sides the album was not asked for yet: the number of each, and its hash there.
    pub fn without_sides(&self, count: usize) -> Vec<(u64, String)> {
        let state = &self.stored.lock().state;
        let unmeasured = state.uploads.iter().filter(|(_, upload)| upload.sides.is_none());

        unmeasured
            .filter_map(|(number, upload)| Some((*number, upload.album_hash()?.clone())))
            .take(count)
            .collect()
    }

    /// Keeps the upright width and height of files from [`Tree::without_sides`], so that they outlast a purge.
    pub fn note_sides(&self, sides: impl IntoIterator<Item = (u64, Option<(u32, u32)>)>) -> Result<()> {
        let mut stored = self.stored.lock();

        // Each line begins with its break, so that a torn one does not spoil the next.
        let mut lines = String::new();
        for (number, sides) in sides {
            let Some(upload) = stored.state.uploads.get_mut(&number) else { continue };
            let (width, height) = sides.unwrap_or(UNKNOWN_SIDES);
            upload.sides = Some((width, height));
            lines += &format!("\n{}", serde_json::json!([upload.album_hash(), width, height]));
        }

        let mut file = private::file().create(true).append(true).open(self.folder.0.join(SIDES))?;
        Ok(file.write_all(lines.as_bytes())?)
    }
}
