//! Reads the chunks in which a PNG describes its colours by numbers (3rd edition, §11.3.2). They stand before the pixels.

use containers::boxes::read_number;
use containers::{in_memory, png};

use super::numbers::{ColourSpace, Curve, Primaries};

/// The numbers in `gAMA` and `cHRM` are multiplied by this.
const SCALE: f64 = 100_000.0;
/// The gamma that programs write when they mean sRGB.
const USUAL_GAMMA: f64 = 2.2;
/// A gamma that differs from the usual one by less than this share counts as the usual one.
const GAMMA_TOLERANCE: f64 = 0.05;
/// Any other gamma is taken for damage.
const PLAUSIBLE_GAMMAS: std::ops::RangeInclusive<f64> = 0.1..=10.0;

/// By the chunk `cICP`. `None` also if its codes are not known here, since then the other chunks count.
pub(super) fn by_codes(file: &[u8]) -> Option<ColourSpace> {
    // The last two bytes say that the samples are RGB, and that they use their full range.
    let &[primaries, curve, 0, 1] = only_chunk(file, b"cICP")? else { return None };
    ColourSpace::from_codes((primaries.into(), curve.into()))
}

/// By the chunk `sRGB`, or else by `gAMA` and `cHRM`.
pub(super) fn by_older_chunks(file: &[u8]) -> Option<ColourSpace> {
    if only_chunk(file, b"sRGB").is_some() {
        return Some(ColourSpace::SRGB);
    }

    let stated_gamma = only_chunk(file, b"gAMA").and_then(read_gamma);
    let stated_primaries = only_chunk(file, b"cHRM").and_then(read_primaries);
    if stated_gamma.is_none() && stated_primaries.is_none() {
        return None;
    }

    let primaries = stated_primaries.filter(|stated| !stated.is_near(&Primaries::SRGB));
    let is_usual = |gamma: f64| (gamma / USUAL_GAMMA - 1.0).abs() < GAMMA_TOLERANCE;
    let curve = match stated_gamma {
        Some(gamma) if primaries.is_some() || !is_usual(gamma) => Curve::Gamma(gamma),
        _ => Curve::Srgb,
    };
    Some(ColourSpace { primaries: primaries.unwrap_or(Primaries::SRGB), curve })
}

/// The exponent from sample to light. The chunk has its reciprocal.
fn read_gamma(chunk: &[u8]) -> Option<f64> {
    let stated = read_number(chunk, 0, 4)?;
    Some(SCALE / stated as f64).filter(|gamma| PLAUSIBLE_GAMMAS.contains(gamma))
}

fn read_primaries(chunk: &[u8]) -> Option<Primaries> {
    let number = |start: usize| Some(read_number(chunk, start, 4)? as f64 / SCALE);
    let point = |start: usize| Some([number(start)?, number(start + 4)?]);
    Some(Primaries { white: point(0)?, colours: [point(8)?, point(16)?, point(24)?] })
}

/// The content of the chunk of this kind. A file may have only one, so none of several counts.
fn only_chunk<'a>(file: &'a [u8], kind: &[u8; 4]) -> Option<&'a [u8]> {
    if !file.starts_with(b"\x89PNG") {
        return None;
    }

    let mut of_kind = png::headers(file).filter(|chunk| chunk.kind == *kind);
    let first = of_kind.next()?;
    if of_kind.next().is_some() {
        return None;
    }
    file.get(in_memory(&first.body))
}
