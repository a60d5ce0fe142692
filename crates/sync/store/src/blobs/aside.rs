//! Files that no album of this home holds any more, and that may be last copies: nobody has proved another, and their owner has not
//! given them up. They are ordinary files, `set-aside/FOLDER/NAME`, so that people can look at them and add them again with any
//! program. They stay until a person deletes them, or until they go back into the store.

use std::collections::{BTreeMap, BTreeSet};
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::{fs, io};

use platform::deleting::Permit;
use platform::disk::{self, Synced};
use platform::names::Style;

use crate::files::{entries, hex, private_dir, sync_dir, unhex};
use crate::{Blobs, Hash};

/// A cache with a line `HASH NAME` for each file of its folder. The last line about a name counts.
const HASHES_FILE: &str = ".hashes";
const SIDECAR_ENDING: &str = "xmp";
/// With an ending and the digits that tell namesakes apart, a name stays below the 255 bytes that disks take.
const STEM_BYTES_MAX: usize = 220;
const ENDING_BYTES_MAX: usize = 16;

/// The files that are set aside in a home.
pub struct Aside(Blobs);

/// What is set aside of one album, or of its trash.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AsideFolder {
    /// Where it is.
    pub path: PathBuf,
    /// The names of its files, sorted, without their sidecars.
    pub names: Vec<String>,
    /// Their size.
    pub bytes: u64,
}

/// One file that is set aside, in this home or in another of its household.
#[derive(Debug, Clone)]
pub struct AsideFile {
    /// Where it is.
    pub path: PathBuf,
    /// Its hash when it was last read. Somebody may have edited it since.
    pub hash: Hash,
}

impl AsideFile {
    /// The files of a folder. Those whose hashes are not known yet are read, which may take long.
    pub fn all_in(folder: &Path) -> Vec<AsideFile> {
        let text = fs::read_to_string(folder.join(HASHES_FILE)).unwrap_or_default();
        let lines = text.lines().filter_map(|line| line.split_once(' '));
        let known: BTreeMap<&str, Hash> =
            lines.filter_map(|(hash, name)| Some((name, unhex(hash)?))).collect();

        let with_hash = |name: String| {
            let path = folder.join(&name);
            let read_hash = || Aside::hash_of(&path).inspect(|hash| note_hash(&path, hash)).ok();
            let hash = known.get(name.as_str()).copied().or_else(read_hash)?;
            Some(AsideFile { path, hash })
        };
        names_in(folder).into_iter().filter_map(with_hash).collect()
    }

    /// Whether its folder is the one that this name stands for.
    pub fn is_in(&self, folder: &str) -> bool {
        self.path.parent().is_some_and(|parent| parent.ends_with(file_name(folder, "")))
    }

    /// Deletes it with its sidecar.
    pub fn delete(&self, permit: Permit) -> io::Result<()> {
        permit.remove_file(&self.path)?;

        // Most files have none.
        let _ = permit.remove_file(self.path.with_added_extension(SIDECAR_ENDING));
        Ok(())
    }
}

impl Blobs {
    /// The files that are set aside in this home.
    pub fn aside(&self) -> Aside {
        Aside(self.clone())
    }
}

impl Aside {
    /// Moves a blob out of the store, which takes neither time nor room. It is durable after [`Aside::sync`].
    pub fn move_in(&self, hash: &Hash, folder: &str, name: &str) -> io::Result<PathBuf> {
        let path = self.free_path(hash, folder, name)?;
        disk::rename(self.0.paths.blob(hash), &path)?;
        note_hash(&path, hash);
        Ok(path)
    }

    /// For a blob that stays in the store. It is linked only if no copy can be made, as an editor would then change the blob too.
    pub fn copy_in(&self, hash: &Hash, folder: &str, name: &str) -> io::Result<PathBuf> {
        let path = self.free_path(hash, folder, name)?;
        let fits = self.0.size(hash).is_some_and(|size| size < self.0.room_for_originals());
        if !fits || self.0.export(hash, &path, false).is_err() {
            let copy = |_| self.0.export(hash, &path, false).map(drop).map_err(io::Error::other);
            fs::hard_link(self.0.paths.blob(hash), &path).or_else(copy)?;
        }
        note_hash(&path, hash);
        Ok(path)
    }

    /// Sets a file aside durably: the one at `source`, which is moved, or else a copy of the blob. If the folder has the same bytes
    /// under this name already, as after a crash, it does not get them twice.
    pub fn keep(
        &self,
        hash: &Hash,
        source: Option<&Path>,
        folder: &str,
        name: &str,
        sidecar: Option<&str>,
    ) -> io::Result<()> {
        let directory = self.make_folder(folder)?;
        let marks = [String::new(), format!("~{}", &hex(hash)[..6])];
        let mut earlier = marks.iter().map(|mark| directory.join(file_name(name, mark)));

        let path = match (earlier.find(|path| Aside::hash_of(path).is_ok_and(|other| other == *hash)), source)
        {
            (Some(path), _) => path,
            (None, None) => self.copy_in(hash, folder, name)?,
            (None, Some(source)) => {
                let path = self.free_path(hash, folder, name)?;
                disk::sync(&fs::File::options().write(true).open(source)?)?;
                disk::rename(source, &path)?;
                note_hash(&path, hash);
                path
            }
        };

        let sidecar_path = path.with_added_extension(SIDECAR_ENDING);
        if let Some(text) = sidecar.filter(|_| !sidecar_path.exists()) {
            disk::write_whole_through(self.0.paths.temp()?, &sidecar_path, text.as_bytes(), Synced::Content)?;
        }
        sync_dir(&directory)
    }

