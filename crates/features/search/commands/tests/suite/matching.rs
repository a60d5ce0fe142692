//! `--match`: it selects what `search` finds without the model, and asks where an excluding word may be a typo.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use rand::rngs::StdRng;
use rand::seq::SliceRandom as _;
use rand::{Rng as _, SeedableRng as _};
use serde_json::json;
use testkit::coloured_photos;

use crate::readers::are_installed;
use crate::search::{install_model, names};
use testkit::places::{COLOSSEUM, listed, photo};
use testkit::set_ups::refused;
use testkit::terminal::Person;
use testkit::{Home, World, number};

const PHOTOS: usize = 16;
const SEARCHES: usize = 60;

/// Each photo with all terms that are true of it. A term is a word or a phrase of a search.
type TermsByName = BTreeMap<String, BTreeSet<&'static str>>;

const TERMS: [&str; 16] = [
    "Canon", "Leica", "Rome", "best", "blurred", "harbour", "2019", "2021", "alice", "bob", "unrated",
    "unrated by me", "rated by bob", "rated by me", "4 stars", "red",
];

/// Alice and Bob add photos of two cameras, and tag, caption, date and rate them at random.
fn random_album(world: &World, random: &mut StdRng) -> TermsByName {
    photo(world, "Canon.jpg", &["-Make=Canon", "-Model=EOS R6"]);
    photo(world, "Leica.jpg", &[&COLOSSEUM[..], &["-Model=Leica"]].concat());
    // Only the model can tell that this one is red.
    coloured_photos::photo(world, "plain.jpg", [255, 0, 0], 90, None);

    let mut terms_by_name = TermsByName::new();
    for number in 0..PHOTOS {
        let (name, member) = (format!("p{number}.jpg"), *["alice", "bob"].choose(random).unwrap());
        let (file, terms) =
            [("Canon", &["Canon"][..]), ("Leica", &["Leica", "Rome"]), ("plain", &[])][number % 3];
        let bytes = fs::read(world.path(&format!("{file}.jpg"))).unwrap();
        fs::write(world.path(&name), [&bytes, name.as_bytes()].concat()).unwrap();
        world.home(member).ok(&["add-image", &name]);
        terms_by_name.insert(name, terms.iter().copied().chain([member]).collect());
    }
    world.sync(&["alice", "bob"]);

    let (alice, bob) = (world.home("alice"), world.home("bob"));
    for (name, terms) in &mut terms_by_name {
        let year = *["2019", "2021"].choose(random).unwrap();
        alice.ok(&["set-date", name, "--to", year]);
        terms.insert(year);
        for (word, command) in [
            ("best", ["tag", "best", name]),
            ("blurred", ["tag", "blurred", name]),
            ("harbour", ["caption", name, "The harbour"]),
        ] {
            if random.gen_bool(0.4) {
                bob.ok(&command);
                terms.insert(word);
            }
        }

        let mut stars = Vec::new();
        for (home, term) in [(&alice, "rated by me"), (&bob, "rated by bob")] {
            if random.gen_bool(0.5) {
                let given: usize = random.gen_range(0..=5);
                home.ok(&["rate-image", name, &given.to_string()]);
                stars.push(given);
                terms.insert(term);
            }
        }
        terms.extend((!terms.contains("rated by me")).then_some("unrated by me"));
        terms.extend(stars.is_empty().then_some("unrated"));
        terms.extend(
            (!stars.is_empty() && stars.iter().sum::<usize>() >= 4 * stars.len()).then_some("4 stars"),
        );
    }
    world.sync(&["alice", "bob"]);
    terms_by_name
}

/// A search, and the photos that it should find.
fn random_search(terms_by_name: &TermsByName, random: &mut StdRng) -> (String, BTreeSet<String>) {
    let (mut parts, mut expected) = (Vec::new(), terms_by_name.clone());
    let count = random.gen_range(1..=3);
    for position in 1..=count {
        let [one, other] = [(); 2].map(|()| *TERMS.choose(random).unwrap());
        let (text, keeps): (String, fn(bool, bool) -> bool) = match random.gen_range(0..4) {
            0 => (format!("-\"{one}\""), |one, _| !one),
            1 => (format!("{one} or {other}"), |one, other| one || other),
            // `without` would count for the plain words after it too.
            2 if position == count => (format!("without {one}"), |one, _| !one),
            _ => (one.to_owned(), |one, _| one),
        };
        expected.retain(|_, terms| keeps(terms.contains(one), terms.contains(other)));
        parts.push(text);
    }
    (parts.join(" "), expected.into_keys().collect())
}

