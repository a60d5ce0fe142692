//! Takes an album off this machine, in [`Step`]s that are stored, so that a quit goes on after a crash.
//!
//! The album is hidden and its files go first (`emptying`). Its ops stay until another member has them all, with the quit line. So
//! a quit needs no connection, and loses no edit.

use std::collections::BTreeSet;
use std::time::Duration;

use crate::space::Marks;
use crate::space::{IfUnreadable, Space};
use crdt::Album;
use crdt::id::{AlbumId, BlobHash, UserId};
use decoder::explain::ExplainedError as _;
use engine::{OWNERS_QUIT_LINE, QUIT_LINE, Standing, quit_lines};
use messages::Failure;
use store::Write;
use tokio::time::{Instant, sleep};

use super::emptying::{Emptying, Pass, SetAside};
use crate::ProgressSender;
use crate::common::{ListedAlbum, Step, blocking, has_quit, step_of};
use crate::keep::change_policy;
use crate::run::{Durable, Handle, Node, Origin, Snapshot, clock_ms};
use crate::stacks::boxes::kept;

/// The database's space for the steps, by album.
pub(crate) const STEPS: Space<AlbumId, Step> = Space::json("quit", IfUnreadable::Absent);
/// The space for `AlbumStates::offered`.
pub(crate) const OFFERED: Marks<AlbumId> = Space::marks("quit-offered", IfUnreadable::Absent).per_album();
/// How long the command waits for a linked member to confirm.
const HEARD_WAIT: Duration = Duration::from_secs(4);
const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// After this time the downloads that were under way when an album was closed have ended.
const LAST_DOWNLOADS: Duration = Duration::from_secs(15);

/// What came of a quit so far.
#[derive(Default)]
pub struct Quit {
    /// The bytes of the files that were deleted.
    pub bytes: u64,
    /// The originals that too few members have proved.
    pub set_aside: Vec<SetAside>,
    /// The names of those that stay in another album instead.
    pub unsent: Vec<String>,
    /// Whether nothing is left to do.
    pub is_finished: bool,
}

pub(super) fn load(node: &mut Node) -> Result<(), store::ReadError> {
    for (id, step) in STEPS.try_scan(node.db(), &())? {
        node.album_states.quits.insert(id, step);
        if step != Step::Returning {
            let now = node.now();
            node.engine.begin_quitting(now, id);
        }
    }
    node.album_states.offered = OFFERED.try_keys(node.db())?.into_iter().collect();
    // A home that version 0.1.0 has had last may have entered an album without ending its quit. Ending it takes the loaded album,
    // which the migration does not have.
    for id in node.entered_albums.clone() {
        on_entering(node, id);
    }
    Ok(())
}

/// It can be asked before the albums are loaded. A step that cannot be read counts as unfinished.
pub(crate) fn is_any_quit_unfinished(db: &store::Db) -> bool {
    let Ok(steps) = STEPS.try_scan(db, &()) else { return true };
    steps.iter().any(|(_, step)| !matches!(step, Step::Gone | Step::Unlisted))
}

/// As [`has_quit`], without a node.
pub(crate) fn has_stored_quit(db: &store::Db, id: AlbumId) -> bool {
    STEPS.get(db, &id).is_some_and(|step| step != Step::Returning)
}

/// Whether the user has quit an album, and its files have been dealt with.
pub(crate) fn has_given_up_files(node: &Snapshot, id: &AlbumId) -> bool {
    has_quit(node, id) && step_of(node, id) != Some(Step::Begun)
}

/// Whether a quit explains that the database lacks an album. That also holds while the user is entering it again.
pub fn was_ever_quit(node: &Snapshot, id: &AlbumId) -> bool {
    step_of(node, id).is_some()
}

/// Whether an album is left out of lists, though the central server may name it.
pub fn is_hidden(node: &Snapshot, id: &AlbumId) -> bool {
    has_quit(node, id) && step_of(node, id) != Some(Step::Unlisted)
}

