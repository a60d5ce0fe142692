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

fn search(text: &str) -> Answer {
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
    catalog.answer(&Query::parse(text).unwrap(), &|_, _| false)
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
        (found.subjects.concat(), found.within.as_deref().map(numbers))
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
fn search_among(pictures: &[(u64, &str)], text: &str) -> Answer {
    let mut texts = Texts::default();
    pictures.iter().zip(0..).for_each(|((_, caption), picture)| texts.add(picture, Field::Caption, caption));
    let mut catalog = Catalog::new(pictures.iter().map(|(day, _)| day * 1_000_000).collect(), texts);
    catalog.set_southern(&[0]);
    catalog.add_label(Field::Place, ["Sydney", "Sídney"], vec![0]);
    let has = |picture, quality| match quality {
        Quality::Stars(stars, _) => picture >= u32::from(stars),
        kind => (picture, kind) == (0, Quality::Film),
    };
    catalog.answer(&Query::parse(text).unwrap().asked_on(20210301), &has)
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
        assert_eq!(numbers(&search_among(&[(20200101, caption), (0, text)], text).hits), [1, 0], "{text}");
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
        assert!(search_among(&[(0, caption)], text).hits.is_empty(), "{text}");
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
        assert_eq!(numbers(&search_among(&YEARS, text).hits), expected, "{text}");
    }
    assert_eq!(search_among(&YEARS, "video of a christmas tree last year").subjects, ["of a christmas tree"]);
}

#[test]
fn a_search_says_how_it_read_the_words_and_which_matched_nothing() {
    let Explanation { read, unmatched, .. } =
        search_among(&YEARS, "dogs in sidney, unicorn summer Juli 1999").explanation;
    let read: Vec<_> = read.iter().map(|it| format!("{}: {}", it.words, it.meaning)).collect();
    let summer = "summer: taken June to August (south of the equator December to February)";
    assert_eq!(read, ["dogs: also dog", "sidney: the place Sydney", summer, "Juli 1999: taken in July 1999"]);
    assert_eq!(unmatched, ["unicorn", "Juli 1999"]);
}

const HOLIDAY: [(u64, &str); 8] = [
    (19850110, "beach"),
    (19991231, "beach with a dog"),
    (20000101, "beach with two dogs and a cat"),
    (20190714, "beach by the cathedral, red car"),
    (20200714, "海滩 狗"),
    (20200105, "海滩"),
    (20190301, "An afternoon without rain"),
    (0, "blue car on the beach"),
];

/// The hits in [`HOLIDAY`], sorted, as digits.
fn holiday(text: &str) -> String {
    let mut found = numbers(&search_among(&HOLIDAY, text).hits);
    found.sort_unstable();
    found.iter().map(u32::to_string).collect()
}

