//! Cuts a text into the pieces of the model's vocabulary, as SentencePiece's Unigram model does: of all ways to cut a word, it takes
//! the one whose pieces have the highest sum of scores.

use std::collections::HashMap;
use std::io;

use serde::Deserialize;
use unicode_normalization::UnicodeNormalization as _;

/// The model always reads so many tokens.
pub(crate) const TEXT_TOKENS: usize = 64;
/// Ends a text, and fills it up.
const END: usize = 1;
/// A character that is in no piece is spelled by the tokens of its bytes, which start here.
const FIRST_BYTE: usize = 3;
const FIRST_PIECE: usize = FIRST_BYTE + 256;
/// Such a character has a score that is so much below the lowest one.
const UNKNOWN_PENALTY: f64 = 10.0;
/// Stands before each word.
const WORD_START: char = '▁';

pub(crate) struct Tokenizer {
    /// With token and score.
    pieces: HashMap<String, (usize, f64)>,
    piece_bytes_max: usize,
    unknown_score: f64,
}

/// The best way to cut a word up to some place.
#[derive(Clone, Copy)]
struct Cut {
    score: f64,
    last_piece_start: usize,
}

impl Tokenizer {
    /// Reads a `tokenizer.json`.
    pub(crate) fn parse(json: &[u8]) -> io::Result<Tokenizer> {
        #[derive(Deserialize)]
        struct File {
            model: Unigram,
        }
        #[derive(Deserialize)]
        struct Unigram {
            vocab: Vec<(String, f64)>,
        }
        let vocabulary = serde_json::from_slice::<File>(json)?.model.vocab.into_iter().enumerate();
        let pieces: HashMap<_, _> =
            vocabulary.skip(FIRST_PIECE).map(|(token, (piece, score))| (piece, (token, score))).collect();
        Ok(Tokenizer {
            piece_bytes_max: pieces.keys().map(String::len).max().unwrap_or(0),
            unknown_score: pieces.values().map(|(_, score)| *score).fold(0.0, f64::min) - UNKNOWN_PENALTY,
            pieces,
        })
    }

    /// `None` if no letter or digit of the text is in the vocabulary. The model would make a vector of that too, but without meaning.
    pub(crate) fn tokens(&self, text: &str) -> Option<[usize; TEXT_TOKENS]> {
        let is_dropped = |char: &char| char.is_ascii_punctuation() && !"/<>".contains(*char);
        let lower_case = text.chars().flat_map(char::to_lowercase);
        let text: String = lower_case.filter(|char| !is_dropped(char)).nfkc().collect();
        let (mut tokens, mut has_meaning) = (Vec::new(), false);
        for word in text.split_whitespace() {
            for piece in self.cut(&format!("{WORD_START}{word}")) {
                if let Some((token, _)) = self.pieces.get(piece) {
                    tokens.push(*token);
                    has_meaning |= piece.contains(char::is_alphanumeric);
                } else {
                    tokens.extend(piece.bytes().map(|byte| FIRST_BYTE + usize::from(byte)));
                }
            }
        }
        tokens.truncate(TEXT_TOKENS - 1);
        has_meaning.then(|| std::array::from_fn(|index| tokens.get(index).copied().unwrap_or(END)))
    }

    /// Cuts a word into pieces and unknown characters.
    fn cut<'a>(&self, word: &'a str) -> Vec<&'a str> {
        let mut best = vec![Cut { score: f64::NEG_INFINITY, last_piece_start: 0 }; word.len() + 1];
        best[0].score = 0.0;
        for (start, char) in word.char_indices() {
            let shortest = start + char.len_utf8();
            for end in shortest..=shortest.max(start + self.piece_bytes_max) {
                let known =
                    word.get(start..end).and_then(|piece| self.pieces.get(piece)).map(|(_, score)| *score);
                if let Some(score) = known.or((end == shortest).then_some(self.unknown_score))
                    && best[start].score + score > best[end].score
                {
                    best[end] = Cut { score: best[start].score + score, last_piece_start: start };
                }
            }
        }
        let (mut pieces, mut end) = (Vec::new(), word.len());
        while end > 0 {
            let start = best[end].last_piece_start;
            pieces.push(&word[start..end]);
            end = start;
        }
        pieces.reverse();
        pieces
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PIECES: [(&str, f64); 6] =
        [("▁", -1.0), ("▁sun", -2.0), ("▁suns", -3.0), ("set", -2.0), ("et", -2.0), ("▁fin", -2.0)];

    /// The tokens before the end, with the first of `PIECES` as 1000.
    fn tokens(text: &str) -> Option<Vec<usize>> {
        let vocab = [vec![("", 0.0); FIRST_PIECE], PIECES.to_vec()].concat();
        let json = serde_json::json!({ "model": { "vocab": vocab } }).to_string();
        let tokens = Tokenizer::parse(json.as_bytes()).unwrap().tokens(text)?;
        let renumber = |token: usize| token.checked_sub(FIRST_PIECE).map_or(token, |piece| 1000 + piece);
        Some(tokens.into_iter().take_while(|token| *token != END).map(renumber).collect())
    }

    #[test]
    fn the_best_cut_wins_over_the_longest_piece() {
        assert_eq!(tokens("sunset suns").unwrap(), [1001, 1003, 1002]);
    }

    #[test]
    fn case_punctuation_and_ligatures_do_not_count() {
        assert_eq!(tokens(" SUN-set,\t\u{fb01}n!").unwrap(), [1001, 1003, 1005]);
    }

    #[test]
    fn unknown_characters_are_bytes_and_mean_nothing_alone() {
        assert_eq!(tokens("sun é").unwrap(), [1001, 1000, 3 + 0xc3, 3 + 0xa9]);
        for text in ["", " ?! ", "é 犬"] {
            assert_eq!(tokens(text), None, "{text}");
        }
    }

    #[test]
    fn a_long_text_keeps_its_end_mark() {
        for words in [TEXT_TOKENS - 1, TEXT_TOKENS, 10_000] {
            assert_eq!(tokens(&"sun ".repeat(words)).unwrap().len(), TEXT_TOKENS - 1);
        }
    }
}
