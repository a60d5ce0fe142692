//! Real pixels. The test plays a terminal that answers questions, and other programs decode what it is sent.

use std::process::Command;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use moxcms::ColorProfile;

use super::sees;
use crate::readers::{are_installed, output_of};
use crate::world::terminal::Person;
use crate::world::{Up, World};

/// What terminals answer in each round of questions. Their characters have 10 × 20 pixels.
const SIXEL_TERMINAL: &[&str] =
    &["\x1b[6;20;10t\x1b[?62;4c", "\x1b[?1;0;256S\x1b[?2;0;4000;4000S\x1b[?62;4c"];
const ITERM2: &[&str] = &["\x1bP>|iTerm2 3.5.0\x1b\\\x1b[6;20;10t\x1b[?62c", "\x1b[?62c"];
const KITTY: &[&str] =
    &["\x1bP>|kitty(0.26.5)\x1b\\\x1b[6;20;10t\x1b[?62;c", "\x1b_Gi=31;OK\x1b\\\x1b[?62;c"];

/// The size of the photo. It fills the room for one picture in a window of 100 × 33 characters.
const WIDTH: usize = 900;
const HEIGHT: usize = 600;

/// Colours that change slowly, and stripes that are too fine for a preview.
fn photo_pixels() -> Vec<u8> {
    let pixel = |x: usize, y: usize| {
        [(x * 255 / WIDTH) as u8, (y * 255 / HEIGHT) as u8, 128].map(|value| value / 2 + (x % 2 * 100) as u8)
    };
    (0..HEIGHT).flat_map(|y| (0..WIDTH).flat_map(move |x| pixel(x, y))).collect()
}

fn world_with_photo() -> (World, Vec<Up>) {
    world_with_profile(None)
}

fn world_with_profile(icc: Option<Vec<u8>>) -> (World, Vec<Up>) {
    let world = World::new();
    let peers = world.trip(&["alice"]);
    if let Some(icc) = &icc {
        std::fs::write(world.path("a.icc"), icc).unwrap();
    }

    let samples = filters::Samples::U8(photo_pixels());
    let raster = filters::Raster::new(WIDTH as u32, HEIGHT as u32, filters::Channels::Rgb, samples).unwrap();
    let metadata = codec::Metadata { icc, ..codec::Metadata::default() };
    let file = codec::encode_file(codec::Media::Png, &raster, &metadata).unwrap();
    std::fs::write(world.path("a.png"), file.bytes).unwrap();
    world.home("alice").ok(&["add-image", "a.png"]);
    (world, peers)
}

fn answer(person: &mut Person, terminal: &[&str]) {
    let asked_before = person.screen.question_count;
    for (round, answers) in terminal.iter().enumerate() {
        person.until("a question", |screen| screen.question_count > asked_before + round);
        person.types(answers);
    }
}

fn start(world: &World, arguments: &[&str], terminal: &[&str], rows: u16) -> Person {
    let mut person = Person::start(&world.home("alice").command(arguments), 100, rows);
    answer(&mut person, terminal);
    person
}

/// The files in control strings: sixel as it is, and those of the other protocols without their base64.
fn files_in(strings: &[Vec<u8>]) -> Vec<Vec<u8>> {
    let mut files = Vec::new();
    let mut kitty_data = String::new();
    for string in strings.iter().map(|string| std::str::from_utf8(string).unwrap()) {
        if string.starts_with('P') {
            files.push(format!("\x1b{string}\x1b\\").into_bytes());
        } else if string.starts_with("]1337;File=inline=1;") {
            files.push(STANDARD.decode(string.split_once(':').unwrap().1).unwrap());
        } else if let Some((keys, data)) = string.split_once(';').filter(|(keys, _)| keys.contains("m=")) {
            kitty_data.push_str(data);
            if keys.ends_with("m=0") {
                files.push(STANDARD.decode(std::mem::take(&mut kitty_data)).unwrap());
            }
        }
    }
    files
}

