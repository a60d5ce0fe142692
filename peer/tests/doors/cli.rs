//! The real binary from outside: one-shots, scripts, `up`; each test in homes and with a central of its own.

use std::io::{BufRead, BufReader};
use std::process::Stdio;

use crate::world::output::Capture as _;
use crate::world::{self, World, bmp};
use cli::api::{Register, Secret};
use serde_json::Value;

#[test]
fn first_steps_from_the_shell() {
    let world = World::new();
    let home = world.home("alice");
    home.ok(&["register", "alice", "--password-file", "pw"]);
    assert_eq!(home.ok(&["create-album", "trip"]), "created trip and entered it; you are its owner\n");
    world.image("sunset.bmp", 1);
    world.image("sun set.bmp", 2);
    let added = home.json(&["add-image", "*.bmp"]);
    assert_eq!((added["added"].as_array().unwrap().len(), added["failed"].as_array().unwrap().len()), (2, 0));
    home.ok(&["rateImage", "sunset.bmp", "4"]);
    let text = home.ok(&["get-images"]);
    assert!(text.lines().any(|line| line.starts_with("sunset.bmp") && line.contains("  4.00 (1)")), "{text}");
    let images = home.json(&["get-images"]);
    assert_eq!(images["schema"], 1);
    assert_eq!(images["album"], "trip");
    let sunset = images["images"].as_array().unwrap().iter().find(|i| i["name"] == "sunset.bmp").unwrap();
    assert_eq!(sunset["hash"], blake3::hash(&bmp(1)).to_hex().as_str());
    assert_eq!((&sunset["width"], &sunset["rating"]["mean"]), (&Value::from(4), &Value::from(4.0)));
    assert_eq!(sunset["state"], "ready");
    let again = home.json(&["add-image", "sunset.bmp"]);
    assert_eq!(again["already"][0]["name"], "sunset.bmp");
    let made = home.json(&["filter", "sunset.bmp", "grayscale", "--as", "gray.png"]);
    assert_eq!(made["image"]["version_of"], sunset["hash"]);
    let verified = home.json(&["verify", "gray.png"]);
    assert_eq!((&verified["verified"], &verified["source"]), (&true.into(), &"sunset.bmp".into()));
    home.ok(&["save", "sunset.bmp", "out.bmp"]);
    assert_eq!(std::fs::read(world.path("out.bmp")).unwrap(), bmp(1));
    assert_eq!(home.run(&["save", "sunset.bmp", "out.bmp"], "").code, 1);
    home.ok(&["save", "sunset.bmp", "out.bmp", "--force"]);
    home.ok(&["export", "all"]);
    assert_eq!(std::fs::read(world.path("all/sunset.bmp")).unwrap(), bmp(1));
    home.ok(&["remove-image", "sun set.bmp"]);
    assert_eq!(home.json(&["get-images"])["images"].as_array().unwrap().len(), 2);
}

#[test]
fn a_script_prints_what_one_shots_print() {
    let world = World::new();
    let home = world.home("alice");
    world.image("a.bmp", 1);
    let hash = "ab".repeat(32);
    let script = format!(
        "# the first lines\n\n/register alice --password-file pw\n/createAlbum trip\n/addImage a.bmp\n\
         /addImage later.jpg {hash} 1000\n/rate-image a.bmp 5\nhello there\n/getImages\n/getImages --json\n/filters\n"
    );
    let run = home.run(&[], &script);
    assert_eq!(run.code, 0, "{run:?}");
    for one_shot in [home.ok(&["get-images"]), home.ok(&["get-images", "--json"]), home.ok(&["filters"])] {
        assert!(run.out.contains(&one_shot), "{one_shot}\nis not in\n{}", run.out);
    }
    assert!(home.ok(&["chat"]).ends_with("alice: hello there\n"));
    assert_eq!(home.json(&["get-images"])["images"][1]["hash"], hash);
}

#[test]
fn a_script_ends_with_its_first_error() {
    let world = World::new();
    let home = world.home("alice");
    home.ok(&["register", "alice", "--password-file", "pw"]);
    home.ok(&["create-album", "trip"]);
    let check = |args: &[&str], script: &str, code: i32, out: &str| {
        let run = home.run(args, script);
        assert_eq!((run.code, run.out.as_str()), (code, out), "{script}: {run:?}");
    };
    let hello = "/getImages\n";
    check(&[], hello, 0, "");
    check(&[], "/addImage nowhere.jpg\n/createAlbum two\n", 4, "");
    check(&[], "/rateImage x 6\n/createAlbum two\n", 2, "");
    check(&[], "/removeImage x\n/createAlbum two\n", 4, "");
    check(&[], "/register bob\n", 3, "");
    check(&[], "/register bob --password-stdin\n", 3, "");
    check(&[], "/bogus\n", 2, "");
    check(&[], "/quit\n/bogus\n", 0, "");
    check(
        &["--keep-going"],
        "/bogus\n/createAlbum two\n/removeImage x\n",
        2,
        "created two and entered it; you are its owner\n",
    );
}

