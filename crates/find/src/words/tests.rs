//! Searches in a small catalog.

use super::*;

/// When each picture was taken, its name and its caption.
const PICTURES: [(u64, &str, &str); 7] = [
    (20190503, "IMG_2041.jpg", "A dog on the beach"),
    (20190714, "beach-day.jpg", ""),
    (20240714, "IMG_2019.jpg", "Aunt May in a red car"),
    (20240801, "DSC0042.jpg", "A red house, a blue car"),
    (20230714, "夜.jpg", "東京タワーの夜景"),
    (0, "scan.png", "Crème brûlée, Rome 2019"),
    (20250101, "x.jpg", "Beaches"),
];

fn search(text: &str) -> Found {
    let mut texts = Texts::default();
    for ((_, name, caption), picture) in PICTURES.into_iter().zip(0..) {
        texts.add(picture, Field::Name, name);
        texts.add(picture, Field::Caption, caption);
    }
    texts.add(4, Field::Tag, "beach");
    texts.add(3, Field::Comment, "Is that near the beach?");
    let mut catalog = Catalog::new(PICTURES.map(|(day, ..)| day * 1_000_000).to_vec(), texts);
    catalog.add_label(Field::Place, ["Rome", "Roma"], vec![0, 2]);
    catalog.add_label(Field::Place, ["New York City", "New York", "Big Apple"], vec![3]);
    catalog.add_label(Field::Member, ["bob"], vec![1, 2]);
    catalog.add_label(Field::Camera, ["Apple"], vec![4]);
    catalog.search(&Query::parse(text).unwrap())
}

fn numbers(hits: &[Hit]) -> Vec<u32> {
    hits.iter().map(|hit| hit.picture).collect()
}

#[track_caller]
fn assert_finds(text: &str, expected: &[u32]) {
    assert_eq!(numbers(&search(text).hits), expected, "{text}");
}

#[test]
fn words_are_found_by_their_beginnings_and_all_must_be_there() {
    assert_finds("CREME brul", &[5]);
    assert_finds("reme", &[]);
    assert_finds("dog car", &[]);
    assert_finds("img_2041", &[0]);
    assert_finds("IMG2041.JPG", &[0]);
    assert_finds("2041", &[0]);
    assert_finds("day-beach", &[]);
    assert_finds("jpg-a", &[]);
    assert_finds("タワー", &[4]);
    assert_finds("京東", &[]);
    assert_finds("photos of a dog at a beach", &[0]);
    assert_finds("the", &[0, 3]);
}

#[test]
fn the_best_come_first() {
    // A tag, a caption, a name, a comment, the beginning of a word.
    assert_finds("beach", &[4, 0, 1, 3, 6]);
    assert_finds("red", &[3, 2]);
    assert_finds("red car", &[2, 3]);
}

#[test]
fn a_date_may_also_be_plain_words() {
    assert_finds("july 2024", &[2]);
    assert_finds("14 july", &[2, 4, 1]);
    assert_finds("2019-07-14", &[1]);
    assert_finds("2019", &[1, 0, 5, 2]);
    assert_finds("may", &[2, 0]);
    assert_finds("Rome 2019", &[5, 0, 2]);
    assert_finds("july 2022", &[]);
}

#[test]
fn other_names_of_a_place_count_only_in_full() {
    assert_finds("roma", &[2, 0]);
    assert_finds("york", &[3]);
    assert_finds("big apple", &[3]);
    assert_finds("big", &[]);
    assert_finds("apple", &[4]);
}

#[test]
fn a_hit_tells_what_matched() {
    let matched: Vec<_> = search("bob roma july car").hits[0].matched.iter().map(Field::name).collect();
    assert_eq!(matched, ["caption", "member", "place", "date"]);
}

#[test]
fn circumstances_are_told_from_what_is_to_be_seen() {
    let split = |text| {
        let found = search(text);
        (found.rest, found.within.as_deref().map(numbers))
    };
    assert_eq!(split("Cat on a sofa in Roma, July 2024"), ("Cat on a sofa".into(), Some(vec![2])));
    assert_eq!(split("new york taxi"), ("taxi".into(), Some(vec![3])));
    assert_eq!(split("photos by bob"), (String::new(), Some(vec![1, 2])));
    assert_eq!(split("cat 1999"), ("cat".into(), Some(vec![])));
    for text in ["a new apple", "protest march", "rom"] {
        assert_eq!(split(text), (text.into(), None));
    }
}

