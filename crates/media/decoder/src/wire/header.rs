//! What a decoder process says about a file before it decodes any pixels: the header of a picture, the description of a file
//! that is not decoded (such as a film), and the time when a photo was taken.
//!
//! Each `Sent…` type is a type of the crate `codec` in the form in which it is sent. The decoder makes it with `new`;
//! the process that started the decoder turns it back with `check`. A hostile file may have taken over the decoder, so `check`
//! accepts only values that an honest decoder can send. Its error says what was sent, and ends the sentence "the decoder cannot
//! be believed: it gave …".

use codec::{Media, Moment, Probe, UndecodedFile, UndecodedHeader, UndecodedMedia};
use serde::{Deserialize, Serialize};

use super::{Question, clean_text};
use crate::limits::Limits;

/// A [`Probe`], as it is sent.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct SentHeader {
    media: String,
    width: u32,
    height: u32,
    decoded_bytes: u64,
    orientation: u8,
    frames_ignored: bool,
    taken: Option<SentMoment>,
    decoder: String,
    only_small: bool,
    is_lossy_webp: bool,
}

impl SentHeader {
    pub(crate) fn new(probe: &Probe) -> SentHeader {
        let Probe { media, width, height, decoded_bytes, orientation, frames_ignored, .. } = *probe;
        let taken = probe.taken.clone().map(|second| SentMoment { second, micros: probe.taken_micros });
        let (media, decoder) = (media.mime().to_owned(), probe.decoder.to_owned());
        let only_small = probe.only_small;
        SentHeader {
            media,
            width,
            height,
            decoded_bytes,
            orientation,
            frames_ignored,
            taken,
            decoder,
            only_small,
            is_lossy_webp: probe.is_lossy_webp,
        }
    }

    /// Returns the header if a picture within `limits` can have it. `question` is what the decoder was asked.
    pub(crate) fn check(self, limits: &Limits, question: Question) -> Result<Probe, &'static str> {
        let SentHeader { width, height, decoded_bytes, orientation, frames_ignored, only_small, .. } = self;
        let media = Media::from_mime(&self.media).ok_or("a kind of file that is not read")?;
        let decoder = codec::DECODERS.iter().find(|decoder| **decoder == self.decoder);
        let decoder = decoder.ok_or("pixels made in a way that is not known")?;
        // `only_small` marks a picture that is too large to be decoded whole. A smaller form of it is good for a preview alone.
        if only_small && question.is_for_filters() {
            return Err("a part of the pixels");
        }
        let pixels = u64::from(width) * u64::from(height);
        let pixels_factor = if only_small { codec::PREVIEW_PIXELS_FACTOR } else { 1 };
        if pixels == 0 || pixels > limits.codec.pixels_max.saturating_mul(pixels_factor) {
            return Err("a size outside the limits");
        }
        // A pixel has one to four channels of one or two bytes.
        let bytes_max = pixels.saturating_mul(8).min(limits.codec.decoded_bytes_max);
        let bytes_min = if only_small { 1 } else { pixels };
        if !(bytes_min..=bytes_max).contains(&decoded_bytes) {
            return Err("a decoded size that cannot be");
        }
        if !(1..=8).contains(&orientation) {
            return Err("an orientation that does not exist");
        }
        let taken = self.taken.and_then(SentMoment::check);
        let taken_micros = taken.as_ref().map_or(0, |taken| taken.micros);
        let taken = taken.map(|taken| taken.second);
        Ok(Probe {
            media,
            width,
            height,
            decoded_bytes,
            orientation,
            frames_ignored,
            taken,
            taken_micros,
            decoder,
            only_small,
            is_lossy_webp: self.is_lossy_webp,
        })
    }
}

/// An [`UndecodedHeader`], as it is sent.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct SentUndecodedFile {
    media: String,
    width: u32,
    height: u32,
    taken: Option<SentMoment>,
    damaged: Option<String>,
    is_utc: bool,
    stated_bytes: Option<u64>,
}

impl SentUndecodedFile {
    pub(crate) fn new(header: &UndecodedHeader) -> SentUndecodedFile {
        let UndecodedFile { kind, width, height, taken, damaged } = header.file.clone();
        SentUndecodedFile {
            media: kind.mime().to_owned(),
            width,
            height,
            taken: taken.map(|Moment { second, micros }| SentMoment { second, micros }),
            damaged,
            is_utc: header.is_utc,
            stated_bytes: header.stated_bytes,
        }
    }

    pub(crate) fn check(self) -> Result<UndecodedHeader, &'static str> {
        let SentUndecodedFile { media, width, height, taken, damaged, is_utc, stated_bytes } = self;
        let kind = UndecodedMedia::from_mime(&media).ok_or("a kind of file that is not kept")?;
        if (width == 0 || height == 0) && !kind.is_stream() {
            return Err("a size that cannot be");
        }
        let taken = taken.and_then(SentMoment::check);
        let file = UndecodedFile { kind, width, height, taken, damaged: damaged.as_deref().map(clean_text) };
        Ok(UndecodedHeader { file, is_utc, stated_bytes })
    }
}

