//! `invite`: makes a code that lets somebody into an album, or ends one (docs/internals/protocol.md §11).
//!
//! A code is a number and three random words. The number is that of a mailbox at the central, the server through which
//! members find each other. [`Invite`] signs an invitation with the words in it, and seals (encrypts) it into one box for
//! each device that may let the guest in. It leaves the boxes in the mailbox. So another member's device can answer the guest
//! while this one is offline. `invite/direct.rs` makes the codes that no central has.
//!
//! Effects of `invite`: adds a right.

mod direct;

use crate::account::approve_device::local_number;
use ::central::proto::{Bytes, MailboxState, SealedBox};
use crdt::keys::Certificate;
use engine::role_needed_to_give;
use node::access::reach::{self, GuestAccess, Network};
use node::invitations::hosting;
use node::invitations::own_codes;
use node::invitations::own_codes::OwnCode;

use crate::account::CENTRAL_WAIT;
use commands_core::common::codes;
use commands_core::prelude::*;

/// How long a code is good: a day, which is the longest time that centrals allow.
const CODE_TTL_MS: u64 = ::central::limits::MAILBOX_TTL_MS_MAX;
/// The most people that one code may be for.
const PEOPLE_MAX: u32 = ::central::limits::MAILBOX_USES_MAX;

/// Create an invitation code for one person or several people
///
/// Give the code to the person you want to invite, who then types: calotype join CODE. The code works once and expires
/// after a day. One wrong guess also uses it up. The code works while you are offline, as long as the owner or another
/// curator is online. A code for the role curator needs the owner to be online. Once you have created your first code,
/// other computers in your network can connect to this computer. Add -v to see the addresses and ports.
///
/// With --uses 12, twelve people can join with the same code, and each wrong guess counts as one use. If you create a code
/// while the central server is down, only this computer can answer it.
///
/// --back is for a member who has lost their computer and recovered their account on a new one. It creates a code that
/// gives the member their albums back. Any member can create such a code, and nobody else can join with it.
///
/// If the album has a vault, --link creates an invitation link instead of a code. The link is valid for 14 days, and works
/// even while all members are offline.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype invite trip
  calotype invite trip --role viewer
  calotype invite club --uses 12
  calotype invite trip --link
  calotype invite --back alice
  /invite --cancel 7")]
pub struct Arguments {
    /// Album to invite somebody to (default: the current album)
    #[arg(value_name = "ALBUM")]
    pub into: Vec<String>,
    /// Role of the new members
    #[arg(long, value_name = "ROLE", default_value = "contributor", value_parser = ["viewer", "contributor", "curator"])]
    pub role: String,
    /// How many people can join
    #[arg(long, value_name = "NUMBER", default_value_t = 1, value_parser = clap::value_parser!(u32).range(1..=i64::from(PEOPLE_MAX)))]
    pub uses: u32,
    /// Cancel the code that has this number
    #[arg(long, value_name = "NUMBER", conflicts_with_all = ["into", "role", "uses"])]
    pub cancel: Option<u32>,
    /// Create a code that gives this member their albums back on a new computer
    #[arg(long, value_name = "NAME", conflicts_with_all = ["into", "role", "uses", "cancel"])]
    pub back: Option<String>,
    /// Create an invitation link that works through the album's vault
    #[arg(long, conflicts_with_all = ["cancel", "back"])]
    pub link: bool,
}

