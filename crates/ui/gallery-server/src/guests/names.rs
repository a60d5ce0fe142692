//! Keeps the names of people out of the originals that guests get, unless their link was made with `--names`. A covered photo
//! names nobody even then. An edit also loses its second pictures.

use std::io;
use std::sync::Arc;

use axum::http::request::Parts;
use crdt::id::BlobHash;
use filters::edit::has_hide;
use metadata::NameMask;
use node::ids::Hex;

use crate::Gallery;
use crate::stored_files::RangeReader;
use cli::api::{Code, Details, Failure, ImageDetails, Result};
use cli::host::run_blocking;
use cli::sharing::Guest;

/// What whoever sent this request must not read of an original. For members that is nothing.
pub(crate) async fn mask_for(
    request: &Parts,
    gallery: &Arc<Gallery>,
    album: &str,
    hash: Hex<BlobHash>,
    size: u64,
) -> Result<NameMask> {
    let Some(guest) = request.extensions.get::<Guest>() else { return Ok(NameMask::default()) };

    let question = Details::for_guest(album.into(), hash, guest.grant());
    let details: ImageDetails = gallery.node.ask(question).await?;
    let is_edit = details.image.recipe.is_some();
    let shown = details.image.stack.as_ref().and_then(|stack| stack.shows.as_ref());
    let is_covered =
        shown.is_some_and(|edit| edit.has_box) || details.image.recipe.as_deref().is_some_and(has_hide);
    let with_names = guest.sees_names && !is_covered;
    if with_names && !is_edit {
        return Ok(NameMask::default());
    }
    let (gallery, album, hash) = (gallery.clone(), album.to_owned(), hash);
    let runtime = tokio::runtime::Handle::current();
    run_blocking(move || {
        let mut failure = None;
        let fetch = |start: u64, len: usize| -> io::Result<Vec<u8>> {
            let reader = RangeReader::new(&gallery.node, &album, hash, start..start + len as u64);
            runtime.block_on(reader.into_bytes()).map_err(|why| {
                failure = Some(why);
                io::ErrorKind::Other.into()
            })
        };
        let mask =
            if is_edit { NameMask::of_edit(size, with_names, fetch) } else { NameMask::of(size, fetch) };
        let refusal = |why| {
            Failure::new(Code::Denied, format!("this file is not given: {why}"), "ask whoever sent the link")
        };
        mask.map_err(|why| failure.unwrap_or_else(|| refusal(why)))
    })
    .await?
}
