//! Typed recipes, and what they become.

use super::*;
use crate::Recipe;

const PHONE: PhotoSize = PhotoSize::new(4000, 3000);

fn stored(typed: &str, lengths: Lengths, photo: PhotoSize) -> String {
    let wording = read(&[typed]).unwrap_or_else(|misread| panic!("{typed}: {misread:?}"));
    let words: Vec<&str> = typed.split(' ').collect();
    assert_eq!(read(&words).as_ref(), Ok(&wording), "{typed} as several words");

    let again = read(&[&wording.text(Lengths::LeftOut)]).unwrap();
    assert_eq!(again.text(lengths), wording.text(lengths), "{typed} read twice");

    let text = complete(&wording.text(lengths), photo);
    text.parse::<Recipe>().map_or(text, |recipe| recipe.to_string())
}

fn check_all(lengths: Lengths, photo: PhotoSize, rows: &[(&str, &str)]) {
    for (typed, expected) in rows {
        assert_eq!(stored(typed, lengths, photo), *expected, "{typed}");
    }
}

#[test]
fn first_guesses_are_understood() {
    let rows = [
        ("sepia + vignette", "sepia+vignette:50"),
        ("sepia blur", "sepia+blur:2"),
        ("sepia, blur 3 and then invert", "sepia+blur:3+invert"),
        ("brightness +20", "brightness:20"),
        ("brightness + 20", "brightness:20"),
        ("brightness - 20", "brightness:-20"),
        ("exposure:+1+brightness-20", "exposure:1+brightness:-20"),
        ("contrast 20%", "contrast:20"),
        ("blur=3", "blur:3"),
        ("blur(3px)", "blur:3"),
        ("rotate left", "rotate:270"),
        ("turn 90° counter-clockwise", "rotate:270"),
        ("rotate by 180 degrees", "rotate:180"),
        ("upside down", "rotate:180"),
        ("straighten 1.5 degrees left", "straighten:-1.5"),
        ("flip horizontal", "flip:h"),
        ("mirror vertically", "flip:v"),
        ("white balance", "balance"),
        ("make it black and white", "grayscale"),
        ("B&W", "grayscale"),
        ("greyscale", "grayscale"),
        ("grey", "grayscale"),
        ("equalise", "equalize"),
        ("sketch", "pencil"),
        ("vivid", "look:vivid"),
        ("a soft look", "look:soft"),
        ("golden 30%", "look:golden,30"),
        ("slightly vivid", "look:vivid,50"),
        ("sepia 40", "look:sepia,40"),
        ("black and white 80%", "saturation:-80"),
        ("watercolour", "style:watercolor"),
        ("style ink, sepia", "style:ink+sepia"),
        ("style starry and vignette", "style:starry+vignette:50"),
        ("darker", "lightness:-30"),
        ("a bit brighter", "exposure:0.3"),
        ("20% darker", "lightness:-20"),
        ("sepia more contrast", "sepia+curve:30"),
        ("contrast up saturation down", "curve:30+saturation:-30"),
        ("reduce highlights by 30", "highlights:-30"),
        ("darker shadows, highlights brighter", "shadows:-40+highlights:40"),
        ("muted colours", "saturation:-30"),
        ("posterise 4 levels", "posterize:4"),
        ("rotate a quarter turn left", "rotate:270"),
        ("half turn", "rotate:180"),
        ("crop centre square", "crop:500,0,3000,3000"),
        ("cooler", "warmth:-30"),
        ("cool it down", "warmth:-30"),
        ("less cool", "warmth:30"),
        ("contrast(-20%)", "contrast:-20"),
        ("enhance 50%", "enhance:50"),
        ("threshold 50%", "threshold:128"),
        ("strong blur", "blur:16"),
        ("crop square", "crop:500,0,3000,3000"),
        ("crop to 16:9", "crop:0,375,4000,2250"),
        ("crop 800x600", "crop:1600,1200,800,600"),
        ("crop 1 2 30 40 sepia", "crop:1,2,30,40+sepia"),
        ("resize 50%", "resize:2000"),
        ("resize 800 x 600", "resize:800x600"),
        ("half size", "resize:2000"),
        ("rotate right, crop 3:2, scale 50%", "rotate:90+crop:0,1000,3000,2000+resize:1500"),
        ("blur the background", "backdrop:blur:8"),
        ("blur background sepia", "backdrop:blur:8+sepia"),
        ("pencil behind", "backdrop:pencil"),
        ("backdrop:blur", "backdrop:blur:2"),
        ("remove background", "background:none"),
        ("blur grey background", "blur:2+background:gray"),
        ("blur background white", "blur:2+background:white"),
        ("colours of Sun-set.JPG", "transfer:Sun-set.JPG"),
    ];
    check_all(Lengths::Fixed, PHONE, &rows);
}

