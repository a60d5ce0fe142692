//! Finds the one line that was meant by a refused one. The prompt puts it into the input, where Enter runs it.

use cli::api::{Cause, Failure, marks};
use cli::ui::quote_if_needed;

/// `None` if the failure knows no such line, or several.
pub(super) fn corrected_line(line: &str, failure: &Failure) -> Option<String> {
    // Running the line again would repeat the part that was done.
    if failure.has_reply() {
        return None;
    }
    if let Some(Cause::Correction { line }) = failure.cause() {
        return Some(marks::without_marks(line));
    }

    // The rest of the line stays as it was typed, with its quotes. Of two equal words, either may be the wrong one.
    let (typed, meant) = failure.misspelling()?;
    let words: Vec<&str> = line.split(' ').collect();
    if words.iter().filter(|word| **word == typed).count() != 1 {
        return None;
    }

    let meant = quote_if_needed(meant);
    let words: Vec<&str> =
        words.into_iter().map(|word| if word == typed { meant.as_str() } else { word }).collect();
    Some(words.join(" "))
}

#[cfg(test)]
mod tests {
    use cli::api::Code;

    use super::*;

    #[test]
    fn only_a_word_that_stands_once_is_replaced() {
        let hint = cli::did_you_mean("lake", &["lake 2.jpg".to_owned()], "");
        let failure = Failure::new(Code::NotFound, "", hint);

        let corrected = corrected_line("/caption lake Anna's lakes", &failure);
        assert_eq!(corrected, Some(format!("/caption {} Anna's lakes", quote_if_needed("lake 2.jpg"))));
        assert_eq!(corrected_line("/tag lake lake", &failure), None);
    }
}
