//! What the list of a page's commands says of each: where it works, and how its request is made.

use super::input::Input;
use crate::api::{Request, Result};

type MakeRequest = Box<dyn Fn(&mut Input<'_>) -> Result<Request>>;

/// Only [`at_home`] and [`anywhere`] make one, so a new command has to choose between them.
pub(super) struct Rule {
    works_away: bool,
    make_request: MakeRequest,
}

/// A command that is refused to a browser that comes through the proxy.
pub(super) fn at_home<R: Into<Request> + 'static>(read: fn(&mut Input<'_>) -> Result<R>) -> Rule {
    Rule { works_away: false, make_request: Box::new(move |page| Ok(read(page)?.into())) }
}

/// A command that only sees, adds or comments, and so also works away from home. If it has a form that changes something else,
/// that form must need more than `Access::Visitor`, which is all that a browser has there.
pub(super) fn anywhere<R: Into<Request> + 'static>(read: fn(&mut Input<'_>) -> Result<R>) -> Rule {
    Rule { works_away: true, ..at_home(read) }
}

impl Rule {
    pub fn works_away(&self) -> bool {
        self.works_away
    }

    pub fn make_request(&self, page: &mut Input<'_>) -> Result<Request> {
        (self.make_request)(page)
    }
}
