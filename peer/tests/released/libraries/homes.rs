//! `store`: a home keeps ops, values and image bytes, hands them out in chunks, and finds what rotted.

use std::path::Path;
use std::time::Duration;

use store::{
    Blob, Blobs, CHUNK_BYTES, CommitError, Db, Hash, Home, HomeError, PartError, VALUE_BYTES_MAX, Write,
    chunk_count, chunk_list_of, hex, unhex, verify_list,
};

fn name(text: &str) -> Hash {
    *blake3::hash(text.as_bytes()).as_bytes()
}

fn open(path: &Path) -> Home {
    Home::open(path, Duration::from_secs(10)).unwrap()
}

fn op(album: Hash, text: &str) -> Write {
    Write::Op { album, hash: name(text), bytes: text.as_bytes().to_vec() }
}

fn put(key: &str, value: &[u8]) -> Write {
    Write::Put { space: "notes", key: key.into(), value: value.into() }
}

#[test]
fn ops_and_values_are_kept() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("home");
    let home = open(&path);
    assert!(matches!(Home::open(&path, Duration::ZERO), Err(HomeError::Busy { pid: Some(_), .. })));
    let (db, recovered) = Db::open(&home).unwrap();
    assert!(recovered.created && recovered.schema == 1);
    let trip = name("trip");
    db.commit_wait(vec![op(trip, "one"), op(trip, "two"), put("a", b"1"), put("b", b"2")]).unwrap();
    let (tell, told) = std::sync::mpsc::channel();
    let delete = Write::Delete { space: "notes", key: b"b".to_vec() };
    db.commit(vec![delete], Box::new(move |done| tell.send(done.is_ok()).unwrap()));
    assert!(told.recv().unwrap());
    let too_large = db.commit_wait(vec![put("c", &vec![0; VALUE_BYTES_MAX + 1])]);
    assert!(matches!(too_large, Err(CommitError::TooLarge { .. })));
    drop(db);

    let (db, recovered) = Db::open(&home).unwrap();
    assert!(!recovered.created && recovered.wal_bytes == 0);
    assert_eq!(db.albums().unwrap(), [trip]);
    assert_eq!(db.op_count(&trip).unwrap(), 2);
    let mut seen = Vec::new();
    let loaded = db.ops(&trip, 0, &mut |_, hash, bytes| seen.push((hash, bytes.to_vec()))).unwrap();
    assert_eq!(seen, [(name("one"), b"one".to_vec()), (name("two"), b"two".to_vec())]);
    assert_eq!((loaded.ops, loaded.missing()), (2, 0));
    let stands = db.stands_for(&trip, &mut [name("one")].into_iter()).unwrap();
    let mut rest = 0;
    db.ops(&trip, stands.unwrap(), &mut |_, _, _| rest += 1).unwrap();
    assert_eq!(rest, 1);
    assert_eq!(db.check_some(&trip, 0).unwrap().1, [name("one"), name("two")]);
    assert_eq!(db.op(&trip, &name("two")).unwrap().unwrap(), b"two");
    assert_eq!(db.get("notes", b"a").unwrap().unwrap(), b"1");
    assert_eq!(db.scan("notes", b"").unwrap(), [(b"a".to_vec(), b"1".to_vec())]);
    let report = db.verify().unwrap();
    assert!(report.is_clean() && (report.ops, report.values) == (2, 1));
    db.delete_bad(&report).unwrap();
    assert_ne!(db.identity(), (0, 0));
    drop(db);
    let rebuilt = Db::rebuild(&home).unwrap();
    assert_eq!((rebuilt.ops, rebuilt.lost_ops, rebuilt.values), (2, 0, 1));
    let (db, _) = Db::open(&home).unwrap();
    db.commit_urgent(vec![Write::DropAlbum { album: trip }], Box::new(|done| done.unwrap()));
    db.commit_wait(vec![]).unwrap();
    assert_eq!(db.albums().unwrap(), [[0; 32]; 0]);
}

