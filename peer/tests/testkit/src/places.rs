//! Photos that ExifTool has given a place or other tags.

use std::process::Command;

use crate::readers::output_of;
use crate::{Home, World};

pub const COLOSSEUM: [&str; 2] = ["-GPSLatitude*=41.8902", "-GPSLongitude*=12.4922"];

/// Writes a JPEG with these tags. Its pixels are made of its name.
pub fn photo(world: &World, name: &str, tags: &[&str]) {
    let samples = filters::Samples::U8(name.bytes().cycle().take(32 * 32 * 3).collect());
    let raster = filters::Raster::new(32, 32, filters::Channels::Rgb, samples).unwrap();
    let file = codec::encode_as(codec::Media::Jpeg, &raster, &codec::Metadata::default()).unwrap();
    std::fs::write(world.path(name), file.bytes).unwrap();
    if !tags.is_empty() {
        output_of(
            Command::new("exiftool").args(["-q", "-overwrite_original"]).args(tags).arg(world.path(name)),
        );
    }
}

/// The names in a list of images, in its order.
pub fn listed(home: &Home<'_>, args: &[&str]) -> Vec<String> {
    let list = home.json(args);
    list["images"]
        .as_array()
        .unwrap()
        .iter()
        .map(|image| image["name"].as_str().unwrap().to_owned())
        .collect()
}
