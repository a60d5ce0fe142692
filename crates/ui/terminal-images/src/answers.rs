//! The questions to a terminal, and what its answers mean. All but Kitty's are from "XTerm Control Sequences".

/// Asks for the terminal's name (XTVERSION), and for the size of a character in pixels.
pub(crate) const FIRST_QUESTIONS: &str = "\x1b[>q\x1b[16t";
/// Asks for the primary device attributes. Every terminal answers this, and answers in order, so it ends each round of questions.
pub(crate) const LAST_QUESTION: &str = "\x1b[c";
/// Asks whether a picture of one pixel would be taken by Kitty's protocol.
const KITTY_QUESTION: &str = "\x1b_Gi=31,s=1,v=1,a=q,t=d,f=24;AAAA\x1b\\";
/// Asks how many colours a sixel picture may have, and how large it may be (XTSMGRAPHICS).
const SIXEL_QUESTIONS: &str = "\x1b[?1;1;0S\x1b[?2;4;0S";
/// Asks for 256 colours. An xterm that plays a VT340 starts with 16.
pub(crate) const MORE_COLORS_REQUEST: &str = "\x1b[?1;3;256S";

/// What a terminal has said about itself.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Answers {
    /// In small letters, such as `kitty(0.26.5)`; empty if it did not say.
    pub name: String,
    pub knows_kitty: bool,
    pub knows_sixel: bool,
    pub cell_pixels: Option<(usize, usize)>,
    pub sixel_colors: Option<usize>,
    pub sixel_pixels_max: Option<(usize, usize)>,
    /// Whether the questions went past tmux, to the terminal around it.
    pub is_behind_tmux: bool,
}

impl Answers {
    /// Notes an answer. Returns whether it is that to [`LAST_QUESTION`].
    pub(crate) fn note(&mut self, answer: &str) -> bool {
        if let Some(attributes) = numbers_between(answer, "[?", 'c') {
            // The first number is the terminal's class; the others are what it can do.
            self.knows_sixel = attributes.iter().skip(1).any(|attribute| *attribute == 4);
            return true;
        }

        if let Some(name) = answer.strip_prefix("P>|") {
            self.name = name.to_lowercase();
        } else if answer == "_Gi=31;OK" {
            self.knows_kitty = true;
        } else if let Some(&[6, height @ (1..), width @ (1..)]) = numbers_between(answer, "[", 't').as_deref()
        {
            self.cell_pixels = Some((width, height));
        }

        // The first number says what was asked, and the second is 0 for success.
        match numbers_between(answer, "[?", 'S').as_deref() {
            Some(&[1, 0, colors @ (2..)]) => self.sixel_colors = Some(colors),
            Some(&[2, 0, width @ (1..), height @ (1..)]) => self.sixel_pixels_max = Some((width, height)),
            _ => {}
        }
        false
    }

    /// The questions that are safe to ask after the first answers. Other terminals would print Kitty's as text or make it their
    /// title, and would scroll for those about sixel.
    pub(crate) fn further_questions(&self) -> String {
        let mut questions = String::new();
        if !self.name.is_empty() && !self.is_tmux() {
            questions.push_str(KITTY_QUESTION);
        }
        if self.knows_sixel {
            questions.push_str(SIXEL_QUESTIONS);
        }
        questions
    }

    pub(crate) fn is_tmux(&self) -> bool {
        self.name.starts_with("tmux")
    }
}

/// The numbers of an answer such as `[?62;4c`.
fn numbers_between(answer: &str, start: &str, end: char) -> Option<Vec<usize>> {
    let numbers = answer.strip_prefix(start)?.strip_suffix(end)?.split(';');
    // Kitty ends its list with a semicolon.
    numbers.filter(|number| !number.is_empty()).map(|number| number.parse().ok()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_answers_of_xterm_are_read() {
        let mut answers = Answers::default();
        for answer in ["P>|XTerm(379)", "[6;17;9t", "[?1;0;16S", "[?2;0;1000;900S", "[?2;3;0S", "[6;0;0t"] {
            assert!(!answers.note(answer));
        }
        assert!(answers.note("[?63;1;2;4;6;9;15;16;22;28c"));

        let expected = Answers {
            name: "xterm(379)".into(),
            knows_sixel: true,
            cell_pixels: Some((9, 17)),
            sixel_colors: Some(16),
            sixel_pixels_max: Some((1000, 900)),
            ..Answers::default()
        };
        assert_eq!(answers, expected);
    }

    #[test]
    fn a_plain_terminal_gets_no_question_that_it_would_print() {
        for attributes in ["[?1;2c", "[?62;c", "[?4;6c"] {
            let mut answers = Answers::default();
            assert!(answers.note(attributes));
            assert_eq!(answers.further_questions(), "");
        }
    }
}
