//! Lets the node of one command load only the album that the command is about.
//!
//! Of the other albums such a node has only `stubs`: their names, members and revoked devices. It cannot know which files they need,
//! so it does nothing that is not expressly allowed:
//!
//! * It carries out a request only if that says, by its [`Need`], that this album is enough. Before any other it loads the `rest`.
//! * It answers only those requests of peers that are about this album (`one_album`).
//! * Deleting, setting aside, running vaults, starting the chores and judging the safety of all photos take a [`WholeHome`].
//!
//! `stored_state` reads what earlier runs have stored, at the start of every node. Before that, `migration` converts what has an
//! outdated form.
//!
//! An op in another spelling than ours takes more memory, since its text is kept beside its values. The strategy `state` holds the
//! texts of a whole album while it sends them.

mod migration;
mod one_album;
mod rest;
pub mod restored;
mod stored_state;
mod stubs;

use messages::Failure;

use crate::run::Handle;

pub use crate::common::WholeHome;
pub use migration::migrate;
pub use one_album::{AlbumUse, OneAlbum};
pub(crate) use rest::load_rest_when_needed;
pub(crate) use stubs::Stubs;

/// What must be loaded before a request is carried out.
#[derive(Debug, Clone)]
pub enum Need {
    WholeHome,
    OneAlbum(OneAlbum),
    /// The request is only about what this node has done since its start.
    WhateverIsLoaded,
}

impl Handle {
    pub(crate) async fn load_for(&self, need: Need) -> Result<(), Failure> {
        let is_met = match need {
            Need::WholeHome => false,
            Need::OneAlbum(one) => {
                self.read_snapshot(move |node| node.whole_home().is_none() && one.is_met_by(node)).await?
            }
            Need::WhateverIsLoaded => true,
        };
        if is_met {
            return Ok(());
        }

        self.load_whole_home().await.map(drop)
    }
}
