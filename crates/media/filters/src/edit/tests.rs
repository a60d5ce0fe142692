//! Tables of cases for [`Edit`], and a check of converted boxes against the pixels of the filters.

use std::ops::ControlFlow;

use super::*;
use crate::{Raster, Samples};

const PHOTO: (u32, u32) = (3000, 2000);

fn edit(recipe: &str) -> Edit {
    Edit::read(PHOTO, recipe).unwrap()
}

fn check_changes(replacing: Replacing, rows: &[(&str, &str, &str)]) {
    for (earlier, new, expected) in rows {
        let changed = edit(earlier).changed(&new.parse().unwrap(), replacing);
        assert_eq!(changed.to_string(), *expected, "{earlier}, then {new}");
        assert_eq!(edit(expected), changed, "{expected} is read as another edit");
        assert!(changed.has_cuts_of(&edit(earlier)), "{earlier}, then {new}");
    }
}

#[test]
fn a_step_replaces_the_earlier_one_of_its_kind_and_takes_its_own_place() {
    let rows = [
        ("look:classic", "look:vivid", "look:vivid"),
        ("sepia+oil:4+vignette:30", "look:soft,50", "look:soft,50+vignette:30"),
        ("look:vivid", "sharpen+exposure:1", "exposure:1+look:vivid+sharpen"),
        ("contrast:15+warmth:30", "curve:-10", "curve:-10+warmth:30"),
        ("", "vignette:30+sepia+oil:4", "sepia+oil:4+vignette:30"),
        ("look:vivid+vignette:30", "crop:1,1,5,5", "crop:1,1,5,5+look:vivid+vignette:30"),
        ("crop:1,1,5,5+look:vivid", "look:classic,0", "crop:1,1,5,5"),
        ("sepia+hide:1,1,2,2+warmth:20", "look:soft,0+warmth:0", "hide:1,1,2,2"),
        ("pixelate:64+background:white", "look:soft", "background:white+look:soft+pixelate:64"),
        ("background:white", "background:blue", "background:blue"),
        (
            "rotate:90+backdrop:blur:8+rotate:270",
            "crop:1,1,5,5",
            "crop:1,1,5,5+rotate:90+backdrop:blur:8+rotate:270",
        ),
    ];
    check_changes(Replacing::SameKinds, &rows);
    check_changes(
        Replacing::Nothing,
        &[("exposure:1+sepia", "exposure:0.3", "exposure:1+exposure:0.3+sepia")],
    );
}

#[test]
fn the_look_of_another_photo_leaves_exposure_warmth_and_blurs() {
    let look = edit("crop:1,1,5,5+exposure:1+curve:15+look:golden").look(true).unwrap();
    assert_eq!(look, "curve:15+look:golden");

    let rows = [
        (
            "exposure:0.3+warmth:30+look:soft+vignette:9",
            look.as_str(),
            "exposure:0.3+curve:15+warmth:30+look:golden",
        ),
        ("blur:9", look.as_str(), "curve:15+blur:9+look:golden"),
    ];
    check_changes(Replacing::LookAndSliders, &rows);
    assert_eq!(edit("resize:1500+style:ink").look(true).unwrap(), "resize:auto+style:ink");
    assert_eq!(edit("hologram+sepia").look(true), None);
}

#[test]
fn the_size_for_a_style_comes_and_goes_with_it() {
    let rows = [
        ("resize:1500+style:ink", "look:soft", "look:soft"),
        ("resize:1500+style:ink", "look:soft,0", ""),
        ("resize:1500+style:ink", "style:wave", "resize:1500+style:wave"),
        ("resize:1500+style:ink", "crop:250,0,1000,1000", "crop:500,0,2000,2000+resize:1500+style:ink"),
        ("resize:1500+style:ink", "crop:0,0,100,100", "crop:0,0,200,200+style:ink"),
        ("resize:1500+style:ink+pixelate:9", "look:soft", "resize:1500+look:soft+pixelate:9"),
        ("resize:1500+crop:0,0,9,9+style:ink", "look:soft", "resize:1500+crop:0,0,9,9+look:soft"),
    ];
    check_changes(Replacing::SameKinds, &rows);
}

#[test]
fn a_box_comes_first_unless_it_would_cover_less_there() {
    let background = format!("background:{},{}", "a".repeat(64), "b".repeat(16));
    let box_on_background = format!("{background}+hide:1,1,2,2");

    let rows = [
        ("crop:10,20,50,50+blur:3", "hide:1,1,2,2", "hide:11,21,2,2+crop:10,20,50,50+blur:3"),
        ("crop:10,20,50,50", "hide:40,40,99,99", "hide:50,60,10,10+crop:10,20,50,50"),
        ("rotate:90", "hide:0,0,10,20", "hide:0,1990,20,10+rotate:90"),
        (background.as_str(), "hide:1,1,2,2", box_on_background.as_str()),
        ("hologram", "hide:1,1,2,2+warmth:9", "warmth:9+hologram+hide:1,1,2,2"),
        ("pixelate:9", "resize:6000", "pixelate:9+resize:6000"),
    ];
    check_changes(Replacing::SameKinds, &rows);
}

