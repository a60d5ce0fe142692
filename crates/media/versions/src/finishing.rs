//! The one way to finish a picture that is written for other programs: by an export, a download, `apply` or the lab.
//!
//! The encoders pass on only the EXIF and XMP that the decoder found, since a version must have the same bytes on every computer.
//! [`LastTouches`] adds the rest afterwards: the resolution, the date, the place and the credits. It also removes pictures that an edit has cut.

use std::fs::File;
use std::io::{self, Cursor, Read, Seek, SeekFrom, Write as _};
use std::path::Path;

use codec::{Media, Probe, Shot};
use filters::Recipe;
pub use filters::edit::{has_cut, has_hide};
use messages::{Code, Failure};
pub use metadata::Credits;
pub use metadata::rewrite::{ForOthers, Origin, Resolution, without_people};
use metadata::rewrite::{header_len, wipe_second_pictures, with_credits};

/// Places that differ by fewer degrees are the same. It is about 10 cm.
const SAME_PLACE_DEGREES: f64 = 1e-6;
/// How many bytes of a file are moved at a time.
const MOVED_BYTES_MAX: u64 = 256 << 10;

/// The format in which a still picture is written under this name.
pub fn media_for(to: &Path) -> Result<Media, Failure> {
    let ending = to.extension().and_then(|ending| ending.to_str());
    match ending.map(str::to_ascii_lowercase).as_deref() {
        Some("png") => Ok(Media::Png),
        Some("jpg" | "jpeg") => Ok(Media::Jpeg),
        Some("webp") => Ok(Media::Webp),
        _ => {
            let message = format!("cannot write {}: unknown file type", to.display());
            Err(Failure::new(Code::Usage, message, "use a name that ends in .png, .jpg or .webp"))
        }
    }
}

/// Where a photo or film says that it was taken. Only its metadata is read.
pub fn read_place(mut file: impl Read + Seek) -> Option<(f64, f64)> {
    let size = file.seek(SeekFrom::End(0)).ok()?;
    let shot = Shot::read(size, &mut |start, len| {
        let mut piece = vec![0; len];
        file.seek(SeekFrom::Start(start)).ok()?;
        file.read_exact(&mut piece).ok()?;
        Some(piece)
    });
    shot.degrees.filter(|(latitude, longitude)| latitude.abs() <= 90.0 && longitude.abs() <= 180.0)
}

/// What the file of a picture states, and its decoder does not tell.
#[derive(Debug, Clone, Default)]
pub struct SourceFacts {
    pub credits: Credits,
    pub resolution: Option<Resolution>,
    pub place: Option<(f64, f64)>,
}

impl SourceFacts {
    pub fn read(mut file: impl Read + Seek) -> SourceFacts {
        SourceFacts {
            credits: Credits::read(&mut file),
            resolution: Resolution::read(&mut file),
            place: read_place(&mut file),
        }
    }

    pub fn of_bytes(file: &[u8]) -> SourceFacts {
        SourceFacts::read(Cursor::new(file))
    }
}

/// What the encoders do not do for a new file. The default changes nothing.
#[derive(Debug, Clone, Default)]
pub struct LastTouches {
    pub resolution: Option<Resolution>,
    pub origin: Origin,
    /// The file gets those that it lacks.
    pub credits: Credits,
    /// Whether to overwrite the previews in the metadata. The maker's notes go with them, from which photo programs read the lens.
    pub wipes_second_pictures: bool,
}

impl LastTouches {
    /// For a copy of a picture that has the same date, place, credits and resolution. `probe` is that of the source.
    pub fn like_source(source: SourceFacts, probe: &Probe) -> LastTouches {
        // The decoders pass on the EXIF of all other formats.
        let loses_exif = probe.media == Media::Tiff || probe.media.is_raw();
        let origin = match loses_exif {
            true => Origin { taken: probe.taken.clone(), place: source.place },
            false => Origin::default(),
        };
        LastTouches {
            resolution: source.resolution,
            origin,
            credits: source.credits,
            wipes_second_pictures: false,
        }
    }

    /// The same for what a recipe makes of a picture.
    pub fn after_recipe(source: SourceFacts, probe: &Probe, recipe: &Recipe) -> LastTouches {
        let wipes_second_pictures = has_cut(&recipe.to_string());
        LastTouches { wipes_second_pictures, ..LastTouches::like_source(source, probe) }
    }

    /// Finishes a JPEG, PNG or WebP. The pixels are not touched, and a file that lacks nothing keeps its bytes.
    pub fn give_to(&self, mut file: Vec<u8>) -> Vec<u8> {
        if self.wipes_second_pictures {
            wipe_second_pictures(&mut file);
        }

        let file = self.origin_missing_in(&file).written_into(&file).unwrap_or(file);
        let file = with_credits(file, &self.credits);
        self.own_resolution().and_then(|resolution| resolution.written_into(&file)).unwrap_or(file)
    }

    /// The same for a file that is written already. Of a JPEG or a PNG, only the headers are held in memory.
    pub fn give_to_file(&self, mut file: File) -> io::Result<()> {
        let says_nothing = self.origin == Origin::default() && self.credits == Credits::default();
        if says_nothing && self.own_resolution().is_none() && !self.wipes_second_pictures {
            return Ok(());
        }

        let old_len = header_len(&mut file)?;
        let mut header = Vec::new();
        file.rewind()?;
        (&file).take(old_len).read_to_end(&mut header)?;

        let header = self.give_to(header);
        move_end(&mut file, old_len, header.len() as u64)?;

        file.rewind()?;
        file.write_all(&header)
    }

    fn own_resolution(&self) -> Option<Resolution> {
        self.resolution.filter(|resolution| !resolution.is_default())
    }

    /// What a file states already is not written again. So the camera's time zone and altitude stay with it.
    fn origin_missing_in(&self, file: &[u8]) -> Origin {
        let is_stated = |place: &(f64, f64)| {
            read_place(Cursor::new(file)).is_some_and(|stated| {
                (stated.0 - place.0).abs().max((stated.1 - place.1).abs()) < SAME_PLACE_DEGREES
            })
        };

        Origin {
            taken: self.origin.taken.clone().filter(|_| !self.origin.is_date_in(file)),
            place: self.origin.place.filter(|place| !is_stated(place)),
        }
    }
}

/// Moves all bytes from the position `from` on to the position `to`, and so changes the length of the file.
fn move_end(file: &mut File, from: u64, to: u64) -> io::Result<()> {
    if from == to {
        return Ok(());
    }

    let len = file.metadata()?.len().saturating_sub(from);
    let mut offsets: Vec<u64> = (0..len).step_by(MOVED_BYTES_MAX as usize).collect();
    // No piece may overwrite one that has not been moved yet.
    if to > from {
        offsets.reverse();
    }

    let mut piece = Vec::new();
    for offset in offsets {
        piece.resize((len - offset).min(MOVED_BYTES_MAX) as usize, 0);
        file.seek(SeekFrom::Start(from + offset))?;
        file.read_exact(&mut piece)?;

        file.seek(SeekFrom::Start(to + offset))?;
        file.write_all(&piece)?;
    }
    file.set_len(to + len)
}
