//! Stacks, turns and words on the page.

use serde_json::json;

use super::acts::{JSON, alone, these};
use super::{Gallery, heard};
use crate::world::World;
use testkit::clips::gif;
use testkit::stacks::add_stacks;

#[test]
fn the_page_lists_downloads_removes_and_restores_a_stack_as_one() {
    let world = World::new();
    let home = alone(&world);
    add_stacks(&world, &home);
    let gallery = Gallery::start(&home, &[]);
    let browser = gallery.enter();
    let counts =
        || ["api/images?stacks=true", "api/images"].map(|path| browser.get(path).json()["total"].clone());
    assert_eq!(counts(), [3, 6]);
    let photo = these(&home, &["DSC_1.JPG"]);
    let details = browser.get(&format!("api/image/{}", photo[0]["hash"].as_str().unwrap())).json();
    assert_eq!([&details["others"][0]["name"], &details["versions"][0]["name"]], ["DSC_1.NEF", "dusk.jpg"]);
    for (stacks, files) in [(true, 3), (false, 1)] {
        let request = json!({"images": photo, "stacks": stacks}).to_string();
        assert_eq!(browser.post("api/download", JSON, request.as_bytes()).json()["files"], files);
    }
    for (deed, after) in [("remove", [2, 3]), ("restore", [3, 6])] {
        assert_eq!(
            browser.act(&json!({"command": deed, "images": photo, "fields": {"stacks": true}}))["done"],
            3
        );
        assert_eq!(counts(), after);
    }
}

#[test]
fn the_page_hears_of_a_turn_and_gets_turned_pictures() {
    let world = World::new();
    let home = alone(&world);
    world.image("a.bmp", 1);
    std::fs::write(world.path("dance.gif"), gif((40, 30), 2, 70)).unwrap();
    home.ok(&["add-image", "a.bmp", "dance.gif"]);
    let gallery = Gallery::start(&home, &[]);
    let browser = gallery.enter();
    let mut news = browser.news().unwrap();
    let images = these(&home, &["a.bmp", "dance.gif"]);
    let [still, clip] = [0, 1].map(|index| images[index]["hash"].as_str().unwrap());
    let paths =
        [format!("small/{still}"), format!("large/{still}"), format!("filtered/{still}?recipe=invert")];
    let width_of =
        |path: &String| codec::probe(&browser.get(path).body, &codec::Limits::default()).unwrap().width;
    // A GIF has its width in its seventh and eighth byte.
    let widths = || (paths.each_ref().map(width_of), browser.get(&format!("large/{clip}")).body[6]);
    assert_eq!(widths(), ([4; 3], 40));
    home.ok(&["turn", "*", "90"]);
    assert_eq!(heard(&mut news, "noted")["field"], "turn");
    assert_eq!(widths(), ([2; 3], 30));
}
