//! Groups fingerprints that are nearly the same, without comparing all pairs.
//!
//! A *band* is a choice of 16 of the 256 bits. Two fingerprints that differ in few bits almost surely agree in a whole band, and
//! others seldom do. So only those are compared that share a band.

use super::{DISTANCE_MAX, Fingerprint};

/// Each 16 bands cover all bits, so no pair is missed that differs in fewer than 16. With these many, less than 1 in 100 is
/// missed at [`DISTANCE_MAX`].
const BANDS: usize = 64;

/// Groups the duplicates among fingerprints that are given in order of preference. Returns their positions, in that order; a
/// fingerprint without a duplicate is in no group.
///
/// Each member of a group is a duplicate of its first one. So a row of pictures that change little by little, like a time-lapse,
/// does not become one group whose ends have nothing in common.
pub fn groups(fingerprints: &[Fingerprint]) -> Vec<Vec<usize>> {
    let mut firsts: Vec<usize> = Vec::with_capacity(fingerprints.len());
    let mut groups = vec![Vec::new(); fingerprints.len()];
    for (position, earlier) in earlier_duplicates(fingerprints).into_iter().enumerate() {
        let distance_to = |first: usize| (fingerprints[position].distance(&fingerprints[first]), first);
        let nearest = earlier.into_iter().map(|other| distance_to(firsts[other])).min();
        let first =
            nearest.filter(|(distance, _)| *distance <= DISTANCE_MAX).map_or(position, |(_, first)| first);
        firsts.push(first);
        groups[first].push(position);
    }
    groups.retain(|group| group.len() > 1);
    groups
}

/// For each fingerprint, positions of its duplicates before it. Of a crowd of them it has only a few, which stand for the rest.
fn earlier_duplicates(fingerprints: &[Fingerprint]) -> Vec<Vec<usize>> {
    let turns: Vec<[Fingerprint; 8]> = fingerprints.iter().map(Fingerprint::turns).collect();
    let mut duplicates = vec![Vec::new(); fingerprints.len()];
    // One band at a time stays in the processor's cache.
    for number in 0..BANDS {
        let mut band = Band::new(number, fingerprints);
        for (position, (turns, earlier)) in turns.iter().zip(&mut duplicates).enumerate() {
            match turns.iter().find_map(|turned| band.duplicate_of(turned)) {
                Some(other) if earlier.contains(&other) => {}
                Some(other) => earlier.push(other),
                // So the fingerprints of a list are far apart, and thousands of equal pictures make it no longer.
                None => band.add(position),
            }
        }
    }
    duplicates
}

/// Stands for a position at the end of a list.
const END: u32 = u32::MAX;

/// Linked lists of the fingerprints that agree in one band.
struct Band<'a> {
    /// One bit of each column.
    mask: Fingerprint,
    fingerprints: &'a [Fingerprint],
    /// For each value of the band, the position of the last fingerprint that was added with it.
    last: Vec<u32>,
    /// For each fingerprint, the position of the one that was added before it with the same value.
    previous: Vec<u32>,
}

impl<'a> Band<'a> {
    /// Bands are slanting lines through the square of bits, since the waves of one row or column often go together.
    fn new(number: usize, fingerprints: &'a [Fingerprint]) -> Self {
        let (slope, offset) = (1 + number / 16, number % 16);
        let mask = Fingerprint::from_fn(|row, column| row == (offset + slope * column) % 16);
        Self { mask, fingerprints, last: vec![END; 1 << 16], previous: vec![END; fingerprints.len()] }
    }

    /// The band's bits, pushed together into one row.
    fn value(&self, fingerprint: &Fingerprint) -> usize {
        let ([a, b, c, d], mask) = (fingerprint.0, self.mask.0);
        let four_rows = (a & mask[0]) | (b & mask[1]) | (c & mask[2]) | (d & mask[3]);
        let two_rows = four_rows | (four_rows >> 32);
        usize::from((two_rows | (two_rows >> 16)) as u16)
    }

    fn add(&mut self, position: usize) {
        let value = self.value(&self.fingerprints[position]);
        self.previous[position] = std::mem::replace(&mut self.last[value], position as u32);
    }

    /// The position of a fingerprint that was added, agrees with this one in the band, and is near it without a turn.
    fn duplicate_of(&self, fingerprint: &Fingerprint) -> Option<usize> {
        let mut next = self.last[self.value(fingerprint)];
        while next != END {
            let position = next as usize;
            if fingerprint.differing_bits(&self.fingerprints[position]) <= DISTANCE_MAX {
                return Some(position);
            }
            next = self.previous[position];
        }
        None
    }
}
