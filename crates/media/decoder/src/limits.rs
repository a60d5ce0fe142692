//! How much memory and time a decoder process may take, and how much the process that started it (the *parent*) accepts from it.
//!
//! A picture takes memory in both processes, and each has its own limit:
//! - The decoder limits its own address space. The limit is low while it reads the header of a file, and then rises to a
//!   multiple of the size that the header announces. The methods of [`Limits`] compute it.
//! - The parent has a budget for all pictures together, [`ADMITTED_BYTES`]. It *admits* a picture when it has reserved a share
//!   of that budget for it; until then the decoder waits.
//!
//! Constants with `TIMES` in their names are factors. A *clip* is an animation.

use std::time::Duration;

use codec::{Media, Probe};

// The address space of a decoder.

/// As a multiple of the bytes of the decoded picture: 2 for the decoder's working data (the coefficients of a progressive JPEG
/// take that much), 1 for the picture, and 1 for a copy that is turned upright.
const DECODER_TIMES: u64 = 4;
/// The same multiple for a HEIC. Its decoder takes up to 19 bytes a pixel, of which the samples are 3.
const DECODER_TIMES_HEIC: u64 = 8;
/// Further bytes for the threads that decode a HEIC beside the first. glibc reserves 64 MiB for each, and its stack has 2.
const HEIC_THREADS_BYTES: u64 = (codec::HEIC_THREADS_MAX as u64 - 1) * (66 << 20);
/// The multiple for a clip, of one frame of 4 bytes a pixel. An animation needs 3: the canvas, the frame that is drawn
/// on it, and the area that is restored afterwards. But a still picture can be read as a clip of one frame, and its pixels may
/// have 8 bytes: it needs up to 2 × [`DECODER_TIMES`].
const DECODER_TIMES_CLIP: u64 = 10;

// The memory that the parent reserves.

/// Memory for decoded pictures at one time, in bytes. It is twice the largest picture, so that any picture fits if it is alone.
/// One that would need more, such as a large HEIC, gets all of it.
pub(crate) const ADMITTED_BYTES: u64 = 1 << 30;
/// Memory that is reserved for a picture, as a multiple of its decoded samples: the picture and its filtered result.
pub(crate) const ADMITTED_TIMES: u64 = 2;
/// The same for a HEIC, with the memory that its decoder takes meanwhile.
pub(crate) const ADMITTED_TIMES_HEIC: u64 = 6;
/// Memory that is reserved for a clip, as a multiple of one frame: the frame, its filtered result, the first result for the
/// preview, and what the filter (one) and the writer (two) keep of earlier frames.
pub(crate) const ADMITTED_TIMES_CLIP: u64 = 6;

// Processors and their time.

/// Most decoders that work at once, however many processors there are. Those for which memory was reserved before do not count.
pub const AT_ONCE_MAX: usize = 4;
/// Clips that are read at once. They do not count for [`AT_ONCE_MAX`], because a clip stays open until all its frames are filtered.
pub(crate) const CLIPS_AT_ONCE: usize = 4;
/// Processor time that a clip (an animation) may take, as a multiple of that of a picture.
pub(crate) const CLIP_TIMES: u64 = 10;
/// The same for a HEIC that is imported. All of its data must be decoded, and 200 megapixels take longer than a picture may.
pub(crate) const IMPORT_TIMES_HEIC: u32 = 8;

// The parts of a decoder's answer.

/// Most bytes of one piece of JSON in which a decoder answers. Metadata, previews and pixels come after it.
pub(crate) const ANSWER_BYTES_MAX: usize = 64 << 10;
/// Most bytes of one block of metadata, such as EXIF or a colour profile; the decoder leaves out larger ones.
pub(crate) const METADATA_BYTES_MAX: u64 = 64 << 20;
/// Longest preview that is taken from a decoder, in bytes.
pub(crate) const PREVIEW_BYTES_MAX: u64 = 4 << 20;
/// Longest text that is taken from a decoder, in characters.
pub(crate) const TEXT_MAX: usize = 300;
/// Most notes about a file that are taken from a decoder.
pub(crate) const NOTES_MAX: usize = 8;
/// Pixels are sent in chunks of this many bytes, from the last to the first, and the memory of each chunk is freed once it is sent.
pub(crate) const CHUNK_BYTES: usize = 1 << 20;

