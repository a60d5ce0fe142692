//! A world with a script in place of the system's viewer.

use std::os::unix::fs::PermissionsExt;

use crate::{Run, World};

/// A world in which alice has the album trip, and the system's viewer is this shell script.
pub fn with_viewer(script: &str) -> World {
    let world = World::new();
    let home = world.home("alice");
    home.ok(&["register", "alice", "--password-file", "pw"]);
    home.ok(&["create-album", "trip"]);
    std::fs::create_dir(world.path("bin")).unwrap();
    for name in ["xdg-open", "open"] {
        let path = world.path("bin").join(name);
        std::fs::write(&path, format!("#!/bin/sh\nPATH=$PATH:/usr/bin:/bin\n{script}\n")).unwrap();
        std::fs::set_permissions(path, PermissionsExt::from_mode(0o755)).unwrap();
    }
    world
}

pub fn open(world: &World, words: &[&str]) -> Run {
    let mut path = vec![world.path("bin")];
    path.extend(std::env::split_paths(&std::env::var_os("PATH").unwrap()));
    let mut command = world.home("alice").command(&[&["open"], words].concat());
    let output = command.env("PATH", std::env::join_paths(path).unwrap()).output().unwrap();
    Run {
        code: output.status.code().unwrap(),
        out: String::from_utf8(output.stdout).unwrap(),
        err: String::from_utf8(output.stderr).unwrap(),
    }
}
