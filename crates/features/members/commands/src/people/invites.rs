//! `invites`: lists the invitation codes that were made on this machine, and what became of them. The central server, at
//! which the codes are open, knows their state; the album knows who joined with them.
//!
//! Effects of `invites`: none.

use ::central::proto::MailboxState;
use engine::role_needed_to_give;
use node::invitations::{own_codes, seats};

use commands_core::common::codes::expiry_text;
use commands_core::prelude::*;

/// Width to which names of members and albums are cut, in columns.
const NAME_COLUMNS: usize = 24;

/// List your invitation codes and their status
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype invites
  /invites")]
pub struct Invites {}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct InviteList {
    pub invites: Vec<InviteEntry>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct InviteEntry {
    pub number: u32,
    /// The code, as long as it can be used.
    pub code: Option<String>,
    pub album: String,
    /// Empty if the code has no album, or that is not here any more.
    #[serde(with = "node::ids::or_empty")]
    pub album_id: Option<Hex<AlbumId>>,
    pub role: String,
    /// `open`, `taken` (somebody is using it now), `used`, `burnt` (used up by a wrong guess), `closed` or `expired`,
    /// according to the central's last answer.
    pub state: String,
    pub expires: String,
    /// Who joined with it first.
    pub user: Option<String>,
    /// How many people it is for.
    pub uses: u32,
    /// Everybody who joined with it.
    pub users: Vec<String>,
    /// The member to whom it gives their albums back. Such a code has no album, and its role is `none`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub back: Option<String>,
}

impl Typed for Invites {
    const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::Never;
    asks_as_typed!();
}

impl Command for Invites {
    const NAME: &str = "invites";
    const ACCESS: Access = Access::Paired;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("invites", |_| Ok(Invites {}.into()))];

    type Scope = OfHome;
    type Reply = InviteList;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        // If the central cannot be reached, the states are those of its last answer.
        let fresh_codes = match central::wait_for_client(call.node, Duration::ZERO).await {
            Ok(client) => own_codes::update_states(call.node, &client).await.ok(),
            Err(_) => None,
        };
        let build_reply = move |node: &mut Node| {
            let entries = fresh_codes.unwrap_or_else(|| own_codes::all(node)).into_iter().map(|own_code| {
                let album = node.engine.album(&own_code.album);
                // The central does not know that the user may no longer give this role.
                let admits_nobody =
                    album.is_some_and(|album| node.my_role(album) < role_needed_to_give(own_code.role));
                let state = if own_code.is_open() && admits_nobody {
                    MailboxState::Closed
                } else {
                    own_code.state_now()
                };
                let users = album
                    .map(|album| seats::joined_users(album, &own_code.id, own_code.uses))
                    .unwrap_or_default();
                let returned = own_code.returning_member.filter(|_| state == MailboxState::Used);
                let users = returned.map_or(users, |member| vec![member]);
                let users: Vec<String> = users.iter().map(|user| node.name_of(user)).collect();
                InviteEntry {
                    number: own_code.number,
                    code: matches!(state, MailboxState::Open | MailboxState::Taken)
                        .then(|| own_code.code().to_string()),
                    album: album.map(|album| album.name().to_owned()).unwrap_or_default(),
                    album_id: album.map(|album| album.id().into()),
                    role: own_code.role.to_string(),
                    back: own_code.returning_member.map(|member| node.name_of(&member)),
                    state: format!("{state:?}").to_lowercase(),
                    expires: rfc3339(own_code.until),
                    user: users.first().cloned(),
                    uses: own_code.uses,
                    users,
                }
            });
            let invites = entries.chain(crate::people::invite_link::entries(node)).collect();
            InviteList { invites }
        };
        call.node.with(build_reply).await
    }
}

/// A state in words that need no explanation.
fn state_text(word: &str) -> String {
    match word {
        "taken" => "being used".to_owned(),
        "burnt" => "wrong guess".to_owned(),
        other => shorten(other, NAME_COLUMNS),
    }
}

/// Who joined with a code for several people.
fn joined_text(entry: &InviteEntry) -> String {
    if entry.uses <= 1 {
        return String::new();
    }
    let names: Vec<_> = entry.users.iter().map(|user| shorten(user, NAME_COLUMNS)).collect();
    let colon = if names.is_empty() { "" } else { ": " };
    format!("{} of {}{colon}{}", names.len(), entry.uses, names.join(", "))
}

impl Show for InviteList {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("invites"))
    }

    fn page(&self, paint: Paint, _columns: Option<usize>) -> Page {
        let row = |entry: &InviteEntry| {
            let code = match (&entry.code, &entry.user) {
                (Some(code), _) => clean(code).into_owned(),
                (None, Some(user)) if entry.uses <= 1 => {
                    format!("{}-… {}", entry.number, shorten(user, NAME_COLUMNS))
                }
                (None, _) => format!("{}-…", entry.number),
            };
            let is_open = entry.code.is_some();
            let (album, role) = match &entry.back {
                Some(member) => (format!("albums of {member}"), "back"),
                None => (entry.album.clone(), entry.role.as_str()),
            };
            vec![
                left(code).paint(|t| if is_open { paint.bold(t) } else { t.to_owned() }),
                left(shorten(&album, NAME_COLUMNS)),
                left(clean(role)),
                left(state_text(&entry.state)).paint(|t| if is_open { paint.good(t) } else { paint.dim(t) }),
                left(format!("until {}", expiry_text(&entry.expires))).paint(|t| paint.dim(t)),
                left(joined_text(entry)),
            ]
        };
        let is_empty = self.invites.is_empty();
        let notes = if is_empty { "you made no codes in the last two days\n" } else { "" };
        Page {
            out: lay_out_rows("", &self.invites.iter().map(row).collect::<Vec<_>>()),
            notes: notes.to_owned(),
            next: is_empty.then(|| "\0/invite ALBUM".to_owned()),
        }
    }
}