impl Typed for Arguments {
    arguments_are!([One(Album)]);
    const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::FlagOrArgument;

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        if let Some(number) = self.cancel {
            return Ok(DoorTask::Ask(CancelInvite { number }.into()));
        }
        if let Some(user) = self.back {
            return Ok(DoorTask::Ask(InviteBack { user }.into()));
        }
        let album = albums_commands::albums::named_album(&self.into, context)?;
        let (role, uses) = (self.role, self.uses);
        if self.link {
            return Ok(DoorTask::Ask(
                crate::people::invite_link::InviteLink { role, uses }.in_album(album).into(),
            ));
        }
        Ok(DoorTask::Ask(Invite { role, uses }.in_album(album).into()))
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Invite {
    pub role: String,
    /// How many people the code is for.
    pub uses: u32,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct CancelInvite {
    pub number: u32,
}

/// Makes a code by which a member gets their albums back.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct InviteBack {
    pub user: String,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct InviteCode {
    /// The code to tell the guest: a number and three words.
    pub code: String,
    pub number: u32,
    pub album: String,
    pub role: String,
    /// The time until which the code works, RFC 3339 UTC, by this node's clock.
    pub expires: String,
    /// The central's address as this node knows it, if the guest has to type `CODE@ADDRESS` because the central is not on this
    /// machine.
    pub central: Option<String>,
    /// Where the code works; `null` if that depends only on a central on another machine.
    pub network: Option<Network>,
    /// How many people the code is for.
    pub uses: u32,
    /// Why the central could not take the code. Only this machine answers it then.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub central_away: Option<String>,
    /// The member to whom the code gives albums back. `album` then lists their names, and `role` is `none`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub back: Option<String>,
}

impl Command for Invite {
    const NAME: &str = "invite";
    const ACCESS: Access = Access::Paired;
    const REVEALS: Reveals<Self> = Reveals::Album(|_, album| Some(SharedAlbum::Named(album)));
    const TAKES_ALBUM_AS_ARGUMENT: bool = true;

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("invite", |page| {
        Ok(Invite { role: page.get_or("role", Role::Contributor.to_string())?, uses: page.uses()? }
            .in_album(page.album()?)
            .into())
    })];

    type Scope = OfAlbum;
    type Reply = InviteCode;

    fn given_originals(&self, album: Option<AlbumLabel>) -> Option<GivenOriginals> {
        (self.role == Role::Curator.to_string()).then_some(GivenOriginals::InTrash(album))
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let role = Role::try_from(self.role)
            .map_err(|error| Failure::new(Code::Usage, error, "viewer, contributor or curator"))?;
        let label = call.album;
        // From here on the album has its id: another one may become the current album while this command waits.
        let album = call.node.with(move |node| may_invite(node, label.as_deref(), role)).await??;
        let client = match direct::answering_central(call.node).await {
            Ok(client) => client,
            Err(failure) => {
                return direct::invite_without_central(call.node, (album, role), self.uses, failure).await;
            }
        };
        // If the central runs on this machine, guests have to be able to connect to it.
        let mut access = reach::open_to_album_guests(call.node, Duration::from_millis(CODE_TTL_MS)).await?;
        let dht_asked_at = tokio::time::Instant::now();
        // The code works across the internet only if it has this number.
        let internet_number = hosting::find_free_number(call.node).await;
        // The central lets somebody open a code only if the album's list calls them owner or curator, so the list has
        // to be up to date.
        central::announce_members(call.node, album).await;
        let devices = client.album_peers(&album).await.unwrap_or_default();
        let devices = devices.into_iter().map(|peer| peer.cert).collect();
        let seal = move |node: &mut Node| seal_invite(node, album, role, self.uses, devices);
        let SealedInvite { boxes, mut own_code, album_name } = call.node.with(seal).await??;
        let wished_number = internet_number.or_else(|| local_number(access.network.as_ref()));
        let opening = client.mailbox_open_for_at(wished_number, self.uses, album, boxes, CODE_TTL_MS);
        own_code.number = opening.await.map_err(central::client_failure)?.number;
        if let Some(network) = &mut access.network {
            let internet = node::discovery::internet::check_since(call.node, dht_asked_at).await;
            network.note_internet(&internet, internet_number == Some(own_code.number));
        }
        // Kept before it is shown, so that this node can later report what became of the code.
        own_codes::store(call.node, &own_code).await?;
        Ok(InviteCode::new(&own_code, album_name, access))
    }
}

/// Finds the album, and checks that this user may give somebody this role there.
pub(crate) fn may_invite(node: &mut Node, label: Option<&str>, role: Role) -> Result<AlbumId> {
    if !node.signed_in {
        return Err(edit_failure(EditError::NoUser));
    }
    let album = node.album(label)?;
    rights::refuse_if_deleted(node, album)?;
    let (own_role, needed_role) = (rights::shown_role(node, album), role_needed_to_give(role));
    if own_role < needed_role {
        let hint = match needed_role {
            Role::Owner => {
                "only the owner makes curators; invite with --role contributor, or ask the owner".to_owned()
            }
            _ => rights::promotion_or_succession_hint(node, album, needed_role),
        };
        let message = format!("inviting a {role} needs the role {needed_role}, and yours is {own_role}");
        return Err(Failure::new(Code::Denied, message, hint));
    }
    node::swarm::require_room_for_member(album, None)?;
    Ok(album.id())
}

/// An invite that is ready for the central.
struct SealedInvite {
    boxes: Vec<SealedBox>,
    /// What this node stores about the code. Its number is still missing.
    own_code: OwnCode,
    album_name: String,
}

/// Signs an invite and encrypts it for every device that may answer.
fn seal_invite(
    node: &mut Node,
    album_id: AlbumId,
    role: Role,
    uses: u32,
    listed_devices: Vec<Certificate>,
) -> Result<SealedInvite> {
    let identity = node.identity().ok_or_else(|| edit_failure(EditError::NoUser))?;
    let album = album_here(node, album_id)?;
    // The central gives the number when the code is opened.
    let own_code = OwnCode { album: album.id(), role, uses, is_direct: false, ..direct::new_code() };
    let signed = own_code.invite().sign(&identity.device, &identity.certificate);
    let known_devices = node.known_devices.values().map(|known| known.certificate.clone());
    let other_devices = listed_devices.into_iter().chain(known_devices);
    let other_devices = other_devices.filter(|certificate| !node.is_shut_out(album_id, certificate));
    let devices =
        devices_that_may_answer(node.engine.members(album), role, &identity.certificate, other_devices);
    let boxes = devices.into_iter().filter_map(|device| {
        let sealed = Bytes(signed.seal(&device)?);
        Some(SealedBox { device, sealed })
    });

    Ok(SealedInvite { boxes: boxes.collect(), own_code, album_name: album.name().to_owned() })
}

/// Devices that may answer, in the order in which they are asked: this one, then the owner's, then the curators'.
fn devices_that_may_answer(
    members: engine::Members<'_>,
    role: Role,
    own_certificate: &Certificate,
    other_devices: impl Iterator<Item = Certificate>,
) -> Vec<PublicKey> {
    let may_answer =
        |cert: &Certificate| cert.is_valid() && members.may_from(cert, role_needed_to_give(role));
    let other_devices: BTreeMap<PublicKey, Certificate> = other_devices
        .filter(|cert| cert.device != own_certificate.device && may_answer(cert))
        .map(|cert| (cert.device, cert))
        .collect();
    let mut other_devices: Vec<Certificate> = other_devices.into_values().collect();
    other_devices.sort_by_key(|cert| std::cmp::Reverse(members.role_of(&cert.user())));
    let devices =
        std::iter::once(own_certificate.device).chain(other_devices.into_iter().map(|cert| cert.device));
    devices.take(::central::limits::BOXES_MAX).collect()
}

impl Command for CancelInvite {
    const NAME: &str = "cancel-invite";
    const ACCESS: Access = Access::Paired;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    const FROM_PAGE: &[PageRule] =
        &[PageRule::at_home("cancel-invite", |page| Ok(CancelInvite { number: page.get("number")? }.into()))];