/// The mean difference between the samples of the photo and of a file, as libsixel and ImageMagick read it. `None` if the file has
/// another size.
fn difference_to_photo(world: &World, file: &[u8]) -> Option<usize> {
    let mut path = world.path("sent");
    std::fs::write(&path, file).unwrap();
    if file.starts_with(b"\x1bP") {
        let png = world.path("sent.png");
        output_of(Command::new("sixel2png").arg("-i").arg(&path).arg("-o").arg(&png));
        path = png;
    }

    let read = output_of(Command::new("convert").arg(&path).args(["-depth", "8", "rgb:-"]));
    let differences = read.iter().zip(photo_pixels()).map(|(read, meant)| usize::from(read.abs_diff(meant)));
    (read.len() == WIDTH * HEIGHT * 3).then(|| differences.sum::<usize>() / read.len())
}

/// Opens the photo in the browser, and waits until the terminal has got it with its own detail. The enlarged preview, which comes
/// first, differs by about 50.
fn browser_sends_the_photo(terminal: &[&str], difference_max: usize) {
    if !are_installed(&["sixel2png", "convert"]) {
        return;
    }
    let (world, _peers) = world_with_photo();
    let mut alice = start(&world, &["browse"], terminal, 33);
    alice.until("a tile", |screen| !files_in(&screen.strings).is_empty());
    alice.types("\r");

    let mut checked_count = 1;
    loop {
        alice.until("a picture with the photo's detail", |screen| {
            let has_ended = screen.strings.last().is_some_and(|last| !last.starts_with(b"_Gq=2,m=1"));
            has_ended && files_in(&screen.strings).len() > checked_count
        });
        let file = &files_in(&alice.screen.strings)[checked_count];
        if difference_to_photo(&world, file).is_some_and(|difference| difference <= difference_max) {
            return;
        }
        checked_count += 1;
    }
}

#[test]
fn sixel_is_read_back() {
    browser_sends_the_photo(SIXEL_TERMINAL, 4);
}

#[test]
fn iterm2s_protocol_is_read_back() {
    browser_sends_the_photo(ITERM2, 3);
}

#[test]
fn kittys_protocol_is_read_back() {
    browser_sends_the_photo(KITTY, 0);
}

#[test]
fn show_preview_and_compare_are_read_back() {
    if !are_installed(&["convert"]) {
        return;
    }
    let (world, _peers) = world_with_photo();
    let sent_files = |arguments: &[&str], rows, last_line: &str| {
        let mut alice = start(&world, arguments, KITTY, rows);
        sees(&mut alice, last_line);
        files_in(&alice.screen.strings)
    };

    assert_eq!(difference_to_photo(&world, &sent_files(&["show", "a.png"], 32, "900×600")[0]), Some(0));
    let inverted_twice = sent_files(&["preview", "a.png", "invert+invert"], 33, "900×600");
    assert_eq!(difference_to_photo(&world, &inverted_twice[0]), Some(0));
    assert_eq!(sent_files(&["compare", "a.png", "a.png"], 40, "nothing differs").len(), 3);
}

#[test]
fn asking_the_terminal_costs_no_key_and_leaves_no_answer() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    super::add_photos(&world, 1);
    let mut alice = Person::start(&world.home("alice").command(&[]), 100, 30);
    alice.line("");

    // Keys come before and between the answers.
    alice.types("/show 0.bmp\r");
    let answers = [format!("he{}", SIXEL_TERMINAL[0]), format!("l{}lo", SIXEL_TERMINAL[1])];
    answer(&mut alice, &[&answers[0], &answers[1]]);
    alice.until("the typed word alone", |screen| screen.text(screen.row).ends_with("> hello"));
    assert_eq!(files_in(&alice.screen.strings).len(), 1);

    // For a command of the shell, keys that are waiting stay unread. The variables decide then.
    let inner = world.home("alice").command(&["show", "0.bmp"]);
    let script = r#"read first; TERM=xterm-kitty "$@"; read second; echo "read $second""#;
    let mut alice = Person::start(&super::restoring::in_shell(script, &inner), 100, 30);
    alice.types("one\rtwo\r");
    sees(&mut alice, "read two");
    assert_eq!((alice.screen.question_count, files_in(&alice.screen.strings).len()), (0, 1));
}

/// The samples that ImageMagick makes of a file with these options. It applies colour profiles by Little CMS.
fn converted(world: &World, name: &str, options: &[&str]) -> Vec<u8> {
    std::fs::write(world.path("srgb.icc"), ColorProfile::new_srgb().encode().unwrap()).unwrap();

    // libpng warns of the profiles that moxcms writes, or drops them, as they are not padded. So the photo's comes from a file.
    let input =
        if name == "a.png" { vec!["-quiet", name, "-strip", "-profile", "a.icc"] } else { vec![name] };

    let mut convert = Command::new("convert");
    output_of(convert.current_dir(world.path(".")).args(input).args(options).args(["-depth", "8", "rgb:-"]))
}

