//! What the node does for a page's command.

use super::change::Change;
use super::photos::PhotoChange;
use super::undoing::Undoing;
use commands_core::prelude::*;

pub(super) enum Work {
    /// Carries out a request, and passes its reply on.
    Request(Request),
    Change(Box<Change>),
    Photos(Box<PhotoChange>),
    Undo(Undoing),
}

impl<C: commands_core::command::Asking> From<C> for Work {
    fn from(command: C) -> Self {
        Work::Request(command.into())
    }
}

impl Work {
    /// The least trusted browser that may ask for it.
    pub(crate) fn access(&self) -> Access {
        match self {
            Work::Request(request) => request.access(),
            Work::Photos(change) => change.access(),
            // Some of their requests are for the terminal, since they take any path or any command. Here they take only images,
            // and `Undoing` checks each command.
            Work::Change(_) | Work::Undo(_) => Access::PairedTemporarily,
        }
    }
}
