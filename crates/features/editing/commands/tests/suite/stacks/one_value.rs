//! An edit is one value, whichever way it was made, and its boxes survive everything.

use serde_json::{Value, json};

use super::edits::refuses;
use super::merged::edit_apart;
use super::{album, names_in};
use testkit::stacks::add_stacks;
use testkit::stacks::{recipe_of, run};
use testkit::{Home, World, bitmap, wait_for};

const BOTH: [&str; 2] = ["alice", "bob"];

fn shown(home: &Home<'_>, photo: &str) -> Value {
    run(home, &format!("info {photo}"))["image"]["stack"]["shows"].clone()
}

#[test]
fn the_same_changes_give_the_same_file_whether_typed_copied_voted_for_or_merged() {
    let (look, crop) = ("filter a.bmp golden+vignette:30 --show", "filter a.bmp crop:4,4,30,30 --show");
    let world = World::new();
    let _peers = world.trip(&BOTH);
    let [alice, _] = edit_apart(&world, &[look], &[crop]);
    let merged = shown(&alice, "a.bmp")["hash"].clone();
    assert_eq!(recipe_of(&alice, "a.bmp"), "crop:4,4,30,30+look:golden+vignette:30");

    std::fs::write(world.path("b.bmp"), bitmap(48, 64)).unwrap();
    run(&alice, "add-image b.bmp");
    run(&alice, "filter b.bmp vignette:30+exposure:1+golden --show");

    for lines in [[look, crop], [crop, look], ["filter a.bmp like:b.bmp --show", crop]] {
        run(&alice, "set-top a.bmp --yes");
        lines.iter().for_each(|line| drop(run(&alice, line)));
        assert_eq!(shown(&alice, "a.bmp")["hash"], merged, "{lines:?}");
    }

    // The winner replaces the look on the stage, and keeps the crop that has come during the vote.
    run(&alice, "set-top a.bmp --yes");
    run(&alice, "filter a.bmp grayscale --show");
    run(&alice, "stage open a.bmp");
    run(&alice, "stage propose golden+vignette:30 --time 2s");
    run(&alice, "stage vote 1");
    run(&alice, crop);
    wait_for("the winner", || run(&alice, "stage")["style"].is_string().then_some(()));
    run(&alice, "stage keep");
    assert_eq!(shown(&alice, "a.bmp")["hash"], merged);

    run(&alice, "filter a.bmp warmth:30 --show");
    run(&alice, "filter a.bmp like:b.bmp --show");
    assert_eq!(recipe_of(&alice, "a.bmp"), "crop:4,4,30,30+warmth:30+look:golden+vignette:30");
}

#[test]
fn a_winner_that_clashes_with_a_later_edit_needs_consent_and_keeps_its_box() {
    let world = World::new();
    let _peers = world.trip(&BOTH);
    let [alice, _] = edit_apart(&world, &[], &[]);

    run(&alice, "stage open a.bmp");
    run(&alice, "stage propose vivid --time 2s");
    run(&alice, "stage vote 1");
    run(&alice, "filter a.bmp classic+hide:1,1,9,9");
    wait_for("the winner", || run(&alice, "stage")["style"].is_string().then_some(()));

    refuses(&alice, "stage keep", "--yes");
    run(&alice, "stage keep --yes");
    assert_eq!(recipe_of(&alice, "a.bmp"), "hide:1,1,9,9+look:vivid");
}

#[test]
fn a_box_is_shown_without_a_flag_and_refused_where_it_would_hide_nothing() {
    let world = World::new();
    let home = album(&world);
    add_stacks(&world, &home);

    run(&home, "filter IMG_1.JPG crop:2,1,10,10+golden --show");
    assert_eq!(
        home.ok(&["filter", "IMG_1.JPG", "hide:1,1,3,3"]).lines().next().unwrap(),
        "edited IMG_1.JPG in trip: hide:3,2,3,3+crop:2,1,10,10+look:golden"
    );
    assert!(home.ok(&["get-images", "--stacks"]).contains("+ video, golden, cropped, 1 box"));
    assert!(
        home.ok(&["filter", "--all", "curve:9", "--show"]).starts_with("edited 3 photos in trip: curve:9\n")
    );

    std::fs::copy(world.path("card/IMG_1.MOV"), world.path("clip.mov")).unwrap();
    run(&home, "create-album films");
    run(&home, "add-image clip.mov");
    refuses(&home, "filter clip.mov hide:0,0,3,3", "nothing is hidden");
    refuses(&home, "filter --all hide:0,0,3,3", "is a video");
    refuses(&home, "filter clip.mov hide:0,0,3,3 --together", "leave out");
    assert_eq!(home.names(), ["clip.mov"]);
}

