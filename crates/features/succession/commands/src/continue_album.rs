//! `continue-album`: makes this user the owner of a successor. It writes the genesis, the members, the content, and last the
//! user's own choice. Until then the successor is hidden and nobody can follow it, and the same command goes on where it stopped.
//!
//! Effects of `continue-album`: moves a file, adds a place, moves a right, ends a right.

use crdt::carry::Scope;
use crdt::succession::Unfit;
use messages::ELSEWHERE;
use messages::Progress;
use node::photos::{PhotoCount, Photos};
use node::space::{IfUnreadable, Space};
use node::succession;
use tokio::time::{Instant, sleep};

use crate::{carrying, exchange, keeper, names_of, only_successor};
use albums_commands::albums::succession_notes::NAMED_MEMBERS;
use commands_core::common::absent_albums;
use commands_core::common::named::{albums_in_use, find_member};
use commands_core::prelude::*;
use commands_core::selection::twins::LaterTwins;
use node::access::shut_out::Subject;
use vaults_commands::reading_first::read_vaults;

/// How long the members who are online get to follow a hand-over, before a node that runs for this command alone may end.
const FOLLOW_WAIT: Duration = Duration::from_secs(3);
/// The database's space for the names after `--without`, by old album, until the command has finished.
pub(crate) const WITHOUT: Space<AlbumId, BTreeSet<String>> =
    Space::json("succession-without", IfUnreadable::Absent);

/// Take over an album after a handover, or if its owner is gone
///
/// Any member can take over an album. You get a new album with the same members, photos, authors, ratings, captions, tags
/// and comments. The former owner is a curator in it.
///
/// If the owner has named you as the heir with /setRole, the members' computers switch to the new album automatically.
/// Otherwise, each member agrees once, with /enterAlbum. Run this command again to bring over what has since been added by
/// the members who stayed in the old album.
#[derive(Debug, Clone, Default, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype continue-album --all-albums
  /continueAlbum --without dave")]
