//! What a search of folders takes and names, in `add-image` and `watch-folder`; and names and scripts of older systems.

use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt as _;
use std::os::unix::fs::symlink;

use super::album;
use crate::readers::output_of;
use testkit::formats::{put, read};
use testkit::output::Capture as _;
use testkit::{Up, World, bmp, wait_for};

/// What is left out of [`write_card`], and a word of the reason.
const PASSED_OVER: [(&str, &str); 10] = [
    ("GL010001.LRV", "small copy"),
    ("GX010001.thm", "small copy"),
    ("THMBNL", "small copy"),
    ("Sub", "small copy"),
    ("Fotos.photoslibrary", "Apple"),
    ("#recycle", "deleted"),
    (".private", "hidden"),
    (".shy.bmp", "hidden"),
    ("gone", "leads nowhere"),
    ("up", "above"),
];
const TAKEN: [&str; 5] = ["Grüße – 1.bmp", "a.bmp", "b.bmp", "cake.bmp", "linked.bmp"];

fn write_card(world: &World) {
    let files = [
        "card/DCIM/a.bmp",
        "card/#1 birthday/cake.bmp",
        "card/DCIM/GL010001.LRV",
        "card/DCIM/GX010001.thm",
        "card/M4ROOT/THMBNL/C1.bmp",
        "card/M4ROOT/Sub/C1.bmp",
        "card/Fotos.photoslibrary/originals/0/original.bmp",
        "card/Fotos.photoslibrary/resources/derivatives/0/small.bmp",
        "card/#recycle/old.bmp",
        "card/.private/p.bmp",
        "card/.shy.bmp",
        "card/._a.bmp",
        "card/.git/config",
        "disk/2022/b.bmp",
        "disk/c.bmp",
        "beside.bmp",
    ];
    for (seed, name) in (0..).zip(files) {
        put(world, name, &bmp(seed));
    }
    for (target, link) in [
        ("../disk/2022", "card/2022"),
        ("../disk/2022", "card/again"),
        ("../../card/DCIM", "disk/2022/back"),
        ("../disk/c.bmp", "card/linked.bmp"),
        ("../unplugged", "card/gone"),
        ("..", "card/up"),
    ] {
        symlink(target, world.path(link)).unwrap();
    }
    std::fs::write(world.path("card").join(OsStr::from_bytes(b"Gr\xfc\xdfe \x96 1.bmp")), bmp(99)).unwrap();
}

fn assert_names_what_is_passed_over(told: &str) {
    for (name, reason) in PASSED_OVER {
        assert!(told.lines().any(|line| line.contains(name) && line.contains(reason)), "{name}: {told}");
    }
    assert!(!told.contains(".git") && !told.contains("._a"), "{told}");
}

fn sorted(mut names: Vec<String>) -> Vec<String> {
    names.sort();
    names
}

#[test]
fn a_card_brings_its_pictures_and_names_the_rest() {
    let world = World::new();
    let home = album(&world);
    write_card(&world);
    let run = home.run(&["add-image", "card"], "");
    assert_eq!(run.code, 0, "{run:?}");
    assert_eq!(sorted(home.names()), TAKEN);
    assert_names_what_is_passed_over(&run.err);

    put(&world, "card/tape.MXF", &[6; 99]);
    let run = home.run(&["add-image", "card"], "");
    assert!(run.code == 7 && run.err.contains("video of a rare kind: tape.MXF"), "{run:?}");
    home.ok(&["add-image", "card/DCIM/GX010001.thm"]);
}

#[test]
fn a_watched_folder_brings_the_same_and_names_the_rest_once() {
    let world = World::new();
    let home = album(&world);
    let _up = home.up(&[]);
    write_card(&world);
    put(&world, "card/layers.psd", b"8BPS");
    let log = std::fs::File::create(world.path("log")).unwrap();
    let _watching =
        Up::not_ready(home.command(&["watch-folder", "card"]).capture_output().stderr(log).spawn().unwrap());
    // By then it has looked several times.
    wait_for("the pictures", || (sorted(home.names()) == TAKEN).then_some(()));
    let told = String::from_utf8(read(&world, "log")).unwrap();
    assert_names_what_is_passed_over(&told);
    assert_eq!(told.matches("layers.psd").count(), 1, "{told}");
}

#[test]
fn a_name_in_latin_1_is_given_by_the_shell_or_by_a_pattern() {
    let world = World::new();
    let home = album(&world);
    let _up = home.up(&[]);
    let [typed, matched] = [&b"caf\xe9.bmp"[..], b"\xc5re.bmp"].map(OsStr::from_bytes);
    std::fs::write(world.path(".").join(typed), bmp(1)).unwrap();
    std::fs::create_dir_all(world.path("old/disk")).unwrap();
    std::fs::write(world.path("old/disk").join(matched), bmp(2)).unwrap();
    output_of(home.command(&["add-image"]).arg(typed));
    home.ok(&["add-image", "**/*re.bmp"]);
    assert_eq!(home.names(), ["café.bmp", "Åre.bmp"]);
}

#[test]
fn a_script_may_end_its_lines_in_any_way() {
    let world = World::new();
    let home = album(&world);
    for (album, end) in [("mac", "\r"), ("dos", "\r\n")] {
        let run =
            home.run(&[], &["# a comment", &format!("/createAlbum {album}"), "/nonsense", ""].join(end));
        assert!(run.out.contains(album) && run.err.contains("in line 3 "), "{run:?}");
    }
}
