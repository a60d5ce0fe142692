//! Clones files on APFS, Btrfs, XFS and ReFS. A *clone* shares its blocks with its source until one of them is changed, so it takes
//! no room. Unlike a hard link it is a file of its own: editing it leaves the source as it was.

use std::fs::File;
use std::io;
use std::path::Path;

use tempfile::NamedTempFile;

/// Makes an empty temporary file a clone of `source`. It keeps its own permissions, and is not synced.
///
/// Returns false if that is not possible, for whatever reason. The file is then still empty, and the caller copies the bytes.
pub fn clone_into(source: &Path, temp: &mut NamedTempFile) -> io::Result<bool> {
    // Opening a pipe would wait for its writer.
    if source.is_file() && try_to_clone(source, temp).is_ok() {
        return Ok(true);
    }

    // A clone can fail halfway.
    if temp.as_file().metadata()?.len() > 0 {
        temp.as_file().set_len(0)?;
    }
    Ok(false)
}

#[cfg(not(target_os = "macos"))]
fn try_to_clone(source: &Path, temp: &mut NamedTempFile) -> io::Result<()> {
    use reflink_copy::{ReflinkSupport, check_reflink_support, reflink_file};

    // Only Windows knows this beforehand. There a failed attempt would leave the file marked as sparse.
    if check_reflink_support(source, temp.path())? == ReflinkSupport::NotSupported {
        return Err(io::ErrorKind::Unsupported.into());
    }
    reflink_file(&File::open(source)?, temp.as_file())
}

/// macOS clones only into a new file, which then takes the place of `temp`.
#[cfg(target_os = "macos")]
fn try_to_clone(source: &Path, temp: &mut NamedTempFile) -> io::Result<()> {
    use std::os::macos::fs::MetadataExt as _;

    // The clone of a locked file would be locked too, and could be neither renamed nor deleted.
    const LOCKED: u32 = libc::UF_IMMUTABLE | libc::UF_APPEND | libc::SF_IMMUTABLE | libc::SF_APPEND;
    let source = File::open(source)?;
    if source.metadata()?.st_flags() & LOCKED != 0 {
        return Err(io::ErrorKind::Unsupported.into());
    }

    let folder = temp.path().parent().unwrap_or(Path::new("."));
    let clone_to = |path: &Path| reflink_copy::reflink_file_to_path(&source, path);
    let path = tempfile::Builder::new().prefix(".calotype-").make_in(folder, clone_to)?.into_temp_path();

    std::fs::set_permissions(&path, temp.as_file().metadata()?.permissions())?;
    let file = File::options().read(true).write(true).open(&path)?;
    *temp = NamedTempFile::from_parts(file, path);
    Ok(())
}
