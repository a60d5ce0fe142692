//! The pieces of answers. Whoever has a link can store any bytes, and can seal any head.

use rand::SeedableRng as _;
use rand_chacha::ChaCha8Rng;
use visitor_uploads::{CONTENT_BYTES, FILE_BYTES_MAX, FILE_PIECE_BYTES, Secrets, Stored, Waiting};

use crate::{Seed, seed};

const SENDER: &str =
    r#""id":"0123456789abcdef","sender":{"secret":"0123456789abcdef0123456789abcdef","name":"Anna"}"#;

fn secrets() -> Secrets {
    Secrets::new(&mut ChaCha8Rng::seed_from_u64(1))
}

fn seal(json: &[u8], content: Option<&[u8]>) -> Option<Vec<u8>> {
    secrets().lock().unwrap().seal(json, content, &mut ChaCha8Rng::seed_from_u64(2))
}

fn file_head(size: u64, index: u64) -> String {
    format!(r#"{{{SENDER},"file":{{"name":"a.jpg","size":{size},"index":{index}}}}}"#)
}

pub fn run(data: &[u8]) {
    let secrets = secrets();
    if let Some(head) = secrets.open_head(data) {
        assert_eq!(head.sender.name, "Anna", "a forged head was read");
    }
    if let Some((_, content)) = secrets.open_file_piece(data) {
        assert!(content.len() == CONTENT_BYTES && content.starts_with(b"a photo"), "forged content was read");
    }

    // Each line is a head that a visitor has made up.
    let mut waiting = Waiting::default();
    for (number, json) in data.split(|byte| *byte == b'\n').take(3).enumerate() {
        if let Some(head) = seal(json, None).and_then(|piece| secrets.open_head(&piece)) {
            let _ = waiting.add(Stored { at: None, slot: number.to_string() }, &head);
        }
    }
    for file in waiting.files().values() {
        assert!((1..=FILE_BYTES_MAX).contains(&file.size) && !file.name.contains(['/', '\\']));
        assert!(file.pieces.keys().all(|index| index * (CONTENT_BYTES as u64) < file.size));
    }
}

pub fn seeds() -> Vec<Seed> {
    vec![
        seed("sealed", seal(file_head(7, 0).as_bytes(), None).unwrap()),
        seed("file-to-seal", format!("{}\n{}", file_head(2_000_000, 0), file_head(2_000_000, 1))),
        seed("words-to-seal", format!(r#"{{{SENDER},"words":{{"item":"ab","text":"lovely","number":1}}}}"#)),
    ]
}

/// A whole piece, as much rubbish, and the largest sizes.
pub fn large() -> Vec<Vec<u8>> {
    let huge =
        [file_head(u64::MAX, u64::MAX), file_head(FILE_BYTES_MAX, 7_000), file_head(FILE_BYTES_MAX + 1, 0)];
    vec![
        seal(file_head(7, 0).as_bytes(), Some(b"a photo")).unwrap(),
        vec![1; FILE_PIECE_BYTES],
        huge.join("\n").into(),
    ]
}
