//! Guests learn no names of people and no tags, unless their link was made with `--names`.

use std::path::Path;
use std::process::Command;

use super::Gallery;
use super::acts::alone;
use super::curl::{Curl, text};
use crate::readers::{are_installed, output_of};
use crate::world::World;

const KINDS: [&str; 7] = [
    "motion-photo.jpg", "tenth.png", "420.heic", "small.avif", "like-a.nef", "h264-rotated.mp4",
    "hevc-rotated.mov",
];
const WORDS: [&str; 10] = [
    "-RegionInfo={RegionList=[{Name=Grandma,Type=Face,Area={X=0.5,Y=0.5,W=0.2,H=0.2}}]}",
    "-RegionInfoMP={Regions=[{PersonDisplayName=Grandma}]}",
    "-PersonInImage=Grandma",
    "-XMP:Subject=Grandma",
    "-HierarchicalSubject=People|Grandma",
    "-IPTC:Keywords=Grandma",
    "-XPKeywords=Grandma",
    "-Keys:Keywords=Grandma",
    "-XMP:Description=Birthday",
    "-overwrite_original",
];

#[test]
fn no_answer_or_file_names_anybody_when_read_back() {
    if !are_installed(&["curl", "exiftool"]) {
        return;
    }
    let world = World::new();
    let alice = alone(&world);
    let _gallery = Gallery::start(&alice, &[]);
    let exiftool = |words: &[&str]| {
        let mut command = Command::new("exiftool");
        String::from_utf8_lossy(&output_of(
            command.current_dir(world.path("")).args(["-q", "-q", "-m"]).args(words),
        ))
        .into_owned()
    };
    let media = Path::new(env!("CARGO_MANIFEST_DIR")).join("../crates/media/codec/tests/media");
    KINDS.iter().for_each(|name| _ = std::fs::copy(media.join(name), world.path(name)).unwrap());
    exiftool(&[&WORDS[..], &KINDS].concat());
    let authors =
        ["-EXIF:Artist=Grandma", "-EXIF:OwnerName=Grandma", "-XMP:Creator=Grandma", "-IPTC:By-line=Grandma"];
    let elsewhere = ["-PNG:Author=Grandma", "-Keys:Author=Grandma", "-UserData:Artist=Grandma"];
    exiftool(&[&authors[..], &elsewhere, &["-overwrite_original"], &KINDS].concat());
    // That is too long for one segment of a JPEG.
    exiftool(&[&format!("-XMP:Subject={}", "Grandma".repeat(10_000)), KINDS[0], "-o", "extended.jpg"]);
    alice.run(&[&["add-image", "extended.jpg"], &KINDS[..]].concat(), "");
    alice.ok(&["rename-person", "Grandma", "Grandmama"]);
    // An older program leaves the tag of the former name.
    alice.ok(&["tag", "Grandma", "--person", "Grandmama"]);
    alice.ok(&["tag", "street", "--person", "Grandmama"]);
    let (guest, images) = (Curl::new(&world, "guest", "a guest"), alice.json(&["get-images"]));
    let has_name = |bytes: &[u8]| String::from_utf8_lossy(bytes).replace('\0', "").contains("Grandma");

    for (flags, is_told) in [(&["--names"][..], true), (&[], false)] {
        let link = alice.json(&[&["guest-link", "--originals"], flags].concat());
        let get = |route: &str| guest.get(&format!("{}{route}", text(&link, "url")));
        for query in [
            "months?person=Grandmama", "tiles?person=Grandmama", "tiles?tag=grandma", "tiles?tag=grandmama",
            "tiles?tag=People", "months?tag=street",
        ] {
            assert_eq!(get(&format!("api/{query}")).json()["total"], if is_told { 8 } else { 0 }, "{query}");
        }
        let with_own_grant = get("api/tiles?person=Grandmama&names=true&guest=names");
        assert_eq!(with_own_grant.status, 400);
        for image in images["images"].as_array().unwrap() {
            let (name, get) =
                (text(image, "name"), |route: &str| get(&format!("{route}/{}", text(image, "hash"))));
            let (details, original) = (get("api/image"), get("original").body);
            assert_eq!(
                (details.text().contains("Grandmama"), has_name(&details.body)),
                (is_told, is_told),
                "{name}"
            );
            assert_eq!(details.text().contains("street"), is_told, "{name}");
            assert_eq!(image["size"], original.len(), "{name}");
            assert_eq!(has_name(&original), is_told, "{name}");
            assert!(!has_name(&get("small").body) && !has_name(&get("large").body), "{name}");
            assert!(!name.contains("rotated") || get("film").body == original, "{name}");
            std::fs::write(world.path(&format!("got-{name}")), original).unwrap();
        }
    }
    let read = |prefix: &str, words: &[&str]| {
        exiftool(
            &[words, &KINDS.map(|name| format!("{prefix}{name}")).each_ref().map(String::as_str)].concat(),
        )
    };
    let all = read("got-", &["-a", "-u"]);
    assert!(!all.contains("Grandma") && all.contains("Birthday"), "{all}");
    let picture = ["-T", "-ImageSize", "-Orientation", "-Rotation", "-Error"];
    assert_eq!(read("got-", &picture), read("", &picture));
}
