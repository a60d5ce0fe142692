//! Scripts with thousands of lines, and the log of commands about thousands of images.

use std::io::{BufRead as _, BufReader, Write as _};
use std::os::unix::net::{UnixListener, UnixStream};
use std::sync::mpsc;

use crate::world::{Up, World};

fn script_of_adds(count: usize) -> String {
    let line = |number: usize| format!("/addImage {number}.jpg {} 7\n", blake3::hash(&number.to_le_bytes()));
    (0..count).map(line).collect()
}

/// Makes the home `name`, whose socket leads to this node. Each request is changed by `rewrite` on its way, and passed on to the
/// receiver too.
pub(super) fn home_before(
    world: &World,
    name: &str,
    node: &Up,
    rewrite: fn(String) -> String,
) -> mpsc::Receiver<String> {
    let real_socket = node.ready["control"].as_str().unwrap().to_owned();
    let home = world.path(name);
    std::fs::create_dir(&home).unwrap();
    let usual_socket = node::control_socket_path(&home);
    let folder = world.path("run").join(usual_socket.parent().unwrap().file_name().unwrap());
    platform::private::folder().create(&folder).unwrap();
    let listener = UnixListener::bind(node::control_socket_in(&folder)).unwrap();
    std::fs::write(home.join("sockets"), format!("{}\n", folder.display())).unwrap();

    let (sender, requests) = mpsc::channel();
    std::thread::spawn(move || {
        for mut door in listener.incoming().map(Result::unwrap) {
            let mut request = String::new();
            if BufReader::new(&door).read_line(&mut request).unwrap() == 0 {
                continue;
            }
            let _ = sender.send(request.clone());

            let mut node = UnixStream::connect(&real_socket).unwrap();
            node.write_all(rewrite(request).as_bytes()).unwrap();
            // The news of a prompt never end, and must not hold up its other requests.
            std::thread::spawn(move || std::io::copy(&mut node, &mut door));
        }
    });
    requests
}

#[test]
fn a_script_sends_its_entries_in_groups_to_a_running_node() {
    let world = World::new();
    let node = world.trip(&["alice"]).remove(0);
    let alice = world.home("alice");
    let too_large = format!("/addImage large.jpg {} {}\n", "ab".repeat(32), u64::MAX);
    let script = script_of_adds(40) + &too_large + &script_of_adds(41);

    let requests = home_before(&world, "door", &node, |request| request);
    let run = world.home("door").run(&[], &script);

    assert!(run.code != 0 && run.err.contains("in line 41 of the script"), "{run:?}");
    assert!(requests.try_iter().count() < 10);
    assert_eq!((alice.names().len(), run.out.matches("added 1 photo").count()), (40, 40), "{run:?}");
}

#[test]
fn the_log_reads_the_same_with_summaries_of_large_commands_and_without() {
    let world = World::new();
    let alice = world.home("alice");
    let script = format!(
        "/register alice --password-file pw\n/createAlbum trip\n{}/rateImage * 4\n/tag beach *\n/removeImage * --yes\n/undo --yes\n",
        script_of_adds(2100)
    );
    assert_eq!(alice.run(&[], &script).code, 0);
    // Returns how many there were.
    let delete_summaries = || {
        let home = store::Home::open(&world.path("alice"), crate::world::PATIENCE).unwrap();
        let (db, _) = store::Db::open(&home).unwrap();
        let space = node::space::AnySpace::name(&commands_core::changes::summaries::SUMMARIES);
        let keys = db.scan(space, b"").unwrap().into_iter().map(|(key, _)| key);
        let deletes: Vec<_> = keys.map(|key| store::Write::Delete { space, key }).collect();
        let count = deletes.len();
        db.commit_wait(deletes).unwrap();
        count
    };

    let log = alice.ok(&["log", "-n", "5"]);
    assert!(
        log.contains("rated 2,100 photos 4 stars") && log.contains("the tag beach on 2,100 photos"),
        "{log}"
    );
    assert!(delete_summaries() >= 2);
    assert_eq!(alice.ok(&["log", "-n", "5"]), log);
    assert!(delete_summaries() >= 2, "`log` has made them again");

    alice.ok(&["log", "-n", "5"]);
    alice.ok(&["delete-album", "trip", "--yes"]);
    alice.ok(&["quit-album", "trip", "--yes"]);
    assert_eq!(delete_summaries(), 0);
}
