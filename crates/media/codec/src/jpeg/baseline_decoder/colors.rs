//! The last step of our JPEG decoder: turns one row of samples into red, green and blue. The samples are brightness (*luma*) and
//! two differences of colour (*chroma*), one for blue and one for red.
//!
//! In most files two neighbouring pixels share a chroma sample. Then each pixel gets three parts of that sample and
//! one part of the next sample on its side:
//!
//! ```text
//! chroma samples        a          b          c
//! pixels             .     .   3b+a  3b+c  .     .      (divided by 4)
//! ```

use multiversion::multiversion;
use multiversion::target::match_target;

/// What blue and red chroma add to red, green and blue: the formula of JFIF 1.02 with [`FACTOR_BITS`] after the point. The
/// constants are those of zune-jpeg (`color_convert/scalar.rs`).
const FACTORS: [[i16; 2]; 3] = [[0, 22_970], [-5_638, -11_700], [29_032, 0]];
const FACTOR_BITS: i32 = 14;
const ROUNDING: i32 = (1 << (FACTOR_BITS - 1)) - 1;

/// Fills a row of pixels. The three rows of samples have at least one for each.
#[multiversion(targets("x86_64+avx2"), dispatcher = "direct")]
pub(super) fn write_colors(luma: &[u8], blue: &[u8], red: &[u8], out: &mut [[u8; 3]]) {
    let done = match_target! {
        "x86_64+avx2" => avx2::write_colors([luma, blue, red], out),
        _ => 0,
    };
    let samples = luma[done..].iter().zip(&blue[done..]).zip(&red[done..]);
    for (pixel, ((luma, blue), red)) in out[done..].iter_mut().zip(samples) {
        *pixel = to_rgb(*luma, *blue, *red);
    }
}

/// Gives each pixel its own chroma. `shared` has one extra sample at each end.
#[inline(always)]
pub(super) fn widen(shared: &[u8], out: &mut [u8]) {
    let samples = shared.iter().zip(&shared[1..]).zip(&shared[2..]);
    for (pair, ((left, own), right)) in out.as_chunks_mut().0.iter_mut().zip(samples) {
        *pair = [interpolate(*own, *left), interpolate(*own, *right)];
    }
}

/// Three parts of one sample and one part of the other.
#[inline(always)]
pub(super) fn interpolate(nearest: u8, next: u8) -> u8 {
    ((3 * u16::from(nearest) + u16::from(next) + 2) >> 2) as u8
}

#[inline(always)]
fn to_rgb(luma: u8, blue: u8, red: u8) -> [u8; 3] {
    let (blue, red) = (i32::from(blue) - 128, i32::from(red) - 128);
    let color = |[of_blue, of_red]: [i16; 2]| {
        let chroma = blue * i32::from(of_blue) + red * i32::from(of_red);
        (i32::from(luma) + ((chroma + ROUNDING) >> FACTOR_BITS)).clamp(0, 255) as u8
    };
    [color(FACTORS[0]), color(FACTORS[1]), color(FACTORS[2])]
}

/// The compiler finds neither the instruction that multiplies both chromas at once, nor a quick way to interleave three channels.
#[cfg(target_arch = "x86_64")]
mod avx2 {
    use std::arch::x86_64::*;

    use super::{FACTOR_BITS, FACTORS, ROUNDING};

    /// Writes whole groups of 16 pixels, and returns how many pixels these are.
    #[target_feature(enable = "avx2")]
    pub(crate) fn write_colors(rows: [&[u8]; 3], out: &mut [[u8; 3]]) -> usize {
        let [luma, blue, red] = rows.map(|row| row.as_chunks::<16>().0);
        let (groups, middle) = (out.as_chunks_mut::<16>().0, _mm256_set1_epi16(128));
        for (out, ((luma, blue), red)) in groups.iter_mut().zip(luma.iter().zip(blue).zip(red)) {
            let (blue, red) = (_mm256_sub_epi16(load(blue), middle), _mm256_sub_epi16(load(red), middle));
            let (low, high) = (_mm256_unpacklo_epi16(blue, red), _mm256_unpackhi_epi16(blue, red));
            let color = |[of_blue, of_red]: [i16; 2]| {
                let factors = _mm256_unpacklo_epi16(_mm256_set1_epi16(of_blue), _mm256_set1_epi16(of_red));
                let chroma = |pairs| {
                    let sum =
                        _mm256_add_epi32(_mm256_madd_epi16(pairs, factors), _mm256_set1_epi32(ROUNDING));
                    _mm256_srai_epi32::<FACTOR_BITS>(sum)
                };
                _mm256_add_epi16(load(luma), _mm256_packs_epi32(chroma(low), chroma(high)))
            };
            store([color(FACTORS[0]), color(FACTORS[1]), color(FACTORS[2])], out);
        }
        16 * groups.len()
    }

    #[target_feature(enable = "avx2")]
    #[inline]
    fn load(samples: &[u8; 16]) -> __m256i {
        let halves = samples.as_chunks().0;
        _mm256_cvtepu8_epi16(_mm_set_epi64x(i64::from_le_bytes(halves[1]), i64::from_le_bytes(halves[0])))
    }

    /// Clamps and interleaves the channels. Each half of a register has 8 pixels, which become 16 + 8 bytes.
    #[target_feature(enable = "avx2")]
    #[inline]
    fn store([red, green, blue]: [__m256i; 3], out: &mut [[u8; 3]; 16]) {
        let (red_green, blue) = (_mm256_packus_epi16(red, green), _mm256_packus_epi16(blue, blue));
        // An index of -1 gives a zero.
        let pick = |from, indices| _mm256_shuffle_epi8(from, _mm256_broadcastsi128_si256(indices));
        let first = _mm256_or_si256(
            pick(red_green, _mm_setr_epi8(0, 8, -1, 1, 9, -1, 2, 10, -1, 3, 11, -1, 4, 12, -1, 5)),
            pick(blue, _mm_setr_epi8(-1, -1, 0, -1, -1, 1, -1, -1, 2, -1, -1, 3, -1, -1, 4, -1)),
        );
        let last = _mm256_or_si256(
            pick(red_green, _mm_setr_epi8(13, -1, 6, 14, -1, 7, 15, -1, 0, 0, 0, 0, 0, 0, 0, 0)),
            pick(blue, _mm_setr_epi8(-1, 5, -1, -1, 6, -1, -1, 7, 0, 0, 0, 0, 0, 0, 0, 0)),
        );
        let words = [
            _mm256_extract_epi64::<0>(first),
            _mm256_extract_epi64::<1>(first),
            _mm256_extract_epi64::<0>(last),
            _mm256_extract_epi64::<2>(first),
            _mm256_extract_epi64::<3>(first),
            _mm256_extract_epi64::<2>(last),
        ];
        for (out, word) in out.as_flattened_mut().as_chunks_mut().0.iter_mut().zip(&words) {
            *out = word.to_le_bytes();
        }
    }
}
