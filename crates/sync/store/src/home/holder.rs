//! Describes the process that has a home's lease (`lease.rs`), and decides when such a process has ended for sure.

use std::fs::File;
use std::io;
use std::path::Path;

use platform::{disk, machine};

/// A process that has or wants the lease of a home.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Holder {
    /// The name of its computer, for people.
    pub(super) computer: String,
    pub(super) pid: u32,
    /// The home as that computer names it, for people.
    pub(super) home: String,
    /// Whether the home is on a disk of that computer.
    pub(super) is_on_local_disk: bool,
    /// Tells the home's folder from its copies, and from the same folder under another mount.
    folder_id: String,
    /// The same for the file that the process has locked.
    lock_id: String,
}

impl Holder {
    pub(super) fn this_process(home: &Path, lock: &File) -> io::Result<Holder> {
        // The numbers of a disk and a file mean something only on one computer, until it starts again.
        let boot_id = machine::boot_id();
        let id_text =
            |(disk_number, file_number): (u64, u64)| format!("{boot_id} {disk_number} {file_number}");

        Ok(Holder {
            computer: one_line(&machine::host_name()),
            pid: std::process::id(),
            home: one_line(&home.to_string_lossy()),
            is_on_local_disk: disk::network_file_system(home).is_none(),
            folder_id: id_text(disk::file_id(home)?),
            lock_id: id_text(disk::open_file_id(lock)?),
        })
    }

    /// Whether this holder cannot be working in the home, given that `me` has its lock.
    pub(super) fn has_surely_ended(&self, me: &Holder) -> bool {
        if self.lock_id == me.lock_id {
            return true;
        }

        // A disk of one computer is not that of another at the same time. So the home was copied or carried here, or the
        // computer has started again. But if it is the very same folder, somebody has deleted the lock file.
        self.is_on_local_disk && me.is_on_local_disk && self.folder_id != me.folder_id
    }

    pub(super) fn to_text(&self) -> String {
        let Holder { computer, pid, home, is_on_local_disk, folder_id, lock_id } = self;
        let disk = if *is_on_local_disk { "local" } else { "network" };
        format!("{computer}\n{pid}\n{home}\n{disk}\n{folder_id}\n{lock_id}\n")
    }

    /// `None` if the text is incomplete. Further lines are ignored.
    pub(super) fn from_text(text: &[u8]) -> Option<Holder> {
        let mut lines = std::str::from_utf8(text).ok()?.lines();
        Some(Holder {
            computer: one_line(lines.next()?),
            pid: lines.next()?.parse().ok()?,
            home: one_line(lines.next()?),
            is_on_local_disk: lines.next()? == "local",
            folder_id: lines.next()?.to_owned(),
            lock_id: lines.next()?.to_owned(),
        })
    }
}

/// The start of a text, without line ends and other control characters.
fn one_line(text: &str) -> String {
    const CHARS_MAX: usize = 500;
    text.chars().filter(|character| !character.is_control()).take(CHARS_MAX).collect()
}
