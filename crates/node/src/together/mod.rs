//! Members share work: this machine and those of members who allow it (the setting `share_work`) each make some rows of a filtered
//! image. The crate `together`, which does no input or output, decides who makes which rows. This module does the rest:
//!
//! | module | job |
//! |---|---|
//! | `asker` | asks other machines for rows, and joins them |
//! | `background` | finds the image that a recipe puts behind a person |
//! | `helper` | makes rows for other machines |
//! | `known_helpers` | remembers who offers help, and who has sent wrong pixels |
//! | `prepared_picture`, `result_rows` | make rows on this machine, and turn them into bytes and back |
//! | `stage_result`, `stage_results` | make the picture that members have voted for on a live stage |

mod asker;
mod background;
mod helper;
mod known_helpers;
pub mod limits;
mod prepared_picture;
mod result_rows;
mod stage_result;
mod stage_results;

pub use asker::{Helper, MadePart, SharedWork};
pub use background::load_background;
pub use helper::HelperService;
pub use known_helpers::KnownHelpers;
pub use stage_result::{ResultProgress, StageResult, Strip};
pub use stage_results::StageResults;

#[cfg(test)]
mod tests {
    use ::together::{AnswerFrame, Refusal, RefusalCode, RowsRequest};
    use crdt::id::{AlbumId, BlobHash};

    /// A released program refuses requests that it does not know, and goes on.
    #[test]
    fn an_older_release_refuses_a_request_for_rows() {
        let (album, image) = (AlbumId([1; 32]), BlobHash([2; 32]));
        let request = RowsRequest::new(album, image, "sepia".into(), "png/1".into(), (0, 9));
        let refusal = engine::wire::decode_call(&request.encode()).unwrap_err();
        assert_eq!(refusal.code, engine::wire::RefusalCode::Unknown);
        let answer = engine::wire::encode_answer::refused(refusal.code, &refusal.message);
        let read = AnswerFrame::read(&answer);
        assert!(matches!(read, Some(AnswerFrame::Refused(Refusal { code: RefusalCode::Denied, .. }))));
    }
}
