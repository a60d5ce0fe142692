//! What the list of a page's commands says of each: where it works, and how its request is made.

use super::input::Input;
use crate::api::{Request, Result};
use crate::command::Command;

type MakeRequest = Box<dyn Fn(&mut Input<'_>) -> Result<Request>>;

/// Only the functions below make one, so a new command has to choose between [`at_home`] and [`anywhere`].
pub(super) struct Rule {
    works_away: bool,
    gives_keys: bool,
    make_request: MakeRequest,
}

/// A command that is refused to a browser that comes through the proxy.
pub(super) fn at_home<C: Command + 'static>(read: fn(&mut Input<'_>) -> Result<C>) -> Rule {
    Rule {
        works_away: false,
        gives_keys: C::GIVES_KEYS_TO_GALLERY,
        make_request: Box::new(move |page| Ok(read(page)?.into())),
    }
}

/// As [`at_home`], for a command that makes either of two requests. The page gets added keys only if both allow it.
pub(super) fn at_home_either<A: Command, B: Command>(read: fn(&mut Input<'_>) -> Result<Request>) -> Rule {
    let gives_keys = A::GIVES_KEYS_TO_GALLERY && B::GIVES_KEYS_TO_GALLERY;
    Rule { works_away: false, gives_keys, make_request: Box::new(read) }
}

/// A command that only sees, adds or comments, and so also works away from home. If it has a form that changes something else,
/// that form must need more than `Access::Visitor`, which is all that a browser has there.
pub(super) fn anywhere<C: Command + 'static>(read: fn(&mut Input<'_>) -> Result<C>) -> Rule {
    Rule { works_away: true, ..at_home(read) }
}

impl Rule {
    pub fn works_away(&self) -> bool {
        self.works_away
    }

    pub fn gives_keys(&self) -> bool {
        self.gives_keys
    }

    pub fn make_request(&self, page: &mut Input<'_>) -> Result<Request> {
        (self.make_request)(page)
    }
}
