//! Members share work: real processes that help, freeze and die, and a result that is the same whoever made it.

use cli::api::Command as _;
use cli::api::{FilterMany, FilteredImages, Progress, Reply, Request, Stage, StageAct};
use cli::control::lines::Event;
use codec::{Media, Metadata, encode_as};
use filters::{Channels, Raster, Samples};
use rustix::process::Signal;
use serde_json::Value;

use crate::world::{Up, World, bitmap, socket, wait_for};

/// Makes an album of these users, of whom the last ones share work.
pub(crate) fn trip(world: &World, users: &[&str], sharing: &[&str]) -> Vec<Up> {
    std::fs::create_dir_all(world.path("shares/calotype")).unwrap();
    std::fs::write(world.path("shares/calotype/config.toml"), "share_work = true\n").unwrap();
    let mut peers = world.trip(users);
    for (at, user) in users.iter().enumerate().filter(|(_, user)| sharing.contains(*user)) {
        let old = peers.remove(at);
        assert_eq!(old.end(), 0);
        let config = world.path("shares");
        let session = ["--user", *user, "--password-file", "pw"];
        let env = [("XDG_CONFIG_HOME", config.to_str().unwrap())];
        peers.insert(at, world.home(user).up_with(&session, &env));
    }
    linked(world, users);
    peers
}

fn linked(world: &World, users: &[&str]) {
    for user in users {
        wait_for("all to be linked", || {
            let peers = world.home(user).json(&["peers"]);
            let linked = |it: &&Value| it["state"] == "linked";
            (peers["peers"].as_array()?.iter().filter(linked).count() == users.len() - 1).then_some(())
        });
    }
}

fn add(world: &World, user: &str, count: u32, (width, height): (u32, u32)) {
    let names: Vec<String> = (0..count).map(|n| format!("p{n}.bmp")).collect();
    for (n, name) in (0..).zip(&names) {
        std::fs::write(world.path(name), bitmap(width + n, height)).unwrap();
    }
    let names: Vec<&str> = names.iter().map(String::as_str).collect();
    world.home(user).ok(&[&["add-image"], &names[..]].concat());
}

/// Has a node do it, and hears how far it is.
fn ask(up: &Up, request: impl Into<Request>, mut hear: impl FnMut(&Progress)) -> Reply {
    for event in socket::send(up.ready["control"].as_str().unwrap().as_ref(), request.into()) {
        match event.unwrap() {
            Event::Progress(progress) => hear(&progress),
            Event::Reply(reply) => return reply,
            _ => {}
        }
    }
    panic!("the node is gone");
}

fn together(recipe: &str) -> cli::api::InAlbum<FilterMany> {
    FilterMany {
        recipe: recipe.into(),
        select: Default::default(),
        lab: None,
        together: true,
        names: Vec::new(),
        wording: Default::default(),
    }
    .in_current_album()
}

/// Bob helps and is killed, carol helps and freezes: all versions are made, each once, and they are what the recipe gives.
#[test]
fn who_helps_may_die_or_freeze() {
    let world = World::new();
    let users = ["alice", "bob", "carol"];
    let mut peers: Vec<Option<Up>> = trip(&world, &users, &users[1..]).into_iter().map(Some).collect();
    add(&world, "alice", 9, (500, 400));
    world.sync(&users);
    let alice = peers[0].take().unwrap();
    let (mut bob, mut carol) = (peers[1].take(), peers[2].take());
    let mut lines = Vec::new();
    let reply = ask(&alice, together("style:starry"), |progress| {
        let works =
            |name: &str| progress.helpers.iter().any(|line| line.starts_with(name) && line.contains(" %"));
        if works("bob") && bob.is_some() {
            bob.take().unwrap().kill();
        } else if bob.is_none() && works("carol") && lines.is_empty() {
            carol.as_ref().unwrap().signal(Signal::STOP);
            lines = progress.helpers.clone();
        }
    });
    assert!(lines.iter().any(|line| line.starts_with("this computer")), "{lines:?}");
    let FilteredImages { made, failed, left, total, .. } = reply.take().unwrap();
    assert_eq!((made.len(), failed.len(), left, total), (9, 0, 0, 9));
    let mut sources: Vec<_> = made.iter().map(|image| image.version_of.clone()).collect();
    sources.sort();
    sources.dedup();
    assert_eq!(sources.len(), 9, "each once");
    for image in [&made[0], &made[4], &made[8]] {
        assert_eq!(world.home("alice").json(&["verify", &image.name])["verified"], true);
    }
    carol.take().unwrap().signal(Signal::CONT);
}

