//! Published albums: ciphertext on a static web space, which a page there decrypts with the key in its link
//! (docs/internals/protocol.md §26). The format and the rules are in the crate `publish`; here is what needs a node, a network or a disk.
//!
//! A `link` is what the user asked for. An `update` reads what is `wanted` of the album, has `making` send what is lacking, and lets
//! the `Site` show it in one step. The `keeper` runs updates while the node does. Commands and keeper share nothing but the link's files.
//! `answering` takes in what visitors send back.

#![allow(missing_docs, reason = "only our programs use it; a clear name needs no comment")]
#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod answering;
mod cautions;
pub mod change_link;
mod destination;
mod edition;
pub mod keeper;
mod link;
pub mod list_published;
mod making;
pub mod moving;
mod page_input;
mod probe;
pub mod publish;
pub mod restored;
mod same_disk;
mod selection;
mod selection_text;
mod space;
pub mod still_shown;
pub mod table;
mod update;
pub mod view_link;
mod wanted;
pub mod web_space;

use commands_core::entrances::GalleryFolder;
use commands_core::prelude::*;

fn to_json(value: &impl Serialize) -> Vec<u8> {
    serde_json::to_vec(value).expect("plain data has a JSON text")
}

/// A file of the gallery's folder; `None` if it is not there.
async fn read_file(folder: &GalleryFolder, name: &str) -> Result<Option<Vec<u8>>> {
    match tokio::fs::read(folder.path(name)).await {
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(None),
        read => read.map(Some).map_err(|error| folder.failure(&error)),
    }
}

/// Writes a file of the gallery's folder, under the folder's lock.
async fn write_file(folder: &GalleryFolder, name: &'static str, bytes: Vec<u8>) -> Result<()> {
    let folder = folder.clone();
    blocking(move || folder.lock().and_then(|_lock| folder.write(name, &bytes))).await
}

/// The id of the album that a link of this machine shows.
pub async fn album_of_link(node: &Handle, typed_id: &str) -> Result<Hex<AlbumId>> {
    let (_, link) = link::LinkFiles::find_live(node, typed_id).await?;
    Ok(link.album)
}
