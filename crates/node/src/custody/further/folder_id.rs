//! Tells apart folders that have the same path, because their disks take turns at one mount point. Each backup and each tree gets a
//! random *id*, which is a line at the end of the file that marks the folder. All functions here block.

use std::fs::File;
use std::io::{self, Read, Write};
use std::path::Path;

const LINE_START: &str = "Folder id: ";
/// A mark has a few lines at most.
const MARK_BYTES_MAX: u64 = 4096;

/// The id in a mark. `None` if the mark has none, or is not there.
pub(super) fn read(mark: &Path) -> Option<u64> {
    let mut bytes = Vec::new();
    File::open(mark).ok()?.take(MARK_BYTES_MAX).read_to_end(&mut bytes).ok()?;

    let text = String::from_utf8_lossy(&bytes);
    text.lines().find_map(|line| u64::from_str_radix(line.strip_prefix(LINE_START)?, 16).ok())
}

/// The id in a mark, which gets one if it has none. `None` if the mark cannot be written.
pub(super) fn read_or_create(mark: &Path) -> Option<u64> {
    if let Some(id) = read(mark) {
        return Some(id);
    }

    if let Err(error) = append_new_id(mark) {
        tracing::info!("cannot give {} an id: {error}", mark.display());
    }
    read(mark)
}

/// A backup writes the text of its mark again each time, but leaves what follows that text.
fn append_new_id(mark: &Path) -> io::Result<()> {
    let id = u64::from_be_bytes(crate::random_bytes());
    let line = format!("\n{LINE_START}{id:016x}\n");

    let mut file = File::options().append(true).open(mark)?;
    file.write_all(line.as_bytes())?;
    platform::disk::sync(&file)
}
