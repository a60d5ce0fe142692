//! A name belongs to the photo and not to one of its files, and a corrected name stays corrected.

use serde_json::{Value, json};

use super::regions::faces;
use super::{exiftool, known, put, sample};
use crate::readers::are_installed;
use testkit::{Home, World, bitmap};

/// The box that [`region`] draws at 0.2.
const LEFT: [f64; 4] = [0.1, 0.2, 0.2, 0.4];
const LEFT_TYPED: &str = "0.1,0.2,0.2,0.4";

/// exiftool's word for faces, each with the x of its centre, which were marked on a picture of this size.
fn regions((width, height): (u32, u32), people: &[(&str, f64)]) -> String {
    let list: Vec<String> = people.iter().map(|(name, x)| region(name, *x)).collect();
    format!(
        "-RegionInfo={{AppliedToDimensions={{W={width},H={height},Unit=pixel}},RegionList=[{}]}}",
        list.join(",")
    )
}

fn region(name: &str, x: f64) -> String {
    format!("{{Name={name},Type=Face,Area={{X={x},Y=0.4,W=0.2,H=0.4,Unit=normalized}}}}")
}

/// Writes a JPEG of this size with these tags of exiftool.
fn photo(world: &World, name: &str, (width, height): (u32, u32), tags: &[&str]) {
    let raster = codec::decode(&bitmap(width, height), &codec::Limits::default()).unwrap().raster;
    put(
        world,
        name,
        codec::encode_as(codec::Media::Jpeg, &raster, &codec::Metadata::default()).unwrap().bytes,
    );
    exiftool(world, &[&["-overwrite_original", &format!("-Title={name}!"), name], tags].concat());
}

fn sidecar(world: &World, name: &str, regions: &str) {
    let _ = std::fs::remove_file(world.path(name));
    exiftool(world, &[regions, "-o", name]);
}

/// What exiftool reads in a file.
fn read_back(world: &World, name: &str) -> Value {
    serde_json::from_slice::<Value>(&exiftool(world, &["-j", "-struct", name])).unwrap()[0].take()
}

fn run(home: &Home<'_>, line: &str) -> Value {
    home.json(&line.split(' ').collect::<Vec<_>>())
}

/// The names in a list of images, sorted.
fn listed(home: &Home<'_>, line: &str) -> String {
    let list = run(home, &format!("{line} --sort name"));
    let names = list["images"].as_array().unwrap().iter().map(|image| image["name"].as_str().unwrap());
    names.collect::<Vec<_>>().join(" ")
}

#[test]
fn the_people_of_a_raw_and_of_its_photo_are_those_of_the_stack() {
    if !are_installed(&["exiftool"]) {
        return;
    }
    let world = World::new();
    let (_peers, home) = (world.trip(&["alice"]), world.home("alice"));
    let raw = sample("like-a.nef");
    let probe = codec::probe(&raw, &codec::Limits::default()).unwrap();
    let size = (probe.width, probe.height);
    put(&world, "in/a.nef", raw);
    sidecar(&world, "in/a.nef.xmp", &regions(size, &[("Grandma", 0.2)]));
    photo(&world, "in/a.jpg", size, &["-DateTimeOriginal=2024:07:14 18:30:05"]);
    photo(&world, "in/b.jpg", size, &[]);
    run(&home, "add-image in");
    run(&home, "name-person Cousin a.jpg");
    run(&home, "filter a.jpg flip:h --as mirror.jpg");
    let in_raw = faces(&home, "a.nef");
    assert!(in_raw[1][1].is_array(), "{in_raw}");
    assert_eq!(faces(&home, "a.jpg"), in_raw);

    let stack = "a.jpg a.nef mirror.jpg";
    assert_eq!(listed(&home, "get-images --person Grandma --person Cousin"), stack);
    assert_eq!(listed(&home, "get-images --person Grandma --by alice --stacks"), "a.jpg");
    assert_eq!(listed(&home, "search grandma cousin"), stack);
    assert_eq!(listed(&home, "search alice -grandma"), "b.jpg");
    assert_eq!(known(&home, &["people"])["a.jpg"], json!([["Cousin", "Grandma"]]));

    home.ok(&["export", "out", "--person", "Grandma", "--sidecars"]);
    assert!(world.path("out/a.jpg").exists() && !world.path("out/b.jpg").exists());
    let version = read_back(&world, "out/mirror.jpg.xmp");
    assert_eq!(version["PersonInImage"], json!(["Cousin", "Grandma"]));
    let centre = |sidecar: &Value| sidecar["RegionInfo"]["RegionList"][0]["Area"]["X"].as_f64().unwrap();
    assert!(
        (centre(&version) + centre(&read_back(&world, "out/a.jpg.xmp")) - 1.0).abs() < 0.001,
        "{version}"
    );

    home.ok(&["remove-image", "--person", "Grandma", "--yes"]);
    assert_eq!(listed(&home, "get-images"), "b.jpg");
    run(&home, "restore --person Grandma --person Cousin --yes");
    assert_eq!(listed(&home, "get-images --person Grandma"), stack);

    // A name comes off the photo, whichever file is named, and neither file brings it back.
    run(&home, "unname-person Cousin a.nef");
    run(&home, "unname-person Grandma mirror.jpg");
    sidecar(&world, "in/a.jpg.xmp", &regions(size, &[("Grandma", 0.2)]));
    run(&home, "add-image in");
    assert_eq!(listed(&home, "search grandma or cousin"), "");
    run(&home, "name-person Cousin a.nef");
    run(&home, "split-person Cousin a.jpg --to Aunt");
    assert_eq!(faces(&home, "mirror.jpg"), json!([["Aunt", null]]));
}

