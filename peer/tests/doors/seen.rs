//! What can be seen of the replication: the messages between peers, the past of an album, and the events that a program has missed.

use std::collections::BTreeMap;
use std::fs::File;
use std::process::Stdio;

use cli::api::{DisturbGossip, Net, Traffic};
use node::run::{clock_ms, rfc3339};
use serde_json::Value;

use crate::world::set_ups::{album, refused};
use crate::world::stories::played_steps;
use crate::world::{Home, Up, World, bmp, wait_for};

/// A command that runs until it is dropped, and what it has printed so far.
struct Stream {
    _process: Up,
    path: std::path::PathBuf,
}

impl Stream {
    fn start(world: &World, home: &Home<'_>, file_name: &str, words: &[&str]) -> Self {
        let path = world.path(file_name);
        let mut command = home.command(words);
        command.stdin(Stdio::null()).stdout(File::create(&path).unwrap());
        command.stderr(File::create(path.with_extension("err")).unwrap());
        Stream { _process: Up::not_ready(command.spawn().unwrap()), path }
    }

    fn of_messages(world: &World, home: &Home<'_>, file_name: &str, words: &[&str]) -> Self {
        let stream = Self::start(world, home, file_name, words);
        let has_begun =
            || std::fs::read_to_string(stream.path.with_extension("err")).unwrap().contains("Ctrl-C");
        wait_for("the start of the stream", || has_begun().then_some(()));
        stream
    }

    fn text(&self) -> String {
        std::fs::read_to_string(&self.path).unwrap()
    }

    fn objects(&self) -> Vec<Value> {
        let text = self.text();
        let whole_lines = text.split_inclusive('\n').filter(|line| line.ends_with('\n'));
        whole_lines.map(|line| serde_json::from_str(line).unwrap()).collect()
    }

    fn wait_for_object(&self, fits: impl Fn(&Value) -> bool) -> Value {
        wait_for("a line of the stream", || self.objects().into_iter().find(&fits))
    }
}

fn names(list: &Value) -> Vec<&str> {
    list["images"].as_array().unwrap().iter().map(|image| image["name"].as_str().unwrap()).collect()
}

fn last_change(home: &Home<'_>) -> String {
    home.json(&["log", "--limit", "1"])["entries"][0]["id"].as_str().unwrap().to_owned()
}

/// The number and the bytes of the messages, by their direction and kind.
type Totals = BTreeMap<(String, String), (u64, u64)>;

fn totals_of(traffic: &Traffic) -> Totals {
    let mut totals = Totals::new();
    for flow in &traffic.kinds {
        totals.insert(("in".to_owned(), flow.kind.clone()), (flow.messages_in, flow.bytes_in));
        totals.insert(("out".to_owned(), flow.kind.clone()), (flow.messages_out, flow.bytes_out));
    }
    totals.retain(|_, (count, _)| *count > 0);
    totals
}

