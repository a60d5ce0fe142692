//! The time at which the system last saw a file change.

use std::fs::Metadata;

/// When a file's content, permissions or names last changed (`ctime`), in nanoseconds since 1970. Unlike the time of modification,
/// a program cannot set it back.
///
/// `None` for a file of macOS whose content is only in the cloud. Freeing its space may have changed this time, and reading the file to
/// see whether anything else has changed would download it again.
#[cfg(unix)]
pub fn status_time(metadata: &Metadata) -> Option<i128> {
    use std::os::unix::fs::MetadataExt as _;

    #[cfg(target_os = "macos")]
    {
        // It is defined in <sys/stat.h>.
        const SF_DATALESS: u32 = 0x4000_0000;
        if std::os::macos::fs::MetadataExt::st_flags(metadata) & SF_DATALESS != 0 {
            return None;
        }
    }

    Some(i128::from(metadata.ctime()) * 1_000_000_000 + i128::from(metadata.ctime_nsec()))
}

/// Always `None`: the listing of a folder does not have this time on Windows, and programs there can set it back.
#[cfg(windows)]
pub fn status_time(_metadata: &Metadata) -> Option<i128> {
    None
}
