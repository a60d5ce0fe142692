//! Decides whether a node need load only the album of a request (`node::loading`). The command says so with `Command::one_album`,
//! but some flags make it read more.

use node::loading::OneAlbum;

use super::{DoorTask, Request};
use crate::extension::ParsedLine;

impl Request {
    pub(super) fn only_album(&self) -> Option<OneAlbum> {
        if let Request::Extended(extended) = self {
            return extended.request.only_album().filter(|_| !extended.has_flags_of_command());
        }

        let album = self.one_album()?;

        // `--copies` counts vaults too, and `--place` is a request of its own.
        let mut request = self.clone();
        if request.selection().is_some_and(|(_, select)| select.copies.is_some() || select.place.is_some()) {
            return None;
        }
        Some(album)
    }
}

impl DoorTask {
    /// Whether one album is enough, even with the added flags of the typed line.
    pub(crate) fn reads_one_album(&self, line: &ParsedLine) -> bool {
        let (DoorTask::Ask(request) | DoorTask::Open(request) | DoorTask::Show { request, .. }) = self else {
            return false;
        };

        let mut request = request.clone();
        let (flags, _) = request.take_typed_flags(line);
        request.with_flags(flags).only_album().is_some()
    }

    pub(crate) fn only_album(&self) -> Option<OneAlbum> {
        match self {
            DoorTask::Ask(request) | DoorTask::Open(request) | DoorTask::Show { request, .. } => {
                request.only_album()
            }
            _ => None,
        }
    }
}
