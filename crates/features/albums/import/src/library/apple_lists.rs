//! Finds a photo's row in the lists of Apple's export. Cameras use their names again, so the lists in its own folder count first.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use metadata::limits::CSV_BYTES_MAX;
use metadata::{AppleRow, Unreadable};
use parking_lot::Mutex;

use super::exports::{APPLE_HIDDEN, ExportFolder, Withheld, is_apple_part, letters, name_of};
use super::folders::{ByFolder, Folders};
use super::sidecar_files::{Listing, caseless, split_ending};

/// So much of a CSV file tells whether it is such a list, in bytes.
const HEAD_BYTES: usize = 4096;
/// Memory for the rows of one import, in bytes: enough for a million photos. A small archive may unpack to lists without end.
const KEPT_BYTES_MAX: usize = 256 << 20;
/// About what a row takes besides its name.
const ROW_BYTES: usize = 200;

/// By caseless names.
type Rows = BTreeMap<String, AppleRow>;

#[derive(Default)]
pub(super) struct AppleLists {
    rows: ByFolder<Result<Arc<Rows>, Withheld>>,
    kept_bytes: AtomicUsize,
    read: Mutex<Vec<PathBuf>>,
}

impl AppleLists {
    /// The lists that were read so far.
    pub(super) fn take_paths(&self) -> Vec<PathBuf> {
        std::mem::take(&mut self.read.lock())
    }

    /// The row of a photo that may be shared, if it has one.
    pub(super) fn row(
        &self,
        folders: &Folders,
        folder: &Path,
        name: &OsStr,
    ) -> Result<Option<AppleRow>, Withheld> {
        let (name, mut listings) = (caseless(name), folders.in_all_parts(folder).to_vec());
        let stem = split_ending(&name).0;
        listings.retain(|it| it.folder() == folder || !it.has_stem(stem));
        if let Some((top, ExportFolder::Apple(_))) = ExportFolder::of(folder) {
            for other in [top, &top.join("Albums")] {
                listings.extend_from_slice(&folders.in_all_parts(other));
            }
        }
        let is_withheld = |row: &AppleRow| row.is_withheld == Some(true);
        for listing in listings {
            let rows = self.rows.get_or(listing.folder(), || self.read_all(folders, &listing))?;
            // The film of a Live Photo may have no row of its own, and a second file of one name may be listed without its number.
            let row = rows.get(&name).or_else(|| with_stem(&rows, stem).max_by_key(|row| is_withheld(row)));
            match row.or_else(|| with_stem(&rows, &original_stem(stem)).find(|row| is_withheld(row))) {
                Some(row) if is_withheld(row) => return Err(Withheld::AtApple),
                Some(row) => return Ok(Some(row.clone())),
                None => {}
            }
        }
        Ok(None)
    }

    fn read_all(&self, folders: &Folders, listing: &Listing) -> Result<Arc<Rows>, Withheld> {
        let mut rows = Rows::new();
        for path in listing.sidecars_ending(".csv") {
            let name = name_of(&path);
            let has_head =
                || folders.read(&path, HEAD_BYTES).is_ok_and(|head| metadata::is_apple_list(&head));
            // macOS and Excel keep files of their own under this name, with signs before it.
            let is_details = name.starts_with("photo") && letters(&name) == "photodetailscsv";
            if !is_details && !has_head() {
                continue;
            }
            self.read.lock().push(path.clone());
            let unknown = |why: &dyn std::fmt::Display| {
                Withheld::Unknown(format!("{}: {why}", path.file_name().unwrap_or_default().display()))
            };
            let bytes = folders.read(&path, CSV_BYTES_MAX + 1).map_err(|error| unknown(&error))?;
            let is_hidden_album = APPLE_HIDDEN.contains(&split_ending(&name).0);
            for mut row in metadata::read_apple(&bytes).map_err(|why| unknown(&why))? {
                match row.is_withheld {
                    None if is_hidden_album => row.is_withheld = Some(true),
                    None if !is_details => continue,
                    _ => {}
                }
                if self.kept_bytes.fetch_add(ROW_BYTES + 2 * row.name.len(), Ordering::Relaxed)
                    > KEPT_BYTES_MAX
                {
                    return Err(unknown(&Unreadable::TooLarge("CSV")));
                }
                let is_withheld = row.is_withheld;
                let kept = rows.entry(caseless(row.name.as_ref())).or_insert(row);
                kept.is_withheld = kept.is_withheld.max(is_withheld);
            }
        }
        Ok(Arc::new(rows))
    }
}

fn with_stem<'a>(rows: &'a Rows, stem: &str) -> impl Iterator<Item = &'a AppleRow> + use<'a> {
    let stem_len = stem.len();
    // `/` follows `.` in the order of texts.
    let beginning_so = rows.range(format!("{stem}.")..format!("{stem}/"));
    beginning_so.filter(move |(name, _)| split_ending(name).0.len() == stem_len).map(|(_, row)| row)
}

/// `img_1` for `img_1-2`, `img_1 (2)`, the film `img_1_hevc` and the edit `img_e1`.
fn original_stem(stem: &str) -> String {
    let unnumbered = stem.trim_end_matches(|c: char| c.is_ascii_digit() || c == ')').strip_suffix(['-', '(']);
    unnumbered.unwrap_or(stem).trim_end().trim_end_matches("_hevc").replace("img_e", "img_")
}

/// Whether this is the folder with the photos of Apple's export, and no list has been unpacked yet.
pub fn lacks_apple_list(folder: &Path) -> bool {
    let has_list = |folder| {
        Folders::default().in_all_parts(folder).iter().any(|it| it.sidecars_ending(".csv").next().is_some())
    };
    let top = folder.parent().filter(|top| name_of(folder) == "photos" && is_apple_part(&name_of(top)));
    top.is_some_and(|top| !has_list(folder) && !has_list(top))
}
