//! Invitation links: which are open, letting their guests in, and what a guest adds before that.
//!
//! A guest who waits to be let in can add with commands, but not in the gallery.

use std::collections::BTreeSet;

use crdt::Album;
use crdt::fact::{Fact, Role};
use crdt::id::{AlbumId, InviteId, UserId};
use crdt::vault::Stated;
use decoder::explain::ExplainedError as _;
use messages::{Code, Failure};
use store::Write;

use super::visiting::State;
use super::{Result, Vault, Vaults};
use crate::common::blocking;
use crate::invitations::answer::grant_durably;
use crate::invitations::invite::{CannotAnswer, Invite, check_may_answer};
use crate::invitations::{own_codes, seats};
use crate::run::{Handle, Node, Origin, clock_ms};

/// The database's space of the facts that wait for the user's admission.
const WAITING: &str = "vault-waiting";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LinkState {
    Open,
    Used,
    Closed,
    Expired,
}

/// An invitation link, as the album knows it.
pub struct InviteLink {
    pub stated: Stated<crdt::vault::Invite>,
    pub state: LinkState,
    /// Who came in by it.
    pub users: Vec<UserId>,
    invite: Invite,
}

impl InviteLink {
    /// By this people cancel it. It has more digits than the number of a code.
    pub fn number(key: &crdt::id::PublicKey) -> u32 {
        1_000_000 + u32::from_le_bytes(key.0.as_chunks().0[0]) % 9_000_000
    }
}

/// All links that were made for an album.
pub fn links_of(album: &Album) -> Vec<InviteLink> {
    let links = album.invite_links().into_iter().map(|stated| {
        let (fact, author) = (stated.fact, &stated.author);
        let id = InviteId(fact.key.0.as_chunks().0[0]);
        let invite =
            Invite::new(id, (album.id(), fact.role), String::new(), fact.until).for_people(fact.seats.into());
        let users = seats::joined_users(album, &id, invite.uses);
        // A removed guest still has the link, and would read on by it.
        let is_sound = stated.is_live && users.iter().all(|user| album.may(user, Role::Viewer));
        let state = match check_may_answer(&invite, author, album, &author.user(), clock_ms()) {
            _ if users.len() >= usize::from(fact.seats) => LinkState::Used,
            Ok(()) if is_sound => LinkState::Open,
            Err(CannotAnswer::Expired) => LinkState::Expired,
            _ => LinkState::Closed,
        };
        InviteLink { stated, state, users, invite }
    });
    links.collect()
}

/// The free seats of this home's open codes for an album, each with the time at which it expires.
pub fn seats_of_own_codes(node: &Node, album: &Album) -> Vec<(InviteId, u64)> {
    let taken = album.invited_by();
    let mut free_seats = Vec::new();

    for code in own_codes::all(node).into_iter().filter(|code| code.album == album.id() && code.is_open()) {
        let seats = seats::seat_ids(&code.id, code.uses).into_iter();
        free_seats.extend(seats.filter(|seat| !taken.contains_key(seat)).map(|seat| (seat, code.until)));
    }
    free_seats
}

/// The free seats of an album's open invitation links, and of this home's open codes for it.
pub fn open_seats(node: &Node, album: &Album) -> Vec<InviteId> {
    let links = links_of(album).into_iter().filter(|link| link.state == LinkState::Open);
    let of_links = links.flat_map(|link| seats::seat_ids(&link.invite.id, link.invite.uses));
    let of_codes = seats_of_own_codes(node, album).into_iter().map(|(seat, _)| seat);

    let taken = album.invited_by();
    of_links.filter(|seat| !taken.contains_key(seat)).chain(of_codes).collect()
}

/// Keeps facts durably until the user is let in. An op that was written before would be refused for ever.
pub async fn keep_until_admitted(handle: &Handle, album: AlbumId, facts: Vec<Fact>) -> Result<()> {
    let prefix = [&album.0[..], &clock_ms().to_be_bytes(), &crate::random_bytes::<4>()].concat();
    let put = |(fact, at): (&Fact, u32)| Write::Put {
        space: WAITING,
        key: [&prefix[..], &at.to_be_bytes()].concat(),
        value: fact.to_text().into_bytes(),
    };
    commit(handle, facts.iter().zip(0..).map(put).collect()).await?;
    // The admission may have come meanwhile.
    handle.vaults.of(album).iter().for_each(|vault| vault.state().progress.done = None);
    Ok(())
}

