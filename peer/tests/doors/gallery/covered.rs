//! Gives every command and route that takes a photo one that is turned, cropped and partly hidden. After each, the albums must
//! still show it upright, and without what was cut. What would uncover it has to ask first.
//!
//! The photo is gray, with a magenta marker in the part that is cropped away and another one under the box.

use std::collections::BTreeSet;

use codec::{Media, Metadata};
use filters::{Channels, Raster, Samples};
use serde_json::{Value, json};

use super::acts::{alone, these};
use super::curl::{Curl, text};
use super::tv::Tv;
use super::{Browser, Gallery};
use crate::readers::are_installed;
use crate::world::terminal::Person;
use crate::world::{Home, World, wait_for};

/// In the pixels of the turned photo. In those of its file, which the editor counts, that is `hide:16,12,32,28+crop:0,0,64,48`.
const EDIT: &str = "hide:24,16,28,32+crop:16,0,48,64";

/// What is expected of a typed line, and the line. `works` and `fails` tell the exit code. `asks` gets a no at a terminal, and no answer in a script.
/// `edit.png` is the edit that the album shows of `kid.png`, and `whole.png` is a version of it without the cuts.
const TYPED: &str = "
asks   undo
asks   set-top kid.png
asks   set-top whole
asks   remove-image edit.png
asks   remove-image edit.png whole.png
asks   purge edit.png
asks   copy-image kid.png --to other --no-stacks
asks   copy-image whole.png --to other
asks   move-image edit.png --to other
works  set-top --filter brightness
works  set-top kid*.png
fails  filter whole.png invert --show
fails  filter kid.png contrast:9 --separate
works  filter kid.png contrast:5 --as later.png
works  filter kid.png contrast:6 --show
works  filter --all contrast:7 --show
works  filter kid*.png contrast:8 --separate
works  filter sky.png background:kid.png --show
works  set-top edit.png
works  preview kid.png sepia --width 8
works  filters kid.png
works  stage open kid.png
works  info kid.png
works  show kid.png --width 8
fails  open kid.png
works  verify edit.png
works  compare kid.png later.png --width 8
fails  compare kid.png whole.png --width 8
works  why kid.png
works  get-or-set kid.png
fails  browse kid.png
works  get-images --name kid.png
works  get-metadata --name kid.png
works  timeline --name kid.png
works  search kid --name kid.png
fails  similar kid.png
works  duplicates kid.png
works  keep-best kid.png
works  holders kid.png
works  pin kid.png
works  unpin kid.png
fails  free-space kid.png
works  set-cover whole.png
works  set-cover kid.png
works  set-date kid.png --to 1974-08-17
works  set-place kid.png --to 1,2
works  rate-image kid.png 4
works  caption kid.png Dusk
works  comment kid.png Nice
works  comments kid.png
works  tag sea kid.png
works  untag sea kid.png
works  chapter Sea kid.png
works  arrange kid.png --first
works  name-person Ann kid.png
works  people kid.png
works  split-person Ann kid.png --to Bo
works  unname-person Bo kid.png
works  turn kid.png 180
works  rename-image kid.png child.png
works  rename-image child.png kid.png
works  save edit.png given/saved/
works  save kid.png given/by-name/
works  export given/files --shown --name kid.png
works  export --web given/page --name kid.png
fails  guest-link whole.png
works  publish space --url http://127.0.0.1:0 --name kid.png
works  published
works  copy-image kid.png --to other
works  remove-image kid.png
works  restore kid.png
works  move-image kid.png --to other
works  move-image kid.png --to trip --album other
";

