//! Reads the text of the gallery's editor, which mixes stored steps with typed words.
//!
//! For a photo that is shown turned by a quarter, the two count different sides. The editor's `flip:h` mirrors the file, whereas
//! somebody who types `mirror` means left and right as they see them.

use super::{Lengths, Misread, PhotoSize, complete, read};

/// What may follow a step in a typed text.
const STEP_ENDS: [char; 4] = ['+', ',', ';', ' '];

/// The steps that a text stands for, all in the sides of the file. Lengths that were left out grow with the photo.
///
/// # Errors
/// The first step that is wrong.
pub fn read_for_editor(text: &str, photo: PhotoSize) -> Result<String, Box<Misread>> {
    let convert = |text: &str| if photo.is_sideways() { with_sides_swapped(text) } else { text.to_owned() };

    // Stored steps are swapped twice, and so stay. Words become steps only in between, and are swapped once.
    let as_seen = convert(text);
    let wording = read(&[&as_seen])?;
    let in_file = convert(&wording.text(Lengths::Growing));

    Ok(complete(&in_file, photo))
}

fn with_sides_swapped(text: &str) -> String {
    let mut swapped = String::new();

    for piece in text.split_inclusive(STEP_ENDS) {
        let step = piece.trim_end_matches(STEP_ENDS);
        swapped.push_str(swap_sides(step).as_deref().unwrap_or(step));
        swapped.push_str(&piece[step.len()..]);
    }
    swapped
}

/// `None` if the step is the same for both directions.
fn swap_sides(step: &str) -> Option<String> {
    match step.split_once(':')? {
        ("flip", "h") => Some("flip:v".to_owned()),
        ("flip", "v") => Some("flip:h".to_owned()),
        ("resize", size) => {
            let (width, height) = size.split_once('x')?;
            let (width, height) = (width.parse::<u32>().ok()?, height.parse::<u32>().ok()?);
            Some(format!("resize:{height}x{width}"))
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_mean_the_sides_that_are_seen_and_stored_steps_stay() {
        let photo = PhotoSize::new(4000, 3000);

        for (text, upright, sideways) in [
            ("mirror", "flip:h", "flip:v"),
            ("flip:h", "flip:h", "flip:h"),
            ("flip:v, mirror", "flip:v+flip:h", "flip:v+flip:v"),
            ("resize 800x600", "resize:800x600", "resize:600x800"),
            ("resize:800x600+invert", "resize:800x600+invert", "resize:800x600+invert"),
        ] {
            assert_eq!(read_for_editor(text, photo.turned(180)).unwrap(), upright, "{text}");
            assert_eq!(read_for_editor(text, photo.turned(90)).unwrap(), sideways, "{text}");
        }
    }
}
