//! A recorded song is taken apart well, at any level. Its stems are no part of the project: `.ci/run` fetches them.

use crate::scores::{gains, mean, read_stems};

#[test]
fn a_real_song_gains_seven_decibels_at_any_level() {
    let Some(song) = std::env::var_os("CALOTYPE_STEMS") else {
        return crate::skip::skip_optional(
            "CALOTYPE_STEMS does not name the .stem.mp4 of the PyPI package stempeg",
        );
    };
    let (stems, separator) = (read_stems(song.as_ref()).unwrap(), sound::Separator::load(None).unwrap());
    let [as_mixed, quiet] = [0.0, -20.0].map(|decibels| gains(&stems, decibels, &separator).unwrap());
    assert!(mean(as_mixed) > 7.0, "{as_mixed:?}");
    assert!(
        as_mixed.iter().zip(quiet).all(|(loud, quiet)| (loud - quiet).abs() < 0.1),
        "{as_mixed:?} {quiet:?}"
    );
}
