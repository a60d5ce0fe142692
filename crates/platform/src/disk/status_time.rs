//! The time at which the system last saw a file change.

use std::fs::Metadata;

/// When a file's content, permissions or names last changed (`ctime`), in nanoseconds since 1970. Unlike the time of modification,
/// a program cannot set it back.
#[cfg(unix)]
pub fn status_time(metadata: &Metadata) -> Option<i128> {
    use std::os::unix::fs::MetadataExt as _;

    Some(i128::from(metadata.ctime()) * 1_000_000_000 + i128::from(metadata.ctime_nsec()))
}

/// Always `None`: the listing of a folder does not have this time on Windows, and programs there can set it back.
#[cfg(windows)]
pub fn status_time(_metadata: &Metadata) -> Option<i128> {
    None
}
