//! Notices that the disk of a web space is unmounted during an update. The rest of the link would otherwise be written into the
//! empty mount point, and be called published.

use std::path::Path;
use std::sync::{Arc, OnceLock};

use commands_core::prelude::*;

/// Remembers on which disk a folder was when it was first seen. Its clones share that.
#[derive(Clone, Default)]
pub(super) struct SameDisk(Arc<OnceLock<u64>>);

impl SameDisk {
    /// Errors: `unreachable` if the folder has gone since, or is on another disk. Blocks.
    pub(crate) fn require(&self, folder: &Path) -> Result<()> {
        let disk = platform::disk::disk_number(folder);

        let first_disk = match disk {
            Some(disk) => Some(*self.0.get_or_init(|| disk)),
            None => self.0.get().copied(),
        };
        if disk == first_disk {
            return Ok(());
        }

        let why = format!("the disk of the web space {} went away during the upload", folder.display());
        Err(Failure::new(Code::Unreachable, why, "connect it again; \0/published --update then goes on"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_folder_may_appear_but_not_go_away() {
        let parent = tempfile::tempdir().unwrap();
        let folder = parent.path().join("www");
        let same_disk = SameDisk::default();
        assert!(same_disk.require(&folder).is_ok());

        std::fs::create_dir(&folder).unwrap();
        assert!(same_disk.clone().require(&folder).is_ok());

        std::fs::rename(&folder, parent.path().join("away")).unwrap();
        assert_eq!(same_disk.require(&folder).unwrap_err().code, Code::Unreachable);
    }

    #[test]
    fn a_folder_on_another_disk_is_refused() {
        let folder = tempfile::tempdir().unwrap();
        let (disk, _) = platform::disk::file_id(folder.path()).unwrap();
        let seen_on_other_disk = SameDisk(Arc::new(OnceLock::from(disk + 1)));

        assert!(seen_on_other_disk.require(folder.path()).is_err());
    }
}
