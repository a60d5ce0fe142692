//! How a running node is found: by its home, whatever the environment of who asks, and also after its sockets were removed.

use std::io::ErrorKind;
use std::os::unix::fs::{DirBuilderExt as _, PermissionsExt as _, chown};
use std::os::unix::net::UnixListener;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::world::output::Capture as _;
use crate::world::{Home, Up, World, wait_for};
use cli::api::Command as _;

/// The folders that a home names as those of its node's sockets.
fn folders(world: &World, name: &str) -> Vec<PathBuf> {
    let text = std::fs::read_to_string(world.path(name).join("sockets"));
    text.unwrap_or_default().lines().map(PathBuf::from).collect()
}

/// Asks the home's node, which has the home's lock, with this `XDG_RUNTIME_DIR`.
fn asks(home: &Home<'_>, runtime_dir: Option<&Path>) {
    let mut command = home.command(&["status"]);
    match runtime_dir {
        Some(dir) => command.env("XDG_RUNTIME_DIR", dir),
        None => command.env_remove("XDG_RUNTIME_DIR"),
    };
    let run = command.output().unwrap();
    assert!(run.status.success(), "{runtime_dir:?}: {run:?}");
}

/// Cron has no `XDG_RUNTIME_DIR`, `su` leaves another's, a service has its own.
#[test]
fn a_node_is_found_from_any_environment() {
    let world = World::new();
    let (run, other, missing) = (world.path("run"), world.path("other"), world.path("missing"));
    std::fs::create_dir(&other).unwrap();
    for of_node in [&run, &missing] {
        let home = world.home("alice");
        let node = home.up_with(&[], &[("XDG_RUNTIME_DIR", of_node.to_str().unwrap())]);
        // Where programs look that know nothing of the file in the home.
        let control = PathBuf::from(node.ready["control"].as_str().unwrap());
        let outside = of_node == &missing;
        assert!(control.starts_with(if outside { Path::new("/tmp") } else { &run }));
        for of_door in [None, Some(&run), Some(&other), Some(&missing)] {
            asks(&home, of_door.map(PathBuf::as_path));
        }
        assert_eq!(node.end(), 0);
        assert!(!control.parent().unwrap().exists());
        assert!(folders(&world, "alice").is_empty());
    }
}

/// A logout empties the folder and takes it away: commands, links and new links go on. At the next login there is a socket
/// where it was.
#[test]
fn a_node_whose_sockets_were_removed_goes_on() {
    let world = World::new();
    let mut peers = world.trip(&["alice", "bob"]);
    let (alice, run) = (world.home("alice"), world.path("run"));
    std::fs::remove_dir_all(&run).unwrap();
    world.image("after.bmp", 1);
    alice.ok(&["add-image", "after.bmp"]);
    world.sync(&["alice", "bob"]);
    // Another link, to a node that has none of its sockets any more.
    assert_eq!(peers.pop().unwrap().end(), 0);
    let bob = world.up("bob", &[]);
    world.image("later.bmp", 2);
    world.home("bob").ok(&["add-image", "later.bmp"]);
    world.sync(&["alice", "bob"]);
    assert_eq!(alice.names(), ["after.bmp", "later.bmp"]);

    std::fs::create_dir(&run).unwrap();
    let usual = peers[0].control();
    wait_for("a socket in its place", || {
        usual.ask(cli::api::Status::default().in_current_album().into()).ok()
    });
    let folders = folders(&world, "alice");
    assert!(folders.len() == 2 && folders.iter().all(|folder| folder.is_dir()));
    for node in [peers.remove(0), bob] {
        assert_eq!(node.end(), 0);
    }
    assert!(folders.iter().all(|folder| !folder.exists()));
}

/// Somebody else made the folder and listens in it: neither node nor doors use it, and yet they find each other.
#[test]
fn a_folder_that_others_can_write_to_is_passed_over() {
    let world = World::new();
    let home = world.home("alice");
    let node = home.up(&[]);
    let control = PathBuf::from(node.ready["control"].as_str().unwrap());
    let folder = control.parent().unwrap();
    assert_eq!(node.end(), 0);
    std::fs::DirBuilder::new().mode(0o755).create(folder).unwrap();
    std::fs::set_permissions(folder, std::fs::Permissions::from_mode(0o777)).unwrap();
    let stranger = UnixListener::bind(&control).unwrap();
    stranger.set_nonblocking(true).unwrap();
    let node = home.up(&[]);
    assert_ne!(node.ready["control"], control.to_str().unwrap());
    home.ok(&["status"]);
    assert_eq!(node.end(), 0);
    assert_eq!(home.run(&["status"], "").code, 0, "a node of its own");
    assert_eq!(stranger.accept().unwrap_err().kind(), ErrorKind::WouldBlock);
}

/// Root may ask a user's node, and still becomes no node in his home. Only root can try.
#[test]
fn root_asks_the_node_of_a_user() {
    const NOBODY: u32 = 65_534;
    if !rustix::process::geteuid().is_root() {
        return;
    }
    let world = World::new();
    let home = world.home("alice");
    // The program where that user can run it.
    let program = world.path("calotype");
    std::fs::copy(env!("CARGO_BIN_EXE_calotype"), &program).unwrap();
    for path in [world.path(""), world.path("run")] {
        chown(path, Some(NOBODY), Some(NOBODY)).unwrap();
    }
    let ready = world.path("ready");
    let like = home.command(&["up", "--ready-file", ready.to_str().unwrap()]);
    let mut command = Command::new(program);
    command.env_clear().args(like.get_args()).uid(NOBODY).gid(NOBODY);
    command.current_dir(world.path(""));
    command.envs(like.get_envs().filter_map(|(name, value)| Some((name, value?))));
    let node = Up::not_ready(command.capture_output().spawn().unwrap());
    wait_for("the node", || ready.exists().then_some(()));
    home.ok(&["status"]);
    assert_eq!(node.end(), 0);
    let refused = home.run(&["status"], "");
    assert_eq!(refused.code, 5, "{refused:?}");
    assert!(refused.err.contains("belongs to user 65534"), "{refused:?}");
}
