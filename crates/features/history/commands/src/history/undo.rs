//! `undo`: takes back this user's last command, or another one.
//!
//! A command here is an entry of the album's history: what one user did at one go. Undoing erases nothing. The album works
//! out an edit with the opposite effect (a revision), and that is written as a new command, which can be undone in turn.
//!
//! Effects of `undo`: moves a file, adds a right, ends a right.

use crdt::history::{self, Deed};
use crdt::id::HeaderHash;
use crdt::note::Field;
use crdt::purge::Purge;
use crdt::undo::{Left, Removals, UndoError};
use crdt::{FactId, Revision};
use node::stacks::{self, Stacks};

use crate::history::last_change::first_by_person;
use crate::history::undo_change::{undo_whole_change, undos_of_change};
use crate::purge::call_back::require_right_and_time;
use commands_core::admission::{AlbumChoice, Way, admit_edit};
use commands_core::changes::effects::{Effect, LogEntry, effects_text};
use commands_core::changes::history_reader::HistoryReader;
use commands_core::changes::overruled::later_work::TouchedWork;
use commands_core::changes::without_copy::{WithoutCopy, ask_members};
use commands_core::command::asking::only_question;
use commands_core::common::holders::WITHOUT_ORIGINAL_HINT;
use commands_core::edits::PlannedEdit;
use commands_core::entrances::announcements::{Publication, is_of_guest_link, replaced_edit_line};
use commands_core::entrances::phone_notes::is_note_of_seat;
use commands_core::outsiders::cuts::{Edits, Lineage};
use commands_core::prelude::*;
use commands_core::selection::image_choice::view_of_removed;
use editing_commands::editing::filter::merging::{due_after_undo, finish_undo};

/// Length of a whole id, in hexadecimal digits.
const ID_DIGITS: usize = 64;

/// Undo your last command on this computer
///
/// You can undo a whole import, a removal, a rating or a filtered version, for example. Changes that other members have
/// made since then are kept. Repeat the command to undo the command before that. To undo a specific command, even an
/// earlier undo, give the ID that /log shows for it.
///
/// The command may have been in any album, and in the shell, at the prompt or in the gallery. With --album, only the
/// commands in that album count.
///
/// To undo what a phone, a guest or a watched folder has added, you must give its ID.
///
/// Membership changes cannot be undone with this command. Use /removeUser to reverse /addUser, and the other way round.
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype undo
  /undo
  /undo 3f2a9c1b")]
pub struct Undo {
    /// First digits of the ID that /log shows for the command to undo (default: your last command)
    pub command: Option<String>,
    /// Whether the command may be of another album than the request's. See [`super::last_change::settle_undo`].
    #[arg(skip)]
    pub is_for_any_album: bool,
}

impl Typed for Undo {
    // Its argument is digits, so any name is in the wrong place.
    arguments_are!([]);

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let is_id = |digits: &&String| {
            (DIGITS_MIN..=ID_DIGITS).contains(&digits.len())
                && digits.bytes().all(|digit| digit.is_ascii_hexdigit())
        };
        if let Some(digits) = self.command.as_ref().filter(|digits| !is_id(digits)) {
            let message = format!("{digits:?} is not the id of a command");
            return Err(Failure::new(Code::Usage, message, "\0/log shows them, as in \0/undo 3f2a9c1b"));
        }
        let undo = Undo { is_for_any_album: !context.line_names_album(), ..self };
        Ok(DoorTask::Ask(undo.in_album(context.album()).into()))
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct UndoReport {
    pub album: String,
    /// Id of the undo itself, hex: `/undo ID` brings everything back.
    pub id: String,
    /// The command that was taken back.
    pub undone: LogEntry,
    /// What taking it back changed.
    pub did: Vec<Effect>,
    /// The images that were left as they are.
    pub left: Vec<LeftEntry>,
    /// If the command was half of a move, or part of a change in several albums: the undo of the next part.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub also: Option<Box<UndoReport>>,
    /// The links that showed an edit, and now show what has replaced it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub replacement_seen_by: Vec<Publication>,
    /// The later work that the undo has touched.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub later_work: Vec<TouchedWork>,
    /// The photos whose edits had the undone one in them, and have lost its changes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub taken_out_of: Vec<String>,
    /// Whether the album shows the same values as before.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub shows_the_same: bool,
    /// If it has taken back edits of photos that stay in the album: whether one of them shows another picture now.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub changes_picture: Option<bool>,
}

/// What an undo has come to. Of several undos, the greatest speaks for all.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum UndoEffect {
    Nothing,
    ShowsTheSame,
    TakenBack,
    /// An edit is taken back, but a later one is shown as before.
    PictureStays,
    EarlierPicture,
    /// A later edit has lost the changes of the undone one, and keeps the others.
    TakenOutOfEdit,
}

