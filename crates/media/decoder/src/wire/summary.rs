//! What a decoder process says about a picture right before it sends it, and the order of the samples. This is step 5 of the
//! protocol in [`super`].
//!
//! A hostile file may have taken over the decoder. So the process that started it calls [`PictureSummary::check`] and
//! [`PictureSummary::layout`] before it allocates memory for anything that follows. Their errors say what was sent, and end the
//! sentence "the decoder cannot be believed: it gave …".

use codec::Probe;
use filters::Channels;
use serde::{Deserialize, Serialize};

use super::{Question, clean_text};
use crate::limits::{CHUNK_BYTES, METADATA_BYTES_MAX, NOTES_MAX, PREVIEW_BYTES_MAX};

/// What the decoder says once the picture is decoded: notes for people, and the length in bytes of each block that follows.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct PictureSummary {
    /// Why some of the pixels may be wrong, if so.
    pub damaged: Option<String>,
    pub notes: Vec<String>,
    #[serde(default)]
    pub is_dated_by_last_change: bool,
    pub exif: Option<u64>,
    pub icc: Option<u64>,
    pub xmp: Option<u64>,
    pub iptc: Option<u64>,
    pub preview: Option<u64>,
    /// Channels of a pixel and bits of a sample; `None` if only a preview is wanted.
    pub pixels: Option<(u8, u8)>,
    /// Whether the samples come from the first to the last, with a [`RowsEnd`] behind them. They have 8 bits then.
    #[serde(default)]
    pub row_by_row: bool,
    /// The most memory that the decoder had at one time.
    pub peak_bytes: Option<u64>,
}

/// What the decoder says behind samples that were sent while it was decoding.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct RowsEnd {
    /// Whether the file was right, so that the samples count.
    pub is_whole: bool,
    pub peak_bytes: Option<u64>,
}

/// The form of the samples that follow, checked against the header. Only then memory is allocated for them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct SampleLayout {
    pub channels: Channels,
    /// Whether samples have 16 bits instead of 8.
    pub has_16_bits: bool,
    /// How many samples there are.
    pub count: usize,
}

impl PictureSummary {
    /// Checks the lengths against their limits, and makes the texts harmless.
    pub(crate) fn check(mut self, question: Question) -> Result<PictureSummary, &'static str> {
        let metadata = [self.exif, self.icc, self.xmp, self.iptc];
        if metadata.into_iter().flatten().any(|len| len > METADATA_BYTES_MAX) {
            return Err("metadata beyond the limit");
        }
        if self.preview.is_some_and(|len| len > PREVIEW_BYTES_MAX) {
            return Err("a preview beyond the limit");
        }
        let is_for_filters = question.is_for_filters();
        if self.pixels.is_some() != is_for_filters || self.preview.is_some() == is_for_filters {
            return Err("something else than was asked for");
        }
        if self.row_by_row && self.pixels.is_none_or(|(_, bits)| bits != 8) {
            return Err("rows of an unknown kind");
        }
        self.damaged = self.damaged.as_deref().map(clean_text);
        self.notes.truncate(NOTES_MAX);
        for note in &mut self.notes {
            *note = clean_text(note);
        }
        Ok(self)
    }

    /// The form of the samples, if it agrees with the size in the header. So no memory is allocated for any other size.
    pub(crate) fn layout(&self, probe: &Probe) -> Result<Option<SampleLayout>, &'static str> {
        let Some((channels, bits)) = self.pixels else {
            return Ok(None);
        };
        let all_channels = [Channels::Gray, Channels::GrayAlpha, Channels::Rgb, Channels::Rgba];
        let channels = all_channels.into_iter().find(|known| known.count() == usize::from(channels));
        let channels = channels.ok_or("pixels with an unknown number of channels")?;
        if bits != 8 && bits != 16 {
            return Err("samples with an unknown number of bits");
        }
        let samples = u64::from(probe.width) * u64::from(probe.height) * channels.count() as u64;
        if samples * u64::from(bits / 8) != probe.decoded_bytes {
            return Err("another number of pixels than its header said");
        }
        let count = usize::try_from(samples).map_err(|_| "more pixels than fit into memory")?;
        Ok(Some(SampleLayout { channels, has_16_bits: bits == 16, count }))
    }
}