#[test]
fn people_get_gentle_steps_and_the_job_service_keeps_the_steps_that_are_spelled() {
    for (typed, for_people, for_scripts) in [
        ("sepia", "look:sepia", "sepia"),
        ("sepia behind", "backdrop:look:sepia", "backdrop:sepia"),
        ("backdrop:sepia", "backdrop:look:sepia", "backdrop:sepia"),
        ("sepia:old+invert", "sepia+invert", "sepia+invert"),
        ("backdrop:sepia:old", "backdrop:sepia", "backdrop:sepia"),
        ("contrast", "curve:30", "contrast:15"),
        ("contrast +20", "curve:20", "contrast:20"),
        ("contrast 20 behind", "backdrop:curve:20", "backdrop:contrast:20"),
        ("brightness -20", "lightness:-20", "brightness:-20"),
        ("contrast:20+brightness:20", "contrast:20+brightness:20", "contrast:20+brightness:20"),
        ("less contrast", "contrast:-15", "contrast:-15"),
        ("vintage", "look:sepia", "look:sepia"),
    ] {
        assert_eq!(stored(typed, Lengths::Growing, PHONE), for_people, "{typed}");
        assert_eq!(stored(typed, Lengths::Fixed, PHONE), for_scripts, "{typed}");
    }
}

#[test]
fn a_factor_and_a_sign_go_the_way_that_was_typed() {
    let rows = [
        ("scale 2", "resize:1200"),
        ("scale 1.5", "resize:900"),
        ("scale 300", "resize:300"),
        ("enlarge 3", "resize:1800"),
        ("100% bigger", "resize:1200"),
        ("shrink 2x", "resize:300"),
        ("scale down by 4", "resize:150"),
        ("shrink 0.5", "resize:300"),
        ("shrink to 25%", "resize:150"),
        ("resize:2", "resize:2"),
        ("rotate minus 90", "rotate:270"),
        ("low vignette", "vignette:25"),
    ];
    check_all(Lengths::Fixed, PhotoSize::new(600, 400), &rows);
}

#[test]
fn asking_for_less_of_an_effect_does_not_add_it() {
    for (typed, opposite) in [
        ("reduce blur", Some("sharpen")),
        ("less sharp", Some("blur")),
        ("vignette down", None),
        ("brighter, less sepia", None),
        ("less vivid", Some("less saturation")),
        ("reduce haze", Some("dehaze")),
        ("less cartoon", None),
        ("less blur:auto", None),
    ] {
        let misread = read(&[typed]).unwrap_err();
        assert!(misread.error.to_string().ends_with("can only add its effect"), "{typed}: {misread:?}");
        assert_eq!((misread.meant_word, misread.meant_recipe), (opposite, None), "{typed}");
    }
}

#[test]
fn a_position_in_percent_is_not_taken_for_pixels() {
    for typed in ["hide:40%,40%,20%,20%", "crop 10% 10% 50% 50%"] {
        let misread = read(&[typed]).expect_err(typed);
        assert!(misread.error.to_string().ends_with("is not in pixels"), "{typed}: {misread:?}");
        assert!(read(&[&typed.replace('%', "")]).is_ok(), "{typed}");
    }
}

