//! Finds what the user should know about hand-overs and successors, for `status`, `list`, notices and the gallery.

use crdt::carry::LatePurges;
use crdt::succession::Offer;
use node::custody::Custody;
use node::invitations::links::{LinkState, links_of};
use node::space::{IfUnreadable, Space};

use super::continued_twice;
use super::succession_texts::{SuccessionKind as Kind, SuccessionNote};
use commands_core::common::holders::gone_on_from;
use commands_core::entrances::AlbumAudience;
use commands_core::entrances::announcements::links_text;
use commands_core::prelude::*;

/// The database's space that has, for each successor, the users whom `continue-album` has named as removed or left out.
pub const NAMED_MEMBERS: Space<AlbumId, Vec<UserId>> = Space::json("succession-kept", IfUnreadable::Absent);
/// For so long after a succession its links are named. That of a lost computer would otherwise be named for ever.
const LINKS_NAMED_MS: u64 = 90 * node::health::jobs::DAY_MS;

/// The offers of albums that the user does not follow, each with the album in which it stands.
pub fn open_offers(node: &Snapshot) -> Vec<(&Album, Offer)> {
    let mut offers = Vec::new();
    for album in node.engine.albums_and_archives().filter(|album| album.knows_succession()) {
        let in_use = node.followed(album.id());
        if node::albums::has_quit(node, &in_use) || node::custody::was_removed_from(node, album) {
            continue;
        }

        let taken = node.predecessors_of(in_use);
        let is_open = |offer: &Offer| {
            let is_settled = offer.next == in_use
                || taken.contains(&offer.next)
                || node::albums::has_quit(node, &offer.next);
            !is_settled && !has_lost_member(node, in_use, offer.by)
        };
        offers.extend(album.offers().into_iter().filter(is_open).map(|offer| (album, offer)));
    }
    offers
}

/// Whether an offer leaves the user out. The heir may have let them in since.
pub fn leaves_me_out(node: &Snapshot, offer: &Offer) -> bool {
    let mut listed = node::account::returning::offered::albums(node).chain(&node.central.listed_albums);
    let is_let_in = listed.any(|listed| listed.album == offer.next)
        || node.engine.album(&offer.next).is_some_and(|album| node.is_listed_in(album));

    !is_let_in && node.user().is_some_and(|me| offer.without.contains(&me))
}

/// The notes that take no pass over an album.
pub fn quick(node: &Snapshot) -> Vec<SuccessionNote> {
    let mut notes: Vec<_> = open_offers(node).iter().map(|(old, offer)| of_offer(node, old, offer)).collect();

    for album in node.engine.albums().filter(|album| !node::albums::has_quit(node, &album.id())) {
        notes.extend(of_hand_over(node, album));
        notes.extend(of_late_members(node, album));

        // Each takes the place of the note about the same offer.
        let of_twins = continued_twice::notes(node, album);
        for warning in of_twins.into_iter().chain(super::heir_warning::warning(node, album)) {
            notes.retain(|note| note.next_id.is_none() || note.next_id != warning.next_id);
            notes.push(warning);
        }
    }

    notes.extend(of_namesakes(node));
    notes
}

/// The notes of `status`. It belongs in `Handle::read_snapshot`.
pub fn of(node: &Snapshot) -> Vec<SuccessionNote> {
    let mut notes = quick(node);
    notes.retain(|note| !note.kind.is_only_for_list());

    for album in node.engine.albums() {
        let archives = node.archives_of(album.id());
        notes.extend(archives.iter().filter_map(|id| of_photos_behind(node, node.engine.album(id)?, album)));
        notes.extend(archives.iter().filter_map(|id| of_links_behind(node, node.engine.album(id)?, album)));
        notes.extend(of_purges_behind(node, album));
        notes.extend(archives.iter().filter_map(|id| of_uncopied(node, node.engine.album(id)?, album)));
    }
    notes
}

