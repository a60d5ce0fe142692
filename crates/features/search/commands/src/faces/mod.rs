//! The faces that this machine has found. Only `name_faces` writes to the album, and only what a member has chosen.

pub mod index_faces;
pub mod list_faces;
pub mod name_faces;

use commands_core::prelude::*;
use commands_core::selection::person::person_named;

/// An album's id and name.
async fn find_album(node: &Handle, label: Option<AlbumLabel>) -> Result<(AlbumId, String)> {
    node.with(move |node| node.album(label.as_deref()).map(|album| (album.id(), album.name().to_owned())))
        .await?
}

/// A person's name as the album writes it.
async fn known_name(node: &Handle, album: AlbumId, name: String) -> Result<String> {
    node.read_snapshot(move |node| person_named(album_here(node, album)?, &name).map(|it| it.name.clone()))
        .await?
}

fn no_such_faces(word: &str) -> Failure {
    let message = format!("{} is no group or face that still needs a name", shorten(word, 40));
    Failure::new(Code::NotFound, message, "\0/faces lists the groups, and \0/faces GROUP the faces of one")
}
