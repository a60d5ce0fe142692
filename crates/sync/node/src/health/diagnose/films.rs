//! The check of the command `doctor` whether films can be shown.

use messages::Failure;
use terminal::human;

use super::Diagnosis;

/// What `doctor` has found out about films.
#[derive(Debug, Default)]
pub struct FilmCheck {
    pub lacks_ffmpeg: bool,
    /// What an installed ffmpeg lacks to write films.
    pub missing_encoder: Option<Failure>,
    /// The names of the entries that lack a preview.
    pub without_preview: Vec<String>,
}

/// Whoever has no films needs no ffmpeg, so that alone is named, but is no problem.
pub(super) fn check_films(check: &FilmCheck, report: &mut Diagnosis) {
    let bare = format!("no preview of {}", human::list_names(&check.without_preview, 3));
    match (check.lacks_ffmpeg, check.without_preview.is_empty()) {
        (true, false) => report.find("films", "no-ffmpeg", None).explain(
            bare,
            "ffmpeg is not installed here, and no other member has made one",
            "install ffmpeg, and leave calotype running; all members then get the previews",
        ),
        (true, true) => {
            report.pass("films", "ffmpeg is not installed; only videos, AVIF and JPEG XL need it".into())
        }
        (false, false) => report.pass("films", format!("ffmpeg is installed; so far {bare}")),
        (false, true) => {}
    }
    if let Some(failure) = &check.missing_encoder {
        report.pass("films", format!("videos are not converted: {}", failure.message));
    }
}
