//! A member's yes to a successor, to another one, or to going back. The album's ops are fetched first, so that the question
//! shows who really is in it. With `--yes` nothing is asked.
//!
//! Effects of `FollowAlbums`: part of `enter-album`.

use crdt::succession::Unfit;
use engine::Shelf;
use messages::ELSEWHERE;
use node::succession;
use tokio::time::{Instant, sleep};

use crate::{exchange, keeper, names_of};
use albums_commands::albums::entering::ENTER_WAIT;
use albums_commands::albums::list::pick_known_album;
use albums_commands::albums::succession_notes::{has_lost_member, leaves_me_out, open_offers};
use albums_commands::albums::succession_texts::FollowedAlbum;
use commands_core::admission::require_yes_to_trash;
use commands_core::prelude::*;
use commands_core::selection::page_image::PageImage;

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct FollowAlbums {
    /// Labels or ids. With `all_albums` one of them says whose offers are meant.
    pub albums: Vec<AlbumLabel>,
    pub all_albums: bool,
    pub consent: Consent,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct FollowQuestion {
    pub albums: Vec<FollowedAlbum>,
    /// For each album that cannot be followed: why.
    pub failed: Vec<String>,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct FollowedAlbums {
    pub albums: Vec<FollowedAlbum>,
    pub failed: Vec<String>,
}

reply_forms! {
    #[derive(Debug)]
    pub enum FollowReply {
        Followed(FollowedAlbums),
        /// Only in a failure: what following would change, where nobody can be asked.
        Unasked(FollowQuestion),
    }
}

impl FollowAlbums {
    /// The request after the user has said yes. It names just the albums that were shown.
    fn confirmed(question: &FollowQuestion) -> Self {
        let albums = question.albums.iter().map(|album| album.album_id.into()).collect();
        FollowAlbums { albums, all_albums: false, consent: Consent::All }
    }

    fn find(&self, node: &Node) -> Result<Vec<AlbumId>> {
        node.engine.me().ok_or_else(|| edit_failure(EditError::NoUser))?;
        let named =
            self.albums.iter().map(|label| pick_known_album(node, label)).collect::<Result<Vec<_>>>()?;
        if !self.all_albums {
            return Ok(named);
        }

        let mut offers = open_offers(node);
        offers.retain(|(_, offer)| !leaves_me_out(node, offer));
        if let Some(named) = named.first() {
            let offered_by = offers.iter().find(|(_, offer)| offer.next == *named).map(|(_, offer)| offer.by);
            let heir = node.engine.album(named).and_then(Album::owner).or(offered_by);
            offers.retain(|(_, offer)| Some(offer.by) == heir);
        } else {
            // A choice that was made is changed only by name.
            let is_archive = |album: AlbumId| node.followed(album) != album;
            offers.retain(|(old, offer)| !is_archive(old.id()) && !is_archive(offer.next));
        }

        let heirs: BTreeSet<UserId> = offers.iter().map(|(_, offer)| offer.by).collect();
        if heirs.len() > 1 {
            let heirs = human::list_names(&names_of(node, &Vec::from_iter(heirs)), 5);
            let hint = "say whom you follow: \0/enterAlbum NAME@USER --all-albums";
            return Err(Failure::new(Code::Ambiguous, format!("{heirs} have continued albums"), hint));
        }
        Ok(offers.into_iter().map(|(_, offer)| offer.next).collect())
    }
}

impl Command for FollowAlbums {
    const NAME: &str = "follow-albums";
    const ACCESS: Access = Access::Paired;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("follow-albums", |page| {
        Ok(FollowAlbums { albums: page.get("albums")?, all_albums: false, consent: page.get("consent")? }
            .into())
    })];

    type Scope = OfHome;
    type Reply = FollowReply;

    fn agree(&mut self) {
        self.consent = Consent::All;
    }

    fn changes(&self) -> bool {
        true
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        if self.all_albums {
            let albums = call.node.with(|node| node.engine.albums().map(Album::id).collect()).await?;
            Box::pin(exchange::hear_about(call.node, albums)).await?;
        }

        let consent = self.consent.clone();
        let albums = call.node.with(move |node| self.find(node)).await??;
        wait_for_ops(call.node, albums.clone()).await?;
        Box::pin(follow(call.node, albums, consent)).await.map(FollowReply::Followed)
    }
}

/// The album in use that the user would leave for this one.
pub(super) fn replaced_by(node: &Snapshot, id: AlbumId) -> Option<AlbumId> {
    let related = match node.engine.shelf(&id) {
        Some(shelf) => shelf.in_use(),
        None => match node.engine.album(&id).filter(|album| album.has_genesis()) {
            Some(album) => album.continues()?,
            None => open_offers(node).into_iter().find(|(_, offer)| offer.next == id)?.0.id(),
        },
    };
    Some(node.followed(related)).filter(|from| *from != id && node.entered_albums.contains(from))
}

/// Whether the user may follow an album, as far as it is here. Returns the album that they would leave.
pub(super) fn check_fit(node: &Snapshot, id: AlbumId) -> Result<AlbumId, Unfit> {
    let (from, me) = replaced_by(node, id).zip(node.user()).ok_or(Unfit::Unrelated)?;
    let Some(album) = node.engine.album(&id).filter(|album| album.has_genesis()) else {
        let is_left_out = open_offers(node).iter().any(|(_, it)| it.next == id && leaves_me_out(node, it));
        return Err(if is_left_out { Unfit::LeftOut } else { Unfit::Incomplete });
    };

    // The user has been in an archive, so going back needs nobody's word.
    if matches!(node.engine.shelf(&id), Some(Shelf::Archive { .. })) {
        return match node::custody::was_removed_from(node, album) {
            true => Err(Unfit::LeftOut),
            false => album.lists(&me).then_some(from).ok_or(Unfit::Incomplete),
        };
    }

    let old =
        album.continues().filter(|old| node.followed(*old) == from).and_then(|old| node.engine.album(&old));
    let old = old.ok_or(Unfit::Unrelated)?;

    if album.owner().is_some_and(|heir| has_lost_member(node, from, heir)) {
        return Err(Unfit::Disowned);
    }
    node.engine.members(old).check_successor(album, &me).map(|()| from)
}

/// Fetches albums, hidden, and waits for as long as more of them arrives.
pub(super) async fn wait_for_ops(node: &Handle, albums: Vec<AlbumId>) -> Result<()> {
    for id in albums.clone() {
        let fetch = move |node: &mut Node| match replaced_by(node, id) {
            Some(from) if check_fit(node, id) != Err(Unfit::LeftOut) => succession::fetch(node, from, id),
            _ => Ok(()),
        };
        node.with(fetch).await??;
    }
    exchange::wait_for_link(node).await?;
    exchange::compare(node, albums.clone(), Instant::now() + exchange::USUAL_WAIT).await?;

    let count_ops = move |node: &mut Node| -> Vec<usize> {
        let incomplete = albums.iter().filter(|id| check_fit(node, **id) == Err(Unfit::Incomplete));
        incomplete.map(|id| node.engine.album(id).map_or(0, Album::op_count)).collect()
    };
    let (mut last_counts, mut changed_at) = (Vec::new(), Instant::now());
    loop {
        let counts = node.with(count_ops.clone()).await?;
        if counts != last_counts {
            (last_counts, changed_at) = (counts, Instant::now());
        }
        if last_counts.is_empty() || changed_at.elapsed() >= ENTER_WAIT {
            // What has come may be a hand-over, or the choice of the user's other computer.
            return keeper::settle(node).await;
        }
        sleep(exchange::POLL_INTERVAL).await;
    }
}

/// Asks, or follows. Albums that the user follows already are passed over.
pub(super) async fn follow(node: &Handle, albums: Vec<AlbumId>, consent: Consent) -> Result<FollowedAlbums> {
    if consent == Consent::All {
        for id in albums.iter().copied() {
            if let Some(old) = node.read_snapshot(move |node| album_whose_trash_opens(node, id)).await? {
                Box::pin(require_yes_to_trash(node, Some(old.into()))).await?;
            }
        }
    }

    let mut moved = node.successions().turn().await;
    let mut question = FollowQuestion::default();

    for id in albums.iter().copied() {
        match node.read_snapshot(move |node| describe(node, id)).await? {
            Ok(None) => {}
            Ok(Some((from, album))) => {
                if consent == Consent::All {
                    let choice = node.with(move |node| succession::choose(node, from, id)).await?;
                    wait_until_stored(choice.map_err(edit_failure)?).await?;
                }
                question.albums.push(album);
            }
            Err(failure) if albums.len() == 1 => return Err(failure),
            Err(failure) => question.failed.push(crate::failure_text(&human::short_id(&id.hex()), &failure)),
        }
    }

    if consent != Consent::All && !question.albums.is_empty() {
        let confirmed = FollowAlbums::confirmed(&question);
        let otherwise = Otherwise::Stop("you have not followed".to_owned());
        let asking = Question::about(question.clone(), "Follow?", confirmed, otherwise);
        return Err(asking.because("this follows another owner").with_reply(question));
    }
    Box::pin(keeper::settle_in_turn(node, &mut moved)).await?;

    if let [only] = albums[..] {
        node.with(move |node| node.enter_album(only)).await?;
    }
    Ok(FollowedAlbums { albums: question.albums, failed: question.failed })
}

/// The user's own album, if this successor is that of a member whom she has made neither a curator nor her heir.
fn album_whose_trash_opens(node: &Snapshot, successor: AlbumId) -> Option<AlbumId> {
    let old = node.engine.album(&check_fit(node, successor).ok()?)?;
    let new_owner = node.engine.album(&successor)?.owner()?;

    let is_trusted = node.engine.members(old).may(&new_owner, Role::Curator) || old.heir() == Some(new_owner);
    (old.owner() == node.user() && !is_trusted).then(|| old.id())
}

/// The album that the user would leave, and what would change. `None` if they use this one already.
fn describe(node: &Snapshot, id: AlbumId) -> Result<Option<(AlbumId, FollowedAlbum)>> {
    if replaced_by(node, id).is_none() && node.engine.albums().any(|album| album.id() == id) {
        return Ok(None);
    }
    let from = check_fit(node, id).map_err(explain)?;
    let (old, new) = (album_here(node, from)?, album_here(node, id)?);
    let owner_of = |album: &Album| album.owner().map(|owner| node.name_of(&owner)).unwrap_or_default();

    // Nothing is carried into a deleted album.
    let may_add = |user: UserId| node.engine.members(new).may(&user, Role::Contributor) && !new.is_deleted();
    let goes_along = |adder: UserId| Some(adder) == node.user() && may_add(adder);
    let missing =
        old.entry_refs().filter(|entry| !new.names_blob(&entry.file()) && !goes_along(entry.user()));
    let missing: BTreeSet<BlobHash> = missing.map(|entry| entry.file()).collect();

    let goes_back = node.predecessors_of(from).contains(&id);
    let mut left_behind = Vec::new();
    if goes_back {
        let views = missing.iter().filter_map(|file| old.images_of_blob(file).pop());
        left_behind.extend(views.map(|view| PageImage { hash: view.image.hash.into(), name: view.name }));
    }

    let album = FollowedAlbum {
        album: new.name().to_owned(),
        album_id: id.into(),
        owner: owner_of(new),
        former_owner: owner_of(old),
        role: rights::shown_role(node, new).to_string(),
        handed_over: old.heir() == new.owner()
            || node.engine.proved_successors(from).iter().any(|it| it.next == id),
        left_out: names_of(node, &old.members_missing_in(new)),
        new: names_of(node, &new.members_missing_in(old)),
        owner_heard: old.owner().and_then(|owner| last_heard(node, owner)).map(rfc3339),
        lacks: (!missing.is_empty()).then_some(missing.len() as u64),
        removes: crate::removals::if_followed(node, old, new),
        goes_back,
        left_behind,
        was_deleted: old.is_deleted(),
        is_deleted: new.is_deleted(),
    };
    Ok(Some((from, album)))
}

pub(super) fn last_heard(node: &Snapshot, user: UserId) -> Option<u64> {
    if node.engine.linked().any(|(_, linked)| linked == user) {
        return Some(clock_ms());
    }
    let devices = node.known_devices.values().filter(|known| known.certificate.user() == user);
    devices.filter_map(|known| known.last_seen_ms).max()
}

pub(super) fn explain(unfit: Unfit) -> Failure {
    let ask_owner = format!("its owner can let you in with {ELSEWHERE}\0/addUser");
    let (code, why, hint) = match unfit {
        Unfit::Incomplete => (
            Code::Unreachable,
            "nobody who has all of that album is online, or its owner has not finished it",
            "it arrives automatically as soon as one of them is; then try again",
        ),
        Unfit::LeftOut => (Code::Denied, "you are no member of that album", ask_owner.as_str()),
        Unfit::Disowned => (
            Code::Denied,
            "that album was begun by a member who was removed from yours, or on a revoked computer",
            "your album stays as it is",
        ),
        _ => (Code::NotFound, "that album continues none of yours", "\0/list shows the albums you may enter"),
    };
    Failure::new(code, why, hint)
}

impl Show for FollowQuestion {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_question("albums failed"))
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let mut out: String = self.albums.iter().map(FollowedAlbum::lines).collect();
        out += "If you follow, your other computers, phones, links and vaults go along, and so does what you have added.\n";
        Page { out, notes: crate::failure_lines(&self.failed), next: None }
    }
}

impl Show for FollowedAlbums {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("albums failed"))
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let mut out = match self.albums.len() as u64 {
            0 => "there is no further album to follow\n".to_owned(),
            count => format!("followed {}\n", human::count(count, "album", "albums")),
        };
        out.extend(self.albums.iter().map(FollowedAlbum::lines));
        Page { out, notes: crate::failure_lines(&self.failed), next: Some("\0/list".to_owned()) }
    }

    fn shortfall(&self) -> Option<Failure> {
        crate::shortfall_of(&self.failed)
    }
}