// Small pictures.

/// Largest file in bytes for a decoder that many pictures share (see `series`). For larger ones the start of a decoder of their
/// own is a small part of the work.
const SMALL_FILE_BYTES: u64 = 2 << 20;
/// Most pixels of a picture for such a decoder.
const SMALL_PIXELS: u64 = 4 << 20;
/// How long to wait for such a decoder before the file gets a decoder of its own.
const SMALL_PATIENCE: Duration = Duration::from_secs(10);
/// Largest JPEG in bytes that serves as its own preview, if its sides are also no longer than those of a preview.
const OWN_PREVIEW_BYTES_MAX: u64 = 64 << 10;

/// What one decoding may take. Only tests use other values than the default.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// The largest file and picture.
    pub codec: codec::Limits,
    /// Address space in bytes for all but the file and the pixels: the program itself, its stack, tables, texts of a PNG.
    pub base_bytes: u64,
    /// Processor time in seconds. The largest pictures take some seconds on a slow machine.
    pub cpu_seconds: u64,
    /// How long to wait for the header, and then again for the pixels. Time in which this process was stopped does not count.
    pub patience: Duration,
}

impl Default for Limits {
    fn default() -> Self {
        let patience = Duration::from_secs(90);
        Limits { codec: codec::Limits::default(), base_bytes: 256 << 20, cpu_seconds: 30, patience }
    }
}

impl Limits {
    /// The limits of a decoder that stays for many small pictures. All of them together may take the processor time of a single
    /// picture.
    pub(super) fn for_small_pictures(for_one_picture: &Limits) -> Limits {
        let codec::Limits { pixels_max, decoded_bytes_max, file_bytes_max } = for_one_picture.codec;
        let codec = codec::Limits {
            pixels_max: pixels_max.min(SMALL_PIXELS),
            // A pixel has at most 8 bytes: four channels of 16 bits.
            decoded_bytes_max: decoded_bytes_max.min(8 * SMALL_PIXELS),
            file_bytes_max: file_bytes_max.min(SMALL_FILE_BYTES),
        };
        let patience = for_one_picture.patience.min(SMALL_PATIENCE);
        Limits { codec, patience, ..*for_one_picture }
    }

    /// Address space that the largest picture within these limits needs.
    pub(super) fn for_largest_picture(&self) -> u64 {
        let codec::Limits { decoded_bytes_max, file_bytes_max, .. } = self.codec;
        // It may be a HEIC, which needs the most.
        self.for_heic(file_bytes_max, decoded_bytes_max)
    }

    fn for_heic(&self, file_bytes: u64, decoded_bytes: u64) -> u64 {
        let for_pixels = decoded_bytes.saturating_mul(DECODER_TIMES_HEIC);
        self.before_header(file_bytes).saturating_add(for_pixels).saturating_add(HEIC_THREADS_BYTES)
    }

    /// Address space while the header of a file is read.
    pub(super) fn before_header(&self, file_bytes: u64) -> u64 {
        self.base_bytes.saturating_add(file_bytes)
    }

    /// Address space for a clip.
    pub(super) fn for_clip(&self, file_bytes: u64, frame_bytes: u64) -> u64 {
        // The file counts twice, because each frame of a WebP is copied out of it.
        self.before_header(2 * file_bytes).saturating_add(frame_bytes.saturating_mul(DECODER_TIMES_CLIP))
    }

    /// Address space to decode the picture of this header.
    pub(super) fn after_header(&self, file_bytes: u64, header: &Probe) -> u64 {
        if header.media == Media::Heic {
            return self.for_heic(file_bytes, header.decoded_bytes);
        }
        self.before_header(file_bytes).saturating_add(header.decoded_bytes.saturating_mul(DECODER_TIMES))
    }
}

/// Whether a file is so small that it serves as its own preview.
pub(super) fn is_its_own_preview(header: &Probe, file_bytes: u64) -> bool {
    let fits =
        header.width.max(header.height) <= codec::PREVIEW_SIDE_MAX && file_bytes <= OWN_PREVIEW_BYTES_MAX;
    header.media == Media::Jpeg && fits
}
