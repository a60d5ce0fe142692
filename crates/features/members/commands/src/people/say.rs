//! `say`: sends a chat line.
//!
//! Effects of `say`: none.

use engine::limits::CHAT_BYTES_MAX;

use crate::people::chat::ChatLine;
use commands_core::prelude::*;

/// Send a chat message to all members
///
/// At the prompt and in a script, any line without a slash is also sent as a chat message, unless it looks like a command.
/// Put -- before words that begin with a hyphen. To remove a message, use /chat --remove.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype say \"who took this?\"
  /say who took this?")]
pub struct Arguments {
    /// Text of the message
    #[arg(required = true, value_name = "TEXT")]
    pub text: Vec<String>,
}

impl Typed for Arguments {
    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        Ok(DoorTask::Ask(Say::new(context.album(), self.text.join(" ")).into()))
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Say {
    pub text: String,
}

impl Say {
    pub fn new(album: Option<AlbumLabel>, text: impl Into<String>) -> InAlbum<Self> {
        let text = text.into();
        Self { text }.in_album(album)
    }
}

impl Command for Say {
    const NAME: &str = "say";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    needs_one_album!(Edits);
    changes_album!();

    const FROM_PAGE: &[PageRule] = &[PageRule::anywhere("say", |page| {
        Ok(Say { text: page.get("text")? }.in_album(page.album()?).into())
    })];

    type Scope = OfAlbum;
    type Reply = ChatLine;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let bytes = self.text.len();
        if bytes > CHAT_BYTES_MAX {
            let message =
                format!("the chat line is too long: {bytes} bytes, at most {CHAT_BYTES_MAX} are allowed");
            return Err(Failure::new(Code::Usage, message, "write less, or several lines")
                .because(Reason::TextTooLong));
        }
        if self.text.trim().is_empty() {
            return Err(Failure::new(Code::Usage, "the chat line is empty", "write something"));
        }
        if self.text == node::albums::QUIT_LINE {
            let message = "by this line calotype tells the members that you have quit the album";
            return Err(Failure::new(Code::Usage, message, "\0/quitAlbum does that; or use other words"));
        }
        let write_line = move |node: &mut Node| {
            let album = node.album(call.album.as_deref())?;
            rights::require_role(node, album, Role::Viewer)?;
            // `now` is the time for the node's own timers, and `at` the time of day that the line states.
            let (id, now, at) = (album.id(), node.now(), clock_ms());
            let chat_line = ChatLine {
                album: album.name().to_owned(),
                user: node.user().map(|me| node.name_of(&me)).unwrap_or_default(),
                at: rfc3339(at),
                text: messages::marks::escape(&self.text),
                heir: None,
            };
            let token = node.engine.say(now, id, self.text, at).map_err(edit_failure)?;
            Ok::<_, Failure>((chat_line, node.durable(token)))
        };
        let (chat_line, durable) = call.node.with(write_line).await??;
        wait_until_stored(durable).await?;
        Ok(chat_line)
    }
}
