//! A node that rests still does all its work. Here a rest has no end in time, so only the event itself can wake the node.

use std::path::Path;

use crate::world::{Up, World, wait_for};
use node::Periods;
use std::time::Duration;

const ENDLESS_REST: Periods =
    Periods { endless_rest_after: Some(Duration::from_millis(1500)), ..Periods::USUAL };

/// A resting node has the system watch its sockets and the gallery's record.
fn watch_count(peer: &Up) -> usize {
    let descriptors = std::fs::read_dir(format!("/proc/{}/fd", peer.pid())).unwrap();
    let targets = descriptors.filter_map(|entry| std::fs::read_link(entry.ok()?.path()).ok());
    targets.filter(|target| target == Path::new("anon_inode:inotify")).count()
}

#[test]
fn a_resting_node_notices_other_processes_and_its_peers() {
    let world = World::new();
    let mut peers = world.trip(&["alice", "bob"]);
    assert_eq!(peers.remove(1).end(), 0);
    let bob = world.home("bob").with_periods(ENDLESS_REST).up(&[]);
    world.sync(&["alice", "bob"]);

    wait_for("the rest", || (watch_count(&bob) >= 2).then_some(()));
    let socket = Path::new(bob.ready["control"].as_str().unwrap());
    // The first loss may be found by the last look before the rest.
    for _ in 0..2 {
        std::fs::remove_file(socket).unwrap();
        wait_for("a new socket", || socket.exists().then_some(()));
    }

    // An edit ends the rest, and with it the watches.
    wait_for("the rest", || (watch_count(&bob) >= 2).then_some(()));
    let mut names = (0..).map(|number| format!("{number}.jpg"));
    wait_for("the end of the rest", || {
        peers[0].control().add(&names.next()?).unwrap();
        (watch_count(&bob) == 0).then_some(())
    });

    // The keeper of the household learns of a new home from the gallery's record.
    wait_for("the rest", || (watch_count(&bob) >= 2).then_some(()));
    world.home("bob").ok(&["household", "add", "mia"]);
    wait_for("Mia's node", || world.path("bob/household/mia/lease").exists().then_some(()));
}
