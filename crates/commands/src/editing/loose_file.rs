//! Completes the metadata of a filtered file that is in no album, as `apply` and `preview --output` write them.

use std::fs::File;
use std::io::{self, Read as _, Seek as _, Write as _};

use codec::Media;
use filters::Recipe;
use metadata::rewrite::{Resolution, wipe_second_pictures};

use crate::outsiders::cuts::has_cut;

/// What the encoders do not do for a new file.
#[derive(Debug, Clone, Copy)]
#[doc(hidden)]
pub struct LastTouches {
    resolution: Option<Resolution>,
    /// Without a cut the maker's notes stay, as photo programs read the lens from them.
    has_cut: bool,
}

impl LastTouches {
    pub fn new(source: Option<impl io::Read + io::Seek>, recipe: &Recipe) -> Self {
        let resolution = source.and_then(Resolution::read).filter(|resolution| !resolution.is_default());
        LastTouches { resolution, has_cut: has_cut(&recipe.to_string()) }
    }

    pub fn give_to(self, mut bytes: Vec<u8>) -> Vec<u8> {
        if self.has_cut {
            wipe_second_pictures(&mut bytes);
        }
        self.resolution.and_then(|resolution| resolution.written_into(&bytes)).unwrap_or(bytes)
    }

    /// The same for a file that is written already. It never gets shorter.
    pub fn give_to_file(self, mut file: File, media: Media) -> io::Result<()> {
        // In a JPEG nothing moves, and our encoder begins with JFIF, EXIF and XMP, of at most 64 KiB each.
        let bytes_needed = match media {
            _ if self.resolution.is_none() && !self.has_cut => return Ok(()),
            Media::Jpeg => 3 << 16,
            _ => u64::MAX,
        };

        let mut bytes = Vec::new();
        file.rewind()?;
        (&file).take(bytes_needed).read_to_end(&mut bytes)?;

        file.rewind()?;
        file.write_all(&self.give_to(bytes))
    }
}