fn set_of(home: &Home<'_>, words: &[&str]) -> BTreeSet<String> {
    listed(home, words).into_iter().collect()
}

#[test]
fn match_selects_what_search_finds_without_the_model() {
    if !are_installed(&["exiftool"]) {
        return;
    }
    let (world, mut random) = (World::new(), StdRng::seed_from_u64(number("SEED", 1)));
    let alice = world.home("alice").with_test_model();
    let _peers = [
        alice.up(&["--user", "alice", "--password-file", "pw", "--register"]),
        world.up("bob", &["--register"]),
    ];
    alice.ok(&["create-album", "trip"]);
    alice.ok(&["add-user", "bob"]);
    world.home("bob").ok(&["enter-album", "trip"]);
    let terms_by_name = random_album(&world, &mut random);
    install_model(&world, &alice);
    assert!(!listed(&alice, &["search", "red"]).is_empty(), "the model has no guess that could be left out");

    let searches: Vec<_> = (0..SEARCHES).map(|_| random_search(&terms_by_name, &mut random)).collect();
    assert!(searches.iter().filter(|(_, expected)| !expected.is_empty()).count() > SEARCHES / 3);
    for (text, expected) in &searches {
        assert_eq!(&set_of(&alice, &["get-images", "--match", text]), expected, "{text}");
        assert_eq!(&set_of(&alice, &["search", "--words-only", text]), expected, "{text}");
        if !text.contains("by me") {
            assert_eq!(&set_of(&world.home("bob"), &["get-images", "--match", text]), expected, "{text}");
        }
    }

    // The trash is searched in the same way.
    alice.ok(&["remove-image", "*", "--yes"]);
    for (text, expected) in searches.iter().filter(|(_, expected)| !expected.is_empty()).take(12) {
        alice.ok(&["restore", "--match", text, "--yes"]);
        assert_eq!(&set_of(&alice, &["get-images"]), expected, "{text}");
        alice.ok(&["remove-image", "*", "--yes"]);
    }
}

/// `a.jpg` to `d.jpg`, of which `a.jpg` has the tag `best`.
fn four_photos(world: &World) -> Home<'_> {
    let alice = world.home("alice");
    for name in ["a.jpg", "b.jpg", "c.jpg", "d.jpg"] {
        photo(world, name, &[]);
        alice.ok(&["add-image", name]);
    }
    alice.ok(&["tag", "best", "a.jpg"]);
    alice
}

#[test]
fn words_and_flags_agree_about_the_ratings_of_a_stack() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let alice = four_photos(&world);
    alice.ok(&["filter", "a.jpg", "invert", "--as", "x.jpg"]);
    alice.ok(&["filter", "b.jpg", "invert", "--as", "y.jpg"]);
    assert_eq!(names(&alice, "get-images --match unrated"), "a b c d x y");
    alice.ok(&["rate-image", "x.jpg", "5"]);
    alice.ok(&["rate-image", "b.jpg", "1"]);

    assert_eq!(names(&alice, "get-images --match unrated"), "c d");
    assert_eq!(names(&alice, "get-images --rating none"), "c d");
    assert_eq!(names(&alice, "get-images --match favourites"), names(&alice, "get-images --min-rating 5"));
    assert_eq!(names(&alice, "get-images --match -best --name [abx]*"), "b");

    // The words that were read for the last search do not outlast a change.
    alice.ok(&["untag", "best", "a.jpg"]);
    alice.ok(&["tag", "best", "c.jpg"]);
    assert_eq!(names(&alice, "get-images --match best"), "c");
    alice.ok(&["name-person", "Anna", "d.jpg"]);
    assert_eq!(names(&alice, "get-images --match Anna"), "d");
    alice.ok(&["rename-person", "Anna", "Mum"]);
    assert_eq!(
        [names(&alice, "get-images --match Anna"), names(&alice, "get-images --match Mum")],
        ["", "d"]
    );
    alice.ok(&["rename-image", "d.jpg", "harbour.jpg"]);
    assert_eq!(names(&alice, "get-images --match harbour"), "harbour");
}

