//! A box belongs to the picture. It outlasts the removal of the location, of the photo and of its album, until the user lifts it.

use filters::{Channels, Raster, Samples};

use super::edits::refuses;
use super::hidden_elsewhere::{hide_in_family, withheld};
use super::names_in;
use testkit::set_ups::album;
use testkit::stacks::run;
use testkit::stacks::write_shot;
use testkit::{Home, World, wait_for};

/// A JPEG that tells where it was taken. Files of the same width have the same length.
fn write_located(world: &World, name: &str, width: u32, shade: u8) {
    let entry = |tag: u16, kind: u16, count: u32, value: u32| {
        [&tag.to_le_bytes()[..], &kind.to_le_bytes(), &count.to_le_bytes(), &value.to_le_bytes()].concat()
    };
    // One directory with one entry, the GPS directory; in that the date stamp of the fix.
    let directory = |entry: Vec<u8>| [&[1, 0][..], &entry, &[0; 4]].concat();
    let directories = [directory(entry(0x8825, 4, 1, 26)), directory(entry(0x1d, 2, 11, 44))].concat();
    let exif = [&b"II*\0\x08\0\0\0"[..], &directories, b"2026:11:21\0"].concat();

    let samples = Samples::U8(vec![shade; width as usize * 16 * 3]);
    let raster = Raster::new(width, 16, Channels::Rgb, samples).unwrap();
    let metadata = codec::Metadata { exif: Some(exif), ..codec::Metadata::default() };
    let file = codec::encode_as(codec::Media::Jpeg, &raster, &metadata).unwrap();
    std::fs::write(world.path(name), file.bytes).unwrap();
}

fn run_all(home: &Home<'_>, lines: &[&str]) {
    lines.iter().for_each(|line| _ = run(home, line));
}

/// The names of the photos that a guest link of this album leaves out.
fn withheld_in(home: &Home<'_>, album: &str) -> Vec<String> {
    let reply = run(home, &format!("guest-link --album {album}"));
    if reply["withheld"].is_null() {
        return Vec::new();
    }
    names_in(&reply["withheld"]).into_iter().map(|name| name.to_string()).collect()
}

#[test]
fn a_box_counts_for_the_picture_with_and_without_its_location() {
    // The wide file has a preview, and the other one is too small for that.
    for width in [600, 32] {
        for (hidden_flag, shown_flag) in [("", " --strip-gps"), (" --strip-gps", "")] {
            let world = World::new();
            let (_peers, home) = (world.trip(&["alice", "bob"]), world.home("alice"));
            write_located(&world, "kid.jpg", width, 200);
            write_located(&world, "other.jpg", width, 204);
            let length_of = |name| std::fs::metadata(world.path(name)).unwrap().len();
            assert_eq!(length_of("kid.jpg"), length_of("other.jpg"));

            // The link is there before the box.
            run_all(&home, &["create-album early", &format!("add-image kid.jpg other.jpg{shown_flag}")]);
            assert_eq!(withheld_in(&home, "early"), [""; 0]);
            run_all(&home, &["create-album family", &format!("add-image kid.jpg{hidden_flag}")]);
            let hash_in =
                |album| run(&home, &format!("info kid.jpg --album {album}"))["image"]["hash"].take();
            assert_ne!(hash_in("early"), hash_in("family"));

            run(&home, "filter kid.jpg hide:2,2,8,8");
            assert_eq!(withheld_in(&home, "early"), ["kid.jpg"], "{width}{hidden_flag}");
            refuses(&home, "add-user bob --album early", "in the album family");

            // The box is there before the file.
            refuses(&home, &format!("add-image kid.jpg --album trip{shown_flag}"), "the album family hides");
            run(&home, &format!("add-image other.jpg --album trip{shown_flag}"));

            // Another program has written a comment into the file.
            let file = std::fs::read(world.path("kid.jpg")).unwrap();
            let commented = [&file[..2], b"\xff\xfe\0\x05kid", &file[2..]].concat();
            std::fs::write(world.path("commented.jpg"), commented).unwrap();
            refuses(&home, "add-image commented.jpg --album trip", "the album family hides");

            run(&home, &format!("add-image kid.jpg --as again.jpg --album family{shown_flag}"));
            assert_eq!(withheld_in(&home, "family"), ["again.jpg"]);

            run(&home, "filter kid.jpg hide:0,0,12,12 --album early");
            assert_eq!(withheld_in(&home, "early"), [""; 0]);
        }
    }
}

