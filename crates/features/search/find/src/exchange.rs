//! The request `index` and its answers, by which members give each other what they have worked out about an album's files
//! (docs/internals/protocol.md §24). A *value* is such a result, here only as bytes; a *subject* says of which kind the values are.
//!
//! Files fall into *buckets* by the first byte of their hash. A [`Summary`] shows in which buckets a device has values, and
//! where they have changed, so that nobody needs to ask for each file.

use crdt::id::{AlbumId, BlobHash};
use serde::{Deserialize, Serialize};

/// The subject of camera facts. That of vectors is the name of their model.
pub const CAMERA: &str = "camera";
/// Most files in one request. Their vectors fit into one frame.
pub const FILES_MAX: usize = 256;
/// Longest subject.
pub const SUBJECT_BYTES_MAX: usize = 64;
/// Longest request.
pub const REQUEST_BYTES_MAX: usize = 20 * 1024;
/// The number of buckets.
pub(crate) const BUCKETS: usize = 256;

const REQUEST_START: &[u8] = br#"{"do":"index","#;
/// The first byte of an answer. A refusal begins with `{`.
const SUMMARY: u8 = 0;
const VALUES: u8 = 1;

/// Asks for the values of some files of an album; without files, for the summary.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "do", rename = "index")]
pub struct Request {
    v: u32,
    /// The album that names the files.
    pub album: AlbumId,
    /// [`CAMERA`], or the name of a model.
    #[serde(rename = "of")]
    pub subject: String,
    /// At most [`FILES_MAX`].
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub files: Vec<BlobHash>,
}

/// Whether a peer's request is one for [`Request::read`].
pub fn is_request(body: &[u8]) -> bool {
    body.starts_with(REQUEST_START)
}

impl Request {
    /// A request of this version of the protocol.
    pub fn new(album: AlbumId, subject: &str, files: &[BlobHash]) -> Self {
        Self { v: 1, album, subject: subject.to_owned(), files: files.to_vec() }
    }

    /// The bytes to send.
    pub fn encode(&self) -> Vec<u8> {
        serde_json::to_vec(self).expect("plain data has a JSON text")
    }

    /// `None` if it is unreadable, of another version, or past a limit.
    pub fn read(body: &[u8]) -> Option<Self> {
        if !is_request(body) || body.len() > REQUEST_BYTES_MAX {
            return None;
        }
        let request: Self = serde_json::from_slice(body).ok()?;
        let is_within_limits = request.files.len() <= FILES_MAX && request.subject.len() <= SUBJECT_BYTES_MAX;
        (request.v == 1 && is_within_limits).then_some(request)
    }

    /// The answer to a request without files.
    pub fn answer_with_summary(&self, summary: &Summary) -> Vec<u8> {
        let mut frame = self.start_of_answer(SUMMARY);
        frame.extend(summary.0.iter().flat_map(|sum| sum.to_le_bytes()));
        frame
    }

    /// The answer with the value of each file that was asked for, in their order.
    pub fn answer_with_values(&self, values: impl IntoIterator<Item = Option<Vec<u8>>>) -> Vec<u8> {
        let mut frame = self.start_of_answer(VALUES);
        for (place, value) in (0..=u8::MAX).zip(values) {
            let Some(value) = value else { continue };
            let Ok(length) = u16::try_from(value.len()) else { continue };
            frame.push(place);
            frame.extend(length.to_le_bytes());
            frame.extend(value);
        }
        frame
    }

    /// `None` if the frame is no summary of this request's subject.
    pub fn read_summary(&self, frame: &[u8]) -> Option<Summary> {
        let sums = frame.strip_prefix(self.start_of_answer(SUMMARY).as_slice())?;
        let (sums, []) = sums.as_chunks::<4>() else { return None };
        let sums: [[u8; 4]; BUCKETS] = sums.try_into().ok()?;
        Some(Summary(sums.map(u32::from_le_bytes)))
    }

    /// The values in an answer, each with its file. `None` if the frame is cut or of another subject, or has a file twice or one
    /// that was not asked for.
    pub fn read_values<'a>(&self, frame: &'a [u8]) -> Option<Vec<(BlobHash, &'a [u8])>> {
        let mut rest = frame.strip_prefix(self.start_of_answer(VALUES).as_slice())?;
        let (mut values, mut last_place) = (Vec::new(), None);
        while !rest.is_empty() {
            let (&[place, low, high], after_head) = rest.split_first_chunk()?;
            let (value, after_value) = after_head.split_at_checked(u16::from_le_bytes([low, high]).into())?;
            if Some(place) <= last_place {
                return None;
            }
            values.push((*self.files.get(usize::from(place))?, value));
            (rest, last_place) = (after_value, Some(place));
        }
        Some(values)
    }

    /// Each answer names its subject, so that vectors of one model never pass for those of another.
    fn start_of_answer(&self, form: u8) -> Vec<u8> {
        [&[form], self.subject.as_bytes(), &[0]].concat()
    }
}