#[test]
fn the_lines_of_the_messages_add_up_to_the_totals_and_keep_captions_as_text() {
    let world = World::new();
    let peers = world.trip(&["alice"]);
    let alice = world.home("alice");

    // Alice has no peer yet, so the streams get every message that she counts.
    let objects = Stream::of_messages(&world, &alice, "objects", &["net", "--follow", "--json"]);
    let lines = Stream::of_messages(&world, &alice, "lines", &["net", "--follow"]);
    let _others = ["bob", "carol"].map(|name| {
        let up = world.up(name, &["--register"]);
        alice.ok(&["add-user", name]);
        world.home(name).ok(&["enter-album", "trip"]);
        up
    });

    let bob = world.home("bob");
    world.image("a.bmp", 1);
    std::fs::write(world.path("large.bmp"), crate::world::bitmap(700, 700)).unwrap();
    alice.ok(&["add-image", "a.bmp"]);
    bob.ok(&["add-image", "large.bmp"]);
    world.sync(&["alice", "bob", "carol"]);
    bob.ok(&["caption", "a.bmp", "left\u{202e}right\nsecond line"]);

    let says_caption =
        |line: &Value| line["ops"][0]["says"].as_str().is_some_and(|says| says.starts_with("caption"));
    let new = objects.wait_for_object(|line| says_caption(line) && line["outcome"]["new"] == 1);
    assert_eq!(
        (&new["direction"], &new["album"], &new["ops"][0]["user"]),
        (&"in".into(), &"trip".into(), &"bob".into())
    );
    objects.wait_for_object(|line| {
        says_caption(line) && line["user"] == "carol" && line["outcome"]["forwarded"] == 1
    });
    objects.wait_for_object(|line| says_caption(line) && line["outcome"]["known"] == 1);

    let totals = wait_for("equal sums", || {
        let mut sums = Totals::new();
        for line in objects.objects() {
            let [direction, kind] = ["direction", "kind"].map(|key| line[key].as_str().unwrap().to_owned());
            let (count, bytes) = sums.entry((direction, kind)).or_default();
            *count += 1;
            *bytes += line["bytes"].as_u64().unwrap();
        }
        (sums == totals_of(&peers[0].control().get(Net { reset: false, follow: false }))).then_some(sums)
    });
    for kind in ["edits", "compare", "pull", "have", "blobs"] {
        assert!(totals.contains_key(&("in".to_owned(), kind.to_owned())), "{kind}: {totals:?}");
    }

    wait_for("the caption", || lines.text().contains("second line").then_some(()));
    let text = lines.text();
    assert!(!text.contains('\u{202e}') && text.lines().all(|line| line.contains(['←', '→'])), "{text}");
    assert!(text.contains("  pull ") && !text.contains("  have ") && !text.contains("  blobs "), "{text}");
}

#[test]
fn only_the_peers_of_a_demo_lose_messages_and_a_story_with_losses_converges() {
    let world = World::new();
    let peers = world.trip(&["alice"]);
    assert!(peers[0].control().ask(DisturbGossip { faults: None }.into()).is_err());

    let mut story = "alice > /createAlbum trip\nalice > /addImage a.jpg\n".to_owned();
    for name in ["bob", "carol"] {
        story += &format!("alice > /addUser {name}\n{name} > /enterAlbum trip\n");
    }
    story += "demo > /lose 60%\n";
    for (number, name) in ["alice", "bob", "carol"].into_iter().cycle().take(9).enumerate() {
        story += &format!("{name} > /comment a.jpg number {number}\n");
    }
    story += "demo > /heal\ncarol > /comments a.jpg\nnumber 6\nnumber 7\n";

    let steps = played_steps(&World::new(), &story);
    let news = steps.iter().flat_map(|step| step["news"].as_array().unwrap());
    assert!(news.filter(|news| news["text"].as_str().unwrap().ends_with("  lost")).count() > 0);
}

#[test]
fn a_story_reorders_repeats_and_delays_gossip_and_names_a_first_lost_change() {
    let story = "
        alice > /createAlbum trip
        alice > /addImage a.jpg
        alice > /addUser bob
        bob > /enterAlbum trip
        demo > /seed 7
        demo > /reorder 100%
        alice > /caption a.jpg Dawn
        bob > /getImages
        ! Dawn
        alice > /rateImage a.jpg 5
        bob sees: edits gossip alice:5 ... waiting for its past
        bob sees: edits gossip alice:4 ... new
        demo > /heal
        demo > /repeat 100%
        alice > /caption a.jpg Noon
        bob sees: edits gossip ... Noon ... new
        bob sees: edits gossip ... Noon ... known
        demo > /heal
        demo > /delay 20s
        alice > /caption a.jpg Dusk
        bob > /getImages
        ! Dusk
        demo > /heal
        bob sees: edits gossip ... Dusk ... new
        demo > /delay 200ms
        alice > /caption a.jpg Night
        bob sees: edits gossip ... Night ... new
        demo > /heal
        demo > /lose 100%
        bob > /rateImage a.jpg 2
        alice sees: edits gossip bob:1 ... lost";
    played_steps(&World::new(), story);
}

