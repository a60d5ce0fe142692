//! What people expect of `enhance`, `balance`, `exposure`, `unfade`, `straighten`, `unskew` and `hide`. How well they do on real
//! photos is measured by `scripts/bench/filter_quality.py`.

use std::ops::ControlFlow;

use filters::limits::{HIDDEN_BOXES_MAX, STEPS_MAX};
use filters::{Channels, ClipFilter, Raster, Recipe, Samples, golden};
use proptest::prelude::*;

use crate::adjustments::{filtered, row};

const CHANNELS: [Channels; 4] = [Channels::Gray, Channels::GrayAlpha, Channels::Rgb, Channels::Rgba];

fn plain(width: u32, height: u32, color: [u8; 3]) -> Raster {
    Raster::new(width, height, Channels::Rgb, Samples::U8(color.repeat((width * height) as usize))).unwrap()
}

fn bytes(raster: &Raster) -> Vec<u8> {
    match &raster.samples {
        Samples::U8(samples) => samples.clone(),
        Samples::U16(samples) => {
            samples.iter().map(|sample| ((u32::from(*sample) + 128) / 257) as u8).collect()
        }
    }
}

/// How far the channels of the most colourful pixel are apart.
fn strongest_tint(samples: &[u8]) -> u8 {
    samples.chunks(3).map(|pixel| pixel.iter().max().unwrap() - pixel.iter().min().unwrap()).max().unwrap()
}

/// Why a recipe cannot be read, or not be applied to a picture of 100 × 60 pixels.
fn error(recipe: &str) -> String {
    match recipe.parse::<Recipe>() {
        Ok(recipe) => recipe.outline(plain(100, 60, [0; 3]).shape(), 8).unwrap_err().to_string(),
        Err(error) => error.to_string(),
    }
}

#[test]
fn enhance_improves_what_is_hazy_or_dark_and_spares_the_rest() {
    let enhance = |tones| row("enhance", Channels::Gray, tones);
    let hazy = enhance(60..=200);
    assert!(hazy[0] < 35 && (225..255).contains(&hazy[140]), "{hazy:?}");
    assert!(enhance(0..=110)[110] > 210, "a dark room");
    assert!(enhance(0..=20)[20] < 60, "night");
    assert!(enhance(220..=250)[0] > 205, "snow");

    let against_the_sky = row("enhance", Channels::Gray, [5, 30, 30, 30, 235, 235, 250]);
    assert!(against_the_sky[1] > 55 && against_the_sky[4] == 235, "{against_the_sky:?}");
}

#[test]
fn a_part_of_enhance_lies_between_the_source_and_the_whole_effect() {
    let whole = row("enhance", Channels::Gray, 60..=200);

    for (recipe, percent) in [("enhance:0", 0), ("enhance:30", 30), ("enhance:100", 100)] {
        let mix = |(source, enhanced): (u32, &u8)| {
            ((source * (100 - percent) + u32::from(*enhanced) * percent + 50) / 100) as u8
        };
        let expected: Vec<u8> = (60..=200).zip(&whole).map(mix).collect();
        assert_eq!(row(recipe, Channels::Gray, 60..=200), expected);
    }
}

#[test]
fn balance_makes_the_light_gray_and_keeps_a_lamp_white() {
    for [r, g, b] in [[200, 160, 110], [230, 150, 70], [120, 150, 115], [90, 120, 170]] {
        let balanced = row(&format!("balance:{r},{g},{b}"), Channels::Rgb, [r, g, b, 255, 255, 255, 0, 0, 0]);
        assert!(strongest_tint(&balanced) <= 1, "{balanced:?}");
        assert_eq!(balanced[3..], [255, 255, 255, 0, 0, 0]);
    }

    let under_a_lamp = (1..24).flat_map(|n| [10 * n, 8 * n, 6 * n]);
    assert!(
        strongest_tint(&row("balance", Channels::Rgb, under_a_lamp)) < 23,
        "a quarter of 92 is left at most"
    );

    let pale_sky = row("balance:129,128,128", Channels::Rgb, [225, 240, 255]);
    assert!(strongest_tint(&pale_sky) > 27, "a slight correction bleaches nothing");
}

