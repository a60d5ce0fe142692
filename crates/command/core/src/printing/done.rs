//! The reply of commands that only say what they have done.

use crate::prelude::*;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct DoneMessage {
    /// One sentence, which begins with a small letter and has no full stop.
    pub done: String,
}

/// The result of a command that has nothing to return but this sentence.
pub fn reply_done(text: impl Into<String>) -> Result<DoneMessage> {
    Ok(DoneMessage { done: text.into() })
}

impl Show for DoneMessage {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("done"))
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        format!("{}\n", clean(&self.done)).into()
    }
}
