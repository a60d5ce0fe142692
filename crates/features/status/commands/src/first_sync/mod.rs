//! The *first sync*: a node that was started for a single command or a script takes in the changes of the members that it can
//! reach, and those in the album's shared vaults, before it carries out the command. Otherwise the command would work on the album
//! as it was when calotype last ran.
//!
//! The node connects and fetches changes by itself. This module only waits for that, and `prospect` decides how long. It does not
//! wait for files, since a command that needs one downloads it (`common/transfers.rs`).

mod prospect;

use engine::Reception;
use tokio::time::{Instant, sleep, timeout, timeout_at};

use self::prospect::{Prospect, other_devices};
use commands_core::prelude::*;
use succession_commands::{exchange, keeper};
use vaults_commands::shared_vaults;

/// The longest wait, for members and vaults together.
const WAIT_MAX: Duration = Duration::from_secs(2);
/// How long a command that only reads waits for the members at most, before it asks the vaults too.
const HEAD_START_MAX: Duration = Duration::from_millis(500);
/// The longest wait of an edit for an album that may replace the one here. The old album can have members who were removed from the
/// new one, and they would get what is added.
const SUCCESSOR_WAIT_MAX: Duration = Duration::from_secs(30);
const POLL_INTERVAL: Duration = Duration::from_millis(4);
/// The most that one poll counts as waiting. While a busy computer does not let this process run, nobody can answer it.
const COUNTED_PER_POLL_MAX: Duration = Duration::from_millis(20);

/// What a command needs of the first sync.
pub struct FirstSync {
    /// What the user has typed for the command's album; `None` is the current one.
    pub album: Option<AlbumLabel>,
    /// Whether the command reads no other album.
    pub is_one_album: bool,
    pub is_edit: bool,
    /// Whether the command shows or changes an album at all.
    pub is_about_album: bool,
}

impl FirstSync {
    /// Returns a line for the user if the command's album may be out of date.
    pub async fn run(self, node: &Handle) -> Result<Option<String>> {
        let FirstSync { album: label, is_one_album, is_edit, is_about_album } = self;

        let choose_albums = move |node: &mut Node| {
            let own_album = node.album_id(label.as_deref()).ok();
            let is_read = |album: &&Album| !is_one_album || Some(album.id()) == own_album;
            let is_shared = |album: &&Album| node.signed_in && !other_devices(node, album).is_empty();
            let shared: BTreeSet<AlbumId> =
                node.engine.albums().filter(is_read).filter(is_shared).map(Album::id).collect();
            (own_album, shared)
        };
        let (own_album, albums) = node.with(choose_albums).await?;
        if node.is_offline() {
            return Ok(None);
        }

        let began = Instant::now();
        let mut deadline = began + WAIT_MAX;

        let read_vaults = async {
            match own_album {
                // Only a vault may tell of a hand-over, and an edit must not miss that.
                Some(album) if is_edit => shared_vaults::read(node, album).await,
                Some(album) if is_about_album => read_vaults_unless_members_answer(node, album).await,
                _ => Ok(()),
            }
        };
        let from_vaults = timeout_at(deadline, Box::pin(read_vaults));
        let from_members = timeout_at(deadline, wait_for_changes(node, &albums));
        let _ = tokio::join!(from_vaults, from_members);

        if albums.is_empty() {
            return Ok(None);
        }

        // The warning is about this album, even if a successor takes its place below.
        let warning = match own_album.filter(|album| is_about_album && albums.contains(album)) {
            Some(album) => node.with(move |node| warning_about(node, album)).await?,
            None => None,
        };

        if node.with(|node| node.engine.linked().next().is_some()).await? {
            if is_edit && node.with(move |node| may_have_successor(node, &albums)).await? {
                deadline = began + SUCCESSOR_WAIT_MAX;
            }
            if let Ok(Err(failure)) = timeout_at(deadline, Box::pin(follow_successors(node))).await {
                // The command is about something else, and the keeper tries again.
                tracing::warn!("a succession is not complete: {}", failure.message);
            }
        }
        Ok(warning)
    }
}