#[test]
fn a_separate_version_has_the_boxes_and_keeps_its_own_order() {
    let typed = "vignette:30+crop:1,1,5,5";
    let covered = edit("crop:10,20,50,50+hide:1,1,2,2+sepia").boxes_before(&typed.parse().unwrap());
    assert_eq!(covered.unwrap().to_string(), "hide:11,21,2,2+vignette:30+crop:1,1,5,5");

    assert_eq!(in_order(PHOTO, typed), "crop:1,1,5,5+vignette:30");
    assert_eq!(in_order(PHOTO, "sepia+warmth:0"), "sepia+warmth:0");
    assert_eq!(
        steps_as_typed("sepia+rotate:90+flip:h+rotate:270+rotate:90"),
        ["sepia", "flip:h", "rotate:90"]
    );
}

/// Two originals that differ everywhere must give the same pixels where the box was drawn. Each is noise around the same mean, so
/// that the patch has one colour in both.
#[test]
fn a_converted_box_covers_every_pixel_that_it_was_drawn_over() {
    let (width, height) = (120, 90);
    let original = |phase: u32| {
        let sample =
            |index: u32| if (index % width + index / width + phase).is_multiple_of(2) { 76 } else { 196 };
        Raster::new(width, height, Channels::Gray, Samples::U8((0..width * height).map(sample).collect()))
            .unwrap()
    };
    let moves = [
        "crop:7,9,80,70", "flip:h", "flip:v", "rotate:90", "rotate:180", "rotate:270", "rotate:17",
        "straighten:-9", "resize:70", "resize:200", "unskew:9,5,60,9,65,50,2,45",
    ];

    let mut checked = 0;
    for chain in moves.iter().flat_map(|first| moves.map(|second| format!("{first}+{second}"))) {
        let moved = Edit::read((width, height), &chain).unwrap();
        if !moved.rest.is_empty() {
            continue;
        }
        let shape = moved.shape();
        let drawn =
            format!("{},{},{},{}", shape.width / 3, shape.height / 3, shape.width / 4, shape.height / 5);
        let covered = moved.changed(&format!("hide:{drawn}").parse().unwrap(), Replacing::SameKinds);
        assert!(covered.to_string().starts_with("hide:"), "{covered}");

        let under_box: Recipe = format!("{covered}+crop:{drawn}").parse().unwrap();
        let [one, other] = [0, 1]
            .map(|phase| under_box.apply(&original(phase), &mut |_| ControlFlow::Continue(())).unwrap());
        assert_eq!(one.pixel_hash(), other.pixel_hash(), "{covered}");
        checked += 1;
    }
    assert!(checked > 100, "{checked}");
}

#[test]
fn a_command_for_many_photos_knows_those_that_it_has_edited() {
    for (earlier, steps, replacing) in [
        ("look:soft", "rotate:90+warmth:20", Replacing::SameKinds),
        ("crop:5,5,90,90", "hide:1,1,2,2+flip:h", Replacing::SameKinds),
        ("resize:1500+style:ink", "flip:h", Replacing::SameKinds),
        ("exposure:1", "exposure:0.3", Replacing::Nothing),
        ("look:soft+vignette:9", "look:soft", Replacing::LookAndSliders),
    ] {
        let steps: Recipe = steps.parse().unwrap();
        assert!(!edit(earlier).has_had(&steps, replacing), "{earlier}");
        assert!(edit(earlier).changed(&steps, replacing).has_had(&steps, replacing), "{earlier}");
    }
}

#[test]
fn changes_of_different_values_are_all_kept() {
    for (base, one, other, expected) in [
        ("", "look:vivid", "crop:1,1,5,5", "crop:1,1,5,5+look:vivid"),
        ("", "hide:3,3,1,1", "hide:2,2,1,1", "hide:2,2,1,1+hide:3,3,1,1"),
        ("", "look:soft+warmth:10", "look:soft", "warmth:10+look:soft"),
        ("look:soft", "flip:h", "look:soft+curve:10", "flip:h+curve:10"),
        ("flip:h", "flip:v", "flip:h+hide:0,2,1,1", "hide:2999,2,1,1+flip:v"),
        ("hide:2,2,1,1", "look:soft", "hide:2,2,1,1+warmth:10", "warmth:10+look:soft"),
        ("", "resize:1500+style:ink", "crop:0,0,2000,2000", "crop:0,0,2000,2000+resize:1500+style:ink"),
        ("", "resize:1500+style:ink", "hide:2,2,1,1", "hide:2,2,1,1+resize:1500+style:ink"),
        ("", "backdrop:blur:8", "hide:2,2,1,1", "hide:2,2,1,1+backdrop:blur:8"),
        ("", "exposure:1+exposure:0.3", "warmth:10", "exposure:1+exposure:0.3+warmth:10"),
    ] {
        let expected = Merged { edit: edit(expected), has_clash: false };
        assert_eq!(Edit::merge(&edit(base), &edit(one), &edit(other)), expected);
        assert_eq!(Edit::merge(&edit(base), &edit(other), &edit(one)), expected);
    }
}

#[test]
fn after_a_clash_the_first_side_counts_and_the_boxes_of_both_stay() {
    for (base, one, other, expected) in [
        ("", "look:vivid", "hide:2,2,1,1+sepia", "hide:2,2,1,1+look:vivid"),
        ("", "curve:10", "contrast:10+vignette:9", "curve:10+vignette:9"),
        ("", "crop:1,1,5,5", "crop:1,1,4,4", "crop:1,1,5,5"),
        ("look:soft", "look:vivid", "warmth:10", "warmth:10+look:vivid"),
        ("", "crop:1,1,5,5", "hologram", "crop:1,1,5,5"),
    ] {
        assert_eq!(
            Edit::merge(&edit(base), &edit(one), &edit(other)),
            Merged { edit: edit(expected), has_clash: true }
        );
    }
}
