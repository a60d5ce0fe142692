//! Takes apart what a terminal sends: keys, pasted text, and answers to questions.
//!
//! All but plain characters come as escape sequences (ECMA-48). A sequence that is not understood is dropped as a whole, so that its
//! letters never count as keys.

const ESC: u8 = 0x1b;
const BEL: u8 = 0x07;
/// Longest sequence that is kept, in bytes. The rest of a longer one is dropped.
const SEQUENCE_BYTES_MAX: usize = 256;

/// A key that was pressed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[allow(missing_docs, reason = "they are the names of the keys")]
pub enum Key {
    Char(char),
    /// Ctrl with this small letter.
    Ctrl(char),
    Enter,
    Escape,
    Backspace,
    Delete,
    Up,
    Down,
    Left,
    Right,
    Home,
    End,
    PageUp,
    PageDown,
}

/// One thing that the terminal has sent.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Input {
    /// A key.
    Key(Key),
    /// A character of a text that was pasted. Terminals tell that only to a program that has asked for it.
    Pasted(char),
    /// The window has got the focus (`true`) or lost it.
    Focus(bool),
    /// Any other sequence, without the escape character at its start and without a string's terminator: `[?62;4c`, `P>|foot(1.2)`.
    Answer(String),
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
enum State {
    #[default]
    Start,
    /// After an escape character.
    Escape,
    /// After an escape character and a pause. It has counted as the key, but on a slow connection the rest of a sequence may
    /// still follow.
    LoneEscape,
    /// Within a sequence that ends with a letter or the like, as those of arrows do.
    Control,
    /// Within a string, which ends with `ESC \` or BEL.
    Text,
    /// After an escape character within a string.
    TextEscape,
    /// Within a character of several bytes.
    Character,
}

/// Gets the bytes of a terminal one by one, so that its caller never has to read further than one key.
#[derive(Debug, Default)]
pub struct Parser {
    state: State,
    bytes: Vec<u8>,
    is_pasting: bool,
}

impl Parser {
    /// Takes the next byte. Returns what it completes.
    pub fn push(&mut self, byte: u8) -> Option<Input> {
        match (self.state, byte) {
            (State::Text, ESC) => self.state = State::TextEscape,
            (State::Text, BEL) | (State::TextEscape, _) => return Some(Input::Answer(self.take_text())),
            (State::Escape, ESC) => return self.key(Key::Escape),
            (_, ESC) => self.begin(State::Escape, None),
            (State::Escape | State::LoneEscape, b'[' | b'O') => self.begin(State::Control, Some(byte)),
            (State::Escape | State::LoneEscape, b'P' | b'_' | b']') => self.begin(State::Text, Some(byte)),
            // Alt with a key, or Escape and the next key in quick succession. To be safe, only the harmless one counts.
            (State::Escape, _) => {
                self.state = State::Start;
                return self.key(Key::Escape);
            }
            // The Linux console sends its function keys with a second bracket.
            (State::Control, b'[') if self.bytes == b"[" => self.keep(byte),
            (State::Control, 0x40..=0x7e) => {
                self.keep(byte);
                let sequence = self.take_text();
                return self.read_control(sequence);
            }
            (State::Control | State::Text, 0x20..) => self.keep(byte),
            (State::Character, 0x80..=0xbf) => return self.continue_character(byte),
            (_, 0xc0..) => self.begin(State::Character, Some(byte)),
            _ => {
                self.state = State::Start;
                return self.key(single_byte_key(byte)?);
            }
        }
        None
    }

    /// Says that no byte has come for a moment. Only that tells the Escape key from the start of a sequence.
    pub fn pause(&mut self) -> Option<Input> {
        if self.state == State::Escape {
            self.state = State::LoneEscape;
            return self.key(Key::Escape);
        }
        // Alt-P, for example, looks like the start of a string that would never end.
        if self.state == State::Text && self.bytes.len() == 1 {
            self.begin(State::Start, None);
        }
        None
    }

    fn begin(&mut self, state: State, first_byte: Option<u8>) {
        self.state = state;
        self.bytes.clear();
        self.bytes.extend(first_byte);
    }

    fn keep(&mut self, byte: u8) {
        if self.bytes.len() < SEQUENCE_BYTES_MAX {
            self.bytes.push(byte);
        }
    }

    fn take_text(&mut self) -> String {
        let text = String::from_utf8_lossy(&self.bytes).into_owned();
        self.begin(State::Start, None);
        text
    }

    fn continue_character(&mut self, byte: u8) -> Option<Input> {
        self.bytes.push(byte);

        // The first byte of a character in UTF-8 begins with as many ones as the character has bytes.
        let length = self.bytes[0].leading_ones() as usize;
        if self.bytes.len() < length {
            return None;
        }
        let character = self.take_text().chars().next()?;
        self.key(Key::Char(character))
    }

