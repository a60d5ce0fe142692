//! An album with stacks, and questions about their edits.

use std::path::Path;

use serde_json::Value;

use crate::{Home, World};

pub fn run(home: &Home<'_>, line: &str) -> Value {
    home.json(&Vec::from_iter(line.split(' ')))
}

/// The recipe of the edit that a photo shows, which has to be made of the photo itself.
pub fn recipe_of(home: &Home<'_>, photo: &str) -> String {
    let list = run(home, "get-images");
    let images = list["images"].as_array().unwrap();
    let photo = images.iter().find(|image| image["name"] == photo).unwrap();
    let Some(edit) = images.iter().find(|image| image["hash"] == photo["stack"]["shows"]["hash"]) else {
        return String::new();
    };

    assert_eq!(edit["version_of"], photo["hash"]);
    edit["recipe"].as_str().unwrap().to_owned()
}

/// Writes a JPEG, a RAW or a film, as its ending says, that was taken in a summer of that year.
pub fn write_shot(world: &World, path: &str, year: u16) {
    let (sample, time, new_time) = match &path[path.len() - 3..] {
        "JPG" => ("../released/24355c52/files/taken.jpg", "2026:01:31 18:30:00", ":07:14 18:30:05"),
        "NEF" => {
            ("../../../crates/media/codec/tests/media/like-a.nef", "2024:07:14 18:30:05", ":07:14 18:30:05")
        }
        _ => (
            "../../../crates/media/codec/tests/media/hevc-rotated.mov",
            "2024-07-14T18:30:05",
            "-07-14T18:30:04",
        ),
    };
    let mut bytes = std::fs::read(Path::new(env!("CARGO_MANIFEST_DIR")).join(sample)).unwrap();
    while let Some(at) = bytes.windows(time.len()).position(|it| it == time.as_bytes()) {
        bytes[at..at + time.len()].copy_from_slice(format!("{year}{new_time}").as_bytes());
    }
    std::fs::create_dir_all(world.path(path).parent().unwrap()).unwrap();
    std::fs::write(world.path(path), bytes).unwrap();
}

pub const ALL: [&str; 6] = ["DSC_1.JPG", "DSC_1.NEF", "IMG_1.JPG", "IMG_1.MOV", "dusk.jpg", "single.bmp"];

/// Adds the files of [`ALL`]: a JPEG with its RAW and a version, a Live Photo, and a single picture.
pub fn add_stacks(world: &World, home: &Home<'_>) {
    for (name, year) in ALL.iter().zip([2019, 2019, 2021, 2021]) {
        write_shot(world, &format!("card/{name}"), year);
    }
    world.image("card/single.bmp", 1);
    home.ok(&["add-image", "card"]);
    home.ok(&["filter", "DSC_1.JPG", "sepia", "--as", "dusk.jpg"]);
}