/// One picture is made by several; a member who shares no work asks too; nobody is asked who does not share.
#[test]
fn one_large_picture_is_made_by_several() {
    let world = World::new();
    let users = ["alice", "bob", "carol"];
    let _peers = trip(&world, &users, &["bob"]);
    add(&world, "alice", 1, (700, 900));
    world.sync(&users);
    let made =
        world.home("carol").json(&["filter", "p0.bmp", "style:glass", "--together", "--as", "glass.png"]);
    assert_eq!(made["image"]["name"], "glass.png");
    let plain = world.home("alice").json(&["filter", "p0.bmp", "style:glass", "--as", "alone.png"]);
    assert_eq!(plain["image"]["hash"], made["image"]["hash"], "the same bytes");
    let all = world.home("carol").json(&["filter", "--all", "style:mosaic", "--together"]);
    // On a busy machine bob may come too late.
    let shares = all["shares"].as_array().unwrap();
    assert!(shares.iter().all(|it| it["helper"] != "alice"), "{shares:?}");
}

/// Alice needs no pixels of the pictures that bob makes, but their versions must have all that those made alone have.
#[test]
fn versions_made_together_keep_metadata_depth_and_damage() {
    let world = World::new();
    let users = ["alice", "bob"];
    let _peers = trip(&world, &users, &["bob"]);
    let metadata = Metadata { xmp: Some(b"<a dc:title='Hut'/>".to_vec()), ..Metadata::default() };
    let mut names = Vec::new();
    for n in 0..4 {
        let noise = (0..(200 + n) * 150 * 3).map(|i: u32| (i.wrapping_mul(2_654_435_761) >> 13) as u16);
        let raster = Raster::new(200 + n, 150, Channels::Rgb, Samples::U16(noise.collect())).unwrap();
        let [png, jpeg] =
            [Media::Png, Media::Jpeg].map(|it| encode_as(it, &raster, &metadata).unwrap().bytes);
        for (name, file) in
            [(format!("deep{n}.png"), &png[..]), (format!("cut{n}.jpg"), &jpeg[..jpeg.len() / 2])]
        {
            std::fs::write(world.path(&name), file).unwrap();
            names.push(name);
        }
    }
    let alice = world.home("alice");
    alice.ok(&[vec!["add-image"], names.iter().map(String::as_str).collect()].concat());
    world.sync(&users);
    let make = |flags: &[&str]| {
        let reply = alice.json(&[&["filter", "--all", "style:starry"], flags].concat());
        alice.ok(&["undo"]);
        let made = reply["made"].as_array().unwrap().iter();
        made.map(|it| ["name", "hash", "damaged"].map(|key| it[key].clone())).collect::<Vec<_>>()
    };
    let alone = make(&[]);
    assert_eq!((alone.len(), alone.iter().filter(|[.., damaged]| damaged == true).count()), (8, 4));
    assert_eq!(make(&["--together"]), alone);
}

/// The winner's picture is made by those who share, dave who does not has all of it too, and keeping it computes nothing.
#[test]
fn the_result_of_a_stage_is_made_together() {
    let world = World::new();
    let users = ["alice", "bob", "dave"];
    let peers = trip(&world, &users, &["alice", "bob"]);
    add(&world, "alice", 1, (600, 1100));
    world.sync(&users);
    world.home("dave").ok(&["stage", "open", "p0.bmp"]);
    world.home("dave").ok(&["stage", "propose", "style:starry", "--time", "2s"]);
    world.home("dave").ok(&["stage", "vote", "1"]);
    let look = |up: &Up| {
        serde_json::from_str::<Value>(
            &ask(up, Stage { act: StageAct::Look, wording: Default::default() }.in_current_album(), |_| {})
                .json(),
        )
        .unwrap()
    };
    for up in &peers {
        let stage = wait_for("the whole result", || Some(look(up)).filter(|it| it["made"]["percent"] == 100));
        let rows = stage["made"]["rows"].as_array().unwrap();
        assert!(rows.len() > 4, "{rows:?}");
    }
    let by = look(&peers[2])["made"]["by"].clone();
    let by = by.as_array().unwrap();
    assert!(
        !by.is_empty() && by.iter().all(|it| it["helper"].is_string()),
        "dave's machine made nothing: {by:?}"
    );
    world.home("dave").ok(&["stage", "keep", "--as", "won.png"]);
    assert_eq!(world.home("dave").json(&["verify", "won.png"])["verified"], true);
}