/// A [`Moment`], as it is sent.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct SentMoment {
    second: String,
    micros: u32,
}

impl SentMoment {
    /// The moment, if its text has the form of one.
    fn check(self) -> Option<Moment> {
        let SentMoment { second, micros } = self;
        (has_form_of_time(&second) && micros < 1_000_000).then_some(Moment { second, micros })
    }
}

/// Whether a text has the form `YYYY-MM-DDTHH:MM:SS`.
fn has_form_of_time(text: &str) -> bool {
    // A `d` stands for any digit.
    let form = b"dddd-dd-ddTdd:dd:dd";
    let fits = |(byte, expected): (u8, &u8)| match expected {
        b'd' => byte.is_ascii_digit(),
        expected => byte == *expected,
    };
    text.len() == form.len() && text.bytes().zip(form).all(fits)
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;

    pub(crate) fn head(width: u32, height: u32, decoded_bytes: u64) -> SentHeader {
        SentHeader {
            media: "image/png".into(),
            width,
            height,
            decoded_bytes,
            orientation: 1,
            frames_ignored: false,
            taken: None,
            decoder: "png-0.18.1".into(),
            only_small: false,
            is_lossy_webp: false,
        }
    }

    /// Tries each number of a header at its limit and one past it.
    #[test]
    fn a_header_is_believed_within_the_limits_only() {
        let mut limits = Limits::default();
        limits.codec.pixels_max = 100;
        limits.codec.decoded_bytes_max = 700;
        let believed = |head: SentHeader| head.check(&limits, Question::CheckAndPreview).is_ok();
        assert!(believed(head(10, 10, 100)) && believed(head(10, 10, 700)));
        assert!(!believed(head(10, 10, 99)) && !believed(head(10, 10, 701)));
        assert!(!believed(head(101, 1, 101)) && !believed(head(0, 10, 0)));
        assert!(believed(head(1, 1, 8)) && !believed(head(1, 1, 9)));
        assert!(!believed(head(u32::MAX, u32::MAX, u64::MAX)));
        for orientation in 0..=9 {
            let turned = SentHeader { orientation, ..head(1, 1, 1) };
            assert_eq!(believed(turned), (1..=8).contains(&orientation));
        }
        let of = |media: &str| SentHeader { media: media.into(), ..head(1, 1, 1) };
        assert!(believed(of("image/jpeg")) && !believed(of("image/avif")) && !believed(of("text/html")));
        assert!(!believed(SentHeader { decoder: "png-0.18.2".into(), ..head(1, 1, 1) }));
        // Only pictures that are decoded at a smaller size may have more pixels than the limit.
        let small = |width, height| SentHeader { only_small: true, ..head(width, height, 3) };
        assert!(believed(small(80, 10)) && !believed(small(801, 1)));
        assert!(small(80, 10).check(&limits, Question::Pixels).is_err());
        let taken = |text: &str| SentHeader {
            taken: Some(SentMoment { second: text.into(), micros: 9 }),
            ..head(1, 1, 1)
        };
        let told = |text: &str| taken(text).check(&limits, Question::Pixels).unwrap().taken;
        assert_eq!(told("2021-05-06T07:08:09").as_deref(), Some("2021-05-06T07:08:09"));
        assert_eq!(told("2021-05-06T07:08:0\u{1b}"), None);
        assert_eq!(told("2021-05-06T07:08:091"), None);
    }

    #[test]
    fn undecoded_files_are_believed_if_they_are_possible() {
        let taken = Some(Moment { second: "2021-05-06T07:08:09".into(), micros: 999_999 });
        let original = UndecodedFile { kind: UndecodedMedia::Mp4, width: 1, height: 2, taken, damaged: None };
        let original = UndecodedHeader { file: original, is_utc: true, stated_bytes: Some(3) };
        let told = SentUndecodedFile::new(&original);
        assert_eq!(told.clone().check(), Ok(original));
        assert!(SentUndecodedFile { width: 0, ..told.clone() }.check().is_err());
        assert!(SentUndecodedFile { media: "image/png".into(), ..told.clone() }.check().is_err());
        let late = SentMoment { second: "2021-05-06T07:08:09".into(), micros: 1_000_000 };
        assert_eq!(SentUndecodedFile { taken: Some(late), ..told.clone() }.check().unwrap().file.taken, None);
        let loud = SentUndecodedFile { damaged: Some("\u{1b}!".into()), ..told };
        assert_eq!(loud.check().unwrap().file.damaged.as_deref(), Some(" !"));
    }
}
