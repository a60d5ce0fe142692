//! Brings an album here from its vault alone, by a link (`join`).

use crdt::keys::KeyPair;
use node::invitations::links::links_of;
use remote::Address;
use remote::Place;
use tokio::time::Instant;
use vault_format::Link;
use vault_sync::Site;

use crate::account::Session;
use crate::account::recovering::keep;
use crate::people::join::JoinedAlbum;
use commands_core::prelude::*;
use vaults_commands::waiting;
use vaults_commands::waiting::Until;

/// How long `join` waits for the first pictures.
const FIRST_FILES_WAIT: Duration = Duration::from_secs(3);

/// Reads a link. `chosen` is the place that the guest has typed.
pub(crate) fn read_link(text: &str, chosen: Option<&str>) -> Result<(Link, Place)> {
    let link = Link::parse(text).ok_or_else(|| {
        Failure::new(Code::Usage, "the link is incomplete or changed", "copy all of it again")
            .because(Reason::DamagedLink)
    })?;
    let stated = Place::stated(&link.address, &link.credentials);
    let place = match (chosen, stated) {
        (Some(chosen), stated) => {
            let credentials = stated.map(|it| it.credentials).unwrap_or_default();
            Place { address: Address::parse(chosen, None, |_| None)?, credentials, is_chosen: true }
        }
        (None, Some(place)) if place.address.is_public() => place,
        (None, Some(place)) => {
            let hint = format!("if you expect that, add --vault {}", as_argument(&place.address.to_string()));
            return Err(Failure::new(
                Code::Usage,
                "the link leads to an http address, or into a private network",
                hint,
            )
            .because(Reason::LinkToPrivateAddress));
        }
        (None, None) => {
            return Err(Failure::new(
                Code::Usage,
                "the link's vault is a folder",
                "say where it is here: --vault FOLDER",
            )
            .because(Reason::LinkToFolder));
        }
    };
    Ok((link, place))
}

/// Checks that a link opens its vault. Nothing is changed.
pub(crate) async fn find_by_link(text: &str, chosen: Option<&str>) -> Result<(Link, Site)> {
    let (link, place) = read_link(text, chosen)?;
    let site = Box::pin(Site::read_by(place, &KeyPair::from_seed(&link.seed)))
        .await?
        .filter(|it| it.album == link.album);
    let hint = "it may have ended, or not all of a synced folder has arrived; ask for a new one";
    Ok((link, site.ok_or_else(|| Failure::new(Code::Denied, "the link opens nothing in this vault", hint))?))
}

pub(crate) async fn join(
    node: &Handle,
    (link, site): (Link, Site),
    session: Option<Session>,
    progress_sender: &ProgressSender,
) -> Result<JoinedAlbum> {
    let (id, key) = (link.album, KeyPair::from_seed(&link.seed).public());
    keep(node, id).await?;
    Box::pin(site.adopt(node, None, |it| it.link = Some(crdt::id::Digest(link.seed))))
        .await?
        .exchange()
        .await?;
    let enter = move |node: &mut Node| {
        let album = album_here(node, id)?;
        if let Some(removal) =
            rights::removal_in_album(node, album).or_else(|| rights::refusal_of_removed(node, album))
        {
            return Err(removal);
        }
        if node::custody::was_removed_from(node, album) {
            let hint = "a link does not let you in again; ask the owner or a curator to add you";
            return Err(Failure::new(Code::Denied, format!("you were removed from {}", album.name()), hint));
        }

        let inviter = links_of(album)
            .into_iter()
            .find(|it| it.stated.fact.key == key)
            .map(|it| it.stated.author.user());
        let name = |user: Option<UserId>| user.map(|user| node.name_of(&user)).unwrap_or_default();
        let joined = JoinedAlbum {
            album: album.name().to_owned(),
            album_id: id.into(),
            owner: name(album.owner()),
            by: name(inviter),
            role: rights::shown_role(node, album).to_string(),
            members: album.listed_users().len() as u64,
            images: album.image_count() as u64,
            photos: node::photos::Photos::of_album(node, album).count(),
            session,
            already: false,
        };
        node.enter_album(id);
        Ok::<_, Failure>(joined)
    };
    let reply = node.with(enter).await??;
    waiting::exchange(node, id, Until::Time(Instant::now() + FIRST_FILES_WAIT), progress_sender).await?;
    Ok(reply)
}
