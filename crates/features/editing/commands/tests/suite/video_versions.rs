//! `filter` on an album's video. ffprobe reads the result.

use std::process::Command;

use serde_json::Value;

use crate::readers::{are_installed, output_of};
use testkit::World;
use testkit::set_ups::album;

#[test]
fn a_filtered_video_keeps_its_sound_joins_the_stack_and_cannot_be_verified() {
    if !are_installed(&["ffmpeg", "ffprobe"]) {
        return;
    }
    let world = World::new();
    let home = album(&world);
    let arguments = "-nostdin -v error -f lavfi -i testsrc=size=64x48:rate=5:duration=2 -f lavfi -i sine=duration=2 \
                     -c:v mpeg4 beach.mp4";
    output_of(Command::new("ffmpeg").args(arguments.split_whitespace()).current_dir(world.path(".")));
    let video = home.json(&["add-image", "beach.mp4"])["added"][0]["hash"].clone();

    let without_ffmpeg =
        home.command(&["filter", "beach.mp4", "grayscale"]).env("PATH", "").output().unwrap();
    assert!(String::from_utf8_lossy(&without_ffmpeg.stderr).contains("needs ffmpeg"), "{without_ffmpeg:?}");

    let made = home.json(&["filter", "beach.mp4", "grayscale"]);
    assert_eq!(
        (&made["image"]["name"], &made["image"]["version_of"]),
        (&"beach.grayscale.mp4".into(), &video)
    );
    assert_eq!(home.json(&["get-images", "--stacks"])["total"], 4);

    home.ok(&["save", "beach.grayscale.mp4", "gray.mp4"]);
    let probe = "-v error -count_frames -show_streams -of json gray.mp4";
    let probed = output_of(Command::new("ffprobe").args(probe.split(' ')).current_dir(world.path(".")));
    let streams = &serde_json::from_slice::<Value>(&probed).unwrap()["streams"];
    assert_eq!((&streams[0]["nb_read_frames"], &streams[1]["codec_type"]), (&"10".into(), &"audio".into()));

    let decode = "-nostdin -v error -i gray.mp4 -f rawvideo -pix_fmt rgb24 -";
    let pixels = output_of(Command::new("ffmpeg").args(decode.split(' ')).current_dir(world.path(".")));
    assert!(pixels.chunks(3).all(|pixel| pixel[0].abs_diff(pixel[2]) < 8));

    let covered = home.run(&[], "/filter beach.mp4 hide:0,0,20,20\n");
    assert!(covered.code != 0 && covered.err.contains("nothing is hidden"), "{covered:?}");

    let verified = home.run(&["verify", "beach.grayscale.mp4"], "");
    assert_eq!(verified.code, 7, "{verified:?}");
    assert!(verified.out.contains("video"), "{verified:?}");
}
