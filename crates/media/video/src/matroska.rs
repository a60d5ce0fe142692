//! Writes just enough of the container format Matroska (RFC 9559) to send uncompressed frames to ffmpeg, each with its time.
//!
//! Matroska is a tree of elements. Each is an id, the length of its content, and the content: a value, or further elements. The
//! stream is one [`stream_header`], and then one [`frame_cluster`] for each frame:
//!
//! ```text
//! EBML header     the type of the file: "matroska"
//! Segment         of unknown length: it lasts to the end of the stream
//!   Info          times count in milliseconds
//!   Tracks        one video track: uncompressed RGB, its width and height
//!   Cluster       the time of a frame, and a block with its pixels and its length
//!   Cluster …
//! ```

// The ids of the elements.
const EBML_HEADER: &[u8] = &[0x1a, 0x45, 0xdf, 0xa3];
const DOC_TYPE: &[u8] = &[0x42, 0x82];
const SEGMENT: &[u8] = &[0x18, 0x53, 0x80, 0x67];
const INFO: &[u8] = &[0x15, 0x49, 0xa9, 0x66];
const TIMESTAMP_SCALE: &[u8] = &[0x2a, 0xd7, 0xb1];
const TRACKS: &[u8] = &[0x16, 0x54, 0xae, 0x6b];
const TRACK_ENTRY: &[u8] = &[0xae];
const TRACK_NUMBER: &[u8] = &[0xd7];
const TRACK_UID: &[u8] = &[0x73, 0xc5];
const TRACK_TYPE: &[u8] = &[0x83];
const DEFAULT_DURATION: &[u8] = &[0x23, 0xe3, 0x83];
const CODEC_ID: &[u8] = &[0x86];
const VIDEO: &[u8] = &[0xe0];
const PIXEL_WIDTH: &[u8] = &[0xb0];
const PIXEL_HEIGHT: &[u8] = &[0xba];
const PIXEL_FORMAT: &[u8] = &[0x2e, 0xb5, 0x24];
const CLUSTER: &[u8] = &[0x1f, 0x43, 0xb6, 0x75];
const TIMESTAMP: &[u8] = &[0xe7];
const BLOCK_GROUP: &[u8] = &[0xa0];
const BLOCK: &[u8] = &[0xa1];
const BLOCK_DURATION: &[u8] = &[0x9b];

/// In place of an element's length: it is not known.
const UNKNOWN_LENGTH: &[u8] = &[1, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff];
const TRACK_TYPE_VIDEO: u64 = 1;
const NANOSECONDS_PER_MS: u64 = 1_000_000;

/// The start of the stream, before the first frame. `width` and `height` are those of the frames, in pixels.
pub(crate) fn stream_header(width: u32, height: u32, usual_frame_ms: u32) -> Vec<u8> {
    let video = [
        number_element(PIXEL_WIDTH, width.into()),
        number_element(PIXEL_HEIGHT, height.into()),
        // Red, green and blue, 24 (0x18) bits together.
        element(PIXEL_FORMAT, b"RGB\x18"),
    ];
    let track = [
        number_element(TRACK_NUMBER, 1),
        number_element(TRACK_UID, 1),
        number_element(TRACK_TYPE, TRACK_TYPE_VIDEO),
        number_element(DEFAULT_DURATION, u64::from(usual_frame_ms) * NANOSECONDS_PER_MS),
        element(CODEC_ID, b"V_UNCOMPRESSED"),
        element(VIDEO, &video.concat()),
    ];
    [
        element(EBML_HEADER, &element(DOC_TYPE, b"matroska")),
        [SEGMENT, UNKNOWN_LENGTH].concat(),
        element(INFO, &number_element(TIMESTAMP_SCALE, NANOSECONDS_PER_MS)),
        element(TRACKS, &element(TRACK_ENTRY, &track.concat())),
    ]
    .concat()
}

/// A frame that begins `time_ms` after the start of the video.
pub(crate) fn frame_cluster(time_ms: u64, frame_ms: u32, pixels: &[u8]) -> Vec<u8> {
    // A block begins with the track's number (0x81 means 1), two bytes for its time after that of the cluster, and flags.
    let block = [&[0x81, 0, 0, 0][..], pixels].concat();
    let group = [element(BLOCK, &block), number_element(BLOCK_DURATION, frame_ms.into())].concat();
    element(CLUSTER, &[number_element(TIMESTAMP, time_ms), element(BLOCK_GROUP, &group)].concat())
}

fn element(id: &[u8], content: &[u8]) -> Vec<u8> {
    // A length may take 1 to 8 bytes. Here it always takes 8: a first byte of 1 says so, and the other seven are the number.
    let length = (content.len() as u64 | (1 << 56)).to_be_bytes();
    [id, &length, content].concat()
}

fn number_element(id: &[u8], number: u64) -> Vec<u8> {
    element(id, &number.to_be_bytes())
}
