//! Packs, log files, markers and links: what is read back, and what is refused.

use crdt::id::{AlbumId, BlobHash, VaultId};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use vault_format::*;

use crate::world::*;

#[test]
fn each_piece_is_read_alone_and_a_changed_range_is_refused() {
    let blobs = [65_535, 1, 65_537, 65_535 + 65_536, 0].map(|len| vec![len as u8; len]);
    let piece =
        |it: &Vec<u8>| Piece { blob: BlobHash(blake3::hash(it).into()), size: it.len() as u64, part: 0 };
    let read = |wanted: &Piece, to: &mut Vec<u8>| {
        blobs.iter().find(|it| piece(it) == *wanted).map(|it| to.extend(it))
    };
    let (pack, file) =
        Pack::seal(blobs.iter().map(piece).collect(), read, &mut ChaCha8Rng::seed_from_u64(0)).unwrap();
    assert_eq!(pack.file_bytes(), file.len() as u64);
    for blob in &blobs {
        let is_wanted = |it: &Piece| *it == piece(blob);
        let range = pack.range_of(is_wanted);
        let mut sealed = file[range.start as usize..range.end as usize].to_vec();
        assert!(sealed.len() < file.len());
        assert_eq!(pack.open(sealed.clone(), is_wanted, |it| it[0].1 == blob), Some(true));
        sealed[7] ^= 1;
        assert_eq!(pack.open(sealed, is_wanted, |_| ()), None);
    }
    assert_eq!(pack.open(file[..65_552].to_vec(), |_| true, |_| ()), None);
}

#[test]
fn a_blob_is_cut_only_beyond_a_pack() {
    let lengths = |size| Piece::all_of(BlobHash([0; 32]), size).map(|it| it.bytes()).collect::<Vec<_>>();
    assert_eq!(lengths(PACK_BYTES as u64), [PACK_BYTES]);
    assert_eq!(lengths(PACK_BYTES as u64 + 1), [65 * 32, PACK_BYTES, 1]);
    assert_eq!((lengths(64 << 30).len(), lengths((64 << 30) + 1).len()), (4097, 0));
}

#[test]
fn a_log_file_opens_for_its_readers_and_only_with_its_writer_s_signature() {
    let (alice, rng) = ([author(0).device], &mut ChaCha8Rng::seed_from_u64(0));
    let log = Log::new(AlbumId([1; 32]), author(0).certificate, 5);
    let (key, mut file) = log.seal(&[], &alice[0], rng);
    assert_eq!(Log::open(&file, None, &alice).unwrap().1, log);
    assert_eq!(Log::open(&file, Some(key), &[]).unwrap().1, log);
    assert_eq!(Log::open(&file, None, &[root(1)]).err(), Some(Unreadable::Closed));
    assert_eq!(Log::open(&log.seal(&[], &root(1), rng).1, None, &alice).err(), Some(Unreadable::Malformed));
    file[0] += 1;
    assert_eq!(Log::open(&file, None, &alice).err(), Some(Unreadable::Newer));
}

#[test]
fn the_bytes_of_version_1_stay() {
    let mut alice = Device::owner();
    alice.add_photo();
    alice.visit();
    let names: String = alice.folder.into_keys().collect();
    assert_eq!(&blake3::hash(names.as_bytes()).to_hex()[..16], "2019f090f65231d9");
}

#[test]
fn links_and_markers_survive_mail_and_editors_but_no_cut() {
    let album = AlbumId([1; 32]);
    let link = Link {
        album,
        seed: [2; 32],
        address: "https://example.org/ä".into(),
        credentials: vec!["a\"".into(), "b".into()],
    };
    let text = link.text();
    assert!(Link::parse(&format!("\u{feff}<C{}\r\n> {}>.", &text[1..70], &text[70..])) == Some(link));
    assert!((0..text.len()).all(|len| Link::parse(&text[..len]).is_none()));
    assert!(!Link::is_meant("7-carpet-monkey-lamp@calotype:7440"));
    let edited =
        format!("\u{feff}{}ask Anna", Marker::new(VaultId([3; 16]), album).text().replace('\n', "\r\n"));
    let marker = Marker::parse(edited.as_bytes()).unwrap();
    assert!(marker.is_of(album) && !marker.is_of(AlbumId([2; 32])));

    let mut library = LibraryMarker::new(VaultId([3; 16]));
    library.add_user(&author(0).user());
    let edited = format!("\u{feff}{}ask Anna", library.text().replace('\n', "\r\n"));
    assert_eq!(LibraryMarker::parse(edited.as_bytes()).as_ref(), Some(&library));
    assert!(library.is_used_by(&author(0).user()) && !library.is_used_by(&author(1).user()));
}
