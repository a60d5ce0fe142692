//! What a paired browser may do through the proxy: see, add and comment. Each route says whether it works there ([`Works`]), and so
//! does each command of the page. The node checks besides that a request needs no more than `Access::PairedTemporarily`.

use std::sync::Arc;

use axum::Router;
use axum::routing::MethodRouter;

use crate::Gallery;
use cli::api::{Code, Failure};

/// Where a paired browser may use a route.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Works {
    AtHome,
    Anywhere,
}

/// Routes of the user's page. The proxy gets a router of its own, which lacks those that work only at home.
#[derive(Default)]
pub(crate) struct PageRoutes {
    pub all: Router<Arc<Gallery>>,
    pub away: Router<Arc<Gallery>>,
}

impl PageRoutes {
    pub(crate) fn route(mut self, path: &str, works: Works, handler: MethodRouter<Arc<Gallery>>) -> Self {
        if works == Works::Anywhere {
            self.away = self.away.route(path, handler.clone());
        }
        self.all = self.all.route(path, handler);
        self
    }

    pub(crate) fn nest(self, prefix: &str, inner: Self) -> Self {
        Self { all: self.all.nest(prefix, inner.all), away: self.away.nest(prefix, inner.away) }
    }

    /// Adds a group of routes of which none works away from home.
    pub(crate) fn nest_at_home(self, prefix: &str, inner: Router<Arc<Gallery>>) -> Self {
        Self { all: self.all.nest(prefix, inner), away: self.away }
    }
}

/// The answer to a route or a command that does not work away from home.
pub(crate) fn only_at_home() -> Failure {
    Failure::new(Code::Denied, "away from home a phone only sees, adds and comments", "do it at home")
        .because(cli::api::Reason::OnlyAtHome)
}
