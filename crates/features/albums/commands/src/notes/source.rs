//! Where an image's date or place came from, for `info`.

use crdt::note::{Field, Source};

use commands_core::prelude::*;

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct CameFrom {
    pub source: Source,
    /// The member who set it.
    pub by: Option<String>,
}

impl CameFrom {
    pub(crate) fn of(node: &Snapshot, album: &Album, file: &BlobHash, field: Field, value: &str) -> CameFrom {
        let source = album.source(file, field, value);
        let by = album.noted_by(file, field).filter(|_| source == Source::Member);
        CameFrom { source, by: by.map(|user| node.name_of(&user)) }
    }

    pub(crate) fn text(&self) -> String {
        let source = match self.source {
            Source::Member => return format!("set by {}", self.by.as_deref().unwrap_or("a member")),
            Source::File => "the file",
            Source::Sidecar => "a sidecar",
            Source::Google => "Google's JSON",
            Source::Icloud => "iCloud's list",
            Source::Name => "the file's name",
            Source::Change => "the file's last change",
        };
        format!("from {source}")
    }
}
