//! `invite --link`: makes, lists and cancels invitations that go through a vault.
//!
//! Effects of `InviteLink`: part of `invite`.

use crdt::keys::KeyPair;
use node::invitations::links::{LinkState, links_of};
use rand::Rng;
use remote::Place;
use vault_sync::HasVaults as _;
use vault_sync::shared_vaults;

use crate::people::invites::InviteEntry;
use commands_core::common::codes::expiry_text;
use commands_core::prelude::*;

const LINK_TTL_MS: u64 = 14 * vault_format::DAY_MS;
/// For how long after its end a link is listed.
const LISTED_MS: u64 = 2 * vault_format::DAY_MS;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct InviteLink {
    pub role: String,
    pub uses: u32,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct MadeLink {
    pub link: Secret,
    /// For `invite --cancel`.
    pub number: u32,
    pub album: String,
    pub role: String,
    pub uses: u32,
    pub expires: String,
    /// The vault's name.
    pub vault: String,
    /// Whether the guest has to say where the vault is.
    pub needs_place: bool,
}

impl Command for InviteLink {
    const NAME: &str = "invite-link";
    const ACCESS: Access = Access::Paired;
    const REVEALS: Reveals<Self> = Reveals::Album(|_, album| Some(SharedAlbum::Named(album)));
    const TAKES_ALBUM_AS_ARGUMENT: bool = true;
    changes_album!();

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("invite-link", |page| {
        Ok(InviteLink { role: page.get("role")?, uses: page.uses()? }.in_album(page.album()?).into())
    })];

    type Scope = OfAlbum;
    type Reply = MadeLink;

    fn given_originals(&self, album: Option<AlbumLabel>) -> Option<GivenOriginals> {
        (self.role == Role::Curator.to_string()).then_some(GivenOriginals::InTrash(album))
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let Self { role, uses } = self;
        let album = call.album;
        let role = Role::try_from(role).ok().filter(|role| (Role::Viewer..=Role::Curator).contains(role));
        let seats =
            u8::try_from(uses).ok().filter(|_| (1..=::central::limits::MAILBOX_USES_MAX).contains(&uses));
        let (role, seats) = role
            .zip(seats)
            .ok_or_else(|| Failure::new(Code::Usage, "no link can be for that", "see \0/help invite"))?;
        let read = move |node: &mut Node| {
            let id = crate::people::invite::may_invite(node, album.as_deref(), role)?;
            album_here(node, id).map(|album| (id, album.name().to_owned(), shared_vaults(album)))
        };
        let (id, album, shared) = call.node.with(read).await??;
        let is_public = |address: &str| Place::stated(address, &[]).is_some_and(|it| it.address.is_public());
        let mut vaults: Vec<_> = call
            .node
            .vaults()
            .of(id)
            .into_iter()
            .filter_map(|it| Some((shared.get(&it.id)?.clone(), it)))
            .collect();
        vaults.sort_by_key(|(fact, _)| {
            (!is_public(&fact.address), fact.address.is_empty(), fact.previews_only)
        });
        let mut found = Err(Failure::new(
            Code::NotFound,
            format!("a link needs a vault that the members know, and this computer uses none of {album}"),
            "\0/addVault PLACE --share; \0/invite makes a code without one",
        ));
        for (fact, vault) in vaults {
            if found.is_err() {
                found = vault.look().await.map(|()| (fact, vault));
            }
        }
        let (fact, vault) = found?;
        let (seed, at) = (rand::rngs::OsRng.r#gen(), clock_ms());
        let invite = crdt::vault::Invite {
            key: KeyPair::from_seed(&seed).public(),
            role,
            seats,
            until: at + LINK_TTL_MS,
            at,
        };
        wait_until_stored(
            call.node
                .with(move |node| edit_by(node, Origin::Person, id, vec![Fact::Invite(invite)], Vec::new()))
                .await??,
        )
        .await?;
        vault.write_changes().await?;
        Ok(MadeLink {
            needs_place: !is_public(&fact.address),
            link: Secret(
                vault_format::Link { album: id, seed, address: fact.address, credentials: fact.credentials }
                    .text(),
            ),
            number: node::invitations::links::InviteLink::number(&invite.key),
            album,
            role: role.to_string(),
            uses,
            expires: rfc3339(invite.until),
            vault: vault.name(),
        })
    }
}

/// The links of all albums in which the user may cancel them.
fn links(node: &Node) -> impl Iterator<Item = (&Album, u32, node::invitations::links::InviteLink)> {
    let albums = node.engine.albums().filter(|album| node.my_role(album) >= Role::Curator);
    albums.flat_map(|album| {
        links_of(album)
            .into_iter()
            .map(move |it| (album, node::invitations::links::InviteLink::number(&it.stated.fact.key), it))
    })
}

pub fn entries(node: &Node) -> impl Iterator<Item = InviteEntry> {
    let listed =
        links(node).filter(|(.., link)| clock_ms() < link.stated.fact.until.saturating_add(LISTED_MS));
    listed.map(|(album, number, link)| {
        let (fact, users) =
            (link.stated.fact, link.users.iter().map(|user| node.name_of(user)).collect::<Vec<_>>());
        InviteEntry {
            number,
            code: None,
            album: album.name().to_owned(),
            album_id: Some(album.id().into()),
            role: fact.role.to_string(),
            state: format!("{:?}", link.state).to_lowercase(),
            expires: rfc3339(fact.until),
            user: users.first().cloned(),
            uses: fact.seats.into(),
            users,
            back: None,
        }
    })
}

/// `None` if no link has this number.
pub async fn cancel(node: &Handle, number: u32) -> Result<Option<String>> {
    let remove = move |node: &mut Node| {
        let (album, _, link) =
            links(node).filter(|it| it.1 == number).max_by_key(|it| it.2.state == LinkState::Open)?;
        let (id, removes) = (album.id(), link.stated.is_live.then_some(link.stated.id));
        Some((id, edit_by(node, Origin::Person, id, Vec::new(), removes.into_iter().collect())))
    };
    let Some((id, durable)) = node.with(remove).await? else { return Ok(None) };
    wait_until_stored(durable?).await?;
    let mut text = format!(
        "the link {number} lets nobody in any more, and shows nothing new; what it showed stays readable"
    );
    for vault in node.vaults().of(id) {
        if vault.write_changes().await.is_err() {
            text += &format!("; the vault {} is told later", vault.name());
        }
    }
    Ok(Some(text))
}

/// Cancels the links that have closed because their maker or a guest has lost a role. Otherwise a higher role would open them again.
pub(super) async fn cancel_closed_links(node: &Handle, album: AlbumId) -> Result<()> {
    let remove = move |node: &mut Node| {
        let mut links = links_of(album_here(node, album)?);
        links.retain(|link| link.stated.is_live && link.state == LinkState::Closed);

        let removes = links.iter().map(|link| link.stated.id).collect();
        edit_by(node, Origin::Background, album, Vec::new(), removes)
    };
    wait_until_stored(node.with(remove).await??).await
}

impl Show for MadeLink {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("link number album role uses expires vault needs_place"))
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let place = if self.needs_place {
            format!(" --vault PLACE, with the place of the vault {}", clean(&self.vault))
        } else {
            String::new()
        };
        let notes = format!(
            "your guest types: calotype join LINK{place}\n\
             it lets {} into {} as {}, until {}, also while you are off\n\
             whoever sees the link can read the album unnoticed, and delete the vault: send it privately\n",
            human::count(self.uses.into(), "person", "people"),
            clean(&self.album),
            clean(&self.role),
            expiry_text(&self.expires)
        );
        Page {
            out: format!("{}\n", clean(&self.link.0)),
            notes,
            next: Some(format!("\0/invites; \0/invite --cancel {} ends it", self.number)),
        }
    }
}