#[test]
fn words_that_would_give_another_picture_are_refused_with_words_that_work() {
    for (typed, advised) in [
        ("darken the background", "darken behind"),
        ("background black and white", "black and white behind"),
        ("clarity +20", "clarity"),
        ("brightness 110%", "brightness +10"),
        ("contrast(80%)", "contrast -20"),
        ("brightness(1.2)", "brightness +20"),
        ("sepia saturate(50%)", "saturation -50"),
        ("too dark", "brighter"),
        ("not so bright", "darker"),
        ("denoise 50", "denoise"),
        ("trim 5%", "crop 95%"),
        ("crop by 10%", "crop 90%"),
        ("crop 800x600+100+50", "crop:100,50,800,600"),
        ("sepia 1", "sepia 50%"),
        ("vivid 150%", "vivid 50%"),
        ("rotate a bit left", "straighten 2"),
        ("a little smaller", "resize 80%"),
        ("auto rotate", "auto + rotate"),
        ("fix blur", "fix + blur"),
        ("sharpen edges", "sharpen + edges"),
        ("soften the edges", "soften + edges"),
        ("No filter", "classic 0%"),
        ("original", "classic 0%"),
    ] {
        let hint = read(&[typed]).expect_err(typed).hint();
        assert!(hint.contains(advised), "{typed}: {hint}");
        assert!(read(&[advised]).is_ok(), "{advised}");
    }

    let still_understood = [
        ("sepia, background", "sepia+background:white"),
        ("very vivid", LOOKS[0].recipe),
        ("denoise 2", "median:2"),
        ("auto rotate left", "auto+rotate:270"),
        ("grayscale edges", "grayscale+edges"),
        ("sharpness 50%", "sharpen:0.5"),
        ("crop 50%", "crop:1000,750,2000,1500"),
        ("crop 100,50 800x600", "crop:100,50,800,600"),
        ("posterize 4 colours", "posterize:4"),
    ];
    check_all(Lengths::Fixed, PHONE, &still_understood);
}

#[test]
fn a_print_size_follows_the_shape_of_the_photo() {
    for typed in ["crop 4x6", "crop 6x4", "crop 10 x 15"] {
        assert_eq!(stored(typed, Lengths::Fixed, PHONE), "crop:0,166,4000,2667");
        assert_eq!(stored(typed, Lengths::Fixed, PHONE.turned(90)), "crop:0,166,4000,2667");
        assert_eq!(stored(typed, Lengths::Fixed, PhotoSize::new(3000, 4000)), "crop:166,0,2667,4000");
    }
    check_all(
        Lengths::Fixed,
        PHONE,
        &[("crop 4:6", "crop:1000,0,2000,3000"), ("crop 9x16", "crop:1156,0,1688,3000")],
    );
}

#[test]
fn noise_is_reduced_with_the_same_radius_in_any_photo() {
    for lengths in [Lengths::Fixed, Lengths::Growing] {
        check_all(
            lengths,
            PHONE,
            &[("reduce noise", "median:1"), ("median", "median:2"), ("median:auto", "median:2")],
        );
    }
    assert_eq!(stronger("median:1", PHONE), None);
}

#[test]
fn every_name_of_the_editor_can_be_typed() {
    for filter in crate::catalog() {
        let label = FILTER_LABELS.iter().find(|(name, _)| *name == filter.name).map(|(_, label)| *label);
        assert_eq!(label.is_none(), matches!(filter.name, "backdrop" | "look"), "{}", filter.name);

        let label = label.and_then(|label| label.split('|').next()).unwrap_or(filter.name);
        let values = filter.example.split_once(':').map_or("", |(_, values)| values);
        let is_gentle = ["look", "curve", "lightness"].contains(&filter.name);
        let lengths = if is_gentle { Lengths::Growing } else { Lengths::Fixed };
        assert_eq!(stored(format!("{label} {values}").trim(), lengths, PHONE), filter.example);

        for choice in filter.choices().iter().filter(|choice| choice.name != "none" && filter.name != "look")
        {
            let (_, label) = CHOICE_LABELS.iter().find(|(name, _)| *name == choice.name).unwrap();
            let typed =
                if filter.name == "style" { (*label).to_owned() } else { format!("Background: {label}") };
            assert_eq!(stored(&typed, Lengths::Fixed, PHONE), format!("{}:{}", filter.name, choice.name));
        }
    }

    assert_eq!(LOOKS.len(), crate::step::choices("look").len());
    for look in LOOKS {
        assert_eq!(stored(look.label, Lengths::Growing, PHONE), look.recipe);
    }
    check_all(
        Lengths::Fixed,
        PHONE,
        &[("No background", "background:none"), ("Ink behind", "backdrop:style:ink")],
    );
}

