//! Makes the links that the stage and shared work need in a large album, for as long as they need them.
//!
//! On a stage each device hears each other directly. So in a large album only those take part at which somebody is: a prompt or a
//! gallery is open, or a stage command was given. In a small album all take part, and all are linked anyway.

use std::time::Duration;

use crdt::id::AlbumId;
use engine::Activity;
use engine::limits::STAGE_DEVICES_MAX;
use engine::wire::MarkKind;
use messages::{Code, Failure};
use tokio::time::{Instant, sleep};

use crate::run::{Handle, Node};

/// Milliseconds for which a device takes part in a stage that is not open there, after the last reason to.
const STAGE_MS: u64 = 15_000;
/// Milliseconds for which links with helpers stay after the work, for the next command.
const HELPERS_MS: u64 = 60_000;
/// How long a command waits for such links.
const LINK_WAIT: Duration = Duration::from_secs(8);
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// What this device needs in one large album. All times are the node's.
#[derive(Default)]
pub(super) struct Demand {
    on_stage_until: u64,
    /// From when to when helpers are wanted.
    helpers: Option<(u64, u64)>,
}

fn is_large(node: &Node, album: AlbumId) -> bool {
    node.engine.large_albums().any(|large| large == album)
}

fn is_stage_open(node: &Node, album: AlbumId) -> bool {
    node.stages.of(&album).is_some_and(|stage| stage.show().is_some())
}

fn is_on_stage(node: &Node, album: AlbumId) -> bool {
    is_stage_open(node, album)
        || node.swarm.demands.get(&album).is_some_and(|it| node.now() < it.on_stage_until)
}

/// Takes part in the stage, unless that is full.
fn enter_stage(node: &mut Node, album: AlbumId) -> bool {
    let has_room =
        node.engine.count_marks(&album, MarkKind::OnStage) < STAGE_DEVICES_MAX || is_on_stage(node, album);
    if has_room {
        node.swarm.demands.entry(album).or_default().on_stage_until = node.now() + STAGE_MS;
    }
    has_room
}

/// Tells the engine what this device does in a large album.
pub(super) fn update_activity(node: &mut Node, album: AlbumId) {
    if node.handle.has_watchers() && node.engine.count_marks(&album, MarkKind::StageOpen) > 0 {
        enter_stage(node, album);
    }
    let helpers = node.swarm.demands.get(&album).and_then(|demand| demand.helpers);
    let activity = Activity {
        shares_work: node.config.share_work,
        wants_helpers_since: helpers.filter(|(_, until)| node.now() < *until).map(|(since, _)| since),
        is_on_stage: is_on_stage(node, album),
        is_stage_open: is_stage_open(node, album),
    };
    node.engine.set_activity(&album, activity);
}

/// Notes a message about an album's stage. Returns whether this device takes part, and so is to read it.
pub(crate) fn on_stage_message(node: &mut Node, album: AlbumId) -> bool {
    if !is_large(node, album) {
        return true;
    }
    is_on_stage(node, album) || (node.handle.has_watchers() && enter_stage(node, album))
}

/// Takes part in an album's stage. If one is open elsewhere, waits a while for it to be here too.
/// Fails: `too_large` if the stage is full.
pub async fn join_stage(handle: &Handle, album: AlbumId) -> Result<(), Failure> {
    // `None` if the stage is full.
    let has_joined = move |node: &mut Node| {
        if !is_large(node, album) {
            return Some(true);
        }
        let is_open_elsewhere = node.engine.count_marks(&album, MarkKind::StageOpen) > 0;
        enter_stage(node, album).then(|| is_stage_open(node, album) || !is_open_elsewhere)
    };
    let deadline = Instant::now() + LINK_WAIT;
    loop {
        match handle.with(has_joined).await? {
            Some(true) => return Ok(()),
            Some(false) if Instant::now() < deadline => sleep(POLL_INTERVAL).await,
            // The mark may be made up, and must not keep anybody from opening a stage.
            Some(false) => return Ok(()),
            None => {
                let message = format!("the stage is full: at most {STAGE_DEVICES_MAX} devices take part");
                return Err(Failure::new(Code::TooLarge, message, "try again when somebody has left"));
            }
        }
    }
}

/// Keeps the links with devices that share work for a while longer.
pub(crate) fn keep_helpers(node: &mut Node, album: AlbumId) {
    if is_large(node, album) {
        let now = node.now();
        let helpers = &mut node.swarm.demands.entry(album).or_default().helpers;
        let since = helpers.filter(|(_, until)| now < *until).map_or(now, |(since, _)| since);
        *helpers = Some((since, now + HELPERS_MS));
    }
}

/// Makes links with devices that share work, and waits for the first. The work begins alone if none can be reached.
pub(crate) async fn call_helpers(handle: &Handle, album: AlbumId) {
    let has_helper = move |node: &mut Node| {
        keep_helpers(node, album);
        node.engine.count_marks(&album, MarkKind::Helper) == 0 || !node.helpers(&album).is_empty()
    };
    let deadline = Instant::now() + LINK_WAIT;
    while handle.with(has_helper).await.is_ok_and(|has_helper| !has_helper) && Instant::now() < deadline {
        sleep(POLL_INTERVAL).await;
    }
}
