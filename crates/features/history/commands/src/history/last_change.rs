//! Decides which command an `undo` without an id takes back: the last one that a person gave on this device.
//!
//! The prompt asks for that before and after each change ([`LastChange`]), to learn what its own lines have written.
//!
//! Effects of `LastChange`: none.

use crdt::history;
use crdt::note::Field;
use node::albums::confirms_quit;

use super::undo::makes_guest_link;
use commands_core::changes::effects::{Effect, LogEntry};
use commands_core::prelude::*;

/// How many of an album's newest commands [`LastChange`] looks at. It is asked often, and only about what was just written.
const RECENT_COMMANDS_MAX: usize = 1000;

/// The first of `commands` that the user has asked for on this device, and that is in effect and no undo. Blocks.
pub(super) fn first_by_person(
    node: &Snapshot,
    album: &Album,
    commands: impl Iterator<Item = history::Command>,
) -> Option<CommandId> {
    let author = &node.engine.me()?.author;
    let (user, device) = (author.user(), author.device.public());
    let origin_of = node.origins(album.id());

    commands
        .filter(|command| command.user == user && command.device == device)
        .filter(|command| command.undoes.is_none() && command.undone_by.is_none() && !command.is_held())
        .find(|command| !is_passed_over(album, command) && origin_of(command.id) == Origin::Person)
        .map(|command| command.id)
}

/// A function that tells whether the user can take a command back now. What has a way back of its own, such as a purge or a link, is
/// not counted.
pub(super) fn undoable_by_user<'a>(
    node: &'a Snapshot,
    album: &'a Album,
) -> impl Fn(&history::Command, &LogEntry) -> bool + 'a {
    let [may_rate, may_edit] = [Role::Viewer, Role::Contributor]
        .map(|role| rights::require_role_even_if_deleted(node, album, role).is_ok());
    let is_allowed = move |effect: &Effect| match effect {
        Effect::Noted(notes) | Effect::Unnoted(notes)
            if matches!(notes.field, Field::Published | Field::Source) =>
        {
            false
        }
        Effect::Noted(notes) if notes.field == Field::Deleted => may_edit,
        _ if album.is_deleted() => false,
        Effect::Rated { .. } => may_rate,
        Effect::Noted(notes) | Effect::Unnoted(notes) if notes.field == Field::Comment => may_rate,
        Effect::Noted(_) | Effect::Unnoted(_) | Effect::Renamed { .. } => may_edit,
        Effect::Added(_) | Effect::Restored(_) | Effect::Removed(_) => may_edit,
        _ => false,
    };

    move |command, entry| {
        !entry.did.is_empty()
            && entry.did.iter().all(is_allowed)
            && node.user().is_some_and(|user| album.check_undoable(&user, command).is_ok())
    }
}

/// Whether the facts of a command show that it is not meant. A new background job needs no entry here, as it states its [`Origin`].
fn is_passed_over(album: &Album, command: &history::Command) -> bool {
    let first_fact = album.op(&command.id).and_then(|op| op.facts.first()).map(|text| &text.fact);

    // These change no photo, and have commands of their own that end them.
    let has_own_ending = matches!(first_fact, Some(Fact::Genesis { .. })) || makes_guest_link(album, command);

    // The engine empties an expired trash without the node's help, and says so in the fact.
    let is_expiry = matches!(first_fact, Some(Fact::Purge { expired: true, .. }));

    // Older programs have noted no origin for these.
    let is_known_job = matches!(first_fact, Some(Fact::Grant { invite: Some(_), .. }))
        || confirms_quit(album, command)
        || album.is_from_outside(command);

    has_own_ending || is_expiry || is_known_job
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct LastChange {}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct UndoTarget {
    pub album_id: Hex<AlbumId>,
    /// What `--album` takes for the album: its name, or its id if another album has that name too.
    pub label: String,
    /// Id of the command that `undo` would take back, hex; `null` if there is no recent one.
    pub command: Option<String>,
}

impl Command for LastChange {
    const NAME: &str = "last-change";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;

    type Scope = OfAlbum;
    type Reply = UndoTarget;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let read = move |node: &Snapshot| {
            let album = node.album(call.album.as_deref())?;
            let command = first_by_person(node, album, album.history().take(RECENT_COMMANDS_MAX));

            let is_name_enough = node.album_id(Some(album.name())).is_ok_and(|id| id == album.id());
            let label = if is_name_enough { album.name().to_owned() } else { album.id().hex() };

            Ok(UndoTarget { album_id: album.id().into(), label, command: command.map(|id| id.hex()) })
        };
        call.node.read_snapshot(read).await?
    }
}

impl Show for UndoTarget {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let command = self.command.as_deref().map_or_else(|| "none".to_owned(), human::short_id);
        format!("your last change in {}: {command}\n", clean(&self.label)).into()
    }
}
