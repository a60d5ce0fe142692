//! The files of an album in the order in which they were taken, for a timeline. No entry is read in full for that.

use crate::album::Album;
use crate::graph::FactPosition;
use crate::id::{BlobHash, UserId};
use crate::live;
use crate::note::Field;

/// What the time of day takes of the number `YYYYMMDDHHMMSS`.
const TIME_OF_DAY: u64 = 1_000_000;

/// A file of the album. If it has several entries, this tells of the first.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct DatedFile {
    /// The file.
    pub file: BlobHash,
    /// When it was taken, mended or as its entry says, as the number `YYYYMMDD`; 0 if that is not known.
    pub day: u32,
    /// As the number `HHMMSS`.
    pub time_of_day: u32,
    /// What [`Album::received`] was just before its entry came.
    pub arrival: u32,
    /// Whether the user who was asked about wrote its entry, and not for a guest.
    pub is_own: bool,
}

impl Album {
    /// Each file of a live entry once: the last taken first, those without a date last. Of files with the same time, the last
    /// added comes first.
    pub fn files_by_date(&self, user: Option<UserId>) -> Vec<DatedFile> {
        let mut keyed: Vec<(u64, u64, FactPosition, BlobHash)> = Vec::with_capacity(self.image_count());
        for entry in self.live.images.by_file.iter() {
            let file = live::image_keys(&self.graph, entry).hash;
            if keyed.last().is_none_or(|(.., last)| *last != file) {
                let mended = self.noted(&file, Field::Taken).map(time_number);
                let time = mended.or_else(|| self.graph.packed(entry).taken().as_deref().map(time_number));
                keyed.push((time.unwrap_or(0), self.graph.node(entry.op).lamport, entry, file));
            }
        }
        keyed.sort_unstable_by(|(time, lamport, entry, _), (other_time, other_lamport, other, _)| {
            let in_full = || match entry.op == other.op {
                true => other.cmp(entry),
                false => self.graph.order(*other).cmp(&self.graph.order(*entry)),
            };
            (other_time, other_lamport).cmp(&(time, lamport)).then_with(in_full)
        });
        let dated = |(time, _, entry, file): (u64, u64, FactPosition, BlobHash)| DatedFile {
            file,
            day: (time / TIME_OF_DAY) as u32,
            time_of_day: (time % TIME_OF_DAY) as u32,
            // What the old album had is not new.
            arrival: if self.graph.is_inherited(entry) { 0 } else { entry.op },
            is_own: Some(self.user_of(entry)) == user && !self.is_of_guest(file, entry),
        };
        keyed.into_iter().map(dated).collect()
    }

    /// Whether a live entry of this file has a name that is wanted. Digits that tell equal names apart are no part of it.
    pub fn has_name_where(&self, file: &BlobHash, is_wanted: &dyn Fn(&str) -> bool) -> bool {
        self.live.images.of_file(&self.graph, file).into_iter().any(|entry| is_wanted(self.name_now(entry)))
    }
}

/// `YYYY-MM-DDTHH:MM:SS` as the number `YYYYMMDDHHMMSS`; 0 if it has no month or no day. An album checks only the form of a date.
fn time_number(text: &str) -> u64 {
    let digits = text.bytes().filter(u8::is_ascii_digit).take(14);
    let number = digits.fold(0, |number, digit| number * 10 + u64::from(digit - b'0'));
    let (month, day) = (number / TIME_OF_DAY / 100 % 100, number / TIME_OF_DAY % 100);
    if (1..=12).contains(&month) && (1..=31).contains(&day) { number } else { 0 }
}
