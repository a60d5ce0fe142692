//! Stores the timers of purges and of the trash. Some 10,000 of them fill a value of the database, so their text is cut into parts.
//! A part that is full is followed by another, which may be empty.

use store::{VALUE_BYTES_MAX, Write};

pub(super) const SPACE: &str = "node";

fn key_of(part: usize) -> Vec<u8> {
    match part {
        0 => b"purge-timers".to_vec(),
        _ => format!("purge-timers-{part}").into_bytes(),
    }
}

pub(super) fn writes_for(text: &[u8]) -> Vec<Write> {
    let write_part = |part: usize| {
        let rest = &text[part * VALUE_BYTES_MAX..];
        let value = rest[..rest.len().min(VALUE_BYTES_MAX)].to_vec();
        Write::Put { space: SPACE, key: key_of(part), value }
    };
    (0..=text.len() / VALUE_BYTES_MAX).map(write_part).collect()
}

/// `get` gives the value of a key in [`SPACE`].
pub(super) fn read(get: impl Fn(&[u8]) -> Option<Vec<u8>>) -> Vec<u8> {
    let mut text = Vec::new();
    for part in 0.. {
        let value = get(&key_of(part)).unwrap_or_default();
        text.extend(&value);
        if value.len() < VALUE_BYTES_MAX {
            break;
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    #[test]
    fn a_text_of_any_length_comes_back_also_over_a_longer_one() {
        let mut stored = BTreeMap::new();

        for length in [2 * VALUE_BYTES_MAX + 1, VALUE_BYTES_MAX, VALUE_BYTES_MAX - 1, 0] {
            let text: Vec<u8> = (0..length).map(|position| (position % 251) as u8).collect();
            for write in writes_for(&text) {
                let Write::Put { key, value, .. } = write else { panic!("only values are written") };
                assert!(value.len() <= VALUE_BYTES_MAX);
                stored.insert(key, value);
            }
            assert!(read(|key| stored.get(key).cloned()) == text, "{length}");
        }
    }
}