/// Searches pictures with these days and captions. The first is a film from Sydney, and each has as many stars as its number.
fn search_among(pictures: &[(u64, &str)], text: &str) -> (Found, Explanation) {
    let mut texts = Texts::default();
    pictures.iter().zip(0..).for_each(|((_, caption), picture)| texts.add(picture, Field::Caption, caption));
    let mut catalog = Catalog::new(pictures.iter().map(|(day, _)| day * 1_000_000).collect(), texts);
    catalog.set_southern(&[0]);
    catalog.add_label(Field::Place, ["Sydney", "Sídney"], vec![0]);
    let has = |picture, quality| match quality {
        Quality::Stars(stars) => picture >= u32::from(stars),
        kind => (picture, kind) == (0, Quality::Film),
    };
    catalog.search_with(&Query::parse(text).unwrap().asked_on(20210301), &has)
}

#[test]
fn other_forms_and_parts_of_words_come_after_better_hits() {
    for (text, caption) in [
        ("بحر", "غروب على البحر"),
        ("البحر", "بحر هادئ"),
        ("ירושלים", "טיול בירושלים"),
        ("בירושלים", "נסיעה לירושלים"),
        ("여행", "제주도가족여행"),
        ("바다에서", "바다"),
        ("geburtstag", "Kindergeburtstagstorte"),
        ("Hunde", "Schäferhund"),
        ("see", "Bodensee"),
        ("Häuser", "Haus"),
        ("Fruehstueck", "Frühstück"),
        ("dogs", "our dog at the beach"),
        ("Anna's", "Anna"),
        ("puppy", "puppies"),
        ("babies", "baby"),
        ("leaves", "a leaf"),
        ("children", "a child"),
        ("chevaux", "un cheval"),
        ("flores", "una flor"),
        ("cães", "o cão"),
        ("собаки", "с собакой"),
    ] {
        assert_eq!(numbers(&search_among(&[(20200101, caption), (0, text)], text).0.hits), [1, 0], "{text}");
    }
    let endless = "x".repeat(200) + "geburtstag";
    for (text, caption) in [
        ("rain", "train"),
        ("cat", "vacation"),
        ("care", "car"),
        ("cars", "carpet"),
        ("2041", "1992041"),
        ("حر", "سحر"),
        ("geburtstag", &endless),
    ] {
        assert!(search_among(&[(0, caption)], text).0.hits.is_empty(), "{text}");
    }
}

const YEARS: [(u64, &str); 6] = [
    (20190110, ""),
    (20190714, "dog"),
    (20191225, ""),
    (20190920, "End of summer"),
    (20200714, ""),
    (0, "Christmas tree"),
];

#[test]
fn seasons_feasts_kinds_and_stars_are_understood() {
    for (text, expected) in [
        ("summer 2019", &[3, 1, 0][..]),
        ("winter", &[2]),
        ("last year", &[4]),
        ("christmas", &[2, 5]),
        ("Fotos vom Juli 2019", &[1]),
        ("videos", &[0]),
        ("5 stars", &[5]),
        ("3+ Sterne im Juli", &[4]),
        ("6 stars", &[]),
    ] {
        assert_eq!(numbers(&search_among(&YEARS, text).0.hits), expected, "{text}");
    }
    assert_eq!(search_among(&YEARS, "video of a christmas tree last year").0.rest, "of a christmas tree");
}

#[test]
fn a_search_says_how_it_read_the_words_and_which_matched_nothing() {
    let (_, Explanation { read, unmatched }) =
        search_among(&YEARS, "dogs in sidney, unicorn summer Juli 1999");
    let read: Vec<_> = read.iter().map(|it| format!("{}: {}", it.words, it.meaning)).collect();
    let summer = "summer: taken June to August (south of the equator December to February)";
    assert_eq!(read, ["dogs: also dog", "sidney: the place Sydney", summer, "Juli 1999: taken in July 1999"]);
    assert_eq!(unmatched, ["unicorn", "Juli 1999"]);
}