#[test]
fn private_files_and_checkpoints_are_kept() {
    let dir = tempfile::tempdir().unwrap();
    let home = open(&dir.path().join("home"));
    home.write_private("account.json", b"{}").unwrap();
    assert_eq!(home.read_private("account.json").unwrap().unwrap(), b"{}");
    assert!(home.remove_private("account.json").unwrap());
    assert!(home.write_private("lock", b"").is_err());
    let (trip, tour) = (name("trip"), name("tour"));
    home.keep_checkpoint(&trip, b"state").unwrap();
    home.keep_checkpoint(&tour, b"state").unwrap();
    home.keep_checkpoints_of(&[trip]).unwrap();
    assert_eq!((home.checkpoint(&trip), home.checkpoint(&tour)), (Some(b"state".to_vec()), None));
    assert_eq!(home.id().len(), 4);
    assert_eq!(unhex(&hex(&trip)), Some(trip));
}

/// Bob's home fetches a blob of Alice's in chunks, with a break in between.
#[test]
fn bytes_travel_in_verified_chunks() {
    let dir = tempfile::tempdir().unwrap();
    let (alice, bob) = (open(&dir.path().join("alice")), open(&dir.path().join("bob")));
    let hers = Blobs::open(&alice);
    let bytes = vec![7; 2 * CHUNK_BYTES + 77];
    let blob = hers.import(&bytes).unwrap();
    let known = Blob { hash: *blake3::hash(&bytes).as_bytes(), size: bytes.len() as u64, was_here: true };
    let file = dir.path().join("a.jpg");
    std::fs::write(&file, &bytes).unwrap();
    assert_eq!(hers.import_file(&file).unwrap(), known);
    assert_eq!(hers.import_many(vec![b"small".to_vec()])[0].as_ref().unwrap().size, 5);
    assert_eq!(hers.import_files(&[&file])[0].as_ref().unwrap(), &known);
    assert!(hers.has(&blob.hash) && hers.size(&blob.hash) == Some(blob.size));
    assert_eq!((hers.list().unwrap().len(), hers.total_bytes().unwrap()), (2, blob.size + 5));

    let list = hers.chunk_list(&blob.hash).unwrap();
    assert_eq!((list.len() as u32, &list), (chunk_count(blob.size), &chunk_list_of(&bytes)));
    assert!(verify_list(&blob.hash, blob.size, &list));
    let his = Blobs::open(&bob);
    his.part_begin(&[9; 32], 9).unwrap();
    assert!(his.remove_part(&[9; 32]).unwrap());
    let part = his.part_begin(&blob.hash, blob.size).unwrap();
    assert!(part.needs_list() && part.hash() == blob.hash && part.size() == blob.size);
    part.set_list(&list).unwrap();
    part.write_chunk(0, &hers.read_chunk(&blob.hash, 0).unwrap()).unwrap();
    let wrong = part.write_chunk(1, &vec![8; CHUNK_BYTES]);
    assert!(matches!(wrong, Err(PartError::WrongChunk { index: 1, .. })));
    assert!(!part.progress().is_complete());
    drop((part, his));

    let his = Blobs::open(&bob);
    assert_eq!(his.parts().unwrap().len(), 1);
    let part = his.part_begin(&blob.hash, blob.size).unwrap();
    assert_eq!(part.missing().into_iter().flatten().collect::<Vec<_>>(), [1, 2]);
    for index in [1, 2] {
        part.write_chunk(index, &hers.read_chunk(&blob.hash, index).unwrap()).unwrap();
    }
    assert_eq!(his.finish_many(&[part])[0].as_ref().unwrap().hash, blob.hash);
    assert_eq!(his.read(&blob.hash).unwrap(), bytes);
    let copy = dir.path().join("copy.jpg");
    assert_eq!(his.export(&blob.hash, &copy, false).unwrap(), blob.size);
    assert_eq!(std::fs::read(copy).unwrap(), bytes);

    std::fs::write(hers.path(&blob.hash).unwrap(), vec![8; bytes.len()]).unwrap();
    let report = hers.fsck(&mut |_| true).unwrap();
    assert_eq!((report.checked, report.bad), (2, vec![blob.hash]));
    let good = !his.set_aside(&blob.hash).unwrap();
    #[expect(deprecated, reason = "it was released, and must go on working")]
    let is_removed = his.remove(&blob.hash).unwrap();
    assert!(!hers.has(&blob.hash) && good && is_removed);
}
