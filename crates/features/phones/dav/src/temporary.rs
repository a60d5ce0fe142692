//! The names that a file has until all of it has come. Connections and searches of folders go by this one list.

/// Those of sync programs and browsers, in small letters. `tacitpart` is FolderSync's.
pub const TEMPORARY_ENDINGS: [&str; 13] = [
    "tmp", "temp", "part", "partial", "filepart", "tacitpart", "download", "crdownload", "crswap",
    "opdownload", "!sync", "!qb", "!ut",
];

pub(crate) fn is_temporary(path: &str) -> bool {
    let Some((_, ending)) = path.rsplit_once('.') else { return false };
    TEMPORARY_ENDINGS.iter().any(|temporary| ending.eq_ignore_ascii_case(temporary))
}
