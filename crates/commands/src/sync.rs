//! `sync`: waits until all members who are online have the same album.
//!
//! The node exchanges changes by itself all the time. This command only has it compare the album with the connected devices,
//! and then polls until all have the same and the images that they have are here, or until the time is up.

use engine::Standing;
use tokio::time::{Instant, sleep};

use crate::api::Progress;
use crate::prelude::*;
use crate::when::parse_duration;

/// Time between two checks whether all have the same album. Each check is cheap.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Wait until all members who are online have the same album and all its images
///
/// calotype does this by itself all the time; the command only waits for it. Ends with 0 when all have the same, with 7
/// when time ran out, and with 6 when no other member is online.
#[derive(Debug, Clone, Default, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype sync --timeout 10s
  /sync")]
pub struct Sync {
    #[arg(skip)]
    pub album: Option<String>,
    /// How long to wait
    #[arg(long = "timeout", value_name = "TIME", default_value = "30s", value_parser = parse_duration_ms)]
    pub timeout_ms: u64,
    /// Whether it is fine if nobody is online or there is no album. Commands that sync after a change set this.
    #[arg(skip)]
    pub quiet: bool,
}

fn parse_duration_ms(text: &str) -> Result<u64, String> {
    Ok(u64::try_from(parse_duration(text)?.as_millis()).unwrap_or(u64::MAX))
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct SyncReport {
    pub album: String,
    /// Whether all members who are online have the same album as this node, and all images that they have are here.
    pub synced: bool,
    /// A hash of the album's state; equal on two devices if they have the same album.
    pub digest: String,
    /// Names of the members who are online and have the same album.
    pub compared: Vec<String>,
    /// Names of the members who are online and do not have the same album yet, as far as this node knows.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub awaited: Vec<String>,
    /// Images that are not downloaded yet.
    pub pending_images: u64,
}

impl Command for Sync {
    async fn run(self, node: &Handle, progress_sender: &ProgressSender) -> Result<Reply> {
        let Self { album: album_label, timeout_ms, quiet } = self;
        let deadline = Instant::now() + Duration::from_millis(timeout_ms);
        let start_comparing = move |node: &mut Node| {
            let id = node.album(album_label.as_deref())?.id();
            let now = node.now();
            node.engine.compare(now, id);
            // Sends the questions that `compare` has queued.
            node.carry_out();
            node.dial_known_devices();
            Ok::<_, Failure>(id)
        };
        let id = match node.with(start_comparing).await? {
            Ok(id) => id,
            // After a change, a command syncs whatever there is. Without an album there is nothing to do.
            Err(_) if quiet => return reply_done("nothing to sync"),
            Err(failure) => return Err(failure),
        };
        loop {
            let state = node.with(move |node| read_state(node, id)).await?;
            let is_late = Instant::now() >= deadline;
            let is_nobody_online = state.has_other_members && !state.is_anybody_online;
            let is_done = state.report.synced && !is_nobody_online;
            let gives_up_quietly = quiet && (is_late || !state.is_anybody_reachable);
            if is_done || gives_up_quietly {
                return Ok(Reply::Synced(state.report));
            }
            if is_late {
                return Err(timeout_failure(state.report, is_nobody_online, timeout_ms));
            }
            let images_here = state.image_count - state.report.pending_images;
            let progress = Progress::new("syncing", images_here, state.image_count, "images");
            let _ = progress_sender.try_send(progress);
            sleep(POLL_INTERVAL).await;
        }
    }
}

/// The failure when the time is up. It carries the report.
fn timeout_failure(mut report: SyncReport, is_nobody_online: bool, timeout_ms: u64) -> Failure {
    let failure = if is_nobody_online {
        report.synced = false;
        let message = format!("no other member of {} is online", report.album);
        Failure::new(Code::Unreachable, message, "it goes on by itself as soon as one of them is; see /peers")
    } else {
        let message = format!("{} is not in sync yet after {} s", report.album, timeout_ms.div_ceil(1000));
        Failure::new(Code::Partial, message, "it goes on by itself; --timeout 2min waits longer")
    };
    Failure { reply: Reply::Synced(report).for_failure(), ..failure }
}

/// How far the album is in sync now.
#[derive(Default)]
struct SyncState {
    report: SyncReport,
    has_other_members: bool,
    is_anybody_online: bool,
    /// Whether another member is online, or has an address that can be tried.
    is_anybody_reachable: bool,
    image_count: u64,
}

fn read_state(node: &mut Node, id: AlbumId) -> SyncState {
    // For each connected device of a member, whether its album is the same.
    let standing = node.engine.standing(&id);
    // Files that are missing here, and that can come now.
    let obtainable_count = node.engine.obtainable(&id);
    let me = node.user();
    let linked: Vec<_> = node.engine.linked().collect();
    let Some(album) = node.engine.album(&id) else {
        // The album was left since the command began, or is being read again after a failed write.
        let report = SyncReport { album: id.hex(), ..SyncReport::default() };
        return SyncState { report, ..SyncState::default() };
    };
    let has_other_members = album.members().any(|member| member.role > Role::None && Some(member.user) != me);
    let all_equal = standing.iter().all(|(_, standing)| *standing == Standing::Equal);
    let names_of_users = |are_equal: bool| {
        let peers = standing.iter().filter(|(_, standing)| (*standing == Standing::Equal) == are_equal);
        let users = peers.filter_map(|(peer, _)| linked.iter().find(|(device, _)| device == peer));
        let mut names: Vec<String> = users.map(|(_, user)| node.name_of(user)).collect();
        names.sort();
        names.dedup();
        names
    };
    let pending_images = album.images().filter(|view| !node.engine.is_here(&view.image.hash)).count();
    let report = SyncReport {
        album: album.name().to_owned(),
        synced: all_equal && obtainable_count == 0,
        digest: album.digest().hex(),
        compared: names_of_users(true),
        awaited: names_of_users(false),
        pending_images: pending_images as u64,
    };
    let is_anybody_online = !standing.is_empty();
    let has_address = node.known_devices.values().any(|known| !known.addresses_to_try().is_empty());
    SyncState {
        report,
        has_other_members,
        is_anybody_online,
        is_anybody_reachable: has_other_members && (is_anybody_online || has_address),
        image_count: album.image_count() as u64,
    }
}

impl Show for SyncReport {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let album = clean(&self.album);
        let list_names = |members: &[String]| human::list_names(members, 8);
        let out = match (&self.awaited[..], &self.compared[..]) {
            ([], []) if self.synced => format!("{album}: you are the only member"),
            // Nobody is online.
            ([], []) => format!("{album}: not in sync with anybody yet"),
            // Images may still be missing here.
            ([], equal) => format!("{album}: in sync with {}", list_names(equal)),
            (awaited, _) => format!("{album}: not in sync with {} yet", list_names(awaited)),
        };
        let images = match self.pending_images {
            0 if self.synced && !self.compared.is_empty() => ", all images downloaded".to_owned(),
            0 => String::new(),
            n => format!("; {} to download", human::count(n, "image", "images")),
        };
        format!("{out}{images}\n").into()
    }

    fn shortfall(&self) -> Option<Failure> {
        let hint = "wait longer with --timeout, or see /peers";
        (!self.synced).then(|| Failure::new(Code::Partial, "not everything is in sync yet", hint))
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_timeout_is_a_time_with_its_unit() {
        for (line, ms) in [(&["sync"][..], 30_000), (&["sync", "--timeout", "500ms"], 500)] {
            let parsed = crate::parse_line(line).unwrap().command;
            let crate::PromptCommand::Common(crate::CommonCommand::Sync(sync)) = parsed else {
                panic!("{line:?}")
            };
            assert_eq!(sync.timeout_ms, ms);
        }
    }
}