/// The albums that were quit, of which no other member knows that yet.
pub fn unheard_quits(node: &Snapshot) -> impl Iterator<Item = &Album> {
    node.engine.albums().filter(|album| matches!(step_of(node, &album.id()), Some(Step::Begun | Step::Said)))
}

pub(super) fn unfinished(node: &Node) -> Vec<AlbumId> {
    let quits = node.album_states.quits.iter();
    quits.filter(|(_, step)| !matches!(step, Step::Gone | Step::Unlisted)).map(|(id, _)| *id).collect()
}

/// Takes in which albums the central server lists for this user. A quit line may have been confirmed before this device saw it
/// arrive, and then no member answers any more. But the central may also have lost its lists, so this counts as a removal only
/// if the line can have got out.
pub(crate) fn note_listing(node: &mut Node, listed: &[ListedAlbum]) {
    let quits = node.album_states.quits.keys().copied();
    for id in quits.filter(|id| listed.iter().all(|album| album.album != *id)).collect::<Vec<_>>() {
        if step_of(node, &id) == Some(Step::Gone) || node.album_states.offered.contains(&id) {
            note_removal(node, id);
        }
    }
}

fn note_if_offered(node: &mut Node, id: AlbumId) {
    let is_listed = node.central.listed_albums.iter().any(|listed| listed.album == id);
    if is_listed && node.engine.is_answered(&id) && node.album_states.offered.insert(id) {
        node.queue(OFFERED.mark(&id));
    }
}

/// Takes in that the central server reports this user's removal from an album that they have quit.
pub(crate) fn note_removal(node: &mut Node, id: AlbumId) {
    match step_of(node, &id) {
        Some(Step::Said) if !node.engine.is_answered(&id) => set_step(node, id, Step::Heard),
        Some(Step::Gone) => set_step(node, id, Step::Unlisted),
        _ => {}
    }
}

/// Called before an album is entered. Ends its quitting.
pub(crate) fn on_entering(node: &mut Node, id: AlbumId) {
    if !has_quit(node, &id) {
        return;
    }
    if has_quit(node, &node.followed(id)) && node.followed(id) != id {
        crate::succession::on_entering(node, id);
    }
    if node.engine.album(&id).is_none_or(|album| !album.has_genesis()) {
        // This device's earlier ops come back only bit by bit, and it must not use their numbers again meanwhile.
        node.start_new_life();
        // The ops are still stored if the files were just being deleted.
        if let Err(failure) = node.load_album(id) {
            tracing::warn!("{}", failure.message);
        }
    }
    let now = node.now();
    node.engine.end_quitting(now, id);
    node.album_states.emptied.remove(&id);
    node.album_states.offered.remove(&id);
    node.queue(OFFERED.delete(&id));
    set_step(node, id, Step::Returning);
    node.album_states.wake.notify_one();
    if crate::keep::later_albums::keep_previews(node) {
        return;
    }

    let handle = node.handle.clone();
    platform::tasks::spawn(async move {
        change_policy(&handle, move |policy| _ = policy.previews_only.remove(&id)).await
    });
}

fn set_step(node: &mut Node, id: AlbumId, step: Step) {
    drop(store_step(node, id, step, Vec::new()));
}

/// Stores a step together with other writes. They may use the store's reserve, since people quit albums on a full disk.
fn store_step(node: &mut Node, id: AlbumId, step: Step, mut writes: Vec<Write>) -> Durable {
    node.album_states.quits.insert(id, step);
    super::telling::tell_changes(node);
    node.handle.successions.wake();
    writes.push(STEPS.put(&id, &step));
    let (sender, durable) = tokio::sync::oneshot::channel();
    let on_written = move |result: Result<(), store::CommitError>| {
        let _ = sender.send(result.map_err(|error| error.failure()));
    };
    node.db().commit_urgent(writes, Box::new(on_written));
    durable
}

async fn stored(durable: Durable) -> Result<(), Failure> {
    durable.await.unwrap_or_else(|_| Err(broke_off()))
}

fn broke_off() -> Failure {
    Failure::shutting_down("quitting goes on at its next start")
}