impl UndoReport {
    pub fn effect(&self) -> UndoEffect {
        match self.changes_picture {
            _ if self.shows_the_same => UndoEffect::ShowsTheSame,
            _ if !self.taken_out_of.is_empty() => UndoEffect::TakenOutOfEdit,
            Some(true) => UndoEffect::EarlierPicture,
            Some(false) => UndoEffect::PictureStays,
            None if effects_text(&self.did).is_empty() => UndoEffect::Nothing,
            None => UndoEffect::TakenBack,
        }
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct LeftEntry {
    pub name: String,
    pub hash: Hex<BlobHash>,
    /// Why the image was not changed. `gone`: somebody has removed it since. `here`: somebody has added it again since.
    /// `unwanted`: another command removed it too. `purged`: somebody has purged it since.
    pub why: String,
}

/// An undo may take back an edit, or the choice of the picture that is shown.
/// These undos are carried out together, so only what each album shows after the last one counts.
pub fn uncovered_by_undos(undos: &[InAlbum<Undo>], node: &Snapshot) -> Result<Vec<UncoveredPhoto>> {
    let mut by_album: BTreeMap<Option<AlbumLabel>, Vec<InAlbum<Undo>>> = BTreeMap::new();
    for undo in undos {
        let parts = undos_of_change(node, undo);
        for part in if parts.is_empty() { vec![undo.clone()] } else { parts } {
            by_album.entry(part.album.clone()).or_default().push(part);
        }
    }
    Ok(by_album.values().flat_map(|undos| uncovered_in_album(undos, node).unwrap_or_default()).collect())
}

fn uncovered_in_album(undos: &[InAlbum<Undo>], node: &Snapshot) -> Result<Vec<UncoveredPhoto>> {
    let plans: Vec<_> = undos.iter().filter_map(|undo| undo.plan(undo.album.as_deref(), node).ok()).collect();
    let Some(&(album, _)) = plans.first() else { return Ok(Vec::new()) };
    let revisions: Vec<&Revision> = plans.iter().map(|(_, plan)| &plan.revision).collect();

    let ids = revisions.iter().flat_map(|revision| revision.removes.iter().chain(&revision.again));
    let facts = ids.filter_map(|id| album.fact(id));
    let touched_files: BTreeSet<BlobHash> = facts
        .filter_map(|element| match element.fact {
            Fact::Note(note) if note.field == Field::Top => note.image,
            Fact::Image(image) if image.version.is_some() => Some(image.hash),
            _ => None,
        })
        .collect();
    if touched_files.is_empty() {
        return Ok(Vec::new());
    }

    let stacks = stacks::current(node, album);
    let edits = Edits::of(album);
    let mut photos: BTreeSet<BlobHash> =
        touched_files.into_iter().map(|file| stacks.top_above(&file).unwrap_or(file)).collect();
    photos.retain(|photo| edits.uncovered_by_file(&stacks, *photo).is_some());
    if photos.is_empty() {
        return Ok(Vec::new());
    }

    // Which earlier choice counts again is for the album to say, so the undo is tried on a copy that is then dropped.
    let me = node.engine.me().ok_or_else(|| edit_failure(EditError::NoUser))?;
    let mut after = album.clone();
    for revision in revisions {
        after
            .author_revision(&me.author, revision)
            .map_err(|error| edit_failure(EditError::Author(error)))?;
    }
    let stacks_after = Stacks::of(&after);

    let removed: Vec<FactId> =
        plans.iter().flat_map(|(_, plan)| plan.revision.removes.iter().copied()).collect();
    let later_edits = due_after_undo(album, &removed);

    let uncovered_in = |photo: BlobHash| {
        if let Some(due) = later_edits.iter().find(|due| due.photo == photo) {
            return edits.uncovered_by(&stacks, photo, Some(&Lineage::new(photo, &due.recipe.to_string())));
        }

        let shown_before = stacks.shown(album, &photo).map_or(photo, |edit| edit.image.hash);
        let shown = stacks_after.shown(&after, &photo).map_or(photo, |edit| edit.image.hash);
        let is_unchanged =
            shown == shown_before && Edits::of(&after).choices(&photo) == edits.choices(&photo);
        if is_unchanged || after.images_of_blob(&photo).is_empty() {
            return None;
        }
        edits.uncovered_by(&stacks, photo, edits.lineage(shown).as_ref())
    };
    Ok(photos.into_iter().filter_map(uncovered_in).collect())
}

impl Command for Undo {
    const NAME: &str = "undo";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::CutParts(|undo, label, node| {
        uncovered_by_undos(&[undo.clone().in_album(label.map(AlbumLabel::from))], node)
    });
    changes_album!();

    type Scope = OfAlbum;
    type Reply = UndoReport;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let report = undo_whole_change(call.node, self.in_album(call.album)).await?;
        call.node.read_snapshot(move |node| with_outcome(node, report)).await
    }
}

/// The report, with what the undo means for later work in each of its albums.
fn with_outcome(node: &Snapshot, mut report: UndoReport) -> UndoReport {
    let find = |half: &UndoReport| {
        let id = CommandId::from_hex(&half.id)?;
        let album = node.engine.albums().find(|album| album.author_of(&id).is_some())?;
        Some((album, album.history().find(|command| command.id == id)?))
    };

    let undos: Vec<_> =
        std::iter::successors(Some(&report), |part| part.also.as_deref()).filter_map(find).collect();
    for (album, undo) in undos {
        let outcome = album.undo_outcome(&undo);
        let shows_the_same = outcome.shows_the_same || Removals::of(album).undoes_only_twins(&undo);
        report.shows_the_same = shows_the_same && report.also.is_none() && report.taken_out_of.is_empty();
        report.later_work.extend(TouchedWork::list(node, album, outcome.later_work));
    }
    report
        .later_work
        .retain(|work| work.name.as_ref().is_none_or(|name| !report.taken_out_of.contains(name)));
    report
}

/// What an undo did, in words.
pub fn outcome_text(report: &UndoReport) -> String {
    if report.shows_the_same {
        "the album shows the same as before".to_owned()
    } else if !report.taken_out_of.is_empty() {
        format!(
            "took it out of the edit of {}; the other changes stay",
            human::list_names(&report.taken_out_of, 5)
        )
    } else {
        effects_text(&report.did)
    }
}

impl Undo {
    /// The undo of the command that begins with these digits.
    pub fn of(digits: String) -> Self {
        Undo { command: Some(digits), is_for_any_album: false }
    }

