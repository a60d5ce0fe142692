//! Which entries make a stack, also entries that only a cheat writes.

use crdt::fact::{Image, Shape, Version};
use crdt::id::{ActorId, BlobHash, Digest, HeaderHash, UserId};
use crdt::{FactId, ImageView};
use node::stacks::{Reach, Stacks};

/// As in `crates/sync/node/src/stacks/pairs.rs`.
const FILM_BYTES_MAX: u64 = 32_000_000;
const STEM_FILES_MAX: u32 = 400;

fn file(number: u32) -> BlobHash {
    BlobHash(*blake3::hash(&number.to_le_bytes()).as_bytes())
}

/// An entry of one import. `time` is a time of day, or empty.
fn entry(number: u32, name: &str, time: &str) -> ImageView {
    let media = match name.rsplit('.').next() {
        Some("MOV" | "MP") => "video/quicktime",
        Some("NEF" | "dng") => "image/x-nikon-nef",
        Some("PEF" | "TIF") => "image/tiff",
        _ => "image/jpeg",
    };
    let image = Image {
        name: name.to_owned(),
        hash: file(number),
        size: 1000,
        at: 1,
        shape: Some(Shape { media: media.to_owned(), width: 4, height: 3 }),
        taken: (!time.is_empty()).then(|| format!("2024-07-14T{time}")),
        damaged: false,
        preview: None,
        version: None,
    };
    let (id, user) = (
        FactId { actor: ActorId([1; 16]), seq: number.into(), header: HeaderHash([1; 32]) },
        UserId([1; 32]),
    );
    ImageView { id, name: name.to_owned(), image, user, added_by: user, lamport: 1 }
}

fn version(number: u32, source: u32) -> ImageView {
    let mut view = entry(number, "a.JPG", "10:00:00");
    let (recipe, pixel_engine, encoder) = Default::default();
    let version = Version { source: file(source), recipe, pixel_engine, encoder, pixels: Digest([0; 32]) };
    view.image.version = Some(Box::new(version));
    view
}

fn changed(mut view: ImageView, change: impl FnOnce(&mut ImageView)) -> ImageView {
    change(&mut view);
    view
}

#[test]
fn a_pair_has_one_stem_one_adder_and_one_moment() {
    let other_import = |view| changed(view, |it| it.image.at = 2);
    for (other, is_paired) in [
        (entry(2, "a.NEF", "10:00:00"), true),
        (entry(2, "a.PEF", "10:00:00"), true),
        (other_import(entry(2, "a.MOV", "09:59:55")), true),
        (entry(2, "a.MOV", "09:59:54"), false),
        (entry(2, "b.NEF", "10:00:00"), false),
        (entry(2, "a.TIF", "10:00:00"), false),
        (entry(2, "a.HEIC", "10:00:00"), false),
        (changed(entry(2, "a.NEF", "10:00:00"), |it| it.added_by = UserId([2; 32])), false),
        (changed(entry(2, "a.MOV", "10:00:00"), |it| it.image.size = FILM_BYTES_MAX), true),
        (changed(entry(2, "a.MOV", "10:00:00"), |it| it.image.size = FILM_BYTES_MAX + 1), false),
        // A film in UTC, and files without a date.
        (entry(2, "a.MOV", "04:29:58"), true),
        (entry(2, "a.MOV", "04:20:00"), false),
        (entry(2, "a.NEF", "08:00:00"), false),
        (other_import(entry(2, "a.MOV", "08:00:00")), false),
        (entry(2, "a.MOV", ""), true),
        (other_import(entry(2, "a.MOV", "")), false),
    ] {
        let stacks = Stacks::among([&entry(1, "a.JPG", "10:00:00"), &other]);
        assert_eq!(stacks.top_above(&file(2)), is_paired.then(|| file(1)), "{other:?}");
    }
}

