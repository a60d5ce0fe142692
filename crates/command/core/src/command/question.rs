//! A question that the node has for a person, in place of a reply.
//!
//! A command that needs an answer changes nothing, and returns a failure that carries the question. A door with a person shows the
//! text, asks, and sends the request that the answer selects. With `--yes` the door answers by itself. Any other door reports the
//! failure, so no answer means no.

use messages::marks::without_marks;
use messages::{Attachment, Code, Failure};
use serde::{Deserialize, Serialize};
use terminal::Paint;

use super::{Reply, ReplyType, Request, Result};
use crate::printing::page::render_reply;
use crate::reveals::{Doubt, UncoveredPhoto};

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
    /// The photos of which a yes would show more, for the gallery's page.
    #[serde(skip)]
    pub uncovered: Vec<UncoveredPhoto>,
    /// The first of what a yes would let others get, for the gallery's page.
    pub doubts: Vec<Doubt>,
}

/// What happens after a no.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub enum Otherwise<R = Request> {
    /// The command ends as after Ctrl-C, with this sentence, such as `nothing was deleted`.
    Stop(String),
    /// The failure that carries the question is reported. Only a person can answer such a question, and `--yes` does not.
    Fail,
    /// The command goes on with this request. Such a question only offers a harmless step, so Enter means yes.
    Send(R),
}

/// What the user has agreed to, for a change that depends on what the album holds at that moment. The node compares it with what it
/// is about to do, so a yes does not count for something that has arrived while the question was open.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Consent {
    /// Nothing yet.
    #[default]
    Ask,
    /// What the question with this fingerprint has listed.
    Listed(String),
    /// That a quit takes at most this many last copies out of the album, and leaves so many of the user's originals to others.
    Quit { last_copies: usize, own_originals: usize },
    /// Whatever it comes to.
    All,
}

impl Consent {
    /// The consent to just these facts.
    pub fn to(facts: &impl std::fmt::Debug) -> Self {
        Consent::Listed(blake3::hash(format!("{facts:?}").as_bytes()).to_hex().to_string())
    }

    pub fn covers(&self, needed: &Consent) -> bool {
        match (self, needed) {
            (Consent::All, _) => true,
            (Consent::Listed(given), Consent::Listed(needed)) => given == needed,
            (
                Consent::Quit { last_copies, own_originals },
                Consent::Quit { last_copies: last, own_originals: own },
            ) => last_copies >= last && own_originals >= own,
            _ => false,
        }
    }
}

impl Question {
    pub fn new(text: String, prompt: &str, confirmed: impl Into<Request>, otherwise: Otherwise) -> Self {
        let (prompt, confirmed) = (prompt.to_owned(), confirmed.into());
        Question {
            text,
            prompt,
            confirmed,
            otherwise,
            facts: None,
            uncovered: Vec::new(),
            doubts: Vec::new(),
        }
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

    /// The failure with this question. Where nobody can be asked, it says `what_happens`, as in `this deletes permanently`.
    pub fn because(self, what_happens: &str) -> Failure {
        self.attached_to(unanswered(what_happens))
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
            uncovered: Vec::new(),
            doubts: self.doubts.clone(),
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

/// The failure of a command that needs a yes, where nobody can be asked.
pub fn unanswered(what_happens: &str) -> Failure {
    let message = format!("{what_happens}, and nobody can be asked here whether you are sure");
    Failure::new(Code::Usage, message, "say so with --yes")
}

/// As [`Question::because`], with the first line of the question's text.
impl From<Question> for Failure {
    fn from(question: Question) -> Self {
        let first_line = question.text.lines().next().unwrap_or("this cannot be taken back");
        let what_happens = without_marks(first_line).trim_end_matches(['.', ':']).to_owned();
        question.because(&what_happens)
    }
}
