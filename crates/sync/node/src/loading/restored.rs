//! The files by which a restore speaks to the next start of a home.

use messages::{Code, Failure};
use store::Home;

/// The file that marks an unfinished restore. It holds the backup's mark.
pub const UNFINISHED: &str = "restoring";

/// The gallery's record says who is let in, which may have changed since the backup. So a restore gives it this name, and the
/// next start takes over what still holds. The file is empty if there was no record.
pub const RESTORED_RECORD: &str = "record-from-backup.json";

/// A node in a home that is half restored would hide that photos are missing.
pub(crate) fn refuse_unfinished_restore(home: &Home) -> Result<(), Failure> {
    let mark = home.path().join(UNFINISHED);
    if !mark.exists() {
        return Ok(());
    }
    let message = format!("the restore of a backup into {} is not finished", home.path().display());
    let hint = format!(
        "run `calotype restore-backup DIR` again; or delete {} to go on with what is there",
        mark.display()
    );
    Err(Failure::new(Code::Damaged, message, hint))
}
