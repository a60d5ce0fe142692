//! The faces that this machine has found. Only `name_faces` writes to the album, and only what a member has chosen.

pub(crate) mod index_faces;
pub(crate) mod list_faces;
pub(crate) mod name_faces;

use crate::prelude::*;

/// An album's id and name.
async fn find_album(node: &Handle, label: Option<String>) -> Result<(AlbumId, String)> {
    node.with(move |node| node.album(label.as_deref()).map(|album| (album.id(), album.name().to_owned())))
        .await?
}

/// A person's name as the album writes it.
async fn known_name(node: &Handle, album: AlbumId, name: String) -> Result<String> {
    let find = move |node: &mut Node| {
        let person = album_here(node, album)?.people().named(&name);
        let message = format!("nobody is called {} in this album", shorten(&name, 64));
        person
            .map(|person| person.name.clone())
            .ok_or_else(|| Failure::new(Code::NotFound, message, "/people lists who is"))
    };
    node.with(find).await?
}

fn no_such_faces(word: &str) -> Failure {
    let message = format!("{} is no group or face that still needs a name", shorten(word, 40));
    Failure::new(Code::NotFound, message, "/faces lists the groups, and /faces GROUP the faces of one")
}
