//! Lets a bare `/undo` take back this prompt's last change, in whichever album that was.
//!
//! The node's `undo` looks at one album. After `/deleteAlbum old` in `trip` it would take back the last import into `trip`. So the
//! prompt remembers the commands that its lines have written. It learns their ids by asking the node before and after each change.

use cli::DoorTask;
use cli::api::Command as _;
use cli::api::{CreateAlbum, EnterAlbum, Join, LastChange, Logout, Say, Undo, UndoTarget};
use cli::control::Control;
use node::ids::AlbumLabel;

/// The commands that this prompt has written and not taken back, the newest last.
#[derive(Default)]
pub(crate) struct RecentChanges(Vec<UndoTarget>);

impl RecentChanges {
    /// If the last change was not in the prompt's own album: the task that takes it back, and what to call its album. The change
    /// is forgotten, so that one which cannot be undone does not stay in the way.
    pub(crate) fn take_undo_elsewhere(&mut self, own_album_id: Option<&str>) -> Option<(DoorTask, String)> {
        let change = self.0.pop_if(|change| Some(change.album_id.hex().as_str()) != own_album_id)?;

        let undo = Undo { command: change.command }.in_album(Some(change.album_id.into()));
        Some((DoorTask::Ask(undo.into()), change.label))
    }

    /// Call this before a task runs. If the task may change an album, it returns the last change there, for [`Self::note`].
    pub(crate) async fn look_before(&mut self, task: &DoorTask, control: &Control) -> Option<UndoTarget> {
        // After these, nobody who types `/undo` means an earlier line of this prompt.
        let changes_place = task.asks::<CreateAlbum>() || task.asks::<Join>() || task.asks::<Logout>();
        if changes_place || matches!(task, DoorTask::Browse(_) | DoorTask::Join { .. }) {
            self.0.clear();
            return None;
        }

        match task {
            _ if task.asks::<Say>() || task.asks::<EnterAlbum>() => None,
            DoorTask::Ask(request) | DoorTask::AddVault { request, .. } if request.changes() => {
                last_change(request.changed_album(), control).await
            }
            _ => None,
        }
    }

    /// Notes what a task has written or taken back.
    pub(crate) async fn note(&mut self, task: &DoorTask, before: UndoTarget, control: &Control) {
        let Some(after) = last_change(Some(&before.album_id.hex()), control).await else { return };
        let has_changed = after.command != before.command;

        if let Some(undo) = task.request::<Undo>() {
            let Some(digits) = undo.command.as_ref().or(before.command.as_ref()) else { return };
            let digits = digits.to_lowercase();
            let is_undone =
                |change: &UndoTarget| change.command.as_ref().is_some_and(|id| id.starts_with(&digits));
            self.0.retain(|change| !is_undone(change));

            // An older command is the last one now. Only the undo of an undo puts a command into effect.
            if is_undone(&before) {
                return;
            }
        }

        if has_changed && after.command.is_some() {
            self.0.push(after);
        }
    }
}

/// `None` if there is no such album.
async fn last_change(album: Option<&str>, control: &Control) -> Option<UndoTarget> {
    control.get(LastChange {}.in_album(album.map(AlbumLabel::from))).await.ok()
}
