//! What one connection may take. docs/reference/webdav.md states these limits.

use std::time::Duration;

/// Longest name of a file or folder, in bytes.
pub const NAME_BYTES_MAX: usize = 255;
/// Most names in a path.
pub const DEPTH_MAX: usize = 32;
/// Most files and folders in a tree. It is held in memory while its client is active.
pub const ENTRIES_MAX: u64 = 250_000;
/// Largest file: the longest film that an album takes.
pub const FILE_BYTES_MAX: u64 = 64 << 30;
/// How much is kept of files that are not named like photos or films.
pub const OTHER_BYTES_MAX: u64 = 1 << 30;
/// What uploads leave free on the disk, for the database.
pub const SPARE_BYTES: u64 = 64 << 20;
/// Longest body that is not a file.
pub const BODY_BYTES_MAX: usize = 64 << 10;
/// Most XML elements inside each other.
pub const XML_DEPTH_MAX: usize = 16;
/// Most properties that one request names. The apps ask for about 50.
pub const PROPERTIES_MAX: usize = 128;
/// Most XML elements in a search.
pub(crate) const SEARCH_ELEMENTS_MAX: usize = 512;
/// Most conditions in a search, with those that join others. The apps have up to 12.
pub const SEARCH_CONDITIONS_MAX: usize = 32;
/// Most properties by which a search sorts.
pub const SEARCH_ORDERS_MAX: usize = 4;
/// Most results of a search.
pub(crate) const SEARCH_RESULTS_MAX: usize = 100_000;
/// Most chunks of one file, as in Nextcloud.
pub const CHUNKS_MAX: usize = 10_000;
/// Most files whose chunks wait for the rest. For one more, the oldest is dropped.
pub const TRANSFERS_MAX: usize = 256;
/// How long chunks wait for the rest.
pub const TRANSFER_LIFE: Duration = Duration::from_secs(7 * 24 * 60 * 60);
/// How long a client may pause within a body.
pub const PAUSE_MAX: Duration = Duration::from_secs(60);