async fn commit(handle: &Handle, writes: Vec<Write>) -> Result<()> {
    let db = handle.with(|node| node.db().clone()).await?;
    blocking(move || writes.chunks(4096).try_for_each(|it| db.commit_wait(it.to_vec())))
        .await
        .map_err(|it| it.failure())
}

impl Vaults {
    /// Whether this machine has entered an album by a link.
    pub(crate) fn came_by_link(&self, album: AlbumId) -> bool {
        self.of(album).iter().any(|vault| vault.state().settings.link.is_some())
    }

    /// The link by which a user waits to be let into an album.
    pub fn awaited_link(&self, album: &Album, user: &UserId) -> Option<InviteLink> {
        self.of(album.id()).iter().find_map(|vault| vault.state().awaited_link(album, user)?.ok())
    }
}

impl State {
    /// `None` if the user is no guest; an error if they wait in vain.
    pub(crate) fn awaited_link(&self, album: &Album, user: &UserId) -> Option<Result<InviteLink>> {
        let seed = self.settings.link.filter(|_| album.members().all(|member| member.user != *user))?;
        let key = crdt::keys::KeyPair::from_seed(&seed.0).public();
        let why = match links_of(album).into_iter().rfind(|link| link.stated.fact.key == key) {
            Some(link) if link.state == LinkState::Open && !self.survey.has_ended(&key) => {
                return Some(Ok(link));
            }
            Some(link) if link.state == LinkState::Expired => "the link has expired",
            None if !self.survey.has_ended(&key) => "the link has ended, or not all of the vault has arrived",
            _ => "the link was used up or cancelled",
        };
        Some(Err(Failure::new(
            Code::Denied,
            why,
            "ask for a new link; photos that you have added wait for it",
        )))
    }
}

impl Vault {
    pub(super) async fn attend_to_guests(&self) -> Result<()> {
        let (survey, me) = (self.survey(), self.me().await?.author.user());
        for (visit, claim) in survey.claims.clone() {
            let links = self.with_album(|album, _| links_of(album)).await?;
            let link =
                links.into_iter().find(|it| it.state == LinkState::Open && it.stated.fact.key == claim.link);
            let Some(InviteLink { invite, stated, .. }) = link else { continue };
            let is_own_link = stated.author.user() == me;
            if let Err((_, why)) =
                grant_durably(&self.handle, invite, stated.author, visit.by.user(), claim.name.clone()).await
                && is_own_link
                && self.state().progress.refused_guests.insert(visit.by.user())
            {
                let text = format!(
                    "{} has your link, and was not let in: {why}",
                    terminal::shorten(&claim.name, 40)
                );
                self.handle.enqueue(move |node| crate::news::warn(node, text));
            }
        }
        self.with_album(move |album, state| state.awaited_link(album, &me)).await?.transpose()?;
        self.add_what_waits().await?;
        super::refresh(&self.handle).await
    }

    async fn add_what_waits(&self) -> Result<()> {
        let id = self.album;
        let written = self.handle.with(move |node| {
            let album = node.engine.album(&id).filter(|album| node.my_role(album) >= Role::Contributor)?;
            let (keys, texts): (Vec<_>, Vec<_>) = node.db().scan(WAITING, &id.0).ok().filter(|it| !it.is_empty())?.into_iter().unzip();
            let mut facts: Vec<Fact> = texts.iter().filter_map(|text| Fact::read(std::str::from_utf8(text).ok()?).ok()).collect();
            // A file may have been given twice, and a crash may have come between this edit and the deleting.
            let mut seen = BTreeSet::new();
            facts.retain(|fact| !matches!(fact, Fact::Image(it) if album.names_blob(&it.hash) || !seen.insert(it.hash)));

            // This is the user's own import, which only had to wait.
            let draft = crdt::Draft { facts, removes: Vec::new() };
            let token = node.write_draft(Origin::Person, id, &draft).ok()?.token;
            Some((keys, node.durable(token)))
        });
        if let Some((keys, durable)) = written.await?
            && let Ok(stored) = durable.await
        {
            stored?;
            commit(&self.handle, keys.into_iter().map(|key| Write::Delete { space: WAITING, key }).collect())
                .await?;
        }
        Ok(())
    }
}