#[track_caller]
fn assert_holidays(cases: &[(&str, &str)]) {
    let mut wrong = Vec::new();
    for (texts, expected) in cases {
        for text in texts.split(';').filter(|text| holiday(text) != *expected) {
            wrong.push(format!("{text}: {}, not {expected}", holiday(text)));
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn negations_leave_pictures_out() {
    assert_holidays(&[
        (
            "beach -dog;-dogs beach;beach –dog;beach !dog;beach without dog;beach without a dog;beach w/o dogs",
            "037",
        ),
        (
            "beach no dog;no dog beach;beach with no dog;beach but not dog;beach NOT dog;beach except for dogs",
            "037",
        ),
        (
            "beach ohne dog;beach kein dog;beach sin dog;beach sans dog;beach pas de dog;beach sem dog;beach não dog",
            "037",
        ),
        ("beach -cat;beach (-cat)", "0137"),
        ("without dog, car;-dog -car", "0456"),
        ("beach without dog or car;beach without dog and car;beach without dog, car;beach -dog -car", "0"),
        ("beach without red car;beach -\"red car\"", "0127"),
        ("beach without cat and with dog", "1"),
        ("beach -1999;beach not in 1999;beach no 1999", "0237"),
        ("beach -videos;beach not in Sydney;beach -sydney", "1237"),
        ("-beach", "456"),
        ("海滩 -狗;没有狗的海滩;海滩不要狗;海滩 无 狗", "5"),
        ("afternoon without rain", "6"),
        ("afternoon -rain;beach without", ""),
        ("fotos no Sydney;beach no Sydney", "0"),
    ]);
}

#[test]
fn or_joins_its_neighbours() {
    assert_holidays(&[
        ("cathedral or dog;cathedral OR a dog;cathedral oder dog;cathedral o dog;cathedral | dog", "123"),
        ("red or blue car", "37"),
        ("beach 1985 or 1999 or 2020", "01"),
        ("狗或cathedral", "34"),
    ]);
}

#[test]
fn spans_of_time_are_understood() {
    assert_holidays(&[
        (
            "before 2000;vor 2000;antes de 2000;avant 2000;until 1999;jusqu'en 1999;1999 or earlier;2000年以前;2000年前",
            "01",
        ),
        ("after 2019;since 2020;since last year;seit Januar 2020;2019年以后;2020年至今", "45"),
        ("after 2019-07-13;since 14 July 2019;since summer 2019", "345"),
        ("1980s;the 1980's;80s;'80s;eighties;1980er Jahre;años 80;années 80;80年代;20世纪八十年代", "0"),
        ("before the 1990s", "0"),
        ("2 years ago;two years ago;vor zwei Jahren;hace 2 años;il y a 2 ans;há dois anos;两年前;前年", "36"),
        ("8 months ago;last 9 months;去年七月;2020年7月;2020年7月14日;二〇二〇年七月十四号;去年夏天", "4"),
        ("between 1999 and 2000;1999年到2000年", "12"),
        ("去年;去年的照片;去年拍的海滩;last year's", "45"),
        ("视频;1985年的视频;视频 1月", "0"),
        ("before 2020 3 stars", "36"),
        ("1985s;13月;before;1000 years ago;999 years ago;before 1800;after 2099;去年后院", ""),
    ]);
}

#[test]
fn ranges_of_days_and_this_day_are_understood() {
    assert_holidays(&[
        (
            "from 1 March 2019 to 14 July 2019;between 1 March 2019 and 14 July 2019;1 March to 14 July 2019;\
            1 March 2019 until 14 July;2019-03-01 to 2019-07-14;vom 1.3.2019 bis 14.7.2019;spring 2019 to summer 2019;\
            del 1 de marzo de 2019 al 14 de julio de 2019;since 1 March 2019 until 14 July 2019",
            "36",
        ),
        ("from 10 July to 14 July;14th to 20th July;July 10 to 14;June to August", "34"),
        ("31 December to 5 January", "125"),
        ("31 December to 5 January 2000;31 December 1999 to 5 January", "12"),
        ("2019 to 2020 4 stars", "456"),
        ("between 2020 and last year", "45"),
        ("on this day;an diesem Tag", "6"),
        ("15 July to 20 July;28 to 14 July", ""),
    ]);

    let today = search_among(&[(20210301, ""), (20200301, "")], "on this day");
    assert_eq!(numbers(&today.hits), [1]);
    assert_eq!(today.explanation.read[0].meaning, "taken on 1 March of earlier years");
}

#[test]
fn show_me_means_nothing_only_at_the_beginning() {
    assert_holidays(&[
        ("show me a dog at the beach;Show me all dogs", "12"),
        ("dog show;show me;dog show me", ""),
    ]);
}

#[test]
fn a_search_without_hits_knows_the_word_that_emptied_it() {
    let emptied_by = |text: &str| search_among(&HOLIDAY, text).explanation.emptied_by;

    assert_eq!(emptied_by("beach dog July 2019 car").as_deref(), Some("July 2019"));
    assert_eq!(emptied_by("dog -beach").as_deref(), Some("-beach"));
    assert_eq!(emptied_by("beach dog"), None);
}

#[test]
fn an_apostrophe_and_an_s_mean_the_owner() {
    let mut texts = Texts::default();
    texts.add(0, Field::Caption, "birthday");
    texts.add(2, Field::Caption, "Grandma's garden");
    let mut catalog = Catalog::new(vec![0; 4], texts);
    catalog.add_label(Field::Person, ["Grandma"], vec![0]);
    catalog.add_label(Field::Person, ["Aunt May"], vec![3]);

    for (text, expected) in [
        ("Grandma's", &[0, 2][..]),
        ("GRANDMA’S birthday", &[0]),
        ("Grandmaʼs birthday", &[0]),
        ("Grandmas birthday", &[0]),
        ("Aunt May's", &[3]),
        ("aunt’s", &[3]),
        ("-Grandma's", &[1, 3]),
    ] {
        let mut found = numbers(&catalog.answer(&Query::parse(text).unwrap(), &|_, _| false).hits);
        found.sort_unstable();
        assert_eq!(found, expected, "{text}");
    }
}

#[test]
fn the_model_is_told_each_alternative_and_nothing_that_is_left_out() {
    let catalog = Catalog::new(vec![0], Texts::default());
    let answer = |text: &str| catalog.answer(&Query::parse(text).unwrap(), &|_, _| false);

    let sofa = answer("dog or cat on a sofa with no red ball -2019 in 2020");
    assert_eq!(sofa.subjects, ["dog on a sofa", "cat on a sofa"]);
    assert_eq!(sofa.unwanted, ["red ball", "2019"]);
    assert_eq!(sofa.unwanted_subjects, ["red ball"]);
    assert_eq!(answer("b or c d or f g or h").subjects.len(), 8);
    assert_eq!(answer("b or c d or f g or h i or j").subjects.len(), 8);

    // What looks like a negation is either followed or named.
    for (text, told) in
        [("beach -dog", "left out"), ("beach - dog", "passed over"), ("cão no parque", "Portuguese")]
    {
        assert!(answer(text).explanation.read[0].meaning.starts_with(told), "{text}");
    }
}
