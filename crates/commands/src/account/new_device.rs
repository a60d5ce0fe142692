//! The last steps of `recover`, `link`, and `login` on a new machine. By then the central, the server that keeps the
//! accounts, has accepted this machine as a device of the account. [`adopt_account`] stores the account, and fetches its
//! albums from their members.

use node::account::Account;
use node::sign_in;

use crate::account::CENTRAL_WAIT;
use crate::account::returning::AlbumSearch;
use crate::albums::entering::knows_own_role;
use crate::extension::AddedKeys;
use crate::prelude::*;

/// How long to wait for the histories of the albums.
const ARRIVE_WAIT: Duration = Duration::from_secs(5);
/// Time between two searches for the albums' members.
const SEARCH_INTERVAL: Duration = Duration::from_millis(50);

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RecoveredAccount {
    pub user: String,
    pub user_id: String,
    pub device: String,
    pub label: String,
    pub central: String,
    pub albums: Vec<String>,
    /// Present if the central listed no album, so that they were looked for at their members.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub search: Option<AlbumSearch>,
    /// Present if the albums came from vaults.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub vault: Option<crate::account::recovering::VaultRecovery>,
}

impl RecoveredAccount {
    /// Describes the account of this home.
    pub(crate) fn read(node: &Node, albums: Vec<String>) -> Result<Self> {
        let account = node.account.as_ref();
        let account = account.ok_or_else(|| Failure::new(Code::Auth, "nobody is logged in", ""))?;
        Ok(Self {
            user: account.name.clone(),
            user_id: account.certificate.user().hex(),
            device: account.certificate.device.hex(),
            label: node.config.device_name.clone(),
            central: node.central.address.clone().unwrap_or_default(),
            albums,
            search: None,
            vault: None,
        })
    }
}

/// Keeps the account, which the central has accepted with this device, goes online, and enters all albums that have its
/// user as a member.
pub async fn adopt_account(node: &Handle, account: Account) -> Result<Reply> {
    let user = account.certificate.user();
    node.with(move |node| node.keep_account(account)).await??;
    sign_in(node).await?;
    // If the albums cannot be listed now, they can be entered by name later.
    let client = central::wait_for_client(node, CENTRAL_WAIT).await.ok();
    let listed_albums = match &client {
        Some(client) => central::fetch_listed_albums(client, &user).await.unwrap_or_default().0,
        None => Vec::new(),
    };
    let album_ids: Vec<AlbumId> = listed_albums.iter().map(|album| album.album).collect();
    let album_names = listed_albums.iter().map(|album| album.name.clone()).collect();
    let ids_to_enter = album_ids.clone();
    let enter_albums = move |node: &mut Node| {
        for id in &ids_to_enter {
            node::keep_album(node, *id);
        }
        // A single album is the one on which commands act from now on.
        if let [only_id] = ids_to_enter[..] {
            node.set_current(Some(only_id));
        }
        // Asks the members for the albums, and subscribes to their changes.
        node.carry_out();
        node.access_changed();
    };
    node.with(enter_albums).await?;
    wait_for_albums(node, client, album_ids).await?;
    node.with(move |node| RecoveredAccount::read(node, album_names)).await?.map(Reply::Recovered)
}

/// Waits a while for the albums' histories, so that the albums can be used at once if a member is online.
async fn wait_for_albums(
    node: &Handle,
    client: Option<::central::Client>,
    albums: Vec<AlbumId>,
) -> Result<()> {
    let deadline = tokio::time::Instant::now() + ARRIVE_WAIT;
    loop {
        let album_ids = albums.clone();
        let find_missing = move |node: &mut Node| {
            let has_arrived =
                |id: &AlbumId| node.engine.album(id).is_some_and(|album| knows_own_role(node, album));
            album_ids.into_iter().filter(|id| !has_arrived(id)).collect::<Vec<_>>()
        };
        let missing_albums = node.with(find_missing).await?;
        if missing_albums.is_empty() || tokio::time::Instant::now() >= deadline {
            return Ok(());
        }
        for album in missing_albums {
            if let Some(client) = &client {
                // An error is not the end: a member may connect by itself.
                let _ = central::find_members(node, client, album).await;
            }
        }
        tokio::time::sleep(SEARCH_INTERVAL).await;
    }
}

impl Show for RecoveredAccount {
    fn page(&self, paint: Paint, columns: Option<usize>) -> Page {
        self.page_with_keys(&AddedKeys::default(), paint, columns)
    }

    fn page_with_keys(&self, keys: &AddedKeys, _paint: Paint, _columns: Option<usize>) -> Page {
        let albums_text = match self.albums.len() as u64 {
            0 => "no albums yet".to_owned(),
            n => format!("{}: {}", human::count(n, "album", "albums"), human::list_names(&self.albums, 5)),
        };
        let (user, label) = (clean(&self.user), shorten(&self.label, DEVICE_NAME_COLUMNS));
        let device = human::short_id(&self.device);
        let out = format!("this machine belongs to {user} now, as {label} ({device}); {albums_text}");
        let notes = self.search.as_ref().map(|search| search.notes(&self.user, !self.albums.is_empty()));
        let notes = notes.or(self.vault.as_ref().map(|vault| vault.notes(keys.distinct_photos)));
        let next = "/list shows your albums; /revokeDevice shuts a lost machine out";
        Page { notes: notes.unwrap_or_default(), ..page_with_next(out, next) }
    }
}
