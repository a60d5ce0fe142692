//! Writes a command with its arguments and flags, for a hint that people can paste.

use terminal::{clean, quote_if_needed};

/// `command` is marked, as in `\0/rateImage`. The arguments get quotes where they need them, and the flags are
/// taken as they are.
pub fn offered_line(command: &str, arguments: &[&str], flags: &[String]) -> String {
    let mut words = vec![command.to_owned()];
    let quoted_arguments = arguments.iter().map(|argument| quote_if_needed(argument));

    // A name that begins with a hyphen has to follow `--`, and no flag may come after that.
    if arguments.iter().any(|argument| clean(argument).starts_with('-')) {
        words.extend_from_slice(flags);
        words.push("--".to_owned());
        words.extend(quoted_arguments);
    } else {
        words.extend(quoted_arguments);
        words.extend_from_slice(flags);
    }
    words.join(" ")
}

/// A flag with its value, such as `--album trip`. `name` is given without hyphens.
pub fn flag_with_value(name: &str, value: &str) -> String {
    // As a word of its own, such a value would count as another flag.
    let separator = if value.starts_with('-') { '=' } else { ' ' };
    format!("--{name}{separator}{}", quote_if_needed(value))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_flag_follows_the_two_hyphens() {
        let flags = [flag_with_value("album", "-x")];

        assert_eq!(offered_line("/rateImage", &["a.jpg", "4"], &flags), "/rateImage a.jpg 4 --album=-x");
        assert_eq!(offered_line("/rateImage", &["-a.jpg", "4"], &flags), "/rateImage --album=-x -- -a.jpg 4");
    }
}