/// The same for the page's commands, each with its image and its fields. For `asks`, the question must name the photo.
const OF_PAGE: &str = r#"
asks   set-top       kid.png    {}
asks   set-top       whole.png  {}
asks   filter        kid.png    {"recipe":"sepia","show":true}
asks   filter        kid.png    {"recipe":"crop:0,0,64,48","show":true}
asks   filter        kid.png    {"recipe":"crop:0,0,64,48","separate":true}
asks   remove        edit.png   {}
asks   purge         edit.png   {}
asks   copy-image    whole.png  {"to":"other"}
asks   move-image    edit.png   {"to":"other"}
works  filter        kid.png    {"recipe":"contrast:11","on_shown":true}
works  filter        kid.png    {"recipe":"contrast:12"}
works  filter        kid.png    {"recipe":"hide:14,10,36,32+crop:0,0,64,48","show":true}
asks   set-top       edit.png   {}
works  info          kid.png    {}
works  verify        edit.png   {}
works  rate          kid.png    {"stars":3}
works  tag           kid.png    {"word":"sea"}
works  chapter       kid.png    {"title":"Sea"}
works  arrange       kid.png    {"first":true}
works  untag         kid.png    {"word":"sea"}
works  caption       kid.png    {"words":["Dawn"]}
works  comment       kid.png    {"words":["Fine"]}
works  comments      kid.png    {}
works  set-date      kid.png    {"clear":true}
works  set-place     kid.png    {"clear":true}
works  rename-image  kid.png    {"new_name":"kid.png"}
works  turn          kid.png    {"quarters":2}
works  name-person   kid.png    {"person":"Cy"}
works  people-in     kid.png    {}
works  split-person  kid.png    {"person":"Cy","to":"Di"}
works  unname-person kid.png    {"person":"Di"}
works  set-cover     kid.png    {}
works  holders       kid.png    {}
works  pin           kid.png    {"pinned":false}
fails  free-space    kid.png    {}
works  guest-link    kid.png    {"seconds":600}
works  web-space     kid.png    {}
fails  publish       kid.png    {}
works  copy-image    kid.png    {"to":"other"}
works  remove        kid.png    {"stacks":true}
works  restore       kid.png    {"stacks":true}
"#;

/// Each route with a file in its address, and whether it answers with a picture. A member asks for the shown edit. A guest and a TV
/// ask for every file of the album.
const ROUTES: [(&str, bool); 9] = [
    ("api/position/{hash}", false),
    ("api/image/{hash}", false),
    ("api/talk/{hash}", false),
    ("original/{hash}", false),
    ("film/{hash}", false),
    ("made/{hash}/{first}", false),
    ("small/{hash}", true),
    ("large/{hash}", true),
    ("filtered/{hash}?recipe=backdrop:contrast:5", true),
];

fn rows(table: &str) -> impl Iterator<Item = (&str, Vec<&str>)> {
    table.trim().lines().map(|line| {
        let mut words = line.split_whitespace();
        (words.next().unwrap(), words.collect())
    })
}

fn write_picture(world: &World, name: &str, width: u32, colour_at: impl Fn(u32, u32) -> [u8; 3]) {
    let samples = (0..64 * width).flat_map(|index| colour_at(index % width, index / width)).collect();
    let raster = Raster::new(width, 64, Channels::Rgb, Samples::U8(samples)).unwrap();
    let file = codec::encode_as(Media::Png, &raster, &Metadata::default()).unwrap();
    std::fs::write(world.path(name), file.bytes).unwrap();
}

/// The album `trip` with the edited photo, and the empty album `other`. The edit is the last command.
fn edited_album(world: &World, home: &Home<'_>) {
    write_picture(world, "kid.png", 96, |x, y| {
        let is_marker = matches!((x, y), (26..38, 20..32) | (72.., _));
        if is_marker { [255, 0, 255] } else { [110, 120, 110] }
    });
    write_picture(world, "sky.png", 48, |_, _| [90, 140, 200]);

    for line in [
        "create-album other",
        "enter-album trip",
        "add-image kid.png sky.png",
        "turn kid.png right",
        "filter kid.png brightness:1 --as whole.png",
        &format!("filter kid.png {EDIT} --show --as edit.png"),
    ] {
        home.ok(&Vec::from_iter(line.split(' ')));
    }
}

struct Sight {
    has_marker: bool,
    is_upright: bool,
}

/// `None` for what is no picture.
fn look_at(file: &[u8]) -> Option<Sight> {
    let raster = codec::shown(&codec::decode(file, &codec::Limits::default()).ok()?.raster).unwrap();
    let Samples::U8(samples) = &raster.samples else { panic!("16 bits") };

    let has_marker = samples.chunks(3).any(|pixel| pixel[0] > 200 && pixel[1] < 60 && pixel[2] > 200);
    Some(Sight { has_marker, is_upright: raster.height > raster.width })
}

