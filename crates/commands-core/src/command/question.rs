//! A question that the node has for a person, in place of a reply.
//!
//! A command that needs an answer changes nothing, and returns a failure that carries the question. A door with a person shows the
//! text, asks, and sends the request that the answer selects. Any other door reports the failure, so no answer means no.

use messages::{Attachment, Code, Failure};
use serde::{Deserialize, Serialize};
use terminal::Paint;

use super::{Reply, ReplyType, Request, Result};
use crate::printing::page::render_reply;

/// `R` is a [`Request`] within the node, and a [`super::SentRequest`] on the socket and in a door.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Question<R = Request> {
    /// What the person has to know first.
    pub text: String,
    /// The question itself, such as `Delete permanently?`. The door adds how to answer.
    pub prompt: String,
    /// The request to send after a yes.
    pub confirmed: R,
    pub otherwise: Otherwise<R>,
    /// The facts behind the text. The gallery's page gets these as its reply, and asks in its own words.
    #[serde(skip)]
    pub facts: Option<Reply>,
}

/// What happens after a no.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub enum Otherwise<R = Request> {
    /// The command ends as after Ctrl-C, with this sentence, such as `nothing was deleted`.
    Stop(String),
    /// The failure that carries the question is reported.
    Fail,
    /// The command goes on with this request. Such a question only offers a harmless step, so Enter means yes.
    Send(R),
}

impl Question {
    pub fn new(text: String, prompt: &str, confirmed: impl Into<Request>, otherwise: Otherwise) -> Self {
        Question { text, prompt: prompt.to_owned(), confirmed: confirmed.into(), otherwise, facts: None }
    }

    /// A question whose text is the page of a reply.
    pub fn about(
        facts: impl ReplyType,
        prompt: &str,
        confirmed: impl Into<Request>,
        otherwise: Otherwise,
    ) -> Self {
        let facts = Reply::new(facts);
        let page = render_reply(&facts, Paint::Plain, None);

        Question { facts: Some(facts), ..Self::new(page.notes + &page.out, prompt, confirmed, otherwise) }
    }

    /// The question as the node sends it.
    pub(crate) fn to_sent(&self) -> Result<Question<super::SentRequest>> {
        let otherwise = match &self.otherwise {
            Otherwise::Stop(sentence) => Otherwise::Stop(sentence.clone()),
            Otherwise::Fail => Otherwise::Fail,
            Otherwise::Send(request) => Otherwise::Send(request.to_sent()?),
        };
        let confirmed = self.confirmed.to_sent()?;

        Ok(Question {
            text: self.text.clone(),
            prompt: self.prompt.clone(),
            confirmed,
            otherwise,
            facts: None,
        })
    }
}

impl<R: Send + Sync + 'static> Question<R> {
    /// The failure for those who cannot be asked, with this question for those who can.
    pub fn attached_to(self, mut failure: Failure) -> Failure {
        failure.question = Some(Attachment::new(self));
        failure
    }

    /// The question that a failure carries.
    pub fn of(failure: &Failure) -> Option<&Self> {
        failure.question.as_ref()?.get()
    }
}

/// Where nobody can be asked, most questions end with the advice to give `--yes`.
impl From<Question> for Failure {
    fn from(question: Question) -> Self {
        let message = format!("nobody can be asked here, so nothing was done: {}", question.prompt);
        question.attached_to(Failure::new(Code::Usage, message, "say so with --yes"))
    }
}