    async fn admitted_edit(
        self,
        album_label: Option<AlbumLabel>,
        node: &Handle,
    ) -> Result<(Prepared, PlannedEdit)> {
        let (prepared, edit) =
            plan_edit(node, Origin::Person, move |node| self.prepare(album_label.as_deref(), node)).await?;
        Ok((prepared, admit_edit(node, &Way::Unchanged(AlbumChoice::User), edit).await?))
    }

    /// Fails with the gate's question about any part of the command's change, if it has one, and changes nothing.
    pub async fn ask_first(self, album_label: Option<AlbumLabel>, node: &Handle) -> Result<()> {
        let find_parts = move |node: &Snapshot| {
            let undo = self.in_album(album_label);
            let parts = undos_of_change(node, &undo);
            if parts.is_empty() { vec![undo] } else { parts }
        };
        for part in node.read_snapshot(find_parts).await? {
            only_question(Box::pin(part.command.admitted_edit(part.album, node)).await)?;
        }
        Ok(())
    }

    /// Takes the command back in its own album, durably.
    pub(crate) async fn carry_out(
        self,
        album_label: Option<AlbumLabel>,
        node: &Handle,
    ) -> Result<UndoReport> {
        let ((mut report, mut files, check, removed, shown_before), edit) =
            Box::pin(self.admitted_edit(album_label.clone(), node)).await?;
        let album = edit.album();
        let command = edit.write_if(node, files.clone(), check).await?.expect("a revision is always written");
        (report.id, report.undone.undone_by) = (command.hex(), Some(command.hex()));

        if let Some(done_again) = report.undone.undoes.as_deref().and_then(CommandId::from_hex) {
            node.note_command_again(album, done_again).await?;
        }
        // The undo is written, so it does not fail here. The report then says that the later edit stays.
        report.taken_out_of = finish_undo(node, album, removed).await.unwrap_or_default();

        let describe = move |node: &Snapshot| {
            let album = album_here(node, album)?;
            (report.album, report.did) = (album.name().to_owned(), effects_of(node, album, command));
            let staying = shown_before.iter().filter(|(photo, _)| album.has_file(photo));
            report.changes_picture = staying.map(|(photo, before)| picture_of(album, photo) != *before).max();

            files.retain(|file| !node.engine.is_here(file));
            let trash = if files.is_empty() { Vec::new() } else { album.gone() };
            let in_trash =
                trash.iter().filter(|it| files.contains(&it.image.hash) && !album.names_blob(&it.image.hash));
            let views =
                files.iter().flat_map(|file| album.images_of_blob(file)).chain(in_trash.map(view_of_removed));
            Ok::<_, Failure>((report, node.image_entries(album, views.collect())))
        };
        let (mut report, mut absent) = node.read_snapshot(describe).await??;
        ask_members(node, album, &mut absent).await?;
        report.did.extend(WithoutCopy::among(&absent).map(Effect::WithoutCopy));
        Ok(report)
    }

