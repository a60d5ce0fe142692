//! The folders of Apple's Photos, Immich and immich-go.

use serde_json::json;

use crate::library::{album, known, put, zip};
use testkit::{World, bmp};

const USER: &str = "0b7d1c52-3f6a-4e0b-9a41-5c2e8d7f6a10";

#[test]
fn a_library_of_apple_is_not_shared_by_any_way_that_leads_to_it() {
    let world = World::new();
    let home = album(&world);
    put(&world, "Pictures/a.bmp", bmp(1));
    put(&world, "Pictures/Photos Library.photoslibrary/originals/3/hidden.bmp", bmp(2));
    put(&world, "Pictures/old copy/database/Photos.sqlite", b"");
    put(&world, "Pictures/old copy/originals/3/deleted.bmp", bmp(3));
    std::os::unix::fs::symlink("old copy/originals", world.path("Pictures/link")).unwrap();
    zip(&world, "packed.zip", &[("Fotos.PhotosLibrary/originals/3/packed.bmp", bmp(4))]);

    for path in ["Pictures", "Pictures/Photos Library.photoslibrary", "Pictures/old copy/", "packed.zip"] {
        let run = home.run(&["add-image", path], "");
        assert!(run.err.contains("Export Unmodified Originals"), "{run:?}");
        assert_eq!(home.names(), ["a.bmp"], "{path}");
    }

    let run = home.run(&["add-image", "Pictures/old copy/originals"], "");
    assert!(run.code == 0 && run.err.contains("hidden or deleted there"), "{run:?}");
    assert_eq!(home.names().len(), 2);
}

#[test]
fn immichs_folder_gives_each_photo_once() {
    let world = World::new();
    let home = album(&world);
    put(&world, &format!("immich/upload/{USER}/1f/2e/a.bmp"), bmp(1));
    put(&world, &format!("immich/thumbs/{USER}/1f/2e/a-preview.bmp"), bmp(2));
    put(&world, "immich/profile/.immich", b"1");
    put(&world, "immich/profile/portrait.bmp", bmp(3));
    put(&world, "immich/hands/thumbs/b.bmp", bmp(4));

    let run = home.run(&["add-image", "immich"], "");
    assert!(run.code == 0 && run.err.contains("hidden or deleted there"), "{run:?}");
    assert!(run.err.contains("warning: ") && run.err.contains(&format!("immich/upload/{USER}: ")), "{run:?}");
    assert_eq!(Vec::from_iter(known(&home, &[]).into_keys()), ["a.bmp", "b.bmp"]);
}

#[test]
fn the_sidecars_of_immich_go_are_read() {
    let world = World::new();
    let home = album(&world);
    let sidecars = [
        json!({
            "fileName": "IMG_1.bmp", "dateTaken": "2021-06-05T14:00:00+02:00", "description": "On the pier", "rating": 3,
            "favorited": true, "latitude": 54.08, "longitude": 12.14, "tags": [{"value": "coast/pier"}], "albums": [{"title": "summer"}],
        }),
        json!({"fileName": "2.bmp", "trashed": true}),
    ];
    for (number, sidecar) in (1..).zip(sidecars) {
        put(&world, &format!("archive/{number}.bmp"), bmp(number));
        put(&world, &format!("archive/{number}.bmp.JSON"), sidecar.to_string().as_bytes());
    }

    let report = home.json(&["add-image", "archive"]);
    assert!(report["passed_over"]["in Immich's trash"].is_array(), "{report}");
    assert_eq!(
        json!(known(&home, &["caption", "stars", "taken", "tags"])),
        json!({"1.bmp": ["On the pier", 3, "2021-06-05T12:00:00", ["coast", "pier", "summer"]]})
    );
    let info = home.ok(&["info", "1.bmp", "--json"]);
    assert!(info.contains("54.08"), "{info}");
}
