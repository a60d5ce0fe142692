//! Decides whether what has happened in a step is what the lines below its prompt expect.
//!
//! This file and `matching.rs` use nothing else of the program, so that a test can judge recorded replies with them.

use super::matching::{normal_form, reply_contains, without_what_varies};

/// What stands between a peer's name and its news.
pub(crate) const SEES: &str = " sees:";
/// What stands before the advice that a real prompt gives after a reply.
pub(crate) const NEXT_STEP: &str = "Next: ";
/// Most lines into which a terminal is taken to have folded one piece of news.
const NEWS_ROWS_MAX: usize = 6;

/// A line of a story without a prompt.
#[derive(Debug, PartialEq)]
pub(crate) enum Expectation<'a> {
    InReply(&'a str),
    /// `! TEXT`
    NotInReply(&'a str),
    /// `bob sees: TEXT`
    News {
        peer: &'a str,
        text: &'a str,
    },
}

impl<'a> Expectation<'a> {
    pub(crate) fn read(line: &'a str) -> Self {
        let Some((first_word, rest)) = line.split_once(char::is_whitespace) else {
            return Self::InReply(line);
        };
        let rest = rest.trim_start();

        match rest.strip_prefix(SEES.trim_start()) {
            _ if first_word == "!" => Self::NotInReply(rest),
            Some(text) if !first_word.ends_with(':') => {
                Self::News { peer: first_word, text: text.trim_start() }
            }
            _ => Self::InReply(line),
        }
    }
}

/// One line of news, and who has got it.
#[derive(Debug, Clone, PartialEq, serde::Serialize, serde::Deserialize)]
pub(crate) struct NewsLine {
    pub peer: String,
    pub text: String,
}

/// What has happened in a step.
pub(crate) struct Observed<'a> {
    pub typed: &'a str,
    pub reply: &'a str,
    pub has_failed: bool,
    /// The news that all peers have got since the step began.
    pub news: &'a [NewsLine],
    /// Only if the story was pasted from terminals: the news that can stand between this prompt and the next one.
    pub pasted_news: Option<&'a [NewsLine]>,
}

/// Why a step is false.
#[derive(Debug, PartialEq)]
pub(crate) enum Mismatch {
    /// The command has failed, and no line expects that.
    UnexpectedError,
    /// The position of the first line that is not true.
    Line(usize),
}

impl Observed<'_> {
    pub(crate) fn judge(&self, lines: &[&str]) -> Result<(), Mismatch> {
        let mut expects_error = false;

        let mut position = 0;
        while let Some(line) = lines.get(position) {
            // A terminal shows news without saying whose it is.
            if let Some(row_count) = self.rows_of_pasted_news(&lines[position..]) {
                position += row_count;
                continue;
            }

            let is_true = match Expectation::read(line) {
                // Which advice a prompt gives depends on what it has advised before.
                Expectation::InReply(text) if self.pasted_news.is_some() && text.starts_with(NEXT_STEP) => {
                    true
                }
                Expectation::InReply(text) => {
                    expects_error |= self.names_error(text);
                    self.contains(self.reply, text)
                }
                Expectation::NotInReply(text) => !reply_contains(self.reply, text),
                Expectation::News { peer, text } => {
                    let mut own_news =
                        self.news.iter().filter(|news| news.peer.to_lowercase() == peer.to_lowercase());
                    own_news.any(|news| self.contains(&news.text, text))
                }
            };
            if !is_true {
                return Err(Mismatch::Line(position));
            }
            position += 1;
        }

        if self.has_failed && !expects_error { Err(Mismatch::UnexpectedError) } else { Ok(()) }
    }

    fn contains(&self, printed: &str, expected: &str) -> bool {
        if reply_contains(printed, expected) {
            return true;
        }
        self.pasted_news.is_some()
            && reply_contains(&without_what_varies(printed), &without_what_varies(expected))
    }

    /// Whether a text shows that the story counts on a failure. An error repeats what was typed, and its hint may name other
    /// images, so neither is enough.
    fn names_error(&self, text: &str) -> bool {
        if normal_form(text) == "…" {
            return true;
        }

        let mut words = text.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty());
        let has_own_word = words.any(|word| !reply_contains(self.typed, word));

        let mut lines =
            self.reply.lines().filter(|line| !line.starts_with("hint:") || text.starts_with("hint:"));
        has_own_word && lines.any(|line| self.contains(line, text))
    }

    /// How many of the first lines are together one whole piece of pasted news.
    fn rows_of_pasted_news(&self, lines: &[&str]) -> Option<usize> {
        let pasted_news = self.pasted_news?;

        (1..=lines.len().min(NEWS_ROWS_MAX)).find(|count| {
            let joined = normal_form(&lines[..*count].join(" "));
            pasted_news.iter().any(|news| normal_form(&news.text) == joined)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const FAILED: Observed<'_> = Observed {
        typed: "/info dog.jpg",
        reply: "error: no image \"dog.jpg\" in trip\nhint: did you mean fog.jpg?\n",
        has_failed: true,
        news: &[],
        pasted_news: None,
    };

    #[test]
    fn a_failure_passes_only_if_the_story_names_it() {
        for lines in [&[][..], &["dog.jpg"], &["\"dog.jpg\""], &["fog.jpg"], &["! cat.jpg"]] {
            assert_eq!(FAILED.judge(lines), Err(Mismatch::UnexpectedError), "{lines:?}");
        }
        for lines in [
            &["..."][..],
            &["error:"],
            &["no image \"dog.jpg\""],
            &["hint: did you"],
            &["dog.jpg", "no image"],
        ] {
            assert_eq!(FAILED.judge(lines), Ok(()), "{lines:?}");
        }
    }

    #[test]
    fn news_is_no_part_of_the_reply_and_belongs_to_one_peer() {
        let news = [NewsLine { peer: "bob".to_owned(), text: "alice added dog.jpg".to_owned() }];
        let written =
            Observed { reply: "cat.jpg  1a2b3c4d 12:30\n", has_failed: false, news: &news, ..FAILED };

        assert_eq!(written.judge(&["cat.jpg", "! dog.jpg", "Bob sees: added dog.jpg"]), Ok(()));
        for line in
            ["alice added dog.jpg", "carol sees: dog.jpg", "! cat.jpg", "cat.jpg ffffffff", "Next: /log"]
        {
            assert_eq!(written.judge(&[line]), Err(Mismatch::Line(0)), "{line}");
        }

        let pasted = Observed { pasted_news: Some(&news), ..written };
        assert_eq!(pasted.judge(&["cat.jpg ffffffff 09:15", "Next: /log", "alice added", "dog.jpg"]), Ok(()));
        assert_eq!(pasted.judge(&["cat.jpg", "dog.jpg"]), Err(Mismatch::Line(1)));
    }
}
