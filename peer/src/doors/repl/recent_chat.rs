//! Lets `/undo` take back a chat line that was just sent from this prompt.
//!
//! Chat is no part of an album's log, so the node's `undo` passes over it. Somebody who types `/undo` right after a line that went
//! out by mistake would lose the rating or the import before it instead.

use cli::DoorTask;
use cli::api::InAlbum;
use cli::api::{Chat, OwnLines, Say};

/// The chat lines that this prompt has sent since its last other change, the newest last.
#[derive(Default)]
pub(crate) struct RecentChat(Vec<InAlbum<Say>>);

impl RecentChat {
    /// The task that removes the newest line. If `/undo` has named an album, the line must be in that one.
    pub(crate) fn undo(&self, named_album: Option<&str>) -> Option<DoorTask> {
        let said = self
            .0
            .last()
            .filter(|said| named_album.is_none() || said.album.as_deref() == named_album)?
            .clone();

        let lines = OwnLines::Exactly { text: said.command.text, at: None };
        Some(DoorTask::Ask(Chat::removing(said.album, lines).into()))
    }

    /// Notes a task that has run, wholly or in part.
    pub(crate) fn note(&mut self, task: &DoorTask) {
        if let Some(say) = task.request_in_album::<Say>() {
            return self.0.push(say);
        }

        match task {
            _ if matches!(task.request(), Some(Chat { remove: Some(OwnLines::Exactly { .. }), .. })) => {
                self.0.pop();
            }
            DoorTask::Ask(request) if !request.changes() => {}
            DoorTask::Show { .. }
            | DoorTask::FilterSheet(_)
            | DoorTask::Repeat { .. }
            | DoorTask::Watch(_)
            | DoorTask::Local(_)
            | DoorTask::ChangeSetting(_) => {}
            // Whatever may have changed an album is now the last thing to undo.
            _ => self.0.clear(),
        }
    }
}
