//! `online`: ends what `offline` began, and waits until the changes of both sides have been exchanged.
//!
//! Effects of `online`: none.

mod report;

use engine::Standing;
use messages::Progress;
use tokio::time::{Instant, sleep};

use self::report::BeforeSync;
pub use self::report::{AlbumExchange, ChangeList, OnlineReport};
use crate::offline::stored_marks;
use commands_core::common::transfers::has_other_members;
use commands_core::prelude::*;
use editing_commands::editing::filter::merging::finish_sync;
use publish_commands::keeper;
use succession_commands::exchange::begin_comparing;
use vaults_commands::waiting;
use vaults_commands::waiting::Until;

const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// How long members have to answer before the command takes them for switched off.
const LINK_WAIT: Duration = Duration::from_secs(3);
/// After this time the command reports how far it has come. Syncing goes on by itself.
const SYNC_WAIT: Duration = Duration::from_secs(20);
/// A member that has got the missing change from a third one does not say so by itself, so it is asked again this often.
const COMPARE_INTERVAL: Duration = Duration::from_millis(500);

/// Resume syncing, and show the changes received and sent
///
/// The command waits up to 20 seconds for the members who are online, and for the vaults. Anybody you have blocked stays
/// blocked.
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype online
  /online")]
pub struct Online {}

impl Typed for Online {
    const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::Never;
    asks_as_typed!();
}

impl Command for Online {
    const NAME: &str = "online";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const NEEDS_FIRST_SYNC: bool = false;

    type Scope = OfHome;
    type Reply = OnlineReport;

    /// A node that runs for this command alone then gives the files a moment too.
    fn changes(&self) -> bool {
        true
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        if !call.node.is_offline() {
            return Ok(OnlineReport { was_offline: false, ..OnlineReport::default() });
        }

        let marks = stored_marks(call.node).await?;
        let before = call.node.read_snapshot(move |node| BeforeSync::read(node, &marks)).await?;
        call.node.set_offline(false).await?;

        let deadline = Instant::now() + SYNC_WAIT;
        let _ = call.progress.try_send(Progress::new("syncing", 0, 0, "nothing"));
        let with_vaults =
            waiting::exchange_all(call.node, before.albums(), Until::Time(deadline), call.progress);
        let vaults = Box::pin(with_vaults).await?;
        wait_for_members(call.node, deadline).await?;

        // A node that runs only for this command would end before it has merged edits or set versions upright. That work is no
        // part of the wait.
        let began = Instant::now();
        let has_written = Box::pin(finish_sync(call.node, call.progress)).await?;
        let deadline = deadline + began.elapsed();
        if has_written {
            wait_for_members(call.node, deadline).await?;
        }

        for album in before.albums() {
            let time_left = deadline.saturating_duration_since(Instant::now());
            Box::pin(keeper::catch_up(call.node, album, time_left, call.progress)).await?;
        }

        call.node.read_snapshot(move |node| before.compare(node, &vaults)).await
    }
}

/// Waits until the members who answer have the same albums.
async fn wait_for_members(node: &Handle, deadline: Instant) -> Result<()> {
    let began = Instant::now();
    let mut compared_at = began;

    while Instant::now() < deadline {
        sleep(POLL_INTERVAL).await;

        let (differing, is_anybody_missing) = node.with(|node| unsynced_albums(node)).await?;
        let is_dialling = node.with(|node| node.net.as_ref().is_some_and(|net| !net.connecting().is_empty()));
        let may_still_answer = is_dialling.await? || began.elapsed() < LINK_WAIT;
        if differing.is_empty() && !(is_anybody_missing && may_still_answer) {
            break;
        }

        if compared_at.elapsed() >= COMPARE_INTERVAL {
            compared_at = Instant::now();
            node.enqueue(move |node| begin_comparing(node, differing));
        }
    }
    Ok(())
}

/// The albums that differ from a linked device's, and whether some member or other computer of this user is not linked.
fn unsynced_albums(node: &Node) -> (Vec<AlbumId>, bool) {
    let mut differing = Vec::new();
    let mut is_anybody_missing = node.engine.linked().count() < node.known_devices.len();

    for album in node.engine.albums() {
        let standings = node.engine.standing(&album.id());
        if standings.iter().any(|(_, standing)| *standing != Standing::Equal) {
            differing.push(album.id());
        }
        is_anybody_missing |= standings.is_empty() && has_other_members(node, album);
    }
    (differing, is_anybody_missing)
}