#[test]
fn a_box_merges_with_a_blur_and_with_an_edit_that_was_shown_before() {
    let world = World::new();
    let _peers = world.trip(&BOTH);
    let blur = "filter a.bmp blur:3 --show";
    let lines_of_alice = ["filter a.bmp rotate:90 --show", "filter a.bmp hide:0,0,10,20"];
    // Either member may write the merge, and both have the right to move an edit of Bob's to the trash.
    let [alice, _] = edit_apart(&world, &lines_of_alice, &[blur, "set-top a.bmp", blur]);

    assert_eq!(recipe_of(&alice, "a.bmp"), "hide:0,38,20,10+rotate:90+blur:3");
    assert!(!alice.names().iter().any(|name| name.starts_with("a.blur-3")), "{:?}", alice.names());
}

#[test]
fn during_a_clash_members_see_an_edit_with_every_box_or_no_picture() {
    let (classic, golden) = ("filter a.bmp classic --show", "filter a.bmp golden+hide:8,8,9,9");

    // Either side may win.
    for (of_alice, of_bob) in [(classic, golden), (golden, classic)] {
        let world = World::new();
        let _peers = world.trip(&BOTH);
        for home in edit_apart(&world, &[of_alice], &[of_bob]) {
            assert_eq!(recipe_of(&home, "a.bmp"), "hide:8,8,9,9+look:golden");
        }
    }

    let world = World::new();
    let _peers = world.trip(&BOTH);
    let homes = edit_apart(&world, &["filter a.bmp classic+hide:30,30,9,9"], &[golden]);
    for home in &homes {
        assert_eq!(shown(home, "a.bmp")["undecided"], true);
        assert_eq!(run(home, "status")["edit_conflicts"], json!([{"album": "trip", "images": ["a.bmp"]}]));
    }

    run(&homes[0], "filter a.bmp soft --show");
    assert_eq!(recipe_of(&homes[0], "a.bmp"), "hide:30,30,9,9+hide:8,8,9,9+look:soft");
    assert_eq!(run(&homes[0], "status")["edit_conflicts"], Value::Null);
}

#[test]
fn undoing_a_box_that_is_in_a_merged_edit_needs_consent() {
    let world = World::new();
    let _peers = world.trip(&BOTH);
    let [alice, _] = edit_apart(&world, &["filter a.bmp hide:8,8,9,9"], &["filter a.bmp classic --show"]);

    refuses(&alice, "undo", "--yes");
    run(&alice, "undo --yes");
    assert_eq!(recipe_of(&alice, "a.bmp"), "look:classic");
}

#[test]
fn an_edit_follows_its_photo_into_the_trash_and_back_and_only_what_lost_is_named() {
    let world = World::new();
    let _peers = world.trip(&BOTH);
    std::fs::write(world.path("b.bmp"), bitmap(48, 64)).unwrap();
    run(&world.home("alice"), "add-image b.bmp");
    let [alice, bob] =
        edit_apart(&world, &["remove-image a.bmp"], &["rate-image *.bmp 3", "filter a.bmp hide:8,8,9,9"]);

    wait_for("the edit in the trash", || (alice.names() == ["b.bmp"]).then_some(()));
    let log = bob.ok(&["log", "--overruled"]);
    assert!(log.contains("a.bmp: bob gave it 3 stars") && !log.contains("b.bmp"), "{log}");

    run(&alice, "restore a.bmp");
    wait_for("the edit", || (recipe_of(&alice, "a.bmp") == "hide:8,8,9,9").then_some(()));
}

#[test]
fn a_lossy_photo_gets_a_lossy_edit_and_a_freed_edit_is_made_again() {
    let world = World::new();
    let home = album(&world);
    let sample = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../../samples/perched-osprey.webp");
    std::fs::copy(sample, world.path("bird.webp")).unwrap();
    run(&home, "add-image bird.webp");

    let first = run(&home, "filter bird.webp warmth:20 --show")["image"].clone();
    assert_eq!(first["media"], "image/jpeg");
    assert!(first["size"].as_u64().unwrap() < 200_000, "{first}");

    // The only original stays, which makes the command end with an error.
    run(&home, "filter bird.webp warmth:40 --show");
    let freed = home.run(&["free-space"], "");
    assert!(freed.out.contains("1 earlier edit"), "{freed:?}");

    run(&home, "undo");
    assert_eq!(shown(&home, "bird.webp")["hash"], first["hash"]);
    assert_eq!(run(&home, "verify bird.warmth-20.jpg")["verified"], true);
    assert_eq!(run(&home, "export out --shown")["written"], 1);
    assert_eq!(names_in(&run(&home, "get-images")["images"]), ["bird.warmth-20.jpg", "bird.webp"]);
}

