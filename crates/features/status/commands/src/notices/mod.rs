//! `notices`: switches an album's notices on or off, or tries them. A notice tells a person who is not looking that others have
//! added photos or written comments. `bursts` decides when one is due, `wording` what it says, and `notifier` sends it.
//! `job_notices` tells of background jobs that fail, and delivers the `alarms` about lost photos and new computers.
//!
//! Effects of `notices`: none.

pub(crate) mod alarms;
mod bursts;
mod job_notices;
mod notifier;
mod wording;

use clap::ValueEnum;
use node::space::{IfUnreadable, Space};
use remote::ntfy::Topic;

pub use self::job_notices::JobNotices;
pub use self::notifier::start_notifier;
use commands_core::prelude::*;

/// The part of the database that says by an album's id whether its notices are on.
pub(crate) const SWITCHES: Space<AlbumId, bool> = Space::json("notices", IfUnreadable::Absent);

/// Turn notifications about new photos and comments on or off
///
/// While calotype is running, your desktop shows a notification when others have added photos or commented on yours. With
/// the setting notify_url, notifications are also sent to your phone through ntfy.
///
/// You turn notifications on or off separately for each album, and only for this computer. Without an argument, the command
/// lists the setting of every album.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype notices off --album trip
  /notices
  /notices test")]
pub struct Arguments {
    /// on, off or test
    #[arg(value_name = "on|off|test")]
    pub what: Option<NoticesChoice>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum NoticesChoice {
    /// Show notifications for this album
    On,
    /// Show no notifications for this album
    Off,
    /// Send a test notification now, or show why that fails
    Test,
}

impl Typed for Arguments {
    const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::Never;

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let topic = context.settings.notify_url.value.as_ref();
        Ok(DoorTask::Ask(match self.what {
            Some(NoticesChoice::Test) => {
                TestNotice { url: topic.map(|topic| Secret(topic.reveal().to_owned())) }.into()
            }
            what => Notices { on: what.map(|it| it == NoticesChoice::On) }.in_album(context.album()).into(),
        }))
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Notices {
    /// `None` only lists.
    pub on: Option<bool>,
}

/// The node sends it, since a service may not reach the desktop that a terminal does.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct TestNotice {
    pub url: Option<Secret>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct NoticeSwitches {
    /// By name.
    pub albums: Vec<NoticeSwitch>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct NoticeSwitch {
    pub album: String,
    pub album_id: Hex<AlbumId>,
    pub on: bool,
}

/// An album that was never switched itself goes by the albums that the user has left for it, the latest first.
fn are_on(node: &Snapshot, album: AlbumId) -> bool {
    let stored = |id: AlbumId| SWITCHES.get(node.db(), &id);
    let inherited =
        || node.predecessors_of(album).into_iter().chain(node.archives_of(album)).find_map(stored);

    stored(album).or_else(inherited).unwrap_or(true)
}

impl Command for Notices {
    const NAME: &str = "notices";
    const ACCESS: Access = Access::Paired;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    const FROM_PAGE: &[PageRule] = &[PageRule::anywhere("notices", |page| {
        let on: Option<bool> = page.get("on")?;
        Ok(Notices { on }.in_album(if on.is_some() { page.album()? } else { None }).into())
    })];

    type Scope = OfAlbum;
    type Reply = NoticeSwitches;

    fn access(&self) -> Access {
        if self.only_looks() { Access::PairedTemporarily } else { Self::ACCESS }
    }

    fn only_looks(&self) -> bool {
        self.on.is_none()
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let Self { on } = self;
        let album = call.album;
        if let Some(on) = on {
            let id = call.node.with(move |node| node.album(album.as_deref()).map(Album::id)).await??;
            call.node.commit(SWITCHES.put(&id, &on)).await?;
        }
        let list = |node: &mut Node| {
            let switch = |album: &Album| NoticeSwitch {
                album: album.name().to_owned(),
                album_id: album.id().into(),
                on: are_on(node, album.id()),
            };
            let mut albums: Vec<_> = node.engine.albums().filter(|it| it.has_genesis()).map(switch).collect();
            albums.sort_by_key(|it| it.album.to_lowercase());
            NoticeSwitches { albums }
        };
        call.node.with(list).await
    }
}

impl Command for TestNotice {
    const NAME: &str = "test-notice";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    type Scope = OfHome;
    type Reply = DoneMessage;

    async fn run(self, _call: Call<'_>) -> Result<Self::Reply> {
        const TEXT: &str = "This is how you are told of new photos";
        let shown = platform::desktop::show_notice(TEXT).await;
        let desktop = match &shown {
            Ok(()) => "the desktop has taken a notice".to_owned(),
            Err(error) => format!("no desktop takes notices here: {error}"),
        };
        let Some(topic) = self.url.and_then(|url| Topic::parse(&url.0)) else {
            let hint = "notify_url in the settings sends them to a phone";
            return if shown.is_ok() {
                reply_done(desktop)
            } else {
                Err(Failure::new(Code::Unreachable, desktop, hint))
            };
        };
        let failure = |why| {
            let message = format!("{topic} has not taken the notice: {why}");
            Failure::new(Code::Unreachable, message, "check notify_url in the settings")
        };
        topic.post(TEXT).await.map_err(failure)?;
        reply_done(format!("sent a notice to {topic}; {desktop}"))
    }
}

impl Show for NoticeSwitches {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("albums"))
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let row = |it: &NoticeSwitch| {
            vec![left(shorten(&it.album, IMAGE_NAME_COLUMNS)), left(if it.on { "on" } else { "off" })]
        };
        let notes = if self.albums.is_empty() { "there is no album here yet\n" } else { "" };
        Page {
            out: lay_out_rows("", &self.albums.iter().map(row).collect::<Vec<_>>()),
            notes: notes.to_owned(),
            next: None,
        }
    }
}