#[test]
fn stored_recipes_and_names_of_pictures_stay_as_they_are() {
    let golden = crate::golden::GOLDEN.iter().chain(&*crate::golden::GOLDEN_LATE).map(|(recipe, _)| *recipe);
    let described = format!("backdrop:style:{}", "aB".repeat(50));
    let others = [
        "transfer:60.5,-2,5,20,3.125,0",
        "sepia+transfer:sunset at 5,30.jpg+blur:2",
        "background:black and white.jpg",
        "background:dream:a beach, 16:9+sepia",
        "transfer:a.png and b.png",
        "transfer:red hide",
        "style:ink and sepia",
        "like:my photo",
        described.as_str(),
    ];

    for text in golden {
        assert_eq!(read(&[text]).unwrap().text(Lengths::Fixed), text);
    }
    for text in others {
        assert_eq!(read(&[text]).unwrap().text(Lengths::Fixed), text);
    }
}

#[test]
fn a_length_that_was_left_out_grows_with_the_photo() {
    let rows = [
        ("blur", "blur:8"),
        ("blur 3", "blur:3"),
        ("sharpen 2", "sharpen:2,4"),
        ("cartoon+oil+pencil", "cartoon:20+oil:16+pencil:20"),
        ("resize 2000 blur", "resize:2000+blur:4"),
        ("backdrop", "backdrop:blur:32"),
        ("starry", "resize:1500+style:starry"),
        ("style:starry", "style:starry"),
        ("starry hide 1 2 3 4", "style:starry+hide:1,2,3,4"),
    ];
    check_all(Lengths::Growing, PHONE, &rows);
    check_all(Lengths::Growing, PhotoSize::new(9000, 10), &[("oil", "oil:20")]);
    check_all(Lengths::Growing, PHONE.turned(90), &[("crop 3:2", "crop:1000,0,2000,3000")]);

    // A small picture gets what a script gets.
    let small = PhotoSize::new(640, 480);
    for typed in LENGTHS.iter().map(|length| length.filter).chain(["backdrop", "starry"]) {
        assert_eq!(stored(typed, Lengths::Growing, small), stored(typed, Lengths::Fixed, small));
        stored(typed, Lengths::Growing, PhotoSize::new(1_000_000, 1)).parse::<Recipe>().unwrap();
    }
}

#[test]
fn a_faint_effect_has_a_stronger_recipe() {
    let stronger_of =
        |text: &str, photo: PhotoSize| stronger(text, photo).map(|it| complete(&it.recipe, photo));

    assert_eq!(stronger_of("sepia+blur:2", PHONE).unwrap(), "sepia+blur:8");
    assert_eq!(stronger_of("sharpen", PHONE).unwrap(), "sharpen:1,4");
    assert_eq!(stronger_of("style:a.jpg", PHONE).unwrap(), "resize:1500+style:a.jpg");
    for text in ["blur:8", "blur:auto", "sepia", "resize:1500+style:ink", "style:ink+hide:1,2,3,4"] {
        assert_eq!(stronger_of(text, PHONE), None, "{text}");
    }
    assert_eq!(stronger_of("blur:2+style:ink", PhotoSize::new(1999, 1000)), None);
}

#[test]
fn an_error_names_the_step_that_is_wrong() {
    for (typed, message, meant) in [
        ("sepia brightness 999 blur x", "brightness: n 999 is out of range -255 to 255", None),
        ("rotate sideways", "rotate: angle \"sideways\" is not a number like 2 or 0.5", None),
        ("sepia vertical", "sepia: value \"vertical\" is not one that it takes", None),
        ("blur:x", "blur: sigma \"x\" is not a number like 2 or 0.5", None),
        ("sepia++invert", "step 2 of the recipe is empty", None),
        ("please", "the recipe is empty", None),
        ("hologram", "unknown filter \"hologram\"", None),
        ("sepai and vignete 30", "unknown filter \"sepai\"", Some("sepia+vignette:30")),
        ("flip verticl", "flip: \"verticl\" is not h (left and right) or v (top and bottom)", Some("flip:v")),
    ] {
        let misread = read(&[typed]).unwrap_err();
        assert_eq!((misread.error.to_string().as_str(), misread.meant_recipe.as_deref()), (message, meant));
    }
}

#[test]
fn the_typed_text_is_limited() {
    let padded = |bytes: usize| format!("{:bytes$}", "sepia");

    assert!(read(&[&padded(TYPED_BYTES_MAX)]).is_ok());
    assert!(read(&[&padded(TYPED_BYTES_MAX + 1)]).is_err());
}