#[test]
fn an_excluding_word_that_matches_nothing_is_asked_about() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let alice = four_photos(&world);

    for search in ["-bets", "without bets", "- best", "-\"rated by alcie\""] {
        assert!(refused(&alice, &["remove-image", "--match", search], "usage").contains("--yes"), "{search}");
    }
    refused(&alice, &["export", "out", "--follow", "--match", "-bets"], "usage");
    assert!(alice.names().len() == 4 && !world.path("out").exists());
    let tagged = alice.json(&["tag", "rest", "--match", "-bets"]);
    assert!(tagged["match_doubts"][0].as_str().unwrap().contains("bets"), "{tagged}");

    let mut person = Person::sit(&world, "alice");
    person.line("");
    person.types("/export out --match -bets\r");
    person.until("the question", |screen| screen.has("no image has \"bets\"") && screen.has("Go on?"));
    person.does("yes", "wrote 4 files");

    // A word of a photo in the trash is no typo.
    alice.ok(&["remove-image", "--match", "best"]);
    alice.ok(&["remove-image", "--match", "-best", "--name", "[bc].jpg"]);
    alice.ok(&["purge", "--match", "-best", "--name", "[ab].jpg", "--yes"]);
    assert_eq!(names(&alice, "trash --limit 9").split(' ').collect::<BTreeSet<_>>(), ["a", "c"].into());
}

#[test]
fn a_link_follows_its_search_but_not_past_a_renamed_hidden_or_forgotten_person() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let alice = four_photos(&world);
    alice.ok(&["name-person", "Anna", "b.jpg"]);

    // Nothing can listen on port 0.
    let link = alice.json(&["publish", "linked", "--url", "http://127.0.0.1:0", "--match", "-best -Anna"]);
    let id = link["id"].as_str().unwrap();
    let not_shown =
        || alice.json(&["published", "--change", id, "--all-photos", "--dry-run"])["gained"].take();
    assert_eq!(not_shown(), 2);
    alice.ok(&["tag", "best", "c.jpg"]);
    assert_eq!(not_shown(), 3);
    assert!(alice.ok(&["published"]).contains("--match"));

    for line in [&["rename-person", "Anna", "Mum"][..], &["hide-person", "Anna"], &["forget-person", "Anna"]]
    {
        alice.ok(line);
        assert_eq!(not_shown(), 4, "{line:?}");
        alice.ok(&["undo"]);
        assert_eq!(not_shown(), 3, "{line:?}");
    }
}

#[test]
fn a_limit_that_cuts_through_a_tie_says_so() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let alice = four_photos(&world);
    alice.ok(&["rate-image", "[abc].jpg", "4"]);
    alice.ok(&["rate-image", "d.jpg", "5"]);

    let tie = |limit| alice.json(&["get-images", "--sort", "rating", "--limit", limit])["tie"].take();
    assert_eq!(
        [tie("1"), tie("2"), tie("4")],
        [json!(null), json!({"selected": 1, "left_out": 2}), json!(null)]
    );

    let run = alice.run(&["tag", "paper", "--sort", "rating", "--limit", "3"], "");
    assert!(run.code == 0 && run.err.contains("3 files rank the same"), "{run:?}");
    assert_eq!(names(&alice, "get-images --tag paper"), "a b d");
}

#[test]
fn filter_needs_no_all_beside_a_selection() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let alice = four_photos(&world);

    alice.ok(&["filter", "--tag", "best", "blur", "2"]);
    alice.ok(&["filter", "--match", "-best", "invert"]);
    assert_eq!(listed(&alice, &["get-images", "--filter", "blur"]).len(), 1);
    assert_eq!(listed(&alice, &["get-images", "--filter", "invert"]).len(), 3);
    refused(&alice, &["filter", "invert", "--sort", "name"], "usage");
}