/// Quits an album, as far as that can be done now. It goes on if the caller is dropped.
pub async fn quit(handle: &Handle, id: AlbumId) -> Result<Quit, Failure> {
    quit_with_progress(handle, id, &nobody()).await
}

/// For work on which no command waits.
fn nobody() -> ProgressSender {
    tokio::sync::mpsc::channel(1).0
}

/// As [`quit`]. If `progress` is closed, what is set aside is told as news.
pub async fn quit_with_progress(
    handle: &Handle,
    id: AlbumId,
    progress: &ProgressSender,
) -> Result<Quit, Failure> {
    let (handle, progress) = (handle.clone(), progress.clone());
    let work = async move {
        let turn = handle.with(|node| node.album_states.turn.clone()).await?;
        let _turn = turn.lock().await;
        let boxes = handle.read_snapshot(move |node| kept::ending_with(node, id)).await?;
        kept::keep(&handle, boxes).await?;

        stored(handle.with(move |node| begin(node, id)).await?).await?;
        let quit = take_steps(&handle, id, HEARD_WAIT, &progress).await?;
        let is_finished = handle.with(move |node| !unfinished(node).contains(&id)).await?;
        Ok(Quit { is_finished, ..quit })
    };
    platform::tasks::spawn(work).await.map_err(|_| broke_off())?
}

fn begin(node: &mut Node, id: AlbumId) -> Durable {
    node.entered_albums.remove(&id);
    let now = node.now();
    node.engine.begin_quitting(now, id);
    let mut writes = vec![super::entering::ENTERED.delete(&id)];
    if node.current_album.take_if(|current| *current == id).is_some() {
        writes.push(super::entering::CURRENT_ALBUM.unset());
    }
    node.album_states.wake.notify_one();
    store_step(node, id, Step::Begun, writes)
}

/// Takes the next steps of a quit, without waiting for anybody.
pub(super) async fn carry_on(handle: &Handle, id: AlbumId) -> Result<(), Failure> {
    let turn = handle.with(|node| node.album_states.turn.clone()).await?;
    let _turn = turn.lock().await;
    handle.with(move |node| take_lines_back(node, id)).await?;
    // After a crash in the middle of the proofs, all that is left would be set aside for lack of links.
    if handle
        .with(move |node| step_of(node, &id) == Some(Step::Begun) && crate::keep::is_starting(node))
        .await?
    {
        return Ok(());
    }
    Box::pin(take_steps(handle, id, Duration::ZERO, &nobody())).await.map(drop)
}

/// The user may enter the album again at any time, so each closure looks at the step anew.
async fn take_steps(
    handle: &Handle,
    id: AlbumId,
    patience: Duration,
    progress: &ProgressSender,
) -> Result<Quit, Failure> {
    let mut quit = Quit::default();
    let read = move |node: &mut Node| (step_of(node, &id), node.album_states.emptied.contains(&id));
    let pass = match handle.with(read).await? {
        (Some(Step::Begun), false) => Some(Pass::WithProofs),
        (Some(Step::Said), false) => Some(Pass::Leftovers),
        _ => None,
    };
    if let Some(pass) = pass {
        Emptying::plan(handle, id).await?.run(pass, progress, &mut quit).await?;
    }
    let deadline = Instant::now() + patience;
    if let Some(durable) = handle.with(move |node| say_line(node, id)).await?
        && stored(durable).await.is_ok()
    {
        handle.with(move |node| move_on(node, id, Step::Begun, Step::Said)).await?;
    }
    while handle.with(move |node| may_be_heard_soon(node, id)).await? && Instant::now() < deadline {
        sleep(POLL_INTERVAL).await;
    }
    match handle.with(read).await? {
        (Some(Step::Heard), _) => drop_album(handle, id, progress, &mut quit).await?,
        (Some(Step::Begun | Step::Said), false) => {
            handle.with(move |node| has_quit(node, &id) && node.album_states.emptied.insert(id)).await?;
        }
        _ => {}
    }
    Ok(quit)
}

