//! Invites: real processes, and between the people nothing but a code.

use std::io::{BufRead as _, BufReader};
use std::process::{Child, Command, Stdio};

use crate::world::central::Central;
use crate::world::namespace::is_in_namespace;
use crate::world::output::Capture as _;
use crate::world::terminal::Person;
use crate::world::{Home, Run, World, wait_for};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;

/// A code for `trip`.
fn code(home: &Home<'_>, role: &str) -> String {
    let made = home.json(&["invite", "trip", "--role", role]);
    made["code"].as_str().unwrap().to_owned()
}

/// A code of the same number with other words.
fn mistyped(code: &str) -> String {
    let number = code.split('-').next().unwrap();
    let guesses = ["abandon-ability-able", "able-ability-abandon"];
    let guesses = guesses.map(|words| format!("{number}-{words}"));
    guesses.into_iter().find(|guess| guess != code).unwrap()
}

/// How often a text shows the recovery words to a person.
fn shown(out: &str) -> usize {
    out.matches("These 24 words bring your account back").count()
}

/// A newcomer types the code in a home of his own.
fn join(world: &World, user: &str, code: &str, more: &[&str]) -> Run {
    let words = ["join", code, "--user", user, "--password-file", "pw"];
    world.home(user).run(&[&words[..], more].concat(), "")
}

fn states(home: &Home<'_>) -> Vec<String> {
    let listed = home.json(&["invites"]);
    let invites = listed["invites"].as_array().unwrap();
    let states = invites.iter().map(|one| one["state"].as_str().unwrap().to_owned());
    states.collect()
}

fn members(home: &Home<'_>) -> Vec<String> {
    let listed = home.json(&["members"]);
    let members = listed["members"].as_array().unwrap();
    let mut all: Vec<String> = members
        .iter()
        .map(|one| format!("{} {}", one["user"].as_str().unwrap(), one["role"].as_str().unwrap()))
        .collect();
    all.sort();
    all
}

/// Bob has a new home and a code: one command makes his account, brings him in and shows him all images. The code is good
/// once; a word that no code has is refused before anything is sent.
#[test]
fn a_code_is_all_that_a_newcomer_needs() {
    let world = World::new();
    let _alice = world.trip(&["alice"]);
    let alice = world.home("alice");
    world.image("a.bmp", 1);
    world.image("b.bmp", 2);
    alice.ok(&["add-image", "a.bmp", "b.bmp"]);
    let shown = alice.run(&["invite", "trip"], "");
    let code = shown.out.trim();
    assert_eq!(code.split('-').count(), 4, "{shown:?}");
    assert!(shown.err.contains(&format!("calotype join {code}")), "{shown:?}");

    let typo = format!("{code}x");
    let run = join(&world, "bob", &typo, &[]);
    assert_eq!(run.code, 2, "{run:?}");
    assert!(run.err.contains("did you mean"), "{run:?}");

    let spoken = code.to_uppercase().replace('-', " ");
    let run = join(&world, "bob", &spoken, &[]);
    assert_eq!(run.code, 0, "{run:?}");
    assert!(run.out.contains("joined trip of alice, invited by alice: 2 photos, 2 members"), "{run:?}");
    assert!(run.out.contains("you are contributor: you may add images"), "{run:?}");
    let bob = world.home("bob");
    assert_eq!(bob.names(), ["a.bmp", "b.bmp"]);
    assert_eq!(members(&alice), ["alice owner", "bob contributor"]);
    assert_eq!(states(&alice), ["used"]);
    assert_eq!(alice.json(&["invites"])["invites"][0]["user"], "bob");

    let run = join(&world, "carol", code, &[]);
    assert_eq!(run.code, 4, "{run:?}");
    // Bob may not invite; and what Alice took back lets nobody in.
    let run = bob.run(&["invite", "trip"], "");
    assert_eq!(run.code, 5, "{run:?}");
    assert!(run.err.contains("needs the role curator"), "{run:?}");
    let taken_back = self::code(&alice, "viewer");
    let number = taken_back.split('-').next().unwrap();
    alice.ok(&["invite", "--cancel", number]);
    let run = join(&world, "carol", &taken_back, &[]);
    assert_eq!(run.code, 4, "{run:?}");
    // Nor does it make an account.
    assert_eq!(world.home("carol").run(&["recovery-words"], "").code, 3);
    assert_eq!(states(&alice), ["used", "closed"]);
}

