//! The comments and hearts of guests and of the visitors of a published link, and the answers of members to guests.

use crdt::note::{Field, Guest, Note, NoteView};
use node::account::called::NamesToShow;
use node::guests::answered_link;

use crate::arguments::note_texts::checked_words;
use crate::prelude::*;

/// The text of the comment that is a heart.
const HEART: &str = "♥";

const NAME_CHARS_MAX: usize = 24;

const TEXT_CHARS_MAX: usize = 400;

/// Number of comments and hearts that one link brings to one image.
const OF_IMAGE_MAX: usize = 500;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum GuestDeed {
    Comment { name: String, text: String },
    Heart { name: String },
    TakeBack { at: u64 },
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct GuestLine {
    pub name: String,
    /// `null` for a heart.
    pub text: Option<String>,
    /// Milliseconds since 1970. No two lines of an image have the same.
    pub at: u64,
    pub mine: bool,
    /// Whether a member wrote it. A guest can type any name, but cannot set this.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_answer: bool,
}

/// A guest, or the visitor of a published link, who reads or writes comments.
pub struct Speaker {
    /// Ids of the link and its maker.
    pub link: String,
    pub maker: Hex<UserId>,
    /// What stands for the browser in the album.
    pub browser: String,
    /// The time that a new comment gets.
    pub now: u64,
}

impl Speaker {
    /// What the link's guests have said of a file.
    pub fn lines(&self, album: &Album, file: BlobHash) -> Vec<(crdt::FactId, GuestLine)> {
        let line = |NoteView { id, user, note }| {
            let guest = album
                .guest_behind(&file, note.at, user)
                .filter(|it| it.link == self.link && user == self.maker.0)?;
            let text =
                Some(note.value?.strip_prefix(&guest.sign(""))?.to_owned()).filter(|text| text != HEART);
            Some((
                id,
                GuestLine {
                    name: guest.name.to_owned(),
                    text,
                    at: note.at,
                    mine: guest.browser == self.browser,
                    is_answer: false,
                },
            ))
        };
        album.comments(&file).into_iter().filter_map(line).collect()
    }

    /// The same with the members' answers to this link, in the album's order. It has no other comment of a member.
    pub fn conversation(&self, node: &Snapshot, album: &Album, file: BlobHash) -> Vec<GuestLine> {
        let mut of_guests: BTreeMap<crdt::FactId, GuestLine> = self.lines(album, file).into_iter().collect();
        let names = NamesToShow::of(std::iter::once(album), |user| node.name_of(user));

        let mut lines = Vec::new();
        for comment in album.comments(&file) {
            if let Some(line) = of_guests.remove(&comment.id) {
                lines.push(line);
            } else if answered_link(album, &file, &comment) == Some(self.link.as_str()) {
                let name = names.get(&node.name_of(&comment.user)).to_owned();
                let Note { value: text, at, .. } = comment.note;
                lines.push(GuestLine { name, text, at, mine: false, is_answer: true });
            }
        }
        lines
    }

    pub fn draft(
        &self,
        album: &Album,
        file: BlobHash,
        deed: Option<&GuestDeed>,
    ) -> Result<(Vec<Fact>, Vec<crdt::FactId>)> {
        let Some(deed) = deed else { return Ok(Default::default()) };
        let lines = self.lines(album, file);
        let mut own = lines.iter().filter(|it| it.1.mine);
        let (name, text) = match deed {
            GuestDeed::Comment { name, text } => (name, checked("comment", text, TEXT_CHARS_MAX)?),
            GuestDeed::Heart { name } => (name, HEART.to_owned()),
            GuestDeed::TakeBack { at } => {
                // The note is written again, so that the history knows whose command this is.
                let take_back = |(id, line): &(crdt::FactId, GuestLine)| {
                    let guest = Guest { link: &self.link, browser: &self.browser, name: &line.name };
                    (Fact::Note(guest.note(file, unused_time(album, file, self.now))), *id)
                };
                return Ok(own.filter(|it| it.1.at == *at).map(take_back).unzip());
            }
        };
        // A second tap, or a request that is sent again, adds nothing.
        if own.any(|it| it.1.text.as_deref().unwrap_or(HEART) == text) {
            return Ok(Default::default());
        }
        if lines.len() >= OF_IMAGE_MAX {
            let why =
                format!("this photo has {OF_IMAGE_MAX} comments and hearts of guests, which is the most");
            return Err(Failure::new(Code::TooLarge, why, ""));
        }
        let name = checked_name(name)?;
        let guest = Guest { link: &self.link, browser: &self.browser, name: &name };
        let at = unused_time(album, file, self.now);
        let comment = Note::of_file(file, Field::Comment, Some(guest.sign(&text)), at);
        Ok((vec![comment.into(), guest.note(file, at).into()], Vec::new()))
    }
}

/// Now, or just after: a comment is tied to its guest by its time.
pub(crate) fn unused_time(album: &Album, file: BlobHash, now: u64) -> u64 {
    let taken: BTreeSet<u64> = album.comments(&file).iter().map(|it| it.note.at).collect();
    (now..).find(|at| !taken.contains(at)).unwrap_or_default()
}

/// The name that a guest has typed, in normal form.
pub fn checked_name(name: &str) -> Result<String> {
    checked("name", &name.split_whitespace().collect::<Vec<_>>().join(" "), NAME_CHARS_MAX)
}

fn checked(what: &str, text: &str, chars_max: usize) -> Result<String> {
    let text = checked_words(what, text)?;
    if text.chars().count() > chars_max {
        let why = format!("a guest's {what} has at most {chars_max} characters");
        return Err(Failure::new(Code::TooLarge, why, "write a shorter one"));
    }
    Ok(text)
}