pub struct ContinueAlbum {
    /// Leave this member out; can be given several times
    #[arg(long, value_name = "USER")]
    pub without: Vec<String>,
    /// Take over all albums that were handed over to you; if there are none, or with --album, all albums of that album's
    /// owner
    #[arg(long)]
    pub all_albums: bool,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct ContinuedAlbums {
    pub albums: Vec<ContinuedAlbum>,
    /// For each album that was not continued: why.
    pub failed: Vec<String>,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct ContinuedAlbum {
    pub album: String,
    pub album_id: Hex<AlbumId>,
    pub owner: String,
    pub former_id: Hex<AlbumId>,
    pub former_owner: String,
    /// False if the user had continued it before.
    pub created: bool,
    pub handed_over: bool,
    pub images: u64,
    pub photos: PhotoCount,
    /// How many of them this command has brought.
    pub carried: u64,
    /// Members of the old album who are none of the successor.
    pub left_out: Vec<String>,
    /// Members of the successor who were removed from the old album.
    pub removed: Vec<String>,
    /// Other members who have continued the album too.
    pub rivals: Vec<String>,
    /// The vaults that those who are left out may still be able to delete.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub vaults: Vec<String>,
}

impl Command for ContinueAlbum {
    const NAME: &str = "continue-album";
    const ACCESS: Access = Access::Paired;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    changes_album!();

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("continue-album", |page| {
        let album = if page.get::<bool>("all_handed_over")? { None } else { page.album()? };
        let all_albums = page.get::<bool>("all_albums")? || album.is_none();
        Ok(ContinueAlbum { without: page.get("without")?, all_albums }.in_album(album).into())
    })];

    type Scope = OfAlbum;
    type Reply = ContinuedAlbums;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let (request, label) = (self.clone(), call.album.clone());
        let candidates = call.node.with(move |node| request.candidates(label.as_deref(), node)).await??;

        // This is on the disk before any wait, since the user may type the command again without the flag.
        for id in candidates.iter().copied().filter(|_| !self.without.is_empty()) {
            let mut names = call.node.with(move |node| unfinished_without(node, id)).await??;
            names.extend(self.without.iter().cloned());
            call.node.commit(WITHOUT.put(&id, &names)).await?;
        }

        // A hand-over, a removal or the last photos may be waiting at a member or in a vault.
        for id in &candidates {
            Box::pin(read_vaults(call.node, Some(*id))).await?;
        }
        Box::pin(exchange::hear_about(call.node, candidates.clone())).await?;

        let at_central = only_successor::ask_central(call.node).await?;

        let is_for_all_albums = self.all_albums;
        let to_choose_from = candidates.clone();
        let (albums, without) =
            call.node.with(move |node| self.choose(call.album.as_deref(), node, to_choose_from)).await??;
        let total = albums.len() as u64;
        let mut reply = ContinuedAlbums::default();

        // Switching passes over all albums. So all successors are written first, and then it is done once.
        let mut moved = call.node.successions().turn().await;
        let mut written = Vec::new();
        for (done, (old, name)) in (0..).zip(albums.clone()) {
            let _ = call.progress.try_send(Progress::new(format!("continuing {name}"), done, total, "share"));
            let successor =
                Box::pin(write_successor(call.node, old, without.clone(), at_central.clone())).await;
            if let Ok(successor) = &successor {
                moved.remove(&(old, successor.new));
            }
            written.push((name, successor));
        }
        let settled = Box::pin(keeper::settle_in_turn(call.node, &mut moved)).await;

        for (name, successor) in written {
            let continued = match successor.and_then(|successor| settled.clone().map(|()| successor)) {
                Ok(successor) => Box::pin(announce(call.node, successor)).await,
                Err(failure) => Err(failure),
            };
            match continued {
                Ok(continued) => reply.albums.push(continued),
                Err(failure) if total == 1 => return Err(failure),
                Err(failure) => reply.failed.push(crate::failure_text(&name, &failure)),
            }
        }
        drop(moved);

        if reply.failed.is_empty() {
            call.node
                .with(move |node| candidates.iter().for_each(|id| node.queue(WITHOUT.delete(id))))
                .await?;
        }

        let deadline = Instant::now() + FOLLOW_WAIT;
        for (old, _) in albums {
            while Instant::now() < deadline
                && call.node.with(move |node| is_anybody_about_to_follow(node, old)).await?
            {
                sleep(exchange::POLL_INTERVAL).await;
            }
        }

        if is_for_all_albums
            && let Some(shortfall) =
                absent_albums::shortfall_of_change(call.node, "it is not continued").await?
        {
            return Err(shortfall.with_reply(reply));
        }
        Ok(reply)
    }
}

/// The old albums with their names, and the users to leave out.
type Chosen = (Vec<(AlbumId, String)>, BTreeSet<UserId>);

impl Typed for ContinueAlbum {
    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let album = if self.all_albums { context.album_flag() } else { context.album() };
        Ok(DoorTask::Ask(ContinueAlbum { ..self }.in_album(album).into()))
    }
}

impl ContinueAlbum {
    /// The old albums that the command may mean.
    fn candidates(&self, album_label: Option<&str>, node: &Snapshot) -> Result<Vec<AlbumId>> {
        node.engine.me().ok_or_else(|| edit_failure(EditError::NoUser))?;
        if !self.all_albums {
            return Ok(vec![old_album(node, node.album(album_label)?)?.id()]);
        }
        Ok(albums_in_use(node)
            .into_iter()
            .filter_map(|album| old_album(node, album).ok())
            .map(Album::id)
            .collect())
    }

    fn choose(&self, album_label: Option<&str>, node: &Snapshot, candidates: Vec<AlbumId>) -> Result<Chosen> {
        let mut albums: Vec<&Album> = candidates.iter().filter_map(|id| node.engine.album(id)).collect();
        if self.all_albums {
            self.narrow_down(album_label, node, &mut albums)?;
        }
        let Some(first) = albums.first() else {
            let hint = "\0/list shows your albums; one that is not entered needs \0/enterAlbum NAME first";
            return Err(Failure::new(Code::NotFound, "no album of another owner is on this computer", hint));
        };

        let mut without = BTreeSet::new();
        for name in &self.without {
            let found: Vec<_> = albums.iter().filter_map(|album| find_user(node, album, name).ok()).collect();
            if found.is_empty() {
                find_user(node, first, name)?;
            }
            without.extend(found);
        }
        if node.user().is_some_and(|me| without.contains(&me)) {
            return Err(Failure::new(Code::Usage, "you cannot leave yourself out", "name another member"));
        }
        Ok((albums.iter().map(|album| (album.id(), album.name().to_owned())).collect(), without))
    }

