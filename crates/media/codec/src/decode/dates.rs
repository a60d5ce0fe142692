//! Chooses among the dates in a picture's metadata. A scan has up to three: when the photo was taken, when it became a file, and
//! when that was last changed. They count in this order, wherever they stand.

use containers::Source;
use containers::blocks::{Block, Container, Reach};
use containers::photoshop::{self, data_sets};

use super::Decoded;
use crate::exif::{DateField, Exif};
use crate::media::Media;
use crate::moment::Moment;
use crate::{tiff, xmp};

/// The data sets of IPTC's second record for the day, as `19740817`, and the time, as `150000+0100` (IIM 4.2, chapter 6).
const IPTC_DAY: u8 = 55;
const IPTC_TIME: u8 = 60;

/// The metadata of one picture.
pub(crate) struct Dates<'a> {
    pub exif: Option<Exif<'a>>,
    pub xmp: Option<&'a [u8]>,
    pub iptc: Option<&'a [u8]>,
}

impl Dates<'_> {
    pub(crate) fn best(&self) -> Option<Moment> {
        self.made().or_else(|| DateField::CHANGED.read(self.exif?))
    }

    /// When it was taken, or else when it became a file.
    fn made(&self) -> Option<Moment> {
        let by = |field: DateField, names| {
            self.exif.and_then(|it| field.read(it)).or_else(|| xmp::date(self.xmp?, names))
        };
        let taken = by(DateField::TAKEN, xmp::TAKEN).or_else(|| self.in_iptc());
        taken.or_else(|| by(DateField::DIGITIZED, xmp::DIGITIZED))
    }

    fn in_iptc(&self) -> Option<Moment> {
        let sets = self.iptc.or_else(|| {
            let exif = self.exif?;
            exif.bytes().get(exif.value_range(&exif.find_first(containers::tiff::IPTC)?)?)
        })?;
        let value = |wanted| data_sets(sets).find(|set| set.kind == [2, wanted]).map(|set| set.value);
        let day = value(IPTC_DAY)?;
        let with_time = value(IPTC_TIME).and_then(|time| Moment::read(&[day, b"T", time].concat()));
        with_time.or_else(|| Moment::read_rough(day))
    }
}

/// The first block of each kind in a file, wherever it stands. Captions and places are found by the same search. The
/// decoder of PNG knows fewer chunks, and has to stay so: what it finds goes into the bytes of versions.
#[derive(Default)]
pub(crate) struct FirstBlocks {
    exif: Option<Vec<u8>>,
    xmp: Option<Vec<u8>>,
    iptc: Option<Vec<u8>>,
    resources: Option<Vec<u8>>,
}

impl FirstBlocks {
    pub(crate) fn of(container: Container, file: &(impl Source + ?Sized)) -> FirstBlocks {
        let mut found = FirstBlocks::default();
        // A block that cannot be unpacked has no date.
        let _ = container.blocks(file, Reach::Whole, |block, content| {
            let first = match block {
                Block::Exif => &mut found.exif,
                Block::Xmp => &mut found.xmp,
                Block::Iptc => &mut found.iptc,
                Block::Resources => &mut found.resources,
                _ => return,
            };
            if first.is_none() {
                *first = content.whole().map(|bytes| bytes.into_owned());
            }
        });
        found
    }

    pub(crate) fn dates(&self) -> Dates<'_> {
        let resources = self.resources.as_deref().unwrap_or_default();
        Dates {
            exif: self.exif.as_deref().and_then(Exif::new),
            xmp: self.xmp.as_deref(),
            iptc: self.iptc.as_deref().or(photoshop::resource(resources, photoshop::IPTC)),
        }
    }
}

/// Whether the date of a decoded `file` is only that of its last change. Then its name or a file beside it may know better.
pub fn is_dated_by_last_change(file: &[u8], Decoded { probe, metadata, .. }: &Decoded) -> bool {
    let png_blocks;
    let dates = match probe.media {
        Media::Png => {
            png_blocks = FirstBlocks::of(Container::Png, file);
            png_blocks.dates()
        }
        Media::Tiff => Dates { exif: Exif::new(file), xmp: tiff::xmp(file), iptc: None },
        _ => Dates {
            exif: metadata.exif.as_deref().and_then(Exif::new),
            xmp: metadata.xmp.as_deref(),
            iptc: metadata.iptc.as_deref(),
        },
    };
    // Only the camera writes a RAW.
    probe.taken.is_some() && !probe.media.is_raw() && dates.made().is_none()
}
