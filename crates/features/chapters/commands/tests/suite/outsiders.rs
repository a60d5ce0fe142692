//! Who is no member gets the order, and only the chapters of their own photos.

use testkit::World;
use testkit::set_ups::refused;
use testkit::stacks::run;

use crate::{add_photos, says};

/// `Private` has a, and `Sea` has c before b.
fn arrange(world: &World) {
    let alice = world.home("alice");
    add_photos(world, &alice, "abc");
    for line in [
        "chapter Private a.bmp --text secret",
        "chapter Sea b.bmp c.bmp --text </script>",
        "arrange c.bmp --first",
    ] {
        says(&alice, line);
    }
}

#[test]
fn an_exported_page_has_only_the_chapters_of_its_photos() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    arrange(&world);

    says(&world.home("alice"), "export --web page --taken 2024-07-02..");
    let script = std::fs::read_to_string(world.path("page/index_files/album.js")).unwrap();
    let list: serde_json::Value =
        serde_json::from_str(script.trim_start_matches("window.album = ").trim_end_matches(";\n")).unwrap();

    assert_eq!(list["chapters"], serde_json::json!([{"title": "Sea", "text": "</script>", "count": 2}]));
    assert_eq!(list["images"][0]["name"], "c.bmp");
    assert!(!script.contains("Private") && !script.contains("secret"));
}

#[test]
fn a_link_keeps_its_chapter_when_the_title_passes_to_another_one() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let alice = world.home("alice");
    arrange(&world);
    std::fs::create_dir(world.path("www")).unwrap();

    let publish = "publish www --url http://127.0.0.1:0 --yes";
    assert!(
        refused(&alice, &Vec::from_iter(format!("{publish} --chapter none").split(' ')), "usage")
            .contains("none")
    );
    let id = run(&alice, &format!("{publish} --chapter Sea"))["id"].as_str().unwrap().to_owned();

    says(&alice, "chapter Sea --rename Coast");
    says(&alice, "chapter Private --rename Sea");
    let view = run(&alice, &format!("published --view {id}"));
    assert_eq!([&view["photos"][0]["name"], &view["chapters"][0]["title"]], ["c.bmp", "Coast"]);
    assert!(!view.to_string().contains("secret"));

    says(&alice, "chapter Coast --remove");
    assert_eq!(run(&alice, &format!("published --view {id}"))["photos"], serde_json::json!([]));
}

#[test]
fn a_link_to_the_oldest_photos_shows_no_others_after_an_arrangement() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let alice = world.home("alice");
    add_photos(&world, &alice, "ab");
    std::fs::create_dir(world.path("www")).unwrap();

    let id = run(&alice, "publish www --url http://127.0.0.1:0 --yes --limit 1")["id"]
        .as_str()
        .unwrap()
        .to_owned();
    says(&alice, "chapter Private b.bmp");
    assert_eq!(run(&alice, &format!("published --view {id}"))["photos"][0]["name"], "a.bmp");
}