#[test]
fn phones_and_exports_mark_the_names_of_a_pair() {
    for (photo, other, is_paired) in [
        ("PXL_1.RAW-01.COVER.jpg", "PXL_1.RAW-02.ORIGINAL.dng", true),
        ("PXL_1.RAW-01.MP.COVER.jpg", "PXL_1.RAW-02.ORIGINAL.dng", true),
        ("PXL_1.RAW-01.COVER.jpg", "PXL_2.RAW-02.ORIGINAL.dng", false),
        ("PXL_1.MP.jpg", "PXL_1.MP", true),
        ("PXL_1.MP(1).jpg", "PXL_1(1).MP", true),
        ("PXL_1.MP(1).jpg", "PXL_1.MP", false),
        ("IMG_1.HEIC", "IMG_1_HEVC.MOV", true),
        ("img_1.heic", "IMG_1.HEIC.MOV", true),
        ("10.00.01.jpg", "10.00.02.MOV", false),
    ] {
        let stacks = Stacks::among([entry(1, photo, "10:00:00"), entry(2, other, "10:00:00")]);
        assert_eq!(stacks.is_beneath(&file(2)), is_paired, "{photo} {other}");
    }
}

#[test]
fn a_film_without_a_date_pairs_only_where_there_is_no_choice() {
    let (photo, film) = (entry(1, "a.JPG", "10:00:00"), entry(2, "a.MOV", ""));
    for third in [entry(3, "a.JPG", "11:11:11"), entry(3, "a.MOV", ""), entry(3, "a.MOV", "10:00:00")] {
        assert!(!Stacks::among([&photo, &film, &third]).is_beneath(&file(2)), "{third:?}");
    }
}

#[test]
fn no_pairs_are_sought_among_too_many_files_of_one_stem() {
    for (count, beneath) in [(STEM_FILES_MAX, 1), (STEM_FILES_MAX + 1, 0)] {
        let views =
            (0..count).map(|number| entry(number, if number == 0 { "a.NEF" } else { "a.JPG" }, "10:00:00"));
        assert_eq!(Stacks::among(views).entries_beneath(), beneath);
    }
}

#[test]
fn each_reach_takes_its_part_of_a_stack_in_any_order_of_entries() {
    let time = "10:00:00";
    let mut views =
        vec![entry(1, "a.JPG", time), entry(2, "a.NEF", time), version(3, 1), version(4, 3), version(5, 2)];
    for _ in 0..views.len() {
        views.rotate_left(1);
        let stacks = Stacks::among(&views);
        for (chosen, reach, expected) in [
            (1, Reach::Beneath, &[2, 3, 4, 5][..]),
            (2, Reach::Beneath, &[5]),
            (3, Reach::Beneath, &[4]),
            (1, Reach::PairBeneath, &[2]),
            (2, Reach::PairBeneath, &[]),
            (2, Reach::Pair, &[1]),
            (3, Reach::Pair, &[]),
            (4, Reach::Whole, &[1, 2, 3, 5]),
        ] {
            let others = stacks.others([file(chosen)], reach);
            let found: Vec<u32> = (1..=5).filter(|number| others.contains(&file(*number))).collect();
            assert_eq!((&found[..], others.len()), (expected, expected.len()), "{chosen} {reach:?}");
        }
        assert_eq!(stacks.others([file(1), file(3)], Reach::Beneath).len(), 3);
    }
}

#[test]
fn versions_in_a_ring_stay_visible_and_a_long_chain_is_one_stack() {
    let ring = [version(1, 2), version(2, 1), version(3, 3), version(4, 99)];
    assert_eq!(Stacks::among(ring).entries_beneath(), 0);
    let chain = Stacks::among((1..=20_000).map(|number| version(number, number - 1)));
    assert_eq!(chain.top_above(&file(20_000)), Some(file(1)));
    assert_eq!(chain.others((2..=20_000).map(file), Reach::Whole), [file(1)]);
}