#[test]
fn a_small_jpeg_is_known_by_its_pixels_when_the_covered_file_is_gone() {
    let world = World::new();
    let home = album(&world);
    write_located(&world, "kid.jpg", 32, 200);
    write_located(&world, "other.jpg", 32, 204);
    run_all(
        &home,
        &["create-album family", "add-image kid.jpg", "filter kid.jpg hide:2,2,8,8", "purge kid.jpg --yes"],
    );

    // Another program has written a comment into the file, so its length differs. That of the other picture does not.
    let file = std::fs::read(world.path("kid.jpg")).unwrap();
    let commented = [&file[..2], b"\xff\xfe\0\x05kid", &file[2..]].concat();
    std::fs::write(world.path("commented.jpg"), commented).unwrap();

    run_all(&home, &["create-album club", "add-image commented.jpg other.jpg"]);
    assert_eq!(withheld_in(&home, "club"), ["commented.jpg"]);
}

#[test]
fn a_box_outlasts_its_photo_and_its_album_until_it_is_lifted() {
    for lines in [
        &["remove-image a.bmp"][..],
        &["remove-image a.bmp", "empty-trash --yes"],
        &["purge a.bmp --yes"],
        &["delete-album family --yes"],
        &["delete-album family --yes", "quit-album family --yes"],
        &["purge a.bmp --yes", "delete-album family --yes", "quit-album family --yes"],
    ] {
        let world = World::new();
        let home = album(&world);
        hide_in_family(&home);
        run_all(&home, lines);
        run_all(&home, &["create-album club", "add-image a.bmp", "enter-album trip"]);
        assert_eq!(withheld(&home), ["a.bmp"], "{lines:?}");

        // The box is known exactly, so the same one here is enough.
        run(&home, "filter a.bmp hide:0,0,2,2");
        assert_eq!(withheld(&home), [""; 0], "{lines:?}");
        run(&home, "undo --yes");

        // The question names the box, and not the crop that ends too.
        run(&home, "filter a.bmp crop:0,0,3,2 --show");
        refuses(&home, "set-top a.bmp", "in the album family");
        run(&home, "set-top a.bmp --yes");
        assert_eq!(withheld(&home), [""; 0], "{lines:?}");

        run_all(&home, &["filter a.bmp invert --show", "filter a.bmp flip:h --separate"]);
        assert_eq!(withheld(&home), [""; 0], "{lines:?}");
        assert_eq!(withheld_in(&home, "club"), ["a.bmp"], "{lines:?}");
    }
}

#[test]
fn a_box_that_was_lifted_in_its_album_does_not_return_when_that_is_quit() {
    let world = World::new();
    let home = album(&world);
    hide_in_family(&home);
    run_all(&home, &["set-top a.bmp --yes", "delete-album family --yes", "quit-album family --yes"]);

    assert_eq!(withheld(&home), [""; 0]);
}

#[test]
fn members_are_asked_about_a_box_whose_album_is_gone() {
    let world = World::new();
    let (_peers, home) = (world.trip(&["alice", "bob"]), world.home("alice"));
    world.image("a.bmp", 1);
    run_all(&home, &["create-album family", "add-image a.bmp", "filter a.bmp hide:0,0,2,2"]);
    run_all(&home, &["delete-album family --yes", "quit-album family --yes"]);

    refuses(&home, "add-image a.bmp --album trip", "add it to a private album");
    run_all(&home, &["create-album mine", "add-image a.bmp"]);
    refuses(&home, "add-user bob", "in the album family");
    refuses(&home, "copy-image a.bmp --to trip", "in the album family");
    run(&home, "copy-image a.bmp --to trip --yes");

    // The hint has the name that the photo has here.
    run(&home, "rename-image a.bmp new.bmp");
    refuses(&home, "export out --size 50", "set-top new.bmp");
    run_all(&home, &["set-top new.bmp --yes", "export out --size 50", "add-user bob"]);
}

#[test]
fn the_film_of_a_removed_photo_stays_hidden() {
    let world = World::new();
    let home = album(&world);
    write_shot(&world, "card/IMG_1.JPG", 2021);
    write_shot(&world, "card/IMG_1.MOV", 2021);
    run_all(&home, &["add-image card/IMG_1.MOV", "create-album family", "add-image card"]);
    run_all(&home, &["filter IMG_1.JPG hide:0,0,2,2", "remove-image IMG_1.JPG"]);

    assert_eq!(withheld_in(&home, "trip"), ["IMG_1.MOV"]);
}

#[test]
fn the_film_of_a_live_photo_is_withheld_although_the_album_with_the_box_lacks_it() {
    let world = World::new();
    let home = album(&world);
    write_shot(&world, "card/IMG_1.JPG", 2021);
    write_shot(&world, "card/IMG_1.MOV", 2021);
    run_all(&home, &["add-image card", "create-album family", "add-image card/IMG_1.JPG"]);
    run(&home, "filter IMG_1.JPG hide:0,0,2,2");

    let page = run(&home, "export --web page --no-stacks --album trip");
    assert_eq!(names_in(&page["web"]["withheld"]), ["IMG_1.JPG", "IMG_1.MOV"]);
}