    type Scope = OfHome;
    type Reply = DoneMessage;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        // The newest one: an older code may have the same number at another central.
        let find_code = call.node.with(move |node| {
            own_codes::all(node).into_iter().rfind(|own_code| own_code.number == self.number)
        });
        let Some(mut own_code) = find_code.await? else {
            if let Some(done) = crate::people::invite_link::cancel(call.node, self.number).await? {
                return reply_done(done);
            }
            let message = format!("you made no code {}", self.number);
            let hint = "\0/invites lists your codes with their numbers";
            return Err(Failure::new(Code::NotFound, message, hint));
        };
        // This comes first, because guests nearby can use the code at this machine while the central is away.
        node::invitations::answer::stop_answering(call.node, own_code.id, own_code.until).await?;
        if !own_code.is_direct {
            let closed =
                central::wait_for_client(call.node, CENTRAL_WAIT).await?.mailbox_close(self.number).await;
            closed.map_err(central::client_failure)?;
        }
        if own_code.is_open() {
            (own_code.state, own_code.is_end_reported) = (MailboxState::Closed, true);
            own_codes::store(call.node, &own_code).await?;
        }
        let id = own_code.album;
        // The code has ended in any case. If this fails, the user's other computers take it for open until it expires.
        let _ = commands_core::entrances::phone_notes::note_sharing(call.node, id.into(), Default::default())
            .await;

