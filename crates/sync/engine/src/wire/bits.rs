//! A set of small numbers, such as the chunks of a blob that a device holds. On the wire it is a bitmap in base64url, with the
//! number 0 in the lowest bit of the first byte.

use std::ops::Range;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde::{Deserialize, Serialize};

/// A set of numbers from 0. It takes a bit for each number up to its highest.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Bits(Vec<u8>);

impl Bits {
    /// Whether the number is in the set.
    pub fn contains(&self, number: u32) -> bool {
        self.0.get(number as usize / 8).is_some_and(|byte| byte & (1 << (number % 8)) != 0)
    }

    /// Whether the set has no number.
    pub fn is_empty(&self) -> bool {
        self.0.iter().all(|byte| *byte == 0)
    }

    /// The numbers, the lowest first.
    pub fn iter(&self) -> impl Iterator<Item = u32> {
        self.find(0..self.room(), true)
    }

    /// The numbers of a range that are not in the set, the lowest first.
    pub(crate) fn absent(&self, range: Range<u32>) -> impl Iterator<Item = u32> {
        self.find(range, false)
    }

    /// Passes over whole bytes without such a number, since the set may have the chunks of a film.
    fn find(&self, mut range: Range<u32>, is_in_set: bool) -> impl Iterator<Item = u32> {
        std::iter::from_fn(move || {
            range.start = self.next_from(range.clone(), is_in_set);
            range.next()
        })
    }

    fn next_from(&self, Range { mut start, end }: Range<u32>, is_in_set: bool) -> u32 {
        while start < end {
            let byte = self.0.get(start as usize / 8).copied().unwrap_or(0);
            match (if is_in_set { byte } else { !byte }) >> (start % 8) {
                0 => start = (start | 7).saturating_add(1),
                found => return start + found.trailing_zeros(),
            }
        }
        end
    }

    /// How many numbers the set has.
    pub(crate) fn count(&self) -> u32 {
        self.0.iter().map(|byte| byte.count_ones()).sum()
    }

    /// Adds the numbers of a range.
    pub fn insert_range(&mut self, range: Range<u32>) {
        let (first_byte, end_byte) = (range.start.div_ceil(8), range.end / 8);
        if first_byte >= end_byte {
            return self.extend(range);
        }
        self.0.resize(self.0.len().max(end_byte as usize), 0);
        self.0[first_byte as usize..end_byte as usize].fill(u8::MAX);
        self.extend((range.start..8 * first_byte).chain(8 * end_byte..range.end));
    }

    /// Removes the numbers from `end` on.
    pub(crate) fn truncate(&mut self, end: u32) {
        self.0.truncate(end.div_ceil(8) as usize);
        if let Some(byte) = self.0.get_mut(end as usize / 8) {
            *byte &= (1 << (end % 8)) - 1;
        }
    }

    /// No number in the set is as high as this.
    pub(crate) fn room(&self) -> u32 {
        u32::try_from(self.0.len() * 8).unwrap_or(u32::MAX)
    }
}

impl Extend<u32> for Bits {
    fn extend<I: IntoIterator<Item = u32>>(&mut self, numbers: I) {
        for number in numbers {
            let byte = number as usize / 8;
            self.0.resize(self.0.len().max(byte + 1), 0);
            self.0[byte] |= 1 << (number % 8);
        }
    }
}

impl FromIterator<u32> for Bits {
    fn from_iter<I: IntoIterator<Item = u32>>(numbers: I) -> Self {
        let mut bits = Bits::default();
        bits.extend(numbers);
        bits
    }
}

impl Serialize for Bits {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&URL_SAFE_NO_PAD.encode(&self.0))
    }
}

impl<'de> Deserialize<'de> for Bits {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        URL_SAFE_NO_PAD.decode(text).map(Bits).map_err(serde::de::Error::custom)
    }
}
