//! Lets in those who come by an invitation link, and keeps what they add before that.
//!
//! A guest who waits to be let in can add with commands, but not in the gallery.

use std::collections::BTreeSet;

use crate::HasVaults as _;
use crdt::Album;
use crdt::fact::{Fact, Role};
use crdt::id::{AlbumId, UserId};
use decoder::explain::ExplainedError as _;
use messages::{Code, Failure};
use node::invitations::links::{InviteLink, LinkState, links_of};
use node::space::{IfUnreadable, Space};
use store::Write;

use crate::visiting::State;
use crate::{Result, Vault};
use node::common::blocking;
use node::invitations::answer::grant_durably;
use node::run::{Handle, Origin, clock_ms};

/// The facts that wait for the user's admission, in their order.
pub(crate) const WAITING: Space<(AlbumId, Vec<u8>), String> =
    Space::plain("vault-waiting", IfUnreadable::Absent);

/// Keeps facts durably until the user is let in.
pub(crate) async fn keep_until_admitted(handle: &Handle, album: AlbumId, facts: Vec<Fact>) -> Result<()> {
    let prefix = [&clock_ms().to_be_bytes()[..], &node::random_bytes::<4>()].concat();
    let put = |(fact, at): (&Fact, u32)| {
        WAITING.put(&(album, [&prefix[..], &at.to_be_bytes()].concat()), &fact.to_text())
    };
    commit(handle, facts.iter().zip(0..).map(put).collect()).await?;
    // The admission may have come meanwhile.
    handle.vaults().of(album).iter().for_each(|vault| vault.state().progress.done = None);
    Ok(())
}

async fn commit(handle: &Handle, writes: Vec<Write>) -> Result<()> {
    let db = handle.with(|node| node.db().clone()).await?;
    blocking(move || writes.chunks(4096).try_for_each(|it| db.commit_wait(it.to_vec())))
        .await
        .map_err(|it| it.failure())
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
                self.handle.enqueue(move |node| node::news::warn(node, text));
            }
        }
        self.with_album(move |album, state| state.awaited_link(album, &me)).await?.transpose()?;
        self.add_what_waits().await?;
        crate::refresh(&self.handle).await
    }

    async fn add_what_waits(&self) -> Result<()> {
        let id = self.album;
        let written = self.handle.with(move |node| {
            let album = node.engine.album(&id).filter(|album| node.my_role(album) >= Role::Contributor)?;
            let (keys, texts): (Vec<_>, Vec<_>) = WAITING.scan(node.db(), &id).into_iter().unzip();
            if keys.is_empty() {
                return None;
            }
            let mut facts: Vec<Fact> = texts.iter().filter_map(|text| Fact::read(text).ok()).collect();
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
            commit(&self.handle, keys.iter().map(|key| WAITING.delete(key)).collect()).await?;
        }
        Ok(())
    }
}
