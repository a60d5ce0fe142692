//! The only way to delete users' bytes: a [`Permit`], which says why they may go.
//!
//! From the moment that anybody is told "added" or "stored", a file leaves only by a proof from another place, or by the word of a
//! person who was told what would go. So age, a quota and a change of role are no [`Reason`]s. Without a reason, set the file aside
//! (`store::Aside`). A permit to delete "only a copy" of an original is made after reading the copy that stays, so it is never a
//! constant. Files that hold nothing of a user's go by [`crate::scratch`], and `clippy.toml` forbids every other way.

use std::io;
use std::path::Path;

/// Why users' bytes may be deleted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Reason {
    /// Another place is known to have them, durably: another computer, a vault, or the store that has just taken them in.
    Proved,
    /// A person who may decide about them was told what would go, and has said so.
    Chosen,
    /// They are not the bytes of an original: a picture that was made of one, a damaged copy, or a part of a file that was never
    /// called stored.
    NoOriginal,
}

/// The permission to delete users' bytes. Make it where its reason is established, and pass it to the code that deletes.
/// `peer/tests/tidy/deleting.rs` lists the files that may make one.
#[derive(Debug, Clone, Copy)]
#[must_use]
pub struct Permit(Reason);

#[allow(clippy::disallowed_methods, reason = "the caller has a permit")]
impl Permit {
    /// A permit with this reason.
    pub const fn because(reason: Reason) -> Self {
        Permit(reason)
    }

    /// Why the bytes may go.
    pub fn reason(self) -> Reason {
        self.0
    }

    /// Deletes a file.
    pub fn remove_file(self, path: impl AsRef<Path>) -> io::Result<()> {
        crate::disk::remove_file(path)
    }

    /// Deletes a folder with all that is in it.
    pub fn remove_folder(self, path: impl AsRef<Path>) -> io::Result<()> {
        crate::disk::remove_folder(path)
    }
}
