//! The editor's Save after somebody else's edit, and the pictures that the page gets of a photo with a box.

use serde_json::{Value, json};

use super::Gallery;
use super::acts::{alone, these};
use crate::world::{World, bitmap};
use testkit::stacks::add_stacks;
use testkit::stacks::{recipe_of, run};

#[test]
fn a_save_keeps_what_has_come_since_the_editor_was_opened_and_asks_on_a_clash() {
    let world = World::new();
    let home = alone(&world);
    std::fs::write(world.path("a.bmp"), bitmap(64, 48)).unwrap();
    run(&home, "add-image a.bmp");
    let gallery = Gallery::start(&home, &[]);
    let browser = gallery.enter();

    let photo = these(&home, &["a.bmp"]);
    let save = |recipe: &str, began_from: &Value, overrules: bool| {
        let fields =
            json!({"recipe": recipe, "show": true, "began_from": began_from, "overrules": overrules});
        browser.act(&json!({"command": "filter", "images": photo, "fields": fields}))
    };
    let shown = || run(&home, "info a.bmp")["image"]["stack"]["shows"]["hash"].clone();

    let unedited = photo[0]["hash"].clone();
    run(&home, "filter a.bmp golden+hide:2,2,9,9");
    save("crop:0,0,30,30", &unedited, false);
    assert_eq!(recipe_of(&home, "a.bmp"), "hide:2,2,9,9+crop:0,0,30,30+look:golden");

    let clash = save("look:vivid", &unedited, false);
    assert_eq!(clash["error"]["reason"]["kind"], "edit_clash", "{clash}");
    assert_eq!(recipe_of(&home, "a.bmp"), "hide:2,2,9,9+crop:0,0,30,30+look:golden");
    save("look:vivid", &unedited, true);
    assert_eq!(recipe_of(&home, "a.bmp"), "hide:2,2,9,9+crop:0,0,30,30+look:vivid");

    // Taking all steps away takes only those that the editor has shown.
    let seen = shown();
    run(&home, "filter a.bmp hide:20,20,5,5");
    assert_eq!(save("warmth:0", &seen, false)["uncovered"][0]["hides"], true);
    let save_and_agree = |began_from: Value| {
        browser.run("filter", json!({"recipe": "warmth:0", "show": true, "began_from": began_from}), &photo)
    };
    save_and_agree(seen);
    assert_eq!(recipe_of(&home, "a.bmp"), "hide:20,20,5,5");
    save_and_agree(shown());
    assert_eq!(recipe_of(&home, "a.bmp"), "");
}

#[test]
fn only_an_explicit_request_gets_what_a_box_covers() {
    let world = World::new();
    let home = alone(&world);
    add_stacks(&world, &home);
    let gallery = Gallery::start(&home, &[]);
    let browser = gallery.enter();

    let photo = these(&home, &["IMG_1.JPG"])[0]["hash"].as_str().unwrap().to_owned();
    let live_count = || {
        let tiles = browser.get("api/tiles").json();
        tiles["tiles"].as_array().unwrap().iter().filter(|tile| tile["live"].is_string()).count()
    };
    let picture = |path: String| {
        let answer = browser.get(&path);
        assert_eq!(answer.status, 200, "{path}");
        answer.body
    };
    let uncovered = picture(format!("large/{photo}"));
    assert_eq!(live_count(), 1);
    let early = run(&home, "filter IMG_1.JPG invert")["image"]["hash"].as_str().unwrap().to_owned();

    let edit =
        run(&home, "filter IMG_1.JPG hide:0,0,20,20+grayscale")["image"]["hash"].as_str().unwrap().to_owned();
    assert_eq!(picture(format!("small/{photo}")), picture(format!("small/{edit}")));
    assert_eq!(picture(format!("large/{photo}?covered=true")), picture(format!("large/{edit}")));
    assert_eq!(picture(format!("large/{photo}")), uncovered);
    let boxes_alone = picture(format!("large/{photo}?with_boxes=true"));
    assert!(boxes_alone != uncovered && boxes_alone != picture(format!("large/{edit}")));
    assert_eq!(live_count(), 0);

    // A version from before the box gets it, and so does each try, unless the editor takes it away.
    let tried = |query: &str| picture(format!("filtered/{photo}?side=2048&recipe={query}"));
    assert_eq!(picture(format!("large/{early}")), tried("hide:0,0,20,20%2Binvert&own_boxes=true"));
    assert_eq!(tried("invert"), tried("hide:0,0,20,20%2Binvert&own_boxes=true"));
    assert_ne!(tried("invert"), tried("invert&own_boxes=true"));

    // A look that is tried on an edit replaces its look, and keeps its box.
    assert_eq!(
        picture(format!("filtered/{edit}?recipe=look:vivid&side=160")),
        picture(format!("filtered/{photo}?recipe=look:vivid%2Bhide:0,0,20,20&side=160")),
    );
}

#[test]
fn the_address_of_a_tile_gives_its_picture_or_nothing() {
    let world = World::new();
    let home = alone(&world);
    std::fs::write(world.path("a.bmp"), bitmap(64, 48)).unwrap();
    run(&home, "add-image a.bmp");
    let gallery = Gallery::start(&home, &[]);
    let browser = gallery.enter();

    let photo = these(&home, &["a.bmp"])[0]["hash"].as_str().unwrap().to_owned();
    let answers = || ["small", "large"].map(|size| browser.get(&format!("{size}/{photo}?turn=0&exact=true")));
    let first = answers().map(|answer| (answer.status, answer.body));
    assert_eq!(first[0].0, 200);

    run(&home, "turn a.bmp 90");
    assert_eq!(answers().map(|answer| (answer.status, answer.body)), first);
    run(&home, "filter a.bmp hide:2,2,9,9");
    assert_eq!(answers().map(|answer| answer.status), [404; 2]);
}

#[test]
fn a_save_that_only_mirrors_keeps_a_crop_that_came_meanwhile_and_asks_nothing() {
    let world = World::new();
    let home = alone(&world);
    std::fs::write(world.path("a.bmp"), bitmap(64, 48)).unwrap();
    run(&home, "add-image a.bmp");
    let gallery = Gallery::start(&home, &[]);
    let browser = gallery.enter();
    run(&home, "guest-link");

    let photo = these(&home, &["a.bmp"]);
    run(&home, "filter a.bmp crop:0,0,30,30 --show");
    let fields = json!({"recipe": "flip:h", "show": true, "began_from": photo[0]["hash"]});
    let answer = browser.act(&json!({"command": "filter", "images": photo, "fields": fields}));
    assert_eq!(recipe_of(&home, "a.bmp"), "crop:0,0,30,30+flip:h", "{answer}");
}
