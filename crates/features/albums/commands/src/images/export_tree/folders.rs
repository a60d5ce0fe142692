//! Gives each album one folder of the tree. A hidden *mark* in the folder names its album, so a renamed or continued album finds
//! its folder again. No folder is ever deleted, and one that the export has not made is never used.

use std::path::Path;

use ::central::names::caseless;

use super::album_text;
use super::listing::{is_temporary, read_small_file, replace_file};
use super::wanted::WantedAlbum;
use crate::images::file_names::make_portable;
use crate::images::writing::io_failure;
use commands_core::prelude::*;

pub(super) const MARK_NAME: &str = album_import::ALBUM_MARK;
/// Leaves room for digits of the album's id within the 255 bytes of a name.
const NAME_BYTES_MAX: usize = 180;

#[derive(Clone, PartialEq, Serialize, Deserialize)]
struct Mark {
    album: String,
    /// The album's name when the folder got its own. Until that changes, a person may call the folder what they like.
    name: String,
    /// Set if the last export left nothing to do.
    settled: Option<Settled>,
}

/// What an export found that left nothing to do.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct Settled {
    /// Of the album and of the folder's files. While it stays the same, there is still nothing to do.
    pub fingerprint: String,
    pub images: u64,
    pub edited: Vec<String>,
}

/// The folder of one album.
pub(super) struct AlbumFolder {
    pub path: PathBuf,
    pub name: String,
    mark: Mark,
}

impl AlbumFolder {
    pub(crate) fn settled(&self) -> Option<&Settled> {
        self.mark.settled.as_ref()
    }

    pub(crate) fn settle(&mut self, settled: Settled) -> Result<()> {
        self.mark.settled = Some(settled);
        self.write_mark()
    }

    fn write_mark(&self) -> Result<()> {
        let text = serde_json::to_vec(&self.mark).expect("plain data has a JSON text");
        replace_file(&self.path, MARK_NAME, &text)
    }
}

/// What is at the top of a tree.
pub(super) struct AlbumFolders {
    dir: PathBuf,
    /// The folders that belong to albums, with their names.
    marked: BTreeMap<AlbumId, (String, Mark)>,
    /// The caseless names of all that is there, except empty folders.
    taken: BTreeSet<String>,
}

impl AlbumFolders {
    pub(crate) fn read(dir: PathBuf) -> Result<Self> {
        let entries = dir.read_dir().and_then(Iterator::collect::<std::io::Result<Vec<_>>>);
        let entries = entries.map_err(|error| io_failure(&dir, error))?;
        let mut names: Vec<String> =
            entries.iter().filter_map(|entry| entry.file_name().into_string().ok()).collect();
        // Of `trip` and a person's `trip - Copy`, the first stays the album's.
        names.sort_by_key(|name| (name.len(), name.clone()));

        let mut folders = AlbumFolders { dir, marked: BTreeMap::new(), taken: BTreeSet::new() };
        for name in names {
            let path = folders.dir.join(&name);
            if is_empty_folder(&path) {
                continue;
            }

            folders.taken.insert(caseless(&name));
            if let Some((album, mark)) = read_mark(&path) {
                folders.marked.entry(album).or_insert((name, mark));
            }
        }
        Ok(folders)
    }

    /// Finds, renames or makes the folder of an album. After a crash between any two steps, this finds the same folder.
    pub(crate) fn folder_for(&mut self, album: &WantedAlbum) -> Result<AlbumFolder> {
        let found = [album.id].iter().chain(&album.former).find_map(|id| self.marked.remove(id));

        let name = match found {
            Some((name, mark)) if mark.name == album.name && mark.album == album.id.hex() => {
                return Ok(AlbumFolder { path: self.dir.join(&name), name, mark });
            }
            Some((name, mark)) if mark.name == album.name => name,
            Some((name, _)) => self.rename(&name, album)?,
            None => self.create(album)?,
        };
        self.taken.insert(caseless(&name));
        store::sync_user_dir(&self.dir).map_err(|error| io_failure(&self.dir, error))?;

        let mark = Mark { album: album.id.hex(), name: album.name.clone(), settled: None };
        let folder = AlbumFolder { path: self.dir.join(&name), name, mark };
        folder.write_mark()?;
        Ok(folder)
    }

