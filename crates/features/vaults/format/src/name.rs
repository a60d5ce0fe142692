//! The names of a vault's files.

use crdt::id::Digest;
use serde::{Deserialize, Serialize};

/// The BLAKE3 of a file's ciphertext.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Name(pub Digest);

impl Name {
    /// The name of these bytes.
    pub fn of(bytes: &[u8]) -> Name {
        Name(Digest(blake3::hash(bytes).into()))
    }

    /// Where a log file of this name lies.
    pub fn log_path(&self) -> String {
        format!("log/{}", self.0.hex())
    }

    /// Where the second copy of a log file lies. Programs that keep no copies ignore this path.
    pub fn copy_path(&self) -> String {
        format!("{}.copy", self.log_path())
    }

    /// Where a pack of this name lies.
    pub fn pack_path(&self) -> String {
        let hex = self.0.hex();
        format!("packs/{}/{hex}", &hex[..2])
    }

    /// `None` for what other programs leave in a folder, such as conflicted copies.
    pub fn from_path(path: &str) -> Option<Name> {
        let name = Name(Digest::from_hex(path.rsplit('/').next()?)?);
        (path == name.log_path() || path == name.pack_path()).then_some(name)
    }

    /// The name that a file still has in its own, such as `NAME.copy`, `NAME (2)` or `Copy of NAME`.
    pub fn found_in(path: &str) -> Option<Name> {
        let file_name = path.rsplit('/').next()?;
        let mut runs_of_digits = file_name.split(|sign: char| !sign.is_ascii_hexdigit());
        let digits = runs_of_digits.find_map(|run| run.get(..64))?;

        Digest::from_hex(&digits.to_ascii_lowercase()).map(Name)
    }
}
