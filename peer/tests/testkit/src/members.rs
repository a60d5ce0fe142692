//! Steps and questions of stories about who is in an album.

use serde_json::Value;

use crate::{Home, Up, World, bmp, wait_for};

pub fn add_photo(world: &World, home: &Home<'_>, name: &str, seed: u8) {
    world.image(name, seed);
    home.ok(&["add-image", name]);
}

/// Whether a home stores the photo that was made from this seed.
pub fn has_photo(world: &World, home: &str, seed: u8) -> bool {
    let hex = blake3::hash(&bmp(seed)).to_hex();
    world.path(home).join("blobs").join(&hex[..2]).join(hex.as_str()).exists()
}

/// Lets a home ask all who are online for news. It must come away with neither the photo nor its entry.
pub fn assert_stays_out(world: &World, home: &str, name: &str, seed: u8) {
    world.home(home).run(&["sync", "--timeout", "3s"], "");

    let listing = world.home(home).run(&["get-images", "--no-sync"], "");
    assert!(!listing.out.contains(name), "{home} lists {name}");
    assert!(!has_photo(world, home, seed), "{home} has {name}");
}

pub fn end_all(peers: Vec<Up>) {
    for peer in peers {
        assert_eq!(peer.end(), 0);
    }
}

pub fn access_of(home: &Home<'_>) -> Value {
    let status = home.run(&["status", "--json"], "");
    serde_json::from_str::<Value>(&status.out).unwrap()["access"].take()
}

pub fn status_of(home: &Home<'_>) -> String {
    let run = home.run(&["status"], "");
    (run.out + &run.err).split_whitespace().collect::<Vec<_>>().join(" ")
}

pub fn wait_for_photo(world: &World, home: &str, seed: u8) {
    wait_for(&format!("the photo at {home}'s"), || has_photo(world, home, seed).then_some(()));
}

/// Waits until `status` says this.
pub fn wait_for_status(home: &Home<'_>, text: &str) {
    wait_for(text, || status_of(home).contains(text).then_some(()));
}

/// Alice's `trip` with these users, of whom one is a curator. All are off.
pub fn trip_with_curator(world: &World, users: &[&str], curator: &str) {
    let peers = world.trip(users);
    world.home("alice").ok(&["set-role", curator, "curator"]);
    world.sync(users);
    end_all(peers);
}

/// Lets a newcomer in while only the inviter is on. The photo before it keeps others from placing the grant in their copies.
pub fn let_in_alone(world: &World, inviter: &str, newcomer: &str, seed: u8) {
    let peers = vec![world.home(inviter).up(&[]), world.up(newcomer, &["--register"])];
    add_photo(world, &world.home(inviter), &format!("{seed}.bmp"), seed);

    world.home(inviter).ok(&["add-user", newcomer]);
    world.home(newcomer).ok(&["enter-album", "trip"]);
    wait_for_photo(world, newcomer, seed);
    end_all(peers);
}
