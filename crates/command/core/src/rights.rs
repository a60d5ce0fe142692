//! Checks what the user may do, before a command reads, decodes or writes anything. This is for a quick and clear failure:
//! the album itself checks every edit once more, on every device.
//!
//! Roles are ordered: none < viewer < contributor < curator < owner. A role may do all that the lower ones may.

use crdt::story::GoneView;
use messages::ELSEWHERE;

use crate::prelude::*;

/// This ends the hints that send people to ask the owner.
const IF_OWNER_IS_GONE: &str = "if they are permanently gone, \0/continueAlbum goes on without them";

/// Checks that the user who is logged in has a role, or a higher one, and that the album is not deleted.
/// Errors: `auth` if nobody is logged in; `denied`, with the role that is needed and the one that the user has.
pub fn require_role(node: &Snapshot, album: &Album, needed_role: Role) -> Result<()> {
    refuse_if_deleted(node, album)?;
    require_role_even_if_deleted(node, album, needed_role)
}

/// Errors: `denied` if the owner has deleted the album.
pub fn refuse_if_deleted(node: &Snapshot, album: &Album) -> Result<()> {
    let Some(owner) = node::albums::deleted_by(node, album) else { return Ok(()) };
    let name = album.name();
    let (message, hint, reason) = match node.my_role(album) {
        Role::Owner => (
            format!("you have deleted {name}, so it cannot be changed"),
            "\0/log shows the deletion's ID, \0/undo ID takes it back; \0/quitAlbum frees the album's disk space",
            Reason::AlbumDeletedByYou { album: name.to_owned() },
        ),
        _ => (
            format!("{owner} has deleted {name}, so it cannot be changed"),
            "your copy stays; \0/copyImage NAME --to ALBUM and \0/export DIR take images out of it, \0/quitAlbum frees its disk space",
            Reason::AlbumDeleted { album: name.to_owned(), by: owner },
        ),
    };
    Err(Failure::new(Code::Denied, message, hint).because(reason))
}

pub fn require_role_even_if_deleted(node: &Snapshot, album: &Album, needed_role: Role) -> Result<()> {
    let not_logged_in = || edit_failure(EditError::NoUser);
    // The engine has a user only during a login. `node.user()` is the user of the account, also after a logout.
    let me = node.engine.me().ok_or_else(not_logged_in)?.author.user();
    refuse_if_archive(node, album)?;
    if let Some(failure) = removal_in_album(node, album) {
        return Err(failure);
    }
    if node.handle.features.awaited_link(album, &me).is_some() {
        let why = "you are not let in yet: that happens automatically when a curator has been online";
        return Err(Failure::new(Code::Denied, why, "\0/sync looks for it"));
    }
    if let Some(failure) = refusal_of_removed(node, album).filter(|_| album.lists(&me)) {
        return Err(failure);
    }

    let own_role = known_role(node, album, me);
    match own_role {
        _ if own_role >= needed_role => Ok(()),
        _ if own_role > Role::None && needed_role < Role::Owner => Err(Failure {
            hint: promotion_hint(node, album, needed_role),
            ..missing_role_failure(needed_role, own_role)
        }),
        _ => Err(missing_role_failure(needed_role, own_role)),
    }
}

/// A revoked device was shut out of its account. Other members would refuse all that it writes.
pub async fn refuse_if_revoked(node: &Handle) -> Result<()> {
    match node.with(|node| node.is_revoked()).await? {
        true => Err(edit_failure(engine::EditError::Author(crdt::AuthorError::Revoked))),
        false => Ok(()),
    }
}

/// The failure for a user who is said to be removed. The album may never learn of that, since members no longer send them anything.
/// Then a member's proof or the central server tells who did it.
pub fn refusal_of_removed(node: &Snapshot, album: &Album) -> Option<Failure> {
    let by = node.uninvited(album)?;
    let mut failure = removal_failure(album, by);

    if !node.was_told_of_removal(album.id()) {
        // Without its reason the gallery shows the message, which says that this is only hearsay.
        failure.reason = None;
        failure.message = format!(
            "the central server says that you are no longer a member of {}, after a change by {by}",
            album.name()
        );
        failure.hint =
            "no member has confirmed it; the images that you have stay: \0/getImages, \0/export".into();
    }
    Some(failure)
}

/// A hint for a member whose role is too low: who can do it instead, and how the owner gives the role.
pub(crate) fn promotion_hint(node: &Snapshot, album: &Album, needed_role: Role) -> String {
    let name_of = |user: Option<UserId>| user.map(|user| node.name_of(&user)).unwrap_or_default();
    let set_role = format!("\0/setRole {} {needed_role}", as_argument(&name_of(node.user())));

    let ask_owner = format!("ask {} to type {ELSEWHERE}{set_role}", name_of(album.owner()));
    format!("{}; to do it yourself, {ask_owner}", whom_to_ask(node, album, &[]))
}

/// As `promotion_hint`, and unless the owner is connected, how to go on without the owner.
pub fn promotion_or_succession_hint(node: &Snapshot, album: &Album, needed_role: Role) -> String {
    let hint = promotion_hint(node, album, needed_role);
    let is_owner_online = node.engine.linked().any(|(_, user)| Some(user) == album.owner());

    if is_owner_online { hint } else { format!("{hint}; {IF_OWNER_IS_GONE}") }
}

/// What is written into an archive would reach those who were left out, and not show here.
fn refuse_if_archive(node: &Snapshot, album: &Album) -> Result<()> {
    let followed = node.engine.album(&node.followed(album.id())).filter(|it| it.id() != album.id());
    let Some(followed) = followed else { return Ok(()) };

    let (old, new) = (node.name_with_owner(album), node.name_with_owner(followed));
    let hint = format!("type it again with --album {}", quote_if_needed(&new));
    Err(Failure::new(Code::Denied, format!("{old} goes on as {new}, and can only be read"), hint))
}