#[test]
fn a_copy_without_its_crop_leaves_no_trace_that_counts_as_a_box() {
    let world = World::new();
    let home = album(&world);
    run_all(&home, &["filter a.bmp crop:0,0,2,2 --show", "create-album other"]);
    run(&home, "copy-image a.bmp --album trip --to other --no-stacks");

    assert_eq!(withheld_in(&home, "other"), [""; 0]);
    assert_eq!(withheld_in(&home, "trip"), [""; 0]);
}

#[test]
fn a_new_person_of_the_household_gets_a_covered_face_only_after_a_yes() {
    let world = World::with_processes();
    let home = album(&world);
    hide_in_family(&home);

    let unasked = home.run(&["household", "add", "mia", "--album", "trip"], "");
    assert!(unasked.code == 2 && unasked.err.contains("in the album family"), "{unasked:?}");
    assert_eq!(run(&home, "household")["people"].as_array().unwrap().len(), 1);
}

#[test]
fn the_boxes_of_an_album_that_was_quit_are_in_a_backup() {
    let world = World::new();
    let home = album(&world);
    run(&home, "backup older");
    hide_in_family(&home);
    run_all(&home, &["delete-album family --yes", "quit-album family --yes", "backup newer"]);

    let restored = world.home("restored");
    run(&restored, "restore-backup newer");
    assert_eq!(withheld_in(&restored, "trip"), ["a.bmp"]);

    let merged = world.home("merged");
    run(&merged, "restore-backup older");
    assert_eq!(withheld_in(&merged, "trip"), [""; 0]);
    run(&merged, "restore-backup newer");
    assert_eq!(withheld_in(&merged, "trip"), ["a.bmp"]);
}

#[test]
fn a_box_outlasts_a_hand_over() {
    let world = World::new();
    let (_peers, bob) = (world.trip(&["alice", "bob"]), world.home("bob"));
    for (name, seed) in [("a.bmp", 1), ("b.bmp", 2), ("c.bmp", 3)] {
        world.image(name, seed);
    }
    run_all(&bob, &["add-image a.bmp b.bmp c.bmp", "filter --all hide:0,0,2,2", "purge a.bmp --yes"]);
    run_all(&bob, &["create-album club", "add-image a.bmp b.bmp c.bmp", "continue-album --album trip --yes"]);
    assert_eq!(withheld_in(&bob, "club"), ["a.bmp", "b.bmp", "c.bmp"]);

    // The archive still has that box, but the successor decides.
    run(&bob, "set-top c.bmp --album trip --yes");
    assert_eq!(withheld_in(&bob, "club"), ["a.bmp", "b.bmp"]);

    run_all(&bob, &["delete-album trip --yes", "quit-album trip --yes"]);
    wait_for("the end of the album", || (bob.run(&["log", "--album", "trip"], "").code != 0).then_some(()));
    assert_eq!(withheld_in(&bob, "club"), ["a.bmp", "b.bmp"]);
}

#[test]
fn a_box_that_was_lifted_stays_so_after_a_hand_over() {
    let world = World::new();
    let (_peers, bob) = (world.trip(&["alice", "bob"]), world.home("bob"));
    world.image("a.bmp", 1);
    run(&bob, "add-image a.bmp");
    hide_in_family(&bob);
    run_all(&bob, &["enter-album trip", "set-top a.bmp --yes", "filter a.bmp invert --show"]);

    run(&bob, "continue-album --yes");
    assert_eq!(withheld_in(&bob, "trip"), [""; 0]);
}

#[test]
fn a_command_that_loads_one_album_knows_the_boxes_of_the_others() {
    let world = World::new();
    let (peers, home) = (world.trip(&["alice", "bob"]), world.home("alice"));
    write_located(&world, "kid.jpg", 600, 200);
    run_all(&home, &["create-album club", "add-image kid.jpg --strip-gps"]);
    run_all(&home, &["create-album family", "add-image kid.jpg", "filter kid.jpg hide:2,2,8,8"]);
    run(&home, "remove-image kid.jpg");
    peers.into_iter().for_each(|peer| _ = peer.end());

    // This start writes the stubs that the next ones need.
    let run_alone = |line: &str| {
        let mut command = home.command(&Vec::from_iter(line.split(' ')));
        command.env("CALOTYPE_TEST_LEAVE_OUT_SMALL_ALBUMS", "1").output().unwrap()
    };
    assert!(run_alone("list").status.success());

    for line in ["export out --size 50 --album club", "add-image kid.jpg --strip-gps --album trip"] {
        let output = run_alone(line);
        let said = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        assert!(!output.status.success() && said.contains("the album family hides"), "{line}: {said}");
    }
    assert!(!world.path("out/kid.jpg").exists());
}