    fn key(&self, key: Key) -> Option<Input> {
        if !self.is_pasting {
            return Some(Input::Key(key));
        }
        match key {
            Key::Char(character) => Some(Input::Pasted(character)),
            Key::Enter => Some(Input::Pasted(' ')),
            // This must work even if the end of the pasted text never comes.
            Key::Ctrl('c') => Some(Input::Key(key)),
            _ => None,
        }
    }

    fn read_control(&mut self, sequence: String) -> Option<Input> {
        let key = match sequence.as_str() {
            "[200~" | "[201~" => {
                self.is_pasting = sequence == "[200~";
                return None;
            }
            "[I" => return Some(Input::Focus(true)),
            "[O" => return Some(Input::Focus(false)),
            "[A" | "OA" => Key::Up,
            "[B" | "OB" => Key::Down,
            "[C" | "OC" => Key::Right,
            "[D" | "OD" => Key::Left,
            "[H" | "OH" | "[1~" | "[7~" => Key::Home,
            "[F" | "OF" | "[4~" | "[8~" => Key::End,
            "[3~" => Key::Delete,
            "[5~" => Key::PageUp,
            "[6~" => Key::PageDown,
            "OM" => Key::Enter,
            _ => return Some(Input::Answer(sequence)),
        };
        self.key(key)
    }
}

fn single_byte_key(byte: u8) -> Option<Key> {
    match byte {
        b'\r' | b'\n' => Some(Key::Enter),
        0x08 | 0x7f => Some(Key::Backspace),
        1..=26 => Some(Key::Ctrl(char::from(b'a' + byte - 1))),
        0x20..=0x7e => Some(Key::Char(char::from(byte))),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(bytes: &[u8]) -> Vec<Input> {
        let mut parser = Parser::default();
        let mut inputs: Vec<Input> = bytes.iter().filter_map(|byte| parser.push(*byte)).collect();
        inputs.extend(parser.pause());
        inputs
    }

    #[test]
    fn keys_are_read_in_the_forms_of_all_terminals() {
        let keys = [
            Key::Up,
            Key::Right,
            Key::PageDown,
            Key::Char('ü'),
            Key::Char('写'),
            Key::Enter,
            Key::Ctrl('z'),
            Key::Escape,
        ];
        assert_eq!(parse("\x1b[A\x1bOC\x1b[6~ü写\r\x1a\x1b".as_bytes()), keys.map(Input::Key));
    }

    #[test]
    fn answers_and_pasted_text_are_never_keys() {
        let inputs = parse(b"\x1bP>|XTerm(379)\x1b\\\x1b[?62;4c\x1b[200~x5\x1b[201~\x1b[[Aq");
        let expected = [
            Input::Answer("P>|XTerm(379)".into()),
            Input::Answer("[?62;4c".into()),
            Input::Pasted('x'),
            Input::Pasted('5'),
            Input::Answer("[[A".into()),
            Input::Key(Key::Char('q')),
        ];
        assert_eq!(inputs, expected);
    }

    #[test]
    fn a_pause_within_a_key_makes_no_other_keys_of_its_rest() {
        for (text, key) in [("\x1b[5~", Key::PageUp), ("\x1bOA", Key::Up), ("写", Key::Char('写'))] {
            for pause_position in 1..text.len() {
                let mut parser = Parser::default();
                let (start, rest) = text.as_bytes().split_at(pause_position);
                assert!(start.iter().all(|byte| parser.push(*byte).is_none()));
                parser.pause();
                assert_eq!(parser.pause(), None);

                let inputs: Vec<Input> = rest.iter().filter_map(|byte| parser.push(*byte)).collect();
                assert_eq!(inputs, [Input::Key(key)], "{text:?} {pause_position}");
            }
        }
    }

    #[test]
    fn the_key_after_a_lone_escape_counts() {
        let mut parser = Parser::default();
        for _ in 0..2 {
            assert_eq!(parser.push(ESC), None);
            assert_eq!(parser.pause(), Some(Input::Key(Key::Escape)));
        }
        assert_eq!(parser.push(b'5'), Some(Input::Key(Key::Char('5'))));
    }

    #[test]
    fn broken_input_costs_no_later_key() {
        // The first byte is an `ü` of Latin-1.
        assert_eq!(parse(b"\xfcq"), [Input::Key(Key::Char('q'))]);
        assert_eq!(parse(b"\x1bPno end\x03"), [Input::Key(Key::Ctrl('c'))]);

        let endless = [b"\x1bP".as_slice(), &[b'a'; 10_000], b"\x07"].concat();
        assert!(matches!(&parse(&endless)[..], [Input::Answer(text)] if text.len() == SEQUENCE_BYTES_MAX));
    }
}
