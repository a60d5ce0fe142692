//! The comments and hearts of a link's guests. They are comments of the album, which all members see; guests see only those that came
//! by their own link.
//!
//! Effects of `GuestTalk`: none.

use crdt::note::{Field, Guest, Note, NoteView};

use albums_commands::notes::writing::checked_words;
use commands_core::entrances::secret_hash;
use commands_core::entrances::shared_album::shared_album;
use commands_core::prelude::*;

/// The text of the comment that is a heart.
const HEART: &str = "♥";
const NAME_CHARS_MAX: usize = 24;
const TEXT_CHARS_MAX: usize = 400;
/// Number of comments and hearts that one link brings to one image.
const OF_IMAGE_MAX: usize = 500;

/// Reads what was said of an image, after `deed` if there is one.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct GuestTalk {
    /// Ids of the album, the link and its maker.
    pub album: String,
    pub link: String,
    pub maker: String,
    pub hash: String,
    /// Drawn by the guest's browser. It lets that browser take back what it wrote.
    pub browser: Secret,
    pub deed: Option<GuestDeed>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum GuestDeed {
    Comment { name: String, text: String },
    Heart { name: String },
    TakeBack { at: u64 },
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct GuestLines {
    /// The oldest first.
    pub lines: Vec<GuestLine>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct GuestLine {
    pub name: String,
    /// `null` for a heart.
    pub text: Option<String>,
    /// Milliseconds since 1970. No two lines of an image have the same.
    pub at: u64,
    pub mine: bool,
}

impl Command for GuestTalk {
    const NAME: &str = "guest-talk";
    const ACCESS: Access = Access::Guest;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    type Reply = GuestLines;

    async fn run(self, node: &Handle, _progress_sender: &ProgressSender) -> Result<Self::Reply> {
        let talk = move |node: &mut Node| {
            let album = shared_album(node, &self.album, &self.maker)?;
            let file = BlobHash::from_hex(&self.hash).filter(|file| album.glances_of(file).next().is_some());
            let file = file.ok_or_else(|| {
                Failure::new(Code::NotFound, "the album does not have this image", "load the page again")
            })?;
            let browser = secret_hash(&format!("{} {}", self.link, self.browser.0))[..16].to_owned();
            let speaker = Speaker { link: self.link, maker: self.maker, browser, now: clock_ms() };
            let (id, (facts, removes)) = (album.id(), speaker.draft(album, file, self.deed.as_ref())?);
            let durable = edit_by(node, Origin::Background, id, facts, removes)?;
            Ok::<_, Failure>((speaker.lines(album_here(node, id)?, file), durable))
        };
        let (lines, durable) = node.with(talk).await??;
        wait_until_stored(durable).await?;
        Ok(GuestLines { lines: lines.into_iter().map(|it| it.1).collect() })
    }
}

/// A guest, or the visitor of a published link, who reads or writes comments.
pub struct Speaker {
    /// Ids of the link and its maker.
    pub link: String,
    pub maker: String,
    /// What stands for the browser in the album.
    pub browser: String,
    /// The time that a new comment gets.
    pub now: u64,
}

impl Speaker {
    pub fn lines(&self, album: &Album, file: BlobHash) -> Vec<(crdt::FactId, GuestLine)> {
        let line = |NoteView { id, user, note }| {
            let guest = album
                .guest_behind(&file, note.at, user)
                .filter(|it| it.link == self.link && user.hex() == self.maker)?;
            let text =
                Some(note.value?.strip_prefix(&guest.sign(""))?.to_owned()).filter(|text| text != HEART);
            Some((
                id,
                GuestLine {
                    name: guest.name.to_owned(),
                    text,
                    at: note.at,
                    mine: guest.browser == self.browser,
                },
            ))
        };
        album.comments(&file).into_iter().filter_map(line).collect()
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
fn unused_time(album: &Album, file: BlobHash, now: u64) -> u64 {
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

impl Show for GuestLines {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        format!("{}\n", human::count(self.lines.len() as u64, "line", "lines")).into()
    }
}