pub(super) fn note(kind: Kind, album: &Album, user: String, text: String, fix: String) -> SuccessionNote {
    let (album, album_id) = (album.name().to_owned(), album.id().into());
    SuccessionNote { kind, album, album_id, user, next_id: None, followers: 0, members: 0, text, fix }
}

fn of_offer(node: &Snapshot, old: &Album, offer: &Offer) -> SuccessionNote {
    let in_use = node.engine.album(&node.followed(old.id())).unwrap_or(old);
    let (heir, name) = (node.name_of(&offer.by), old.name());
    let (followers, elsewhere) = count_followers(node, old, offer);
    let members = old.listed_users().len() as u64;

    let went = match elsewhere {
        0 => format!("{followers} of {members} members went along"),
        _ => format!("{followers} of {members} members went along, and {elsewhere} went on to another album"),
    };
    let (kind, text, fix) = if leaves_me_out(node, offer) {
        (
            Kind::LeftOut,
            format!("{heir} continued {name} without you; {went}"),
            "your album stays as it is".to_owned(),
        )
    } else {
        // An heir may own two successors, and then the name means the one that is in use.
        let is_name_taken = in_use.owner() == Some(offer.by);
        let label = if is_name_taken { human::short_id(&offer.next.hex()) } else { format!("{name}@{heir}") };

        let fix = format!("\0/enterAlbum {} follows", as_argument(&label));
        (Kind::Offered, format!("{heir} continued {name}; {went}"), fix)
    };

    // The user has made a choice already, so `status` and the notices leave them in peace.
    let has_chosen = in_use.id() != old.id() || node.followed(offer.next) != offer.next;
    let kind = if has_chosen { Kind::Rival } else { kind };

    SuccessionNote {
        next_id: Some(offer.next.into()),
        followers,
        members,
        ..note(kind, in_use, heir, text, fix)
    }
}

/// How many members went with an heir, also through later successions, and how many others use an album that is not offered here.
fn count_followers(node: &Snapshot, old: &Album, offer: &Offer) -> (u64, u64) {
    let followed = old.followers();
    let offers = old.offers();
    let offered: BTreeSet<AlbumId> = offers.iter().map(|it| it.next).collect();

    // Where the albums in between are not here, a later album is taken for that of the only heir who uses it.
    let comes_from_offer =
        |later: AlbumId| match node.engine.forerunners(later).find(|id| offered.contains(id)) {
            Some(first) => first == offer.next,
            None => offers.iter().filter(|it| followed.get(&it.by) == Some(&later)).eq([offer]),
        };

    let (mut along, mut elsewhere) = (0, 0);
    for album in followed.values() {
        let is_later = *album != old.id() && !offered.contains(album);

        if *album == offer.next || (is_later && comes_from_offer(*album)) {
            along += 1;
        } else if is_later {
            elsewhere += 1;
        }
    }
    (along, elsewhere)
}

/// Whoever was removed while offline can still continue an album. That is never offered, but it is listed like any invitation.
fn of_namesakes(node: &Snapshot) -> Vec<SuccessionNote> {
    let offered: BTreeSet<AlbumId> = open_offers(node).iter().map(|(_, offer)| offer.next).collect();
    let is_invitation = |id: &AlbumId| {
        !node.entered_albums.contains(id) && !offered.contains(id) && !node::albums::is_hidden(node, id)
    };

    let listed = node::account::returning::offered::albums(node).chain(&node.central.listed_albums);
    let invitations: BTreeMap<_, _> =
        listed.filter(|listed| is_invitation(&listed.album)).map(|listed| (listed.album, listed)).collect();

    let mut notes = Vec::new();
    for listed in invitations.into_values() {
        // After a succession only the archive knows of the removal, and the heir may have let them in again.
        let has_lost_them =
            |album: &&Album| album.name() == listed.name && album.is_former_member(&listed.owner_id);
        let knowing = node.engine.albums_and_archives().filter(has_lost_them);
        let mut in_use = knowing.filter_map(|album| node.engine.album(&node.followed(album.id())));
        let Some(album) = in_use.find(|album| !album.lists(&listed.owner_id)) else { continue };

        let (user, name) = (node.name_of(&listed.owner_id), &listed.name);
        let text = format!("{user} is no longer a member of {name}, and has another album of that name");
        let fix = format!("what you add to {name}@{user} goes to {user}");
        let next_id = Some(listed.album.into());
        notes.push(SuccessionNote { next_id, ..note(Kind::Namesake, album, user, text, fix) });
    }
    notes
}