/// Alice made the codes and went away. Carol, whom she made curator, lets Bob in, after a restart of the central; the
/// code for a curator waits until Alice is back.
#[test]
fn others_let_in_while_the_inviter_is_away() {
    let world = World::new();
    let alice = world.trip(&["alice"]).remove(0);
    let home = world.home("alice");
    let run = join(&world, "carol", &code(&home, "curator"), &[]);
    assert_eq!(run.code, 0, "{run:?}");
    let carol = world.up("carol", &[]);
    world.sync(&["alice", "carol"]);
    let (for_bob, for_dora) = (code(&home, "contributor"), code(&home, "curator"));
    // With her goes the central that her process served; Carol's takes its place.
    alice.kill();
    // A central that is not there costs nothing, and is not asked again.
    let run = join(&world, "bob", &format!("{for_bob}@127.0.0.1:1"), &[]);
    assert_eq!(run.code, 6, "{run:?}");
    let run = join(&world, "bob", &for_bob, &[]);
    assert_eq!(run.code, 0, "{run:?}");
    assert!(run.out.contains("invited by alice"), "{run:?}");
    assert_eq!(members(&world.home("carol")), ["alice owner", "bob contributor", "carol curator"]);
    let run = join(&world, "dora", &for_dora, &["--timeout", "2s"]);
    assert_eq!(run.code, 6, "{run:?}");
    assert!(run.err.contains("the code stays good"), "{run:?}");

    let _alice = world.up("alice", &[]);
    let run = world.home("dora").run(&["join", &for_dora], "");
    assert_eq!(run.code, 0, "{run:?}");
    world.sync(&["alice", "carol"]);
    assert_eq!(members(&home).len(), 4);
    assert!(members(&home).contains(&"dora curator".to_owned()));
    drop(carol);
}

/// Mallory knows the number and guesses the words, while Alice is away. The guess costs the code: the right words are
/// worth nothing afterwards, and Alice is told when she comes back.
#[test]
fn a_wrong_guess_uses_the_code_up() {
    let world = World::new();
    let alice = world.trip(&["alice"]).remove(0);
    let home = world.home("alice");
    assert_eq!(join(&world, "carol", &code(&home, "curator"), &[]).code, 0);
    let _carol = world.up("carol", &[]);
    world.sync(&["alice", "carol"]);
    let right = code(&home, "viewer");
    alice.end();
    // Carol's process serves the central now, and goes on when Mallory's ends.
    let carol = world.home("carol");
    let central = wait_for("carol's central", || {
        let status = carol.json(&["status"]);
        (status["central"] == "connected").then(|| status["central_address"].as_str().unwrap().to_owned())
    });
    let number = right.split('-').next().unwrap();
    let guess = mistyped(&right);
    let run = join(&world, "mallory", &format!("{guess}@{central}"), &[]);
    assert_eq!(run.code, 3, "{run:?}");
    let run = join(&world, "bob", &right, &[]);
    assert_eq!(run.code, 4, "{run:?}");

    let _alice = world.up("alice", &[]);
    wait_for("the code to be burnt", || (states(&home) == ["used", "burnt"]).then_some(()));
    let mut watch =
        home.command(&["watch", "--json"]).stdout(Stdio::piped()).capture_errors().spawn().unwrap();
    let lines = BufReader::new(watch.stdout.take().unwrap()).lines();
    let mut news = lines.map(|line| serde_json::from_str::<Value>(&line.unwrap()).unwrap());
    let burnt = news.find(|news| news["kind"] == "code-burnt").unwrap();
    assert_eq!(burnt["number"].to_string(), number);
    watch.kill().unwrap();
    watch.wait().unwrap();
    assert_eq!(members(&home), ["alice owner", "carol curator"]);
}

