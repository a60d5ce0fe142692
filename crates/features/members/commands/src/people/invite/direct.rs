//! Codes that no central server has. Only this machine answers them, in the local network or across the internet. They invite
//! while the central cannot be reached, and give a member their albums back.
//!
//! Effects of `InviteBack`: part of `invite`.

use ::central::client::Client;
use ::central::proto::MailboxState;
use crdt::id::InviteId;
use node::invitations::hosting;
use node::invitations::hosting::INTERNET_NUMBERS;
use node::invitations::invite_words;
use node::invitations::own_codes;
use node::invitations::own_codes::OwnCode;
use node::{access::reach, account::returning};
use rand::Rng as _;

use super::{CODE_TTL_MS, InviteBack, InviteCode};
use crate::account::CENTRAL_WAIT;
use commands_core::prelude::*;

/// The connection with the central, after it has answered. A connection with a machine that was just switched off looks open for
/// a while.
pub(super) async fn answering_central(node: &Handle) -> Result<Client> {
    let client = central::wait_for_client(node, CENTRAL_WAIT).await?;
    match client.mailboxes().await {
        // An error with a code is an answer.
        Err(error) if error.code().is_none() => {
            let address = client.address().to_owned();
            let message = node.with(move |node| central::machine_off_message(node, &address)).await?;
            let failure = central::client_failure(error);
            Err(Failure { message: message.unwrap_or(failure.message), ..failure })
        }
        _ => Ok(client),
    }
}

/// Makes a code for an album although the central is away, as `central_failure` says. Fails with that if no guest could reach
/// this machine either.
pub(super) async fn invite_without_central(
    node: &Handle,
    (album, role): (AlbumId, Role),
    uses: u32,
    central_failure: Failure,
) -> Result<InviteCode> {
    let album_name = node.with(move |node| album_here(node, album).map(|it| it.name().to_owned())).await??;
    match open(node, OwnCode { album, role, uses, ..new_code() }, album_name).await? {
        Ok(code) => Ok(InviteCode { central_away: Some(central_failure.message), ..code }),
        Err(why_closed) => {
            let hint = format!("start it; a code without it needs the network, but {why_closed}");
            Err(Failure { hint, ..central_failure })
        }
    }
}

impl Command for InviteBack {
    const NAME: &str = "invite-back";
    const ACCESS: Access = Access::Local;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    const FROM_PAGE: &[PageRule] =
        &[PageRule::at_home("invite-back", |page| Ok(InviteBack { user: page.get("user")? }.into()))];

    type Scope = OfHome;
    type Reply = InviteCode;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let name = self.user.clone();
        let (member, albums) = call.node.with(move |node| find_member(node, &name)).await??;
        let own_code = OwnCode { returning_member: Some(member), ..new_code() };
        match open(call.node, own_code, human::list_names(&albums, 5)).await? {
            Ok(code) => Ok(InviteCode { back: Some(self.user), ..code }),
            Err(why_closed) => {
                let message = format!("{} could not reach this computer: {why_closed}", self.user);
                Err(Failure::new(
                    Code::Unreachable,
                    message,
                    "start calotype without that, or ask another member",
                ))
            }
        }
    }
}

/// The member who is shown by this name, and the names of the albums here that they may read.
fn find_member(node: &Snapshot, name: &str) -> Result<(UserId, Vec<String>)> {
    if !node.signed_in {
        return Err(edit_failure(EditError::NoUser));
    }
    let members: BTreeSet<UserId> = node.engine.access().readers.into_values().flatten().collect();
    let Some(member) = members.iter().copied().find(|user| node.name_of(user) == name) else {
        let names: Vec<String> = members.iter().map(|user| node.name_of(user)).collect();
        let hint =
            did_you_mean(name, &names, "\0/members shows an album's members; \0/invite lets somebody new in");
        return Err(Failure::new(Code::NotFound, format!("no album here has a member {name:?}"), hint));
    };
    let albums = node.engine.albums().filter(|album| node.engine.members(album).may(&member, Role::Viewer));
    Ok((member, albums.map(|album| album.name().to_owned()).collect()))
}

/// A code for one person with new words. It has no number yet, and leads into no album.
pub(super) fn new_code() -> OwnCode {
    OwnCode {
        number: 0,
        id: InviteId(rand::rngs::OsRng.r#gen()),
        album: returning::NO_ALBUM,
        role: Role::None,
        words: invite_words::make_words(&rand::rngs::OsRng.r#gen()),
        until: clock_ms() + CODE_TTL_MS,
        state: MailboxState::Open,
        is_end_reported: false,
        uses: 1,
        reported_users: Vec::new(),
        reported_wrong_guesses: 0,
        is_direct: true,
        returning_member: None,
    }
}

/// Gives the code a number and stores it; from then on the node answers it. The inner error says why nobody can connect.
async fn open(node: &Handle, mut own_code: OwnCode, album: String) -> Result<Result<InviteCode, String>> {
    let mut network = reach::open_without_central(node).await?;
    if let Some(why) = network.closed {
        return Ok(Err(why));
    }
    let dht_asked_at = tokio::time::Instant::now();
    let internet_number = hosting::find_free_number(node).await;
    network.note_internet(
        &node::discovery::internet::check_since(node, dht_asked_at).await,
        internet_number.is_some(),
    );
    // A long number also without the internet: no central hands the numbers out, so chance has to keep them apart.
    own_code.number = internet_number.unwrap_or_else(|| rand::thread_rng().gen_range(INTERNET_NUMBERS));
    own_codes::store(node, &own_code).await?;
    let access = reach::GuestAccess { chosen_central: None, network: Some(network) };
    Ok(Ok(InviteCode::new(&own_code, album, access)))
}
