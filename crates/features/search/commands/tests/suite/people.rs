//! Naming people by hand, and finding their photos.

use serde_json::Value;

use testkit::{Home, World};

fn run(home: &Home<'_>, line: &str) -> String {
    home.ok(&line.split(' ').collect::<Vec<_>>())
}

fn json(home: &Home<'_>, line: &str) -> Value {
    serde_json::from_str(&run(home, &format!("{line} --json"))).unwrap()
}

/// `Anna 2, Bo 1`
fn people(home: &Home<'_>) -> String {
    let line = |it: &Value| format!("{} {}", it["name"].as_str().unwrap(), it["images"]);
    json(home, "people")["people"].as_array().unwrap().iter().map(line).collect::<Vec<_>>().join(", ")
}

/// The first letters of the images that a command lists, sorted.
fn images(home: &Home<'_>, line: &str) -> String {
    let list = json(home, line);
    let mut letters: Vec<_> =
        list["images"].as_array().unwrap().iter().map(|it| &it["name"].as_str().unwrap()[..1]).collect();
    letters.sort_unstable();
    letters.concat()
}

fn refusal(home: &Home<'_>, line: &str) -> String {
    let run = home.run(&line.split(' ').collect::<Vec<_>>(), "");
    assert_ne!(run.code, 0, "{line}");
    run.err
}

fn add_three(world: &World) {
    ["a.bmp", "b.bmp", "c.bmp"].iter().zip(1..).for_each(|(name, seed)| world.image(name, seed));
    run(&world.home("alice"), "add-image a.bmp b.bmp c.bmp");
}

#[test]
fn two_members_who_name_grandma_apart_end_with_one_person() {
    let (world, all) = (World::with_processes(), ["alice", "bob"]);
    let peers = world.trip(&all);
    let [alice, bob] = all.map(|name| world.home(name));
    add_three(&world);
    world.sync(&all);
    peers.into_iter().for_each(|peer| peer.kill());
    run(&alice, "--no-sync name-person Grandma a.bmp");
    run(&bob, "--no-sync name-person grandma b.bmp");
    run(&bob, "--no-sync name-person Zoe\u{308} b.bmp c.bmp");
    let _peers = all.map(|name| world.up(name, &[]));
    world.sync(&all);
    for home in [&alice, &bob] {
        assert_eq!(people(home), "Grandma 2, Zoë 2");
        assert_eq!(images(home, "get-images --person GRANDMA"), "ab");
        assert_eq!(images(home, "get-images --person Grandma --person Zoë --sort name"), "b");
        assert_eq!(images(home, "search zoe"), "bc");
        assert_eq!(images(home, "search grandma and zoe"), "b");
    }
    assert!(run(&alice, "why c.bmp").contains("named Zoë in"));

    assert!(refusal(&bob, "forbid-faces").contains("owner"));
    run(&alice, "forbid-faces");
    run(&alice, "set-role bob viewer");
    world.sync(&all);
    assert_eq!(json(&bob, "people")["faces_forbidden"], true);
    for line in ["name-person Bo a.bmp", "forget-person Grandma"] {
        assert!(refusal(&bob, line).contains("contributor"));
    }
}

#[test]
fn each_change_shows_in_why_and_can_be_undone() {
    let world = World::new();
    let (_peers, home) = (world.trip(&["alice"]), world.home("alice"));
    add_three(&world);
    run(&home, "name-person Oma a.bmp b.bmp --box 0.1,0.2,0.3,0.4");
    run(&home, "name-person Gran c.bmp");
    let mut states = Vec::new();
    for (line, after, told) in [
        ("rename-person Oma Li", "Li 2, Gran 1", "renamed the person Oma to Li"),
        ("merge-people Li Gran", "Gran 3", "merged Li into Gran"),
        ("split-person Gran", "Li 2, Gran 1", "made Li a person of their own"),
        ("split-person Li a.bmp --to Bo", "Bo 1, Gran 1, Li 1", "said that Li is not in"),
        ("hide-person Li", "Bo 1, Gran 1", "hid the person Li"),
        ("hide-person Li --off", "Bo 1, Gran 1, Li 1", "showed the person Li"),
        ("unname-person Bo *", "Gran 1, Li 1", "said that Bo is not in"),
        ("forget-person Li", "Gran 1", "forgot the person Li"),
        ("remove-image --person Gran", "", "named Oma in"),
    ] {
        states.push(json(&home, "people"));
        run(&home, line);
        assert_eq!(people(&home), after, "{line}");
        assert_eq!(
            images(&home, "search Li").is_empty(),
            !after.contains("Li") && after != "Gran 3",
            "{line}"
        );
        assert!(run(&home, "why a.bmp").contains(told), "{line}");
    }
    for state in states.into_iter().rev() {
        run(&home, "undo");
        assert_eq!(json(&home, "people"), state);
    }
    run(&home, "create-album best");
    run(&home, "copy-image a.bmp --album trip --to best");
    assert_eq!(json(&home, "people a.bmp")["people"][0]["face"]["box"].to_string(), "[0.1,0.2,0.3,0.4]");
}

