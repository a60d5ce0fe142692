//! All pairs of editing commands, typed on two real peers during one partition. Each pair has a photo of its own. Afterwards each
//! typed value must show, or `log` must mark its command: as overruled, or as a version whose original has left.
//! `merging_pairs.txt` has the commands.
//!
//! The peers are two computers of the album's owner, so that both may type every command, and their stars collide too.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use serde_json::{Value, json};

use testkit::{Home, World, bmp};

/// Purging waits for the other computer, so one command purges all photos of a side.
const PURGE: &str = "/purge";

/// A row of the table, or its use by one side of a pair.
#[derive(Debug, Clone)]
struct Edit {
    command: String,
    prepared: String,
    typed: String,
    shown: String,
    photo: String,
    side: usize,
}

impl Edit {
    fn on(&self, photo: &str, side: usize) -> Edit {
        let fill = |text: &str| {
            text.replace("PHOTO", photo)
                .replace("WHO", &format!("who-{photo}"))
                .replace('@', &(side + 1).to_string())
        };
        let [prepared, typed, shown] = [&self.prepared, &self.typed, &self.shown].map(|text| fill(text));
        Edit { command: self.command.clone(), prepared, typed, shown, photo: photo.to_owned(), side }
    }
}

/// The rows, and the commands that are left out for a reason.
fn read_table() -> (Vec<Edit>, Vec<String>) {
    let table = fs::read_to_string("tests/suite/merging_pairs.txt").unwrap();
    let (mut rows, mut left_out) = (Vec::new(), Vec::new());

    for line in table.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        let columns: Vec<String> = line.split('|').map(|column| column.trim().to_owned()).collect();
        match <[String; 4]>::try_from(columns) {
            Ok([command, prepared, typed, shown]) => {
                rows.push(Edit { command, prepared, typed, shown, photo: String::new(), side: 0 });
            }
            Err(_) => left_out.extend(line.split_once(": ").unwrap().0.split(' ').map(str::to_owned)),
        }
    }
    (rows, left_out)
}

fn all_pairs() -> Vec<Edit> {
    let (of_album, of_photo): (Vec<_>, Vec<_>) =
        read_table().0.into_iter().partition(|row| row.shown.starts_with("album "));

    let mut edits = Vec::new();
    for (first, one) in of_photo.iter().enumerate() {
        for (second, other) in of_photo.iter().enumerate().skip(first) {
            let photo = format!("p{first:02}x{second:02}");
            let side = (first + second) % 2;
            edits.extend([one.on(&photo, side), other.on(&photo, 1 - side)]);
        }
    }
    edits.extend(of_album.iter().flat_map(|row| [row.on("cover1", 0), row.on("cover2", 1)]));
    edits
}

/// Runs the lines as one script, and returns the reply to each.
fn script(world: &World, home: &Home<'_>, lines: &[String]) -> Vec<Value> {
    fs::write(world.path("script"), lines.join("\n")).unwrap();
    let input = fs::File::open(world.path("script")).unwrap();
    let output = home.command(&["--json", "--yes"]).stdin(input).output().unwrap();

    let text = String::from_utf8(output.stdout).unwrap();
    let replies: Vec<Value> = text.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    for (line, reply) in lines.iter().zip(&replies) {
        assert!(reply.get("error").is_none(), "{line}: {reply}");
    }
    assert_eq!(replies.len(), lines.len(), "{}", String::from_utf8_lossy(&output.stderr));
    replies
}

fn lines_of(column: &str) -> impl Iterator<Item = String> {
    column.split("; ").filter(|line| !line.is_empty()).map(str::to_owned)
}

fn items<'a>(reply: &'a Value, key: &str) -> impl Iterator<Item = &'a Value> + use<'a> {
    reply[key].as_array().into_iter().flatten()
}

fn prepare(world: &World, home: &Home<'_>, edits: &[Edit]) {
    let with_others = edits.iter().filter(|edit| edit.prepared.contains("-other.bmp"));
    let mut photos: BTreeSet<String> = with_others.map(|edit| format!("{}-other", edit.photo)).collect();
    photos.extend(edits.iter().map(|edit| edit.photo.clone()));

    // The number is in the last pixels, in steps that no filter of the table makes equal.
    fs::create_dir(world.path("photos")).unwrap();
    for (number, photo) in photos.iter().enumerate() {
        let mut bytes = bmp(0);
        for (index, byte) in bytes.iter_mut().rev().take(18).enumerate() {
            *byte = ((number >> (index / 3 * 2)) % 4 * 40) as u8;
        }
        fs::write(world.path(&format!("photos/{photo}.bmp")), bytes).unwrap();
    }
    home.ok(&["add-image", "photos"]);

    let lines: BTreeSet<String> = edits.iter().flat_map(|edit| lines_of(&edit.prepared)).collect();
    script(world, home, &Vec::from_iter(lines));
}

/// Types the edits of one side. Returns each with the id of its command.
fn type_side<'a>(
    world: &World,
    home: &Home<'_>,
    edits: impl Iterator<Item = &'a Edit>,
) -> Vec<(&'a Edit, Value)> {
    let (purges, edits): (Vec<&Edit>, Vec<&Edit>) = edits.partition(|edit| edit.typed == PURGE);
    let purged: Vec<String> = purges.iter().map(|edit| format!("{}.bmp", edit.photo)).collect();

    let mut lines = vec![format!("{PURGE} {} --yes", purged.join(" "))];
    for edit in &edits {
        lines.extend(lines_of(&edit.typed));
        lines.push("/log --limit 1".to_owned());
    }

    let logs = script(world, home, &lines).into_iter().filter(|reply| reply.get("entries").is_some());
    edits.into_iter().zip(logs.map(|log| log["entries"][0]["id"].clone())).collect()
}