/// With `--keep-going` each line goes to the node alone.
#[test]
fn entries_in_groups_are_answered_as_single_ones_up_to_the_first_that_fails() {
    let line = |number: usize| match number {
        // The file of an earlier line, a flag, and a size that only the node refuses.
        7 => format!("/addImage again.jpg {:064x} 1\n", 3),
        8 => format!("/addImage flag.jpg {number:064x} 1 --yes\n"),
        1_100 => format!("/addImage huge.jpg {number:064x} {}\n", u64::MAX),
        _ => format!("/addImage {number}.jpg {number:064x} 1\n"),
    };
    let run = |flags: &[&str], lines: usize| {
        let world = World::new();
        let home = world.home("alice");
        home.ok(&["register", "alice", "--password-file", "pw"]);
        home.ok(&["create-album", "trip"]);
        std::fs::write(world.path("script"), String::from_iter((1..=lines).map(line))).unwrap();
        let script = std::fs::File::open(world.path("script")).unwrap();
        let run = home.command(flags).stdin(script).output().unwrap();
        (run.status.code(), [run.stdout, run.stderr].map(|it| String::from_utf8(it).unwrap()), home.names())
    };
    let grouped = run(&[], 2_200);
    assert!(grouped.1[1].contains("in line 1100 ") && grouped.2.len() == 1_098, "{}", grouped.1[1]);
    let [single, _] = run(&["--keep-going"], 20).1;
    assert!(single.contains("20.jpg") && grouped.1[0].starts_with(&single), "{single}");
    let names = grouped.1[0].split_whitespace().filter_map(|word| word.strip_suffix(".jpg"));
    let numbers = names.filter_map(|number| number.parse::<usize>().ok());
    assert!(numbers.skip_while(|number| *number < 9).eq(9..1_100));
}

/// Nobody hears of a command whose slash was forgotten; the script ends there, as with any wrong word.
#[test]
fn a_script_does_not_say_commands_to_the_album() {
    let world = World::new();
    let home = world.home("alice");
    home.ok(&["register", "alice", "--password-file", "pw"]);
    home.ok(&["create-album", "trip"]);
    for line in ["help", "exit", "getImages", "GET-IMAGES --json", "addImage ~/x.jpg", "save the date"] {
        let run = home.run(&[], &format!("{line}\n/createAlbum two\n"));
        assert_eq!(run.code, 2, "{line}: {run:?}");
        let hint = format!("/say {line}");
        assert!(run.out.contains(&hint) || run.err.contains(&hint), "{line}: {run:?}");
    }
    let run = home.run(&["--keep-going"], "help\nhello there\n/say help\n/chat\n");
    assert_eq!(run.code, 2, "{run:?}");
    assert!(run.err.contains("commands begin with a slash: /help"), "{run:?}");
    home.ok(&["say", "list"]);
    let chat = home.json(&["chat"]);
    let said = chat["lines"].as_array().unwrap().iter().map(|line| line["text"].as_str().unwrap());
    assert_eq!(said.collect::<Vec<_>>(), ["hello there", "help", "list"]);
    assert_eq!(home.json(&["list"])["albums"].as_array().unwrap().len(), 1);
}

/// Editors on Windows put a byte-order mark before the text, and some shells there write UTF-16.
#[test]
fn a_script_from_another_system() {
    let world = World::new();
    let home = world.home("alice");
    home.ok(&["register", "alice", "--password-file", "pw"]);
    home.ok(&["create-album", "trip"]);
    world.image("sun set.bmp", 1);
    home.ok(&["add-image", "sun set.bmp"]);
    let mark = '\u{feff}';
    let script = format!("{mark}/rateImage \"sun set.bmp\" 5\r\n{mark}# joined files\r\n/getImages\r\n");
    let run = home.run(&[], &script);
    assert_eq!(run.code, 0, "{run:?}");
    assert!(run.out.contains("5.00 (1)"), "{run:?}");
    assert_eq!(home.json(&["chat"])["lines"], Value::Array(Vec::new()));

    for text in [script.as_str(), "/getImages\n/getImages\n"] {
        let utf_16: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
        std::fs::write(world.path("script"), utf_16).unwrap();
        let mut command = home.command(&["--keep-going"]);
        let output = command.stdin(std::fs::File::open(world.path("script")).unwrap()).output().unwrap();
        let err = String::from_utf8(output.stderr).unwrap();
        assert_eq!((output.status.code(), output.stdout.len()), (Some(2), 0), "{err}");
        assert_eq!(err.matches("the script is not UTF-8\nhint: save it as UTF-8").count(), 1, "{err}");
    }
}

