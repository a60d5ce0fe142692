//! `checksums.txt` in the state of a backup: which files belong to it, and their hashes. It has the format of `b3sum`, with paths
//! from the top of the backup, so that a backup can be checked without calotype.

use std::collections::{BTreeMap, BTreeSet};

use super::{DATABASE, blob_path};
use crate::{Hash, hex, unhex};

pub(super) const FILE_NAME: &str = "checksums.txt";

#[derive(Debug, Default, PartialEq)]
pub(super) struct Checksums {
    pub blobs: BTreeSet<Hash>,
    /// The files of the state, by their names.
    pub files: BTreeMap<String, Hash>,
}

impl Checksums {
    /// `state` is the name of the state's folder.
    pub(crate) fn text(&self, state: &str) -> String {
        let blobs = self.blobs.iter().map(|hash| (hash, blob_path(hash)));
        let files = self.files.iter().map(|(name, hash)| (hash, format!("{state}/{name}")));
        blobs.chain(files).map(|(hash, path)| format!("{}  {path}\n", hex(hash))).collect()
    }

    /// `None` if the text is damaged. The database comes after all blobs, so a text that has lost some by a cut lacks it too.
    pub(crate) fn parse(text: &str, state: &str) -> Option<Self> {
        let mut checksums = Checksums::default();
        let lines = text.trim_start_matches('\u{feff}').lines().map(str::trim);
        for line in lines.filter(|line| !line.is_empty()) {
            let (hash, path) = line.split_once("  ")?;
            let hash = unhex(hash)?;
            if path == blob_path(&hash) {
                checksums.blobs.insert(hash);
            } else {
                checksums.files.insert(path.strip_prefix(state)?.strip_prefix('/')?.to_owned(), hash);
            }
        }
        checksums.files.contains_key(DATABASE).then_some(checksums)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_flipped_bit_and_no_cut_hides_a_blob() {
        let blobs = BTreeSet::from([[0x12; 32], [0xab; 32]]);
        let checksums = Checksums { blobs, files: [(DATABASE.to_owned(), [7; 32])].into() };
        let text = checksums.text("state-1-2");
        assert_eq!(Checksums::parse(&text.replace('\n', "\r\n"), "state-1-2").as_ref(), Some(&checksums));
        let has_all_blobs = |bytes: &[u8]| {
            let parsed = Checksums::parse(&String::from_utf8_lossy(bytes), "state-1-2");
            parsed.is_none_or(|parsed| parsed.blobs == checksums.blobs)
        };
        for at in 0..text.len() {
            assert!(has_all_blobs(&text.as_bytes()[..at]), "cut at {at}");
            for bit in 0..8 {
                let mut bytes = text.clone().into_bytes();
                bytes[at] ^= 1 << bit;
                assert!(has_all_blobs(&bytes), "bit {bit} at {at}");
            }
        }
    }
}
