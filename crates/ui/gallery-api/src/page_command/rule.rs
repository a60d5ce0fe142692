//! What the list of a page's commands says of each: where it works, and what is done for it.

use super::change::Change;
use super::input::Input;
use super::photos::PhotoChange;
use super::undoing::Undoing;
use commands_core::prelude::*;

/// What the node does for a page's command.
pub(super) enum Work {
    /// Carries out a request, and passes its reply on.
    Request(Request),
    Change(Box<Change>),
    Photos(Box<PhotoChange>),
    Undo(Undoing),
}

impl<C: Command> From<C> for Work {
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

type ReadWork = Box<dyn Fn(&mut Input<'_>) -> Result<Work>>;

/// Only the functions below make one, so a new command has to choose between [`at_home`] and [`anywhere`].
pub(super) struct Rule {
    pub works_away: bool,
    read_work: ReadWork,
}

/// A command that is refused to a browser that comes through the proxy.
pub(super) fn at_home<W: Into<Work> + 'static>(read: fn(&mut Input<'_>) -> Result<W>) -> Rule {
    Rule { works_away: false, read_work: Box::new(move |page| Ok(read(page)?.into())) }
}

/// A command that only sees, adds or comments, and so also works away from home. If it has a form that changes something else,
/// that form must need more than `Access::PairedTemporarily`, which is all that a browser has there.
pub(super) fn anywhere<W: Into<Work> + 'static>(read: fn(&mut Input<'_>) -> Result<W>) -> Rule {
    Rule { works_away: true, ..at_home(read) }
}

impl Rule {
    pub(crate) fn read_work(&self, page: &mut Input<'_>) -> Result<Work> {
        (self.read_work)(page)
    }
}
