//! `vault` and `remote`: a photo and a log file are sealed, put into a folder, found there and opened.

use crdt::id::{AlbumId, VaultId};
use crdt::keys::KeyPair;
use remote::{Address, Bytes, Credentials, Options, Store};
use vault::{Catalog, Claim, Link, Log, Marker, Name, PACK_BYTES, Pack, Piece, Unreadable};

use super::{AT, device, hash};

const ALBUM: AlbumId = AlbumId([1; 32]);

#[tokio::test]
async fn a_pack_is_stored_and_read_in_part() {
    let folder = tempfile::tempdir().unwrap();
    let address = Address::parse(folder.path().join("vault").to_str().unwrap(), None, |_| None).unwrap();
    assert!(address.kind() == "folder" && !address.is_public());
    let credentials = Credentials { user: String::new(), secret: String::new(), token: None };
    let store = Store::open(&address, &credentials, Options::default()).unwrap();
    store.create().await.unwrap();

    let photo = b"a photo";
    let pieces: Vec<Piece> = Piece::all_of(hash(photo), photo.len() as u64).collect();
    assert!(pieces[0].is_whole() && pieces[0].bytes() < PACK_BYTES);
    let read = |_: &Piece, to: &mut Vec<u8>| {
        to.extend(photo);
        Some(())
    };
    let (pack, file) = Pack::seal(pieces, read, &mut rand::thread_rng()).unwrap();
    assert_eq!(pack.file_bytes(), file.len() as u64);

    let path = pack.name.pack_path();
    store.put(&path, Bytes::from(file)).await.unwrap();
    let listed = store.list("packs").await.unwrap();
    assert_eq!(Name::from_path(&listed[0].name), Some(pack.name));
    assert_eq!(listed[0].bytes, Some(pack.file_bytes()));

    let sealed = store.get_range(&path, pack.range_of(|_| true)).await.unwrap().unwrap();
    assert_eq!(pack.open(sealed.to_vec(), |_| true, |opened| opened[0].1 == photo), Some(true));

    store.delete(&path).await.unwrap();
    assert_eq!(store.get(&path, 1 << 20).await.unwrap(), None);
}

#[test]
fn a_log_file_opens_for_its_writer_only() {
    let alice = device(1);
    let log = Log::new(ALBUM, alice.certificate.clone(), AT);
    let (key, file) = log.seal(&[], &alice.device, &mut rand::thread_rng());
    assert!(Name::of(&file).log_path().starts_with("log/"));

    assert_eq!(Log::open(&file, Some(key), &[]).unwrap().1, log);
    assert_eq!(Log::open(&file, None, &[alice.device]).unwrap().1.visit.at, AT);
    assert_eq!(Log::open(&file, None, &[device(2).device]).err(), Some(Unreadable::Closed));
    assert!(Catalog::new(ALBUM, []).files().is_empty());
}

#[test]
fn markers_links_and_claims_are_read_back() {
    let marker = Marker::parse(Marker::new(VaultId([3; 16]), ALBUM).text().as_bytes()).unwrap();
    assert!(marker.is_of(ALBUM) && marker.id == VaultId([3; 16]));

    let address = remote::web::secure_address("example.org/trip").unwrap();
    assert_eq!(address, "https://example.org/trip/");
    let link = Link { album: ALBUM, seed: [2; 32], address, credentials: Vec::new() };
    let text = link.text();
    assert!(Link::is_meant(&text) && Link::parse(&text) == Some(link));

    let guest = device(2).certificate;
    let claim = Claim::new(&KeyPair::from_seed(&[2; 32]), ALBUM, &guest, "bob".into());
    assert!(claim.is_of(ALBUM, &guest) && !claim.is_of(ALBUM, &device(3).certificate));
}