#[test]
fn every_error_has_its_exit_code_and_its_json() {
    let world = World::new();
    let home = world.home("alice");
    let check = |args: &[&str], code: i32, name: &str| {
        let run = home.run(args, "");
        assert_eq!(run.code, code, "{args:?}: {run:?}");
        assert!(run.err.starts_with("error: ") && run.out.is_empty(), "{args:?}: {run:?}");
        let json = home.run(&[args, &["--json"]].concat(), "");
        assert_eq!(json.code, code, "{args:?}: {json:?}");
        let parsed: Value =
            serde_json::from_str(&json.out).unwrap_or_else(|e| panic!("{args:?}: {e}: {json:?}"));
        assert_eq!(
            (&parsed["schema"], &parsed["error"]["code"]),
            (&Value::from(1), &Value::from(name)),
            "{args:?}"
        );
        assert!(
            parsed["error"]["hint"].is_string() && !parsed["error"]["message"].as_str().unwrap().is_empty()
        );
    };
    check(&["bogus"], 2, "usage");
    check(&["list", "--bogus"], 2, "usage");
    check(&["rate-image", "a"], 2, "usage");
    check(&["filter", "a", "blurr:2"], 2, "usage");
    check(&["create-album", "a/b"], 2, "usage");
    check(&["--central", "nowhere", "list"], 2, "usage");
    check(&["register", "alice"], 3, "auth");
    check(&["register", "alice", "--password-file", "nowhere"], 4, "not_found");
    check(&["create-album", "trip"], 3, "auth");
    home.ok(&["register", "alice", "--password-file", "pw"]);
    home.ok(&["create-album", "trip"]);
    std::fs::write(world.path("notes.txt"), "no picture").unwrap();
    std::fs::write(world.path("empty.jpg"), "").unwrap();
    world.image("a.bmp", 1);
    home.ok(&["add-image", "a.bmp"]);
    check(&["add-image", "nowhere.jpg"], 4, "not_found");
    check(&["add-image", "*.gif"], 4, "not_found");
    check(&["add-image", "notes.txt"], 1, "not_an_image");
    check(&["rate-image", "nowhere.jpg", "3"], 4, "not_found");
    check(&["enter-album", "nowhere"], 4, "not_found");
    check(&["get-images", "--album", "nowhere"], 4, "not_found");
    check(&["add-user", "nobody"], 4, "not_found");
    check(&["save", "a.bmp", "a.bmp"], 1, "exists");
    let partly = home.run(&["add-image", "--json", "a.bmp", "notes.txt", "empty.jpg"], "");
    assert_eq!(partly.code, 7, "{partly:?}");
    let parsed: Value = serde_json::from_str(&partly.out).unwrap();
    assert_eq!(
        (&parsed["error"]["code"], &parsed["failed"][0]["code"]),
        (&"partial".into(), &"not_an_image".into())
    );
}