/// From the first code on the local network is let in, at ports that stay over restarts and whoever serves the central next.
/// A home that is told to keep to its machine says so with the code.
#[test]
fn the_first_code_lets_the_local_network_in() {
    let world = World::new();
    let session = |user| ["--user", user, "--password-file", "pw", "--register"];
    let home = |name| world.home(name).in_lan();
    let alice = home("alice").up(&session("alice"));
    let carol = home("carol").up(&session("carol"));
    home("alice").ok(&["create-album", "trip"]);
    home("alice").ok(&["add-user", "carol", "--role", "curator"]);
    home("carol").ok(&["enter-album", "trip"]);
    for up in [&alice, &carol] {
        assert!(up.address().starts_with("127.0.0.1:"), "{}", up.address());
    }

    let first = home("alice").json(&["invite", "trip"]);
    let network = &first["network"];
    let port = |at: usize| network["ports"][at].as_u64().unwrap();
    let (central, guard) = (format!("127.0.0.2:{}", port(0)), format!("127.0.0.2:{}", port(1)));
    assert_eq!((&network["opened"], &network["closed"]), (&true.into(), &Value::Null));
    assert_eq!(first["network"]["central"], central, "nobody hears it announced");
    assert_eq!(alice.control().status().peer_address, guard);
    let second = home("alice").json(&["invite", "trip"]);
    assert_eq!(
        (&second["network"]["ports"], &second["network"]["opened"]),
        (&network["ports"], &false.into())
    );
    let code = format!("{}@{central}", first["code"].as_str().unwrap());
    let run = join(&world, "bob", &code, &[]);
    assert_eq!(run.code, 0, "{run:?}");

    // Her process served the central; now Carol's does.
    alice.kill();
    wait_for("carol's central", || {
        let status = carol.control().status();
        (status.central == "connected").then_some(status.central_address?)
    });
    let code = format!("{}@{central}", second["code"].as_str().unwrap());
    let run = join(&world, "dora", &code, &[]);
    assert_eq!(run.code, 0, "{run:?}");
    let alice = home("alice").up(&[]);
    assert_eq!(alice.address(), guard);
    alice.end();

    let run = world.home("alice").run(&["invite", "trip"], "");
    assert!(run.err.contains("only on this computer"), "{run:?}");

    // A script has no advice on keeping calotype running, so it shows the reply alone.
    let short = world.home("alice").run(&[], "/invite trip\n");
    assert_eq!(short.out.lines().count() + short.err.lines().count(), 3, "{short:?}");
    let long = world.home("alice").run(&[], "/invite trip -v\n");
    assert!(
        long.err.contains("it works on this computer only") && long.err.contains("wrong guess"),
        "{long:?}"
    );
}

/// Eve asks for Bob's name while his code is open. A central trusts the loopback address, so the test needs a network of its own.
#[test]
fn a_stranger_takes_no_name_at_the_built_in_central() {
    const ADDRESS: &str = "10.9.9.1";
    if !is_in_namespace(&["--map-root-user", "--net"]) {
        return;
    }
    for words in [&["link", "set", "lo", "up"][..], &["address", "add", ADDRESS, "dev", "lo"]] {
        assert!(Command::new("ip").args(words).status().unwrap().success());
    }

    let (host, guests) = (World::new(), World::new());
    let alice = host.home("alice").in_lan();
    let session = ["--user", "alice", "--password-file", "pw", "--register"];
    let _alice_up = alice.up_with(&session, &[("CALOTYPE_TEST_LAN", ADDRESS)]);
    alice.ok(&["create-album", "trip"]);
    let invite = alice.json(&["invite"]);
    let central = format!("{ADDRESS}:{}", invite["network"]["ports"][0]);

    let eve = guests.home("eve").in_lan();
    let refused = eve.run(&["register", "bob", "--central", &central, "--password-file", "pw"], "");
    assert!(refused.code != 0 && refused.err.contains("only people with an invitation code"), "{refused:?}");

    let code = format!("{}@{central}", invite["code"].as_str().unwrap());
    guests.home("bob").in_lan().ok(&["join", &code, "--user", "bob", "--password-file", "pw"]);
    assert_eq!(members(&alice), ["alice owner", "bob contributor"]);
}

