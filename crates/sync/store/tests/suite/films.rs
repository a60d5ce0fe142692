//! Blobs that are too long to be in memory, and their stored chunk lists.

use std::fs;
use std::io::{self, Read as _};
use std::ops::ControlFlow;
use std::path::Path;

use blake3::hazmat::{Mode, merge_subtrees_non_root, merge_subtrees_root};
use store::{BLOB_BYTES_MAX, BlobError, Blobs, CHUNK_BYTES, FILM_BYTES_MAX, Hash, PartError};

use crate::common::{new_home, noise};

#[test]
fn a_film_is_served_by_a_stored_list_that_heals_and_goes_with_it() {
    let (_dir, home) = new_home();
    let (blobs, size) = (Blobs::open(&home), BLOB_BYTES_MAX + 1);
    let staged = blobs.stage(&mut io::repeat(7), Path::new("film"), size).unwrap();
    let hash = blobs.store_staged(staged).unwrap().hash;
    assert!(matches!(blobs.read(&hash), Err(BlobError::TooLarge { .. })));
    let list_path = home.path().join("lists").join(store::hex(&hash));
    let list = fs::read(&list_path).unwrap();
    assert!(store::verify_list(&hash, size, list.as_chunks().0));

    fs::write(&list_path, vec![0; list.len()]).unwrap();
    assert_eq!(blobs.read_chunk(&hash, 1024).unwrap(), [7]);
    assert_eq!(fs::read(&list_path).unwrap(), list);

    let film = fs::File::options().write(true).open(blobs.path(&hash).unwrap());
    platform::disk::write_all_at(&film.unwrap(), b"x", 5).unwrap();
    assert!(matches!(blobs.read_chunk(&hash, 0), Err(BlobError::Corrupt { .. })));
    assert!(blobs.read_chunk(&hash, 1).is_ok(), "the film is not read as a whole");
    assert!(blobs.remove_with(crate::common::PERMIT, &hash).unwrap() && !list_path.exists());
}

#[test]
fn work_on_a_film_reports_and_leaves_nothing_when_it_ends_early() {
    let (_dir, home) = new_home();
    let stop_at_1_mib = |done, size| {
        assert_eq!(size, FILM_BYTES_MAX);
        if done < 1 << 20 { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
    };
    let blobs = Blobs::open(&home).reporting(stop_at_1_mib);
    let mut source = io::repeat(7).take(2 << 20);
    let mut stage = |size| blobs.stage(&mut source, Path::new("film"), size).err().unwrap();
    assert!(matches!(stage(FILM_BYTES_MAX + 1), BlobError::TooLarge { .. }));
    assert!(stage(FILM_BYTES_MAX).is_stop());
    assert_eq!((source.limit(), fs::read_dir(home.path().join("tmp")).unwrap().count()), (1 << 20, 0));
}

/// The id of a blob with this chunk list, merged level by level.
fn id_of(list: &[Hash]) -> Hash {
    let merge = |pair: &[Hash]| match pair {
        [left, right] => merge_subtrees_non_root(left, right, Mode::Hash),
        _ => pair[0],
    };
    match list {
        [left, right] => *merge_subtrees_root(left, right, Mode::Hash).as_bytes(),
        _ => id_of(&list.chunks(2).map(merge).collect::<Vec<_>>()),
    }
}

#[test]
fn the_list_of_a_film_comes_and_goes_in_pages() {
    let (_dir, home) = new_home();
    let blobs = Blobs::open(&home);
    // Wine does not tell where a file has holes, so there each download is read in full.
    let counts: &[u64] = if cfg!(windows) { &[8_193] } else { &[8_192, 8_193, 3 * 8_192 + 5, 262_144] };
    for &chunks in counts {
        let list = noise(chunks, 32 * chunks as usize);
        let (hash, size) = (id_of(list.as_chunks().0), chunks * CHUNK_BYTES as u64);
        let part = blobs.part_begin(&hash, size).unwrap();
        let receive = |list: &[u8]| {
            let mut new_list = part.new_list().unwrap();
            list.chunks(CHUNK_BYTES).try_for_each(|page| new_list.add_page(page))
        };
        let mut flipped = list.clone();
        *flipped.last_mut().unwrap() ^= 1;
        for wrong in [&flipped[..], &list[..list.len() - 1]] {
            assert!(matches!(receive(wrong), Err(PartError::WrongList(_))) && part.needs_list());
        }
        receive(&list).unwrap();
        drop(part);
        let kept = blobs.part_begin(&hash, size).unwrap().list().unwrap();
        assert!((0..kept.page_count()).flat_map(|page| kept.page(page).unwrap()).eq(list));
    }
}