#[test]
fn a_cropped_raw_is_withheld_from_outsiders_once_its_whole_photo_comes() {
    if !are_installed(&["exiftool"]) {
        return;
    }
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let home = world.home("alice");
    let raw = sample("like-a.nef");
    let probe = codec::probe(&raw, &codec::Limits::default()).unwrap();
    put(&world, "in/a.nef", raw);
    photo(&world, "in/a.jpg", (probe.width, probe.height), &["-DateTimeOriginal=2024:07:14 18:30:05"]);

    run(&home, "add-image in/a.nef");
    run(&home, "filter a.nef crop:0,0,8,8 --as cropped.jpg");
    run(&home, "set-top cropped.jpg");
    run(&home, "add-image in/a.jpg");
    assert_eq!(run(&home, "export --web first")["web"]["withheld"][0]["name"], "a.jpg");

    run(&home, "set-top a.jpg --yes");
    assert_eq!(run(&home, "export --web second")["web"]["withheld"][0], Value::Null);
}

#[test]
fn the_tag_of_a_name_goes_and_changes_with_it() {
    if !are_installed(&["exiftool"]) {
        return;
    }
    let world = World::new();
    let (_peers, home) = (world.trip(&["alice"]), world.home("alice"));
    photo(
        &world,
        "a.jpg",
        (40, 30),
        &[&regions((40, 30), &[("Grandma", 0.2), ("Bo", 0.7)]), "-Subject=beach"],
    );
    run(&home, "add-image a.jpg");
    run(&home, "unname-person Grandma a.jpg");
    run(&home, "rename-person Bo Boris");
    run(&home, "add-image a.jpg");
    assert_eq!(listed(&home, "search grandma"), "");
    assert_eq!(known(&home, &["tags"])["a.jpg"], json!([["Boris", "beach"]]));

    // An older program renames without the tag.
    run(&home, "tag Bo a.jpg");
    run(&home, "export out --sidecars");
    assert_eq!(read_back(&world, "out/a.jpg.xmp")["Subject"], json!(["Boris", "beach"]));
}

#[test]
fn boxes_of_another_shape_and_a_second_face_of_one_name_are_left_out_and_named() {
    if !are_installed(&["exiftool"]) {
        return;
    }
    let world = World::new();
    let (_peers, home) = (world.trip(&["alice"]), world.home("alice"));
    let grandma = [("Grandma", 0.2)];
    photo(&world, "in/cropped.jpg", (30, 30), &[&regions((6000, 4000), &grandma)]);
    photo(&world, "in/beside.jpg", (40, 30), &[]);
    sidecar(&world, "in/beside.jpg.xmp", &regions((1600, 900), &grandma));
    photo(&world, "in/swapped.jpg", (60, 40), &[&regions((4024, 6048), &grandma)]);
    photo(&world, "in/twice.jpg", (40, 30), &[&regions((40, 30), &[("Cousin", 0.2), ("cousin", 0.7)])]);
    photo(&world, "in/moved.jpg", (40, 30), &[&regions((40, 30), &[("Grandma", 0.7)])]);
    sidecar(&world, "in/moved.jpg.xmp", &regions((40, 30), &grandma));

    let left_out = run(&home, "add-image in")["words_left_out"].to_string();
    assert_eq!(left_out.matches("another shape").count(), 2, "{left_out}");
    assert_eq!(left_out.matches("several faces").count(), 1, "{left_out}");
    for (name, expected) in [
        ("cropped.jpg", json!([["Grandma", null]])),
        ("beside.jpg", json!([["Grandma", null]])),
        ("swapped.jpg", json!([["Grandma", LEFT]])),
        ("moved.jpg", json!([["Grandma", LEFT]])),
        ("twice.jpg", json!([["Cousin", LEFT]])),
    ] {
        assert_eq!(faces(&home, name), expected, "{name}");
    }
}