    /// Somebody who inherits the family's albums does not mean those of a friend too.
    fn narrow_down(
        &self,
        album_label: Option<&str>,
        node: &Snapshot,
        albums: &mut Vec<&Album>,
    ) -> Result<()> {
        let is_handed_over = |album: &&Album| album.heir() == node.user();
        let owners: BTreeSet<UserId> = albums.iter().filter_map(|album| album.owner()).collect();

        if let Some(label) = album_label {
            let owner = old_album(node, node.album(Some(label))?)?.owner();
            albums.retain(|album| album.owner() == owner);
        } else if albums.iter().any(is_handed_over) {
            albums.retain(is_handed_over);
        } else if owners.len() > 1 {
            let owners = human::list_names(&names_of(node, &Vec::from_iter(owners)), 5);
            let hint = "name one album of the owner who is gone: \0/continueAlbum --all-albums --album NAME";
            return Err(Failure::new(Code::Ambiguous, format!("you are in albums of {owners}"), hint));
        }
        Ok(())
    }
}

/// A member, or somebody of whose invitation this computer has only heard. The successor would inherit both.
fn find_user(node: &Snapshot, album: &Album, name: &str) -> Result<UserId> {
    let mut heard_of = node.engine.pending_changes(&album.id()).iter().map(|change| change.user);
    let member = find_member(node, album, name).map(|member| member.user);
    member.or_else(|failure| heard_of.find(|user| node.name_of(user) == name).ok_or(failure))
}

/// The album to continue if the user names this one. In their own successor the command is a repetition.
fn old_album<'a>(node: &'a Snapshot, named: &'a Album) -> Result<&'a Album> {
    if named.owner() != node.user() {
        return Ok(named);
    }
    named.continues().and_then(|id| node.engine.album(&id)).filter(|old| old.has_genesis()).ok_or_else(|| {
        let hint = "\0/setRole USER owner hands it over to a member";
        Failure::new(Code::Usage, format!("you own {} already", named.name()), hint)
    })
}

/// A successor that is complete, and that this computer has yet to switch to and to announce.
struct WrittenSuccessor {
    old: AlbumId,
    new: AlbumId,
    without: BTreeSet<UserId>,
    created: bool,
    carried: u64,
}

/// The caller has the turn of successions.
async fn write_successor(
    node: &Handle,
    old: AlbumId,
    without: BTreeSet<UserId>,
    at_central: BTreeSet<crdt::id::PublicKey>,
) -> Result<WrittenSuccessor> {
    let (new, durable) = node.with(move |node| find_or_begin(node, old, at_central)).await??;
    wait_until_stored(durable).await?;
    let created = node.with(move |node| node.followed(old) != new).await?;

    let without = node.with(move |node| with_unfinished(node, old, new, without)).await??;
    let left_out = without.clone();
    wait_until_stored(node.with(move |node| write_members(node, old, new, &left_out)).await??).await?;
    let carried = carrying::carry(node, old, new, Scope::Everything).await?;

    if created {
        let choice = node.with(move |node| succession::choose(node, old, new)).await?;
        wait_until_stored(choice.map_err(edit_failure)?).await?;
    }
    Ok(WrittenSuccessor { old, new, without, created, carried })
}

async fn announce(node: &Handle, successor: WrittenSuccessor) -> Result<ContinuedAlbum> {
    let WrittenSuccessor { old, new, without, created, carried } = successor;
    wait_until_stored(node.with(move |node| renew_offer(node, old, new)).await??).await?;

    central::announce_members(node, new).await;
    let begin_receipts = move |node: &mut Node| {
        without.into_iter().for_each(|user| node.begin_receipt(Subject::Member(new, user)));
    };
    node.with(begin_receipts).await?;

    let report = node.with(move |node| report(node, old, new)).await??;
    Ok(ContinuedAlbum { created, carried, ..report })
}