        let name =
            call.node.with(move |node| node.engine.album(&id).map(|album| album.name().to_owned())).await?;
        let into = name.map_or("in".to_owned(), |name| format!("into {name}"));
        reply_done(format!("the code {} lets nobody {into} any more", own_code.code()))
    }
}

impl InviteCode {
    fn new(own_code: &OwnCode, album: String, access: GuestAccess) -> Self {
        InviteCode {
            code: own_code.code().to_string(),
            number: own_code.number,
            album,
            role: own_code.role.to_string(),
            expires: rfc3339(own_code.until),
            central: access.chosen_central,
            network: access.network,
            uses: own_code.uses,
            central_away: None,
            back: None,
        }
    }

    /// Where the guest has to be, as the end of a sentence. `doctor` has the causes, except where the settings are the cause.
    fn reach_text(&self) -> String {
        let Some(network) = &self.network else { return String::new() };

        let has_network = network.closed.is_none() && !network.addresses.is_empty();
        let place = match (network.internet, &network.internet_problem) {
            (true, None) => return ", from any network while calotype runs here".to_owned(),
            (true, Some(_)) => "maybe only in this network",
            (false, _) if has_network => "only in this network",
            (false, _) => "only on this computer",
        };
        let advice = match &network.internet_problem {
            Some(problem) if has_network && problem.kind == "off" => "",
            Some(problem) if problem.kind == "number" => "; a new code may work everywhere",
            None if has_network => "",
            _ => " (see \0/doctor)",
        };
        format!(", {place}{advice}")
    }

    /// The line that says what the guest types. A second one is needed if that depends on where they are.
    fn guest_lines(&self) -> String {
        let guests = match (&self.back, self.uses) {
            (Some(user), _) => {
                format!(
                    "after calotype recover {} --yes on the new computer, they type",
                    quote_if_needed(user)
                )
            }
            (None, 0 | 1) => "your guest types, within a day".to_owned(),
            (None, _) => "your guests type, within a day".to_owned(),
        };
        let command =
            |central: Option<&str>| format!("calotype join {}", codes::with_central(&self.code, central));

        match &self.network {
            Some(Network { central: Some(address), internet: true, .. }) => {
                format!("{guests}: {}\nor, in this network: {}\n", command(None), command(Some(address)))
            }
            Some(Network { central: Some(address), .. }) => format!("{guests}: {}\n", command(Some(address))),
            _ => format!("{guests}: {}\n", command(self.central.as_deref())),
        }
    }
}

impl Show for InviteCode {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("code number album role expires central network uses central_away back"))
    }

    /// Only the code goes to stdout, so that it can be copied; the explanation goes to stderr.
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let album = clean(&self.album);
        let role = clean(&self.role);
        let purpose = match (&self.back, self.uses) {
            (Some(user), _) => format!("gives {album} back to {}", clean(user)),
            (None, 0 | 1) => format!("lets one {role} into {album}"),
            (None, uses) => format!("lets {uses} {role}s into {album}"),
        };

        let mut notes = format!("{}it {purpose}{}\n", self.guest_lines(), self.reach_text());
        if self.central_away.is_some() || self.back.is_some() {
            notes.push_str("only this computer answers the code: keep calotype running\n");
        }
        Page { out: format!("{}\n", clean(&self.code)), notes, next: None }
    }

    fn details(&self) -> Option<String> {
        let wrong_guess_effect = match self.uses {
            0 | 1 => "a wrong guess uses it up",
            _ => "each wrong guess takes one place",
        };
        let mut lines =
            format!("it works until {}; {wrong_guess_effect}\n", codes::expiry_text(&self.expires));

        let command_line = format!("calotype join {}", clean(&self.code));
        lines.push_str(&codes::network_text(self.network.as_ref(), &command_line));
        if let Some(why) = &self.central_away {
            lines.push_str(&format!("{}\n", clean_advice(why)));
        }

        lines.push_str(&format!(
            "\0/invites shows who came, and \0/invite --cancel {} ends the code\n",
            self.number
        ));
        Some(lines)
    }
}
