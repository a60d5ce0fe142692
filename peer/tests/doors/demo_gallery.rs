//! `demo --gallery`: its link leads to a full album with three members who are online, and Ctrl-C leaves nothing behind.

use std::collections::BTreeSet;
use std::io::{BufRead as _, BufReader};
use std::process::{Child, Stdio};

use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;

use crate::world::output::Capture as _;
use crate::world::{World, wait_for};

/// The demo ends its peers only if it is asked to end, not if it is killed.
struct Demo(Child);

impl Drop for Demo {
    fn drop(&mut self) {
        if matches!(self.0.try_wait(), Ok(None)) {
            let _ = kill_process(Pid::from_child(&self.0), Signal::TERM);
            let _ = self.0.wait();
        }
    }
}

#[test]
fn the_demo_shows_a_sample_album_until_ctrl_c() {
    let world = World::new();
    let temp = world.path("temp");
    std::fs::create_dir(&temp).unwrap();
    let mut command = world.home("unused").command(&["demo", "--gallery", "--json"]);
    let mut demo =
        Demo(command.env("TMPDIR", &temp).stdout(Stdio::piped()).capture_errors().spawn().unwrap());
    let mut line = String::new();
    BufReader::new(demo.0.stdout.as_mut().unwrap()).read_line(&mut line).unwrap();
    let told: Value = serde_json::from_str(&line).unwrap();
    let address = told["url"].as_str().unwrap().strip_prefix("http://").unwrap().split('/').next().unwrap();
    assert!(address.starts_with("127.0.0.1:") && std::net::TcpStream::connect(address).is_ok(), "{told}");

    let folder = std::fs::read_dir(&temp).unwrap().next().unwrap().unwrap().path();
    let alice = world.home(folder.join("homes/alice").to_str().unwrap());
    let list = |words: &[&str], key: &str| alice.json(words)[key].as_array().unwrap().clone();
    let peers = list(&["peers"], "peers");
    assert_eq!(peers.len(), 2);
    for peer in peers {
        assert!(peer["state"] == "linked" && peer["address"].as_str().unwrap().starts_with("127."), "{peer}");
    }
    let images = list(&["get-images"], "images");
    let different = |value_of: fn(&Value) -> Option<&str>| {
        images.iter().filter_map(value_of).collect::<BTreeSet<_>>().len()
    };
    assert_eq!(different(|image| image["author"].as_str()), 3);
    assert_eq!(different(|image| image["taken"].as_str()?.get(..4)), 5);
    assert_eq!(different(|image| image["version_of"].as_str()), 3);
    assert!(images.iter().all(|image| image["local"] == true));
    let lake = "IMG_20250614_183000.jpg";
    assert_eq!(images.iter().find(|image| image["name"] == lake).unwrap()["rating"]["count"], 3);
    assert_eq!((list(&["comments", lake], "comments").len(), list(&["chat"], "lines").len()), (2, 3));
    let places = alice.ok(&["places"]);
    assert!(["Italy", "Spain", "Singapore"].iter().all(|country| places.contains(country)), "{places}");

    kill_process(Pid::from_child(&demo.0), Signal::INT).unwrap();
    assert_eq!(wait_for("the demo's end", || demo.0.try_wait().unwrap()).code(), Some(0));
    assert!(std::fs::read_dir(&temp).unwrap().next().is_none(), "the demo left something behind");
    assert!(std::net::TcpStream::connect(address).is_err());
}