/// The chunks in which `len` bytes are sent. They go from the last to the first, so that the decoder can shorten its buffer
/// after each. All have [`CHUNK_BYTES`] but the one that is sent first.
pub(crate) fn chunk_ranges(len: usize) -> impl Iterator<Item = std::ops::Range<usize>> {
    (0..len).step_by(CHUNK_BYTES).rev().map(move |start| start..(start + CHUNK_BYTES).min(len))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::limits::{ANSWER_BYTES_MAX, Limits, TEXT_MAX};
    use crate::wire::frame_len;
    use crate::wire::header::tests::head;

    /// Memory is allocated only for the size that the header announced.
    #[test]
    fn what_follows_must_be_what_was_announced() {
        let probe = head(10, 10, 600).check(&Limits::default(), Question::Pixels).unwrap();
        let layout = |pixels| {
            let rest = PictureSummary { pixels: Some(pixels), ..PictureSummary::default() };
            rest.layout(&probe).ok().flatten()
        };
        let announced = SampleLayout { channels: Channels::Rgb, has_16_bits: true, count: 300 };
        assert_eq!(layout((3, 16)), Some(announced));
        for other in [(3, 8), (4, 16), (2, 16), (0, 16), (5, 16), (6, 8), (3, 15)] {
            assert_eq!(layout(other), None, "{other:?}");
        }
    }

    #[test]
    fn lengths_and_words_keep_their_limits() {
        let pixels = PictureSummary { pixels: Some((1, 8)), ..PictureSummary::default() };
        let preview = |len| PictureSummary { preview: Some(len), ..PictureSummary::default() };
        assert!(preview(PREVIEW_BYTES_MAX).check(Question::CheckAndPreview).is_ok());
        assert!(preview(PREVIEW_BYTES_MAX + 1).check(Question::CheckAndPreview).is_err());
        assert!(preview(1).check(Question::Preview).is_ok());
        assert!(preview(1).check(Question::Pixels).is_err());
        assert!(pixels.clone().check(Question::Pixels).is_ok());
        assert!(pixels.clone().check(Question::CheckAndPreview).is_err());
        for (len, fits) in [(METADATA_BYTES_MAX, true), (METADATA_BYTES_MAX + 1, false)] {
            for of in 0..4 {
                let block = |block| (block == of).then_some(len);
                let rest = PictureSummary {
                    exif: block(0),
                    icc: block(1),
                    xmp: block(2),
                    iptc: block(3),
                    ..pixels.clone()
                };
                assert_eq!(rest.check(Question::Pixels).is_ok(), fits);
            }
        }
        let wordy = PictureSummary {
            damaged: Some("\u{1b}".repeat(TEXT_MAX + 1)),
            notes: vec!["ok".into(); NOTES_MAX + 1],
            ..pixels
        };
        let told = wordy.check(Question::Pixels).unwrap();
        assert_eq!(told.damaged, Some(" ".repeat(TEXT_MAX)));
        assert_eq!(told.notes.len(), NOTES_MAX);
        assert!(frame_len((ANSWER_BYTES_MAX as u32).to_le_bytes()).is_ok());
        assert!(frame_len((ANSWER_BYTES_MAX as u32 + 1).to_le_bytes()).is_err());
    }

    #[test]
    fn chunks_cover_all_bytes_from_the_end() {
        let of = |len| chunk_ranges(len).collect::<Vec<_>>();
        assert!(of(0).is_empty());
        assert!(of(CHUNK_BYTES).into_iter().eq(std::iter::once(0..CHUNK_BYTES)));
        assert_eq!(of(CHUNK_BYTES + 2), [CHUNK_BYTES..CHUNK_BYTES + 2, 0..CHUNK_BYTES]);
    }
}