    /// Adds a line to a text file, durably.
    pub fn keep_line(&self, folder: &str, name: &str, line: &str) -> io::Result<()> {
        let directory = self.make_folder(folder)?;
        let mut file =
            platform::private::file().append(true).create(true).open(directory.join(file_name(name, "")))?;

        file.write_all(format!("{line}\n").as_bytes())?;
        disk::sync(&file)?;
        sync_dir(&directory)
    }

    /// Reads a file, and returns its hash.
    pub fn hash_of(path: &Path) -> io::Result<Hash> {
        // Opening a pipe would wait for ever.
        if !path.metadata()?.is_file() {
            return Err(io::ErrorKind::InvalidInput.into());
        }
        Ok(blake3::Hasher::new().update_reader(fs::File::open(path)?)?.finalize().into())
    }

    /// Makes sure that the store has a sound copy of a file, durably. Returns false if the file no longer has its hash.
    pub fn copy_to_store(&self, file: &AsideFile) -> io::Result<bool> {
        let hash = Aside::hash_of(&file.path)?;
        if hash != file.hash {
            note_hash(&file.path, &hash);
            return Ok(false);
        }

        if self.0.read_in_pieces(&hash, &mut |_| Ok(())).is_ok() {
            return Ok(true);
        }

        // `import_file` would refuse a large video.
        let mut source = fs::File::open(&file.path)?;
        let size = source.metadata()?.len();
        let staged = self.0.stage(&mut source, &file.path, size).map_err(io::Error::other)?;
        Ok(self.0.store_staged(staged).map_err(io::Error::other)?.hash == hash)
    }

    fn make_folder(&self, folder: &str) -> io::Result<PathBuf> {
        let root = self.0.paths.aside();
        let folder = root.join(file_name(folder, ""));
        if !folder.is_dir() {
            private_dir(&root)?;
            private_dir(&folder)?;
            root.ancestors().take(2).try_for_each(sync_dir)?;
        }
        Ok(folder)
    }

    fn free_path(&self, hash: &Hash, folder: &str, name: &str) -> io::Result<PathBuf> {
        let folder = self.make_folder(folder)?;
        let (mut path, mut tries) = (folder.join(file_name(name, "")), 0);
        while path.symlink_metadata().is_ok() {
            tries += 1;
            let number = if tries > 1 { format!("-{tries}") } else { String::new() };
            path = folder.join(file_name(name, &format!("~{}{number}", &hex(hash)[..6])));
        }
        Ok(path)
    }

    /// Makes the names of all files durable. First it copies those that another home of the household shares, which may take long.
    pub fn sync(&self) -> io::Result<()> {
        self.unshare();
        self.paths().iter().try_for_each(|folder| sync_dir(folder))
    }

    /// Copies the files that another home of the household shares. Call it at each start, and now and then, since a crash or a
    /// full disk may have kept [`Aside::sync`] from doing this.
    pub fn unshare(&self) {
        let files = self.paths().into_iter().flat_map(|folder| entries(&folder));
        self.0.paths.unshare(files.map(|entry| entry.path()));
    }

    fn paths(&self) -> Vec<PathBuf> {
        let folders =
            entries(&self.0.paths.aside()).filter(|it| it.file_type().is_ok_and(|kind| kind.is_dir()));
        let mut paths: Vec<PathBuf> = folders.map(|entry| entry.path()).collect();
        paths.sort();
        paths
    }

    /// The folders that have files.
    pub fn folders(&self) -> Vec<AsideFolder> {
        let read = |path: PathBuf| {
            let bytes =
                visible_entries(&path).map(|file| file.metadata().map_or(0, |about| about.len())).sum();
            AsideFolder { names: names_in(&path), path, bytes }
        };
        self.paths().into_iter().map(read).filter(|folder| !folder.names.is_empty()).collect()
    }

    /// Deletes one of the [`Aside::folders`].
    pub fn delete_with(&self, permit: Permit, folder: &Path) -> io::Result<()> {
        match self.paths().iter().any(|path| path == folder) {
            true => permit.remove_folder(folder),
            false => Err(io::ErrorKind::NotFound.into()),
        }
    }
}

fn visible_entries(folder: &Path) -> impl Iterator<Item = fs::DirEntry> + use<> {
    entries(folder).filter(|entry| !entry.file_name().as_encoded_bytes().starts_with(b"."))
}

/// Sorted, and without sidecars.
fn names_in(folder: &Path) -> Vec<String> {
    let names: BTreeSet<String> =
        visible_entries(folder).map(|entry| entry.file_name().to_string_lossy().into_owned()).collect();
    let is_sidecar = |name: &str| {
        name.rsplit_once('.').is_some_and(|(file, ending)| ending == SIDECAR_ENDING && names.contains(file))
    };

    names.iter().filter(|name| !is_sidecar(name)).cloned().collect()
}

/// If this fails, the file is only read once more.
fn note_hash(path: &Path, hash: &Hash) {
    // Each line begins with a line end, so one that a crash has cut off spoils no other.
    let line = format!("\n{} {}", hex(hash), path.file_name().unwrap_or_default().to_string_lossy());
    let list = platform::private::file().append(true).create(true).open(path.with_file_name(HASHES_FILE));
    let _ = list.and_then(|mut list| list.write_all(line.as_bytes()));
}

/// A name that every disk takes and that is not hidden, with `mark` before its ending.
fn file_name(name: &str, mark: &str) -> String {
    let dot = name.rfind('.').filter(|dot| name.len() - dot <= ENDING_BYTES_MAX);
    let (stem, ending) = name.split_at(dot.unwrap_or(name.len()));
    let prefix = if stem.is_empty() || stem.starts_with('.') { "_" } else { "" };
    Style::Windows
        .file_name(&format!("{prefix}{}{mark}{ending}", &stem[..stem.floor_char_boundary(STEM_BYTES_MAX)]))
}