/// A set of files in 1 KiB: for each bucket a sum over its files, 0 if it has none. Sets that differ in a bucket almost surely
/// differ in its sum.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Summary([u32; BUCKETS]);

impl Default for Summary {
    fn default() -> Self {
        Self([0; BUCKETS])
    }
}

impl Summary {
    /// Adds a file that is not in the set yet.
    pub fn add(&mut self, file: &BlobHash) {
        let [bucket, a, b, c, d, ..] = file.0;
        let sum = &mut self.0[usize::from(bucket)];
        *sum = sum.wrapping_add(u32::from_le_bytes([a, b, c, d]) | 1);
    }

    /// The sum of a bucket.
    pub fn sum(&self, bucket: u8) -> u32 {
        self.0[usize::from(bucket)]
    }

    /// Whether the set has no file.
    pub fn is_empty(&self) -> bool {
        self.0 == [0; BUCKETS]
    }
}

impl<'a> FromIterator<&'a BlobHash> for Summary {
    fn from_iter<I: IntoIterator<Item = &'a BlobHash>>(files: I) -> Self {
        let mut summary = Self::default();
        files.into_iter().for_each(|file| summary.add(file));
        summary
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn request(subject: &str, files: usize) -> Request {
        let files: Vec<BlobHash> = (0..files).map(|number| BlobHash([number as u8; 32])).collect();
        Request::new(AlbumId([7; 32]), subject, &files)
    }

    #[test]
    fn the_bytes_are_those_of_the_protocol() {
        let (album, file) = ("BwcH".repeat(10) + "Bwc", "A".repeat(43));
        let text = format!(r#"{{"do":"index","v":1,"album":"{album}","of":"m","files":["{file}"]}}"#);
        assert_eq!(String::from_utf8(request("m", 1).encode()).as_deref(), Ok(text.as_str()));
        let values = [Some(b"ab".to_vec()), None, Some(Vec::new())];
        assert_eq!(request("m", 3).answer_with_values(values), b"\x01m\0\0\x02\0ab\x02\0\0");

        let summary: Summary = [BlobHash([0; 32]), BlobHash([1; 32])].iter().collect();
        let frame = request("m", 0).answer_with_summary(&summary);
        assert_eq!((&frame[..12], frame.len()), (&b"\0m\0\x01\0\0\0\x01\x01\x01\x01\0"[..], 3 + 1024));
        assert_eq!(request("m", 0).read_summary(&frame), Some(summary));
    }

    #[test]
    fn a_request_is_read_at_its_limits_and_not_past_them() {
        let is_read = |body: &[u8]| Request::read(body).is_some();
        let largest = request(&"m".repeat(SUBJECT_BYTES_MAX), FILES_MAX);
        assert_eq!(Request::read(&largest.encode()), Some(largest.clone()));
        assert!(!is_read(&request("m", FILES_MAX + 1).encode()));
        assert!(!is_read(&request(&"m".repeat(SUBJECT_BYTES_MAX + 1), 0).encode()));
        assert!(!is_read(&Request { v: 2, ..request("m", 0) }.encode()));
        let mut padded = largest.encode();
        padded.resize(REQUEST_BYTES_MAX, b' ');
        assert!(is_read(&padded));
        padded.push(b' ');
        assert!(!is_read(&padded));
    }

    #[test]
    fn an_answer_has_only_what_was_asked_for() {
        let asked = request("m", 2);
        assert_eq!(asked.read_values(b"\x01m\0\x01\x01\0x"), Some(vec![(BlobHash([1; 32]), &b"x"[..])]));
        let wrong: [(&str, &[u8]); 6] = [
            ("another model", b"\x01m2\0\x01\x01\0x"),
            ("a third file", b"\x01m\0\x02\x01\0x"),
            ("a file twice", b"\x01m\0\x01\x01\0x\x01\x01\0x"),
            ("a cut value", b"\x01m\0\x01\x02\0x"),
            ("a cut head", b"\x01m\0\x01\x01"),
            ("a refusal", br#"{"error":{"code":"unknown","message":"unknown request"}}"#),
        ];
        for (what, frame) in wrong {
            assert_eq!(asked.read_values(frame), None, "{what}");
        }
        let summary = asked.answer_with_summary(&Summary::default());
        assert_eq!(request("other", 0).read_summary(&summary), None);
        assert_eq!(asked.read_summary(&summary[..summary.len() - 4]), None);
        assert_eq!(asked.read_summary(&[&summary[..], &[0]].concat()), None);
    }
}