fn move_on(node: &mut Node, id: AlbumId, from: Step, to: Step) {
    if step_of(node, &id) == Some(from) {
        set_step(node, id, to);
    }
}

/// Writes the quit line, if that is the next step.
fn say_line(node: &mut Node, id: AlbumId) -> Option<Durable> {
    if step_of(node, &id) != Some(Step::Begun) || node.engine.me().is_none() {
        return None;
    }
    let is_member = node.engine.album(&id).is_some_and(|album| node.is_listed_in(album));
    if !is_member || node.is_revoked() {
        // An album whose write has failed is missing from the engine for a moment.
        let is_stored = node.db().op_count(&id.0).is_ok_and(|count| count > 0);
        if node.engine.album(&id).is_some() || !is_stored {
            set_step(node, id, Step::Heard);
        }
        return None;
    }
    note_if_offered(node, id);
    let is_owner = node.engine.album(&id).and_then(Album::owner) == node.user();
    // The owner of an archive has not deleted it.
    let text = if is_owner && node.engine.shelf(&id).is_none() { OWNERS_QUIT_LINE } else { QUIT_LINE };
    let now = node.now();
    let token = node.engine.say(now, id, text.to_owned(), clock_ms()).ok()?;
    Some(node.durable(token))
}

/// Goes on to [`Step::Heard`] if it can. Otherwise asks the linked members again, and returns whether there are any.
fn may_be_heard_soon(node: &mut Node, id: AlbumId) -> bool {
    let album = node.engine.album(&id).filter(|_| step_of(node, &id) == Some(Step::Said));
    let Some(album) = album else { return false };
    let is_anybody_linked = !node.engine.standing(&id).is_empty();
    let is_member = node.is_listed_in(album);
    if !is_anybody_linked && is_member && node.album_states.emptied.contains(&id) {
        return false;
    }
    if !is_member || node.uninvited(album).is_some() || is_heard(node, album) {
        set_step(node, id, Step::Heard);
        return false;
    }
    note_if_offered(node, id);
    if node.engine.is_answered(&id) {
        let now = node.now();
        node.engine.compare(now, id);
    }
    is_anybody_linked
}

/// Whether a device that stays has all ops of the album, or there is no such device.
fn is_heard(node: &Node, album: &Album) -> bool {
    let lines: Vec<_> = quit_lines(album).collect();
    let mut staying: BTreeSet<UserId> = album.listed_users();
    staying.retain(|user| lines.iter().all(|line| line.user != *user));
    // The last member of a deleted album still has to tell their own other machines, unless one of these has quit too.
    if let Some(me) = node.user().filter(|_| staying.is_empty()) {
        let mut devices = node.known_devices.values().map(|known| &known.certificate);
        let has_other_device = devices.any(|it| it.user() == me && !album.device_revoked(&me, &it.device));
        if !has_other_device || lines.iter().filter(|line| line.user == me).count() > 1 {
            return true;
        }
        staying.insert(me);
    }
    let standing = node.engine.standing(&album.id());
    node.engine
        .linked()
        .any(|(peer, user)| staying.contains(&user) && standing.contains(&(peer, Standing::Equal)))
}

/// In an album that the user has entered again: removes their quit lines, until all that the members have has arrived.
fn take_lines_back(node: &mut Node, id: AlbumId) {
    let album = node.engine.album(&id).filter(|_| step_of(node, &id) == Some(Step::Returning));
    let Some(album) = album.filter(|album| node.is_listed_in(album)) else { return };
    let own_lines = quit_lines(album).filter(|line| Some(line.user) == node.user());
    let own_lines: Vec<_> = own_lines.map(|line| line.id).collect();
    let is_complete = !own_lines.is_empty()
        || node.engine.standing(&id).iter().any(|(_, standing)| *standing == Standing::Equal);
    let draft = crdt::Draft { facts: Vec::new(), removes: own_lines };
    let is_taken_back = draft.removes.is_empty() || node.write_draft(Origin::Background, id, &draft).is_ok();
    node.carry_out();
    if is_complete && is_taken_back {
        node.album_states.quits.remove(&id);
        node.queue(STEPS.delete(&id));
    }
}