#[test]
fn bad_names_and_boxes_are_refused_and_change_nothing() {
    let world = World::new();
    let (_peers, home) = (world.trip(&["alice"]), world.home("alice"));
    add_three(&world);
    for name in ["Grandma", "<b>&amp;\u{202e}", &"x".repeat(200)] {
        home.ok(&["name-person", name, "a.bmp"]);
    }
    let (digest, list) = (home.digest(), run(&home, "people"));
    assert!(list.contains("<b>&amp;") && !list.contains('\u{202e}'), "{list}");
    for (line, told) in [
        (&format!("name-person {} a.bmp", "x".repeat(201))[..], "at most 200"),
        (&format!("rename-person Grandma {}", "x".repeat(10_000)), "at most 200"),
        (&format!("rename-person {} grandma", "x".repeat(200)), "somebody else"),
        ("name-person \u{1b}[2J a.bmp", "control character"),
        ("name-person a.bmp b.bmp", "the person comes first"),
        ("name-person Bo a.bmp --box 0.9,0,0.2,0.2", "inside the picture"),
        ("name-person Bo a.bmp --box -0.1,0,0.5,0.5", "inside the picture"),
        ("name-person Bo a.bmp --box NaN,0,1,1", "inside the picture"),
        ("remove-image --person Grandme", "did you mean Grandma"),
        ("faces --person Grandme", "did you mean Grandma"),
        ("faces Grandma", "after --person"),
        ("people grandma", "get-images --person grandma"),
        ("split-person Grandma a.bmp --to grandma", "the same person"),
    ] {
        assert!(refusal(&home, line).contains(told), "{line}");
    }
    assert_eq!(home.digest(), digest);
}

#[test]
fn two_people_who_got_one_name_apart_are_told_of_and_parted() {
    let (world, all) = (World::with_processes(), ["alice", "bob"]);
    let peers = world.trip(&all);
    let [alice, bob] = all.map(|name| world.home(name));
    add_three(&world);
    run(&alice, "name-person Anna a.bmp");
    run(&alice, "name-person Berta b.bmp c.bmp");
    world.sync(&all);
    peers.into_iter().for_each(|peer| peer.kill());
    run(&alice, "--no-sync rename-person Anna Oma");
    run(&bob, "--no-sync rename-person Berta Oma");
    let _peers = all.map(|name| world.up(name, &[]));
    world.sync(&all);

    assert_eq!(json(&bob, "people")["people"][0]["namesakes"], serde_json::json!(["Anna", "Berta"]));
    let told = bob.run(&["people"], "").err;
    assert!(told.contains("Oma may be several people") && told.contains("Anna and Berta"), "{told}");
    run(&bob, "split-person Anna");
    assert_eq!(people(&bob), "Oma 2, Anna 1");
    run(&bob, "undo");
    run(&bob, "split-person Oma");
    world.sync(&all);
    assert_eq!(people(&alice), "Berta 2, Anna 1");

    // To take the name of somebody who is in no photo makes no namesake.
    run(&alice, "unname-person Anna a.bmp");
    run(&alice, "rename-person Berta Anna");
    assert_eq!(people(&alice), "Anna 2");
    assert_eq!(json(&alice, "people")["people"][0]["namesakes"], Value::Null);
}