#[test]
fn a_new_name_takes_the_face() {
    if !are_installed(&["exiftool"]) {
        return;
    }
    let world = World::new();
    let (_peers, home) = (world.trip(&["alice"]), world.home("alice"));
    let size = (40, 30);
    for name in ["in/a.jpg", "in/b.jpg", "later/c.jpg"] {
        photo(&world, name, size, &[&regions(size, &[("Wrong", 0.2)])]);
    }
    photo(&world, "in/d.jpg", size, &[]);
    run(&home, "add-image in");

    let told = home.run(&["name-person", "Right", "a.jpg", "--box", LEFT_TYPED], "");
    assert!(told.err.contains("taken off: Wrong"), "{told:?}");
    run(&home, &format!("name-person Right d.jpg --box {LEFT_TYPED}"));
    sidecar(&world, "in/b.jpg.xmp", &regions(size, &[("Right", 0.2)]));
    sidecar(&world, "later/c.jpg.xmp", &regions(size, &[("Right", 0.21)]));
    sidecar(&world, "in/d.jpg.xmp", &regions(size, &[("Other", 0.2)]));

    // A file does not correct a member.
    let left_out = run(&home, "add-image in later")["words_left_out"].take();
    assert_eq!(left_out.as_array().unwrap().len(), 1, "{left_out}");
    assert!(left_out.to_string().contains("calls a face Other that is Right here"), "{left_out}");
    assert!(known(&home, &["people"]).values().all(|people| *people == json!([["Right"]])));
    assert_eq!(listed(&home, "search wrong"), "");
    assert_eq!(listed(&home, "search other"), "");
}

#[test]
fn a_version_has_no_boxes_that_its_recipe_has_moved_and_verifies() {
    if !are_installed(&["exiftool"]) {
        return;
    }
    let world = World::new();
    let (_peers, home) = (world.trip(&["alice"]), world.home("alice"));
    let mwg = regions((40, 30), &[("Grandma", 0.2)]);
    let windows = "-RegionInfoMP={Regions=[{PersonDisplayName=Grandma,Rectangle=0.1|, 0.2|, 0.2|, 0.4}]}";
    photo(&world, "a.jpg", (40, 30), &[&mwg, windows]);
    photo(&world, "b.jpg", (40, 30), &[&mwg, "-Orientation#=3"]);
    run(&home, "add-image a.jpg b.jpg");

    let cases = [
        ("a.jpg", "sepia", true, json!(LEFT)),
        ("a.jpg", "flip:h", false, json!([0.7, 0.2, 0.2, 0.4])),
        ("a.jpg", "rotate:180", false, json!([0.7, 0.4, 0.2, 0.4])),
        ("a.jpg", "resize:80+crop:0,0,40,60+rotate:90", false, json!([0.4, 0.2, 0.4, 0.4])),
        ("a.jpg", "crop:20,0,20,30", false, Value::Null),
        ("b.jpg", "sepia", false, json!([0.7, 0.4, 0.2, 0.4])),
    ];
    for (number, (source, recipe, _, area)) in cases.iter().enumerate() {
        run(&home, &format!("filter {source} {recipe} --as v{number}.jpg"));
        assert_eq!(run(&home, &format!("verify v{number}.jpg"))["verified"], true, "{recipe}");
        run(&home, &format!("apply {source} applied{number}.jpg {recipe}"));
        assert_eq!(faces(&home, &format!("v{number}.jpg")), json!([["Grandma", area]]), "{recipe}");
    }
    run(&home, "export out");

    let read: Vec<Value> =
        serde_json::from_slice(&exiftool(&world, &["-j", "-struct", "-ext", "jpg", "out", "."])).unwrap();
    for (number, (source, recipe, keeps_boxes, _)) in cases.iter().enumerate() {
        for name in [format!("v{number}.jpg"), format!("applied{number}.jpg")] {
            let file = read.iter().find(|file| file["FileName"] == name).unwrap();
            assert_eq!(file.to_string().contains("Grandma"), *keeps_boxes, "{recipe}: {file}");
            assert_eq!(file["Title"], format!("{source}!"));
        }
    }
}

#[test]
fn the_copy_that_stays_gets_the_boxes_however_the_other_was_turned() {
    let world = World::new();
    let (_peers, home) = (world.trip(&["alice"]), world.home("alice"));
    let wave = |pixel: u32| {
        let x = f64::from(pixel % 300);
        let y = f64::from(pixel / 300);
        [(128.0 + 60.0 * (x * y / 900.0).sin() + 50.0 * ((x * x + 3.0 * y) / 700.0).cos()) as u8; 3]
    };
    let samples = filters::Samples::U8((0..300 * 200).flat_map(wave).collect());
    let raster = filters::Raster::new(300, 200, filters::Channels::Rgb, samples).unwrap();
    put(
        &world,
        "a.png",
        codec::encode_as(codec::Media::Png, &raster, &codec::Metadata::default()).unwrap().bytes,
    );
    run(&home, "add-image a.png");

    for (number, (recipe, area)) in [
        ("grayscale", LEFT_TYPED),
        ("rotate:90", "0.4,0.1,0.4,0.2"),
        ("flip:h+rotate:270", "0.2,0.1,0.4,0.2"),
    ]
    .into_iter()
    .enumerate()
    {
        run(&home, &format!("apply a.png copy{number}.jpg {recipe}"));
        run(&home, &format!("add-image copy{number}.jpg"));
        run(&home, &format!("name-person Grandma copy{number}.jpg --box {area}"));
        run(&home, "keep-best --all --yes");
        assert_eq!(faces(&home, "a.png"), json!([["Grandma", LEFT]]), "{recipe}");
        run(&home, "undo");
        run(&home, &format!("remove-image copy{number}.jpg"));
    }
}
