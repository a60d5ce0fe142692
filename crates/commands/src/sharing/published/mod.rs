//! Published albums: ciphertext on a static web space, which a page there decrypts with the key in its link
//! (docs/internals/protocol.md §26).
//!
//! A `link` is what the user asked for. An `update` reads what is `wanted` of the album, has `making` send what is lacking, and lets
//! the `site` show it in one step. The `keeper` runs updates while the node does. Commands and keeper share nothing but the link's files.

mod format;
pub(crate) mod keeper;
mod link;
pub(crate) mod list_published;
mod making;
mod probe;
pub(crate) mod publish;
mod site;
mod space;
mod update;
mod wanted;

use std::sync::OnceLock;

use crate::prelude::*;

/// The plain files of the page, by their names on the web space.
pub type PageFiles = Vec<(String, Vec<u8>)>;

static PAGE: OnceLock<fn() -> PageFiles> = OnceLock::new();

/// Says which page is published. It is part of the gallery, which this crate does not know.
pub fn provide_page(page: fn() -> PageFiles) {
    PAGE.get_or_init(|| page);
}

fn page_files() -> Result<PageFiles> {
    let no_page =
        || Failure::new(Code::Internal, "this program has no page to publish", "use calotype itself");
    PAGE.get().map(|page| page()).ok_or_else(no_page)
}

fn to_json(value: &impl Serialize) -> Vec<u8> {
    serde_json::to_vec(value).expect("plain data has a JSON text")
}
