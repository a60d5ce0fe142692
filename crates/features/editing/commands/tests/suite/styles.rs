//! Images are painted in a style, by the real binary.

use testkit::set_ups::album;
use testkit::{World, bitmap};

/// Painted in a style: the same pixels by any number of threads and in any bands, and another member's check holds.
#[test]
fn painted_in_a_style() {
    let world = World::new();
    let home = album(&world);
    std::fs::write(world.path("large.bmp"), bitmap(300, 700)).unwrap();
    home.ok(&["add-image", "large.bmp"]);
    let filters = home.json(&["filters"]);
    let style = filters["filters"].as_array().unwrap().iter().find(|it| it["name"] == "style").unwrap();
    assert_eq!(style["choices"].as_array().unwrap().len(), 26);

    let made = home.json(&["filter", "large.bmp", "Style:Starry"]);
    assert_eq!(
        (&made["image"]["recipe"], &made["image"]["name"]),
        (&"style:starry".into(), &"large.style-starry.webp".into())
    );
    assert_eq!(home.json(&["verify", "large.style-starry.webp"])["verified"], true);
    let pixels = |flags: &[&str]| {
        home.json(&[&["apply", "--force", "large.bmp", "out.png", "style:starry"], flags].concat())["pixel_hash"].clone()
    };
    let one = pixels(&["--threads", "1"]);
    assert!(one.is_string());
    assert_eq!(one, pixels(&["--threads", "3"]));
    assert_eq!(one, pixels(&["--threads", "2", "--tile", "37"]));
}

/// Any image as a style, and a filter for the background. What stands in the recipe is enough to make the version again.
#[test]
fn painted_in_the_style_of_another_image() {
    // `apply` looks for the picture of a style in the folder of its process.
    let world = World::with_processes();
    let home = album(&world);
    let made = home.json(&["filter", "a.bmp", "style:b.bmp+blur:2"]);
    let recipe = made["image"]["recipe"].as_str().unwrap().to_owned();
    assert!(recipe.starts_with("style:") && !recipe.contains("b.bmp"), "{recipe}");
    assert_eq!(made["image"]["name"], "a.style+blur-2.webp");
    let applied = home.json(&["apply", "a.bmp", "out.webp", "style:b.bmp+blur:2"]);
    assert_eq!(applied["recipe"], recipe.as_str());
    home.ok(&["remove-image", "b.bmp"]);
    assert_eq!(home.json(&["verify", "a.style+blur-2.webp"])["verified"], true);

    // Nobody is in the picture: all of it is background.
    let behind = home.json(&["apply", "--force", "a.bmp", "out.webp", "backdrop:style:starry"]);
    assert_eq!(behind["recipe"], "backdrop:style:starry");
    // A mistyped style is no image either.
    for command in
        [&["filter", "a.bmp", "style:stary"][..], &["apply", "--force", "a.bmp", "out.webp", "style:stary"]]
    {
        let wrong = home.run(command, "");
        assert!(wrong.code == 4 && wrong.err.contains("no style and no image stary"), "{wrong:?}");
        assert!(wrong.err.contains("did you mean starry?"), "{wrong:?}");
    }
}