    fn create(&self, album: &WantedAlbum) -> Result<String> {
        let name = self.free_name(album, None);
        let path = self.dir.join(&name);

        match std::fs::create_dir(&path) {
            Err(error) if !is_empty_folder(&path) => Err(io_failure(&path, error)),
            _ => Ok(name),
        }
    }

    fn rename(&mut self, old_name: &str, album: &WantedAlbum) -> Result<String> {
        let mut name = self.free_name(album, Some(old_name));

        // An empty folder with the new name has to go first. That fails if a system has left a file in it.
        let stays_in_the_way = |path: &Path| is_empty_folder(path) && std::fs::remove_dir(path).is_err();
        while name != old_name && stays_in_the_way(&self.dir.join(&name)) {
            self.taken.insert(caseless(&name));
            name = self.free_name(album, None);
        }

        if name != old_name {
            let path = self.dir.join(&name);
            platform::disk::rename(self.dir.join(old_name), &path)
                .map_err(|error| io_failure(&path, error))?;
            self.taken.remove(&caseless(old_name));
        }
        Ok(name)
    }

    /// The first of `trip`, `trip~56ef31`, `trip~56ef31-2` and so on that is free on every kind of disk.
    fn free_name(&self, album: &WantedAlbum, own_name: Option<&str>) -> String {
        let is_free = |name: &str| {
            let name = caseless(name);
            !self.taken.contains(&name) || own_name.is_some_and(|own| caseless(own) == name)
        };
        let plain = folder_name(&album.name);
        if is_free(&plain) {
            return plain;
        }

        let with_digits = format!("{plain}~{}", &album.id.hex()[..DIGITS_MIN]);
        let mut name = with_digits.clone();
        let mut number = 1;
        while !is_free(&name) {
            number += 1;
            name = format!("{with_digits}-{number}");
        }
        name
    }
}

/// A name that every disk takes, that stays inside the tree, and that no system hides.
fn folder_name(album_name: &str) -> String {
    let cleaned = clean(album_name);
    let name = make_portable(&cleaned[..cleaned.floor_char_boundary(NAME_BYTES_MAX)]);
    if name.is_empty() || name.starts_with('.') { format!("_{name}") } else { name }
}

/// A crash may have left such a folder, before its mark was written.
fn is_empty_folder(path: &Path) -> bool {
    store::is_empty_except(path, is_temporary).unwrap_or(false)
}

pub(super) fn is_folder_of_album(folder: &Path) -> bool {
    read_mark(folder).is_some()
}

/// Hidden files get lost when people copy folders. Then album.txt still says which album this is.
fn read_mark(folder: &Path) -> Option<(AlbumId, Mark)> {
    let bytes = read_small_file(&folder.join(MARK_NAME)).unwrap_or_default();
    if let Ok(mark) = serde_json::from_slice::<Mark>(&bytes)
        && let Some(album) = AlbumId::from_hex(&mark.album)
    {
        return Some((album, mark));
    }

    let album = album_text::album_of(folder)?;
    Some((album, Mark { album: album.hex(), name: String::new(), settled: None }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_name_of_an_album_gives_one_visible_folder() {
        let table = [
            ("Été", "Été"),
            ("..", "__"),
            ("../a", "_.._a"),
            ("C:\\a?", "C__a_"),
            ("nul", "nul_"),
            ("", "_"),
        ];
        for (album, folder) in table {
            assert_eq!(folder_name(album), folder);
        }
        assert_eq!(folder_name(&"写".repeat(60)), "写".repeat(60));
        assert_eq!(folder_name(&"写".repeat(61)), "写".repeat(60));
    }
}
