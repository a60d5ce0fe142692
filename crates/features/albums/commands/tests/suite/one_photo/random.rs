//! Two people change photos at random on three computers, and every list and count has to equal the model's.
//!
//! `CALOTYPE_SEED` and `CALOTYPE_STEPS` choose another run. `all/agreeing.spec.js` of the gallery's tests does the same in a browser.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rand::rngs::StdRng;
use rand::seq::IteratorRandom as _;
use rand::{Rng as _, SeedableRng as _};
use serde_json::Value;
use testkit::{Home, Up, World};

use super::model::{Album, Change, Held, List, Single};
use super::{json, names, says};

/// Each with its user. The laptop's clock is two days ahead.
const COMPUTERS: [(&str, &str); 3] = [("alice", "alice"), ("laptop", "alice"), ("bob", "bob")];
const TOWNS: [&str; 3] = ["Oslo", "Lima", "Nairobi"];
/// Every text that is typed begins with this, and ends with its step and a letter.
const MARK: &str = "zqx";

#[derive(Debug, Clone, Copy, PartialEq)]
enum Act {
    Set(Single),
    Tag,
    Untag,
    Name,
    Rate,
    Comment,
    Look,
    Copy,
    Remove,
    Restore,
}

#[rustfmt::skip]
const ACTS: [Act; 16] = [
    Act::Set(Single::Date), Act::Set(Single::Place), Act::Set(Single::Turn), Act::Set(Single::Caption), Act::Set(Single::Caption),
    Act::Tag, Act::Untag, Act::Name, Act::Rate, Act::Comment, Act::Look, Act::Copy, Act::Copy, Act::Copy, Act::Remove, Act::Restore,
];

#[derive(Debug, Clone, Copy)]
struct Move {
    step: u64,
    act: Act,
    computer: &'static str,
    user: &'static str,
    photo: &'static str,
    /// The position of an album that has the photo.
    album: usize,
    is_in_photos: bool,
}

struct Game<'a> {
    world: &'a World,
    random: StdRng,
    albums: Vec<Album>,
    peers: BTreeMap<&'static str, Up>,
    /// All texts that have ever been in one of Bob's albums, and likewise for Alice.
    told: BTreeMap<&'static str, BTreeSet<String>>,
}

fn start_peer(world: &World, computer: &str) -> Up {
    match computer {
        "laptop" => world.home(computer).later(Duration::from_hours(48)).up(&[]),
        // With a variable it is a process, which can be killed.
        _ => world.home(computer).up_with(&[], &[("NO_COLOR", "1")]),
    }
}

impl<'a> Game<'a> {
    fn new(world: &'a World, seed: u64) -> Self {
        let (alice, bob) = (world.home("alice"), world.home("bob"));
        let first_peers = world.trip(&["alice", "bob"]);
        for line in ["create-album club", "add-user bob --role viewer", "create-album camera"] {
            says(&alice, line);
        }
        testkit::stacks::add_stacks(world, &alice);
        world.image("bobs.bmp", 7);
        for line in ["enter-album club", "create-album shoebox", "add-image bobs.bmp"] {
            says(&bob, line);
        }
        says(&alice, "copy-image DSC_1.JPG --to trip");
        testkit::accounts::words(world, &alice);
        testkit::accounts::recover(world, "laptop");
        testkit::members::end_all(first_peers);

        let peers = COMPUTERS.map(|(computer, _)| (computer, start_peer(world, computer))).into();
        for album in ["camera", "trip", "club"] {
            says(&world.home("laptop"), &format!("enter-album {album}"));
        }

        let album = |name, members, writers, photos: &[&'static str]| Album {
            name,
            members,
            writers,
            photos: photos.iter().map(|photo| (*photo, Held::default())).collect(),
        };
        let albums = vec![
            album("camera", &["alice"], &["alice"], &["DSC_1.JPG", "IMG_1.JPG", "single.bmp"]),
            album("trip", &["alice", "bob"], &["alice", "bob"], &["DSC_1.JPG"]),
            album("club", &["alice", "bob"], &["alice"], &[]),
            album("shoebox", &["bob"], &["bob"], &["bobs.bmp"]),
        ];
        Game { world, random: StdRng::seed_from_u64(seed), albums, peers, told: BTreeMap::new() }
    }

    fn pick<T>(&mut self, choices: impl IntoIterator<Item = T>) -> Option<T> {
        choices.into_iter().choose(&mut self.random)
    }

    fn one_in(&mut self, count: u64) -> bool {
        self.random.gen_range(0..count) == 0
    }

