//! "All is well" is true: what `status`, `sync`, `doctor` and notices say of the photos and of background jobs.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpListener;
use std::sync::mpsc::{self, Receiver};

use node::health::jobs::DAY_MS;
use rustix::process::Signal;
use serde_json::{Value, json};
use testkit::periods::QUICK_NOTICES;
use testkit::periods::QUICK_SPARE_WORK;
use testkit::set_ups::other_disk;

use testkit::output::Capture as _;
use testkit::vaults::{begin, files_in};
use testkit::{Home, Up, World, bitmap, wait_for};

/// The line of `status` about all photos, without its label.
pub(super) fn verdict(home: &Home<'_>) -> String {
    let status = home.ok(&["status"]);
    status.lines().find_map(|line| line.strip_prefix("photos")).unwrap().trim().to_owned()
}

pub(super) fn wait_for_verdict(home: &Home<'_>, expected: &str) {
    wait_for(expected, || (verdict(home) == expected).then_some(()));
}

fn jobs_of_kind(home: &Home<'_>, kind: &str) -> Vec<Value> {
    let jobs = home.json(&["status"])["jobs"].as_array().unwrap().clone();
    jobs.into_iter().filter(|job| job["kind"] == kind).collect()
}

fn wait_for_job(home: &Home<'_>, kind: &str, is_awaited: impl Fn(&Value) -> bool) -> Value {
    wait_for(&format!("a job of the kind {kind}"), || jobs_of_kind(home, kind).into_iter().find(&is_awaited))
}

#[test]
fn one_line_covers_all_albums_and_counts_only_vaults_that_would_outlast_the_disk() {
    let world = World::new();
    let disk = other_disk();
    let on_disk = |name: &str| disk.path().join(name).to_str().unwrap().to_owned();
    let alice = begin(&world);
    assert_eq!(verdict(&alice), "none yet");

    for (seed, name) in ["big1.bmp", "big2.bmp"].into_iter().enumerate() {
        std::fs::write(world.path(name), bitmap(600 + seed as u32, 600)).unwrap();
    }
    alice.ok(&["add-image", "big1.bmp"]);
    alice.ok(&["create-album", "camera"]);
    alice.ok(&["add-image", "big1.bmp", "big2.bmp", "--album", "camera"]);
    assert!(verdict(&alice).starts_with("2 photos of "), "a file of two albums counts once");
    assert!(alice.ok(&["status"]).contains("calotype add-vault PLACE --all-albums"));

    alice.ok(&["add-vault", &on_disk("holidays"), "--album", "holidays"]);
    assert_eq!(verdict(&alice), "1 photo of camera exists only here");

    alice.ok(&["add-vault", &on_disk("previews"), "--album", "camera", "--previews-only"]);
    assert_eq!(verdict(&alice), "1 photo of camera exists only here");

    alice.ok(&["add-vault", "synced", "--album", "camera"]);
    assert!(
        verdict(&alice).starts_with("1 photo of camera exists only here (a vault on the same disk has 1")
    );

    alice.ok(&["add-vault", &on_disk("camera"), "--album", "camera"]);
    assert_eq!(verdict(&alice), "2 photos: all on 1 computer and in a vault");
    let safety = &alice.json(&["status"])["safety"];
    assert_eq!(*safety, json!({"photos": 2, "safe": 2, "computers": 1, "in_vault": 2, "risks": []}));
}

