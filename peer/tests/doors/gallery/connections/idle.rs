//! A node that only waits for a phone leaves the disk alone.

use std::process::Command;

use super::super::acts::alone;
use super::Phone;
use crate::readers::are_installed;
use crate::world::{World, bmp, wait_for};

/// The node's looks for work read about six times a second, so these reads include a look at the vault.
const READS: u64 = 20;

#[test]
fn a_node_with_a_vault_and_a_phone_goes_on_looking_for_work_and_writes_nothing() {
    if !are_installed(&["curl"]) {
        return;
    }
    let world = World::new();
    let alice = alone(&world).in_lan();
    let up = alice.up(&[]);
    let phone = Phone::connect(&world, &alice, &[]);
    std::fs::create_dir(world.path("vault")).unwrap();
    alice.ok(&["add-vault", "vault", "-a", "camera", "--yes"]);
    phone.ask(201, "PUT F/a.bmp", &bmp(9));
    phone.settled(&alice, 1);

    let reads = || -> u64 {
        let counts = std::fs::read_to_string(format!("/proc/{}/io", up.pid())).unwrap();
        counts.lines().find_map(|line| line.strip_prefix("syscr: ")).unwrap().parse().unwrap()
    };
    let mut list = Command::new("find");
    list.args([world.path("alice"), world.path("vault")]).args(["-printf", "%p %T@\n"]);
    let (mut times, mut same_since) = (Vec::new(), reads());
    wait_for("looks for work that change no file", || {
        let times_now = list.output().unwrap().stdout;
        assert!(!times_now.is_empty());
        if times_now != times {
            (times, same_since) = (times_now, reads());
        }
        (reads() >= same_since + READS).then_some(())
    });
}