#[test]
fn the_past_opens_at_a_change_at_a_dot_and_at_a_time() {
    let world = World::new();
    let alice = album(&world);
    alice.ok(&["caption", "a.bmp", "Dawn"]);
    let change = last_change(&alice);
    let state = alice.ok(&["get-or-set"]);
    let dot = state.split_whitespace().last().unwrap();
    let seq = dot.rsplit(':').next().unwrap();
    let (short_dot, range) = (format!("alice:{seq}"), format!("alice:1-{seq}"));

    // Arrivals are noted to the second.
    let second = || clock_ms() / 1000;
    let then = second();
    let time = rfc3339(then * 1000);
    wait_for("the next second", || (second() > then).then_some(()));
    alice.ok(&["caption", "a.bmp", "Dusk"]);
    alice.ok(&["remove-image", "b.bmp"]);

    for moment in [&change[..8], time.as_str(), dot, short_dot.as_str(), range.as_str()] {
        assert_eq!(names(&alice.json(&["get-images", "--at", moment])), ["a.bmp", "b.bmp", "c.bmp"]);
        assert_eq!(alice.json(&["get-metadata", "--at", moment])["images"][0]["caption"], "Dawn");
        assert_eq!(alice.json(&["get-or-set", "--at", moment])["removed_total"], 0);

        let diff = alice.json(&["diff", moment]);
        assert_eq!(diff["added"].as_array().unwrap().len(), 1, "{diff}");
        assert_eq!(diff["removed"][0]["hash"], blake3::hash(&bmp(2)).to_hex().as_str());
        assert_eq!(alice.json(&["diff", "now", moment])["added"], diff["removed"]);
    }
    assert_eq!(names(&alice.json(&["get-images"])), ["a.bmp", "c.bmp"]);

    refused(&alice, &["get-images", "--at", "2001-01-01"], "not_found");
    refused(&alice, &["get-images", "--at", &change, "--all-albums"], "usage");
    refused(&alice, &["diff", "nobody"], "not_found");
    refused(&alice, &["diff", "alice:999"], "not_found");

    // The album is younger than an hour.
    for words in [&["diff", "1h"][..], &["diff"]] {
        assert_eq!(alice.json(words)["added"], alice.json(&["get-or-set"])["elements"]);
    }

    let graph = alice.json(&["log", "--graph", "--limit", "1", "--offset", "1"]);
    assert_eq!(graph["graph"]["nodes"][0]["parents"], serde_json::json!([change]));
}

#[test]
fn a_member_who_never_wrote_is_known_to_have_what_was_synced_also_after_a_restart() {
    let world = World::new();
    let peers = world.trip(&["alice", "bob"]);
    let alice = world.home("alice");
    world.image("a.bmp", 1);
    world.image("b.bmp", 2);
    alice.ok(&["add-image", "a.bmp"]);
    world.sync(&["alice", "bob"]);
    assert!(alice.ok(&["diff", "bob"]).contains("no difference"));

    peers.into_iter().for_each(|peer| assert_eq!(peer.end(), 0));
    alice.ok(&["add-image", "b.bmp"]);
    assert_eq!(names(&alice.json(&["get-images", "--at", "bob"])), ["a.bmp"]);
    let lacking = alice.ok(&["diff", "bob"]);
    assert!(lacking.contains("1 element added") && lacking.contains("b.bmp"), "{lacking}");
}

