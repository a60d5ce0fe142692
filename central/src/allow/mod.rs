//! The *allow list* of a central: a text file that names who may have an account there. Without one, everybody may.
//!
//! `text` reads the lines of the file. `hub/admission.rs` enforces the list, and reads it again when it changes.
//!
//! The data folder remembers where its list is. So the list holds whichever process serves the folder, even the built-in central
//! of a peer, and a start without `--allow` does not open the server.

mod text;

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};

use crate::folder::{Folder, read_small, remove_if_there, write_whole};
use crate::names::caseless;

pub(crate) use text::line_for_name;

/// Name of the file in the data folder that holds the path of the allow list.
pub(crate) const PATH_FILE: &str = "allow-list.path";
/// Largest allow list. It has room for the greatest number of accounts, each with a comment.
const LIST_BYTES_MAX: u64 = 16 * 1024 * 1024;

/// Why an allow list cannot be used.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("the allow list {path:?} cannot be used: {reason}")]
pub(crate) struct AllowError {
    path: PathBuf,
    reason: String,
}

impl AllowError {
    fn new(path: &Path, reason: impl ToString) -> Self {
        Self { path: path.to_owned(), reason: reason.to_string() }
    }
}

/// The content of an allow list.
#[derive(Debug, Clone)]
pub(crate) struct AllowList {
    path: PathBuf,
    /// The file as it was read, to notice a change.
    bytes: Vec<u8>,
    /// The names as they are written, by their caseless form. A central gives only one account to names that have the same such
    /// form, so a list need not get the capitals right.
    names: BTreeMap<String, String>,
    /// What is wrong with the first line that is not a name. Such a line admits nobody.
    first_mistake: Option<String>,
}

impl AllowList {
    /// Reads the list in this file. It may have mistakes.
    pub(crate) fn read(path: &Path) -> Result<Self, AllowError> {
        Ok(Self::parse(path, read_bytes(path)?))
    }

    /// Reads the list in this file, and refuses it if it has a mistake.
    pub(crate) fn read_strictly(path: &Path) -> Result<Self, AllowError> {
        let list = Self::read(path)?;
        match list.first_mistake() {
            Some(mistake) => Err(AllowError::new(path, mistake)),
            None => Ok(list),
        }
    }

    pub(crate) fn parse(path: &Path, bytes: Vec<u8>) -> Self {
        let mut names = BTreeMap::new();
        let mut first_mistake = None;

        for (line, number) in text::decode(&bytes).lines().zip(1_usize..) {
            match text::read_line(line) {
                Ok(Some(name)) => {
                    names.insert(caseless(&name), name);
                }
                Ok(None) => {}
                // The line itself is not quoted, because a file that was named by mistake may hold secrets.
                Err(mistake) => {
                    first_mistake.get_or_insert_with(|| format!("line {number}: {mistake}"));
                }
            }
        }

        Self { path: path.to_owned(), bytes, names, first_mistake }
    }

    pub(crate) fn admits(&self, name: &str) -> bool {
        self.names.contains_key(&caseless(name))
    }

    pub(crate) fn names(&self) -> impl ExactSizeIterator<Item = &str> {
        self.names.values().map(String::as_str)
    }

    pub(crate) fn path(&self) -> &Path {
        &self.path
    }

    pub(crate) fn bytes(&self) -> &[u8] {
        &self.bytes
    }

    pub(crate) fn first_mistake(&self) -> Option<&str> {
        self.first_mistake.as_deref()
    }
}

/// Reads the file of an allow list.
pub(crate) fn read_bytes(path: &Path) -> Result<Vec<u8>, AllowError> {
    let failure = |error: io::Error| AllowError::new(path, error);

    // A pipe would block, and cannot be read a second time.
    if !std::fs::metadata(path).map_err(failure)?.is_file() {
        return Err(AllowError::new(path, "it is not an ordinary file"));
    }

    let mut bytes = Vec::new();
    let file = File::open(path).map_err(failure)?;
    file.take(LIST_BYTES_MAX + 1).read_to_end(&mut bytes).map_err(failure)?;
    if bytes.len() as u64 > LIST_BYTES_MAX {
        return Err(AllowError::new(path, format!("it is larger than {} MiB", LIST_BYTES_MAX >> 20)));
    }
    Ok(bytes)
}

/// The path of the list that a data folder remembers. `None` only if the folder is known to have no list.
pub(crate) fn remembered_path(folder: &Path) -> Result<Option<PathBuf>, AllowError> {
    let path_file = folder.join(PATH_FILE);
    let bytes = match read_small(&path_file) {
        Ok(bytes) => bytes,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        Err(error) => return Err(AllowError::new(&path_file, error)),
    };

    let text = String::from_utf8_lossy(&bytes);
    Ok(Some(text.trim_end_matches(['\r', '\n']).into()))
}

