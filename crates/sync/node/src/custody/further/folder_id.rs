//! Tells apart folders that have the same path, because their disks take turns at one mount point. A backup or a tree gets a new
//! random *id* whenever its list of files is remembered, so a folder that a user has copied does not pass for the original for long.
//! The id is on the last line of the file that marks the folder. All functions here block.

use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::path::Path;

const LINE_START: &str = "Folder id: ";
/// A mark has a few lines at most.
const MARK_BYTES_MAX: u64 = 4096;

/// What a mark says about its folder.
#[derive(Clone, Copy, Default)]
pub(super) struct FolderIds {
    pub current: Option<u64>,
    /// The id that the folder had before. The database in a backup knows the backup by this id.
    pub previous: Option<u64>,
}

/// A mark that is missing has no ids.
pub(super) fn read(mark: &Path) -> FolderIds {
    let text = File::open(mark).and_then(|file| text_of(&file)).unwrap_or_default();
    let Some((_, line)) = text.split_once(LINE_START) else { return FolderIds::default() };

    let mut ids = line.split_whitespace().map(|word| u64::from_str_radix(word, 16).ok());
    FolderIds { current: ids.next().flatten(), previous: ids.next().flatten() }
}

/// Gives a folder a new id. If its mark cannot be written, the folder keeps the id that it has.
pub(super) fn renew(mark: &Path) -> FolderIds {
    let previous = read(mark).current;

    if let Err(error) = write_new_id(mark, previous) {
        tracing::info!("cannot give {} a new id: {error}", mark.display());
    }
    FolderIds { current: read(mark).current, previous }
}

/// A backup writes the text at the start of its mark again each time, but leaves what follows that text.
fn write_new_id(mark: &Path, previous: Option<u64>) -> io::Result<()> {
    let id = u64::from_be_bytes(crate::random_bytes());
    let previous = previous.map(|id| format!(" {id:016x}")).unwrap_or_default();
    let line = format!("{LINE_START}{id:016x}{previous}\n");

    let mut file = File::options().read(true).write(true).open(mark)?;
    let text = text_of(&file)?;
    let start = text.find(LINE_START).unwrap_or(text.len());

    file.seek(SeekFrom::Start(start as u64))?;
    file.write_all(line.as_bytes())?;
    platform::disk::sync(&file)
}

fn text_of(file: &File) -> io::Result<String> {
    let mut text = String::new();
    file.take(MARK_BYTES_MAX).read_to_string(&mut text)?;
    Ok(text)
}
