//! The dots per inch of a scan, which say how large it is printed.

use std::io::{Read, Seek};

use containers::blocks::{Block, Container, Reach};
use containers::tiff::Tiff;
use containers::{Budget, Pieces, Source, png};

use super::exif_block::Value;
use super::exif_fields::with_fields;
use super::with_png_chunk;

const X_RESOLUTION: u16 = 0x011a;
const Y_RESOLUTION: u16 = 0x011b;
const RESOLUTION_UNIT: u16 = 0x0128;
const EXIF_INCH: u16 = 2;
const CENTIMETRES_PER_INCH: f64 = 2.54;
const METRES_PER_INCH: f64 = 0.0254;
/// Where a JPEG has the name of its first segment, and where JFIF has its unit and its two densities.
const JFIF_NAME: std::ops::Range<usize> = 6..11;
const JFIF_DENSITY: std::ops::Range<usize> = 13..18;

/// Dots per inch, the same across and down.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Resolution(pub u16);

impl Resolution {
    /// Reads it from the headers of a file. `None` if it states none, or its pixels are not square.
    pub fn read(file: impl Read + Seek) -> Option<Resolution> {
        let file = Pieces::of_file(file, Budget::METADATA).ok()?;

        let mut stated = Vec::from_iter(in_header(&file));
        if let Some(container) = Container::of(&file) {
            // A block that cannot be unpacked states nothing.
            let _ = container.blocks(&file, Reach::FewPieces, |block, content| {
                if block == Block::Exif {
                    stated.extend(in_exif(content));
                }
            });
        }
        stated.into_iter().min_by_key(|resolution| resolution.is_default())
    }

    /// Whether it is what cameras and programs write if they know none.
    pub fn is_default(self) -> bool {
        self.0 == 72
    }

    /// A file of our own encoders with this resolution. `None` if it has no place for one.
    pub fn written_into(self, file: &[u8]) -> Option<Vec<u8>> {
        match Container::of(file)? {
            Container::Jpeg(0) if file.get(JFIF_NAME)? == b"JFIF\0" => {
                let [high, low] = self.0.to_be_bytes();
                let mut out = file.to_vec();
                out.get_mut(JFIF_DENSITY)?.copy_from_slice(&[1, high, low, high, low]);
                Some(out)
            }
            Container::Png => {
                let per_metre = ((f64::from(self.0) / METRES_PER_INCH).round() as u32).to_be_bytes();
                with_png_chunk(file, b"pHYs", &[&per_metre[..], &per_metre, &[1]].concat())
            }
            Container::Webp => {
                let dots = [(u32::from(self.0), 1)];
                let fields = [
                    (X_RESOLUTION, Value::Fractions(&dots)),
                    (Y_RESOLUTION, Value::Fractions(&dots)),
                    (RESOLUTION_UNIT, Value::Short(EXIF_INCH)),
                ];
                with_fields(file, &fields)
            }
            _ => None,
        }
    }

    /// From the dots per unit. Some programs write 1 for "unknown".
    fn new(across: f64, down: f64, units_per_inch: f64) -> Option<Resolution> {
        let [across, down] = [across, down].map(|dots| (dots * units_per_inch).round() as u64);
        u16::try_from(across).ok().filter(|dots| *dots > 1 && across == down).map(Resolution)
    }
}

/// What JFIF, a PNG's `pHYs` or the header of a BMP states.
fn in_header(file: &dyn Source) -> Option<Resolution> {
    let head = file.up_to(0, 46)?;
    let number = |start, width| file.number_at(start, width).map(|number| number as f64);

    if head.starts_with(b"BM") {
        let per_metre =
            |start: usize| Some(f64::from(u32::from_le_bytes(*head.get(start..)?.first_chunk()?)));
        return Resolution::new(per_metre(38)?, per_metre(42)?, METRES_PER_INCH);
    }

    match Container::of(file)? {
        Container::Jpeg(0) if head.get(JFIF_NAME)? == b"JFIF\0" => {
            let units_per_inch = match head.get(JFIF_DENSITY.start)? {
                1 => 1.0,
                2 => CENTIMETRES_PER_INCH,
                _ => return None,
            };
            Resolution::new(number(14, 2)?, number(16, 2)?, units_per_inch)
        }
        Container::Png => {
            let start = png::headers(file).find(|chunk| chunk.kind == *b"pHYs")?.body.start;
            let is_per_metre = file.number_at(start + 8, 1)? == 1;
            Resolution::new(number(start, 4)?, number(start + 4, 4)?, METRES_PER_INCH)
                .filter(|_| is_per_metre)
        }
        _ => None,
    }
}

fn in_exif(block: &dyn Source) -> Option<Resolution> {
    let exif = Tiff::with_any_header(block)?;
    let fraction = |tag| {
        let start = exif.claimed_range(&exif.find_first(tag)?).filter(|range| range.len() == 8)?.start;
        Some(f64::from(exif.u32(start)?) / f64::from(exif.u32(start + 4)?))
    };

    let units_per_inch = match exif.find_first(RESOLUTION_UNIT).and_then(|entry| exif.number(&entry)) {
        None | Some(2) => 1.0,
        Some(3) => CENTIMETRES_PER_INCH,
        Some(_) => return None,
    };
    Resolution::new(fraction(X_RESOLUTION)?, fraction(Y_RESOLUTION)?, units_per_inch)
}