/// A user's role with the changes that this computer has heard of, although the album here lacks them. Every reply that states a
/// role, or that depends on one, asks this.
pub fn known_role(node: &Snapshot, album: &Album, user: UserId) -> Role {
    let is_said_to_be_out = Some(user) == node.user() && node.uninvited(album).is_some();
    if is_said_to_be_out { Role::None } else { node.engine.members(album).expected_role(&user) }
}

/// The [`known_role`] of this computer's user.
pub fn shown_role(node: &Snapshot, album: &Album) -> Role {
    node.user().map_or(Role::None, |me| known_role(node, album, me))
}

/// The failure that tells the user who removed them from an album; `None` if the album's history does not say
/// that somebody did.
pub fn removal_in_album(node: &Snapshot, album: &Album) -> Option<Failure> {
    let me = node.user().filter(|me| !album.lists(me))?;
    match album.lowered(&me) {
        Some((remover, Role::None, _removed_at)) => Some(removal_failure(album, &node.name_of(&remover))),
        _ => None,
    }
}

fn removal_failure(album: &Album, remover: &str) -> Failure {
    let message = format!("you were removed from {} by {remover}", album.name());
    let hint = format!(
        "the images that you have stay here: \0/getImages, \0/export; a curator or the owner can let you in again with {ELSEWHERE}\0/addUser"
    );
    Failure::new(Code::Denied, message, hint)
        .because(Reason::RemovedFromAlbum { album: album.name().to_owned(), by: remover.to_owned() })
}

/// As [`require_role`], for the album with this name or id; `None`: the current one.
pub async fn require_role_in(node: &Handle, album_label: Option<&str>, needed_role: Role) -> Result<()> {
    let album_label = album_label.map(str::to_owned);
    let check_role =
        move |node: &mut Node| require_role(node, node.album(album_label.as_deref())?, needed_role);
    node.with(check_role).await?
}

pub fn missing_role_failure(needed_role: Role, own_role: Role) -> Failure {
    if own_role == Role::None {
        let hint = format!("ask its owner to let you in with {ELSEWHERE}\0/addUser");
        return Failure::new(Code::Denied, "you are not a member of this album", hint)
            .because(Reason::NotAMember);
    }
    let hint = match needed_role {
        Role::Curator | Role::Owner => {
            format!("ask its owner; \0/members shows who that is; {IF_OWNER_IS_GONE}")
        }
        _ => "ask its owner or a curator; \0/members shows who that is".to_owned(),
    };
    Failure::new(Code::Denied, format!("this needs the role {needed_role}, and yours is {own_role}"), hint)
        .because(Reason::RoleTooLow)
}

/// Checks that the user may change a member's role; `Role::None` as the new role removes the member.
/// Errors: `denied`.
pub fn require_role_for_change(
    node: &Snapshot,
    album: &Album,
    former_role: Role,
    new_role: Role,
) -> Result<()> {
    if former_role == Role::Owner {
        // No role would help, so nobody is sent to ask for one. Only who is no member is told that first.
        require_role(node, album, Role::Viewer)?;
        let hint = "the owner can hand the album over with \0/setRole USER owner";
        let message = match new_role {
            Role::None => "the owner cannot be removed",
            _ => "the owner's role cannot be changed",
        };
        return Err(Failure::new(Code::Denied, message, hint));
    }
    // All replicas ignore what a curator says about another curator, so it is not even written.
    let needs_owner = former_role.max(new_role) >= Role::Curator;
    require_role(node, album, if needs_owner { Role::Owner } else { Role::Curator })
}

/// Whether the user, who has to be a contributor at least, may bring a removed image back. The album would take the edit
/// from any contributor, as it cannot tell it from adding a file; so each command that brings images back asks here.
pub fn may_restore(node: &Snapshot, album: &Album, image: &GoneView) -> bool {
    let is_allowed =
        |me| me == image.added_by || me == image.removed_by || node.my_role(album) >= Role::Curator;
    node.user().is_some_and(is_allowed)
}

/// A hint that names who can do something: these `users` if they may still add images, the curators and the owner.
pub fn whom_to_ask(node: &Snapshot, album: &Album, users: &[UserId]) -> String {
    /// How many members are named.
    const NAMED_MAX: usize = 5;
    let members = node.engine.members(album);
    let concerned = users.iter().copied().filter(|user| members.may(user, Role::Contributor));
    let curators = album.members().map(|member| member.user).filter(|user| members.may(user, Role::Curator));
    let mut named = BTreeSet::new();
    let able_users = concerned.chain(curators).filter(|user| named.insert(*user)).take(NAMED_MAX);
    let names: Vec<String> = able_users.map(|user| node.name_of(&user)).collect();
    format!("ask {}", names.join(" or "))
}

/// What a role allows, after `you`: `may see, rate and chat`. The role comes as text, as replies have it, and may be one that only
/// a newer node knows.
pub fn describe_role(role: &str) -> &'static str {
    match role {
        "none" => "may change nothing",
        "viewer" => "may see, rate and chat",
        "contributor" => "may add and filter images, remove your own, rate and chat",
        "curator" => "may add, filter and remove images, rate and chat, let people in and remove them",
        "owner" => "may do everything",
        _ => "may do what this version of calotype does not know",
    }
}

/// Whether the user waits to be let in by a link that allows adding.
pub fn will_contribute(node: &Node, album: &Album) -> bool {
    let link = node.user().and_then(|me| node.handle.features.awaited_link(album, &me));
    link.is_some_and(|link| link.stated.fact.role >= Role::Contributor)
}
