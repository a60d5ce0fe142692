//! The lines on the control socket: how a door writes a request, how the node writes its result, and how the door reads that. There
//! is no input or output here.
//!
//! A reply takes two lines. The first says which struct it is, and the second has its keys. So a door can print a list of 100,000
//! images as JSON without parsing it.

use messages::{
    Attachment, Cause, Code, Failure, MessageLine, Notice, Progress, RequestLine, Secret, VERSION,
};
use node::control::{json_text, line_of};
use serde::{Deserialize, Serialize};

use super::unexpected_reply;
use crate::command::{Form, PartlyDone as _, Question, Reply, Request, Result, SentRequest, Warnings};
use crate::printing::json_line;

type Answer = messages::Answer<ReplyHead, Question<SentRequest>>;

/// What comes before a reply's own keys.
#[derive(Debug, Serialize, Deserialize)]
pub struct ReplyHead {
    /// [`Form::kind`].
    kind: String,
    warnings: Warnings,
}

/// A request as a whole line. It may contain a password.
pub fn request_line(request: &Request) -> Result<Secret> {
    let line = RequestLine { version: VERSION.to_owned(), call: request.to_sent()? };
    let mut text = Secret(json_text(&line).expect("plain data has a JSON text"));

    text.0.push('\n');
    Ok(text)
}

/// The lines that end a request with this result.
pub fn last_lines(result: Result<Reply>) -> Vec<u8> {
    let failure = match result {
        Ok(reply) => return reply_lines(&reply, Answer::Reply),
        Err(failure) => failure,
    };

    let mut lines = Vec::new();
    if let Some(reply) = failure.any_reply() {
        lines.extend(reply_lines(reply, Answer::PartialReply));
    }
    // Without the question the door reports the failure, as if nobody could be asked.
    if let Some(Ok(question)) = <Question>::of(&failure).map(Question::to_sent) {
        lines.extend(line_of(&Answer::Question(question)));
    }
    lines.extend(line_of(&Answer::Failure(failure)));
    lines
}

fn reply_lines(reply: &Reply, answer: fn(ReplyHead) -> Answer) -> Vec<u8> {
    let head = ReplyHead { kind: reply.form().kind.to_owned(), warnings: (*reply.warnings).clone() };

    let mut lines = line_of(&answer(head));
    lines.extend_from_slice(reply.content_json().as_bytes());
    lines.push(b'\n');
    lines
}

/// A form in which a door takes the node's reply.
pub trait ReadReply: Sized {
    /// `content` is the JSON object of the reply's own keys, and `forms` are those that the request may get.
    fn read(head: ReplyHead, content: Vec<u8>, forms: &[Form]) -> Result<Self>;
}

impl ReadReply for Reply {
    fn read(head: ReplyHead, content: Vec<u8>, forms: &[Form]) -> Result<Self> {
        let form = forms.iter().find(|form| form.kind == head.kind).ok_or_else(unexpected_reply)?;

        let mut reply = (form.read)(&content).map_err(unreadable)?;
        *reply.warnings = head.warnings;
        Ok(reply)
    }
}

/// A reply as the line that [`Reply::json`] makes of it. For a list of 100,000 images this takes a tenth of the time of parsing
/// the reply and writing it again.
#[derive(Debug)]
pub struct WrittenReply(pub String);

impl ReadReply for WrittenReply {
    fn read(head: ReplyHead, content: Vec<u8>, _forms: &[Form]) -> Result<Self> {
        let content = String::from_utf8(content).map_err(unreadable)?;

        Ok(WrittenReply(head.warnings.add_to_json(json_line::of_object(content))))
    }
}

/// What a line of the node means to a door.
#[derive(Debug)]
pub enum Event<T> {
    Accepted,
    Progress(Progress),
    Notice(Notice),
    Message(Box<MessageLine>),
    /// The request has worked.
    Reply(T),
}

/// Reads the lines that the node sends for one request.
pub struct AnswerReader {
    forms: Vec<Form>,
    is_accepted: bool,
    /// The head of the reply whose keys are on the next line.
    head: Option<(ReplyHead, Extent)>,
    /// These two go with the failure that is still to come.
    partial_reply: Option<Reply>,
    question: Option<Question<SentRequest>>,
}

enum Extent {
    Whole,
    Part,
}

impl AnswerReader {
    pub fn for_request(request: &Request) -> Self {
        let forms = request.reply_forms();
        AnswerReader { forms, is_accepted: false, head: None, partial_reply: None, question: None }
    }

    /// Whether the node has begun to carry the request out.
    pub fn is_accepted(&self) -> bool {
        self.is_accepted
    }

    /// `None` if the line means something only together with the next one.
    /// Errors: the request's failure.
    pub fn read_line<T: ReadReply>(&mut self, mut line: Vec<u8>) -> Result<Option<Event<T>>> {
        line.pop_if(|byte| *byte == b'\n');

        match self.head.take() {
            Some((head, Extent::Whole)) => return Ok(Some(Event::Reply(T::read(head, line, &self.forms)?))),
            Some((head, Extent::Part)) => {
                // The failure matters more than the report of what came before it.
                self.partial_reply = Reply::read(head, line, &self.forms).ok();
                return Ok(None);
            }
            None => {}
        }

        match serde_json::from_slice(&line).map_err(unreadable)? {
            Answer::Accepted => {
                self.is_accepted = true;
                return Ok(Some(Event::Accepted));
            }
            Answer::Progress(progress) => return Ok(Some(Event::Progress(progress))),
            Answer::Notice(notice) => return Ok(Some(Event::Notice(notice))),
            Answer::Message(message) => return Ok(Some(Event::Message(message))),
            Answer::Reply(head) => self.head = Some((head, Extent::Whole)),
            Answer::PartialReply(head) => self.head = Some((head, Extent::Part)),
            Answer::Question(question) => self.question = Some(question),
            // Every version answers in this way to the line of another one.
            Answer::Failure(failure) if !self.is_accepted && failure.code == Code::Usage => {
                return Err(other_version());
            }
            Answer::Failure(mut failure) => {
                failure.reply = self.partial_reply.take().map(Attachment::new);
                failure.question = self.question.take().map(Attachment::new);
                return Err(failure);
            }
        }
        Ok(None)
    }
}

/// After an upgrade, a node that was started before it is still the old program.
fn other_version() -> Failure {
    let message = format!(
        "the calotype that runs here is another version than this one ({VERSION}), so nothing was done"
    );
    Failure::new(Code::Busy, message, node::RESTART_ADVICE).caused_by(Cause::OtherVersion)
}

fn unreadable(error: impl std::fmt::Display) -> Failure {
    let message = format!("the answer of the calotype that runs here cannot be read: {error}");
    Failure::new(Code::Internal, message, node::RESTART_ADVICE)
}
