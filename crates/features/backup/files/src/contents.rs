//! Decides what a backup does with each file of a home. Whatever is not declared here is taken, so a new feature cannot be forgotten.

use crate::{ACCOUNT, HISTORY, SETTINGS_IN_HOME};
use node::household::FIRST_PASSWORD;

/// The folder of a home with links, browsers and the connections of phones.
pub(super) const GALLERY: &str = "gallery";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    /// Another step of the backup takes it.
    TakenElsewhere,
    /// It can be made again, is unfinished or damaged, or means something only on this computer.
    Cache,
    /// It may have secrets, so only its newest version stays in the backup.
    Record,
    /// It may be large, so it is copied only when it has changed.
    Content,
}

/// `path` leads from the home to a file or folder, with `/` between its parts.
pub(super) fn kind_of(path: &str) -> Kind {
    let parts: Vec<&str> = path.split('/').collect();

    match parts[..] {
        [ACCOUNT | HISTORY | FIRST_PASSWORD | "blobs" | "household" | "central", ..] => Kind::TakenElsewhere,
        [name] if name.starts_with(store::backup::DATABASE) => Kind::TakenElsewhere,

        ["checkpoints" | "index" | "lists" | "opened" | "tips", ..] => Kind::Cache,
        ["tmp" | "parts" | "uploads" | "bad", ..] => Kind::Cache,
        ["lock" | "lease" | "ballast" | "sockets" | "sockets.new" | "service" | SETTINGS_IN_HOME, ..] => {
            Kind::Cache
        }
        // The database has the same settings, and a person who moves out must not get the household's secrets.
        [vault_sync::spare_settings::FILE] => Kind::Cache,
        [node::custody::further::spare_records::FILE] => Kind::Cache,
        [name] | [GALLERY, name] if name.starts_with(".tmp") => Kind::Cache,

        [GALLERY, "uploads" | "open.html", ..] => Kind::Cache,
        [GALLERY, name] if name.ends_with("lock") => Kind::Cache,
        [GALLERY, "connections", _, "tmp" | "chunks" | "lock", ..] => Kind::Cache,
        [GALLERY, "connections", _, "files", ..] => Kind::Content,
        [GALLERY, ..] => Kind::Record,

        _ => Kind::Content,
    }
}