/// Bob had registered on his own before he got a code: his account goes along to the central of the code, with his password.
/// Carol's does not, as dora looks for her where she is.
#[test]
fn an_account_that_nobody_looks_for_goes_along() {
    let world = World::new();
    let central = Central::start(&world, "served", "127.0.0.1:0");
    let at = ["--central", central.address.as_str()];
    let _alice = world.up("alice", &[&at[..], &["--register"]].concat());
    let alice = world.home("alice");
    alice.ok(&["create-album", "trip"]);
    let told = || format!("{}@{}", code(&alice, "viewer"), central.address);

    let bob = world.home("bob");
    bob.ok(&["register", "bob", "--password-file", "pw"]);
    bob.ok(&["create-album", "cats"]);

    // A join that fails leaves the account where it was.
    let guess = format!("{}@{}", mistyped(&code(&alice, "viewer")), central.address);
    assert_eq!(bob.run(&["join", &guess], "").code, 3);
    assert_eq!(node::account_central(&world.path("bob")).unwrap(), "embedded");

    bob.ok(&["join", &told()]);
    assert_eq!(members(&alice), ["alice owner", "bob viewer"]);
    let shown = bob.ok(&["config", "show"]);
    assert!(shown.contains(&central.address), "{shown}");
    std::fs::write(world.path("wrong"), "not it\n").unwrap();
    bob.ok(&["logout"]);
    let wrong = bob.run(&["login", "bob", "--password-file", "wrong"], "");
    assert_eq!(wrong.code, 3, "{wrong:?}");
    bob.ok(&["login", "bob", "--password-file", "pw"]);

    let _dora = world.up("dora", &["--register"]);
    let carol = world.home("carol");
    carol.ok(&["register", "carol", "--password-file", "pw"]);
    carol.ok(&["create-album", "dogs"]);
    carol.ok(&["add-user", "dora"]);
    let run = carol.run(&["join", &told()], "");
    assert_eq!(run.code, 1, "{run:?}");
    assert!(run.err.contains("join from another home"), "{run:?}");
    // Nor does somebody who has a name that is taken there.
    let other = world.home("other");
    other.ok(&["register", "alice", "--password-file", "pw"]);
    let run = other.run(&["join", &told()], "");
    assert!(run.code == 1 && run.err.contains("somebody else"), "{run:?}");
    assert!(other.ok(&["config", "show"]).contains("embedded"));
}

/// Bob is killed while he waits at the central of the code. Carol fails there before she has an account.
#[test]
fn a_join_that_is_killed_or_makes_no_account_leaves_the_home_at_its_own_central() {
    let world = World::new();
    let central = Central::start(&world, "served", "127.0.0.1:0");
    let at = ["--central", central.address.as_str()];
    let alice_up = world.up("alice", &[&at[..], &["--register"]].concat());
    let alice = world.home("alice");
    alice.ok(&["create-album", "trip"]);
    let told = format!("{}@{}", code(&alice, "viewer"), central.address);
    assert_eq!(alice_up.end(), 0);

    let bob = world.home("bob");
    bob.ok(&["register", "bob", "--password-file", "pw"]);
    let knock = || {
        let bob_up = world.up("bob", &[]);
        let mut joining = Person::start(&bob.command(&["join", &told]), 100, 24);
        joining.until("the knock", |screen| screen.has("waiting for a member"));
        (bob_up, joining)
    };

    let (bob_up, joining) = knock();
    bob_up.kill();
    drop(joining);
    assert_eq!(node::account_central(&world.path("bob")).unwrap(), "embedded");

    let carol = world.home("carol");
    let taken = carol.run(&["join", &told, "--user", "alice", "--password-file", "pw"], "");
    assert_eq!(taken.code, 1, "{taken:?}");
    carol.ok(&["register", "carol", "--password-file", "pw"]);
    assert_eq!(node::account_central(&world.path("carol")).unwrap(), "embedded");

    // Bob is let in at his next try, and killed before the move is stored: a folder has the place of his account's file.
    let (bob_up, joining) = knock();
    let (account_file, aside) = (world.path("bob/account.json"), world.path("aside.json"));
    std::fs::rename(&account_file, &aside).unwrap();
    std::fs::create_dir(&account_file).unwrap();

    let _alice_up = world.up("alice", &at);
    assert_ne!(joining.ends(), 0);
    assert_eq!(members(&alice), ["alice owner", "bob viewer"]);
    bob_up.kill();
    std::fs::remove_dir(&account_file).unwrap();
    std::fs::rename(&aside, &account_file).unwrap();

    // The code is used up, and the same line still finishes the join.
    bob.ok(&["join", &told]);
    assert_eq!(node::account_central(&world.path("bob")).unwrap(), central.address);
}