/// Looks at the picture of each tile in both albums.
struct Onlooker<'a> {
    browser: &'a Browser<'a>,
    albums: Vec<String>,
    seen: BTreeSet<String>,
    faults: Vec<String>,
}

impl<'a> Onlooker<'a> {
    fn new(home: &Home<'_>, browser: &'a Browser<'a>) -> Self {
        let list = home.json(&["list"]);
        let albums =
            list["albums"].as_array().unwrap().iter().map(|album| text(album, "album_id").to_owned());
        Onlooker { browser, albums: albums.collect(), seen: BTreeSet::new(), faults: Vec::new() }
    }

    fn look_after(&mut self, row: &str) {
        for album in &self.albums {
            let page = self.browser.get(&format!("albums/{album}/api/tiles")).json();
            for tile in page["tiles"].as_array().unwrap() {
                let picture = if tile["shows"].is_object() { &tile["shows"] } else { tile };
                let route =
                    format!("albums/{album}/small/{}?turn={}", text(picture, "hash"), picture["turn"]);
                if !self.seen.insert(route.clone()) {
                    continue;
                }

                let sight = look_at(&self.browser.get(&route).body).unwrap();
                if sight.has_marker || !sight.is_upright {
                    self.faults.push(format!("{row}: {} is uncovered or on its side", picture["name"]));
                }
            }
        }
    }

    fn expect(&mut self, expected: &str, found: &str, row: &str, said: &str) {
        if found != expected {
            self.faults.push(format!("{row}: it {found}: {said}"));
        }
        self.look_after(row);
    }
}

/// Runs a line at a terminal, and says no to the question.
fn asks(home: &Home<'_>, words: &[&str]) {
    let mut person = Person::start(&home.command(words), 120, 40);
    person.until(&format!("the question of {words:?}"), |screen| screen.has("Uncover it? Type yes:"));
    person.types("no\r");

    let (said, _) = person.last();
    assert!(said.contains("this would show what edit.png hides in kid.png"), "{words:?}: {said}");
    assert!(said.contains("nothing was changed"), "{words:?}: {said}");

    let unasked = home.run(words, "");
    assert!(unasked.code == 2 && unasked.err.contains("--yes"), "{words:?}: {unasked:?}");
}

fn files_below(folder: &std::path::Path) -> Vec<std::path::PathBuf> {
    let paths = std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    paths.flat_map(|path| if path.is_dir() { files_below(&path) } else { vec![path] }).collect()
}

#[test]
fn the_tables_have_every_command_and_route_that_takes_a_photo() {
    let mut missing = Vec::new();

    // Commands declare that they take names of images, and the others select images by flags.
    let with_names = cli::commands_taking_images();
    let mut typed: Vec<&str> = with_names.iter().map(String::as_str).collect();
    let parser = cli::shell_parser();
    let selects = |command: &&clap::Command| {
        command.get_arguments().any(|argument| argument.get_long() == Some("min-rating"))
    };
    typed.extend(parser.get_subcommands().filter(selects).map(clap::Command::get_name));
    assert!(typed.contains(&"stage open") && typed.contains(&"export"), "{typed:?}");

    let is_typed =
        |name: &&str| rows(TYPED).any(|(_, words)| words.starts_with(&Vec::from_iter(name.split(' '))));
    missing.extend(typed.into_iter().filter(|name| !is_typed(name)));

    let rules = page_rules();
    let arms = rules.iter().map(String::as_str);
    let readers = ["images(", "one_image(", "select(", "files(", "stacks", "if_chosen(", "chosen_photos("];
    // The arms of `change.rs` read their images there.
    let is_change = |arm: &str| arm.contains("change::") && !arm.contains("change::add");
    let takes_images =
        |arm: &&str| is_change(arm) || readers.iter().any(|reader| arm.contains(&format!("page.{reader}")));
    let of_page: Vec<&str> = arms.filter(takes_images).map(|arm| arm.split('"').next().unwrap()).collect();
    assert!(of_page.contains(&"set-top"), "{of_page:?}");
    missing.extend(of_page.into_iter().filter(|name| rows(OF_PAGE).all(|(_, words)| words[0] != *name)));

    let routers = [
        include_str!("../../../../crates/ui/gallery-server/src/routes.rs"),
        include_str!("../../../../crates/ui/gallery-server/src/guests/routes.rs"),
        include_str!("../../../../crates/ui/gallery-server/src/televisions/routes.rs"),
    ];
    let routes = routers.iter().flat_map(|code| code.split(".route(").skip(1));
    let routes = routes.map(|rest| rest.split('"').nth(1).unwrap()).filter(|route| route.contains("{hash}"));
    let is_listed = |route: &&str| {
        let route = route.trim_start_matches("/album/{secret}").trim_start_matches('/');
        ROUTES.iter().any(|(row, _)| {
            row.split('?').next().unwrap().trim_start_matches("api/") == route.trim_start_matches("api/")
        })
    };
    missing.extend(routes.filter(|route| !is_listed(route)));

    assert!(missing.is_empty(), "these take a photo, and have no row: {missing:?}");
}

