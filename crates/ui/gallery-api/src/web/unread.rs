//! The chat and the comments that the user has not read, in all albums. The gallery's page asks for them.
//!
//! The node stores nothing for this. A browser keeps one *mark* for each album, which is the number of ops that the album had received
//! when the user last read its activity. What others have said in later ops is unread.
//!
//! Effects of `ListUnread`: none.

use std::cmp::Reverse;

use commands_core::prelude::*;

/// Most comments of one album that a reply has in full.
const COMMENTS_LISTED_MAX: usize = 50;
/// Most characters of a comment that a reply has.
const COMMENT_CHARACTERS_MAX: usize = 200;
/// For a browser without a mark, what is older than this counts as read. Otherwise a new phone would mark every old album.
const RECENT_MS: u64 = 14 * 24 * 60 * 60 * 1000;

/// Asks what is unread in each album.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct ListUnread {
    /// The browser's marks, by the ids of the albums.
    pub seen: BTreeMap<String, u64>,
}

/// What is unread in each album of this computer.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct UnreadList {
    pub albums: Vec<AlbumUnread>,
}

/// What is unread in one album.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct AlbumUnread {
    pub id: Hex<AlbumId>,
    /// The mark from which this was counted. If the browser had none that fits, it keeps this one.
    pub seen: u64,
    /// The mark to keep when all of this has been read.
    pub mark: u64,
    /// Number of unread lines of chat.
    pub messages: u64,
    /// When the first of them was written, by its author's clock.
    pub first_message_at: Option<String>,
    /// Number of unread comments.
    pub comments: u64,
    /// Those of them that came last, the newest first.
    pub newest_comments: Vec<UnreadComment>,
}

/// A comment that the user has not read.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct UnreadComment {
    /// The album's mark just before the comment came.
    pub arrival: u64,
    /// The photo's hash.
    pub hash: Hex<BlobHash>,
    /// By how many degrees the photo is shown turned.
    pub turn: u16,
    pub user: String,
    /// The name of the guest for whom that user's computer has written it.
    pub guest: Option<String>,
    pub at: String,
    /// Its beginning, if it is long.
    pub text: String,
}

impl Command for ListUnread {
    const NAME: &str = "list-unread";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;
    const PAUSES_BACKGROUND_WORK: bool = false;

    const FROM_PAGE: &[PageRule] =
        &[PageRule::anywhere("unread", |page| Ok(ListUnread { seen: page.get("seen")? }.into()))];

    type Scope = OfHome;
    type Reply = UnreadList;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let read = move |node: &Snapshot| {
            let albums = node.engine.albums().map(|album| {
                // A mark lies in the future if the album was downloaded anew, or restored from a backup.
                let kept = self.seen.get(&album.id().hex()).copied().filter(|seen| *seen <= album.received());
                let seen = kept.unwrap_or_else(|| first_mark(album, node.user(), clock_ms()));
                unread_in(node, album, seen)
            });
            UnreadList { albums: albums.collect() }
        };
        call.node.read_snapshot(read).await
    }
}

/// Whether somebody else has said this. A guest's comment is written in the name of the member whose link the guest has used.
fn is_from_others(album: &Album, me: Option<UserId>, author: UserId, fact: &Fact) -> bool {
    Some(author) != me || album.guest_of(fact, author).is_some()
}

/// The mark for a browser that has none: just before the first recent thing that others have said since the user last spoke.
fn first_mark(album: &Album, me: Option<UserId>, now: u64) -> u64 {
    let own_talk =
        album.live_talk_after(0).filter(|(_, author, fact)| !is_from_others(album, me, *author, fact));
    let after_own_talk = own_talk.map(|(arrival, ..)| arrival + 1).max().unwrap_or(0);

    let is_recent = |fact: &Fact| match fact {
        Fact::Chat { at, .. } => now.saturating_sub(*at) <= RECENT_MS,
        Fact::Note(note) => now.saturating_sub(note.at) <= RECENT_MS,
        _ => false,
    };
    let recent_talk = album.live_talk_after(after_own_talk).filter(|(_, _, fact)| is_recent(fact));
    recent_talk.map(|(arrival, ..)| arrival).min().unwrap_or(album.received())
}

fn unread_in(node: &Snapshot, album: &Album, seen: u64) -> AlbumUnread {
    let mut messages = 0;
    let mut first_message_at = None;
    let mut comments = Vec::new();

    for (arrival, author, fact) in album.live_talk_after(seen) {
        if !is_from_others(album, node.user(), author, &fact) {
            continue;
        }

        match fact {
            Fact::Chat { at, .. } => {
                messages += 1;
                first_message_at = first_message_at.or(Some(at));
            }
            Fact::Note(note) => {
                // The comments of a removed photo stay in the album, but nobody can open them.
                if let Some(file) = note.image.filter(|file| album.has_file(file)) {
                    comments.push((arrival, author, file, note));
                }
            }
            _ => {}
        }
    }

    comments.sort_by_key(|(arrival, ..)| Reverse(*arrival));
    let newest_comments = comments.iter().take(COMMENTS_LISTED_MAX).map(|(arrival, author, file, note)| {
        let guest = album.guest_behind(file, note.at, *author);
        let stored_text = note.value.as_deref().unwrap_or_default();
        let text = guest.map_or_else(|| stored_text.to_owned(), |guest| guest.text_of(stored_text));

        UnreadComment {
            arrival: *arrival,
            hash: file.into(),
            turn: album.turn(file),
            user: node.name_of(author),
            guest: guest.map(|guest| guest.signature()),
            at: rfc3339(note.at),
            text: text.chars().take(COMMENT_CHARACTERS_MAX).collect(),
        }
    });

    AlbumUnread {
        id: album.id().into(),
        seen,
        mark: album.received(),
        messages,
        first_message_at: first_message_at.map(rfc3339),
        comments: comments.len() as u64,
        newest_comments: newest_comments.collect(),
    }
}

impl Show for UnreadList {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("albums"))
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let count = self.albums.iter().map(|album| album.messages.saturating_add(album.comments));
        format!("{} unread\n", count.fold(0, u64::saturating_add)).into()
    }
}
