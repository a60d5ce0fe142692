//! EXIF blocks, whose structure [`containers::tiff`] reads. `fields` reads their dates, `camera` what a photo was taken with, and
//! `patch` adapts a block for a filtered picture.

mod camera;
mod fields;
mod patch;

pub use camera::Camera;
pub(crate) use containers::tiff::{Entry, strip_prefix};
pub(crate) use fields::{DateField, capture_time};
pub(crate) use patch::patched_for_version;

/// An EXIF block, or a file of the same structure, in memory.
pub(crate) type Exif<'a> = containers::tiff::Tiff<'a>;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn positions_outside_of_the_block_are_not_followed() {
        assert!(Exif::new(b"").is_none());
        assert!(Exif::new(b"Exif\0\0").is_none());
        for tail in [&b""[..], b"\xff\xff\xff\xff", b"\0\0\0\x08", b"\0\0\0\x08\xff\xff", b"\0\0\0\x00"] {
            let bytes = [b"MM\0*", tail].concat();
            let exif = Exif::new(&bytes).unwrap();
            assert_eq!(exif.orientation(), 1);
            assert_eq!(capture_time(exif), None);
            assert_eq!(patched_for_version(exif, 5, 5), bytes);
        }
    }
}