/// A recipe goes from file to file, and makes nothing else: no home, no rest of a file. Whatever goes wrong, what was there
/// stays; Ctrl-C too.
#[test]
fn a_recipe_from_file_to_file() {
    let world = World::new();
    let home = world.home("nobody");
    world.image("in.bmp", 1);
    let done = home.json(&["apply", "in.bmp", "out.png", "Invert + invert"]);
    assert_eq!(
        (&done["recipe"], &done["width"], &done["height"], &done["megapixels"]),
        (&"invert+invert".into(), &4.into(), &2.into(), &0.000_008.into())
    );
    assert!(done["decode_ms"].is_number() && done["filter_ms"].is_number() && done["encode_ms"].is_number());
    // Threads and tiles do not show in the pixels, odd as they may be.
    let soft = ["apply", "--force", "in.bmp", "soft.png", "blur:3+resize:31x17+edges"];
    let plain = home.json(&soft);
    for more in [&["--threads", "1"][..], &["--tile", "1"], &["--threads", "3", "--tile", "7"]] {
        assert_eq!(home.json(&[&soft[..], more].concat())["pixel_hash"], plain["pixel_hash"], "{more:?}");
    }
    for (flag, most) in [("--threads", 256), ("--tile", 1_000_000)] {
        let code = |n: u32| home.run(&[&soft[..], &[flag, &n.to_string()]].concat(), "").code;
        assert_eq!([0, 1, most, most + 1].map(code), [2, 0, 0, 2], "{flag}");
    }
    let same = home.json(&["apply", "out.png", "again.webp", "rotate:180+rotate:180"]);
    assert_eq!(same["pixel_hash"], done["pixel_hash"], "lossless there and back");
    let flat = home.json(&["apply", "in.bmp", "OUT.JPG", "sepia"]);
    let bytes = std::fs::read(world.path("OUT.JPG")).unwrap();
    assert!(bytes.starts_with(&[0xff, 0xd8]) && bytes.len() as u64 == flat["size"]);

    // One's own file may be replaced; what fails replaces nothing.
    let before = std::fs::read(world.path("out.png")).unwrap();
    for from in ["in.bmp", "out.png"] {
        let refusal = world::set_ups::refused(&home, &["apply", from, "out.png", "sepia"], "exists");
        assert!(refusal.contains("--force"), "{refusal}");
    }
    assert_eq!(home.run(&["apply", "--force", "out.png", "out.png", "crop:3,0,9,9"], "").code, 2);
    std::fs::write(world.path("notes.png"), "no picture").unwrap();
    assert_eq!(home.run(&["apply", "--force", "notes.png", "out.png", "sepia"], "").code, 1);
    assert_eq!(home.run(&["apply", "--force", "gone.png", "out.png", "sepia"], "").code, 4);
    assert_eq!(home.run(&["apply", "in.bmp", "out.tif", "sepia"], "").code, 2);
    assert_eq!(home.run(&["apply", "in.bmp", "nowhere/out.png", "sepia"], "").code, 4);
    std::fs::write(world.path("large.bmp"), world::bitmap(2000, 2000)).unwrap();
    let slow = ["median:20"; 8].join("+");
    let mut child =
        home.command(&["apply", "--force", "large.bmp", "out.png", &slow]).capture_output().spawn().unwrap();
    let pid = rustix::process::Pid::from_child(&child);
    // In the background of a script SIGINT is ignored until the program has its own handler.
    world::wait_for("a handler of SIGINT", || {
        let status = std::fs::read_to_string(format!("/proc/{}/status", child.id())).unwrap();
        let caught = status.lines().find_map(|line| line.strip_prefix("SigCgt:")).unwrap();
        (u64::from_str_radix(caught.trim(), 16).unwrap() & 2 != 0).then_some(())
    });
    rustix::process::kill_process(pid, rustix::process::Signal::INT).unwrap();
    assert!(!child.wait().unwrap().success());
    assert_eq!(std::fs::read(world.path("out.png")).unwrap(), before);
    home.ok(&["apply", "--force", "out.png", "out.png", "crop:0,0,1,1"]);
    assert_ne!(std::fs::read(world.path("out.png")).unwrap(), before);
    let strays = std::fs::read_dir(world.path(".")).unwrap().flatten();
    let strays: Vec<_> =
        strays.filter(|file| file.file_name().to_string_lossy().starts_with(".calotype-")).collect();
    assert!(strays.is_empty() && !world.path("nobody").exists(), "{strays:?}");
}

#[test]
fn settings_are_told_with_their_origin() {
    let world = World::new();
    let home = world.home("alice");
    let text = home.ok(&["config", "show", "--origin"]);
    assert!(text.contains("environment CALOTYPE_CENTRAL_DIR") && text.contains("flag --home"), "{text}");
    assert_eq!(home.json(&["config", "show"])["settings"][0]["key"], "home");
    assert!(!world.path("alice").exists(), "nothing is made by looking");
}

#[test]
fn help_is_quick_and_makes_nothing() {
    let world = World::new();
    let home = world.home("alice");
    assert!(home.ok(&["--help"]).contains("Everyday commands:"));
    assert!(home.ok(&["add-image", "--help"]).contains("Examples:"));
    assert!(home.ok(&["--version"]).starts_with("calotype "));
    assert!(home.ok(&["filters"]).contains("grayscale"));
    assert!(!world.path("alice").exists() && !world.path("central").exists());
}

