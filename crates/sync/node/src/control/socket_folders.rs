//! Finds the folders for a node's local sockets, so that a prompt or a command (a *door*) reaches the node.
//!
//! The sockets are in a private folder outside the home: not every file system has sockets, and their paths must be
//! short. The folder is named after the home. Its path depends on the node's environment, and a door may have another
//! one (cron, sudo, a service). So a file in the home, the *record*, lists the folders.

use std::io::{self, Read as _};
use std::path::{Path, PathBuf};

use platform::disk::{self, Readers, Synced};
use platform::local;
use platform::private::{self, UserId};

/// Longest path that a local socket may have, in bytes, the final zero included (`sun_path` on macOS; Linux has more).
const SOCKET_PATH_BYTES_MAX: usize = 104;
/// How many of these bytes are left for the sockets' own names.
const SOCKET_NAME_BYTES: usize = 24;
/// Name of the record: the file in the home that lists the folders of its node's sockets, one a line.
const RECORD: &str = "sockets";
/// Largest part of the record that is read, in bytes.
const RECORD_BYTES_MAX: u64 = 4096;
/// Name of the control socket in its folder.
const CONTROL_SOCKET: &str = "control";

/// The folder for the sockets of this home's node, according to this process's environment: in `$XDG_RUNTIME_DIR`, else
/// under `/tmp`.
pub(crate) fn default_folder(home: &Path) -> PathBuf {
    folder_in_xdg_dir(home).unwrap_or_else(|| folder_in_tmp(home, private::own_user()))
}

/// The path of the control socket of this home's node, whether or not a node runs.
pub fn control_socket_path(home: &Path) -> PathBuf {
    let is_socket = |path: &PathBuf| {
        let metadata = std::fs::symlink_metadata(path);
        metadata.is_ok_and(|metadata| local::is_socket(&metadata))
    };
    let mut paths = folders_to_search(home).into_iter().map(|folder| control_socket_in(&folder));
    paths.find(is_socket).unwrap_or_else(|| control_socket_in(&default_folder(home)))
}

pub fn control_socket_in(folder: &Path) -> PathBuf {
    folder.join(CONTROL_SOCKET)
}

/// The names of all folders for this home's sockets begin with this text.
fn folder_name(home: &Path) -> String {
    let home = platform::dirs::canonical(home).unwrap_or_else(|_| home.to_path_buf());
    let hash = blake3::hash(home.as_os_str().as_encoded_bytes()).to_hex();
    format!("calotype-{}", &hash[..8])
}

fn folder_in_xdg_dir(home: &Path) -> Option<PathBuf> {
    folder_in(&local::named_socket_folder()?, home)
}

/// The folder that the system gives a logged-in user, even if this process's environment does not name it.
fn folder_in_run_user(home: &Path, user: UserId) -> Option<PathBuf> {
    folder_in(&local::login_socket_folder(user)?, home)
}

/// The folder for this home's sockets in `parent`; `None` if `parent` does not exist, or the sockets' paths would be too
/// long.
fn folder_in(parent: &Path, home: &Path) -> Option<PathBuf> {
    let folder = parent.join(folder_name(home));
    let fits = folder.as_os_str().len() + SOCKET_NAME_BYTES <= SOCKET_PATH_BYTES_MAX;
    (parent.is_dir() && fits).then_some(folder)
}

fn folder_in_tmp(home: &Path, user: UserId) -> PathBuf {
    local::shared_socket_folder().join(format!("{}-{user}", folder_name(home)))
}

/// The folders in which the node of this home makes its sockets. Without `XDG_RUNTIME_DIR` there are two, since a
/// service may have a `/tmp` of its own that no door sees.
pub(crate) fn folders_to_listen_in(home: &Path) -> Vec<PathBuf> {
    let user = private::own_user();
    match folder_in_xdg_dir(home) {
        Some(folder) => vec![folder],
        None => [folder_in_tmp(home, user)].into_iter().chain(folder_in_run_user(home, user)).collect(),
    }
}

/// Other folders for the sockets, if the usual ones do not work. The last one has a random name, so nobody can have
/// taken it, but doors find it only by the record.
pub(crate) fn fallback_folders(home: &Path) -> [PathBuf; 2] {
    let in_tmp = folder_in_tmp(home, private::own_user());
    let mut random_name = in_tmp.clone().into_os_string();
    random_name.push(format!("-{:08x}", rand::random::<u32>()));
    [in_tmp, random_name.into()]
}

/// The folders in which a door looks for the node of this home, the best first.
pub fn folders_to_search(home: &Path) -> Vec<PathBuf> {
    let Some(owner) = home_owner(home) else {
        return Vec::new();
    };
    // A node runs on if it cannot write the record, as on a full disk.
    let usual_folders = [folder_in_xdg_dir(home), folder_in_run_user(home, owner)].into_iter().flatten();
    let usual_folders = usual_folders.chain([folder_in_tmp(home, owner)]);
    crate::without_duplicates(read_record(home).into_iter().chain(usual_folders))
}

/// The user id of the home's owner, if this process's user may ask the home's node.
pub fn home_owner(home: &Path) -> Option<UserId> {
    let owner = match private::foreign_owner(home).ok()? {
        Some(_) => private::owner_of(home).ok()?,
        None => private::own_user(),
    };
    may_ask(private::own_user(), owner).then_some(owner)
}

