//! Damaged packs, renamed files, and the keys of outsiders' log files.

use crdt::fact::{Fact, Role};
use crdt::id::BlobHash;
use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;
use vault_format::*;

use crate::world::*;

/// A pack of blobs that share segments of the cipher, and cross their borders.
fn pack_of_blobs(rng: &mut ChaCha8Rng) -> (Vec<Vec<u8>>, Pack, Vec<u8>) {
    let lengths = [100, 30_000, 35_436, 1, 70_000, 9_000];
    let blobs: Vec<Vec<u8>> =
        lengths.iter().map(|length| (0..*length).map(|_| rng.r#gen()).collect()).collect();
    let piece = |blob: &Vec<u8>| Piece {
        blob: BlobHash(blake3::hash(blob).into()),
        size: blob.len() as u64,
        part: 0,
    };

    let mut next_blobs = blobs.iter();
    let read = |_: &Piece, to: &mut Vec<u8>| next_blobs.next().map(|blob| to.extend(blob));
    let (pack, file) = Pack::seal(blobs.iter().map(piece).collect(), read, rng).unwrap();

    (blobs, pack, file)
}

/// For each blob, the places in the file that have its bytes. A tag of 16 bytes follows each 64 KiB.
fn places_in_file(blobs: &[Vec<u8>]) -> Vec<Vec<usize>> {
    let mut places = (0..).map(|plain: usize| plain + plain / 65_536 * 16);
    blobs.iter().map(|blob| places.by_ref().take(blob.len()).collect()).collect()
}

fn saved_blobs(pack: &Pack, file: Vec<u8>) -> Vec<Vec<u8>> {
    Salvage::of(pack, file).pieces().into_iter().map(|(_, bytes)| bytes.to_vec()).collect()
}

#[test]
fn a_flipped_bit_or_a_cut_costs_only_the_blobs_whose_bytes_it_hits() {
    let mut rng = ChaCha8Rng::seed_from_u64(0);
    let (blobs, pack, file) = pack_of_blobs(&mut rng);
    let places = places_in_file(&blobs);
    let blobs_where = |is_intact: &dyn Fn(&Vec<usize>) -> bool| -> Vec<Vec<u8>> {
        blobs
            .iter()
            .zip(&places)
            .filter(|(_, places)| is_intact(places))
            .map(|(blob, _)| blob.clone())
            .collect()
    };

    let borders = [0, 99, 100, 65_535, 65_536, 65_551, 65_552, 65_553, file.len() - 17, file.len() - 1];
    let others: Vec<usize> = (0..40).map(|_| rng.gen_range(0..file.len())).collect();
    for at in borders.into_iter().chain(others) {
        let mut flipped = file.clone();
        flipped[at] ^= 0x10;
        assert!(
            saved_blobs(&pack, flipped) == blobs_where(&|places| !places.contains(&at)),
            "a flip at {at}"
        );

        let cut = file[..at].to_vec();
        assert!(saved_blobs(&pack, cut) == blobs_where(&|places| places.last() < Some(&at)), "a cut at {at}");
    }

    assert!(saved_blobs(&pack, [&file[..], b"appended"].concat()) == blobs);
}

#[test]
fn a_new_pack_has_only_what_is_wanted_and_surely_intact() {
    let mut rng = ChaCha8Rng::seed_from_u64(1);
    let (blobs, pack, mut file) = pack_of_blobs(&mut rng);
    file[0] ^= 1;

    let (new_pack, new_file) = Salvage::of(&pack, file).repack(|piece| piece.size != 1, &mut rng).unwrap();
    let opened =
        new_pack.open(new_file, |_| true, |pieces| pieces.iter().map(|(_, bytes)| bytes.to_vec()).collect());
    assert!(opened == Some([1, 2, 4, 5].map(|index| blobs[index].clone()).to_vec()));

    // The chunk list of a film has no hash of its own here, so it is offered for checking, but not sealed again.
    let part = Piece { blob: BlobHash([0; 32]), size: PACK_BYTES as u64 + 1, part: 0 };
    let read = |piece: &Piece, to: &mut Vec<u8>| {
        to.resize(piece.bytes(), 7);
        Some(())
    };
    let (pack, mut file) = Pack::seal(vec![part], read, &mut rng).unwrap();
    file[0] ^= 1;

    let salvage = Salvage::of(&pack, file);
    assert_eq!(salvage.pieces().len(), 1);
    assert!(salvage.repack(|_| true, &mut rng).is_none());
}

#[test]
fn a_file_is_found_under_the_names_that_sync_programs_give_it() {
    let name = Name::of(b"a file");
    let hex = name.0.hex();
    let renamed = [
        format!("log/{hex} (2)"),
        format!("log/{hex}.sync-conflict-20260101-120000-ABCDEFG"),
        format!("log/{hex} (conflicted copy 2026-01-01 120000)"),
        format!("log/{hex}-LAPTOP"),
        format!("log/Copy of {hex}"),
        format!("log (1)/{}", hex.to_uppercase()),
    ];
    for path in renamed {
        let mut listing = Listing::default();
        listing.add(path.clone(), Some(6));
        listing.add(name.copy_path(), Some(6));
        listing.add(format!("log/@eaDir/{hex}@SynoEAStream"), Some(6));
        listing.add("log/notes.txt".to_owned(), Some(7));

        assert_eq!(listing.paths_to_try(&name, Some(6)), [name.copy_path(), path]);
        assert_eq!(listing.paths_to_try(&name, Some(7)).last().unwrap(), "log/notes.txt");
    }

    assert_eq!(Name::from_path(&name.copy_path()), None, "older programs ignore the copies");
    assert!(Listing::is_variant_of("log (1)", "log") && !Listing::is_variant_of("logos", "log"));
}

#[test]
fn a_new_member_can_read_what_a_former_one_has_written() {
    let mut alice = Device::owner();
    let grant = |user| {
        let user = author(user).certificate.user();
        Fact::Grant { user, role: Role::Contributor, name: "member".into(), at: 0, invite: None }
    };
    alice.edit(grant(1));
    alice.visit();

    // Bob writes on, unaware of his removal.
    let mut bob = Device::new(1, alice.album.id(), &alice.folder);
    bob.read();
    alice.edit(Fact::Role { user: bob.author.certificate.user(), role: Role::None, at: 0 });
    bob.add_photo();
    bob.visit();

    alice.folder.extend(bob.folder);
    alice.edit(grant(2));
    alice.visit();

    let carol = Device::recovered(2, alice.album.id(), &alice.folder);
    assert_eq!(carol.catalog.unread(&carol.album), []);
    assert_eq!(carol.album.held_images(), 1);
}

#[test]
fn a_damaged_log_file_stays_unreadable_while_it_is_tried_again() {
    let mut alice = Device::owner();
    alice.visit();
    let mut damaged = alice.folder.clone();
    damaged.values_mut().for_each(|bytes| bytes[900] ^= 1);

    let mut reader = Device::recovered(0, alice.album.id(), &damaged);
    reader.catalog.try_again();
    assert_eq!(reader.catalog.unreadable().count(), 1);

    reader.folder = alice.folder;
    reader.read();
    assert_eq!(reader.catalog.unreadable().count(), 0);
    assert_eq!(reader.album.digest(), alice.album.digest());
}