#[test]
fn no_typed_command_uncovers_the_photo_without_asking() {
    let world = World::new();
    let home = alone(&world);
    let _up = home.up(&[]);
    edited_album(&world, &home);
    let gallery = Gallery::start(&home, &[]);
    let browser = gallery.enter();
    let mut onlooker = Onlooker::new(&home, &browser);

    for (expected, words) in rows(TYPED) {
        let row = words.join(" ");
        if expected == "asks" {
            asks(&home, &words);
            onlooker.look_after(&row);
            continue;
        }

        // No viewer of this computer is to be started.
        let output = home.command(&words).env("PATH", "").output().unwrap();
        let said = String::from_utf8_lossy(&output.stderr);
        let found = if output.status.success() { "works" } else { "fails" };
        onlooker.expect(expected, found, &row, &said);
    }
    assert!(onlooker.faults.is_empty(), "{}", onlooker.faults.join("\n"));

    let given = files_below(&world.path("given"));
    let sights: Vec<Sight> = given.iter().filter_map(|path| look_at(&std::fs::read(path).unwrap())).collect();
    assert!(sights.len() >= 3 && sights.iter().all(|sight| !sight.has_marker), "{given:?}");
}

#[test]
fn no_command_of_the_page_uncovers_the_photo_without_asking() {
    let world = World::new();
    let home = alone(&world);
    let _up = home.up(&[]);
    edited_album(&world, &home);
    let gallery = Gallery::start(&home, &[]);
    let browser = gallery.enter();
    let mut onlooker = Onlooker::new(&home, &browser);

    let names = ["kid.png", "edit.png", "whole.png"];
    let images = these(&home, &names);
    let last_command = home.json(&["log"])["entries"][0]["id"].take();
    let undo = browser.command_in("", "undo", json!({"commands": [last_command]}), None);
    assert_eq!(
        undo["uncovered"],
        json!([{"photo": "kid.png", "edit": "edit.png", "hides": true, "is_private": true}])
    );

    for (expected, words) in rows(OF_PAGE) {
        let image = [images[names.iter().position(|name| *name == words[1]).unwrap()].clone()];
        let fields: Value = serde_json::from_str(words[2]).unwrap();

        let answer = browser.command_in("", words[0], fields, Some(&image));
        let found = match (answer["agreed"].is_null(), answer["error"].is_null()) {
            (false, _) => "asks",
            (true, true) => "works",
            (true, false) => "fails",
        };
        onlooker.expect(expected, found, &words.join(" "), &answer.to_string());
    }
    assert!(onlooker.faults.is_empty(), "{}", onlooker.faults.join("\n"));
}

#[test]
fn a_yes_on_the_page_does_not_count_for_a_box_that_came_while_the_question_was_open() {
    let world = World::new();
    let home = alone(&world);
    let _up = home.up(&[]);
    edited_album(&world, &home);
    let gallery = Gallery::start(&home, &[]);
    let browser = gallery.enter();

    let mut command = json!({"command": "set-top", "fields": {}, "images": these(&home, &["kid.png"])});
    command["agreed"] = browser.act(&command)["agreed"].take();
    home.ok(&["filter", "kid.png", "hide:1,1,4,4", "--as", "later.png"]);

    let mut asked_again = browser.act(&command);
    assert_eq!(asked_again["uncovered"][0]["edit"], "later.png");
    command["agreed"] = asked_again["agreed"].take();
    assert!(browser.act(&command)["agreed"].is_null());
    assert!(home.json(&["info", "kid.png"])["image"]["stack"]["shows"].is_null());
}

