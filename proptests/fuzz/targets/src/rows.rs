//! Shared work: requests for rows, and what is answered before the pixels.

use crdt::id::{AlbumId, BlobHash};
use shared_work::limits::MESSAGE_BYTES_MAX;
use shared_work::{AnswerFrame, Refusal, RefusalCode, RowsRequest, is_rows_request};

use crate::{Seed, seed};

pub fn run(data: &[u8]) {
    if let Some(request) = RowsRequest::read(data) {
        assert!(data.len() <= MESSAGE_BYTES_MAX && request.rows.0 < request.rows.1);
        let again = request.encode();
        assert!(is_rows_request(&again), "it begins as others know it");
        // Escapes may take more room than what was read.
        assert!(again.len() > MESSAGE_BYTES_MAX || RowsRequest::read(&again).as_ref() == Some(&request));
    }
    if let Some(frame) = AnswerFrame::read(data) {
        let again = frame.encode();
        assert!(again.len() > MESSAGE_BYTES_MAX || AnswerFrame::read(&again).as_ref() == Some(&frame));
    }
}

pub fn seeds() -> Vec<Seed> {
    let request = |recipe: &str, rows| {
        let engine = "png-0.18.1/calotype-2".to_owned();
        RowsRequest::new(AlbumId([1; 32]), BlobHash([2; 32]), recipe.to_owned(), engine, rows).encode()
    };
    let refused = Refusal { code: RefusalCode::Busy, message: "this machine is in use".to_owned() };
    vec![
        seed("call", request("style:starry", (0, 375))),
        seed("call-wide", request("blur:2+sepia", (4_000_000_000, u32::MAX))),
        seed("done", AnswerFrame::Progress(430).encode()),
        seed("bytes", AnswerFrame::PixelBytes(4_500_000).encode()),
        seed("refused", AnswerFrame::Refused(refused).encode()),
    ]
}

pub fn large() -> Vec<Vec<u8>> {
    let deep = [br#"{"v":1,"do":"rows","album":"#.as_slice(), &b"[".repeat(250_000)].concat();
    let long = format!(r#"{{"v":1,"do":"rows","recipe":"{}"}}"#, "a".repeat(250_000));
    vec![deep, long.into_bytes()]
}
