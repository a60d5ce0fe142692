//! Has the node search for this user's albums at their members (`node::account::returning`), waits a while for them, and says what the
//! user can do if none came. `recover` ends with this, and so does `join` with a code that gives albums back.

use messages::Progress;
use node::{access::reach, account::returning};
use tokio::time::{Instant, sleep};

use crate::account::new_device::RecoveredAccount;
use albums_commands::albums::entering::knows_own_role;
use commands_core::common::transfers::has_other_members;
use commands_core::prelude::*;

/// How long to wait for a first member's device. In the local network it takes about 3 s.
const MEMBER_WAIT: Duration = Duration::from_secs(6);
/// How long to wait for a link with the computer that has approved this one. It may have ended its calotype by now.
const OWN_DEVICE_WAIT: Duration = Duration::from_secs(2);
/// How long to wait in all, while histories are arriving.
const HISTORY_WAIT: Duration = Duration::from_secs(20);
/// Time between two checks.
const CHECK_INTERVAL: Duration = Duration::from_millis(50);

/// The search for albums at their members, which goes on after the command.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct AlbumSearch {
    /// When it ends, RFC 3339 UTC.
    pub until: String,
    /// Whether members in the local network find this machine by themselves.
    pub local_network: bool,
    /// How many albums a member has named whose histories are still on their way.
    pub arriving: u64,
}

/// Starts the search, and adds what came back to `account`.
pub(crate) async fn search_albums(
    node: &Handle,
    account: &mut RecoveredAccount,
    progress_sender: &ProgressSender,
) -> Result<()> {
    let until = rfc3339(returning::begin(node).await?);
    // A central that lists albums also tells where their members are. Then the search only adds to that, and opens no port.
    if !account.albums.is_empty() {
        return Ok(());
    }
    let network = reach::open_without_central(node).await?;
    let local_network = network.closed.is_none() && node.with(|node| node.config.mdns).await?;
    let began = Instant::now();
    let member_wait = if local_network { MEMBER_WAIT } else { Duration::ZERO };
    let read_state = |node: &mut Node| {
        let albums = node.engine.albums().filter(|album| knows_own_role(node, album));
        let names: Vec<String> = albums.map(|album| album.name().to_owned()).collect();
        let arriving = node.engine.albums().filter(|album| !album.has_genesis()).count();
        (names, arriving as u64, returning::is_fetching(node))
    };
    loop {
        let (mut names, arriving, is_fetching) = node.with(read_state).await?;
        let wait = match (is_fetching, names.is_empty()) {
            (true, _) => HISTORY_WAIT,
            (false, true) => member_wait,
            (false, false) => Duration::ZERO,
        };
        if began.elapsed() >= wait {
            names.sort();
            account.albums = names;
            account.search = Some(AlbumSearch { until, local_network, arriving });
            return Ok(());
        }
        let doing = if is_fetching { "fetching your albums" } else { "looking for members of your albums" };
        let _ = progress_sender.try_send(Progress::new(doing, 0, 0, "nothing"));
        sleep(CHECK_INTERVAL).await;
    }
}

/// Adds the albums to a newly linked `account` that only the approving computer knows of, such as one that was joined on a visit.
pub(super) async fn add_unlisted_albums(node: &Handle, account: &mut RecoveredAccount) -> Result<()> {
    let deadline = Instant::now() + OWN_DEVICE_WAIT;
    let fetch = async {
        while returning::fetch_from_own_device(node).await.is_none() && Instant::now() < deadline {
            sleep(CHECK_INTERVAL).await;
        }
    };

    // An album that is entered by then goes on arriving afterwards.
    let _ = tokio::time::timeout(HISTORY_WAIT, fetch).await;

    let read_names = |node: &mut Node| {
        let albums = node.engine.albums().filter(|album| knows_own_role(node, album));
        albums.map(|album| album.name().to_owned()).collect::<Vec<_>>()
    };
    let mut unlisted = node.with(read_names).await?;
    unlisted.retain(|name| !account.albums.contains(name));
    account.albums.extend(unlisted);
    Ok(())
}

/// How the members of albums that came from a vault find this computer.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct MemberSearch {
    /// Whether those in the local network do that by themselves.
    local_network: bool,
}

/// Lets the members find this computer if the account's central is the built-in one, which was lost and so cannot tell them.
/// Without that they would not hear of a revocation. `None` if no search is needed.
pub(super) async fn search_members(node: &Handle, may_use_lan: bool) -> Result<Option<MemberSearch>> {
    let is_needed = |node: &mut Node| {
        matches!(node.config.central, node::CentralChoice::Embedded { .. })
            && node.engine.albums().any(|album| has_other_members(node, album))
    };
    if !node.with(is_needed).await? {
        return Ok(None);
    }

    returning::begin(node).await?;
    let is_open = may_use_lan && reach::open_without_central(node).await?.closed.is_none();
    Ok(Some(MemberSearch { local_network: is_open && node.with(|node| node.config.mdns).await? }))
}

impl MemberSearch {
    pub(super) fn notes(&self, user: &str) -> String {
        let mut notes = String::new();
        if self.local_network {
            notes += "members in this network can connect to this computer now, and find it while it runs: calotype up\n";
        }

        let who = if self.local_network { "a member elsewhere" } else { "a member" };
        let user = quote_if_needed(user);
        notes
            + &format!(
                "to be found by {who}, have them type: calotype invite --back {user}\nand type their code: calotype join CODE\n"
            )
    }
}

impl AlbumSearch {
    /// How albums that are missing come back to `user`.
    pub fn notes(&self, user: &str, has_albums: bool) -> String {
        let mut notes = match (has_albums, self.arriving) {
            (false, 0) => "no member's computer has answered yet, so no album has come back\n".to_owned(),
            (_, 0) => "their images are downloaded while calotype runs here: calotype up\n".to_owned(),
            (_, count) => {
                let albums = human::count(count, "album", "albums");
                format!("still on the way: {albums}; keep calotype running here: calotype up\n")
            }
        };
        let (user, until) = (quote_if_needed(user), commands_core::common::codes::expiry_text(&self.until));
        if self.local_network {
            notes.push_str(&format!(
                "until {until}, missing albums arrive automatically when calotype runs here and at a member's in this network; \
                 computers in it can connect to this one now\n"
            ));
        }
        let who = if self.local_network { "a member elsewhere" } else { "any member" };
        notes.push_str(&format!(
            "for missing albums, {who} types: calotype invite --back {user}\nand you type their code: calotype join CODE\n"
        ));
        notes
    }
}
