//! Tables that may be deleted or damaged at any time, and that keep no trace of what was removed.

use std::fs;

use store::{Blobs, CacheTable, Hash, Home};

use crate::common::{new_home, noise, test_hash};

const VALUE_BYTES: u16 = 40;
const SLOT_BYTES: usize = 32 + 2 + VALUE_BYTES as usize + 4;

fn row(n: u64) -> (Hash, Vec<u8>) {
    (test_hash(n), noise(n, 20 + n as usize % 21))
}

fn table_of(home: &Home, rows: impl Iterator<Item = u64>) -> CacheTable {
    let table = CacheTable::new(home, "t", VALUE_BYTES);
    table.put(&rows.map(row).collect::<Vec<_>>(), &Blobs::open(home)).unwrap();
    table
}

/// Which of the first thousand rows are there. All ways to read must agree.
fn present(table: &CacheTable) -> Vec<u64> {
    let (mut passed, mut by_first_byte) = (Vec::new(), Vec::new());
    table.for_each(|hash, value| passed.push((*hash, value.to_vec())));
    for byte in 0..=u8::MAX {
        table.for_each_starting_with(byte, |hash, value| {
            assert_eq!(hash[0], byte);
            by_first_byte.push((*hash, value.to_vec()));
        });
    }
    let values = table.get(&(0..1000).map(test_hash).collect::<Vec<_>>(), |_, value| Some(value.to_vec()));
    let present: Vec<u64> =
        (0..).zip(values).filter(|(n, it)| *it == Some(row(*n).1)).map(|it| it.0).collect();
    let mut rows: Vec<_> = present.iter().copied().map(row).collect();
    [&mut passed, &mut by_first_byte, &mut rows].into_iter().for_each(|rows| rows.sort());
    assert!(passed == rows && by_first_byte == rows);
    present
}

#[test]
fn values_are_kept_replaced_and_changed() {
    let (_dir, home) = new_home();
    let (blobs, untouched) = (Blobs::open(&home), CacheTable::new(&home, "t", VALUE_BYTES));
    assert!(present(&untouched).is_empty() && !home.path().join("index").exists());
    let table = table_of(&home, 0..600);
    assert_eq!(present(&untouched), Vec::from_iter(0..600));

    let (mark, value) = (table.mark(), || table.get(&[test_hash(7)], |_, it| Some(it.to_vec())).remove(0));
    assert_eq!(table.mark(), mark);
    table.put(&[(test_hash(7), vec![1; VALUE_BYTES.into()])], &blobs).unwrap();
    assert!(table.mark() != mark && value() == Some(vec![1; VALUE_BYTES.into()]));
    table.change(&[test_hash(7), test_hash(999)], |_, old| Some(old[..2].to_vec())).unwrap();
    assert!(table.put(&[(test_hash(7), vec![2; usize::from(VALUE_BYTES) + 1])], &blobs).is_err());
    table.rest();
    assert_eq!(value(), Some(vec![1, 1]));
    assert_eq!(fs::read(home.path().join("index/t")).unwrap().len(), 600 * SLOT_BYTES);
}

#[test]
fn no_byte_of_a_removed_value_stays_and_its_room_is_used_again() {
    let (_dir, home) = new_home();
    let (table, path) = (table_of(&home, 0..3), home.path().join("index/t"));
    table.remove(&[test_hash(1), test_hash(999)]).unwrap();
    assert_eq!(present(&table), [0, 2]);
    assert_eq!(fs::read(&path).unwrap()[SLOT_BYTES..][..SLOT_BYTES], [0; SLOT_BYTES]);
    assert_eq!(present(&table_of(&home, 3..4)), [0, 2, 3]);
    assert_eq!(fs::read(&path).unwrap().len(), 3 * SLOT_BYTES);

    fs::write(home.path().join("index/other"), "of another program").unwrap();
    CacheTable::remove_all_but(&[&table]).unwrap();
    assert!(path.exists() && !home.path().join("index/other").exists());
}

#[test]
fn damage_costs_only_the_values_that_it_hits() {
    let (_dir, home) = new_home();
    let (table, path) = (table_of(&home, 0..4), home.path().join("index/t"));
    let whole = fs::read(&path).unwrap();
    for position in SLOT_BYTES..2 * SLOT_BYTES {
        let mut damaged = whole[..whole.len() - 1].to_vec();
        damaged[position] ^= 0x10;
        fs::write(&path, damaged).unwrap();
        assert_eq!(present(&table), [0, 2]);
    }
    table.put(&[row(1), row(3)], &Blobs::open(&home)).unwrap();
    assert_eq!(present(&table), [0, 1, 2, 3]);
}

#[test]
fn a_table_that_is_deleted_while_in_use_begins_anew() {
    let (_dir, home) = new_home();
    let (table, folder) = (table_of(&home, 0..4), home.path().join("index"));
    for is_replaced_by_a_file in [false, true] {
        let mark = table.mark();
        fs::remove_dir_all(&folder).unwrap();
        if is_replaced_by_a_file {
            fs::write(&folder, "").unwrap();
        }
        assert!(table.mark() != mark && present(&table).is_empty());
        table.put(&[row(2)], &Blobs::open(&home)).unwrap();
        assert_eq!(present(&table), [2]);
    }
}
