//! The prefix of a name in the index of names. A camera's names all begin alike (`PXL_2024…`), so their first eight bytes would
//! leave most comparisons to the facts, which are in no cache.
//!
//! So the name is packed by arithmetic coding: each byte chooses a part of what is left of all numbers, in the bytes' order. Usual
//! bytes have wide parts, and use up fewer bits. Prefixes then sort as the names do, but may be equal.

/// The widths of all bytes add up to at most 2 to the power of this.
const WIDTH_BITS: u32 = 12;

/// Where each byte's part begins, and the last one ends: after a digit, and anywhere else.
const STARTS: [[u16; 257]; 2] = [starts(true), starts(false)];

const fn starts(is_after_digit: bool) -> [u16; 257] {
    let (mut starts, mut byte) = ([0; 257], 0);
    while byte < 256 {
        let width = match (byte as u8, is_after_digit) {
            (b'0'..=b'9', true) => 340,
            (b' ' | b'-' | b'.' | b'_', _) => 64,
            (b'0'..=b'9', false) => 56,
            (b'A'..=b'Z' | b'a'..=b'z', false) => 40,
            (128.., false) => 8,
            _ => 1,
        };
        starts[byte + 1] = starts[byte] + width;
        byte += 1;
    }
    assert!(starts[256] <= 1 << WIDTH_BITS);
    starts
}

pub(super) fn name_prefix(name: &str) -> u64 {
    let (mut low, mut unit, mut starts) = (0_u128, 1_u128 << u64::BITS, &STARTS[1]);
    for byte in name.bytes() {
        let [start, end] = [0, 1].map(|next| u128::from(starts[usize::from(byte) + next]));
        low += unit * start;
        unit = (unit * (end - start)) >> WIDTH_BITS;
        if unit == 0 {
            break;
        }
        starts = &STARTS[usize::from(!byte.is_ascii_digit())];
    }
    (low >> WIDTH_BITS) as u64
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn prefixes_sort_as_their_names(start in "[a-c019_é]{0,14}", mut ends in ["[\0 09a~é\u{10ffff}]{0,4}", ".{0,4}"]) {
            ends.sort();
            let [one, other] = ends.map(|end| name_prefix(&format!("{start}{end}")));
            prop_assert!(one <= other);
        }
    }

    #[test]
    fn a_cameras_names_differ_by_their_day_or_number() {
        for [one, other] in [["PXL_20240101_1200", "PXL_20240102_1200"], ["IMG_1234.JPG", "IMG_1235.JPG"]] {
            assert!(name_prefix(one) < name_prefix(other), "{one}");
        }
    }
}
