//! Steps and questions of stories in which an album gets a new owner.

use serde_json::Value;

use crate::{Home, World, bmp, wait_for};

pub fn add(world: &World, user: &str, name: &str, seed: u8) {
    world.image(name, seed);
    world.home(user).ok(&["add-image", name]);
}

/// The owners of the albums that a home shows.
pub fn owners(home: &Home<'_>) -> Vec<Value> {
    let list = home.json(&["list"]);
    let here = list["albums"].as_array().unwrap().iter().filter(|album| album["here"] == true);
    here.map(|album| album["owner"].clone()).collect()
}

pub fn wait_for_owner(home: &Home<'_>, owner: &str) {
    wait_for(&format!("the album of {owner}"), || (owners(home) == [owner]).then_some(()));
}

pub fn wait_for_note(home: &Home<'_>, text: &str) {
    wait_for(text, || home.json(&["status"])["successions"].to_string().contains(text).then_some(()));
}

pub fn has_file(world: &World, user: &str, seed: u8) -> bool {
    let hash = blake3::hash(&bmp(seed)).to_hex();
    world.path(&format!("{user}/blobs/{}/{hash}", &hash[..2])).exists()
}

pub fn free_the_lake(world: &World, user: &str) {
    wait_for("the lake is freed", || {
        world.home(user).run(&["free-space", "--yes", "lake.bmp"], "");
        (!has_file(world, user, 1)).then_some(())
    });
}