    /// The command that is meant. `None` if none is named, and none is left.
    pub(super) fn command_in(&self, node: &Snapshot, album: &Album) -> Result<Option<CommandId>> {
        let Some(digits) = &self.command else { return Ok(first_by_person(node, album, album.history())) };
        let op = find_command(album, digits)?;
        Ok(album.command_of(&op).or(Some(op)))
    }

    /// Finds the command, and what takes it back.
    pub fn plan<'a>(
        &self,
        album_label: Option<&str>,
        node: &'a Snapshot,
    ) -> Result<(&'a Album, crdt::undo::Undo)> {
        let album = node.album(album_label)?;
        let me = node.engine.me().ok_or_else(|| edit_failure(EditError::NoUser))?;
        let (user, device) = (me.author.user(), me.author.device.public());
        rights::require_role_even_if_deleted(node, album, Role::Viewer)?;

        let command_id = self.command_in(node, album)?;
        let undo = command_id.ok_or(UndoError::Nothing).and_then(|id| album.undo(&user, &device, Some(&id)));

        if !undo.as_ref().is_ok_and(|undo| is_allowed_in_deleted_album(album, &undo.revision)) {
            rights::refuse_if_deleted(node, album)?;
        }

        let undo = undo.map_err(|error| undo_failure(node, album, error))?;
        refuse_to_reopen_link(album, &undo.revision)?;
        refuse_to_hide_code(album, &undo.revision)?;
        Ok((album, undo))
    }

    fn prepare(self, album_label: Option<&str>, node: &Snapshot) -> Result<(Prepared, AlbumId, Wish)> {
        let (album, mut undo) = self.plan(album_label, node)?;
        let purged_entries = check_undo(node, album, &mut undo.revision)?;
        let left_entries = undo.left.into_iter().map(|(entry, why)| LeftEntry {
            why: match why {
                Left::Gone if album.is_purged(&entry.id) => "purged",
                Left::Gone if album.images_of_blob(&entry.hash).is_empty() => "gone",
                Left::Gone | Left::Here => "here",
                Left::Unwanted => "unwanted",
            }
            .into(),
            name: entry.name,
            hash: entry.hash.into(),
        });
        let mut left_entries: Vec<LeftEntry> = left_entries.chain(purged_entries).collect();
        left_entries.extend(leave_out_unrestorable(node, album, &mut undo.revision.again));
        // As it reads before it is taken back.
        let undone = describe_command(node, album, &undo.command);
        refuse_if_inherited(node, album, &undo.command, &undone)?;
        let photos = photos_shown_anew(album, &undo.revision);
        let shown_before = photos.iter().map(|photo| (*photo, picture_of(album, photo))).collect();
        let report = UndoReport {
            album: String::new(),
            id: String::new(),
            undone,
            did: Vec::new(),
            left: left_entries,
            also: None,
            replacement_seen_by: Publication::showing_edits_of(node, album, photos),
            later_work: Vec::new(),
            taken_out_of: Vec::new(),
            shows_the_same: false,
            changes_picture: None,
        };
        let check = crate::purge::call_back::still_in_time(album, &undo.revision);
        Ok((
            (
                report,
                returning_files(album, &undo.revision),
                check,
                undo.revision.removes.clone(),
                shown_before,
            ),
            album.id(),
            Wish::Revision(undo.revision),
        ))
    }
}