#[test]
fn a_newcomer_who_mistypes_the_words_does_not_stay_at_the_named_central() {
    let world = World::new();
    let central = Central::start(&world, "served", "127.0.0.1:0");
    let _alice_up = world.up("alice", &["--central", &central.address, "--register"]);
    let alice = world.home("alice");
    alice.ok(&["create-album", "trip"]);

    let first_code = code(&alice, "viewer");
    let number = first_code.split('-').next().unwrap();
    let failed = join(&world, "bob", &format!("{number}-carpet-monkey-lamp@{}", central.address), &[]);
    assert!(failed.code != 0 && failed.err.contains("until a join works"), "{failed:?}");
    assert_eq!(node::account_central(&world.path("bob")).unwrap(), "embedded");

    let bob = world.home("bob");
    bob.ok(&["logout"]);
    bob.ok(&["login", "bob", "--password-file", "pw"]);

    bob.ok(&["join", &format!("{}@{}", code(&alice, "viewer"), central.address)]);
    assert_eq!(node::account_central(&world.path("bob")).unwrap(), central.address);
    assert_eq!(members(&alice), ["alice owner", "bob viewer"]);
}

/// Two people got the same code and type it at the same moment: one is in, the other is told that it is used up.
#[test]
fn two_at_once_are_one_member() {
    let world = World::new();
    let _alice = world.trip(&["alice"]);
    let home = world.home("alice");
    let code = code(&home, "contributor");
    let mut codes: Vec<i32> = std::thread::scope(|scope| {
        let each = ["bob", "carol"].map(|user| {
            let (world, code) = (&world, &code);
            scope.spawn(move || join(world, user, code, &[]).code)
        });
        each.map(|one| one.join().unwrap()).to_vec()
    });
    codes.sort_unstable();
    assert_eq!(codes, [0, 4]);
    assert_eq!(members(&home).len(), 2);
}

/// A club of three gets one code. Bob and Carol type it at the same moment, Mallory guesses and takes the third place, and dora
/// comes too late. Of the next code Alice ends what is left.
#[test]
fn a_club_comes_by_one_code() {
    let world = World::new();
    let _alice = world.trip(&["alice"]);
    let alice = world.home("alice");
    let invite = |uses: &str| alice.json(&["invite", "trip", "--uses", uses]);
    let made = invite("3");
    assert_eq!(made["uses"], 3);
    let code = made["code"].as_str().unwrap();
    std::thread::scope(|scope| {
        let each = ["bob", "carol"].map(|user| {
            let world = &world;
            scope.spawn(move || join(world, user, code, &[]))
        });
        for run in each.map(|one| one.join().unwrap()) {
            assert_eq!(run.code, 0, "{run:?}");
        }
    });
    assert_eq!(states(&alice), ["open"]);
    assert_eq!(join(&world, "mallory", &mistyped(code), &[]).code, 3);
    let late = join(&world, "dora", code, &[]);
    assert_eq!(late.code, 4, "{late:?}");
    let one = &alice.json(&["invites"])["invites"][0];
    let mut users: Vec<&str> =
        one["users"].as_array().unwrap().iter().map(|user| user.as_str().unwrap()).collect();
    users.sort_unstable();
    assert_eq!((&one["state"], &one["uses"], &users[..]), (&"used".into(), &3.into(), &["bob", "carol"][..]));
    assert_eq!(members(&alice), ["alice owner", "bob contributor", "carol contributor"]);
    assert!(alice.ok(&["invites"]).contains("2 of 3: "));

    let made = invite("12");
    let code = made["code"].as_str().unwrap();
    assert_eq!(join(&world, "erin", code, &[]).code, 0);
    alice.ok(&["invite", "--cancel", &made["number"].to_string()]);
    assert_eq!(join(&world, "frank", code, &[]).code, 4);
    assert_eq!(states(&alice), ["used", "closed"]);
    let run = alice.run(&["invite", "trip", "--uses", "51"], "");
    assert_eq!(run.code, 2, "{run:?}");
}