/// Whether a user has quit an album or was removed from it, or from one that it continues. Whoever is removed from a successor stays a member of the old album,
/// and could continue that.
pub fn has_lost_member(node: &Snapshot, in_use: AlbumId, user: UserId) -> bool {
    let Some(album) = node.engine.album(&in_use) else { return false };
    if album.lists(&user) {
        return node.engine.members(album).is_removed_by_news(&user);
    }

    let earlier = node.predecessors_of(in_use).into_iter().filter_map(|id| node.engine.album(&id));
    earlier.chain([album]).any(|album| album.is_former_member(&user))
}

fn of_hand_over(node: &Snapshot, album: &Album) -> Option<SuccessionNote> {
    let heir = album.heir().filter(|heir| album.offers().iter().all(|offer| offer.by != *heir))?;
    if node::custody::was_removed_from(node, album) {
        return None;
    }

    let (name, argument) = (album.name(), quote_if_needed(album.name()));
    let owner = node.name_of(&album.owner()?);

    if node.user() == Some(heir) {
        let text = format!("{owner} has handed {name} over to you");
        Some(note(
            Kind::HandedOver,
            album,
            owner,
            text,
            format!("\0/continueAlbum --album {argument} takes it on"),
        ))
    } else if node.user() == album.owner() {
        let heir = node.name_of(&heir);
        let text = format!("{heir} has yet to take {name} on");
        let fix = format!("\0/setRole {} owner --album {argument} keeps it yours", quote_if_needed(&owner));
        Some(note(Kind::AwaitsHeir, album, heir, text, fix))
    } else {
        None
    }
}

/// Tells the heir of those who were removed from the old album, or let into it, beside the hand-over.
fn of_late_members(node: &Snapshot, album: &Album) -> Vec<SuccessionNote> {
    let old = album.continues().and_then(|id| node.engine.album(&id));
    let Some(old) = old.filter(|_| album.owner() == node.user()) else { return Vec::new() };

    let named = NAMED_MEMBERS.get(node.db(), &album.id()).unwrap_or_default();
    let (old_name, flag) = (node.name_with_owner(old), format!("--album {}", quote_if_needed(album.name())));

    // `status` has a warning of its own about a paused member.
    let mut removed = node.engine.members_removed_before(album);
    removed.retain(|user| !named.contains(user) && !node.is_paused(album.id(), *user));
    let mut left_behind = node.engine.members_left_behind(old, album);
    left_behind.retain(|user| !named.contains(user) && !old.left_out_of(album).contains(user));

    let mut notes = Vec::new();
    for user in removed.iter().map(|user| node.name_of(user)) {
        let text = format!("{user} was removed from {old_name}, but is a member of yours");
        let user_argument = quote_if_needed(&user);
        let fix =
            format!("\0/removeUser {user_argument} {flag} does the same; \0/continueAlbum {flag} keeps them");
        notes.push(note(Kind::Removed, album, user, text, fix));
    }
    for user in left_behind.iter().map(|user| node.name_of(user)) {
        let text = format!("{user} was let into {old_name}, but is no member of yours");
        let user_argument = quote_if_needed(&user);
        let fix = format!(
            "\0/addUser {user_argument} {flag} does the same; \0/continueAlbum {flag} leaves them out"
        );
        notes.push(note(Kind::MemberBehind, album, user, text, fix));
    }
    notes
}