    /// `None` if the act that was drawn is not possible now.
    fn draw(&mut self, step: u64) -> Option<Move> {
        let ((computer, user), act) = (self.pick(COMPUTERS)?, self.pick(ACTS)?);

        let mut choices = Vec::new();
        for (at, album) in self.albums.iter().enumerate() {
            let allowed = match act {
                Act::Rate | Act::Comment | Act::Copy => album.members,
                // Alice owns the shared albums. Bob may remove only what he has added.
                Act::Remove | Act::Restore => &album.members[..1],
                _ => album.writers,
            };
            let photos = album
                .photos
                .iter()
                .filter(|(_, held)| allowed.contains(&user) && held.is_in_trash == (act == Act::Restore));
            choices.extend(photos.map(|(photo, _)| (at, *photo)));
        }
        let (album, photo) = self.pick(choices)?;

        let may_be_in_photos = match act {
            Act::Comment | Act::Look | Act::Copy | Act::Restore => false,
            Act::Remove => user == "alice",
            _ => true,
        };
        Some(Move {
            step,
            act,
            computer,
            user,
            photo,
            album,
            is_in_photos: may_be_in_photos && self.one_in(2),
        })
    }

    /// The photo in each album that a move changes.
    fn reached(&mut self, it: Move) -> impl Iterator<Item = &mut Held> {
        self.albums.iter_mut().enumerate().filter_map(move |(at, album)| {
            let allowed = if it.act == Act::Rate { album.members } else { album.writers };
            let held = album.photos.get_mut(it.photo)?;
            (at == it.album || (it.is_in_photos && allowed.contains(&it.user) && !held.is_in_trash))
                .then_some(held)
        })
    }

    fn flag(&self, it: Move) -> String {
        if it.is_in_photos {
            "--all-albums".to_owned()
        } else {
            format!("--album {}", self.albums[it.album].name)
        }
    }

    /// Makes a move in the model, and returns its command. `None` if it would change nothing.
    fn plan(&mut self, it: Move) -> Option<String> {
        let Move { photo, user, step, .. } = it;
        let text = format!("{MARK}{step}e");
        let own = self.albums[it.album].photos[photo].clone();

        Some(match it.act {
            Act::Set(detail) => self.plan_single(it, detail, text)?,
            Act::Tag => {
                self.reached(it).for_each(|held| held.tags.extend([text.clone()]));
                format!("tag {text} {photo}")
            }
            Act::Untag => {
                let tag = self.pick(own.tags)?;
                self.reached(it).for_each(|held| held.tags.retain(|other| *other != tag));
                format!("untag {tag} {photo}")
            }
            Act::Name => {
                self.reached(it).for_each(|held| held.people.extend([text.clone()]));
                format!("name-person {text} {photo}")
            }
            Act::Rate => {
                let stars = self.pick((1..=5).filter(|stars| own.stars.get(user) != Some(stars)))?;
                if it.is_in_photos {
                    let left = self.albums.iter_mut().filter_map(|album| album.photos.get_mut(photo));
                    left.for_each(|held| held.stars.retain(|other, _| *other != user));
                }
                self.reached(it).for_each(|held| held.stars.extend([(user, stars)]));
                format!("rate-image {photo} {stars}")
            }
            Act::Comment => {
                self.reached(it).for_each(|held| held.comments.push(text.clone()));
                format!("comment {photo} {text}")
            }
            Act::Look if own.has_look => return None,
            Act::Look => {
                self.reached(it).for_each(|held| held.has_look = true);
                format!("filter {photo} invert --show")
            }
            Act::Copy => {
                let is_open =
                    |album: &Album| album.writers.contains(&user) && !album.photos.contains_key(photo);
                let open: Vec<usize> =
                    (0..self.albums.len()).filter(|at| is_open(&self.albums[*at])).collect();
                let at = self.pick(open)?;
                let to = &mut self.albums[at];

                let mut copy = Held { comments: Vec::new(), ..own };
                copy.stars.retain(|rater, _| to.members.contains(rater));
                to.photos.insert(photo, copy);
                format!("copy-image {photo} --comments none --to {}", to.name)
            }
            Act::Remove | Act::Restore => {
                self.reached(it).for_each(|held| held.is_in_trash = it.act == Act::Remove);
                format!("{} {photo}", if it.act == Act::Remove { "remove-image" } else { "restore" })
            }
        })
    }

    fn plan_single(&mut self, it: Move, detail: Single, text: String) -> Option<String> {
        let photo = it.photo;
        let (value, line) = match detail {
            Single::Caption => (text.clone(), format!("caption {photo} {text}")),
            Single::Date => {
                let date = format!("{}-03-04T05:06:07", 1000 + it.step);
                (date.clone(), format!("set-date {photo} --to {date}"))
            }
            Single::Place => {
                let town = self.pick(TOWNS)?;
                let is_there =
                    |held: &mut Held| held.changes.get(&detail).is_some_and(|change| change.value == town);
                if self.reached(it).any(is_there) {
                    return None;
                }
                (town.to_owned(), format!("set-place {photo} --to {town}"))
            }
            // A turn starts from what is in sight.
            Single::Turn => {
                let listed = listed_photos(&self.world.home(it.computer), &self.flag(it));
                let turn = (listed[photo]["turn"].as_u64().unwrap_or(0) + 90) % 360;
                (turn.to_string(), format!("turn {photo} right"))
            }
        };

        let seen = List::of_user(&self.albums, it.user).seen(photo, detail);
        let change = Change { value, step: it.step, seen };
        self.reached(it).for_each(|held| held.changes.extend([(detail, change.clone())]));
        Some(line)
    }

