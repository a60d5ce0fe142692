//! The words in EXIF: its description, and what Windows writes. Cameras use the same fields for notes of their own.

use containers::Source;
use containers::tiff::{MAKE, MODEL, Tiff};

use super::{keywords, plain_text, wide_text};
use crate::Words;
use crate::limits::FIELD_BYTES_MAX;
use crate::words::written_by_a_person;

const DESCRIPTION: u16 = 0x010e;
const RATING: u16 = 0x4746;
const TAKEN: u16 = 0x9003;
const ZONE: u16 = 0x9011;
// Those of Windows.
const TITLE: u16 = 0x9c9b;
const COMMENT: u16 = 0x9c9c;
pub(crate) const KEYWORDS: u16 = 0x9c9e;
const SUBJECT: u16 = 0x9c9f;

/// Their drones put versions and modes into the comment and keywords of Windows.
const DRONE_MAKERS: [&str; 3] = ["dji", "hasselblad", "autel"];
/// Their phones describe a photo by a code for the camera's mode, such as `fbthdr` or `_cuva`.
const MODE_MAKERS: [&str; 2] = ["huawei", "honor"];
/// A description of nothing but these words, the camera's name and numbers is the camera's.
const CAMERA_WORDS: [&str; 20] = [
    "digital", "still", "stillcamera", "camera", "image", "picture", "exif", "jpeg", "jpg", "dcf", "dsc",
    "img", "hdr", "scanner", "screenshot", "untitled", "hellomoto", "binary", "comment", "default",
];

type Exif<'a> = Tiff<'a, dyn Source + 'a>;

pub(super) fn read(exif: Exif<'_>) -> Words {
    let entries: Vec<_> = exif.entries(exif.first_ifd()).collect();
    let entry = |tag| entries.iter().find(|entry| entry.tag == tag);
    let value = |tag| entry(tag).and_then(|entry| exif.value(entry, FIELD_BYTES_MAX)).unwrap_or_default();
    let camera = [MAKE, MODEL]
        .map(|tag| plain_text(&value(tag)).chars().take(64).collect::<String>())
        .join(" ")
        .to_lowercase();
    let is_drone = DRONE_MAKERS.iter().any(|maker| camera.starts_with(maker));
    let of_windows = |tag| match tag {
        COMMENT | KEYWORDS if is_drone => String::new(),
        _ => wide_text(&value(tag)),
    };
    let title = [TITLE, SUBJECT, COMMENT].into_iter().find_map(|tag| written_by_a_person(&of_windows(tag)));
    // A copy of the title may have a `?` for each letter beyond ASCII.
    let is_title =
        |text: &str| title.as_ref().is_some_and(|it| it.replace(|c: char| !c.is_ascii(), "?") == text);
    Words {
        caption: written_by_a_person(&plain_text(&value(DESCRIPTION)))
            .filter(|it| !is_title(it) && !is_by_a_machine(it, &camera)),
        title,
        tags: keywords(&of_windows(KEYWORDS), &[';']),
        rating: entry(RATING)
            .and_then(|entry| exif.number(entry))
            .filter(|it| (1..=5).contains(it))
            .map(f64::from),
        ..Words::default()
    }
}

/// When it was taken, with the day as ISO 8601 spells it.
pub(super) fn taken(exif: Exif<'_>) -> Option<String> {
    let entry = exif.find(exif.exif_ifd()?, TAKEN)?;
    Some(plain_text(&exif.value(&entry, "2019:03:10 12:00:00".len())?).replacen(':', "-", 2))
}

/// The time zone of the camera's clock, as written.
pub(super) fn zone(exif: Exif<'_>) -> Option<String> {
    let entry = exif.find(exif.exif_ifd()?, ZONE)?;
    Some(plain_text(&exif.value(&entry, "+02:00".len())?)).filter(|zone| zone.starts_with(['+', '-']))
}

/// `camera` has maker and model in lower case.
fn is_by_a_machine(text: &str, camera: &str) -> bool {
    fn words(text: &str) -> impl Iterator<Item = &str> {
        text.split(|c: char| !c.is_alphabetic()).filter(|word| !word.is_empty())
    }
    let lower = text.to_lowercase();
    let is_cameras = |word: &str| CAMERA_WORDS.contains(&word) || words(camera).any(|it| it == word);
    let names_camera = words(&lower).next().is_some() && words(&lower).all(is_cameras);
    let is_mode = MODE_MAKERS.iter().any(|maker| camera.starts_with(maker))
        && text.starts_with(|c: char| c.is_lowercase() || c == '_')
        && text.chars().all(|c| c.is_ascii_alphanumeric() || c == '_');
    let is_data = ["{\"", "<?xml", "ImageJ="].iter().any(|head| text.starts_with(head))
        || text.contains(|c: char| c.is_control() && !c.is_whitespace());
    names_camera || is_mode || is_data
}