/// The heir is told of all members' photos, and anybody else of their own.
fn of_photos_behind(node: &Snapshot, archive: &Album, album: &Album) -> Option<SuccessionNote> {
    let me = node.user()?;
    let is_heir = album.owner() == Some(me) && album.continues() == Some(archive.id());
    let owns_both = album.owner() == Some(me) && continued_twice::are_twins(album, archive);
    let concerns_me = |adder: UserId| adder == me || ((is_heir || owns_both) && album.lists(&adder));

    let missing = archive.entry_refs().filter(|entry| !album.names_blob(&entry.file()));
    let mut files: BTreeSet<BlobHash> =
        missing.filter(|entry| concerns_me(entry.user())).map(|entry| entry.file()).collect();
    // What was removed or purged in the successor has not stayed behind.
    album.keep_named(&mut files, &[]);

    // Nor has what came as far as a later archive. If that one still shows it, it gets a note of its own.
    for later in archives_between(node, archive, album) {
        later.keep_named(&mut files, &[]);
    }
    if files.is_empty() {
        return None;
    }

    let photos = human::files(files.len() as u64);
    let text =
        format!("the old album {} has {photos} that {} lacks", node.name_with_owner(archive), album.name());
    let (name, archive_id) = (quote_if_needed(album.name()), human::short_id(&archive.id().hex()));
    let fix = if is_heir {
        format!("\0/continueAlbum --album {name} brings them along")
    } else if owns_both {
        let entry = archive.entry_refs().find(|entry| files.contains(&entry.file()))?;
        let adder = node.name_of(&entry.user());
        format!(
            "\0/copyImage --album {archive_id} --to {name} --by {} copies that member's",
            quote_if_needed(&adder)
        )
    } else {
        format!("\0/getImages --album {archive_id} shows them")
    };
    Some(note(Kind::StayedBehind, album, node.name_of(&archive.owner()?), text, fix))
}

/// The originals that have no place but a vault of the archive. Whoever has stayed behind can purge them there.
fn of_uncopied(node: &Snapshot, archive: &Album, album: &Album) -> Option<SuccessionNote> {
    let former = Custody::of(node, archive);
    former.vaults().next()?;

    let custody = Custody::of(node, album);
    let is_only_there =
        |file: &BlobHash| !custody.verdict(file).exists() && former.vaults_with(file).next().is_some();
    let files: BTreeSet<BlobHash> =
        album.entry_refs().map(|entry| entry.file()).filter(is_only_there).collect();
    if files.is_empty() {
        return None;
    }

    let originals = human::count(files.len() as u64, "original", "originals");
    let text = format!(
        "only a vault of the old album {} is known to have {originals} of {}, which a purge there can delete",
        node.name_with_owner(archive),
        album.name()
    );
    let fix = "\0/sync copies them to this album's vault, once the storage is within reach".to_owned();
    Some(note(Kind::StayedBehind, album, node.name_of(&archive.owner()?), text, fix))
}

/// What `album` still has of the photos that the user has purged in one of its archives.
pub fn late_purges(node: &Snapshot, archive: &Album, album: &Album) -> LatePurges {
    let Some(me) = node.user() else { return LatePurges::default() };
    album.late_purges(archive, &archives_between(node, archive, album), me)
}

/// The archives of `album` that continue `archive`.
fn archives_between<'a>(node: &'a Snapshot, archive: &Album, album: &Album) -> Vec<&'a Album> {
    let mut later_ids = node.archives_of(album.id());
    later_ids.retain(|id| node.engine.forerunners(*id).any(|earlier| earlier == archive.id()));
    later_ids.iter().filter_map(|id| node.engine.album(id)).collect()
}