#[test]
fn no_route_uncovers_the_photo_after_a_vote_was_kept() {
    if !are_installed(&["curl"]) {
        return;
    }
    let world = World::new();
    let home = alone(&world);
    let _up = home.up(&[]);
    edited_album(&world, &home);

    let opened = home.run(&["stage", "open", "kid.png"], "");
    assert!(opened.out.starts_with("edit.png"), "{opened:?}");
    assert!(opened.err.contains("starts from the edit that the album shows of kid.png"), "{opened:?}");
    home.ok(&["stage", "propose", "contrast:5", "--time", "10m"]);
    home.ok(&["stage", "vote", "1"]);
    wait_for("the winner", || home.json(&["stage"])["style"].is_string().then_some(()));
    home.ok(&["stage", "keep", "--as", "kept.png"]);
    home.ok(&["set-top", "kept.png"]);

    let images = these(&home, &["kept.png", "edit.png", "kid.png", "whole.png"]);
    let address =
        |route: &str, image: &Value| route.replace("{hash}", text(image, "hash")).replace("{first}", "0");
    let gallery = Gallery::start(&home, &[]);
    let browser = gallery.enter();
    for (route, is_picture) in ROUTES {
        let sight = look_at(&browser.get(&address(route, &images[0])).body);
        assert!(sight.as_ref().is_none_or(|sight| !sight.has_marker), "{route}");
        assert!(!is_picture || sight.is_some_and(|sight| sight.is_upright), "{route}");
    }

    let guest_link = text(&home.json(&["guest-link"]), "url").to_owned();
    let tv = Tv::admit(&world, &home);
    let curl = Curl::new(&world, "guest", "a guest");
    for place in [guest_link, format!("{}/album/{}/", tv.url, tv.secret)] {
        let addresses =
            ROUTES.iter().flat_map(|(route, _)| images.iter().map(move |image| address(route, image)));
        let sights: Vec<Sight> =
            addresses.filter_map(|route| look_at(&curl.get(&format!("{place}{route}")).body)).collect();
        assert!(!sights.is_empty(), "{place}");
        assert!(sights.iter().all(|sight| !sight.has_marker && sight.is_upright), "{place}");
    }
}

#[test]
fn only_a_yes_uncovers() {
    let world = World::new();
    let home = alone(&world);
    let _up = home.up(&[]);
    edited_album(&world, &home);
    let shown = || home.json(&["info", "kid.png"])["image"]["stack"]["shows"]["name"].take();

    let mut prompt = Person::sit(&world, "alice");
    prompt.line("");
    prompt.types("/setTop kid.png\r");
    prompt.until("the question", |screen| screen.has("Uncover it? Type yes:"));
    prompt.does("yes", "chose to show the original");
    assert_eq!(shown(), Value::Null);
    prompt.does("/undo", "undid");
    assert_eq!(shown(), "edit.png");
    prompt.types("/setTop whole.png --yes\r");
    wait_for("the other picture", || (shown() == "whole.png").then_some(()));

    for line in ["set-top kid.png", "remove-image edit.png"] {
        home.ok(&["set-top", "edit.png"]);
        let words = Vec::from_iter(line.split(' '));

        let unasked = home.run(&[&words[..], &["--json"]].concat(), "");
        assert_eq!((unasked.code, shown()), (2, json!("edit.png")), "{unasked:?}");

        home.ok(&[&words[..], &["--yes"]].concat());
        assert_eq!(shown(), Value::Null);
    }
}