fn is_close(one: &[u8], other: &[u8], difference_max: u8) -> bool {
    one.len() == other.len()
        && one.iter().zip(other).all(|(one, other)| one.abs_diff(*other) <= difference_max)
}

/// Waits until the terminal has got a picture in which no sample differs from these by more than 1.
fn gets_picture(world: &World, person: &mut Person, expected: &[u8]) {
    let mut checked_count = 0;
    loop {
        person.until("the expected picture", |screen| {
            screen.strings.iter().filter(|string| string.starts_with(b"_Ga=p")).count() > checked_count
        });
        std::fs::write(world.path("sent.png"), &files_in(&person.screen.strings)[checked_count]).unwrap();
        if is_close(&converted(world, "sent.png", &[]), expected, 1) {
            return;
        }
        checked_count += 1;
    }
}

#[test]
fn colours_of_profiles_are_read_back() {
    if !are_installed(&["convert"]) {
        return;
    }
    let cases: [(ColorProfile, &[&str], u16); 3] = [
        (ColorProfile::new_adobe_rgb(), &["show", "a.png"], 32),
        (ColorProfile::new_pro_photo_rgb(), &["preview", "a.png", "invert+invert"], 33),
        (ColorProfile::new_display_p3(), &["browse"], 33),
    ];
    for (profile, arguments, rows) in cases {
        let (world, _peers) = world_with_profile(profile.encode().ok());
        let expected = converted(&world, "a.png", &["-profile", "srgb.icc"]);
        assert!(!is_close(&expected, &photo_pixels(), 10));

        let mut alice = start(&world, arguments, KITTY, rows);
        if arguments == ["browse"] {
            alice.types("\r");
        }
        gets_picture(&world, &mut alice, &expected);
    }
}

#[test]
fn half_blocks_have_the_colours_of_the_profile_as_read_back() {
    if !are_installed(&["convert"]) {
        return;
    }
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    std::fs::write(world.path("adobe.icc"), ColorProfile::new_adobe_rgb().encode().unwrap()).unwrap();

    // The small file serves as its own preview.
    for (name, size) in [("small.jpg", "40x30"), ("large.jpg", "800x600")] {
        let options = ["-size", size, "xc:rgb(120,168,70)", "-profile", "adobe.icc", name];
        output_of(Command::new("convert").current_dir(world.path(".")).args(options));
        world.home("alice").ok(&["add-image", name]);
        let expected = converted(&world, name, &["-profile", "srgb.icc"]);

        for arguments in [&["show", name][..], &["browse", name], &["compare", name, name]] {
            let mut command = world.home("alice").command(arguments);
            command.env("CALOTYPE_GRAPHICS", "blocks").env("COLORTERM", "truecolor");
            let mut alice = Person::start(&command, 80, 50);
            sees(&mut alice, "▀▀▀▀");

            let output = String::from_utf8_lossy(&alice.bytes);
            let (_, colour) = output.split_once("38;2;").unwrap();
            let drawn: Vec<u8> =
                colour.split([';', 'm']).take(3).map(|number| number.parse().unwrap()).collect();
            assert!(
                is_close(&drawn, &expected[..3], 3),
                "{arguments:?}: {drawn:?}, not {:?}",
                &expected[..3]
            );
        }
    }
}

#[test]
fn close_ups_of_a_turned_photo_are_read_back() {
    if !are_installed(&["convert"]) {
        return;
    }
    let (world, _peers) = world_with_profile(ColorProfile::new_adobe_rgb().encode().ok());
    let part = |turn, area| {
        converted(&world, "a.png", &["-rotate", turn, "+repage", "-crop", area, "-profile", "srgb.icc"])
    };

    // The window has room for 1,000 × 200 pixels.
    let mut alice = start(&world, &["browse"], KITTY, 13);
    for (keys, turn, area) in
        [("z", "0", "900x200+0+200"), ("j", "0", "900x200+0+300"), ("r", "90", "600x200+0+450")]
    {
        alice.types(keys);
        gets_picture(&world, &mut alice, &part(turn, area));
    }
}
