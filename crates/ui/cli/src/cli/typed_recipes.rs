//! Tests of `arguments/recipe_words.rs` that need the parser of all commands.

use std::ffi::OsString;

use crate::cli::names::Spelling;
use crate::cli::parse::parser_for;
use commands_core::arguments::recipe_words::{open_form, refuse_dashed_filter, spell_out};

fn spelled_out(line: &str) -> String {
    let mut words: Vec<OsString> = line.split(' ').map(OsString::from).collect();
    spell_out(&mut words, || parser_for(Spelling::Shell));
    words.iter().map(|word| word.to_str().unwrap()).collect::<Vec<_>>().join(" ")
}

#[test]
fn values_are_joined_and_defaults_filled_in() {
    for (typed, strict) in [
        ("filter a.jpg exposure:+1+brightness:+20", "filter a.jpg exposure:1+brightness:20"),
        ("filter a.jpg Blur", "filter a.jpg blur:auto"),
        ("filter a.jpg b.jpg blur 3", "filter a.jpg b.jpg blur:3"),
        ("--home blur filter a.jpg blur 3 --as oil", "--home blur filter a.jpg blur:3 --as oil"),
        ("filter --all brightness -20 --min-rating 4", "filter --all lightness:-20 --min-rating 4"),
        ("filter a.jpg oil+blur 3+flip v", "filter a.jpg oil:auto+blur:3+flip:v"),
        ("filter a.jpg crop 1 2 30 40", "filter a.jpg crop:1,2,30,40"),
        ("filter a.jpg background sea.jpg", "filter a.jpg background:sea.jpg"),
        ("preview blur -o oil backdrop:blur 9", "preview blur -o oil backdrop:blur:9"),
        ("apply a.jpg b.jpg resize 80x60", "apply a.jpg b.jpg resize:80x60"),
        (
            "stage propose blur 3 style sepia style ink",
            "stage propose blur:3 style:starry look:sepia style:ink",
        ),
        ("stage vote sharpen 2", "stage vote sharpen:2,auto"),
        ("filter a.jpg sepia+blur --lab here", "filter a.jpg look:sepia+blur:2 --lab here"),
        ("filter a.jpg greyscale", "filter a.jpg grayscale"),
        (
            "stage propose black and white sepia + vignette rotate left more contrast",
            "stage propose grayscale look:sepia+vignette:50 rotate:270 curve:30",
        ),
        ("stage propose blur background", "stage propose blur:auto background:white"),
    ] {
        assert_eq!(spelled_out(typed), strict);
    }
    assert_eq!(open_form("blur 3 + backdrop oil").unwrap(), "blur:3+backdrop:oil:4");
}

#[test]
fn names_algorithms_and_other_commands_are_left_alone() {
    for line in [
        "filter a.jpg blur 3 invert",
        "filter a.jpg background invert",
        "filter a.jpg invert+clahe",
        "filter a.jpg background dream:fog+blur --lab blur",
        "filter a.jpg sketch --lab here",
        "stage open blur",
        "get-images --filter blur",
        "say filter a.jpg blur 3",
    ] {
        assert_eq!(spelled_out(line), line);
    }
}

#[test]
fn an_option_of_imagemagick_is_refused_with_the_words_that_work() {
    let hint_for = |line: &str| {
        let words: Vec<OsString> = line.split(' ').map(OsString::from).collect();
        let error = refuse_dashed_filter(&words, || parser_for(Spelling::Shell)).err()?;
        Some(crate::cli::usage::failure(&error, Spelling::Shell).hint)
    };

    for (line, words) in [
        ("filter a.jpg -resize 50%", "type resize 50% instead"),
        ("filter a.jpg -rotate -90", "type rotate -90 instead"),
        ("apply a.jpg -auto-level b.jpg", "type auto-level instead"),
        ("preview a.jpg -flip", "type flip v instead"),
        ("filter a.jpg -crop 800x600+100+50", "crop:100,50,800,600"),
    ] {
        assert!(hint_for(line).unwrap().contains(words), "{line}");
    }
    for line in
        ["filter a.jpg blur -atrip", "filter a.jpg sepia --rotate", "filter -- -blur sepia", "say -blur"]
    {
        assert_eq!(hint_for(line), None, "{line}");
    }
}
