//! Finds the colour space of a file, and gives it as an ICC profile. Previews, large pictures, versions and exported files all
//! get their profile from [`find_profile`]. Samples are never converted here.
//!
//! A file may say in several places what its colours mean. The first of these that it has counts:
//!
//! 1. the codes in a PNG's chunk `cICP`;
//! 2. an embedded profile;
//! 3. a PNG's chunk `sRGB`, and then its chunks `gAMA` and `cHRM`;
//! 4. the profile or the codes of a HEIC or an AVIF, also where only its tiles have them;
//! 5. the codes in the coded picture, as ffmpeg reports them;
//! 6. EXIF, in which cameras note that they were set to Adobe RGB.
//!
//! The order for a PNG is that of its specification (3rd edition, "Color Chunk Priority"). *Codes* are the numbers that ITU-T H.273
//! gives to well-known primaries and curves.
//!
//! A version contains the profile that is found here, and every peer must get the same bytes. So any change of a result needs
//! new decoder ids (`decode/ids.rs`).

mod numbers;
mod png;

use containers::heif::Heif;

use crate::exif::Exif;
use numbers::ColourSpace;

/// The tag of EXIF's field ColorSpace, and its value for "not sRGB".
const COLOR_SPACE: u16 = 0xa001;
const UNCALIBRATED: u32 = 0xffff;
/// The tag that points to the directory for interoperability, and the tag of the index in that directory.
const INTEROPERABILITY_IFD: u16 = 0xa005;
const INTEROPERABILITY_INDEX: u16 = 1;
/// The index that stands for Adobe RGB (DCF 2.0, the "option file").
const ADOBE_RGB_INDEX: &[u8] = b"R03";

/// The places in which the colour space of a picture is sought.
#[derive(Clone, Copy, Default)]
pub(crate) struct ColourSources<'a> {
    /// The file, if it is a PNG, a HEIC or an AVIF.
    pub container: &'a [u8],
    /// The profile that the decoder has found.
    pub embedded: Option<&'a [u8]>,
    /// The codes for the primaries and the curve that the decoder has found.
    pub codes: Option<(u16, u16)>,
    pub exif: Option<&'a [u8]>,
    pub is_gray: bool,
}

/// What one place in a file says.
enum Statement<'a> {
    Profile(&'a [u8]),
    Numbers(ColourSpace),
}

/// The profile that describes the decoded samples of a picture. `None` stands for sRGB.
pub(crate) fn find_profile(sources: ColourSources<'_>) -> Option<Vec<u8>> {
    let ColourSources { container, embedded, codes, exif, is_gray } = sources;

    let statement = png::by_codes(container)
        .map(Statement::Numbers)
        .or(embedded.map(Statement::Profile))
        .or_else(|| png::by_older_chunks(container).map(Statement::Numbers))
        .or_else(|| statement_of_heif(container))
        .or_else(|| ColourSpace::from_codes(codes?).map(Statement::Numbers))
        .or_else(|| by_exif(exif?).filter(|_| !is_gray).map(Statement::Numbers))?;

    match statement {
        Statement::Profile(profile) => Some(profile.to_vec()),
        Statement::Numbers(space) if is_gray => space.gray_profile(),
        Statement::Numbers(space) => space.profile(),
    }
}

/// The profile for the picture that ffmpeg has decoded of an AVIF or a JPEG XL. `embedded` and `codes` are what ffmpeg has found.
/// `None` stands for sRGB.
pub fn profile_of_undecoded(file: &[u8], embedded: Option<&[u8]>, codes: (u16, u16)) -> Option<Vec<u8>> {
    find_profile(ColourSources { container: file, embedded, codes: Some(codes), ..ColourSources::default() })
}

/// Whether the beginning of a photo hints at another colour space than sRGB, in a place where earlier releases did not look.
/// Nothing is decoded.
pub fn has_colour_space_mark(start: &[u8]) -> bool {
    let in_container = find_profile(ColourSources { container: start, ..ColourSources::default() });
    let is_adobe_index = |bytes: &[u8]| bytes.starts_with(ADOBE_RGB_INDEX) && bytes.ends_with(&[0]);
    in_container.is_some() || start.windows(ADOBE_RGB_INDEX.len() + 1).any(is_adobe_index)
}

fn statement_of_heif(file: &[u8]) -> Option<Statement<'_>> {
    let heif = Heif::new(file)?;
    match heif.icc().or_else(|| heif.icc_of_tiles()) {
        Some(profile) => Some(Statement::Profile(profile)),
        None => ColourSpace::from_codes(heif.colour_codes()?).map(Statement::Numbers),
    }
}

fn by_exif(block: &[u8]) -> Option<ColourSpace> {
    let exif = Exif::new(block)?;
    let fields = exif.exif_ifd()?;
    let colour_space = exif.number(&exif.find(fields, COLOR_SPACE)?)?;

    // Phones say "not sRGB" for Display P3 too, so only the index tells that Adobe RGB is meant.
    let interoperability = exif.pointer(&exif.find(fields, INTEROPERABILITY_IFD)?)?;
    let index = exif.text(&exif.find(interoperability, INTEROPERABILITY_INDEX)?)?;

    let is_adobe_rgb = colour_space == UNCALIBRATED && index.starts_with(ADOBE_RGB_INDEX);
    is_adobe_rgb.then_some(ColourSpace::ADOBE_RGB)
}