    fn play(&mut self, step: u64) {
        let before = self.albums.clone();
        let (it, line) = loop {
            if let Some(it) = self.draw(step)
                && let Some(line) = self.plan(it)
            {
                break (it, line);
            }
        };
        println!("--- {it:?}");

        let home = self.world.home(it.computer);
        let reply = says(&home, &format!("{line} {} --yes", self.flag(it)));
        assert!(counts_in(&reply).all(|count| count <= 1), "one photo was changed: {reply}");

        if it.computer != "laptop" && self.one_in(8) {
            self.peers.remove(it.computer).unwrap().kill();
            self.peers.insert(it.computer, start_peer(self.world, it.computer));
        }
        self.settle(it.computer);
        let last_line = says(&home, &format!("log -n 1 --album {}", self.albums[it.album].name));
        assert!(counts_in(&last_line).all(|count| count <= 1), "{last_line}");

        if self.one_in(5) {
            let reply = says(&home, "undo --yes");
            assert!(counts_in(&reply).all(|count| count <= 1), "one photo was changed back: {reply}");

            let after = std::mem::replace(&mut self.albums, before);
            if it.act == Act::Copy {
                self.redo_copy(&home, after);
            }
            self.settle(it.computer);
        }
    }

    /// The model has no trash that only one member sees, so an undone copy is done again.
    fn redo_copy(&mut self, home: &Home<'_>, after: Vec<Album>) {
        let (album, _) = self.albums.iter().zip(&after).find(|(album, changed)| album != changed).unwrap();
        let flag = format!("--album {}", album.name);
        assert_eq!(listed_photos(home, &flag).len(), album.shown().count());

        let log = json(home, &format!("log -n 1 {flag}"));
        says(home, &format!("undo {} --yes", log["entries"][0]["id"].as_str().unwrap()));
        self.albums = after;
    }

    /// Syncs, and compares all computers with the model.
    fn settle(&mut self, changed_on: &str) {
        for computer in [changed_on].into_iter().chain(COMPUTERS.map(|(computer, _)| computer)) {
            let user = if computer == "bob" { "bob" } else { "alice" };
            for album in List::of_user(&self.albums, user).albums {
                says(&self.world.home(computer), &format!("sync --album {} --timeout 60s", album.name));
            }
        }

        for album in &self.albums {
            let texts = format!("{:?}", album.photos);
            for member in album.members {
                self.told.entry(member).or_default().extend(marks_in(&texts));
            }
        }
        for (computer, user) in COMPUTERS {
            self.check(computer, user);
        }
    }

    fn check(&self, computer: &str, user: &str) {
        let home = self.world.home(computer);
        let all = List::of_user(&self.albums, user);
        check_list(&home, &all, "--all-albums", user);

        let (cards, trashes) = (json(&home, "list"), json(&home, "trash --all-albums"));
        for album in &all.albums {
            let (list, flag) = (List { albums: vec![album] }, format!("--album {}", album.name));
            let listed = check_list(&home, &list, &flag, user);
            for (photo, held) in album.shown() {
                let comments = listed[photo]["comments"].as_array().into_iter().flatten();
                let comments: BTreeSet<&str> =
                    comments.map(|comment| comment["text"].as_str().unwrap()).collect();
                assert_eq!(comments, held.comments.iter().map(String::as_str).collect(), "{photo} {flag}");
                assert_eq!(listed[photo]["stack"]["shows"].is_object(), held.has_look, "{photo} {flag}");
            }

            let card =
                cards["albums"].as_array().unwrap().iter().find(|card| card["name"] == album.name).unwrap();
            assert_eq!(card["photos"], album.shown().count(), "{flag}");
            let trash = &trashes["albums"]
                .as_array()
                .unwrap()
                .iter()
                .find(|trash| trash["name"] == album.name)
                .unwrap();
            assert_eq!(trash["removed"], list.trashed().len(), "{flag}");
        }
        assert_eq!(trashes["removed"], all.trashed().len());
    }

    /// Reads the bytes of a home, so that it also finds what no command would show.
    fn check_what_is_stored(&self, computer: &str, user: &str) {
        let files = ["calotype.db", "calotype.db-wal"]
            .map(|name| std::fs::read(self.world.path(computer).join(name)).unwrap_or_default());
        let stored: BTreeSet<String> = marks_in(&String::from_utf8_lossy(&files.concat())).collect();
        assert_eq!(stored, self.told[user], "the texts on the computer {computer}");
    }
}