#[test]
fn a_yes_does_not_count_for_a_cut_that_came_while_the_question_was_open() {
    let world = World::new();
    let home = alone(&world);
    let _up = home.up(&[]);
    edited_album(&world, &home);

    let mut prompt = Person::sit(&world, "alice");
    prompt.line("");
    prompt.types("/setTop kid.png\r");
    prompt.until("the question", |screen| screen.has("Uncover it? Type yes:"));
    home.ok(&["filter", "kid.png", "hide:0,0,8,8", "--show", "--as", "later.png"]);

    prompt.types("yes\r");
    prompt.until("the second question", |screen| {
        screen.has("what later.png hides") && screen.text(screen.row).ends_with("Type yes:")
    });
    prompt.types("no\r");
    prompt.until("the end", |screen| {
        screen.has("nothing was changed") && screen.text(screen.row).ends_with('>')
    });
    prompt.until("no word of a stop", |screen| !screen.has("stopped"));
    assert_eq!(home.json(&["info", "kid.png"])["image"]["stack"]["shows"]["name"], "later.png");
}

#[test]
fn cuts_are_compared_by_where_they_lie_in_the_original() {
    let world = World::new();
    let home = alone(&world);
    let _up = home.up(&[]);
    edited_album(&world, &home);
    let gallery = Gallery::start(&home, &[]);
    let browser = gallery.enter();
    let photo = these(&home, &["kid.png"]);
    // Only outsiders make a crop worth a question.
    home.ok(&["guest-link"]);

    // The last column is `hides`, or `null` if nothing is uncovered.
    for (edit, next, lost) in [
        ("crop:10,10,40,30", "crop:12,10,38,30+sepia", Value::Null),
        ("crop:10,10,40,30", "crop:9,10,40,30", json!(false)),
        ("crop:10,10,40,30", "flip:h+crop:46,10,40,30", Value::Null),
        ("crop:10,10,40,30", "flip:h+crop:10,10,40,30", json!(false)),
        ("crop:10,10,40,30", "rotate:90+crop:24,10,30,40", Value::Null),
        ("crop:10,10,40,30", "rotate:270+crop:24,10,30,40", json!(false)),
        ("crop:10,10,40,30+hide:2,2,8,8", "hide:12,12,8,8+crop:10,10,40,30", Value::Null),
        ("crop:10,10,40,30+hide:2,2,8,8", "hide:2,2,8,8+crop:10,10,40,30", json!(true)),
        // A box on a resized picture has grown by all that the resizing mixes into it.
        ("resize:48+hide:5,5,5,5", "hide:5,5,21,21", Value::Null),
        ("hide:80,10,99,10", "hide:80,10,16,10", Value::Null),
        ("hide:80,10,10,10", "crop:0,0,80,64", Value::Null),
        ("hide:80,10,10,10", "crop:0,0,82,64", json!(true)),
        ("straighten:10", "straighten:10+crop:5,5,20,20", Value::Null),
        ("straighten:10", "straighten:2", json!(false)),
        ("unskew:8,8,88,4,92,60,4,56", "crop:10,10,70,40", Value::Null),
        ("unskew:8,8,88,4,92,60,4,56", "crop:4,4,70,40", json!(false)),
        ("hide:80,10,10,10", "crop:80%+blur:auto", json!(true)),
        ("hide:80,10,10,10", "crop:50%+blur:auto", Value::Null),
        ("background:white", "background:black", Value::Null),
        ("background:white", "backdrop:blur:8", json!(false)),
    ] {
        let saved = browser.run("filter", json!({"recipe": edit, "show": true}), &photo);
        assert_eq!(saved["failed"], json!([]), "{edit}");

        let answer = browser.command_in("", "filter", json!({"recipe": next, "show": true}), Some(&photo));
        assert_eq!(answer["uncovered"][0]["hides"], lost, "{edit}, then {next}");
    }
}

/// The source of each rule by which a page may give a command, from its name on.
fn page_rules() -> Vec<String> {
    let pattern = concat!(env!("CARGO_MANIFEST_DIR"), "/../crates/**/src/**/*.rs");

    let mut rules = Vec::new();
    for file in glob::glob(pattern).unwrap() {
        let code = std::fs::read_to_string(file.unwrap()).unwrap();
        let declarations = code.split("PageRule::").skip(1).filter_map(|rest| rest.split("];\n").next());
        rules.extend(declarations.filter_map(|rule| Some(rule.split_once('"')?.1.to_owned())));
    }
    rules
}