/// Bob and Carol mistype the code: it is used up, and their accounts are made. Each has his recovery words all the same, once,
/// and comes in with the next code.
#[test]
fn a_mistyped_code_takes_no_words_along() {
    let world = World::new();
    let _alice = world.trip(&["alice"]);
    let (alice, bob, carol) = (world.home("alice"), world.home("bob"), world.home("carol"));
    let run = join(&world, "bob", &mistyped(&code(&alice, "viewer")), &[]);
    assert_eq!((run.code, shown(&run.out)), (3, 1), "{run:?}");
    assert!(run.err.contains("the code is used up now"), "{run:?}");

    let run = join(&world, "carol", &mistyped(&code(&alice, "viewer")), &["--json"]);
    let it: Value = serde_json::from_str(&run.out).unwrap();
    assert_eq!((run.code, &it["error"]["code"]), (3, &"auth".into()), "{run:?}");
    let words = it["session"]["recovery_words"].as_str().unwrap();
    assert_eq!(words.split(' ').count(), 24);
    let again = carol.json(&["recovery-words", "--password-file", "pw"]);
    assert_eq!(again["recovery_words"], words);

    let run = bob.run(&["join", &code(&alice, "viewer")], "");
    assert_eq!((run.code, shown(&run.out)), (0, 0), "{run:?}");
    let run = join(&world, "dora", &code(&alice, "viewer"), &["--json"]);
    let it: Value = serde_json::from_str(&run.out).unwrap();
    let words = it["session"]["recovery_words"].as_str().unwrap();
    assert_eq!((run.code, words.split(' ').count()), (0, 24), "{run:?}");
}

/// Nobody is there who could answer for the code. Bob and Carol press Ctrl-C, for Dora the central goes away: the accounts are
/// made, and so the words are told.
#[test]
fn who_waits_in_vain_has_his_words() {
    let world = World::new();
    let central = Central::start(&world, "elsewhere", "127.0.0.1:0");
    let at = ["--central", &central.address];
    let alice = world.up("alice", &[&at[..], &["--register"]].concat());
    world.home("alice").ok(&["create-album", "trip"]);
    // Who has knocked before the interrupt comes holds the code's seat, so each gets a code.
    let codes = ["bob", "carol", "dora"].map(|user| (user, code(&world.home("alice"), "viewer")));
    assert_eq!(alice.end(), 0);
    let begins = |user: &str, more: &[&str]| {
        let (_, code) = codes.iter().find(|(guest, _)| *guest == user).unwrap();
        let words = ["join", code.as_str(), "--user", user, "--password-file", "pw"];
        let mut command = world.home(user).command(&[&at[..], &words, more].concat());
        command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap()
    };
    let has_account = |user: &str| {
        crate::world::wait_for("an account", || {
            let text = std::fs::read_to_string(world.path(user).join("account.json")).ok()?;
            text.contains("\"confirmed\": true").then_some(())
        });
    };
    let interrupt = |child: &Child| kill_process(Pid::from_child(child), Signal::INT).unwrap();
    let ends = |child: Child| {
        let left = child.wait_with_output().unwrap();
        (left.status.code(), String::from_utf8(left.stdout).unwrap())
    };

    let bob = begins("bob", &[]);
    has_account("bob");
    interrupt(&bob);
    let (exit, out) = ends(bob);
    assert_eq!((exit, shown(&out)), (Some(130), 1), "{out}");

    let carol = begins("carol", &["--json"]);
    has_account("carol");
    interrupt(&carol);
    let (exit, out) = ends(carol);
    let it: Value = serde_json::from_str(&out).unwrap();
    let words = it["session"]["recovery_words"].as_str().unwrap();
    assert_eq!((exit, words.split(' ').count()), (Some(130), 24), "{out}");

    let dora = begins("dora", &["--timeout", "2s"]);
    has_account("dora");
    central.kill();
    let (exit, out) = ends(dora);
    assert_eq!((exit, shown(&out)), (Some(6), 1), "{out}");
}

/// Alice removes Bob on her second computer, and invites him again at once. He still has the album, and hears of his removal
/// before he hears that he is back. `join` has to wait for the latter.
#[test]
fn a_removed_member_joins_again_by_a_new_code() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let bob = world.home("bob");
    testkit::accounts::words(&world, &world.home("alice"));
    let laptop = testkit::accounts::recover(&world, "laptop");
    let _laptop_up = laptop.up(&[]);

    // The order of the news differs from one time to the next.
    for role in ["viewer", "contributor", "viewer"] {
        world.sync(&["alice", "laptop", "bob"]);
        laptop.ok(&["remove-user", "bob", "--yes"]);
        let made = laptop.json(&["invite", "trip", "--role", role, "--yes"]);
        let run = bob.run(&["join", made["code"].as_str().unwrap()], "");
        assert_eq!(run.code, 0, "{run:?}");
    }
    world.sync(&["alice", "laptop", "bob"]);
    assert_eq!(members(&bob), ["alice owner", "bob viewer"]);
}
