//! What people expect of `saturation`, `warmth`, `shadows`, `highlights` and `auto`.

use std::ops::ControlFlow;

use filters::{Channels, Raster, Recipe, Samples, golden};

pub(crate) fn filtered(recipe: &str, source: &Raster) -> Raster {
    recipe.parse::<Recipe>().unwrap().apply(source, &mut |_| ControlFlow::Continue(())).unwrap()
}

pub(crate) fn row(recipe: &str, channels: Channels, samples: impl IntoIterator<Item = u8>) -> Vec<u8> {
    let samples = Vec::from_iter(samples);
    let width = (samples.len() / channels.count()) as u32;
    match filtered(recipe, &Raster::new(width, 1, channels, Samples::U8(samples)).unwrap()).samples {
        Samples::U8(samples) => samples,
        Samples::U16(_) => panic!("the depth has changed"),
    }
}

#[test]
fn zero_changes_nothing() {
    for source in [false, true].map(|deep| golden::picture(Channels::Rgba, deep)) {
        assert_eq!(filtered("saturation:0+warmth:0+shadows:0+highlights:0", &source), source);
    }
}

#[test]
fn saturation_and_warmth_keep_the_light() {
    assert_eq!(row("saturation:-100", Channels::Rgb, [200, 100, 50]), [124; 3]);
    assert_eq!(row("saturation:100", Channels::Rgb, [200, 100, 50, 9, 9, 9]), [255, 76, 0, 9, 9, 9]);
    assert_eq!(row("warmth:100", Channels::Gray, [100]), [115, 98, 74]);
    assert_eq!(row("warmth:-100+grayscale", Channels::Gray, [100]), [100]);
}

#[test]
fn shadows_and_highlights_move_their_own_end_and_keep_the_hue() {
    assert_eq!(row("shadows:100", Channels::Gray, [64, 230]), [118, 230]);
    assert_eq!(row("highlights:-100", Channels::Gray, [25, 191]), [25, 137]);
    assert_eq!(row("shadows:100", Channels::Rgb, [64, 32, 0]), [118, 59, 0]);
}

#[test]
fn no_tone_overtakes_another_and_black_and_white_stay() {
    let ramp = Raster::new(256, 256, Channels::Gray, Samples::U16((0..=u16::MAX).collect())).unwrap();
    for recipe in ["shadows:100", "shadows:-100", "highlights:100", "highlights:-100", "auto"] {
        let Samples::U16(tones) = filtered(recipe, &ramp).samples else { panic!("the depth has changed") };
        assert!(tones.is_sorted() && tones.starts_with(&[0]) && tones.ends_with(&[u16::MAX]), "{recipe}");
    }
}

#[test]
fn auto_mends_what_is_dull_or_dark_and_spares_the_rest() {
    let auto = |tones| row("auto", Channels::Gray, tones);
    let dull = auto(30..=180);
    assert_eq!((dull[0], dull[150]), (0, 255));
    assert!(auto(0..=100)[50] > 85, "a dark room");
    assert!(auto(0..=20)[20] < 50, "night");
    assert!(auto(220..=250)[0] > 210, "snow");
    assert!(auto(0..=255).into_iter().zip(0..=255).all(|(now, was)| now.abs_diff(was) < 8), "a good photo");
}
