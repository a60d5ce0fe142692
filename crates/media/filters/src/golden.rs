//! A short self-test: applies each filter to a test picture, and compares the hash of the result with the one that the
//! filter's file records (its *golden* hash). These hashes change only with [`PIXEL_ENGINE`](crate::PIXEL_ENGINE).
//!
//! An album holds *versions*: filtered pictures, which other members check by applying the same recipe. On a processor, an
//! emulator or a build that computes other pixels, the program would make versions that nobody else can reproduce, and would call
//! the versions of others false. So each process runs this test ([`differs`]) once before it makes or checks versions.
//!
//! The test picture has odd sides, so that filters meet whole blocks of pixels as well as incomplete ones. `tests/suite/golden.rs` is
//! the long form.

use std::ops::ControlFlow;
use std::sync::LazyLock;

use crate::raster::{Channels, Raster, Samples};
use crate::recipe::Recipe;
use crate::step::{self, Step};

/// A recipe, and the first eight bytes of the pixel hash of its result. There is a hash for each kind of [`picture`]:
/// RGB, RGB with alpha, RGB of 16 bits.
pub type Golden = (&'static str, [u64; 3]);

/// The recipes of all filters that are quick to test, and one of several steps.
pub static GOLDEN: LazyLock<Vec<Golden>> = LazyLock::new(|| step::GOLDEN.concat());

/// The recipes of filters that take too long to test at each start. [`late_filters_differ`] tests them.
pub(crate) static GOLDEN_LATE: LazyLock<Vec<Golden>> = LazyLock::new(|| step::GOLDEN_LATE.concat());

/// A recipe of several steps. `step::GOLDEN` has it behind the recipes of the filters.
pub(crate) const CHAIN: &[Golden] = &[(
    "grayscale+blur:2+resize:64+sharpen:0.5",
    [0xebdc_f62a_a931_a666, 0x51af_6e8f_8b1b_aa30, 0xfc1f_c9d6_6524_f0b6],
)];

/// The kinds of test picture, in the order of the hashes: channels, and whether samples have 16 bits.
const KINDS: [(Channels, bool); 3] = [(Channels::Rgb, false), (Channels::Rgba, false), (Channels::Rgb, true)];

/// The test picture, of 97 × 61 pixels: gradients, a disc and noise, and a ramp as alpha. Samples have 16 bits if
/// `deep`, else 8. It is made of integers only, and so is the same on every machine.
pub fn picture(channels: Channels, deep: bool) -> Raster {
    let (width, height) = (97_u32, 61_u32);
    let mut samples = Vec::new();
    for y in 0..height {
        for x in 0..width {
            let noise = (x * 7919 + y * 104_729).wrapping_mul(2_654_435_761) >> 27;
            let disc = (x.abs_diff(40).pow(2) + y.abs_diff(30).pow(2) < 400) as u32 * 120;
            let color = [x * 2 + noise, y * 3 + noise / 2, disc + (x ^ y) % 100];
            let color = if channels.colors() == 1 { &color[2..] } else { &color[..] };
            samples.extend(color.iter().map(|c| (c * 257 + noise * 5).min(65_535) as u16));
            if channels.has_alpha() {
                samples.push((x * y * 11).min(65_535) as u16);
            }
        }
    }
    let samples = if deep {
        Samples::U16(samples)
    } else {
        Samples::U8(samples.iter().map(|sample| (sample >> 8) as u8).collect())
    };
    Raster { width, height, channels, samples }
}

/// Says which recipe of `golden` is the first to make other pixels here, and of which kind of picture. `None` if all
/// pixels are right.
pub fn differs(golden: &[Golden]) -> Option<String> {
    let pictures = KINDS.map(|(channels, deep)| picture(channels, deep));
    golden.iter().find_map(|(recipe, hashes)| {
        let found_hashes = pictures.each_ref().map(|source| hash_of_result(recipe, source));
        let wrong = (0..KINDS.len()).find(|kind| found_hashes[*kind] != Some(hashes[*kind]))?;
        let kind = ["RGB", "RGB with alpha", "RGB of 16 bits"][wrong];
        Some(format!("{recipe} of {kind} comes out otherwise"))
    })
}

/// [`differs`] for `GOLDEN_LATE`, if `recipe` has a step that is tested late. The test runs once in a process, for
/// the first such recipe. `background` is tested apart, so that the styles do not wait for it.
pub fn late_filters_differ(recipe: &Recipe) -> Option<String> {
    fn test_late(of_background: bool) -> Option<String> {
        let is_wanted = |(recipe, _): &Golden| recipe.starts_with("background") == of_background;
        differs(&GOLDEN_LATE.iter().copied().filter(is_wanted).collect::<Vec<_>>())
    }
    static BACKGROUND: LazyLock<Option<String>> = LazyLock::new(|| test_late(true));
    static OTHERS: LazyLock<Option<String>> = LazyLock::new(|| test_late(false));
    recipe.steps().iter().find_map(|step| match step {
        Step::Background(_) => BACKGROUND.clone(),
        _ if step.is_tested_late() => OTHERS.clone(),
        _ => None,
    })
}

fn hash_of_result(recipe: &str, source: &Raster) -> Option<u64> {
    let recipe: Recipe = recipe.parse().ok()?;
    let result = recipe.apply(source, &mut |_| ControlFlow::Continue(()));
    Some(head(&result.ok()?.pixel_hash()))
}

/// The first eight bytes of a hash, as [`Golden`] has them.
pub fn head(hash: &[u8; 32]) -> u64 {
    hash[..8].iter().fold(0, |head, byte| head << 8 | u64::from(*byte))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Whoever writes a new filter gives it hashes of 0; this test then prints the right ones. The hashes of a released
    /// filter may change only together with the name in `PIXEL_ENGINE`.
    #[test]
    fn every_filter_is_held_against_its_pixels() {
        let pictures = KINDS.map(|(channels, deep)| picture(channels, deep));
        let mut wrong = String::new();
        for (recipe, hashes) in GOLDEN.iter().chain(&*GOLDEN_LATE) {
            let found_hashes = pictures.each_ref().map(|source| hash_of_result(recipe, source).unwrap());
            if found_hashes != *hashes {
                wrong += &format!("(\"{recipe}\", {found_hashes:#x?}),\n");
            }
        }
        assert!(wrong.is_empty(), "the hashes are now\n{wrong}");
        assert_eq!(differs(&GOLDEN), None);
        // Each filter has its recipes in one of the two tables, and an empty list in the other. `zip` leaves out `CHAIN`,
        // which stands at the end of the first table only.
        let mut both = step::GOLDEN.iter().zip(step::GOLDEN_LATE);
        assert!(both.all(|(early, late)| early.is_empty() != late.is_empty()));
    }

    /// A table with one wrong hash stands for a processor that rounds differently in one kernel, for one kind of
    /// picture.
    #[test]
    fn one_other_pixel_is_told() {
        for (kind, name) in [(0, "RGB"), (1, "RGB with alpha"), (2, "RGB of 16 bits")] {
            let mut golden: Vec<Golden> = GOLDEN[10..13].to_vec();
            golden[1].1[kind] ^= 1;
            assert_eq!(differs(&golden).unwrap(), format!("{} of {name} comes out otherwise", golden[1].0));
        }
    }
}
