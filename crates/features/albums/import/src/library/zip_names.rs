//! Reads the names in a ZIP archive.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, BufReader, Read, Seek, SeekFrom};
use std::path::Path;

use zip::ZipArchive;
use zip::read::ZipFileEntry;

/// The name of an entry, with `/` between its folders. `zip` reads it as UTF-8, or else in code page 437.
pub(super) fn name_of(entry: &ZipFileEntry<'_>) -> io::Result<String> {
    let mut name = entry.name()?.into_owned();

    // In the code pages of East Asia the second byte of a letter may be that of `\`. Before the ending it would make a hidden file
    // of a photo, which is not imported.
    if str::from_utf8(entry.name_raw()).is_err() {
        name = name.replace("\\.", "_.");
    }
    Ok(name.replace('\\', "/"))
}

/// The names of the entries that `zip` does not list: of several with one name it keeps the last. The layout is that of APPNOTE 4.3.12.
pub(super) fn shadowed(path: &Path, zip: &ZipArchive<impl Read + Seek>) -> io::Result<Vec<String>> {
    let mut names = Vec::new();
    if !zip.has_duplicate_names() {
        return Ok(names);
    }
    let listed: BTreeSet<u64> = (0..zip.len())
        .flat_map(|index| zip.by_index_data(index))
        .map(|it| it.central_header_start())
        .collect();
    let (mut file, mut start, mut head) =
        (BufReader::new(File::open(path)?), zip.central_directory_start(), [0; 46]);
    file.seek(SeekFrom::Start(start))?;
    while listed.last().is_some_and(|last| start < *last) {
        file.read_exact(&mut head)?;
        let [name_len, extra_len, comment_len] =
            [28, 30, 32].map(|at| usize::from(u16::from_le_bytes([head[at], head[at + 1]])));
        let mut rest = vec![0; name_len + extra_len + comment_len];
        file.read_exact(&mut rest)?;
        if !listed.contains(&start) {
            names.push(String::from_utf8_lossy(&rest[..name_len]).replace('\\', "/"));
        }
        start += (head.len() + rest.len()) as u64;
    }
    Ok(names)
}