/// Whether `user` may ask the node of `owner`. Root can do everything that the owner can anyway.
pub(crate) fn may_ask(user: UserId, owner: UserId) -> bool {
    user == owner || private::is_administrator(user)
}

/// The folders that the record in the home lists.
pub(crate) fn read_record(home: &Path) -> Vec<PathBuf> {
    let read_bytes = || -> io::Result<Vec<u8>> {
        // Somebody else may have put something there that would make its reader wait.
        let file = private::open_untrusted(&home.join(RECORD))?;
        let mut bytes = Vec::new();
        file.take(RECORD_BYTES_MAX).read_to_end(&mut bytes)?;
        Ok(bytes)
    };
    let bytes = read_bytes().unwrap_or_default();
    let folders = bytes.split(|byte| *byte == b'\n').map(disk::path_of_bytes);
    // If a home was copied or moved, its record still lists the folder of the old one.
    let own_name = folder_name(home);
    let is_of_this_home = |folder: &&Path| {
        let has_own_name =
            folder.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(own_name.as_bytes()));
        folder.is_absolute() && has_own_name
    };
    folders.filter(is_of_this_home).map(Path::to_path_buf).collect()
}

/// Writes the record into the home, or removes it if there are no folders.
pub(crate) fn write_record(home: &Path, folders: &[PathBuf]) -> io::Result<()> {
    let path = home.join(RECORD);
    if folders.is_empty() {
        return platform::scratch::remove_file(path);
    }
    let text: Vec<u8> =
        folders.iter().flat_map(|folder| [folder.as_os_str().as_encoded_bytes(), b"\n"].concat()).collect();
    // The file need not survive a crash, as the sockets do not either.
    disk::write_whole(&path, &text, Readers::Owner, Synced::Nothing)
}

/// Makes a private folder. Refuses one that belongs to somebody else or is open to others, since whoever
/// owns it controls the node.
pub(crate) fn make_private_folder(folder: &Path) -> io::Result<()> {
    match private::folder().create(folder) {
        Err(error) if error.kind() != io::ErrorKind::AlreadyExists => Err(error),
        _ if is_private_folder(folder, private::own_user())? => Ok(()),
        _ => Err(io::Error::new(io::ErrorKind::PermissionDenied, "it is not a folder of ours alone")),
    }
}

/// Whether this is a folder of this user alone. In a shared `/tmp` anybody could have made one with that name.
pub fn is_private_folder(folder: &Path, owner: UserId) -> io::Result<bool> {
    Ok(local::why_not_private(folder, owner)?.is_none())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[cfg(unix)]
    fn a_folder_open_to_others_is_refused() {
        use std::os::unix::fs::PermissionsExt as _;
        let dir = tempfile::tempdir().unwrap();
        let folder = dir.path().join("sockets");
        make_private_folder(&folder).unwrap();
        make_private_folder(&folder).unwrap();
        std::fs::set_permissions(&folder, std::fs::Permissions::from_mode(0o755)).unwrap();
        assert!(make_private_folder(&folder).is_err());
        let file = dir.path().join("file");
        std::fs::write(&file, "").unwrap();
        assert!(make_private_folder(&file).is_err());
    }

    #[test]
    #[cfg(unix)]
    fn each_home_has_a_short_path_of_its_own() {
        let (one, two) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        assert_ne!(control_socket_path(one.path()), control_socket_path(two.path()));
        assert!(control_socket_path(one.path()).as_os_str().len() < SOCKET_PATH_BYTES_MAX);
        let longest = folder_in_tmp(one.path(), u32::MAX).as_os_str().len() + "-01234567".len();
        assert!(longest + SOCKET_NAME_BYTES <= SOCKET_PATH_BYTES_MAX);
    }

    #[test]
    #[cfg(unix)]
    fn only_the_owner_and_root_may_ask() {
        assert!(may_ask(1000, 1000) && may_ask(0, 1000));
        assert!(!may_ask(1000, 0) && !may_ask(1000, 1001));
    }

    /// Folders that the record of another home lists are ignored.
    #[test]
    fn a_record_lists_the_folders_of_its_own_home() {
        let dir = tempfile::tempdir().unwrap();
        let (home, copy) = (dir.path().join("home"), dir.path().join("copy"));
        std::fs::create_dir(&home).unwrap();
        std::fs::create_dir(&copy).unwrap();
        assert!(read_record(&home).is_empty());
        let folders = [vec![dir.path().join(folder_name(&home))], fallback_folders(&home).to_vec()].concat();
        write_record(&home, &folders).unwrap();
        assert_eq!(read_record(&home), folders);
        assert_eq!(folders_to_search(&home)[..3], folders);
        std::fs::copy(home.join(RECORD), copy.join(RECORD)).unwrap();
        assert!(read_record(&copy).is_empty());
        write_record(&home, &[]).unwrap();
        assert!(read_record(&home).is_empty());
        std::fs::write(home.join(RECORD), format!("{}\n\n/\n", folder_name(&home))).unwrap();
        assert!(read_record(&home).is_empty(), "a path without its beginning");
    }
}