#[test]
fn exposure_follows_its_formula() {
    let ramp = Raster::new(256, 256, Channels::Gray, Samples::U16((0..=u16::MAX).collect())).unwrap();
    for stops in [-3.0, -0.5, 0.001, 1.0, 3.0] {
        let result = filtered(&format!("exposure:{stops}"), &ramp);
        let Samples::U16(tones) = result.samples else { panic!("the depth has changed") };
        assert!(tones.is_sorted());

        let k = 2_f64.powf(stops / 2.2);
        for (sample, tone) in (0..=u16::MAX).zip(tones) {
            let x = f64::from(sample) / 65_535.0;
            let expected = k * x / (1.0 + (k.powi(4) - 1.0).max(0.0) * x.powi(4)).powf(0.25);
            assert!((f64::from(tone) - expected * 65_535.0).abs() < 4.0, "{stops}: {sample} gives {tone}");
        }
    }
}

#[test]
fn unfade_takes_out_the_cast_and_ignores_a_white_border() {
    let print = (0..50).flat_map(|n| [130 + 2 * n, 60 + 3 * n, 70 + 2 * n]);
    let restored = row("unfade", Channels::Rgb, [255; 6].into_iter().chain(print).chain([255; 6]));
    assert!(strongest_tint(&restored) <= 1);
    assert_eq!((restored[6], restored[155]), (15, 240));
    assert_eq!(row("unfade", Channels::Gray, [0, 100, 255]), [0, 100, 255], "nothing has faded");
}

#[test]
fn a_picture_of_one_pixel_or_one_colour_keeps_its_colour() {
    for color in [[0; 3], [255; 3], [204, 102, 51]] {
        for source in [plain(1, 1, color), plain(500, 30, color)] {
            for recipe in ["enhance", "balance", "unfade", "hide:0,0,9,9", "straighten:3", "straighten:-45"] {
                assert!(bytes(&filtered(recipe, &source)).chunks(3).all(|pixel| pixel == color), "{recipe}");
            }
        }
    }
}

#[test]
fn invisible_pixels_have_no_effect() {
    for recipe in ["enhance", "balance", "unfade", "hide:0,0,4,1"] {
        let [first, second] = [[0, 0, 0, 0], [255, 9, 200, 0]].map(|invisible| {
            row(recipe, Channels::Rgba, [[90, 70, 60, 255], [170, 150, 100, 255], invisible].concat())
        });
        assert_eq!(first[..8], second[..8], "{recipe}");
    }
}

#[test]
fn both_depths_give_nearly_the_same() {
    let source = golden::picture(Channels::Rgb, false);
    let samples = Samples::U16(bytes(&source).into_iter().map(|sample| u16::from(sample) * 257).collect());
    let deep = Raster { samples, ..source.clone() };

    for filter in &filters::catalog()[..8] {
        let recipe = if filter.name == "crop" { "balance:200,160,110" } else { filter.example };
        let (eight, sixteen) = (bytes(&filtered(recipe, &source)), bytes(&filtered(recipe, &deep)));
        assert!(eight.into_iter().zip(sixteen).all(|(a, b)| a.abs_diff(b) <= 2), "{recipe}");
    }
}

#[test]
fn straighten_is_the_middle_of_a_rotation_without_its_corners() {
    let slope = (0..60).flat_map(|y| (0..90).map(move |x| x + 2 * y)).collect();
    let source = Raster::new(90, 60, Channels::Gray, Samples::U8(slope)).unwrap();
    assert_eq!(filtered("straighten:0", &source), source);

    let straight = filtered("straighten:10", &source);
    assert_eq!((straight.width, straight.height), (72, 48));

    let (sine, cosine) = 10_f64.to_radians().sin_cos();
    for (i, found) in (0..).zip(bytes(&straight)) {
        let (across, down) = (f64::from(i % 72) - 35.5, f64::from(i / 72) - 23.5);
        let (x, y) = (44.5 + across * cosine + down * sine, 29.5 + down * cosine - across * sine);
        assert!((f64::from(found) - x - 2.0 * y).abs() < 1.0, "{x}, {y}");
    }
}

#[test]
fn unskew_of_a_rectangle_is_a_crop_or_a_turn() {
    for source in [golden::picture(Channels::Rgb, false), golden::picture(Channels::Gray, true)] {
        assert_eq!(filtered("unskew:0,0,97,0,97,61,0,61", &source), source);
        assert_eq!(filtered("unskew:5,7,45,7,45,37,5,37", &source), filtered("crop:5,7,40,30", &source));
        assert_eq!(filtered("unskew:0,61,0,0,97,0,97,61", &source), filtered("rotate:90", &source));
    }
}