/// What a peer shows after the merge.
struct Merged {
    /// By the name that a photo had at first.
    photos: BTreeMap<String, Value>,
    /// The places of the table that are about no photo, as text.
    others: BTreeMap<&'static str, String>,
}

impl Merged {
    fn read(world: &World, home: &Home<'_>) -> Merged {
        let list = home.json(&["get-images"]);
        let originals = items(&list, "images").filter(|image| image["recipe"].is_null());
        let names =
            originals.map(|image| image["name"].as_str().unwrap()).filter(|name| !name.contains("-other"));
        let infos = script(world, home, &names.map(|name| format!("/info {name}")).collect::<Vec<_>>());
        let photos =
            infos.into_iter().map(|info| (info["added_as"].as_str().unwrap().replace(".bmp", ""), info));

        let listed = home.json(&["people", "--hidden"]);
        let everybody = || items(&listed, "people");
        let names_of =
            |people: Vec<&Value>| people.iter().map(|person| person["name"].to_string()).collect::<String>();
        let others = [
            ("people", names_of(everybody().collect())),
            ("hidden", names_of(everybody().filter(|person| person["hidden"] == true).collect())),
            (
                "merged",
                names_of(everybody().filter(|person| items(person, "merged").next().is_some()).collect()),
            ),
            ("album", home.json(&["list"]).to_string()),
            ("best", home.ok(&["get-images", "--album", "best"])),
        ];
        Merged { photos: photos.collect(), others: others.into() }
    }

    fn shows(&self, edit: &Edit) -> bool {
        let [place, verb, text] = edit.shown.split(' ').collect::<Vec<_>>()[..] else { return true };
        let at_photo = || {
            let info = self.photos.get(&edit.photo)?;
            let key = if place == "names" { "people" } else { place };
            Some(info.get(key).unwrap_or(&info["image"][key]).to_string())
        };

        // A hidden person keeps their photos, but `info` does not name them.
        if place == "names" && self.others["hidden"].contains(text) {
            return true;
        }

        let shown = self.others.get(place).cloned().or_else(at_photo);
        shown.is_some_and(|shown| shown.contains(text) == (verb == "has"))
    }
}

#[test]
fn of_any_two_commands_typed_apart_each_shows_or_is_marked() {
    let world = World::new();
    let homes = [world.home("alice"), world.home("laptop")];
    let edits = all_pairs();

    let _first = world.up("alice", &["--register"]);
    homes[0].ok(&["create-album", "best"]);
    homes[0].ok(&["create-album", "trip"]);
    prepare(&world, &homes[0], &edits);
    testkit::accounts::words(&world, &homes[0]);
    let _second = testkit::accounts::recover(&world, "laptop").up(&[]);
    for album in ["best", "trip"] {
        homes[1].ok(&["enter-album", album]);
        homes[1].ok(&["sync", "--timeout", "2m"]);
    }
    world.sync(&["alice", "laptop"]);

    homes[1].ok(&["offline"]);
    let typed =
        [0, 1].map(|side| type_side(&world, &homes[side], edits.iter().filter(|edit| edit.side == side)));
    homes[1].ok(&["online"]);
    homes[1].ok(&["sync", "--album", "best", "--timeout", "2m"]);
    world.sync(&["alice", "laptop"]);

    let logs = homes.each_ref().map(|home| home.json(&["log"]));
    assert_eq!(logs[0]["overruled"], logs[1]["overruled"]);
    assert_ne!(logs[0]["overruled"], json!(null));

    let merged = Merged::read(&world, &homes[0]);
    let mut wrong = Vec::new();
    for (edit, id) in typed.iter().flatten() {
        // A copy or a move may be a command of the other album, and is never overruled.
        let mut marks = items(&logs[0], "overruled").chain(items(&logs[0], "without_original"));
        let is_marked = !edit.typed.contains(" best") && marks.any(|work| work["command"] == *id);
        let shows = merged.shows(edit);

        // Splitting writes two values, of which one may lose.
        if shows == is_marked && !(shows && edit.command == "split_person") {
            let other = edits.iter().find(|other| other.photo == edit.photo && other.side != edit.side);
            wrong.push(format!(
                "{} against {:?}: shows {shows}, marked {is_marked}",
                edit.typed,
                other.map(|other| &other.typed)
            ));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// The commands below a folder that change an album, always or in some cases.
fn editing_commands(folder: &Path, found: &mut BTreeSet<String>) {
    for path in fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()) {
        if path.is_dir() {
            editing_commands(&path, found);
        } else if fs::read_to_string(&path)
            .is_ok_and(|code| code.contains("\n    fn changes(&self)") || code.contains("changes_album!();"))
        {
            let module = if path.ends_with("mod.rs") { folder } else { &path };
            found.insert(module.file_stem().unwrap().to_string_lossy().into_owned());
        }
    }
}

#[test]
fn every_editing_command_is_in_the_table() {
    let mut editing = BTreeSet::new();
    for feature in std::fs::read_dir("../..").unwrap() {
        editing_commands(&feature.unwrap().path().join("commands/src"), &mut editing);
    }
    editing_commands(Path::new("../../../ui/gallery-api/src"), &mut editing);

    let (rows, left_out) = read_table();
    let listed: BTreeSet<String> = rows.into_iter().map(|row| row.command).chain(left_out).collect();
    let differing: Vec<_> = editing.symmetric_difference(&listed).collect();
    assert!(differing.is_empty(), "merging_pairs.txt and the commands differ in {differing:?}");
}
