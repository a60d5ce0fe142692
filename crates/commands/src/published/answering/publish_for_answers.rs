//! `publish --add` and `publish --comment`: publishes a link that takes answers.

pub use super::intake::{AnswerIntake, LinkAnswers};
pub use super::terms::{AnswerFlags, AnswerWish};
use crate::prelude::*;
use crate::published::publish::Publish;
use crate::selection::select::SelectFlags;

/// It is a request of its own, because an older node refuses that, and would ignore a field.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct PublishForAnswers {
    pub link: Publish,
    pub answers: AnswerWish,
}

impl PublishForAnswers {
    /// The plain request, unless the wish asks for something.
    pub fn request(link: Publish, answers: AnswerWish) -> Request {
        if answers == AnswerWish::default() {
            link.into()
        } else {
            PublishForAnswers { link, answers }.into()
        }
    }
}

impl Command for PublishForAnswers {
    const ACCESS: Access = Access::Paired;
    const REVEALS: Reveals<Self> = Reveals::Link {
        album: |request| request.link.album.clone(),
        uncovered: |request, node| request.link.uncovered(node),
    };
    const IS_AWAITED_AFTER_STOP: bool = true;

    fn changes(&self) -> bool {
        true
    }

    fn album(&self) -> Option<&str> {
        self.link.album.as_deref()
    }

    fn selection(&mut self) -> Option<(Option<&str>, &mut SelectFlags)> {
        self.link.selection()
    }

    async fn run(self, node: &Handle, progress_sender: &ProgressSender) -> Result<Reply> {
        Box::pin(self.link.publish(self.answers, node, progress_sender)).await
    }
}