/// Of these files, those that the album names, also in its trash or on hold, and that no other album does.
pub(crate) fn files_only_of(
    node: &Snapshot,
    album: &Album,
    files: &BTreeSet<BlobHash>,
) -> BTreeSet<BlobHash> {
    let mut unnamed = files.clone();
    album.keep_named(&mut unnamed, &[]);
    let mut named: BTreeSet<BlobHash> = files.difference(&unnamed).copied().collect();
    let others =
        node.engine.albums().filter(|other| other.id() != album.id() && !has_quit(node, &other.id()));
    others.for_each(|other| other.keep_named(&mut named, &[]));
    named
}

/// Deletes the album's files, and then its ops, which tell after a crash what files are left.
async fn drop_album(
    handle: &Handle,
    id: AlbumId,
    progress: &ProgressSender,
    quit: &mut Quit,
) -> Result<(), Failure> {
    let is_due = move |node: &Node| step_of(node, &id) == Some(Step::Heard);
    // An earlier try may have closed it and then failed.
    let reopen = move |node: &mut Node| match is_due(node) && node.engine.album(&id).is_none() {
        true => node.load_album(id),
        false => Ok(()),
    };
    handle.with(reopen).await??;
    let emptying = Emptying::plan(handle, id).await?.run(Pass::Leftovers, progress, quit).await?;
    let close = move |node: &mut Node| {
        if is_due(node) {
            // Freeing a large album takes long, and falls to its last clone.
            let album = node.engine.album(&id).cloned();
            let now = node.now();
            node.engine.close(now, id);
            node.carry_out();
            tokio::task::spawn_blocking(move || crate::run::releasing_memory(move || drop(album)));
        }
    };
    handle.with(close).await?;
    let forget_choices = move |policy: &mut engine::Policy| {
        policy.previews_only.remove(&id);
        policy.freed.retain(|(album, _)| *album != id);
    };
    change_policy(handle, forget_choices).await?;
    let db = handle.with(|node| node.db().clone()).await?;
    let spaces = handle.features.all_spaces();
    blocking(move || delete_values(&db, &spaces, id)).await?;
    if let Some(durable) = handle.with(move |node| is_due(node).then(|| forget_album(node, id))).await? {
        stored(durable).await?;
    }
    platform::tasks::spawn(async move {
        sleep(LAST_DOWNLOADS).await;
        emptying.run(Pass::Leftovers, &nobody(), &mut Quit::default()).await.map(drop)
    });
    Ok(())
}

fn delete_values(db: &store::Db, spaces: &[&dyn crate::space::AnySpace], id: AlbumId) -> Result<(), Failure> {
    for space in spaces.iter().filter(|space| space.is_per_album()) {
        let writes = space.deletions_for(db, id).map_err(crate::explain_read_error)?;
        for batch in writes.chunks(store::BATCH_WRITES_MAX) {
            db.commit_wait(batch.to_vec()).map_err(|error| error.failure())?;
        }
    }
    Ok(())
}

fn forget_album(node: &mut Node, id: AlbumId) -> Durable {
    node.forget_uninvited(&id);
    node.forget_unannounced_change(id);
    node.seen_op_counts.remove(&id);
    node.overruled.forget(&id);
    node.told_membership.remove(&id);
    node.album_states.told.remove(&id);
    let others: Vec<_> = node.engine.all_albums().map(|album| album.id().0).collect();
    if let Err(error) = node.home.keep_checkpoints_of(&others) {
        tracing::info!("the album's checkpoint stays until the next start: {error}");
    }

    let mut writes = vec![Write::DropAlbum { album: id.0 }];
    for space in node.handle.features.all_spaces().into_iter().filter(|space| space.is_per_album()) {
        writes.extend(space.deletions_for(node.db(), id).unwrap_or_default());
    }
    store_step(node, id, Step::Gone, writes)
}
