//! Decides whether a reply contains the text that a story expects.
//!
//! The comparison leaves out what differs between two runs or two screens: how much space stands between words, and the random
//! digits of a device in a dot. So `alice/10a0:20` is also found as `alice:20`. An ellipsis stands for any text in a line.

use unicode_normalization::UnicodeNormalization as _;

/// Fewest digits by which a dot names a device.
const DEVICE_DIGITS_MIN: usize = 4;

/// Whether some line of the reply has the expected text.
pub fn reply_contains(reply: &str, expected: &str) -> bool {
    let expected = normal_form(expected);

    // An empty reply has one empty line here, so that a lone ellipsis matches it.
    reply.split('\n').any(|line| has_parts_in_order(&normal_form(line), expected.split('…')))
}

fn has_parts_in_order<'a>(line: &str, parts: impl Iterator<Item = &'a str>) -> bool {
    let mut rest = line;
    for part in parts {
        let Some((_, after)) = rest.split_once(part.trim()) else { return false };
        rest = after;
    }
    true
}

fn normal_form(line: &str) -> String {
    let line: String = line.replace("...", "…").nfc().collect();
    line.split_whitespace().map(without_device_digits).collect::<Vec<_>>().join(" ")
}

/// Makes `alice:20` of `alice/10a0:20`, and leaves other words as they are.
fn without_device_digits(word: &str) -> String {
    let Some((user, rest)) = word.split_once('/') else { return word.to_owned() };
    let Some((digits, seq)) = rest.split_once(':') else { return word.to_owned() };

    let is_device = digits.len() >= DEVICE_DIGITS_MIN && digits.chars().all(|c| c.is_ascii_hexdigit());
    if is_device { format!("{user}:{seq}") } else { word.to_owned() }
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
    fn all_else_does() {
        for expected in ["3 images", "Trip", "alice:21", "images ... trip", "trip ... clock"] {
            assert!(!reply_contains(REPLY, expected), "{expected}");
        }
    }
}
