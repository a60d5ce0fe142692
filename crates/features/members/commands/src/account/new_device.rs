//! The last steps of `recover`, `link`, and `login` on a new machine. By then the central, the server that keeps the
//! accounts, has accepted this machine as a device of the account. `adopt_account` stores the account, and fetches its
//! albums from their members.

use node::account::Account;
use node::sign_in;

use super::returning::MemberSearch;
use super::revoking_household::OtherAccounts;
use crate::account::CENTRAL_WAIT;
use crate::account::recovering_settings::{VaultCentral, VaultSettings};
use crate::account::returning::AlbumSearch;
use albums_commands::albums::entering::knows_own_role;
use commands_core::common::held_work::HeldWork;
use commands_core::common::open_purges::OpenPurge;
use commands_core::prelude::*;

/// How long to wait for the histories of the albums.
const ARRIVE_WAIT: Duration = Duration::from_secs(5);
/// Time between two searches for the albums' members.
const SEARCH_INTERVAL: Duration = Duration::from_millis(50);
/// Only a vault for all albums has a computer's settings. Without one, nobody can tell which of them the user had changed.
const SETTINGS_NOTE: &str = "settings do not come with the account: if you had turned off the location in photos, or the use of \
                             a network, do that here too; see \0/config show\n";

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct RecoveredAccount {
    pub user: String,
    pub user_id: Hex<UserId>,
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
    /// How many different photos came, if `vault.photos` counts some of them more than once.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub distinct_photos: Option<u64>,
    /// The people of the household who are back too.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub recovered_people: Vec<String>,
    /// The people who need their own words, each with the command that brings them back.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub people_to_recover: BTreeMap<String, String>,
    /// The published links of the recovered accounts, in words. A vault does not have their keys.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub links_left_behind: Vec<String>,
    /// Present if a vault had the account's settings.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub vault_settings: Option<VaultSettings>,
    /// Present if a vault has named a central server other than the built-in one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub vault_central: Option<VaultCentral>,
    /// The albums that a vault lists, and does not have.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub albums_not_found: Vec<String>,
    /// The purges that can still be cancelled. A thief may have made them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub open_purges: Vec<OpenPurge>,
    /// The albums in which work of the user's revoked computers is on hold.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub on_hold: Vec<HeldWork>,
    /// What has become of the household's accounts on computers that were revoked before the vault was read.
    #[serde(flatten)]
    pub other_accounts: OtherAccounts,
    /// Present if no central server tells the members of the albums from a vault where this computer is.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub member_search: Option<MemberSearch>,
}

impl RecoveredAccount {
    /// Describes the account of this home.
    pub(crate) fn read(node: &Node, albums: Vec<String>) -> Result<Self> {
        let account = node.account.as_ref();
        let account = account.ok_or_else(|| Failure::new(Code::Auth, "nobody is logged in", ""))?;
        Ok(Self {
            user: account.name.clone(),
            user_id: account.certificate.user().into(),
            device: account.certificate.device.hex(),
            label: node.config.device_name.clone(),
            central: node.central.address.clone().unwrap_or_default(),
            albums,
            ..Self::default()
        })
    }
}

/// Keeps the account, which the central has accepted with this device, goes online, and enters all albums that have its
/// user as a member.
pub(crate) async fn adopt_account(node: &Handle, account: Account) -> Result<RecoveredAccount> {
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
    node.with(move |node| RecoveredAccount::read(node, album_names)).await?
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

impl RecoveredAccount {
    fn links_warning(&self) -> Option<String> {
        if self.links_left_behind.is_empty() {
            return None;
        }

        let links = self.links_left_behind.join("; ");
        Some(format!(
            "a vault does not bring published links back: {}. If their computer is lost, they stay online, and nobody \
             gets what visitors send: restore a backup, or delete their folders on the web space",
            terminal::clean::clean_uncut(&links)
        ))
    }
}

impl Show for RecoveredAccount {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("user user_id device label central albums search vault").full_details(
            "distinct_photos recovered_people people_to_recover links_left_behind vault_settings \
         vault_central albums_not_found open_purges on_hold also_revoked not_revoked household_unread \
         member_search",
        ))
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let albums_text = match self.albums.len() as u64 {
            0 => "no albums yet".to_owned(),
            n => format!("{}: {}", human::count(n, "album", "albums"), human::list_names(&self.albums, 5)),
        };
        let (user, label) = (clean(&self.user), shorten(&self.label, DEVICE_NAME_COLUMNS));
        let device = human::short_id(&self.device);
        let out = format!("this computer belongs to {user} now, as {label} ({device}); {albums_text}");
        let notes = self.search.as_ref().map(|search| search.notes(&self.user, !self.albums.is_empty()));
        let notes = notes.or(self.vault.as_ref().map(|vault| vault.notes(self.distinct_photos)));
        let next = "\0/list shows your albums";
        let mut page = Page { notes: notes.unwrap_or_default(), ..page_with_next(out, next) };

        if self.albums.is_empty() && self.search.is_none() && self.vault.is_none() {
            page.notes += "if your other computer has albums, run calotype on both; \0/list then shows them, and \0/enterAlbum NAME fetches one\n";
        }
        if !self.recovered_people.is_empty() {
            page.out += &format!("also back: {}\n", human::list_names(&self.recovered_people, 10));
            page.notes += "each of their phones needs a new code: calotype household code NAME\n";
        }
        for (name, command) in &self.people_to_recover {
            let command = terminal::clean::clean_advice_uncut(command);
            page.notes += &format!("only their own words bring {} back: {command}\n", clean(name));
        }
        self.other_accounts.add_to(&mut page);
        page.notes.extend(self.member_search.as_ref().map(|search| search.notes(&self.user)));
        page.notes.extend(OpenPurge::lines(&self.open_purges).into_iter().map(|line| line + "\n"));
        page.notes.extend(self.on_hold.iter().map(HeldWork::line));
        page.notes += &self.vault_settings.as_ref().map_or(SETTINGS_NOTE.to_owned(), VaultSettings::notes);
        page.notes.extend(self.vault_central.as_ref().map(VaultCentral::note));
        page.notes +=
            "a stolen computer gets your new photos until you type \0/revokeDevice; \0/devices lists it\n";
        page.notes.extend(self.links_warning().map(|warning| format!("warning: {warning}\n")));
        page
    }
}
