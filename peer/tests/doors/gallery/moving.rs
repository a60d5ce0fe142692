//! Clips on the page: they play, as they are and through a recipe.

use super::Gallery;
use crate::world::World;
use testkit::clips::{gif, read};

#[test]
fn a_clip_plays_and_a_tile_stands_still() {
    let world = World::new();
    let home = world.home("alice");
    home.ok(&["register", "alice", "--password-file", "pw"]);
    home.ok(&["create-album", "trip"]);
    std::fs::write(world.path("dance.gif"), gif((40, 30), 5, 70)).unwrap();
    home.ok(&["add-image", "dance.gif"]);
    let gallery = Gallery::start(&home, &[]);
    let browser = gallery.enter();
    let images = browser.get("api/images").json();
    let hash = images["images"][0]["hash"].as_str().unwrap();
    let played = |path: &str| {
        let answer = browser.get(path);
        assert_eq!((answer.status, answer.head("content-type")), (200, "image/gif"), "{path}");
        read(&answer.body)
    };
    let (about, frames) = played(&format!("large/{hash}"));
    assert_eq!((about.frames, about.length_ms), (5, 350));
    assert_eq!(frames, read(&gif((40, 30), 5, 70)).1);
    let (about, inverted) = played(&format!("filtered/{hash}?recipe=invert&moves=true"));
    assert_eq!((about.frames, about.length_ms), (5, 350));
    assert_eq!(inverted[4][0], 255 - frames[4][0]);
    for still in [format!("small/{hash}"), format!("filtered/{hash}?recipe=invert")] {
        assert_eq!(browser.get(&still).head("content-type"), "image/jpeg", "{still}");
    }
    let wrong = browser.get(&format!("filtered/{hash}?recipe=no-such&moves=true"));
    assert_eq!(wrong.status, 400);
}
