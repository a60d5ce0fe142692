//! Clips from outside: filtered frame by frame from file to file and in an album.

use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt as _;

use codec::clip::{ClipInfo, rgba};
use codec::{ClipLimits, Limits};
use filters::Recipe;

use crate::world::output::Capture as _;
use crate::world::{World, wait_for};
use testkit::clips::{drawn, gif, read};

/// Each frame is filtered, time and loops stay; a still picture is of the first frame. Threads and tiles do not show.
#[test]
fn a_clip_from_file_to_file() {
    let world = World::new();
    let home = world.home("nobody");
    std::fs::write(world.path("in.gif"), gif((40, 30), 5, 70)).unwrap();
    let recipe: Recipe = "look:sepia+flip:h".parse().unwrap();
    let expected: Vec<Vec<u8>> = (0..5)
        .map(|at| {
            rgba(&recipe.apply(&drawn((40, 30), at), &mut |_| std::ops::ControlFlow::Continue(())).unwrap())
        })
        .collect();
    let mut hashes = Vec::new();
    for out in ["out.gif", "out.webp"] {
        for more in [&[][..], &["--threads", "3", "--tile", "7"]] {
            let done = home.json(&[&["apply", "--force", "in.gif", out, "sepia+flip:h"], more].concat());
            assert_eq!((&done["frames"], &done["length_ms"]), (&5.into(), &350.into()), "{done}");
            hashes.push(done["pixel_hash"].clone());
            let (info, frames) = read(&std::fs::read(world.path(out)).unwrap());
            assert_eq!(info, ClipInfo { frames: 5, length_ms: 350, plays: Some(2) });
            assert!(frames == expected, "{out}");
        }
    }
    assert!(hashes.iter().all(|hash| *hash == hashes[0]), "{hashes:?}");
    let still = home.json(&["apply", "in.gif", "out.png", "sepia+flip:h"]);
    assert_eq!((&still["frames"], &still["width"]), (&serde_json::Value::Null, &40.into()));
    let first = codec::decode(&std::fs::read(world.path("out.png")).unwrap(), &Limits::default()).unwrap();
    assert_eq!(rgba(&first.raster), expected[0]);
    // A picture that does not move is no clip, and a WebP as ever.
    assert_eq!(home.run(&["apply", "out.png", "one.gif", "invert"], "").code, 2);
    assert!(home.json(&["apply", "out.png", "one.webp", "invert"])["frames"].is_null());
}

/// What is stopped or refused leaves nothing behind and replaces nothing.
#[test]
fn a_clip_that_does_not_come_to_its_end() {
    let world = World::new();
    let home = world.home("nobody");
    std::fs::write(world.path("in.gif"), gif((600, 500), 60, 40)).unwrap();
    std::fs::write(world.path("out.gif"), "before").unwrap();
    let slow = ["median:20"; 8].join("+");
    let mut child =
        home.command(&["apply", "--force", "in.gif", "out.gif", &slow]).capture_output().spawn().unwrap();
    let begun =
        || std::fs::read_dir(world.path(".")).unwrap().flatten().any(|it| is_stray(&it)).then_some(());
    wait_for("the file that is being written", begun);
    rustix::process::kill_process(rustix::process::Pid::from_child(&child), rustix::process::Signal::INT)
        .unwrap();
    assert_eq!(child.wait().unwrap().code(), Some(130));
    std::fs::write(world.path("long.gif"), gif((4, 1), ClipLimits::default().frames_max as u32 + 1, 10))
        .unwrap();
    let long = home.run(&["apply", "--force", "long.gif", "out.gif", "sepia"], "");
    assert_eq!(long.code, 1, "{long:?}");
    assert!(long.err.contains("10001 frames: above the limit of 10000 frames"), "{}", long.err);
    let outside = home.run(&["apply", "--force", "in.gif", "out.gif", "crop:590,0,20,20"], "");
    assert_eq!(outside.code, 2, "{outside:?}");
    assert_eq!(std::fs::read(world.path("out.gif")).unwrap(), b"before");
    assert!(!std::fs::read_dir(world.path(".")).unwrap().flatten().any(|it| is_stray(&it)));
    // Without ffmpeg there are no videos, which is said.
    let bare = home.command(&["apply", "in.gif", "out.mp4", "sepia"]).env("PATH", "").output().unwrap();
    assert_eq!(bare.status.code(), Some(4));
    assert!(String::from_utf8_lossy(&bare.stderr).contains("ffmpeg is not installed"), "{bare:?}");
}

/// A program in place of ffmpeg reads nothing and reports success. The frames are larger than a pipe, so writing them must fail.
#[test]
fn a_video_without_all_its_frames_is_no_success() {
    let world = World::new();
    std::fs::write(world.path("in.gif"), gif((300, 200), 3, 70)).unwrap();
    std::fs::create_dir(world.path("bin")).unwrap();
    std::fs::write(world.path("bin/ffmpeg"), "#!/bin/sh\nexit 0\n").unwrap();
    std::fs::set_permissions(world.path("bin/ffmpeg"), Permissions::from_mode(0o700)).unwrap();
    let mut command = world.home("alice").command(&["apply", "in.gif", "out.mp4", "sepia"]);
    let run = command.env("PATH", world.path("bin")).output().unwrap();
    assert!(!run.status.success() && !world.path("out.mp4").exists(), "{run:?}");
    assert!(
        String::from_utf8_lossy(&run.stderr).contains("ffmpeg ended before it had all frames"),
        "{run:?}"
    );
}

fn is_stray(file: &std::fs::DirEntry) -> bool {
    file.file_name().to_string_lossy().starts_with(".calotype-")
}

/// In an album a version of a clip is a clip, and can be checked as any other; a wrong one is found out.
#[test]
fn a_version_of_a_clip() {
    let world = World::new();
    let home = world.home("alice");
    home.ok(&["register", "alice", "--password-file", "pw"]);
    home.ok(&["create-album", "trip"]);
    std::fs::write(world.path("dance.gif"), gif((40, 30), 5, 70)).unwrap();
    home.ok(&["add-image", "dance.gif"]);
    let made = home.json(&["filter", "dance.gif", "blur:2"]);
    assert_eq!(made["image"]["name"], "dance.blur-2.webp", "{made}");
    home.ok(&["save", "dance.blur-2.webp", "back.webp", "--original"]);
    let (info, frames) = read(&std::fs::read(world.path("back.webp")).unwrap());
    assert_eq!(info, ClipInfo { frames: 5, length_ms: 350, plays: Some(2) });
    assert_ne!(frames[0], frames[4]);
    let verified = home.json(&["verify", "dance.blur-2.webp"]);
    assert_eq!(verified["verified"], true, "{verified}");
    // Programs that see the first frame only do not know this engine, and say so.
    assert!(verified["pixel_engine"].as_str().unwrap().starts_with("gif-0.14.2+clip/"), "{verified}");
    let shown = home.json(&["preview", "dance.gif", "blur:2"]);
    assert_eq!((&shown["width"], &shown["height"]), (&40.into(), &30.into()));
    // The last frame of this file is cut off.
    let whole = gif((40, 30), 5, 70);
    std::fs::write(world.path("cut.gif"), &whole[..whole.len() - 10]).unwrap();
    home.ok(&["add-image", "cut.gif"]);
    let of_damaged = home.json(&["filter", "cut.gif", "blur:2"]);
    assert_eq!((&made["image"]["damaged"], &of_damaged["image"]["damaged"]), (&false.into(), &true.into()));
}