#[test]
fn an_edit_of_one_rival_chooses_its_crop_and_keeps_the_boxes_of_both() {
    let world = World::new();
    let _peers = world.trip(&BOTH);
    let (of_alice, of_bob) =
        ("filter a.bmp hide:9,9,5,5+crop:0,0,40,40", "filter a.bmp hide:20,20,5,5+crop:8,8,40,40");
    let [alice, _] = edit_apart(&world, &[of_alice], &[of_bob]);
    assert_eq!(shown(&alice, "a.bmp")["undecided"], true);
    refuses(&alice, "show a.bmp", "keeps all boxes");

    let rival = alice.names().into_iter().find(|name| name.contains("crop-0-0")).unwrap();
    run(&alice, "guest-link");
    refuses(&alice, &format!("filter {rival} vivid --show"), "--yes");
    run(&alice, &format!("filter {rival} vivid --show --yes"));
    assert_eq!(recipe_of(&alice, "a.bmp"), "hide:20,20,5,5+hide:9,9,5,5+crop:0,0,40,40+look:vivid");
}

#[test]
fn show_preview_and_status_take_an_edited_photo_as_the_album_does() {
    let world = World::new();
    let home = testkit::set_ups::album(&world);
    let edit = run(&home, "filter a.bmp hide:0,0,2,2")["image"]["name"].take();

    assert_eq!(run(&home, "show a.bmp")["image"]["name"], edit);
    assert_eq!(run(&home, "preview a.bmp invert")["recipe"], "hide:0,0,2,2+invert");
    let status = home.ok(&["status"]);
    assert!(status.contains("3 photos of"), "{status}");
}

#[test]
fn a_version_has_the_boxes_of_its_photo_and_an_earlier_one_is_not_drawn() {
    let world = World::new();
    let home = testkit::set_ups::album(&world);
    run(&home, "filter a.bmp grayscale --as early.png");
    run(&home, "filter a.bmp hide:0,0,2,2");

    let recipe_after = |line: &str| run(&home, line)["image"]["recipe"].take();
    assert_eq!(recipe_after("filter a.bmp invert+flip:h"), "hide:0,0,2,2+invert+flip:h");
    assert_eq!(recipe_after("filter a.bmp gamma:2 --together"), "hide:0,0,2,2+gamma:2");

    let made = run(&home, "filter --all lightness:40")["made"].take();
    let mut recipes: Vec<&str> =
        made.as_array().unwrap().iter().filter_map(|it| it["recipe"].as_str()).collect();
    recipes.sort_unstable();
    assert_eq!(recipes, ["hide:0,0,2,2+lightness:40", "lightness:40", "lightness:40"]);
    assert_eq!(run(&home, "filter --all lightness:40")["already"].as_array().unwrap().len(), 3);

    for line in [
        "show early.png",
        "compare b.bmp early.png",
        "preview early.png invert",
        "filter early.png invert",
        "filter b.bmp background:early.png",
        "stage open early.png",
        "save early.png out.png",
    ] {
        refuses(&home, line, "early.png shows what");
    }

    run(&home, "save early.png stored.png --original");
    run(&home, "set-top a.bmp --yes");
    run(&home, "show early.png");
    assert_eq!(recipe_after("filter a.bmp invert"), "invert");
}

#[test]
fn log_undo_stage_and_the_list_of_albums_speak_of_photos() {
    let world = World::new();
    let _peers = world.trip(&BOTH);
    let [alice, _] = edit_apart(&world, &[], &[]);
    let says = |line: &str, words: &str| {
        let out = alice.ok(&line.split(' ').collect::<Vec<_>>());
        assert!(out.contains(words), "{line}: {out}");
    };

    run(&alice, "filter a.bmp golden --show");
    run(&alice, "filter a.bmp hide:1,1,9,9+crop:0,0,30,30");
    says("log -n 1", "alice edited a.bmp: golden, cropped, 1 box\n");
    says(
        "undo --yes",
        "undid in trip: edited a.bmp: golden, cropped, 1 box\n  took back the edit of a.bmp\n",
    );
    says("albums", " 1 photo ");

    says("stage open a.bmp", "a.bmp\n");
    run(&alice, "stage propose vivid --time 2s");
    run(&alice, "stage vote 1");
    wait_for("the winner", || run(&alice, "stage")["style"].is_string().then_some(()));
    says("stage keep", "a.bmp, look:vivid, kept as its edit\n");
    run(&alice, "stage close");

    for side in 41..44 {
        std::fs::write(world.path(&format!("{side}.bmp")), bitmap(side, side)).unwrap();
        run(&alice, &format!("add-image {side}.bmp"));
    }
    run(&alice, "filter --all soft --show");
    says("log -n 1", "alice edited 4 photos: soft\n");
    says("albums", " 4 photos ");
    assert_eq!(run(&alice, "log -n 1")["entries"][0]["did"][0]["kind"], "added");

    run(&alice, "remove-image 41.bmp");
    says("log -n 1", "alice removed 41.bmp\n");
}
