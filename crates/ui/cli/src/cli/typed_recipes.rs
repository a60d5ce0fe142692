//! Tests of `arguments/recipe_words.rs` and `arguments/magick_options.rs` that need the parser of all commands.

use std::ffi::OsString;

use crate::cli::names::Spelling;
use crate::cli::parse::{parse_shell, parser_for};
use commands_core::arguments::magick_options;
use commands_core::arguments::recipe_words::{open_form, spell_out};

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
fn options_of_imagemagick_get_the_whole_line_that_works() {
    let words_of = |line: &str| -> Vec<String> { line.split(' ').map(str::to_owned).collect() };
    let hint_for = |line: &str| {
        let error = parse_shell(words_of(&format!("calotype {line}"))).unwrap_err();
        crate::cli::usage::failure_of_line(&error, &words_of(line), Spelling::Shell).hint
    };

    for (options, recipe) in [
        ("-rotate -90", "rotate:-90"),
        ("-resize 800", "resize:800x1000000"),
        ("-auto-orient -thumbnail 800x600>", "resize:800x600"),
        ("-crop 800x600+100+50 +repage", "crop:100,50,800,600"),
        ("-colorspace Gray", "grayscale"),
        ("-flip -flop -negate", "flip:v+flip:h+invert"),
        ("sepia -blur 0x8", "sepia+blur:8"),
        ("-sepia-tone 80% --show", "sepia --show"),
        ("-unsharp 0x2+1.5+0", "sharpen:1.5,2"),
        ("-modulate 110,50", "lightness:10+saturation:-50"),
        ("-brightness-contrast 10x20", "lightness:10+curve:20"),
        ("-level 20%,80%", "levels:51,204"),
        ("-normalize 2024.jpg", "autolevels --as 2024.jpg"),
    ] {
        // Windows has other rules for quotes.
        let hint = hint_for(&format!("filter a.jpg {options}")).replace('"', "");
        assert_eq!(hint, format!("type \0/filter a.jpg {recipe}"));
    }
    assert!(hint_for("filter a.jpg -resize 50%").contains("resize:50%"));
    assert_eq!(hint_for("apply a.jpg -auto-level b.jpg"), "type \0calotype apply a.jpg b.jpg autolevels");
    assert_eq!(hint_for("preview a.jpg -flip b.png"), "type \0/preview a.jpg flip:v --output b.png");
    assert_eq!(hint_for("filter a.jpg -flip -quality 80"), "\0/filters lists the filters");

    for line in [
        "filter a.jpg blur -atrip", "filter a.jpg sepia -show", "filter sepia --match -blur",
        "filter -- -blur sepia", "say filter -blur",
    ] {
        assert!(magick_options::failure(&words_of(line), || parser_for(Spelling::Shell)).is_none(), "{line}");
    }
}
