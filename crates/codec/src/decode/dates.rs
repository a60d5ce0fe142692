//! Chooses among the dates in a picture's metadata. A scan has up to three: when the photo was taken, when it became a file, and
//! when that was last changed. They count in this order, wherever they stand.

use super::Decoded;
use crate::exif::{DateField, Exif};
use crate::location::without_data_sets;
use crate::media::Media;
use crate::moment::Moment;
use crate::{tiff, xmp};

/// The tag under which a TIFF has its IPTC.
const IPTC_IN_TIFF: u16 = 0x83bb;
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
    pub fn best(&self) -> Option<Moment> {
        self.made().or_else(|| self.exif?.date(DateField::CHANGED))
    }

    /// When it was taken, or else when it became a file.
    fn made(&self) -> Option<Moment> {
        let by =
            |field, names| self.exif.and_then(|it| it.date(field)).or_else(|| xmp::date(self.xmp?, names));
        let taken = by(DateField::TAKEN, xmp::TAKEN).or_else(|| self.in_iptc());
        taken.or_else(|| by(DateField::DIGITIZED, xmp::DIGITIZED))
    }

    fn in_iptc(&self) -> Option<Moment> {
        let sets = self.iptc.or_else(|| {
            let exif = self.exif?;
            exif.bytes().get(exif.value_range(&exif.find(exif.first_ifd(), IPTC_IN_TIFF)?)?)
        })?;
        // The head of a data set has 5 bytes.
        let value = |wanted| {
            Some(
                without_data_sets(sets, |record, number| (record, number) != (2, wanted))?.get(5..)?.to_vec(),
            )
        };
        let day = value(IPTC_DAY)?;
        let with_time = value(IPTC_TIME).and_then(|time| Moment::read(&[&day[..], b"T", &time].concat()));
        with_time.or_else(|| Moment::read_rough(&day))
    }
}

/// Whether the date of a decoded `file` is only that of its last change. Then its name or a file beside it may know better.
pub fn is_dated_by_last_change(file: &[u8], Decoded { probe, metadata, .. }: &Decoded) -> bool {
    let dates = match probe.media {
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
