//! Has the node search for this user's albums at their members (`node::returning`), waits a while for them, and says what the
//! user can do if none came. `recover` ends with this, and so does `join` with a code that gives albums back.

use messages::Progress;
use node::{reach, returning};
use tokio::time::{Instant, sleep};

use crate::account::new_device::RecoveredAccount;
use crate::albums::entering::knows_own_role;
use crate::prelude::*;

/// How long to wait for a first member's device. In the local network it takes about 3 s.
const MEMBER_WAIT: Duration = Duration::from_secs(6);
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
pub async fn search_albums(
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
        let (user, until) = (quote_if_needed(user), crate::common::codes::expiry_text(&self.until));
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