/// The user's successor of an album, which is begun if there is none.
fn find_or_begin(
    node: &mut Node,
    id: AlbumId,
    at_central: BTreeSet<crdt::id::PublicKey>,
) -> Result<(AlbumId, Option<Durable>)> {
    let old = album_here(node, id)?;
    let me = node.user().ok_or_else(|| edit_failure(EditError::NoUser))?;
    let is_own_successor = |album: &&Album| album.continues() == Some(id) && album.owner() == Some(me);

    if let Some(followed) = node.engine.album(&node.followed(id)).filter(is_own_successor) {
        rights::require_role(node, followed, Role::Owner)?;
        return Ok((followed.id(), None));
    }
    rights::require_role_even_if_deleted(node, old, Role::Viewer)?;

    // One that a stolen computer has begun may have any members.
    let is_usable = |album: &&Album| {
        !node::albums::has_quit(node, &album.id())
            && !album.is_deleted()
            && node.engine.members(old).check_successor(album, &me) != Err(Unfit::Disowned)
    };
    let begun = node.engine.all_albums().filter(is_own_successor).find(is_usable);

    // Nobody can follow one that is unfinished, so the user may have begun again elsewhere.
    if !begun.is_some_and(Album::is_ready) {
        only_successor::require(node, old, begun.map(Album::id), at_central)?;
    }
    if let Some(begun) = begun {
        return Ok((begun.id(), None));
    }

    albums_commands::albums::create_album::refuse_own_name(node, old.name()).map_err(|failure| Failure {
        hint: "give that one another name first: \0/renameAlbum NEW --album NAME@YOU".to_owned(),
        ..failure
    })?;
    node::swarm::require_room_for_album(node, None)?;

    let (new, durable) = succession::begin_successor(node, id).map_err(edit_failure)?;
    Ok((new, Some(durable)))
}

fn write_members(
    node: &mut Node,
    old: AlbumId,
    new: AlbumId,
    without: &BTreeSet<UserId>,
) -> Result<Option<Durable>> {
    let successor = album_here(node, new)?;
    if successor.is_ready()
        && let Some(member) = without.iter().find(|user| successor.lists(user))
    {
        let name = node.name_of(member);
        let message = format!("you have continued {} with {name} already", successor.name());
        let hint =
            format!("\0/removeUser --album {} {}", quote_if_needed(successor.name()), as_argument(&name));
        return Err(Failure::new(Code::Exists, message, hint));
    }

    // All grants state one time, by which version 0.1.3 tells a newcomer's later grant from them.
    let mut last_write = None;
    for statement in node.engine.founding_members(album_here(node, old)?, successor, without, clock_ms()) {
        last_write = succession::write(node, new, &statement).map_err(edit_failure)?.or(last_write);
    }
    Ok(last_write)
}

/// The names after `--without` of the runs that have not finished with this album.
fn unfinished_without(node: &Snapshot, old: AlbumId) -> Result<BTreeSet<String>> {
    let stored = WITHOUT.try_get(node.db(), &old).map_err(node::explain_read_error)?;
    Ok(stored.unwrap_or_default())
}

/// Adds the members whom such a run was to leave out. A name that means no other member is skipped, or a slip would fail for ever.
fn with_unfinished(
    node: &Snapshot,
    old: AlbumId,
    new: AlbumId,
    mut without: BTreeSet<UserId>,
) -> Result<BTreeSet<UserId>> {
    if !album_here(node, new)?.is_ready() {
        let (album, names) = (album_here(node, old)?, unfinished_without(node, old)?);
        let members = names.iter().filter_map(|name| find_user(node, album, name).ok());
        without.extend(members.filter(|user| Some(*user) != node.user()));
    }
    Ok(without)
}

/// Offers the successor again if a curator has removed the offer, or its computer was revoked.
fn renew_offer(node: &mut Node, old: AlbumId, new: AlbumId) -> Result<Option<Durable>> {
    let album = album_here(node, old)?;
    let is_offered = album.offers().iter().any(|offer| offer.next == new && Some(offer.by) == node.user());
    if is_offered || !node.is_listed_in(album) {
        return Ok(None);
    }

    let statement = album.offer(album_here(node, new)?, clock_ms());
    succession::write(node, old, &statement).map_err(edit_failure)
}

