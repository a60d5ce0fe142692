//! Decides whether a reply contains the text that a story expects.
//!
//! The comparison leaves out what differs between two runs or two screens: how much space stands between words, and the random
//! digits of a device in a dot. So `alice/10a0:20` is also found as `alice:20`. An ellipsis stands for any text in a line. A match
//! never begins or ends inside a word or a number, except where an ellipsis touches it.

use unicode_normalization::UnicodeNormalization as _;

/// Fewest digits by which a dot names a device.
const DEVICE_DIGITS_MIN: usize = 4;
/// Fewest digits by which a reply names a change, a device or a digest.
const ID_DIGITS_MIN: usize = 8;
/// The characters of the lanes in `/log --graph`.
const LANES: &str = "│├┤┬┴┼╭╮╰╯─";

/// Whether some line of the reply has the expected text.
pub(crate) fn reply_contains(reply: &str, expected: &str) -> bool {
    let expected = normal_form(expected);
    let parts: Vec<&str> = expected.split('…').collect();

    // An empty reply has one empty line here, so that a lone ellipsis matches it.
    reply.split('\n').any(|line| has_parts_in_order(&normal_form(line), &parts))
}

fn has_parts_in_order(line: &str, parts: &[&str]) -> bool {
    let mut position = 0;

    for (index, part) in parts.iter().enumerate().filter(|(_, part)| !part.trim().is_empty()) {
        let begins_word = index == 0 || part.starts_with(' ');
        let ends_word = index == parts.len() - 1 || part.ends_with(' ');
        let part = part.trim();

        let fits_at = |start: &usize| {
            let (before, rest) = line.split_at(*start);
            let Some(after) = rest.strip_prefix(part) else { return false };

            let has_torn_start = is_inside_word(before, rest) || is_inside_file_name(before, part);
            let has_torn_end = is_inside_word(&line[..start + part.len()], after);
            !(begins_word && has_torn_start || ends_word && has_torn_end)
        };
        let mut starts = (position..line.len()).filter(|start| line.is_char_boundary(*start));
        let Some(start) = starts.find(fits_at) else { return false };

        position = start + part.len();
    }
    true
}

/// Whether the place between these two texts is inside a word, or inside a number such as `3.50` or `1,200`.
fn is_inside_word(before: &str, after: &str) -> bool {
    // Chinese and Japanese, which begin here, have no spaces between their words.
    let is_in_word = |c: char| (c.is_alphanumeric() || c == '_') && c < '\u{2e80}';
    if before.ends_with(is_in_word) && after.starts_with(is_in_word) {
        return true;
    }

    let is_digit = |c: char| c.is_ascii_digit();
    let (whole, fraction) = match before.strip_suffix(['.', ',']) {
        Some(whole) => (whole, Some(after)),
        None => (before, after.strip_prefix(['.', ','])),
    };
    whole.ends_with(is_digit) && fraction.is_some_and(|fraction| fraction.starts_with(is_digit))
}

/// Whether a text begins with a file's name, and what stands before it makes that a longer one, as `old-` does with `cat.jpg`.
fn is_inside_file_name(before: &str, text: &str) -> bool {
    let first_word = text.split(' ').next().unwrap_or_default();
    let has_ending =
        first_word.rsplit_once('.').is_some_and(|(_, ending)| ending.starts_with(char::is_alphabetic));

    has_ending && before.strip_suffix(['-', '.']).is_some_and(|stem| stem.ends_with(char::is_alphanumeric))
}

/// A text without what differs each time that a session is played: ids, dates and times, and the lanes of a graph, in which
/// concurrent changes may swap places.
pub(crate) fn without_what_varies(text: &str) -> String {
    let is_id = |word: &str| word.len() >= ID_DIGITS_MIN && word.chars().all(|c| c.is_ascii_hexdigit());

    let lasting_form = |word: &str| {
        let core = word.trim_matches(|c: char| !c.is_alphanumeric());
        let shape = core.replace(|c: char| c.is_ascii_digit(), "0");

        if let Some((user, _)) = core.split_once('/').filter(|(_, digits)| is_device(digits)) {
            return word.replace(core, user);
        }
        match shape.as_str() {
            "0000-00-00" | "00:00" | "00:00:00" => word.replace(core, "TIME"),
            _ if is_id(core) => word.replace(core, "ID"),
            _ => word.replace(|c| LANES.contains(c), ""),
        }
    };
    let lasting_line = |line: &str| line.split_whitespace().map(lasting_form).collect::<Vec<_>>().join(" ");
    text.lines().map(lasting_line).collect::<Vec<_>>().join("\n")
}

pub(crate) fn normal_form(line: &str) -> String {
    let line: String = line.replace("...", "…").nfc().collect();
    line.split_whitespace().map(without_device_digits).collect::<Vec<_>>().join(" ")
}

/// Makes `alice:20` of `alice/10a0:20`, and leaves other words as they are.
fn without_device_digits(word: &str) -> String {
    let Some((user, rest)) = word.split_once('/') else { return word.to_owned() };
    let Some((digits, seq)) = rest.split_once(':') else { return word.to_owned() };

    if is_device(digits) { format!("{user}:{seq}") } else { word.to_owned() }
}

fn is_device(digits: &str) -> bool {
    digits.len() >= DEVICE_DIGITS_MIN && digits.chars().all(|c| c.is_ascii_hexdigit())
}

#[cfg(test)]
mod tests {
    use super::*;

    const REPLY: &str = "trip: 2 images\nclock    alice/10a0:20  bob/01f3:2\ncafe\u{301}.jpg  3.50 (2)\n";

    #[test]
    fn spaces_and_the_digits_of_devices_do_not_matter() {
        for expected in ["2 images", "clock alice:20 bob/ffff:2", "café.jpg ... (2)", "trip…images", "..."]
        {
            assert!(reply_contains(REPLY, expected), "{expected}");
        }
    }

    #[test]
    fn a_match_keeps_words_numbers_and_names_whole() {
        let reply = "18 images 1,200 B  alice:21  old-cat.sepia.jpg 3.50 家族写真 18 of 8";

        for expected in [
            "8 images", "... 8 images", "18 image", "200 B", "alice:2", "cat.sepia.jpg", "sepia.jpg", "3",
            "50",
        ] {
            assert!(!reply_contains(reply, expected), "{expected}");
        }
        for expected in ["18 images", "18 ima...", "...8 images", "sepia", "old-cat", "3.50", "写真", "8"] {
            assert!(reply_contains(reply, expected), "{expected}");
        }
    }

    #[test]
    fn all_else_does() {
        for expected in ["3 images", "Trip", "alice:21", "images ... trip", "trip ... clock"] {
            assert!(!reply_contains(REPLY, expected), "{expected}");
        }
    }
}