#[test]
fn homes_on_one_computer_are_one_copy_and_freeing_between_them_warns() {
    let world = World::on_one_computer();
    let mut peers = world.trip(&["alice", "bob"]);
    let alice = world.home("alice");
    std::fs::write(world.path("a.bmp"), bitmap(400, 400)).unwrap();
    alice.ok(&["add-image", "a.bmp"]);

    let only_here = "1 photo of trip exists only here (homes on one computer count as one)";
    wait_for_verdict(&alice, only_here);
    let status = alice.ok(&["status"]);
    assert!(status.contains("no copy on another computer") && !status.contains("switch off"), "{status}");
    assert!(alice.ok(&["sync"]).contains("no other computer has 1 file of yours"));
    let holders = alice.ok(&["holders", "--copies", "1"]);
    assert!(holders.contains("1 copy") && holders.contains("bob on this computer"), "{holders}");

    // The released keys count homes.
    let image = &alice.json(&["holders"])["images"][0];
    assert_eq!((&image["copies"], &image["computers"]), (&json!(2), &json!(1)));
    assert_eq!(alice.json(&["status"])["safe_images"], 1);

    let freed = alice.run(&["free-space", "--yes"], "");
    assert!(freed.code == 0 && freed.out.contains("1 original"), "{freed:?}");
    assert!(freed.err.contains("only another home on this computer has 1 original"), "{freed:?}");

    // It is remembered while all are off. A home that has moved to another computer counts from its next link on.
    alice.ok(&["pin", "a.bmp"]);
    wait_for_verdict(&alice, only_here);
    peers.drain(..).for_each(|peer| assert_eq!(peer.end(), 0));
    assert_eq!(verdict(&alice), only_here);
    peers.push(alice.up(&[]));
    peers.push(world.home("bob").up_with(&[], &[("CALOTYPE_COMPUTER", "attic")]));
    wait_for_verdict(&alice, "1 photo: on 2 computers");
}

#[test]
fn a_refusing_vault_of_another_album_fails_sync_and_doctor_until_it_is_removed() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let alice = world.home("alice");
    world.image("a.bmp", 1);
    alice.ok(&["create-album", "camera"]);
    alice.ok(&["add-vault", "stick", "--name", "stick", "--album", "camera"]);
    alice.ok(&["enter-album", "trip"]);
    assert_eq!(wait_for_job(&alice, "vault", |job| job["state"] == "fine")["album"], "camera");

    // No pack can be written where a file has the name of their folder.
    let _ = std::fs::remove_dir_all(world.path("stick/packs"));
    std::fs::write(world.path("stick/packs"), "").unwrap();
    alice.ok(&["add-image", "a.bmp", "--album", "camera"]);
    let job = wait_for_job(&alice, "vault", |job| job["state"] == "attention");
    assert!(job["lacking"].as_u64() > Some(0) && job["failing_since"].is_string(), "{job}");

    let sync = alice.run(&["sync"], "");
    assert!(sync.code == 7 && sync.out.contains("in sync with bob"), "{sync:?}");
    assert!(sync.err.contains("vault stick of camera") && sync.err.contains("--album camera"), "{sync:?}");
    let doctor: Value = serde_json::from_str(&alice.run(&["doctor", "--json"], "").out).unwrap();
    let findings = doctor["findings"].as_array().unwrap();
    assert!(findings.iter().any(|found| found["check"] == "job" && found["about"] == "stick"), "{doctor}");
    assert!(alice.ok(&["status"]).contains("PROBLEM"));

    alice.run(&["remove-vault", "stick", "--album", "camera"], "");
    wait_for("the end of the job", || jobs_of_kind(&alice, "vault").is_empty().then_some(()));
    alice.ok(&["sync"]);
}

#[test]
fn a_vault_without_the_originals_does_not_say_that_all_is_in_it() {
    let world = World::new();
    let mut peers = world.trip(&["alice", "bob"]);
    let alice = world.home("alice");
    alice.ok(&["storage", "copies", "1"]);
    alice.ok(&["storage", "keep", "previews"]);
    std::fs::write(world.path("a.bmp"), bitmap(600, 600)).unwrap();
    world.home("bob").ok(&["add-image", "a.bmp"]);
    world.sync(&["alice", "bob"]);
    wait_for_verdict(&alice, "1 photo of trip exists only on one other computer");
    peers.pop().unwrap().end();

    alice.ok(&["add-vault", "stick"]);
    let sync = alice.ok(&["sync"]);
    assert!(sync.contains("lacks 1 file") && !sync.contains("written to the folder"), "{sync}");
    assert_eq!(jobs_of_kind(&alice, "vault")[0]["state"], "working");
}