/// The report as far as it is known before the undo, the files that come back, what must still hold, the facts that go,
/// and the pictures of the photos whose edits it touches.
type Prepared =
    (UndoReport, BTreeSet<BlobHash>, node::run::LastCheck, Vec<FactId>, BTreeMap<BlobHash, BlobHash>);

/// The file that members have chosen to be shown for a photo.
fn picture_of(album: &Album, photo: &BlobHash) -> BlobHash {
    album.noted(photo, Field::Top).and_then(BlobHash::from_hex).unwrap_or(*photo)
}

/// Undoing what was carried over would remove the work of all members, and put the old trash into the album.
fn refuse_if_inherited(
    node: &Snapshot,
    album: &Album,
    command: &history::Command,
    entry: &LogEntry,
) -> Result<()> {
    if !HistoryReader::new(node, album).is_inherited(command, entry) {
        return Ok(());
    }

    let id = human::short_id(&entry.id);
    let message = format!("{id} is not undone: it only brought along what members did in the old album");
    Err(Failure::new(Code::Denied, message, "\0/removeImage NAME removes an image"))
}

/// An undo would bring back only the notes of a link. The album would then name a link that nobody can open.
fn refuse_to_reopen_link(album: &Album, revision: &crdt::Revision) -> Result<()> {
    let mut returning = revision.again.iter().filter_map(|id| album.fact(id));
    if !returning.any(|it| matches!(it.fact, Fact::Note(note) if note.field == Field::Published)) {
        return Ok(());
    }

    let message = "a link that was ended cannot be brought back";
    Err(Failure::new(Code::Denied, message, "make a new link"))
}

/// An undo would take away only the note of an invitation code. The user's other computers would then call the album private.
fn refuse_to_hide_code(album: &Album, revision: &crdt::Revision) -> Result<()> {
    let mut leaving = revision.removes.iter().filter_map(|id| album.fact(id));
    if !leaving.any(|it| is_note_of_seat(&it.fact)) {
        return Ok(());
    }

    let hint = "\0/invite --cancel NUMBER ends it, on the computer that made it";
    Err(Failure::new(Code::Denied, "an undo does not end an invitation code", hint))
}

pub(super) fn makes_guest_link(album: &Album, command: &history::Command) -> bool {
    album.op(&command.id).and_then(|op| op.facts.first()).is_some_and(|text| is_of_guest_link(&text.fact))
}

/// The files of the images that an undo brings back, to the album or from a purge to the trash.
fn returning_files(album: &Album, revision: &crdt::Revision) -> BTreeSet<BlobHash> {
    let (removes, mut purges) = (BTreeSet::from_iter(&revision.removes), album.purges());
    purges.retain(|purge| removes.contains(&purge.id));
    let called_back = album.purged_by(&purges).into_iter().map(|entry| entry.image);
    called_back
        .chain(revision.again.iter().filter_map(|id| album.entry_now(id)))
        .map(|image| image.hash)
        .collect()
}

/// The photos for which an undo changes the choice of the shown version.
fn photos_shown_anew(album: &Album, revision: &crdt::Revision) -> Vec<BlobHash> {
    let facts = revision.removes.iter().chain(&revision.again).filter_map(|id| album.fact(id));

    facts
        .filter_map(|element| match element.fact {
            Fact::Note(note) if note.field == Field::Top => note.image,
            _ => None,
        })
        .collect()
}

/// Whether an undo takes back the deletion, or only brings back the user's stars, which Photos still shows.
fn is_allowed_in_deleted_album(album: &Album, revision: &crdt::Revision) -> bool {
    let fact_of = |id: &FactId| album.fact(id).map(|element| element.fact);
    match revision.removes.first() {
        Some(id) => matches!(fact_of(id), Some(Fact::Note(note)) if note.field == Field::Deleted),
        None => revision.again.iter().all(|id| matches!(fact_of(id), Some(Fact::Rating { .. }))),
    }
}

