//! A file has the format that its typed extension promises, or the reply says what it is and how to convert it.

use cli::command_line;

use crate::world::set_ups::album;
use crate::world::{Home, World};

/// Runs a line that must succeed, and returns its stderr.
fn notes_of(home: &Home<'_>, line: &str) -> String {
    let words = command_line::split(line).unwrap();
    let run = home.run(&words.iter().map(String::as_str).collect::<Vec<_>>(), "");

    assert_eq!(run.code, 0, "{line}: {run:?}");
    run.err
}

/// The offered command that begins with this name and is followed by these words.
fn offer<'a>(notes: &'a str, name: &str, followed_by: &str) -> &'a str {
    let start = notes.find(&format!("calotype {name} ")).unwrap_or_else(|| panic!("{notes}"));
    notes[start + "calotype ".len()..].split(followed_by).next().unwrap()
}

#[test]
fn every_misleading_name_gets_a_warning_and_no_true_one() {
    let world = World::new();
    let alice = album(&world);
    let _peer = alice.up(&[]);
    world.image("d.bmp", 4);

    for (line, expected) in [
        ("filter a.bmp sepia --as brown.png", "brown.png is in the format WebP"),
        ("filter b.bmp sepia --show --as shown.JPG", "shown.JPG is in the format WebP"),
        ("filter c.bmp sepia --separate --as own.jpg", "own.jpg is in the format WebP"),
        ("add d.bmp --as d.png", "d.png is in the format BMP"),
        ("rename-image d.png e.png", "e.png is in the format BMP"),
        ("save a.bmp out.png --original", "out.png is in the format BMP"),
        ("save a.bmp out.pdf", "out.pdf is in the format BMP; rename it to "),
        ("save brown.png saved/ --original", "brown.png is in the format WebP"),
        ("save a.bmp c.bmp both.zip", "both.zip is a folder"),
        ("export all.zip", "all.zip is a folder; calotype export --zip FILE"),
        ("export --web page.html", "page.html is a folder"),
        ("export --zip all.tar", "all.tar is in the format ZIP"),
        ("backup home.zip", "home.zip is a folder"),
    ] {
        let notes = notes_of(&alice, line);
        assert!(notes.contains(expected), "{line}: {notes}");
    }

    for line in [
        "filter a.bmp invert --as dark.webp",
        "save a.bmp true.BMP",
        "save a.bmp converted.png",
        "save a.bmp St.Peter",
        "export --zip true.zip",
    ] {
        let notes = notes_of(&alice, line);
        assert!(!notes.contains("extension"), "{line}: {notes}");
    }
    assert_eq!(alice.json(&["save", "a.bmp", "json.jpg", "--original"])["wrong_extension"]["format"], "BMP");
}

#[test]
fn the_offered_commands_convert_the_file_and_correct_the_name() {
    let world = World::new();
    let alice = album(&world);
    let _peer = alice.up(&[]);
    let read = |name: &str| std::fs::read(world.path(name)).unwrap();

    let notes = notes_of(&alice, "save a.bmp out.png --original");
    notes_of(&alice, offer(&notes, "save", " converts"));
    assert!(read("out.png").starts_with(b"\x89PNG"));

    // The conversion has changed no pixel.
    notes_of(&alice, "add out.png");
    assert_eq!(alice.json(&["compare", "a.bmp", "out.png"])["identical"], true);

    let notes = notes_of(&alice, "filter a.bmp sepia --as=-brown.jpg");
    notes_of(&alice, offer(&notes, "preview", " writes"));
    assert!(read("converted--brown.jpg").starts_with(&[0xff, 0xd8, 0xff]));

    notes_of(&alice, offer(&notes, "rename-image", " corrects"));
    assert!(alice.names().contains(&"-brown.webp".to_owned()));
}
