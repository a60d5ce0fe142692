//! The files of a vault, and invitation links. The storage's owner can send any bytes, and a member can sign any log file.

use std::collections::BTreeSet;

use crdt::id::{BlobHash, VaultId};
use crdt::keys::KeyPair;
use rand::SeedableRng as _;
use rand_chacha::ChaCha8Rng;
use vault_format::{
    Catalog, Claim, LibraryMarker, Link, Log, LogFile, Marker, Name, Pack, Piece, Salvage, Survey,
};

use crate::album::{BOB, author, scene};
use crate::{Seed, seed};

const CONTENTS: [&[u8]; 2] = [b"a preview", b"a photo"];

pub fn run(data: &[u8]) {
    if let Some(marker) = Marker::parse(data) {
        assert_eq!(Marker::parse(marker.text().as_bytes()), Some(marker));
    }
    if let Some(marker) = LibraryMarker::parse(data) {
        assert_eq!(LibraryMarker::parse(marker.text().as_bytes()), Some(marker));
    }
    Name::found_in(&String::from_utf8_lossy(data));
    if let Some(link) = Link::parse(&String::from_utf8_lossy(data)) {
        assert!(Link::parse(&link.text()) == Some(link));
    }
    let opened = Log::open(data, None, &[author(BOB).device]).ok().map(|(_, log, _)| log);
    if let Some(log) = opened.or_else(|| Some(Log::decode(data)?.0)) {
        assert_eq!(log, good_log(), "a forged log file was read");
    }
    let check = |pieces: Vec<(Piece, &[u8])>| assert!(pieces.iter().map(|(_, bytes)| *bytes).eq(CONTENTS));
    good_pack().0.open(data.to_vec(), |_| true, check);
    for (_, bytes) in Salvage::of(&good_pack().0, data.to_vec()).pieces() {
        assert!(CONTENTS.contains(&bytes), "wrong bytes were saved from a pack");
    }
    if let Ok(log) = serde_json::from_slice(data) {
        read_signed(&log);
    }
}

/// Signs and seals what a member has made up, and uses it as a reader does.
fn read_signed(log: &Log) {
    let (album, device) = (&scene().album, author(BOB).device);
    let (key, file) = log.seal(&op_texts()[..log.ops.len().min(1)], &device, &mut rng());
    let (mut catalog, name) = (Catalog::new(album.id(), []), Name::of(&file));
    let Ok((read, _)) = LogFile::open(name, &file, Some(key), &[]) else { return };
    assert_eq!(&read.log, log);
    catalog.note_read(name, Ok(read), 0);
    catalog.to_read(album);
    let survey = Survey::new(&catalog, album);
    for blob in survey.blobs(&|_| true) {
        for (piece, pack) in survey.locate(blob, &|_| true).unwrap() {
            assert!(pack.range_of(|it| *it == piece).end <= pack.file_bytes());
            pack.open(good_pack().1, |it| *it == piece, |_| ());
            pack.rewrite(good_pack().1, vec![piece], &mut rng());
            Salvage::of(&pack, good_pack().1).repack(|_| true, &mut rng());
        }
    }
}

fn rng() -> ChaCha8Rng {
    ChaCha8Rng::seed_from_u64(1)
}

fn op_texts() -> [String; 1] {
    [scene().news[0].bytes().to_owned()]
}

fn good_pack() -> (Pack, Vec<u8>) {
    let pieces = CONTENTS.map(|bytes| Piece {
        blob: BlobHash(blake3::hash(bytes).into()),
        size: bytes.len() as u64,
        part: 0,
    });
    let mut contents = CONTENTS.into_iter();
    Pack::seal(pieces.into(), |_, to| contents.next().map(|bytes| to.extend(bytes)), &mut rng()).unwrap()
}

fn good_log() -> Log {
    let mut log = Log::new(scene().album.id(), author(BOB).certificate, 1);
    log.ops.push(scene().news[0].hash);
    log.packs.added.push(good_pack().0);
    log.replaces = BTreeSet::from([Name::of(b"an older file")]);
    log
}

pub fn seeds() -> Vec<Seed> {
    let (album, bob, log) = (scene().album.id(), author(BOB), good_log());
    let link = Link {
        album,
        seed: [1; 32],
        address: "s3://photos".into(),
        credentials: vec!["key".into(), "secret".into()],
    };
    let claim = Claim::new(&KeyPair::from_seed(&link.seed), album, &bob.certificate, "bob".into());
    let mut film = log.clone();
    film.packs.added = Piece::all_of(BlobHash([2; 32]), 20 << 20).map(|piece| pack_of(vec![piece])).collect();
    vec![
        seed("marker", Marker::new(VaultId(Default::default()), album).text()),
        seed("link", link.text()),
        seed("pack", good_pack().1),
        seed("log-sealed", log.seal(&op_texts(), &bob.device, &mut rng()).1),
        seed("log-plain", log.encode(&op_texts(), &bob.device)),
        seed("log-to-sign", serde_json::to_vec(&log).unwrap()),
        seed("film-to-sign", serde_json::to_vec(&film).unwrap()),
        seed("claim-to-sign", serde_json::to_vec(&Log { claim: Some(claim), ..log }).unwrap()),
    ]
}

fn pack_of(pieces: Vec<Piece>) -> Pack {
    let mut pack = good_pack().0;
    (pack.name, pack.pieces) = (Name::of(format!("{pieces:?}").as_bytes()), pieces);
    pack
}

/// The longest file with the most boxes, and a log file that names one part each of many of the longest films.
pub fn large() -> Vec<Vec<u8>> {
    let mut boxes = vec![9; vault_format::LOG_BYTES_MAX as usize];
    boxes[..3].copy_from_slice(&[1, 0x20, 0]);
    let part = |number: u32| Piece {
        blob: BlobHash(blake3::hash(&number.to_be_bytes()).into()),
        size: 64 << 30,
        part: 1,
    };
    let mut log = good_log();
    log.packs.added = (0..2000).map(|number| pack_of(vec![part(number)])).collect();
    vec![boxes, serde_json::to_vec(&log).unwrap()]
}