/// Waits until nothing more can be expected for these albums.
async fn wait_for_changes(node: &Handle, albums: &BTreeSet<AlbumId>) -> Result<()> {
    let mut waited = Duration::ZERO;
    loop {
        let poll_began = Instant::now();

        let albums = albums.clone();
        let read_prospect = move |node: &mut Node| {
            let here = albums.iter().filter_map(|id| node.engine.album(id));
            here.map(|album| Prospect::of(node, album)).max().unwrap_or(Prospect::Nothing)
        };
        if !node.with(read_prospect).await?.is_worth_waiting_after(waited) {
            return Ok(());
        }

        sleep(POLL_INTERVAL).await;
        waited += poll_began.elapsed().min(COUNTED_PER_POLL_MAX);
    }
}

/// Requests to a vault take time and may cost money, so a member who is online is preferred.
async fn read_vaults_unless_members_answer(node: &Handle, album: AlbumId) -> Result<()> {
    if !node.with(move |node| shared_vaults::has_any(node, album)).await? {
        return Ok(());
    }

    let albums = BTreeSet::from([album]);
    let _ = timeout(HEAD_START_MAX, wait_for_changes(node, &albums)).await;

    if node.with(move |node| node.engine.receptions(&album).contains(&Reception::Complete)).await? {
        return Ok(());
    }
    shared_vaults::read(node, album).await
}

/// Whether one of these albums takes part in a succession.
fn may_have_successor(node: &Snapshot, albums: &BTreeSet<AlbumId>) -> bool {
    albums.iter().filter_map(|id| node.engine.album(id)).any(Album::knows_succession)
}

/// Fetches the albums that continue those here, and moves to them where that is due.
async fn follow_successors(node: &Handle) -> Result<()> {
    if node.with(exchange::op_counts).await?.is_empty() {
        return Ok(());
    }
    node.load_whole_home().await?;

    // What a successor brings may call for the next step, so this goes on until nothing changes.
    let mut last_counts = BTreeMap::new();
    loop {
        Box::pin(keeper::settle(node)).await?;

        let counts = node.with(exchange::op_counts).await?;
        if counts == last_counts {
            return Ok(());
        }

        let albums: BTreeSet<AlbumId> = counts.keys().copied().collect();
        let to_compare = albums.clone();
        node.with(move |node| exchange::begin_comparing(node, to_compare)).await?;

        // Only those who are linked already are waited for. The others have had their time.
        let is_under_way = move |node: &mut Node| {
            albums.iter().any(|album| node.engine.receptions(album).contains(&Reception::UnderWay))
        };
        while node.with(is_under_way.clone()).await? {
            sleep(POLL_INTERVAL).await;
        }
        last_counts = counts;
    }
}

/// `None` if a member has sent all changes, or if no member is online and a shared vault was read.
fn warning_about(node: &Snapshot, id: AlbumId) -> Option<String> {
    let album = node.engine.album(&id)?;
    let receptions = node.engine.receptions(&id);
    if receptions.contains(&Reception::Complete) {
        return None;
    }

    let vaults = if shared_vaults::has_any(node, id) { shared_vaults::in_use(node, id) } else { Vec::new() };
    if receptions.is_empty() && vaults.iter().any(|vault| vault.is_read_in_full()) {
        return None;
    }

    let why = if receptions.contains(&Reception::UnderWay) {
        "its latest changes have not all arrived yet".to_owned()
    } else if receptions.is_empty() && !vaults.is_empty() {
        "no other computer answered, and its vault could not be read in full".to_owned()
    } else if receptions.is_empty() {
        let devices = other_devices(node, album);
        let contacts = devices.iter().filter_map(|device| node.known_devices.get(device)?.last_seen_ms);
        match contacts.max() {
            Some(at) => format!("no other computer answered, and the last contact was {}", age_text(at)),
            None => "no other computer answered".to_owned(),
        }
    } else {
        "its changes could not be fetched from the computers that answered".to_owned()
    };
    Some(format!("{} may be out of date: {why}\n", shorten(album.name(), IMAGE_NAME_COLUMNS)))
}

/// `3 hours ago`
fn age_text(at_ms: u64) -> String {
    let minutes = clock_ms().saturating_sub(at_ms) / 60_000;
    let age = match minutes {
        0 => "less than a minute".to_owned(),
        1..120 => human::count(minutes, "minute", "minutes"),
        120..2880 => human::count(minutes / 60, "hour", "hours"),
        _ => human::count(minutes / (24 * 60), "day", "days"),
    };
    format!("{age} ago")
}
