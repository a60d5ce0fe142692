//! What cards, phones and old disks hold: films and RAW of many makers, HDR, dates in odd places, and files that are not meant.

mod builds;
pub(super) mod cmyk;
pub(super) mod colour_spaces;
mod dates;
mod films;
mod folders;
pub(super) mod hdr;
mod heic_tiles;
mod inside;
mod previews;
pub(super) mod raws;
mod stills;

use serde_json::Value;

use crate::readers::output_of;
use testkit::formats::put;
use testkit::{Home, World};

fn album(world: &World) -> Home<'_> {
    let home = world.home("alice");
    home.ok(&["register", "alice", "--password-file", "pw"]);
    home.ok(&["create-album", "trip"]);
    home
}

/// Puts an `ffmpeg` and an `ffprobe` into the folder `bin`, which run these lines of shell and then the real program. Returns the folder.
fn install_ffmpeg(world: &World, lines: &str) -> String {
    use std::os::unix::fs::PermissionsExt as _;
    let path = std::env::var("PATH").unwrap();
    for name in ["ffmpeg", "ffprobe"] {
        put(
            world,
            "new",
            format!("#!/bin/sh\nPATH='{path}'\nreal={name}\n{lines}\nexec $real \"$@\"\n").as_bytes(),
        );
        std::fs::set_permissions(world.path("new"), std::fs::Permissions::from_mode(0o755)).unwrap();
        std::fs::create_dir_all(world.path("bin")).unwrap();
        std::fs::rename(world.path("new"), world.path("bin").join(name)).unwrap();
    }
    world.path("bin").display().to_string()
}

/// Runs a command with one more environment variable, and returns its JSON.
fn json_with(home: &Home, words: &[&str], (name, value): (&str, &str)) -> Value {
    serde_json::from_slice(&output_of(home.command(words).arg("--json").env(name, value))).unwrap()
}

/// The entry of this name in the reply of `add-image`.
fn added<'a>(reply: &'a Value, name: &str) -> &'a Value {
    let mut entries = reply["added"].as_array().unwrap().iter();
    entries.find(|entry| entry["name"] == name).unwrap_or_else(|| panic!("{name}: {reply}"))
}

/// A JPEG of 48×32 pixels that differs for each seed.
fn jpeg(seed: u8, metadata: &codec::Metadata) -> Vec<u8> {
    let samples = filters::Samples::U8(
        (0..48 * 32 * 3).map(|at| ((at / 9) as u8).wrapping_add(seed.wrapping_mul(7))).collect(),
    );
    let raster = filters::Raster::new(48, 32, filters::Channels::Rgb, samples).unwrap();
    codec::encode_as(codec::Media::Jpeg, &raster, metadata).unwrap().bytes
}

/// A little-endian TIFF structure with one directory of numbers and texts.
fn tiff(magic: &[u8; 4], numbers: &[(u16, u32)], texts: &[(u16, &str)]) -> Vec<u8> {
    let count = numbers.len() + texts.len();
    let (mut out, mut values) =
        ([&magic[..], &[8, 0, 0, 0], &(count as u16).to_le_bytes()].concat(), Vec::new());
    let mut entry = |tag: u16, kind: u8, count: usize, value: u32| {
        out.extend(
            [&tag.to_le_bytes()[..], &[kind, 0], &(count as u32).to_le_bytes(), &value.to_le_bytes()]
                .concat(),
        );
    };
    numbers.iter().for_each(|(tag, value)| entry(*tag, 4, 1, *value));
    for (tag, text) in texts {
        entry(*tag, 2, text.len() + 1, (14 + 12 * count + values.len()) as u32);
        values.extend([text.as_bytes(), &[0]].concat());
    }
    [out, vec![0; 4], values].concat()
}