/// Who may have an account at a central that is about to start.
#[derive(Debug)]
pub(crate) enum AllowChoice {
    /// The same people as at the last start in this data folder. In a new folder that is everybody.
    AsBefore,
    /// Those on this list, whose path is absolute.
    Listed(AllowList),
    Everybody,
}

impl AllowChoice {
    /// Notes the choice in the data folder, and returns the list to enforce.
    pub(crate) fn apply_to(self, folder: &Folder) -> Result<Option<AllowList>, AllowError> {
        let path_file = folder.file(PATH_FILE);

        match self {
            Self::AsBefore => {
                let path = remembered_path(folder.path())?;
                path.map(|path| AllowList::read_strictly(&path)).transpose()
            }
            Self::Listed(list) => {
                let Some(path) = list.path.to_str() else {
                    return Err(AllowError::new(&list.path, "its path is not UTF-8"));
                };

                // Nothing is written if nothing changes, so that a central can start on a full disk.
                if remembered_path(folder.path()).ok().flatten().as_ref() != Some(&list.path) {
                    let written = write_whole(&path_file, format!("{path}\n").as_bytes());
                    written.map_err(|error| AllowError::new(&list.path, error))?;
                }
                Ok(Some(list))
            }
            Self::Everybody => {
                remove_if_there(&path_file).map_err(|error| AllowError::new(&path_file, error))?;
                Ok(None)
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(bytes: &[u8]) -> AllowList {
        AllowList::parse(Path::new("list"), bytes.to_vec())
    }

    #[test]
    fn lists_from_editors_and_spreadsheets_give_the_same_names() {
        let text = "\u{feff}alice\r\nzoë\r\n";
        let little_endian: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
        let big_endian: Vec<u8> = text.encode_utf16().flat_map(u16::to_be_bytes).collect();
        let files: [&[u8]; 10] = [
            "alice\nzoë".as_bytes(),
            text.as_bytes(),
            &little_endian,
            &big_endian,
            "alice\rzoe\u{308}\r".as_bytes(),
            "# the club\n\n  alice \t# treasurer\n\u{a0}zoë\u{200b}\nalice\n".as_bytes(),
            "\"alice\",,\n,,\n\"zoë\",,\n".as_bytes(),
            "sep=;\nalice;\nzoë;\n".as_bytes(),
            "```text\nalice\nzoë\n```\n".as_bytes(),
            b"# M\xfcller\nalice\nzo\xc3\xab\n",
        ];

        for file in files {
            let list = parse(file);
            assert_eq!(Vec::from_iter(list.names()), ["alice", "zoë"], "{file:?}");
            assert_eq!(list.first_mistake(), None, "{file:?}");
        }
    }

    #[test]
    fn a_line_that_is_no_name_is_reported_and_admits_nobody() {
        let lines: [&[u8]; 7] = [
            b"bob carol", b"bob,carol", b"bob;carol", b"\"bob\";\"carol\"", b"bob@example.org", b"\"bob",
            b"b\xf6b",
        ];

        for line in lines {
            let list = parse(&[b"alice\r\n", line].concat());
            assert_eq!(Vec::from_iter(list.names()), ["alice"], "{line:?}");
            assert!(list.first_mistake().unwrap().starts_with("line 2: "), "{line:?}");
        }
    }

    #[test]
    fn a_list_admits_its_names_in_any_case_and_no_others() {
        let list = parse(b"Alice\n*\n#bob\n");
        assert!(list.admits("alice") && list.admits("ALICE"));
        assert!(!list.admits("alic") && !list.admits("bob") && !list.admits("#bob"));
        assert!(!parse(b"").admits("alice"));
    }

    #[test]
    fn every_name_can_be_written_on_a_line() {
        for name in ["alice", "c#", "#1", "a;b", "sep=", ";", "\"", "\"bob\"", "O'Neill", "al\u{200b}ice"] {
            let list = parse(line_for_name(name).as_bytes());
            assert!(list.admits(name) && list.names().len() == 1, "{name}");
        }
    }

    #[test]
    fn the_size_of_a_list_is_limited() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("list");
        let file = File::create(&path).unwrap();

        file.set_len(LIST_BYTES_MAX).unwrap();
        assert!(read_bytes(&path).is_ok());
        file.set_len(LIST_BYTES_MAX + 1).unwrap();
        assert!(read_bytes(&path).is_err());
    }

    #[test]
    fn a_damaged_note_of_the_path_does_not_open_the_central() {
        let temp = tempfile::tempdir().unwrap();
        let folder = Folder::take(temp.path()).unwrap();
        assert!(AllowChoice::AsBefore.apply_to(&folder).unwrap().is_none());

        std::fs::write(folder.file(PATH_FILE), "").unwrap();
        assert!(AllowChoice::AsBefore.apply_to(&folder).is_err());
    }
}
