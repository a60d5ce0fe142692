//! `chat`: shows the newest chat lines of an album. `remove_chat.rs` has its flag `--remove`.
//!
//! Effects of `chat`: none.

use node::loading::AlbumUse;

use crate::people::remove_chat::OwnLines;
use commands_core::arguments::when;
use commands_core::prelude::*;
use commands_core::selection::select::parse_count;

/// Show the latest chat messages, or remove one of yours
///
/// The oldest message comes first. Times come from the clock of each message's author. A reply is never listed above the
/// message that it answers, even if a clock is wrong. The prompt shows as many messages as fit on the screen.
///
/// A removed message disappears from the chat of all members. They may already have read it, and it remains in the album's
/// history on their disks.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype chat --limit 20
  calotype chat --since yesterday
  calotype chat --remove \"wrong window\"
  /chat --remove
  /chat")]
pub struct Arguments {
    /// Show at most N messages (default: all; at the prompt: a page); with --remove, how many to remove
    #[arg(long, short = 'n', value_name = "N", value_parser = parse_count, allow_negative_numbers = true)]
    pub limit: Option<usize>,
    /// Only messages since this time: 2026-01-31, today, yesterday, 3d
    #[arg(long, value_name = "WHEN", value_parser = when::parse_since)]
    pub since: Option<u64>,
    /// Remove your last message, or your last message that contains this text
    #[arg(long, value_name = "TEXT", num_args = 0.., conflicts_with = "since")]
    pub remove: Option<Vec<String>>,
}

impl Typed for Arguments {
    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let album = context.album();
        if let Some(words) = self.remove {
            let lines = OwnLines::Newest { containing: words.join(" "), count: self.limit.unwrap_or(1) };
            return Ok(DoorTask::Ask(Chat::removing(album, lines).into()));
        }

        Ok(DoorTask::Ask(Chat { limit: self.limit, since: self.since, remove: None }.in_album(album).into()))
    }
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Chat {
    pub limit: Option<usize>,
    /// Milliseconds since 1970.
    pub since: Option<u64>,
    /// The lines to take back. Nothing is listed then.
    pub remove: Option<OwnLines>,
}

impl Chat {
    pub fn removing(album: Option<AlbumLabel>, lines: OwnLines) -> InAlbum<Self> {
        Self { remove: Some(lines), ..Self::default() }.in_album(album)
    }
}

reply_forms! {
    #[derive(Debug)]
    pub enum ChatReply {
        Lines(ChatLines),
        Removed(DoneMessage),
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ChatLines {
    pub album: String,
    /// Oldest first; a line stands after those that its author had read.
    pub lines: Vec<ChatLine>,
    /// How many lines match the request; `lines` are the newest of them.
    pub total: u64,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ChatLine {
    pub album: String,
    pub user: String,
    pub at: String,
    pub text: String,
    /// Set if the line only spells out that this member is to continue the album.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub heir: Option<String>,
}

impl Command for Chat {
    const NAME: &str = "chat";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    const FROM_PAGE: &[PageRule] = &[
        PageRule::at_home("remove-chat", |page| {
            let lines = OwnLines::Exactly { text: page.get("text")?, at: page.get("at")? };
            Ok(Chat { limit: None, since: None, remove: Some(lines) }.in_album(page.album()?).into())
        }),
        PageRule::anywhere("chat", |page| {
            Ok(Chat { limit: page.limit(200)?, since: page.get("since")?, remove: None }
                .in_album(page.album()?)
                .into())
        }),
    ];

    type Scope = OfAlbum;
    type Reply = ChatReply;

    fn lay_out(&mut self, layout: Layout) {
        self.limit = self.limit.or(layout.lines_per_page);
    }

    fn album_use(&self) -> Option<AlbumUse> {
        self.only_looks().then_some(AlbumUse::ReadsFacts)
    }

    fn only_looks(&self) -> bool {
        self.remove.is_none()
    }

    fn changes(&self) -> bool {
        self.remove.is_some()
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        if let Some(lines) = self.remove {
            return lines.remove(call.node, call.album).await.map(ChatReply::from);
        }

        let read_lines = move |node: &mut Node| {
            let album = node.album(call.album.as_deref())?;
            let earliest = self.since.unwrap_or(0);
            let all_lines: Vec<_> = album.chat().filter(|line| line.at >= earliest).collect();
            let total = all_lines.len();
            let older_count = total.saturating_sub(self.limit.unwrap_or(total));
            let lines = all_lines.into_iter().skip(older_count).map(|line| ChatLine {
                album: album.name().to_owned(),
                user: node.name_of(&line.user),
                at: rfc3339(line.at),
                text: messages::marks::escape(&line.text),
                heir: album.heir_in_line(&line.id).map(|heir| node.name_of(&heir)),
            });
            Ok(ChatLines { album: album.name().to_owned(), lines: lines.collect(), total: total as u64 })
        };
        call.node.with(read_lines).await?.map(ChatReply::Lines)
    }
}

impl Show for ChatLine {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("album user at text"))
    }

    /// `2026-11-21 08:30  alice: hello`
    fn page(&self, paint: Paint, _columns: Option<usize>) -> Page {
        let time = terminal::time::date_and_time(&self.at);
        let user = paint.bold(&shorten(&self.user, USER_NAME_COLUMNS));
        let text = clean::clean_uncut(&self.text);
        format!("{}  {user}: {text}\n", paint.dim(&clean(&time))).into()
    }
}

impl Show for ChatLines {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("album lines total"))
    }

    fn page(&self, paint: Paint, columns: Option<usize>) -> Page {
        let shown = self.lines.len() as u64;
        let notes = match self.total {
            0 if shown == 0 => format!("no chat lines in {}\n", clean(&self.album)),
            total if shown < total => {
                let (shown, total) = (human::group_digits(shown), human::group_digits(total));
                format!("the newest {shown} of {total} lines; --limit shows more\n")
            }
            _ => String::new(),
        };
        Page { out: self.lines.iter().map(|line| line.page(paint, columns).out).collect(), notes, next: None }
    }
}
