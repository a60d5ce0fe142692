//! `offline`: cuts all of this peer's syncing, and notes how far each album was, so that `online` can say what was done meanwhile.
//!
//! Effects of `offline`: none.

use commands_core::prelude::*;
use node::space::{IfUnreadable, Single, Space};

pub(crate) const OFFLINE_SINCE: Single<Marks> =
    Space::json("node", IfUnreadable::Absent).under(b"offline-since");
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// Stop all syncing until you go online again
///
/// This computer then exchanges nothing with members, vaults or published links, even after a restart. You can keep
/// editing, and later watch how concurrent changes are merged. The central server, the gallery and your phones stay
/// connected.
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype offline
  /offline")]
pub struct Offline {}

/// How far an album was when this peer went offline.
#[derive(Clone, Copy, Default, Serialize, Deserialize)]
pub(super) struct Mark {
    pub op_count: u64,
    /// The highest Lamport time in its log. What this device writes later has a higher one.
    pub lamport: u64,
}

/// By the album's id in hex.
pub(crate) type Marks = BTreeMap<String, Mark>;

impl Typed for Offline {
    const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::Never;
    asks_as_typed!();
}

impl Command for Offline {
    const NAME: &str = "offline";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const NEEDS_FIRST_SYNC: bool = false;

    type Scope = OfHome;
    type Reply = DoneMessage;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        if !call.node.with(|node| node.signed_in).await? {
            return Err(Failure::new(Code::Auth, "nobody is logged in, so nothing syncs", "\0/login NAME"));
        }
        if call.node.is_offline() {
            return reply_done("this peer is offline already");
        }

        let marks = call.node.read_snapshot(marks_now).await?;
        call.node.commit(OFFLINE_SINCE.set(&marks)).await?;
        call.node.set_offline(true).await?;

        // The next edit must not slip out over a link that is still closing.
        while call.node.is_offline() && call.node.with(|node| node.engine.linked().next().is_some()).await? {
            tokio::time::sleep(POLL_INTERVAL).await;
        }

        reply_done("offline: your changes stay here until you go online")
    }
}

fn marks_now(node: &Snapshot) -> Marks {
    let mark_of = |album: &Album| {
        let lamport = album.history().map(|command| command.lamport).max().unwrap_or(0);
        (album.id().hex(), Mark { op_count: album.received(), lamport })
    };
    node.engine.albums().map(mark_of).collect()
}

/// They only serve a report, so marks that cannot be read count as none.
pub(super) async fn stored_marks(node: &Handle) -> Result<Marks> {
    let db = node.with(|node| node.db().clone()).await?;
    let stored = blocking(move || OFFLINE_SINCE.value(&db)).await;
    Ok(stored.unwrap_or_default())
}

/// The page, beginning with a notice if this peer is offline.
pub(super) fn with_offline_notice(page: Page, is_offline: bool) -> Page {
    if !is_offline {
        return page;
    }

    let out = format!("OFFLINE: this peer syncs with nobody\n{}", page.out);
    Page { out, notes: page.notes, next: Some("\0/online".to_owned()) }
}
