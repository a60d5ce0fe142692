//! The limits of the web server of `calotype gallery`: for the user's browser, and for anybody else who finds the port.

use std::time::Duration;

/// How long the gallery waits for a phone to open the link.
pub const SCAN_WAIT: Duration = Duration::from_secs(10 * 60);
/// Number of connections open at once. Each has one request at a time. Further connections are closed without an answer.
pub const CONNECTIONS_MAX: usize = 64;
/// Longest first line and headers of a request together, in bytes. Longer ones are answered with 431.
pub const HEAD_BYTES_MAX: usize = 16 * 1024;
/// Number of headers of a request. Requests with more are answered with 431.
pub const HEADERS_MAX: usize = 64;
/// How long a request's line and headers may take to arrive, and how long a connection may be idle between requests.
pub const HEAD_WAIT: Duration = Duration::from_secs(10);
/// Number of news streams open at once. Further ones are answered with 503.
pub const NEWS_STREAMS_MAX: usize = 16;
/// How many news events are kept for a browser that reads slowly.
pub const NEWS_QUEUE_MAX: usize = 64;
/// Most images in one answer. It is an error to ask for more.
pub const PAGE_IMAGES_MAX: usize = 200;
/// Number of pictures decoded at once. It limits the memory for decoded pixels.
pub const DECODES_MAX: usize = 2;
/// Clips that are read or filtered at once. Of any further clip only the first frame is shown.
pub const CLIPS_MAX: usize = 2;
/// Longest side of a large picture, in pixels. Small pictures, for the tiles, are as large as previews.
pub const PICTURE_SIDE_MAX: u32 = 2048;
/// Size of the cache of pictures, in bytes. The picture that was not used for the longest time is dropped first.
pub const PICTURES_BYTES_MAX: usize = 64 * 1024 * 1024;
/// Longest request for a change, in bytes. A request about 10,000 images takes a third of that.
pub const CHANGE_BYTES_MAX: usize = 4 * 1024 * 1024;
/// How long a request for a change may take to arrive.
pub const CHANGE_WAIT: Duration = Duration::from_secs(30);
/// Number of changes made at once. Further ones are answered with 503.
pub const CHANGES_MAX: usize = 8;
/// Number of files received at once. Further ones are answered with 503.
pub const UPLOADS_AT_ONCE_MAX: usize = 4;
/// Number of received files that are not added to the album yet. Further ones are answered with 503.
pub const UPLOADS_MAX: usize = 256;
/// Bytes of all files that were received and not added yet. More are answered with 503.
pub const UPLOADS_BYTES_MAX: u64 = 4 * 1024 * 1024 * 1024;
/// How long a received file is kept if the page does not add it to the album.
pub const UPLOAD_KEEP_TIME: Duration = Duration::from_secs(15 * 60);
/// How long the browser may pause while it sends a file.
pub const UPLOAD_PAUSE_MAX: Duration = Duration::from_secs(30);
/// Number of prepared downloads that have not begun. If there are more, the oldest is dropped.
pub const DOWNLOADS_MAX: usize = 16;
