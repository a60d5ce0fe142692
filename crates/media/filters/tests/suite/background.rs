//! The filter `background`, on a photo of a person.

use std::ops::ControlFlow;

use filters::{Channels, ClipFilter, Draft, FilterError, Raster, Recipe, RecipeError, Samples};

/// Pixels of the photo: one on the astronaut's suit, and one on the wall behind her.
const PERSON: usize = 42 * 64 + 20;
const WALL: usize = 2 * 64 + 60;
const FILE: [u8; 32] = [0xab; 32];

fn photo() -> Raster {
    let samples = include_bytes!("../../../painting/tests/astronaut.rgb").to_vec();
    Raster::new(64, 64, Channels::Rgb, Samples::U8(samples)).unwrap()
}

fn apply(recipe: &Recipe, source: &Raster) -> Result<Raster, FilterError> {
    recipe.apply(source, &mut |_| ControlFlow::Continue(()))
}

fn pixel(raster: &Raster, number: usize) -> Vec<u8> {
    let Samples::U8(samples) = &raster.samples else { panic!("16 bits") };
    samples.chunks(raster.channels.count()).nth(number).unwrap().to_vec()
}

fn with_picture(text: &str, picture: Raster) -> Result<Recipe, RecipeError> {
    let mut draft: Draft = text.parse()?;
    draft.set_background(FILE, Some(picture));
    draft.finish(|_| Err(RecipeError::Empty))
}

/// A gray picture of 16 bits and 300 × 100 pixels. Its left and right thirds are black, and its middle is a ramp.
fn wide_picture() -> Raster {
    let sample = |n: u32| if (100..200).contains(&(n % 300)) { (20_000 + n % 300 * 200) as u16 } else { 0 };
    Raster::new(300, 100, Channels::Gray, Samples::U16((0..30_000).map(sample).collect())).unwrap()
}

#[test]
fn the_person_stays_and_a_colour_or_nothing_comes_behind_her() {
    let made = |text: &str| apply(&text.parse().unwrap(), &photo()).unwrap();
    let (coloured, cut_out) = (made("background:#0AB140"), made("background:none"));
    assert_eq!(pixel(&coloured, PERSON), pixel(&photo(), PERSON));
    assert_eq!(pixel(&coloured, WALL), [0x0a, 0xb1, 0x40]);
    assert_eq!(pixel(&made("background:blue"), WALL), [0, 0, 255]);
    assert_eq!(pixel(&cut_out, PERSON), [pixel(&photo(), PERSON), vec![255]].concat());
    let mut invisible = (0..64 * 64).map(|number| pixel(&cut_out, number)).filter(|it| it[3] == 0);
    assert!(invisible.clone().count() > 1000 && invisible.all(|it| it == [0; 4]));
    assert_eq!(pixel(&made("background:none+background:red"), WALL), [255, 0, 0, 255]);
}

#[test]
fn the_middle_of_a_picture_fills_the_space_behind_her() {
    let recipe = with_picture("background:beach.png", wide_picture()).unwrap();
    let made = apply(&recipe, &photo()).unwrap();
    assert_eq!(pixel(&made, PERSON), pixel(&photo(), PERSON));
    // Column 60 of 64 is column 194 of the picture.
    assert_eq!(pixel(&made, WALL), [229; 3]);
    // Versions in albums have these pixels, so they never change.
    assert_eq!(filters::golden::head(&made.pixel_hash()), 0xf6e6_fb4b_df32_6652);
    assert_eq!(recipe.apply_in_bands(&photo(), 3, &mut |_| ControlFlow::Continue(())).unwrap(), made);
    let mut clip = ClipFilter::new(recipe.clone());
    for frame in [photo(), apply(&"flip:h".parse().unwrap(), &photo()).unwrap()] {
        let filtered = clip.filter_frame(&frame, &mut |_| ControlFlow::Continue(())).unwrap();
        assert_eq!(*filtered, apply(&recipe, &frame).unwrap());
    }
}

#[test]
fn a_picture_of_any_proportions_fits() {
    for (width, height) in [(1, 1), (20_000, 1), (1, 20_000), (64, 64), (65, 63)] {
        let samples = Samples::U8([9, 8, 7, 255].repeat((width * height) as usize));
        let picture = Raster::new(width, height, Channels::Rgba, samples).unwrap();
        let made = apply(&with_picture("background:a.png", picture).unwrap(), &photo()).unwrap();
        assert_eq!((made.shape(), pixel(&made, WALL)), (photo().shape(), vec![9, 8, 7]));
    }
}

#[test]
fn a_stored_recipe_takes_only_the_picture_that_it_names() {
    let recipe = with_picture("sepia+Background: my beach, 2.png", wide_picture()).unwrap();
    let stored: Recipe = recipe.to_string().parse().unwrap();
    assert_eq!((&stored, stored.missing_background()), (&recipe, Some(FILE)));
    assert_eq!(apply(&stored, &photo()), Err(FilterError::BackgroundMissing));
    assert_eq!(stored.clone().with_background(photo()), Err(FilterError::OtherBackground));
    let whole = stored.with_background(wide_picture()).unwrap();
    assert_eq!((whole.missing_background(), apply(&whole, &photo())), (None, apply(&recipe, &photo())));
    assert!(with_picture("background:a.png+background:b.png", photo()).is_err());
    assert!(format!("{recipe}+background:{}", "cd".repeat(32)).parse::<Recipe>().is_err());
}

#[test]
fn colours_have_one_text() {
    let text = |typed: &str| format!("background:{typed}").parse::<Recipe>().map(|it| it.to_string());
    let pairs = [("Grey", "gray"), ("Transparent", "none"), ("#FFAA00", "fa0"), ("#00B140", "00b140")];
    for (typed, canonical) in pairs {
        assert_eq!(text(typed), Ok(format!("background:{canonical}")));
    }
    assert_eq!(text("gren").unwrap_err().hint(), "did you mean green?");
    assert!(["", "#12345", "1,2,3", "ü12"].iter().all(|wrong| text(wrong).is_err()));
}
