//! What the gallery's page may ask of a command, and what a browser gets of its reply. Each command declares both in its own file
//! (`Command::FROM_PAGE`, `Show::keys_for_browser`), and the default is nothing. `peer/tests/tidy/page_list.txt` is generated from
//! these declarations, and is the one list to audit.

pub mod entries;
pub mod input;
mod keys;

pub use self::input::PageInput;
pub use self::keys::{Detail, GivenKeys};
use crate::command::{Access, Request, Result};

/// Makes a request of what a page has sent. What it does not read is refused, so no path, pattern or server comes from a page,
/// except the place of a vault or a web space, and the central of an account that this machine's own browser brings here.
type Read<W> = fn(&mut PageInput<'_>) -> Result<W>;

/// One way in which a page may give a command. The request itself says which browsers may send it ([`Access`]).
///
/// Only [`PageRule::at_home`] and [`PageRule::anywhere`] make one, so a new command has to choose.
#[non_exhaustive]
pub struct PageRule<W = Request> {
    /// What the page calls it.
    pub name: &'static str,
    pub works_away: bool,
    pub has_details: bool,
    pub read: Read<W>,
}

impl<W> PageRule<W> {
    /// It is refused to a browser that comes through the proxy.
    pub const fn at_home(name: &'static str, read: Read<W>) -> Self {
        PageRule { name, works_away: false, has_details: false, read }
    }

    /// It only sees, adds or comments, and so also works away from home. If it has a form that changes something else, that form
    /// must need more than `Access::PairedTemporarily`, which is all that a browser has there.
    pub const fn anywhere(name: &'static str, read: Read<W>) -> Self {
        PageRule { name, works_away: true, has_details: false, read }
    }

    /// Its reply comes with the details that the sender may know.
    pub const fn with_details(self) -> Self {
        PageRule { has_details: true, ..self }
    }

    /// What this sender gets of the reply.
    pub fn detail_for(&self, sender: Access) -> Detail {
        if !self.has_details {
            Detail::OfCommand
        } else if sender < Access::Paired {
            Detail::ForVisitor
        } else {
            Detail::Full
        }
    }
}