fn report(node: &Node, old: AlbumId, new: AlbumId) -> Result<ContinuedAlbum> {
    let (old, successor) = (album_here(node, old)?, album_here(node, new)?);
    let owner_of = |album: &Album| album.owner().map(|owner| node.name_of(&owner)).unwrap_or_default();
    let rivals: Vec<UserId> = old.offers().iter().filter(|it| it.next != new).map(|it| it.by).collect();

    // The reply names them, so `status` no longer has to.
    let removed = Vec::from_iter(node.engine.members_removed_before(successor));
    let mut missing = BTreeSet::from_iter(old.members_missing_in(successor));
    missing.extend(node.engine.members_left_behind(old, successor));
    let missing = Vec::from_iter(missing);
    node.queue(NAMED_MEMBERS.put(&new, &[&removed[..], &missing[..]].concat()));

    let left_out = names_of(node, &missing);
    let mut vaults = Vec::new();
    if !left_out.is_empty() {
        vaults.extend(vault_sync::shared_vaults(old).into_values().map(|fact| fact.name));
    }

    Ok(ContinuedAlbum {
        album: successor.name().to_owned(),
        album_id: new.into(),
        owner: owner_of(successor),
        former_id: old.id().into(),
        former_owner: owner_of(old),
        handed_over: old.heir() == successor.owner(),
        images: (successor.image_count() - LaterTwins::of(successor).count()) as u64,
        photos: Photos::of_album(node, successor).count(),
        left_out,
        vaults,
        removed: names_of(node, &removed),
        rivals: names_of(node, &rivals),
        ..ContinuedAlbum::default()
    })
}

fn is_anybody_about_to_follow(node: &Node, old: AlbumId) -> bool {
    let albums = node.engine.album(&old).zip(node.engine.album(&node.followed(old)));
    let Some((old, successor)) = albums.filter(|(old, new)| old.heir() == new.owner()) else {
        return false;
    };

    let followers = old.followers();
    node.engine
        .linked()
        .any(|(_, user)| old.lists(&user) && successor.lists(&user) && !followers.contains_key(&user))
}

impl ContinuedAlbum {
    fn lines(&self) -> String {
        let (album, former) = (clean(&self.album), clean(&self.former_owner));
        let mut lines = if self.created {
            format!("you own {album} now, after {former}: {}\n", self.photos)
        } else {
            format!(
                "{album}: brought {} from the old album\n",
                human::count(self.carried, "more file", "more files")
            )
        };

        let lists = [
            ("left out", &self.left_out),
            ("removed from the old album, but still in yours", &self.removed),
            ("also continued by", &self.rivals),
        ];
        for (label, names) in lists.into_iter().filter(|(_, names)| !names.is_empty()) {
            lines += &format!("  {label}: {}\n", human::list_names(names, 10));
        }

        if !self.vaults.is_empty() {
            lines += &format!(
                "  whoever is left out reads nothing new in the vault {}, but may still delete it: take their access away, \
                 or give \0/addVault new credentials and --share\n",
                human::list_names(&self.vaults, 3)
            );
        }
        lines
    }
}

impl Show for ContinuedAlbums {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("albums failed"))
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let mut notes = crate::failure_lines(&self.failed);
        if self.albums.iter().any(|album| album.created && album.handed_over) {
            notes += "the members' computers follow automatically when they meet this one, or one that has followed\n";
        }

        let to_ask: Vec<_> = self.albums.iter().filter(|album| album.created && !album.handed_over).collect();
        let next = match to_ask[..] {
            [] => "\0/members".to_owned(),
            [one] => {
                let label = format!("{}@{}", one.album, one.owner);
                format!("ask each member to type {ELSEWHERE}\0/enterAlbum {}", as_argument(&label))
            }
            _ => format!("ask each member to type {ELSEWHERE}\0/enterAlbum --all-albums"),
        };
        Page { out: self.albums.iter().map(ContinuedAlbum::lines).collect(), notes, next: Some(next) }
    }

    fn shortfall(&self) -> Option<Failure> {
        crate::shortfall_of(&self.failed)
    }
}