/// Sets `notify_url` for all homes of the world. Returns the bodies that are posted there; the first `refused` get a 503.
pub(super) fn listen_for_notices(world: &World, refused: usize) -> Receiver<String> {
    let server = TcpListener::bind("127.0.0.1:0").unwrap();
    let setting = format!("notify_url = 'http://{}/family'", server.local_addr().unwrap());
    std::fs::create_dir_all(world.path(".config/calotype")).unwrap();
    std::fs::write(world.path(".config/calotype/config.toml"), setting).unwrap();

    let (sender, bodies) = mpsc::channel();
    std::thread::spawn(move || {
        for (number, stream) in server.incoming().map(Result::unwrap).enumerate() {
            let mut reader = BufReader::new(&stream);
            let head: Vec<String> =
                (&mut reader).lines().map(Result::unwrap).take_while(|line| !line.is_empty()).collect();
            let length =
                head.iter().find_map(|line| line.strip_prefix("content-length: ")?.parse().ok()).unwrap();
            let body = std::io::read_to_string(reader.take(length)).unwrap();

            // Before the answer, so that the body is there when the command has ended.
            let _ = sender.send(body);
            let status = if number < refused { 503 } else { 200 };
            write!(&stream, "HTTP/1.1 {status} X\r\ncontent-length: 0\r\nconnection: close\r\n\r\n").unwrap();
        }
    });
    bodies
}

#[test]
fn a_phone_that_stays_silent_gets_one_notice_across_single_commands_and_another_after_it_was_well() {
    let world = World::new();
    let alice = begin(&world);
    let notices = listen_for_notices(&world, 1);
    let up = alice.up(&[]);
    alice.ok(&["connect", "phone", "--label", "pixel"]);
    up.end();

    let notices_after_silence = |days: u64| -> Vec<String> {
        let path = world.path("alice/gallery/record.json");
        let mut record: Value = serde_json::from_slice(&std::fs::read(&path).unwrap()).unwrap();
        record["connections"][0]["made"] = (node::run::clock_ms() - days * DAY_MS).into();
        std::fs::write(&path, record.to_string()).unwrap();
        alice.ok(&["status"]);
        notices.try_iter().collect()
    };

    assert!(notices_after_silence(7).is_empty(), "it has not failed for a day yet");
    assert_eq!(alice.run(&["sync", "--album", "holidays"], "").code, 7);
    let added = alice.run(&["add-image", "photo1.bmp", "--album", "holidays"], "");
    assert!(added.code == 0 && added.err.contains("silent for 7 days"), "{added:?}");

    assert_eq!(notices_after_silence(8).len(), 1, "the server refuses this one");
    let delivered = notices_after_silence(8);
    assert!(delivered.len() == 1 && delivered[0].starts_with("connection pixel: "), "{delivered:?}");
    assert!(notices_after_silence(9).is_empty());

    assert!(notices_after_silence(0).is_empty());
    assert_eq!(notices_after_silence(8).len(), 1);

    alice.ok(&["connections", "--end", "all"]);
    assert!(jobs_of_kind(&alice, "phone").is_empty());
}

#[test]
fn a_running_node_tells_of_a_lost_original_at_once() {
    let world = World::new();
    let disk = other_disk();
    let stick = disk.path().join("stick");
    let alice = begin(&world);
    let notices = listen_for_notices(&world, 0);
    let _up = alice.with_periods(QUICK_NOTICES).up(&[]);
    std::fs::write(world.path("lake.bmp"), bitmap(600, 600)).unwrap();
    alice.ok(&["add-image", "lake.bmp"]);
    alice.ok(&["add-vault", stick.to_str().unwrap(), "--name", "stick"]);
    alice.ok(&["sync"]);
    alice.ok(&["storage", "trust", "stick"]);
    alice.ok(&["free-space", "--yes"]);
    assert_eq!(verdict(&alice), "1 photo of holidays exists only in a vault");

    files_in(&stick.join("packs")).iter().for_each(|pack| std::fs::remove_file(pack).unwrap());
    alice.run(&["vaults", "--check"], "");
    let notice = wait_for("a notice", || notices.try_recv().ok());
    assert!(notice.starts_with("vault stick of holidays: has lost 1 original: lake.bmp"), "{notice}");
    assert!(!verdict(&alice).contains("in a vault"));
    assert_ne!(alice.run(&["sync"], "").code, 0);
}

