//! Makes random changes of an input, as an attacker would who knows the formats. The same seed gives the same changes.

use rand::Rng as _;
use rand_chacha::ChaCha8Rng;

/// Longest mutant, in bytes.
const BYTES_MAX: usize = 64 * 1024;
/// Numbers that are often handled wrongly.
const NUMBERS: [&str; 14] = [
    "0", "1", "255", "256", "4096", "65536", "4294967295", "9007199254740991", "9007199254740992",
    "18446744073709551615", "18446744073709551616", "-1", "1.0", "1e9",
];
/// Pieces of JSON and text that are put where something else is expected.
const PIECES: [&str; 14] = [
    "null",
    "true",
    "[]",
    "{}",
    "\"\"",
    "[[[[[[[[[[[[",
    "]]]]",
    "{\"v\":1,\"v\":2}",
    "\\u0000",
    "\\ud800",
    "\u{202e}",
    "\n",
    "\"AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA\"",
    "%00",
];

/// Changes `input` at a few places. Parts of `others` may be put in, so there must be at least one.
pub fn make_mutant(rng: &mut ChaCha8Rng, input: &[u8], others: &[Vec<u8>]) -> Vec<u8> {
    let mut bytes = input.to_vec();
    for _ in 0..1 << rng.gen_range(0..4) {
        edit_at_random(rng, &mut bytes, others);
    }
    bytes.truncate(BYTES_MAX);
    bytes
}

fn edit_at_random(rng: &mut ChaCha8Rng, bytes: &mut Vec<u8>, others: &[Vec<u8>]) {
    let at = rng.gen_range(0..=bytes.len());
    let end = rng.gen_range(at..=bytes.len().min(at + 64));
    match rng.gen_range(0..12) {
        0 | 1 => {
            if let Some(byte) = bytes.get_mut(at) {
                *byte ^= 1 << rng.gen_range(0..8);
            }
        }
        2 => {
            if let Some(byte) = bytes.get_mut(at) {
                *byte = [0, 0x7f, 0x80, 0xff, b'"', rng.r#gen()][rng.gen_range(0..6)];
            }
        }
        3 => bytes.truncate(at),
        4 => drop(bytes.drain(at..end)),
        5 => {
            let copy = bytes[at..end].repeat(rng.gen_range(1..4));
            insert_bytes(bytes, at, &copy);
        }
        6 => {
            let other = &others[rng.gen_range(0..others.len())];
            let from = rng.gen_range(0..=other.len());
            bytes.truncate(at);
            bytes.extend_from_slice(&other[from..]);
        }
        7 | 8 => {
            let number = NUMBERS[rng.gen_range(0..NUMBERS.len())];
            if let Some((from, to)) = find_number(bytes, at) {
                bytes.splice(from..to, number.bytes());
            }
        }
        9 => {
            if let Some((from, to)) = find_member(bytes, at) {
                let copy = [&bytes[from..to], b","].concat();
                insert_bytes(bytes, from, &copy);
            }
        }
        10 => {
            let piece = PIECES[rng.gen_range(0..PIECES.len())];
            bytes.splice(at..end, piece.bytes());
        }
        _ => {
            let piece = PIECES[rng.gen_range(0..PIECES.len())];
            insert_bytes(bytes, at, piece.as_bytes());
        }
    }
}

fn insert_bytes(bytes: &mut Vec<u8>, at: usize, piece: &[u8]) {
    bytes.splice(at..at, piece.iter().copied());
}

/// Finds the first number from `at` on.
fn find_number(bytes: &[u8], at: usize) -> Option<(usize, usize)> {
    let from = at + bytes[at..].iter().position(u8::is_ascii_digit)?;
    let run = bytes[from..].iter().take_while(|byte| byte.is_ascii_digit()).count();
    Some((from, from + run))
}

/// Finds the first `"key":value` from `at` on. It ends at the next comma or closing brace.
fn find_member(bytes: &[u8], at: usize) -> Option<(usize, usize)> {
    let colon = at + bytes[at..].windows(2).position(|pair| pair == b"\":")?;
    let from = bytes[..colon].iter().rposition(|byte| *byte == b'"')?;
    let run = bytes[colon..].iter().position(|byte| matches!(byte, b',' | b'}'))?;
    Some((from, colon + run))
}

#[cfg(test)]
mod tests {
    use super::*;
    use rand::SeedableRng as _;

    #[test]
    fn the_same_seed_gives_the_same_mutants_and_they_differ_from_their_input() {
        let input = br#"{"id":1,"name":"a"}"#.to_vec();
        let make_mutants = |seed| -> Vec<Vec<u8>> {
            let mut rng = ChaCha8Rng::seed_from_u64(seed);
            (0..200).map(|_| make_mutant(&mut rng, &input, &[b"other".to_vec()])).collect()
        };
        assert_eq!(make_mutants(1), make_mutants(1));
        assert_ne!(make_mutants(1), make_mutants(2));
        assert!(make_mutants(1).iter().filter(|mutant| **mutant != input).count() > 180);
        let text = |bytes: &Vec<u8>| String::from_utf8_lossy(bytes).into_owned();
        assert!(
            make_mutants(1).iter().map(text).any(|text| text.matches("\"id\":1").count() > 1),
            "a key twice"
        );
        assert!(make_mutants(1).iter().map(text).any(|text| text.contains("9007199254740992")));
    }
}
