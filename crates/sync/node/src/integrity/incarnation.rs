//! Notices at a start that the node's database is a copy, for example one that was restored from a backup.
//!
//! A device numbers the changes that it makes to albums. A copy would go on from an old number, and use numbers twice. So each
//! change also carries an *incarnation*, a random id that a copy draws anew. To notice a copy, the database stores where it was
//! when the incarnation was drawn: the machine's id, and the file's disk and inode.

use crate::common::stored::INCARNATION;
use crate::space::{IfUnreadable, Single, Space};
use crdt::id::Incarnation;
use decoder::explain::ExplainedError as _;
use messages::Failure;
use store::{CommitError, Db};

use crate::{explain_read_error, random_bytes};

/// The computer and the file in which the incarnation was drawn.
pub(crate) const DATABASE_PLACE: Single<Vec<u8>> = Space::plain("node", IfUnreadable::Remade).under(b"place");

/// Reads this device's incarnation. It draws and stores a new one at the first start, and if the database is a copy: if the
/// machine or the file is another one than when the incarnation was drawn.
pub(crate) fn load_incarnation(db: &Db) -> Result<Incarnation, Failure> {
    let (disk, inode) = db.identity();
    let file_identity = format!("{} {disk} {inode}", platform::machine::id()).into_bytes();
    let stored = INCARNATION.try_value(db).map_err(explain_read_error)?;
    let stored_identity = DATABASE_PLACE.try_value(db).map_err(explain_read_error)?;
    let is_same_file = stored_identity.is_some_and(|stored| stored == file_identity);
    if let Some(incarnation) = stored.filter(|_| is_same_file) {
        return Ok(incarnation);
    }
    let bytes: [u8; 16] = random_bytes();
    let writes = vec![
        INCARNATION.set(&Incarnation(bytes)),
        DATABASE_PLACE.set(&file_identity),
        crate::file_check::start_over(),
    ];
    db.commit_wait(writes).map_err(|error| error.failure())?;
    Ok(Incarnation(bytes))
}

/// Makes the next start draw a new incarnation. For a database that may lack ops of this device.
pub fn forget(db: &Db) -> Result<(), CommitError> {
    db.commit_wait(vec![INCARNATION.unset()])
}