#[test]
fn a_link_remembers_since_when_it_fails_and_leaves_the_list_when_it_ends() {
    let world = World::new();
    let alice = begin(&world);
    alice.ok(&["publish", "space", "--url", "http://127.0.0.1:0"]);
    let fine = jobs_of_kind(&alice, "link").remove(0);
    assert!(fine["state"] == "fine" && fine["last_success"].is_string(), "{fine}");

    std::fs::rename(world.path("space"), world.path("away")).unwrap();
    alice.ok(&["add-image", "photo1.bmp"]);
    let failing = jobs_of_kind(&alice, "link").remove(0);
    assert!(failing["state"] == "working" && failing["failing_since"].is_string(), "{failing}");
    alice.ok(&["add-image", "photo2.bmp"]);
    assert_eq!(jobs_of_kind(&alice, "link")[0]["failing_since"], failing["failing_since"]);

    std::fs::rename(world.path("away"), world.path("space")).unwrap();
    alice.ok(&["sync"]);
    let caught_up = jobs_of_kind(&alice, "link").remove(0);
    assert!(caught_up["state"] == "fine" && caught_up["error"].is_null(), "{caught_up}");

    alice.ok(&["published", "--end", "all"]);
    assert!(jobs_of_kind(&alice, "link").is_empty());
}

#[test]
fn watched_and_followed_folders_are_listed_while_their_commands_run() {
    let world = World::with_processes();
    let alice = begin(&world);
    let _up = alice.up(&[]);
    for folder in ["inbox", "out"] {
        std::fs::create_dir(world.path(folder)).unwrap();
    }
    world.image("inbox/a.bmp", 9);
    std::fs::write(world.path("out/a.bmp"), "somebody's file").unwrap();
    let start = |words: &[&str]| Up::not_ready(alice.command(words).capture_output().spawn().unwrap());
    let watcher = start(&["watch-folder", "inbox"]);
    let follower = start(&["export", "out", "--follow"]);

    wait_for_job(&alice, "watch", |job| job["last_success"].is_string());
    let clash = wait_for_job(&alice, "export", |job| job["state"] == "attention");
    assert!(clash["error"]["message"].as_str().unwrap().contains("a.bmp"), "{clash}");
    assert_eq!(alice.run(&["sync"], "").code, 7);

    // A folder that is only away, and is not known to have new files, needs no attention.
    std::fs::rename(world.path("inbox"), world.path("away")).unwrap();
    assert_eq!(wait_for_job(&alice, "watch", |job| job["error"]["code"] == "unreachable")["state"], "fine");

    watcher.signal(Signal::INT);
    follower.kill();
    let is_listed = |kind| !jobs_of_kind(&alice, kind).is_empty();
    wait_for("the end of both jobs", || (!is_listed("watch") && !is_listed("export")).then_some(()));
    alice.ok(&["sync"]);
}

#[test]
fn an_index_that_cannot_be_written_needs_attention_also_after_a_restart() {
    let world = World::new();
    let alice = begin(&world);
    alice.ok(&["add-image", "photo1.bmp"]);
    // The node removes whatever else is in the place of a table, but not a folder that has something in it.
    let table = world.path("alice/index/fingerprints");
    std::fs::create_dir_all(table.join("something")).unwrap();
    let start = || alice.with_periods(QUICK_SPARE_WORK).up(&[]);

    // Asking as the gallery does, since `status` would keep the index from its spare time.
    let wait_for_index = |up: &Up, state: &str| {
        wait_for("the index's job", || {
            let health = up.control().ask(cli::api::Health {}.into()).unwrap().json();
            let job = serde_json::from_str::<Value>(&health).unwrap()["jobs"][0].clone();
            (job["state"] == state).then_some(job)
        })
    };

    let up = start();
    let failing = wait_for_index(&up, "attention");
    up.end();
    assert_eq!(jobs_of_kind(&alice, "index"), [failing]);

    std::fs::remove_dir_all(&table).unwrap();
    assert!(wait_for_index(&start(), "fine")["last_success"].is_string());
}
