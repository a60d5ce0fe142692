//! What replies say about the user's albums that this computer lacks. `node::albums::Inventory` decides which those are.

use node::albums::{Gap, Inventory};

use crate::prelude::*;

/// How long a node that has just started waits for the central server, and again for its list of albums.
const CENTRAL_WAIT: Duration = Duration::from_millis(500);
/// How long `status` waits for a search of the vaults for all albums.
const SEARCH_WAIT: Duration = Duration::from_secs(2);
/// Most albums that a page shows. `--json` has all.
const SHOWN_MAX: usize = 5;

/// An album of the user's that this computer lacks, or a vault that may have such albums.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct AbsentAlbum {
    /// Its name, or the first digits of its id; `null` if only the vault is known.
    pub album: Option<String>,
    pub album_id: Option<Hex<AlbumId>>,
    /// The vault for all albums that may have albums which this computer cannot name.
    pub vault: Option<String>,
    /// What is missing and why, as a sentence.
    pub text: String,
    /// What to do about it.
    pub fix: String,
}

impl AbsentAlbum {
    pub fn all(node: &Snapshot) -> Vec<Self> {
        // A revoked computer is not to get them.
        if node.is_revoked() {
            return Vec::new();
        }
        Inventory::of(node).gaps().into_iter().map(Self::from_gap).collect()
    }

    /// The same for a command whose node may have just started, and so has not heard from the central server yet.
    pub async fn read(node: &Handle) -> Result<Vec<Self>> {
        let is_connecting = |node: &mut Node| node::keep::is_starting(node) && node.central.is_connecting();
        if node.with(is_connecting).await? {
            // An error is ignored, since the command has to work without a central server too.
            let _ = central::wait_for_client(node, CENTRAL_WAIT).await;
        }
        Self::read_without_connecting(node).await
    }

    /// The same for a command that has waited for the central server itself.
    pub async fn read_without_connecting(node: &Handle) -> Result<Vec<Self>> {
        Box::pin(ask_central_if_starting(node)).await?;
        node.read_snapshot(Self::all).await
    }

    fn from_gap(gap: Gap) -> Self {
        match gap {
            Gap::Awaited { album, name } => {
                let fix = "switch on a computer that has it, or connect its vault";
                Self::of_album(album, name, "has not arrived on this computer yet", fix)
            }
            Gap::NotEntered { album, name } => {
                let fix = format!("\0/enterAlbum {} fetches it", human::short_id(&album.hex()));
                Self::of_album(album, name, "is not on this computer", &fix)
            }
            Gap::Unread { album } => {
                let mut absent =
                    Self::of_album(album, None, "is in a vault, but has not been read from it", "");
                absent.fix =
                    "let a sync program finish; \0/vaults --all-albums --check tries again".to_owned();
                absent
            }
            Gap::Closed { vault, place, albums } => {
                let albums = human::count(albums as u64, "album", "albums");
                let place = as_argument(&place);
                Self {
                    text: format!("the vault {vault} has {albums} that this computer cannot open"),
                    fix: format!(
                        "your password opens them: \0/addVault {place} --all-albums --password-file FILE"
                    ),
                    vault: Some(vault),
                    ..Self::default()
                }
            }
            Gap::NotSearched { vault } => Self {
                text: format!("the vault {vault} may have newer albums than this restored or moved home"),
                fix: "make the vault reachable; \0/vaults --all-albums then fetches them".to_owned(),
                vault: Some(vault),
                ..Self::default()
            },
        }
    }

    fn of_album(id: AlbumId, name: Option<String>, state: &str, fix: &str) -> Self {
        let short_id = human::short_id(&id.hex());
        let name = name.unwrap_or_else(|| short_id.clone());

        Self {
            text: format!("your album {name} {state}"),
            fix: format!("{fix}; if it is permanently gone: \0/quitAlbum {short_id}"),
            album: Some(name),
            album_id: Some(id.into()),
            vault: None,
        }
    }

    /// The entry for the report of a household. Its advice would have to be typed in the person's home.
    pub fn of_person(self, name: &str) -> Self {
        Self {
            text: format!("{name}: {}", self.text),
            fix: "the command `status` in that person's home says what to do".to_owned(),
            ..self
        }
    }
}

/// The failure of a change of all albums if this computer lacks some of them. `consequence` says what is not done there.
pub async fn shortfall_of_change(node: &Handle, consequence: &str) -> Result<Option<Failure>> {
    let absent = AbsentAlbum::read(node).await?;
    let Some(first) = absent.first() else { return Ok(None) };

    let mut texts: Vec<String> = absent.iter().take(SHOWN_MAX).map(|album| album.text.clone()).collect();
    if absent.len() > SHOWN_MAX {
        texts.push(format!("{} more are missing", absent.len() - SHOWN_MAX));
    }

    let message = format!("{}, so {consequence}", texts.join("; "));
    let hint = format!("type the command again once nothing is missing: {}", first.fix);
    Ok(Some(Failure::new(Code::Partial, message, hint)))
}

/// Gives a node that has just started a moment to find the user's further albums in its vaults.
pub async fn search_vaults_briefly(node: &Handle) {
    for courier in node.features.couriers() {
        courier.search_for_albums(node, SEARCH_WAIT).await;
    }
}

async fn ask_central_if_starting(node: &Handle) -> Result<()> {
    let read = |node: &mut Node| {
        node.central.client.clone().zip(node.user()).filter(|_| node::keep::is_starting(node))
    };
    let Some((client, user)) = node.with(read).await? else { return Ok(()) };

    let listing = tokio::time::timeout(CENTRAL_WAIT, central::fetch_listed_albums(&client, &user)).await;
    if let Ok(Ok((listed, _))) = listing {
        node.with(move |node| node.central.note_listed_albums(listed)).await?;
    }
    Ok(())
}

/// The rows of `status`, each with its label.
pub fn rows(absent: &[AbsentAlbum]) -> Vec<(&'static str, String)> {
    let mut rows = Vec::new();
    for album in absent.iter().take(SHOWN_MAX) {
        rows.push(("warning", shorten(&album.text, 2 * REASON_COLUMNS)));
        rows.push(("", shorten_advice(&album.fix, 2 * REASON_COLUMNS)));
    }
    if absent.len() > SHOWN_MAX {
        rows.push(("warning", format!("{} more like this; --json lists all", absent.len() - SHOWN_MAX)));
    }
    rows
}

/// The notes of a command that covers all albums, about those that it has had to leave out.
pub fn notes(absent: &[AbsentAlbum]) -> String {
    let mut notes = String::new();
    for album in absent.iter().take(SHOWN_MAX) {
        let text = shorten(&album.text, 2 * REASON_COLUMNS);
        notes += &format!("left out: {text}; {}\n", shorten_advice(&album.fix, 2 * REASON_COLUMNS));
    }
    if absent.len() > SHOWN_MAX {
        notes += &format!("left out: {} more; --json lists all\n", absent.len() - SHOWN_MAX);
    }
    notes
}
