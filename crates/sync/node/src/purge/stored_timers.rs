//! Stores the timers of purges and of the trash. Some 10,000 of them fill a value of the database, so their text is cut into parts.
//! A part that is full is followed by another, which may be empty.

use crate::space::{IfUnreadable, Space};
use store::{VALUE_BYTES_MAX, Write};

pub(crate) const PARTS: Space<String, Vec<u8>> =
    Space::plain("node", IfUnreadable::Absent).under(b"purge-timers");

fn key_of(part: usize) -> String {
    match part {
        0 => String::new(),
        _ => format!("-{part}"),
    }
}

pub(super) fn writes_for(text: &[u8]) -> Vec<Write> {
    let write_part = |part: usize| {
        let rest = &text[part * VALUE_BYTES_MAX..];
        let value = rest[..rest.len().min(VALUE_BYTES_MAX)].to_vec();
        PARTS.put(&key_of(part), &value)
    };
    (0..=text.len() / VALUE_BYTES_MAX).map(write_part).collect()
}

/// `get` gives the value of a key in [`SPACE`].
pub(super) fn read(db: &store::Db) -> Vec<u8> {
    let mut text = Vec::new();
    for part in 0.. {
        let value = PARTS.get(db, &key_of(part)).unwrap_or_default();
        text.extend(&value);
        if value.len() < VALUE_BYTES_MAX {
            break;
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_of_any_length_comes_back_also_over_a_longer_one() {
        let folder = tempfile::tempdir().unwrap();
        let home = store::Home::open(&folder.path().join("home"), std::time::Duration::ZERO).unwrap();
        let (db, _) = store::Db::open(&home).unwrap();

        for length in [2 * VALUE_BYTES_MAX + 1, VALUE_BYTES_MAX, VALUE_BYTES_MAX - 1, 0] {
            let text: Vec<u8> = (0..length).map(|position| (position % 251) as u8).collect();
            db.commit_wait(writes_for(&text)).unwrap();
            assert!(read(&db) == text, "{length}");
        }
    }
}
