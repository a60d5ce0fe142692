//! Finds a vault's files in a listing of its storage, also second copies and files that another program has renamed.
//!
//! A file's name is the hash of its bytes. So any path may be tried for it, and the reader checks what it gets.

use std::collections::BTreeMap;

use crate::Name;

/// Most paths that are tried for one file. Whoever can write to the storage could offer any number.
const PATHS_MAX: usize = 8;
/// Those of Synology, QNAP and Windows.
const SYSTEM_FOLDERS: [&str; 6] =
    ["@eaDir", "#recycle", "#snapshot", "@Recycle", "@Recently-Snapshot", "$RECYCLE.BIN"];

/// The files in the log folders or in the pack folders of a vault. Lengths are `None` where the storage does not tell them.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Listing {
    /// The paths that have a name in them, with their lengths.
    named: BTreeMap<Name, BTreeMap<String, Option<u64>>>,
    /// The other paths, by their length.
    nameless: BTreeMap<u64, Vec<String>>,
}

impl Listing {
    /// Whether a folder at the top of a vault is `proper`, or a sync program's variant of it, such as `log (1)`.
    pub fn is_variant_of(folder: &str, proper: &str) -> bool {
        let folder = folder.to_ascii_lowercase();
        let Some(ending) = folder.strip_prefix(proper) else { return false };

        !ending.starts_with(char::is_alphabetic)
    }

    /// Whether a folder is one in which a NAS or Windows keeps its notes about files, their old versions, or a recycle bin.
    pub fn is_system_folder(folder: &str) -> bool {
        SYSTEM_FOLDERS.iter().any(|name| name.eq_ignore_ascii_case(folder))
    }

    /// Notes that there is a file at this path.
    pub fn add(&mut self, path: String, bytes: Option<u64>) {
        // A note such as `@eaDir/NAME@SynoEAStream` may outlive its file, and would be taken for damaged remains of it.
        if path.split('/').any(Listing::is_system_folder) {
            return;
        }

        match (Name::found_in(&path), bytes) {
            (Some(name), _) => {
                self.named.entry(name).or_default().insert(path, bytes);
            }
            (None, Some(bytes)) => self.nameless.entry(bytes).or_default().push(path),
            (None, None) => {}
        }
    }

    /// Notes that a file was deleted at all of its paths.
    pub fn remove(&mut self, name: &Name) {
        self.named.remove(name);
    }

    /// The names of all files.
    pub fn names(&self) -> impl Iterator<Item = Name> {
        self.named.keys().copied()
    }

    /// Whether no path has a name in it.
    pub fn is_empty(&self) -> bool {
        self.named.is_empty()
    }

    /// All paths that have this name in them.
    pub fn all_paths(&self, name: &Name) -> impl Iterator<Item = &String> {
        self.named.get(name).into_iter().flat_map(BTreeMap::keys)
    }

    /// The paths to try for a file, the proper one first. If its length is known, they include files of that length whose
    /// name was cut or replaced.
    pub fn paths_to_try(&self, name: &Name, bytes: Option<u64>) -> Vec<String> {
        let proper_paths = [name.log_path(), name.copy_path(), name.pack_path()];
        let mut paths: Vec<&String> = self.all_paths(name).collect();
        paths.sort_by_key(|path| !proper_paths.contains(path));

        if let Some(same_length) = bytes.and_then(|bytes| self.nameless.get(&bytes)) {
            paths.extend(same_length);
        }

        paths.into_iter().take(PATHS_MAX).cloned().collect()
    }

    /// Whether there is a file at this very path that may have this length.
    pub fn has(&self, path: &str, bytes: u64) -> bool {
        self.length_at(path).is_some_and(|listed| listed.is_none_or(|listed| listed == bytes))
    }

    /// Whether there is a file at this very path whose length the storage does not tell, as of one that is only in the cloud.
    pub fn is_placeholder(&self, path: &str) -> bool {
        self.length_at(path) == Some(None)
    }

    fn length_at(&self, path: &str) -> Option<Option<u64>> {
        let name = Name::found_in(path)?;
        self.named.get(&name)?.get(path).copied()
    }

    /// One length for each name: the right one if some path may have it, and otherwise the longest.
    pub(crate) fn lengths(&self, right_length: impl Fn(&Name) -> Option<u64>) -> BTreeMap<Name, Option<u64>> {
        let mut lengths = BTreeMap::new();
        for (name, paths) in &self.named {
            let right = right_length(name);
            let may_be_right = paths.values().any(|listed| listed.is_none() || *listed == right);
            let longest = paths.values().copied().max().flatten();

            lengths.insert(*name, if may_be_right { right } else { longest });
        }
        lengths
    }
}
