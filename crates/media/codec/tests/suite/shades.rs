//! Looks, sliders and everyday words keep the light and dark shades of real photos, among them portraits and backlit ones. The
//! photos are those in the folder `real` of the corpus. `filters::vocabulary` tries all words on a gray ramp.

use std::ops::ControlFlow;

use codec::{Limits, decode};
use filters::vocabulary::{self, LOOKS, Lengths};
use filters::{Raster, Recipe, Samples};

use crate::corpus::outside_files;

const WORDS: [&str; 14] = [
    "more contrast", "much more contrast", "contrast 100", "less contrast", "brighter", "darker",
    "much darker", "brightness +40", "brightness -40", "warmer", "cooler", "more saturation", "shadows -50",
    "highlights 50",
];

/// For each pixel, whether it is pure black or pure white.
fn clipped_pixels(picture: &Raster) -> Vec<bool> {
    let shown = codec::shown(picture).unwrap();
    let Samples::U8(samples) = shown.samples else { panic!("a shown picture has 8 bits") };

    samples.chunks(3).map(|pixel| pixel == [0; 3] || pixel == [255; 3]).collect()
}

#[test]
fn no_look_or_word_clips_more_than_a_hundredth_of_a_photo() {
    let mut recipes: Vec<String> = WORDS.map(str::to_owned).into();
    for look in LOOKS {
        recipes.extend([look.label.to_owned(), format!("{} 50%", look.label)]);
    }

    for path in outside_files("real") {
        let photo = decode(&std::fs::read(&path).unwrap(), &Limits::default()).unwrap().raster;
        let before = clipped_pixels(&photo);

        for typed in &recipes {
            let recipe: Recipe = vocabulary::read(&[typed]).unwrap().text(Lengths::Growing).parse().unwrap();
            let after = clipped_pixels(&recipe.apply(&photo, &mut |_| ControlFlow::Continue(())).unwrap());

            let lost =
                before.iter().zip(after).filter(|(was_clipped, is_clipped)| !**was_clipped && *is_clipped);
            let lost_count = lost.count();
            assert!(
                lost_count * 100 <= before.len(),
                "{typed} clips {lost_count} pixels of {}",
                path.display()
            );
        }
    }
}