/// The user's purges in archives that were not repeated in the successor, or that somebody else has called back there.
pub fn of_purges_behind(node: &Snapshot, album: &Album) -> Option<SuccessionNote> {
    let me = node.user()?;
    let archive_ids = node.archives_of(album.id());
    let archives = archive_ids.iter().filter_map(|id| node.engine.album(id));
    let files: BTreeSet<BlobHash> =
        archives.flat_map(|archive| late_purges(node, archive, album).held).collect();
    if files.is_empty() {
        return None;
    }

    let in_trash = album.gone().into_iter().filter(|gone| files.contains(&gone.image.hash));
    let mut names: BTreeMap<BlobHash, String> = in_trash.map(|gone| (gone.image.hash, gone.name)).collect();
    let shown = files.iter().flat_map(|file| album.images_of_blob(file));
    names.extend(shown.map(|view| (view.image.hash, view.name)));
    if names.is_empty() {
        return None;
    }

    let place = match names.keys().filter(|file| album.names_blob(file)).count() {
        0 => format!("the trash of {}", album.name()),
        count if count == names.len() => album.name().to_owned(),
        _ => format!("{} or its trash", album.name()),
    };
    let mut listed: Vec<String> = names.values().cloned().collect();
    listed.sort();
    let text = format!("purged in the old album, but still in {place}: {}", human::list_names(&listed, 3));

    let may_write = node.my_role(album) >= Role::Contributor && !node::custody::was_removed_from(node, album);
    let mut plans = album.plan_purges(&me, &files);
    plans.retain(|plan| plan.is_allowed && may_write);
    let fix = match plans.iter().filter_map(|plan| names.get(&plan.file)).min() {
        Some(name) => {
            format!(
                "\0/purge --album {} {} deletes it there too",
                quote_if_needed(album.name()),
                as_argument(name)
            )
        }
        None => format!("ask {} to purge it there", node.name_of(&album.owner()?)),
    };
    Some(note(Kind::PurgedBehind, album, node.name_of(&me), text, fix))
}

/// Says that a purge here does not reach the album of those who have gone on. Blocks.
pub fn of_purges_out_of_reach(node: &Snapshot, album: &Album) -> Option<SuccessionNote> {
    let names = gone_on_from(node, album)?.users;
    let first = names.first()?.clone();

    let text = format!(
        "{} left {} for another album. A purge here does not reach that album, so they keep the photos that it has",
        human::list_names(&names, 5),
        node.name_with_owner(album)
    );

    let fix = "ask its owner to purge them there. If you switch, your purges are repeated there as far as your role allows".to_owned();
    Some(note(Kind::PurgeOutOfReach, album, first, text, fix))
}

/// The links that still lead to the old album. The heir is told of all, and anybody else of their own.
fn of_links_behind(node: &Snapshot, archive: &Album, album: &Album) -> Option<SuccessionNote> {
    let me = node.user()?;
    let is_heir = album.owner() == Some(me);
    let Ok(Fact::Genesis { at: continued_at, .. }) = Fact::read(album.genesis_op()?.fact_text(0)?) else {
        return None;
    };
    if clock_ms().saturating_sub(continued_at) > LINKS_NAMED_MS {
        return None;
    }

    let mut links = AlbumAudience::of(node, archive).links;
    links.retain(|link| is_heir || link.by == node.name_of(&me));
    let mut invitations = links_of(archive);
    invitations.retain(|link| link.state == LinkState::Open && (is_heir || link.stated.author.user() == me));

    let mut names = Vec::new();
    let mut fixes = Vec::new();
    if !links.is_empty() {
        names.push(links_text(&links));
        fixes.push("a link moves when its computer follows; if that is lost, make a new one, and delete the old one's web folder");
    }
    if !invitations.is_empty() {
        names.push(human::count(invitations.len() as u64, "invitation link", "invitation links"));
        fixes.push("\0/invite --link makes a new invitation");
    }
    if names.is_empty() {
        return None;
    }

    let text = format!("still with the old album {}: {}", node.name_with_owner(archive), names.join(", "));
    Some(note(Kind::LinksBehind, album, node.name_of(&archive.owner()?), text, fixes.join("; ")))
}