#[test]
fn up_serves_until_it_is_told_to_end() {
    let world = World::new();
    let home = world.home("alice");
    let up = home.up(&["--user", "alice", "--password-file", "pw", "--register"]);
    assert_eq!((&up.ready["user"], &up.ready["album"]), (&"alice".into(), &Value::Null));
    assert_eq!(up.ready["pid"], up.pid());
    assert!(up.ready["control"].is_string() && up.ready["peer_address"].is_string());
    home.ok(&["create-album", "trip"]);
    let second = home.run(&["up"], "");
    assert_eq!(second.code, 1);
    assert!(second.err.contains(&up.pid().to_string()), "{second:?}");

    let mut watch =
        home.command(&["watch", "--json"]).stdout(Stdio::piped()).capture_errors().spawn().unwrap();
    let mut news = BufReader::new(watch.stdout.take().unwrap());
    let mut line = String::new();
    // The first chat lines may be said before `watch` listens.
    let heard = std::thread::spawn(move || {
        while news.read_line(&mut line).unwrap() > 0 {
            let notice: Value = serde_json::from_str(&line).unwrap();
            if notice["kind"] == "chat" {
                return notice;
            }
            line.clear();
        }
        Value::Null
    });
    while !heard.is_finished() {
        home.ok(&["say", "hello"]);
    }
    let notice = heard.join().unwrap();
    watch.kill().unwrap();
    watch.wait().unwrap();
    assert_eq!(
        (&notice["schema"], &notice["album"], &notice["text"]),
        (&1.into(), &"trip".into(), &"hello".into())
    );

    assert_eq!(up.end(), 0);
    assert!(!world.path("alice.ready").exists());
    let again = home.up(&["--user", "alice", "--album", "trip"]);
    assert_eq!((&again.ready["user"], &again.ready["album"]), (&"alice".into(), &"trip".into()));
    assert_eq!(again.end(), 0);
}

#[test]
fn two_people_share_an_album() {
    let world = World::new();
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    let up = alice.up(&["--user", "alice", "--password-file", "pw", "--register"]);
    alice.ok(&["create-album", "trip"]);
    world.image("a.bmp", 1);
    alice.ok(&["add-image", "a.bmp"]);
    bob.ok(&["register", "bob", "--password-file", "pw"]);
    let member = alice.json(&["add-user", "bob"]);
    assert_eq!((&member["role"], &member["announced"]), (&"contributor".into(), &true.into()));
    // Entering waits for the first connection to the central.
    let bob_up = bob.up(&["--album", "trip"]);
    let synced = bob.json(&["sync", "--timeout", "20s"]);
    assert_eq!((&synced["synced"], &synced["compared"][0]), (&true.into(), &"alice".into()));
    bob.ok(&["save", "a.bmp", "bobs.bmp"]);
    assert_eq!(std::fs::read(world.path("bobs.bmp")).unwrap(), bmp(1));
    bob.ok(&["rate-image", "a.bmp", "5"]);
    bob.ok(&["sync", "--timeout", "20s"]);
    assert_eq!(alice.json(&["get-images"])["images"][0]["rating"]["mean"], 5.0);
    let digest = |home: &world::Home<'_>| home.json(&["get-or-set"])["digest"].clone();
    assert_eq!(digest(&alice), digest(&bob));
    assert_eq!((up.end(), bob_up.end()), (0, 0));
}

/// Password files as editors save them. An account that was made with a byte-order mark in its password, as happened once, opens
/// with the same file.
#[test]
fn a_mark_in_front_of_a_password_file_is_no_part_of_it() {
    let world = World::new();
    let password = std::fs::read_to_string(world.path("pw")).unwrap();
    std::fs::write(world.path("marked"), format!("\u{feff}{password}")).unwrap();
    let units: Vec<u8> = format!("\u{feff}{password}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    std::fs::write(world.path("wide"), units).unwrap();
    let alice = world.home("alice");
    alice.ok(&["register", "alice", "--password-file", "wide"]);
    for file in ["pw", "marked", "wide"] {
        alice.ok(&["login", "alice", "--password-file", file]);
        alice.ok(&["recovery-words", "--password-file", file]);
    }

    let bob = world.home("bob").up(&[]);
    let register =
        Register { user: "bob".into(), password: Secret(format!("\u{feff}{}", password.trim_end())) };
    bob.control().ask(register.into()).unwrap();
    for command in [&["login", "bob"][..], &["recovery-words"]] {
        let with = |file| world.home("bob").run(&[command, &["--password-file", file]].concat(), "").code;
        assert_eq!((with("marked"), with("pw")), (0, 3), "{command:?}");
    }
}