/// Takes the images that the user may not restore out of the facts that an undo brings back, and returns them. These are
/// images that came back after the user's removal, and that somebody else has removed since.
fn leave_out_unrestorable(node: &Snapshot, album: &Album, again: &mut Vec<FactId>) -> Vec<LeftEntry> {
    let mut left_entries = Vec::new();
    if again.is_empty() {
        return left_entries;
    }
    let refused = album.gone().into_iter().filter(|gone| !rights::may_restore(node, album, gone));
    let refused: BTreeSet<(String, BlobHash)> =
        refused.map(|gone| (gone.image.name, gone.image.hash)).collect();
    again.retain(|id| match album.entry_now(id) {
        Some(image) if refused.contains(&(image.name.clone(), image.hash)) => {
            left_entries.push(LeftEntry {
                name: image.name,
                hash: image.hash.into(),
                why: "unwanted".into(),
            });
            false
        }
        _ => true,
    });
    left_entries
}

/// Describes a command with the names of all images that it rated.
fn describe_command(node: &Snapshot, album: &Album, command: &history::Command) -> LogEntry {
    let mut reader = HistoryReader::new(node, album);
    let mut entry = reader.entry(command);
    reader.fill_rated_names(std::slice::from_mut(&mut entry));
    entry
}

/// What a command did that was just written. It is among the newest, so the search is short.
pub fn effects_of(node: &Snapshot, album: &Album, id: CommandId) -> Vec<Effect> {
    let command = album.history().find(|command| command.id == id);
    command.map(|command| describe_command(node, album, &command).did).unwrap_or_default()
}

/// Finds the command that the first digits of an id mean.
fn find_command(album: &Album, digits: &str) -> Result<HeaderHash> {
    let ops = album.ops_named(digits);
    match ops[..] {
        [op] => Ok(op),
        [] => Err(unknown_command(digits, album)),
        _ => {
            let ids: Vec<String> = ops.iter().map(|op| op.hex()[..16].to_owned()).collect();
            let message = format!("{digits} could be {} commands", ids.len());
            Err(Failure::new(Code::Ambiguous, message, format!("give one of: {}", ids.join(", "))))
        }
    }
}

fn unknown_command(digits: &str, album: &Album) -> Failure {
    let message = format!("{} has no command {digits}", album.name());
    Failure::new(Code::NotFound, message, "\0/log shows them")
}

/// Explains to the user why a command cannot be taken back.
fn undo_failure(node: &Snapshot, album: &Album, error: UndoError) -> Failure {
    let short_id = |command: &history::Command| command.id.hex()[..8].to_owned();
    let log_hint = "\0/undo ID takes back an earlier command; \0/log shows them".to_owned();
    let (code, message, hint) = match error {
        UndoError::Nothing if album.continues().is_some() => {
            let message = format!(
                "this device has nothing to undo in {}; what came along from the old album cannot be undone",
                album.name()
            );
            (Code::NotFound, message, log_hint)
        }
        UndoError::Nothing => {
            let message = format!("nothing is left in {} that you did on this device", album.name());
            (Code::NotFound, message, log_hint)
        }
        UndoError::Unknown => return unknown_command("with these digits", album),
        UndoError::NotYours(command) => {
            let author = node.name_of(&command.user);
            let message =
                format!("{author} did {}; you can only undo what you did yourself", short_id(&command));
            let hint = match album.deeds(&command).into_iter().next() {
                Some(Deed::Removed { images, .. }) if !images.is_empty() => {
                    format!(
                        "\0/restore {} brings it back, if you added it or are a curator",
                        as_argument(&images[0].name)
                    )
                }
                Some(Deed::Added { images, .. } | Deed::Restored { images, .. }) if !images.is_empty() => {
                    let name = as_argument(&images[0].name);
                    format!("\0/removeImage {name} removes it, if your role allows")
                }
                _ => "they can undo it themselves".to_owned(),
            };
            (Code::Denied, message, hint)
        }
        UndoError::Undone(command) => {
            let undoing_id = command.undone_by.map(|id| id.hex()[..8].to_owned());
            let hint = format!("\0/undo {} does it again", undoing_id.unwrap_or_default());
            let message = format!("{} is undone already", short_id(&command));
            return Failure::new(Code::Exists, message, hint).because(Reason::AlreadyUndone);
        }
        UndoError::Held(command) => {
            let hold_reason = HistoryReader::new(node, album).entry(&command).held.unwrap_or_default();
            let message = format!("{} has no effect that could be undone: {hold_reason}", short_id(&command));
            (Code::Denied, message, log_hint)
        }
        UndoError::Membership(command) => {
            let effect = HistoryReader::new(node, album).entry(&command).did.into_iter().next();
            let (what, remedy) = match effect {
                Some(Effect::MemberAdded { user, .. }) => {
                    (format!("that {user} was let in"), format!("\0/removeUser {user} ends the membership"))
                }
                Some(Effect::MemberChanged { user, role }) if role == "none" => {
                    (format!("that {user} was removed"), format!("\0/addUser {user} lets them in again"))
                }
                Some(Effect::Created { .. }) => {
                    ("that an album was made".to_owned(), "\0/deleteAlbum ends it".to_owned())
                }
                _ => ("who may do what".to_owned(), "\0/getMetadata shows who may do what".to_owned()),
            };
            let id = short_id(&command);
            let message = format!("{what} is not undone ({id}): others may have built on it");
            (Code::Denied, message, format!("{remedy}; {log_hint}"))
        }
    };
    Failure::new(code, message, hint)
}

