//! A video of any size.

use std::fs::File;
use std::io::Write as _;
use std::os::unix::fs::FileExt as _;
use std::path::Path;

/// A phone's film, which a box of pictures makes `size` bytes long. Most of it is a hole. A location follows it.
pub fn write_film(path: &Path, size: u64) {
    let sample = Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("../../../crates/media/codec/tests/media/hevc-rotated.mov");
    let start = std::fs::read(sample).unwrap();
    let end = b"\0\0\0\x26udta\0\0\0\x1e\xa9xyz\0\x12\x15\xc7+46.9480+007.4474/";
    let pictures_bytes = size - (start.len() + end.len()) as u64;
    let mut file = File::create(path).unwrap();
    file.write_all(&[&start[..], b"\0\0\0\x01mdat", &pictures_bytes.to_be_bytes()].concat()).unwrap();
    file.write_all_at(end, size - end.len() as u64).unwrap();
}