fn marks_in(text: &str) -> impl Iterator<Item = String> {
    let steps = text.split(MARK).skip(1).filter_map(|rest| rest.split_once('e')?.0.parse::<u64>().ok());
    steps.map(|step| format!("{MARK}{step}e"))
}

/// Each number that a text gives of photos or images.
fn counts_in(text: &str) -> impl Iterator<Item = u64> {
    let words: Vec<&str> = text.split_whitespace().collect();
    let counted =
        words.windows(2).filter(|pair| pair[1].starts_with("photo") || pair[1].starts_with("image"));
    counted.filter_map(|pair| pair[0].parse().ok()).collect::<Vec<_>>().into_iter()
}

fn listed_photos(home: &Home<'_>, flag: &str) -> BTreeMap<String, Value> {
    let mut list = json(home, &format!("get-images --stacks {flag}"));
    let Value::Array(images) = list["images"].take() else { panic!("no list") };
    assert_eq!(list["total"], images.len());
    images.into_iter().map(|image| (image["name"].as_str().unwrap().to_owned(), image)).collect()
}

fn check_list(home: &Home<'_>, list: &List<'_>, flag: &str, user: &str) -> BTreeMap<String, Value> {
    let mut listed = listed_photos(home, flag);
    assert_eq!(listed.keys().map(String::as_str).collect::<BTreeSet<_>>(), list.photos(), "{flag}");
    for town in TOWNS {
        for photo in names(home, &format!("get-images --stacks --place {town} {flag}")) {
            let earlier = listed
                .get_mut(&photo)
                .unwrap()
                .as_object_mut()
                .unwrap()
                .insert("town".to_owned(), town.into());
            assert_eq!(earlier, None, "{photo} {flag} is in two places");
        }
    }

    if flag == "--all-albums" {
        let all_held = list.albums.iter().flat_map(|album| album.shown());
        let people: BTreeSet<&String> = all_held.flat_map(|(_, held)| &held.people).collect();
        for person in people {
            for photo in names(home, &format!("get-images --stacks --person {person} {flag}")) {
                let found = listed.get_mut(&photo).unwrap().as_object_mut().unwrap().entry("people");
                found
                    .or_insert(Value::Array(Vec::new()))
                    .as_array_mut()
                    .unwrap()
                    .push(person.as_str().into());
            }
        }
    } else {
        // A plain list leaves these out.
        for file in json(home, &format!("get-metadata {flag}"))["images"].as_array().unwrap() {
            if let Some(photo) = listed.get_mut(file["name"].as_str().unwrap()) {
                for key in ["people", "comments"] {
                    photo[key] = file[key].clone();
                }
            }
        }
    }

    for photo in list.photos() {
        let (image, what) = (&listed[photo], format!("{photo} {flag}, for {user}"));
        let text = |key: &str| image[key].as_str().unwrap_or_default().to_owned();
        let turn = image["turn"].as_u64().unwrap_or(0).to_string();

        for (detail, shown) in [
            (Single::Date, text("taken")),
            (Single::Place, text("town")),
            (Single::Turn, turn),
            (Single::Caption, text("caption")),
        ] {
            let expected = list.last_values(photo, detail);
            let is_untouched = ["", "0"].contains(&shown.as_str()) || shown.starts_with("20");
            let is_right = if expected.is_empty() { is_untouched } else { expected.contains(shown.as_str()) };
            assert!(is_right, "{detail:?} of {what} is {shown:?}, and not one of {expected:?}");
        }

        let set = |key: &str| -> BTreeSet<String> {
            serde_json::from_value(image[key].clone()).unwrap_or_default()
        };
        let holders = list.holders(photo);
        assert_eq!(set("tags"), holders.iter().flat_map(|held| held.tags.clone()).collect(), "{what}");
        assert_eq!(set("people"), holders.iter().flat_map(|held| held.people.clone()).collect(), "{what}");
        assert_eq!(image["rating"]["mine"].as_u64(), list.stars(photo, user), "{what}");
    }
    listed
}

#[test]
fn amid_random_changes_every_list_and_count_equals_the_model() {
    let world = World::new();
    let mut game = Game::new(&world, testkit::number("CALOTYPE_SEED", 1));
    game.settle("alice");

    for step in 1..=testkit::number("CALOTYPE_STEPS", 50) {
        game.play(step);
    }

    // Nothing is ever taken out of a history, so one look at the end finds all that a computer has learnt.
    for (computer, user) in COMPUTERS {
        game.check_what_is_stored(computer, user);
        world.home(computer).ok(&["fsck"]);
    }
}