impl Show for UndoReport {
    fn changed_photo_count(&self) -> Option<u64> {
        // An undo only brings back what was there before, so its size matters less than whether it removes something.
        let removes_images = self.did.iter().any(|effect| matches!(effect, Effect::Removed(_)));
        (!removes_images).then_some(0)
    }

    fn new_album_name(&self) -> Option<&str> {
        let is_renaming = |effect: &Effect| matches!(effect, Effect::Renamed { .. });
        self.undone.did.iter().any(is_renaming).then_some(&self.album)
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let undone_effects = effects_text(&self.undone.did);
        let undone = match &self.undone.undoes {
            Some(id) if undone_effects.is_empty() => format!("the undo of {}", human::short_id(id)),
            Some(id) => format!("the undo of {}: {undone_effects}", human::short_id(id)),
            None => undone_effects,
        };
        let left_note = |why: &str, explanation: &str| {
            let entries = self.left.iter().filter(|entry| entry.why == why);
            let names: Vec<String> = entries.map(|entry| entry.name.clone()).collect();
            if names.is_empty() {
                String::new()
            } else {
                format!("{explanation}: {}\n", human::list_names(&names, 5))
            }
        };
        let (id, album) = (human::short_id(&self.id), clean(&self.album));
        let (out, next) = match outcome_text(self) {
            effects if effects.is_empty() => (
                format!("nothing is left to undo of \"{undone}\" in {album}\n"),
                "\0/undo goes one step further back".to_owned(),
            ),
            effects => (
                format!("undid in {album}: {undone}\n  {effects}\n"),
                format!("\0/undo {id} does it again, \0/undo goes one step further back"),
            ),
        };
        let is_any_lost =
            self.did.iter().any(|it| matches!(it, Effect::WithoutCopy(it) if !it.lost.is_empty()));
        let next = if is_any_lost { WITHOUT_ORIGINAL_HINT.to_owned() } else { next };
        let also = self.also.as_ref().map(|other| other.page(Paint::Plain, None)).unwrap_or_default();
        let later_work: Vec<String> =
            self.later_work.iter().map(|work| format!("  {}\n", work.line())).collect();
        Page {
            out: out + &also.out + &later_work.concat(),
            notes: also.notes
                + &left_note("gone", "removed already; \0/restore NAME brings it back")
                + &left_note("here", "in the album again already")
                + &left_note("unwanted", "still removed, as others removed it too; \0/trash tells who")
                + &left_note("purged", "purged since; \0/purges tells by whom")
                + &replaced_edit_line(&self.replacement_seen_by),
            next: Some(next),
        }
    }
}

/// Checks the purges that an undo calls back. Takes the images that stay purged out of what it brings back, and returns them.
fn check_undo(node: &Snapshot, album: &Album, undo: &mut Revision) -> Result<Vec<LeftEntry>> {
    let removes: BTreeSet<_> = undo.removes.iter().copied().collect();
    let (called_back, others): (Vec<Purge>, Vec<Purge>) =
        album.purges().into_iter().partition(|purge| removes.contains(&purge.id));
    let earlier_hint = "\0/undo ID takes back an earlier command; \0/log shows them";
    require_right_and_time(node, album, &called_back)
        .map_err(|failure| Failure { hint: format!("{}; {earlier_hint}", failure.hint), ..failure })?;
    let purged: BTreeMap<_, _> = album.purged_by(&others).into_iter().map(|it| (it.id, it.image)).collect();
    let left_images = undo.again.extract_if(.., |id| purged.contains_key(id)).map(|id| &purged[&id]);
    Ok(left_images
        .map(|it| LeftEntry { name: it.name.clone(), hash: it.hash.into(), why: "purged".into() })
        .collect())
}