#[test]
fn unskew_has_its_centre_where_the_diagonals_cross() {
    let rows = (0..100).flat_map(|y| [2 * y + 1; 100]).collect();
    let source = Raster::new(100, 100, Channels::Gray, Samples::U8(rows)).unwrap();
    let result = filtered("unskew:30,0,60,0,90,80,0,80", &source);

    assert_eq!((result.width, result.height), (60, 85));
    assert_eq!(bytes(&result)[42 * 60 + 30], 2 * 20);
}

#[test]
fn hide_keeps_only_a_rough_mean_and_nothing_outside_changes() {
    let hidden = row("hide:1,0,6,1", Channels::Gray, [7, 0, 200, 90, 10, 255, 150, 9]);
    assert_eq!(hidden, [7, 119, 119, 119, 119, 119, 119, 9]);
    assert_eq!(hidden, row("hide:1,0,6,1", Channels::Gray, [7, 104, 103, 0, 107, 160, 255, 9]));

    let source = golden::picture(Channels::Rgb, false);
    assert_eq!(filtered("hide:80,50,999,999", &source), filtered("hide:80,50,17,11", &source));
}

#[test]
fn each_frame_of_a_clip_is_measured_by_itself() {
    let frames = [golden::picture(Channels::Rgb, false), plain(97, 61, [200, 30, 30])];
    for recipe in ["hide:5,5,40,40+hide:30,30,40,20", "enhance", "balance", "unfade"] {
        let mut clip = ClipFilter::new(recipe.parse().unwrap());
        for frame in &frames {
            let result = clip.filter_frame(frame, &mut |_| ControlFlow::Continue(())).unwrap();
            assert_eq!(*result, filtered(recipe, frame), "{recipe}");
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 40, rng_seed: prop::test_runner::RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn many_boxes_at_once_are_the_same_as_one_after_the_other(
        boxes in prop::collection::vec((0..97, 0..61, 1..60, 1..60), 2..=HIDDEN_BOXES_MAX),
        channels in prop::sample::select(&CHANNELS[..]),
        deep in any::<bool>(),
    ) {
        let source = golden::picture(channels, deep);
        let steps: Vec<String> = boxes.iter().map(|(x, y, w, h)| format!("hide:{x},{y},{w},{h}")).collect();
        let at_once = filtered(&steps.join("+"), &source);
        prop_assert_eq!(at_once, steps.iter().fold(source, |picture, step| filtered(step, &picture)));
    }
}

#[test]
fn boxes_have_a_limit_of_their_own() {
    let recipe = |boxes, steps| {
        [vec!["hide:1000000,1000000,1000000,1000000"; boxes], vec!["brightness:-255"; steps]]
            .concat()
            .join("+")
    };
    let longest = recipe(HIDDEN_BOXES_MAX, STEPS_MAX);
    assert_eq!(longest.parse::<Recipe>().unwrap().to_string(), longest);

    assert_eq!(
        error(&recipe(HIDDEN_BOXES_MAX + 1, 0)),
        "hide takes at most 64 boxes in a recipe, not 65 of them"
    );
    assert_eq!(error(&recipe(1, STEPS_MAX + 1)), "the recipe has 271 bytes; at most 256 are allowed");
    assert_eq!(
        error(&format!("{:300}", "hide:1,1,1,1")),
        "the recipe has 300 bytes; at most 256 are allowed"
    );
}

#[test]
fn bad_parameters_are_named() {
    assert_eq!(error("hide:100,0,5,5"), "the box 100,0,5,5 reaches outside the picture, which is 100x60");
    assert_eq!(error("hide:0,0,0,5"), "hide: width 0 is out of range 1-1000000");
    assert_eq!(
        error("unskew:0,0,100,0,100,61,0,60"),
        "the corner 100,61 lies outside the picture, which is 100x60"
    );
    assert_eq!(error("balance:0,0,0"), "balance: the colour \"0,0,0\" is not lighter than black");
    assert_eq!(error("balance:1,2,256"), "balance: b 256 is out of range 0-255");
    assert_eq!(error("exposure:3.001"), "exposure: ev 3.001 is out of range -3 to 3");
    assert_eq!(error("straighten:-45.001"), "straighten: angle -45.001 is out of range -45 to 45");

    // Crossed, anticlockwise, dented, on one line, and all the same.
    for corners in
        ["0,0,9,0,0,9,9,9", "0,0,0,9,9,9,9,0", "0,0,9,0,2,2,0,9", "0,0,4,0,9,0,0,9", "1,1,1,1,1,1,1,1"]
    {
        assert!(error(&format!("unskew:{corners}")).contains("clockwise order"), "{corners}");
    }
}
