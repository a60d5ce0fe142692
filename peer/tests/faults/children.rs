//! What the program has started ends with it.

#![cfg(target_os = "linux")]

use std::os::unix::fs::PermissionsExt as _;

use rustix::process::Signal;

use crate::world::output::Capture as _;
use crate::world::{Up, World, wait_for};

fn is_running(process_id: &str) -> bool {
    std::fs::read_to_string(format!("/proc/{process_id}/status"))
        .is_ok_and(|status| !status.contains("State:\tZ"))
}

#[test]
fn a_busy_ffmpeg_and_its_child_end_when_the_program_is_killed() {
    let world = World::new();
    std::fs::write(world.path("film.mp4"), b"\0\0\0\x14ftypisom\0\0\0\0isom\0\0\0\x08mdat").unwrap();

    // These write nothing, so closed pipes would not end them.
    let ids_file = world.path("ids");
    let script = format!("#!/bin/sh\ncommand -p sleep 300 &\necho $$ $! >'{}'\nwait\n", ids_file.display());
    for name in ["ffmpeg", "ffprobe"] {
        std::fs::write(world.path(name), &script).unwrap();
        std::fs::set_permissions(world.path(name), std::fs::Permissions::from_mode(0o755)).unwrap();
    }

    for signal in [Signal::KILL, Signal::USR1] {
        std::fs::write(&ids_file, "").unwrap();
        let mut command = world.home("alice").command(&["apply", "film.mp4", "gray.mp4", "grayscale"]);
        let program = Up::not_ready(command.env("PATH", world.path("")).capture_output().spawn().unwrap());

        let ids =
            wait_for("ffmpeg", || std::fs::read_to_string(&ids_file).ok().filter(|ids| ids.ends_with('\n')));
        assert!(ids.split_whitespace().all(is_running));

        program.signal(signal);
        wait_for("the end of ffmpeg", || (!ids.split_whitespace().any(is_running)).then_some(()));
    }
}
