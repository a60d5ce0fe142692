//! A backup while the home changes. `peer/tests/faults/backup.rs` has what a user sees.

use store::backup::{Backup, BackupError, Flaw, NewBackup};
use store::{Blobs, Db};

use crate::common::{new_home, noise};

#[test]
fn blobs_may_be_deleted_while_they_are_copied() {
    let ((dir, home), (_other_dir, other_home)) = (new_home(), new_home());
    let (_db, blobs, path) = (Db::open(&home).unwrap(), Blobs::open(&home), dir.path().join("stick"));
    for seed in 0..3 {
        blobs.import(&noise(seed, 600_000)).unwrap();
    }
    let listed = blobs.list().unwrap();
    let mut backup = NewBackup::begin(&home, &path, "1").unwrap();
    backup.add_home_database().unwrap();
    // The first is being read, and the second is yet to come.
    let mut delete_two =
        |_, _| listed[..2].iter().all(|(hash, _)| blobs.remove_with(crate::common::PERMIT, hash).is_ok());
    let copied = backup.add_blobs(&listed, &mut delete_two).unwrap();
    assert_eq!((copied.files, copied.flawed), (2, vec![(listed[1].0, Flaw::Gone)]));
    assert!(matches!(NewBackup::begin(&home, &path, "1"), Err(BackupError::Busy { .. })));
    assert!(matches!(Backup::open(&path), Err(BackupError::Busy { .. })));
    backup.finish(0).unwrap();

    let restored = Backup::open(&path).unwrap().restore_blobs(&other_home, &mut |_, _| true).unwrap();
    assert_eq!(restored.flawed, []);
    assert_eq!(Blobs::open(&other_home).list().unwrap(), [listed[0], listed[2]]);
}
