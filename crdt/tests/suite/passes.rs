//! The quick ways through an album give what its live facts say.

use std::collections::BTreeSet;

use crdt::fact::{Fact, Image, Preview, Role, Shape, Version};
use crdt::id::{BlobHash, Digest};
use crdt::note::{Field, Note};
use crdt::{Album, FactId, FileNumbers};
use proptest::prelude::*;

use crate::checkpoint::through_a_checkpoint;
use crate::world::{AT, meet, peers, pull, role};

/// Three files each have the same first eight bytes.
fn file(number: u8) -> BlobHash {
    let mut bytes = [number; 32];
    bytes[..8].fill((number / 3 + 1).wrapping_mul(37));
    BlobHash(bytes)
}

fn any_fact() -> impl Strategy<Value = Fact> {
    (0..60u8, 0..7usize, any::<[bool; 2]>()).prop_map(|(number, kind, [has_preview, is_version])| {
        let (hash, preview) = (file(number), Preview { hash: file(number + 100), size: 1 });
        let version = Version {
            source: file(200),
            recipe: "grayscale".into(),
            pixel_engine: "1".into(),
            encoder: "1".into(),
            pixels: Digest([1; 32]),
        };
        let media = ["image/jpeg", "image/heic", "video/mp4"].get(kind);
        match kind {
            4 => Fact::Preview { image: hash, preview, at: AT },
            5 => Note::of_file(hash, Field::Comment, Some("nice".into()), AT).into(),
            6 => Note::tag(hash, "beach", true, AT).into(),
            _ => Fact::Image(Image {
                name: format!("{number}.jpg"),
                hash,
                size: 1,
                at: AT,
                shape: media.map(|media| Shape { media: (*media).into(), width: 1, height: 1 }),
                taken: None,
                damaged: false,
                preview: (has_preview && media.is_some()).then_some(preview),
                version: (is_version && media.is_some()).then(|| Box::new(version)),
            }),
        }
    })
}

fn entries(album: &Album) -> Vec<(FactId, Image)> {
    album.elements().filter_map(|it| Some((it.id, album.entry_now(&it.id)?))).collect()
}

fn check_numbers(albums: &[&Album]) {
    let files = BTreeSet::from_iter(albums.iter().flat_map(|album| entries(album)).map(|it| it.1.hash));
    let numbers = FileNumbers::of(albums);
    assert_eq!(numbers.count(), files.len());
    for (number, file) in (0..).zip(files) {
        assert_eq!((numbers.number_of(&file), numbers.file(albums, number)), (Some(number), Some(file)));
    }
    assert_eq!((numbers.number_of(&BlobHash([0; 32])), numbers.number_of(&file(200))), (None, None));
}

fn check(album: &Album) {
    check_numbers(&[album]);
    let entries = entries(album);
    let files_where = |has: fn(&Image) -> bool| {
        let mut files = Vec::from_iter(entries.iter().filter(|it| has(&it.1)).map(|it| it.1.hash));
        files.sort();
        files
    };
    assert_eq!(Vec::from_iter(album.files()), Vec::from_iter(BTreeSet::from_iter(files_where(|_| true))));
    assert_eq!(Vec::from_iter(album.named_glances().map(|it| it.0.file)), files_where(|_| true));
    assert_eq!(Vec::from_iter(album.lacking_previews().map(|it| it.hash)), files_where(Image::lacks_preview));
    let versions = album.versions_from(file(10)).map(|it| it.1.hash);
    assert_eq!(Vec::from_iter(versions), files_where(|it| it.version.is_some() && it.hash >= file(10)));
    for (_, image) in &entries {
        let picture = image.preview.map_or(image.hash, |preview| preview.hash);
        assert!(album.files_shown_by(picture).any(|file| file == image.hash));
    }
    let count = album.received() / 2;
    let later = BTreeSet::from_iter(album.ops().skip(count as usize).map(|op| op.hash));
    let mut new = Vec::from_iter(album.elements().filter(|it| later.contains(&it.id.header)));
    assert_eq!(Vec::from_iter(album.live_after(count).map(|it| it.1)), new);
    new.retain(|it| matches!(it.fact, Fact::Image(_) | Fact::Note(Note { field: Field::Comment, .. })));
    assert_eq!(Vec::from_iter(album.live_images_and_comments_after(count).map(|it| it.1)), new);
}

proptest! {
    #![proptest_config(crate::notes::config())]

    #[test]
    fn passes_agree_with_the_live_facts_amid_removals_held_ops_and_restarts(
        steps in proptest::collection::vec((0..2usize, 0..8u8, proptest::collection::vec(any_fact(), 1..30)), 1..14),
    ) {
        let mut all = peers(&[(b'A', Role::Contributor)]);
        for (who, act, facts) in steps {
            let who = if all[who].album.may(&all[who].author.user(), Role::Contributor) { who } else { 0 };
            all[who].write(&facts, &[]);
            match act {
                0 | 1 => entries(&all[0].album).into_iter().step_by(9).for_each(|it| drop(all[0].kill(it.0))),
                2 | 3 => pull(&mut all, who, 1 - who),
                4 => all[who].album = through_a_checkpoint(&all[who].album),
                5 => drop(all[0].say(role(b'A', Role::Viewer))),
                _ => check(&all[who].album),
            }
        }
        check_numbers(&[&all[0].album, &all[1].album]);
        meet(&mut all);
        all.iter().for_each(|peer| check(&peer.album));
    }
}
