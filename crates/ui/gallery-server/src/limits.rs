//! The limits of the web server of `calotype gallery`: for the user's browser, and for anybody else who finds the port.

use std::time::Duration;

/// How long a link that pairs a browser waits to be opened.
pub(crate) const SCAN_WAIT: Duration = Duration::from_secs(10 * 60);
/// How long the link holds by which a paired browser gets its cookie for the proxy's address. The page opens it at once.
pub(crate) const AWAY_TICKET_LIFE: Duration = Duration::from_secs(2 * 60);
/// Number of connections open at once on a port. Each has one request at a time. Further ones are closed without an answer.
pub(crate) const CONNECTIONS_MAX: usize = 64;
/// The same on a port of guests.
pub(crate) const GUEST_CONNECTIONS_MAX: usize = 1024;
/// From so many on, each new one ends the one that was not used for the longest time. A hundred browsers stay below.
pub(crate) const GUEST_CONNECTIONS_KEPT: usize = 768;
/// Longest request with a guest's comment, in bytes.
pub(crate) const GUEST_TALK_BYTES_MAX: usize = 8 * 1024;
/// How many connections one machine of the local network may have. A browser opens six.
pub(crate) const CONNECTIONS_OF_MACHINE_MAX: usize = 16;
/// How long a guest may take nothing of an answer before the connection is closed.
pub(crate) const GUEST_STALL_MAX: Duration = Duration::from_secs(60);
/// The least that a piece of a guest's file counts against the link, in bytes. It limits the number of files.
pub(crate) const GUEST_PIECE_BYTES_MIN: u64 = 256 << 10;
/// How many wrong links a machine may try at once. Then it gets one more try after each `GUESS_PAUSE`, and else 429.
pub(crate) const WRONG_LINKS_MAX: u32 = 20;
/// How many requests without a right cookie are refused at once. Further ones wait for [`GUESS_PAUSE`].
pub(crate) const WRONG_COOKIES_MAX: u32 = 100;
pub(crate) const GUESS_PAUSE: Duration = Duration::from_secs(3);
/// Number of machines whose wrong tries are counted. For one more, the one with the fewest is forgotten.
pub(crate) const GUESSERS_MAX: usize = 4096;
/// Longest first line and headers of a request together, in bytes. Longer ones are answered with 431.
pub(crate) const HEAD_BYTES_MAX: usize = 16 * 1024;
/// The same on the port of connections. It is also the most that is read of a file at once.
pub(crate) const CONNECTION_HEAD_BYTES_MAX: usize = 256 * 1024;
/// Number of headers of a request. Requests with more are answered with 431.
pub(crate) const HEADERS_MAX: usize = 64;
/// How long a request's line and headers may take to arrive, and how long a connection may be idle between requests.
pub(crate) const HEAD_WAIT: Duration = Duration::from_secs(10);
/// Number of news streams open at once. Further ones are answered with 503.
pub(crate) const NEWS_STREAMS_MAX: usize = 16;
/// How many news events are kept for a browser that reads slowly.
pub(crate) const NEWS_QUEUE_MAX: usize = 64;
/// Most images in one answer. It is an error to ask for more.
pub(crate) const PAGE_IMAGES_MAX: usize = 200;
/// Most tiles in one answer. It is an error to ask for more.
pub(crate) const PAGE_TILES_MAX: usize = 500;
/// Number of large pictures decoded at once. It limits the memory for decoded pixels.
pub(crate) const DECODES_MAX: usize = 2;
/// Number of tiles made at once.
pub(crate) const TILES_MAX: usize = 4;
/// Number of pictures filtered at once.
pub(crate) const FILTERINGS_MAX: usize = 2;
/// Least side that a filtered picture can be asked for with, in pixels.
pub(crate) const FILTERED_SIDE_MIN: u32 = 160;
/// Size of the copies of films for playing, in bytes: of each, and of all that are kept.
pub(crate) const PLAYING_COPIES_BYTES_MAX: u64 = 4 * 1024 * 1024 * 1024;
/// Number of such copies that are being made or wait for their turn. Further ones are answered with 503.
pub(crate) const PLAYING_COPIES_WAITING_MAX: usize = 16;
/// How long the making of a copy goes on after a page has last asked for it.
pub(crate) const PLAYING_COPY_WAIT: Duration = Duration::from_secs(60);
/// Clips that are read or filtered at once. Of any further clip only the first frame is shown.
pub(crate) const CLIPS_MAX: usize = 2;
/// Longest side of the large picture of an ordinary photo, in pixels. [`codec::long_side_for`] gives long pictures more.
pub(crate) const PICTURE_SIDE_MAX: u32 = 2048;
/// The same for a picture into which somebody zooms.
pub(crate) const ZOOMED_SIDE_MAX: u32 = 4096;
/// Size of the cache of pictures, in bytes. The picture that was not used for the longest time is dropped first.
pub(crate) const PICTURES_BYTES_MAX: usize = 64 * 1024 * 1024;
/// Longest request for a change, in bytes. A request about 10,000 images takes a third of that.
pub(crate) const CHANGE_BYTES_MAX: usize = 4 * 1024 * 1024;
/// How long a request for a change may take to arrive.
pub(crate) const CHANGE_WAIT: Duration = Duration::from_secs(30);
/// Number of changes made at once. Further ones are answered with 503.
pub(crate) const CHANGES_MAX: usize = 8;
/// How long the browser may pause while it sends a file.
pub(crate) const UPLOAD_PAUSE_MAX: Duration = Duration::from_secs(30);
/// Most bytes of a file that one request of an upload in pieces brings.
pub(crate) const UPLOAD_PIECE_BYTES_MAX: usize = 4 * 1024 * 1024;
/// Number of such pieces received at once. Further ones are answered with 503.
pub(crate) const UPLOAD_PIECES_AT_ONCE_MAX: usize = 16;
/// Most files that one request of such an upload names.
pub(crate) const UPLOAD_GROUP_FILES_MAX: usize = 64;
/// Longest path of a file on the sender's device, in bytes.
pub(crate) const UPLOAD_PATH_BYTES_MAX: usize = 4096;
/// Largest file of such an upload, in bytes: the longest film that an album takes.
pub(crate) const UPLOAD_FILE_BYTES_MAX: u64 = 64 * 1024 * 1024 * 1024;
/// How long the pieces of a file wait for the rest.
pub(crate) const UNFINISHED_UPLOAD_KEEP_TIME: Duration = Duration::from_secs(7 * 24 * 60 * 60);
/// Number of files whose pieces are kept. If there are more, the oldest are deleted.
pub(crate) const UNFINISHED_UPLOADS_MAX: usize = 1024;
/// Number of prepared downloads. If there are more, the one that was not used for the longest time is dropped.
pub(crate) const DOWNLOADS_MAX: usize = 16;