#[test]
fn no_command_shows_the_words_about_a_purged_photo() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    world.image("a.bmp", 1);
    world.image("b.bmp", 2);
    alice.ok(&["add-image", "a.bmp", "b.bmp"]);
    let added = last_change(&alice);
    alice.ok(&["caption", "a.bmp", "secret caption"]);
    alice.ok(&["tag", "secret-tag", "a.bmp"]);
    alice.ok(&["comment", "a.bmp", "secret comment"]);
    alice.ok(&["name-person", "secret person", "a.bmp"]);
    alice.ok(&["caption", "b.bmp", "plain caption"]);
    let before_purge = last_change(&alice);
    world.sync(&["alice", "bob"]);

    // Bob's caption loses a conflict with the purge.
    bob.ok(&["offline"]);
    bob.ok(&["caption", "a.bmp", "secret rival"]);
    assert!(alice.run(&["purge", "a.bmp", "--yes"], "").err.contains("stay in the signed history"));
    bob.ok(&["online"]);

    let _carol = world.up("carol", &["--register"]);
    alice.ok(&["add-user", "carol"]);
    world.home("carol").ok(&["enter-album", "trip"]);
    world.sync(&["alice", "bob", "carol"]);

    let lines = format!(
        "log, log --graph, log --overruled, log --image a.bmp, why a.bmp, get-or-set, get-or-set a.bmp, tags, people, \
         trash, purges, status, chat, held, get-metadata, get-images --at {before_purge}, get-metadata --at {before_purge}, \
         get-or-set --at {before_purge}, diff {added}, diff {before_purge} {added}"
    );
    for home in [&bob, &world.home("carol")] {
        for line in lines.split(", ") {
            for form in [line.to_owned(), format!("{line} --json")] {
                let run = home.run(&form.split(' ').collect::<Vec<_>>(), "");
                assert!(
                    run.code == 0 && !(run.out.clone() + &run.err).contains("secret"),
                    "{form}: {}{}",
                    run.out,
                    run.err
                );
            }
        }
        assert!(home.ok(&["log"]).contains("plain caption"));
    }

    let events = Stream::start(&world, &bob, "events", &["watch", "--json", "--since", &added]);
    events.wait_for_object(|event| event["user"] == "carol");
    assert!(
        events.text().contains("plain caption") && !events.text().contains("secret"),
        "{}",
        events.text()
    );
}

#[test]
fn a_bot_gets_what_it_has_missed_and_hears_which_value_lost() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    let start = last_change(&alice);
    let bot = Stream::start(&world, &bob, "first", &["watch", "--json", "--since", &start]);
    world.image("a.bmp", 1);
    world.image("b.bmp", 2);
    alice.ok(&["add-image", "a.bmp"]);
    let since = bot.wait_for_object(|event| event["kind"] == "image-added")["since"].take();
    drop(bot);

    alice.ok(&["add-image", "b.bmp"]);
    alice.ok(&["rate-image", "a.bmp", "4"]);
    world.sync(&["alice", "bob"]);
    let bot = Stream::start(&world, &bob, "second", &["watch", "--json", "--since", since.as_str().unwrap()]);
    assert_eq!(bot.wait_for_object(|event| event["kind"] == "rated")["since"], last_change(&bob));
    let added: Vec<Value> =
        bot.objects().into_iter().filter(|event| event["kind"] == "image-added").collect();
    assert!(added.len() == 1 && added[0]["name"] == "b.bmp", "{added:?}");

    // Bob's caption has the longer history, so it wins although Alice's arrives later.
    bob.ok(&["offline"]);
    bob.ok(&["rate-image", "a.bmp", "1"]);
    bob.ok(&["caption", "a.bmp", "Bob"]);
    alice.ok(&["caption", "a.bmp", "Alice"]);
    bob.ok(&["online"]);
    assert_eq!(bot.wait_for_object(|event| event["value"] == "Bob")["standing"], "counts");
    assert_eq!(bot.wait_for_object(|event| event["value"] == "Alice")["standing"], "lost");

    refused(&bob, &["watch", "--since", "00000000"], "not_found");
}

#[test]
fn a_dash_saves_one_image_to_standard_output() {
    let world = World::new();
    let alice = album(&world);

    let output = alice.command(&["save", "a.bmp", "-"]).output().unwrap();
    assert!(
        output.status.success() && output.stdout == bmp(1),
        "{}",
        String::from_utf8_lossy(&output.stderr)
    );

    for words in
        [&["save", "*.bmp", "-"][..], &["save", "a.bmp", "b.bmp", "-"], &["save", "a.bmp", "-", "--json"]]
    {
        assert_eq!(alice.run(words, "").code, 2, "{words:?}");
    }
    assert!(!world.path("-").exists());
}
